//! Writes imported history (ADR 49). A call first plans its commands from the applied rows, and then proposes them in
//! order. A shard serves one such call at a time, which bounds what an import takes from the shard's users.

mod items;
mod plan;
mod preview;
mod room;
mod withdrawal;

use hansard_domain::{Action, Content, Kind, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId, read};
use hansard_policy::decide_import;
use hansard_storage::ShardRows;

pub(crate) use self::items::ImportedItems;
pub(crate) use self::plan::ApprovedImport;
pub(crate) use self::preview::RoomPreview;
use crate::shard::error::{ProposeError, ReadError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::{Permitted, permitted};
use crate::shard::request::ProposeRequest;

impl ShardHandle {
    /// Binds a conversation's request id to a slot. As for a user's claim, the outcome's seq is the first claim's slot
    /// plus 1, or 0 without a slot. With `may_be_new` false, only an earlier claim is looked up.
    pub(crate) async fn claim_conversation(
        &self,
        request: RequestId,
        slot: Option<u16>,
        may_be_new: bool,
    ) -> Result<Option<Outcome>, ProposeError> {
        let action = match slot {
            Some(slot) => Action::ClaimSlot { slot },
            None => Action::Claim { method: Kind::RoomCreated.number() },
        };
        let content = Content::default().encode();
        let claim = ProposeRequest { actor: PersonId::SYSTEM, operator: false, request, action, content };
        if !may_be_new {
            return self.find_outcome(&claim, false).await;
        }
        // No permit is needed: the caller has checked the import's approval.
        self.put(Permitted::new(claim, self.level(), RuleId::PeopleClaim.number())).await.map(Some)
    }

    /// Returns the rooms whose id is one of `derived`, moved into any slot of this shard, after any of its failovers.
    pub(crate) async fn find_imported_rooms(&self, derived: Vec<RoomId>) -> Result<Vec<RoomId>, ReadError> {
        let (shard, view) = (self.id(), self.guard.lease.view());
        let failovers = view.failover_counts.get(&shard).map_or(0, |count| count.failovers);
        let find = move |rows: &ShardRows| {
            let slots = (0..).take(view.slots.len());
            let moved = slots.flat_map(|slot| derived.iter().map(move |id| id.in_slot(slot)));
            let own = moved.filter(|id| view.shard_of(*id).is_some_and(|place| place.shard == shard));
            let mut found = Vec::new();
            for room in own.flat_map(|id| (0..=failovers).map(move |count| id.after_failovers(count))) {
                found.extend(read::room_state(rows, room)?.map(|_| room));
            }
            Ok(found)
        };
        self.read(find).await
    }

    /// Proposes an imported entry that a forced failover lost, under the current policy.
    pub(super) async fn replay_imported(
        &self,
        request: ProposeRequest,
        content: &Content,
    ) -> Result<Outcome, ProposeError> {
        let (actor, action) = (request.actor, request.action);
        let mut turn = self.import_turn(action.place().unwrap_or_default()).await?;
        let rows = self.rows();
        let objection = match action {
            Action::ImportRoom { peer: Some(peer), role: Some(_), .. } => turn.policy.check_pair(&rows, [actor, peer]),
            Action::ImportRoom { role: Some(_), .. }
            | Action::ImportMember { role: Some(_), .. }
            | Action::ImportLateMember { .. } => turn.policy.admit_member(&rows, actor),
            Action::ImportRoom { .. }
            | Action::ImportMember { .. }
            | Action::BeginImport { .. }
            | Action::ImportRemoval { .. }
            | Action::ImportDeletion { .. }
            | Action::ImportPrivate { .. }
            | Action::ImportArchive { .. } => Ok(None),
            _ => turn.policy.admit_author(&rows, actor),
        };
        let is_barred = self.check_files(turn.epoch, &rows, (actor, &action), content).map_err(unreadable)?.is_some();
        if let Some(refusal) = objection.map_err(unreadable)?.or(is_barred.then_some(Refusal::FileBarred)) {
            return Ok(Outcome::Refused(refusal));
        }
        match decide_import(self.level(), turn.epoch.policy_version, actor, &action, content) {
            Ok(permit) => self.put(permitted(&permit, request)).await,
            Err(refusal) => Ok(Outcome::Refused(refusal)),
        }
    }
}
