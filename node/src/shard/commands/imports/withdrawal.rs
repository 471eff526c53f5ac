//! Removes what a withdrawn import has added, one step at a time. Every step is safe to repeat.

use hansard_domain::content::seqs_text;
use hansard_domain::meta::identity::Attribute;
use hansard_domain::read::imported::{self, Withdrawable};
use hansard_domain::{Action, Content, PersonId, RoomId, RuleId, read};
use hansard_storage::{ShardRows, StoreError};

use super::plan::{ApprovedImport, Plan, refused, unconfirmed};
use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::retention::ErasureTarget;

/// The most memberships that one step ends.
const MAX_REMOVALS: usize = 500;

#[derive(Default)]
pub(crate) struct WithdrawalStep {
    pub(crate) room: RoomId,
    pub(crate) erased: u64,
    pub(crate) held: u64,
    pub(crate) retained: u64,
    pub(crate) removed_members: u64,
    pub(crate) keeps_members: bool,
    /// The room and the seq at which the next step starts.
    pub(crate) next: Option<(RoomId, u64)>,
}

impl ShardHandle {
    /// Runs one step in the import's first room from `from` on. Returns `None` if there is no such room.
    ///
    /// # Errors
    /// Fails if a proposal has no outcome. Retrying is safe.
    pub(crate) async fn withdraw_import(
        &self,
        import: ApprovedImport,
        (from, after): (RoomId, u64),
    ) -> Result<Option<WithdrawalStep>, ProposeError> {
        let number = import.number;
        let find = move |rows: &ShardRows| -> Result<_, StoreError> {
            let Some(room) = imported::next_room_of_import(rows, number, from)? else { return Ok(None) };
            Ok(Some((room, imported::withdrawable(rows, room, number, if room == from { after } else { 0 })?)))
        };
        let Some((room, found)) = self.read(find).await.map_err(unconfirmed)? else { return Ok(None) };
        let mut step = WithdrawalStep { room, next: found.next.map(|seq| (room, seq)), ..WithdrawalStep::default() };
        self.withdraw_items(&import, &found, &mut step).await?;
        if step.next.is_some() {
            return Ok(Some(step));
        }
        let is_in_use = read::room_state(&self.rows(), room).map_err(unreadable)?.is_some_and(|it| it.messages > 0);
        // Without these members, no user could read what users have written.
        step.keeps_members = is_in_use && found.is_creator;
        if !step.keeps_members {
            step.removed_members = self.withdraw_members(import, room).await?;
        }
        step.next = if step.removed_members > 0 {
            Some((room, u64::MAX))
        } else {
            self.unlist_if_unreachable(room).await?;
            u128::from_be_bytes(*room.as_bytes()).checked_add(1).map(|id| (RoomId::from_bytes(id.to_be_bytes()), 0))
        };
        Ok(Some(step))
    }

    /// Erases the entries. Messages that must be kept are deleted instead, so that only auditors can read them.
    async fn withdraw_items(
        &self,
        import: &ApprovedImport,
        Withdrawable { seqs, messages, .. }: &Withdrawable,
        step: &mut WithdrawalStep,
    ) -> Result<(), ProposeError> {
        if seqs.is_empty() {
            return Ok(());
        }
        let (room, reason) = (step.room, format!("import {} was withdrawn", import.number));
        // This comes first, because an erased entry no longer names its import.
        let content = Content { gone: Some(seqs_text(seqs)), ..Content::default() };
        self.put_system(self.system_command(Action::WithdrawItems { room }, &content, RuleId::ClusterKeepsItself))
            .await?;
        let wanted = ErasureTarget::Messages(seqs.clone());
        let done = self.erase(import.operator, self.random_id(), room, wanted, reason.clone()).await?;
        let done = done.map_err(|refusal| refused(refusal, "the imported history cannot be erased now"))?;
        let among_messages = |seqs: Vec<u64>| Vec::from_iter(seqs.into_iter().filter(|seq| messages.contains(seq)));
        let (held, retained) = (among_messages(done.held), among_messages([done.early, done.locked].concat()));
        (step.held, step.retained) = (held.len() as u64, retained.len() as u64);
        step.erased = among_messages(done.seqs).len() as u64;
        let mut shown = Vec::new();
        for seq in held.into_iter().chain(retained) {
            shown.extend(imported::is_shown(&self.rows(), room, seq).map_err(unreadable)?.then_some(seq));
        }
        let count = shown.len();
        match self.redact_sent(import.operator, room, shown, &reason).await?.len() == count {
            true => Ok(()),
            false => Err(ProposeError::Unknown { reason: "the policy or the room has changed" }),
        }
    }

    /// Ends some of the memberships that an import has made, and returns their number.
    async fn withdraw_members(&self, import: ApprovedImport, room: RoomId) -> Result<u64, ProposeError> {
        let number = import.number;
        let find = move |rows: &ShardRows| -> Result<Vec<PersonId>, StoreError> {
            if read::room_state(rows, room)?.is_none_or(|state| state.pair.is_some() || state.closed) {
                return Ok(Vec::new());
            }
            let members = imported::members(rows, room, None, usize::MAX)?.into_iter();
            Ok(members.filter(|it| it.import == Some(number)).map(|it| it.person).take(MAX_REMOVALS).collect())
        };
        let members = self.read(find).await.map_err(unconfirmed)?;
        self.remove_imported_members(import, room, members).await
    }

    /// Ends the memberships of users and their bots, and returns the number of users.
    pub(super) async fn remove_imported_members(
        &self,
        import: ApprovedImport,
        room: RoomId,
        members: Vec<PersonId>,
    ) -> Result<u64, ProposeError> {
        if members.is_empty() {
            return Ok(0);
        }
        for person in &members {
            self.remove_bots_before(import.operator, Action::Remove { room, person: *person }).await?;
        }
        let fill = move |plan: &mut Plan, rows: &ShardRows| {
            let mut members = members.into_iter().enumerate();
            members.try_for_each(|(at, person)| plan.add(rows, at, plan.step(person, Action::ImportRemoval { room })))
        };
        let (mut plan, ()) = self.plan_import(import, room, fill).await?;
        let removed = plan.commit().await?.len() as u64;
        match plan.into_refused().first() {
            Some((_, refusal)) => Err(refused(*refusal, "a member cannot be removed")),
            None => Ok(removed),
        }
    }

    /// Takes a room off all lists if it has no members, or if it is a DM with an account that no user can use.
    pub(super) async fn unlist_if_unreachable(&self, room: RoomId) -> Result<(), ProposeError> {
        let Some(state) = read::room_state(&self.rows(), room).map_err(unreadable)? else { return Ok(()) };
        let mut is_unreachable = state.pair.is_none() && state.members == 0;
        for person in state.pair.into_iter().flatten() {
            let account = self.people().account(person).map_err(unreadable)?.map(|view| view.account.attributes);
            is_unreachable |= account.is_some_and(|it| it.has(Attribute::Imported) || it.has(Attribute::Successor));
        }
        let has_history = move |rows: &ShardRows| imported::has_shown_message(rows, room);
        if is_unreachable && !self.read(has_history).await.map_err(unconfirmed)? {
            let action = Action::WithdrawRoom { room };
            self.put_system(self.system_command(action, &Content::default(), RuleId::ClusterKeepsItself)).await?;
        }
        Ok(())
    }
}
