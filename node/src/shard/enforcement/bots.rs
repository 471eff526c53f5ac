//! Removes a user's bots from a room when the user loses access to it (ADR 54). Incoming webhooks stay, because they
//! cannot read.

use hansard_domain::hook::HookKind;
use hansard_domain::level::WITHDRAWN_ACCESS;
use hansard_domain::meta::identity::{Attribute, delegation, owned_bots};
use hansard_domain::{Action, Content, Member, PersonId, RoomId, RuleId, Visibility, read};
use hansard_storage::{ShardRows, StoreError};

use crate::shard::error::{ProposeError, UNREADABLE, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;

const REASON: &str = "its owner is no longer a member";

impl ShardHandle {
    /// Removes the bots whose owners are about to lose access by an authorised action. The bots go first, so that they
    /// see nothing that follows the action.
    pub(in crate::shard) async fn remove_bots_before(
        &self,
        actor: PersonId,
        action: Action,
    ) -> Result<(), ProposeError> {
        let Some(room) = action.place() else { return Ok(()) };
        let rows = self.rows();
        let is_public = read::room_state(&rows, room)
            .map_err(unreadable)?
            .is_some_and(|state| state.visibility == Visibility::Public);
        let bots = match action {
            Action::Remove { person, .. } => self.bots_in(&rows, room, person).map_err(unreadable)?,
            Action::Leave { .. } if !is_public => self.bots_in(&rows, room, actor).map_err(unreadable)?,
            Action::MakePrivate { .. } => {
                let shard = self.clone();
                self.read_applied(move |rows| shard.bots_of_former_members(rows, room)).await.map_err(|_| UNREADABLE)?
            }
            _ => Vec::new(),
        };
        // The action needs its actor to stay a member.
        for (bot, _) in bots.into_iter().filter(|(bot, _)| *bot != actor) {
            self.remove_bot(room, bot).await?;
        }
        Ok(())
    }

    /// Removes the bots that are still in a room to which their owner has lost access.
    pub(crate) async fn remove_stranded_bots(&self, room: RoomId, owner: PersonId) -> Result<(), ProposeError> {
        let rows = self.rows();
        let former = read::membership(&rows, room, owner).map_err(unreadable)?.filter(|member| !member.is_current());
        let Some((former, state)) = former.zip(read::room_state(&rows, room).map_err(unreadable)?) else {
            return Ok(());
        };
        for (bot, member) in self.bots_in(&rows, room, owner).map_err(unreadable)? {
            if delegation::has_outlived_owner(&state, &member, &former) {
                self.remove_bot(room, bot).await?;
            }
        }
        Ok(())
    }

    /// Returns a user's bots that are in the room, other than incoming webhooks.
    pub(in crate::shard) fn bots_in(
        &self,
        rows: &ShardRows,
        room: RoomId,
        owner: PersonId,
    ) -> Result<Vec<(PersonId, Member)>, StoreError> {
        let (Some(meta), mut found) = (self.people().meta()?, Vec::new()) else { return Ok(Vec::new()) };
        for bot in owned_bots(&meta, owner)? {
            let Some(member) = read::membership(rows, room, bot)?.filter(Member::is_current) else { continue };
            let is_marked =
                self.people().account(bot)?.is_some_and(|bot| bot.account.attributes.has(Attribute::PostOnly));
            let awaits_mark = self.level() < WITHDRAWN_ACCESS
                && read::hooks::hook(rows, room, bot)?.is_some_and(|hook| hook.kind == HookKind::Incoming);
            if !is_marked && !awaits_mark {
                found.push((bot, member));
            }
        }
        Ok(found)
    }

    fn bots_of_former_members(&self, rows: &ShardRows, room: RoomId) -> Result<Vec<(PersonId, Member)>, StoreError> {
        let mut found = Vec::new();
        for (user, _) in read::members::all_memberships(rows, room)?.into_iter().filter(|(_, is_current)| !is_current) {
            // The bots of a removed user are here only if a room owner has admitted them since.
            if read::membership(rows, room, user)?.is_some_and(|member| member.has_left()) {
                found.extend(self.bots_in(rows, room, user)?);
            }
        }
        Ok(found)
    }

    async fn remove_bot(&self, room: RoomId, person: PersonId) -> Result<(), ProposeError> {
        let (rows, epoch) = (self.rows(), self.epoch());
        let state = read::room_state(&rows, room).map_err(unreadable)?.filter(|state| !state.closed);
        let member = read::membership(&rows, room, person).map_err(unreadable)?;
        if !state.zip(member).is_some_and(|(state, member)| delegation::follows_owner(&state, &member)) {
            return Ok(());
        }
        let content = Content { reason: Some(REASON.to_owned()), ..Content::default() };
        let removal = self.system_command(Action::Remove { room, person }, &content, RuleId::PolicySeparates);
        self.propose_and_learn(epoch, Permitted { policy_version: epoch.policy_version, ..removal }).await.map(drop)
    }
}
