//! Attaches a message's side effects to its command: mentions, and an absent recipient's auto-reply.

use hansard_domain::checks::SideEffects;
use hansard_domain::{Action, Content, LoadedFacts, PersonId, RoomId, read};
use hansard_policy::decide;
use hansard_storage::{ShardRows, StoreError};

use crate::shard::handle::ShardHandle;
use crate::shard::policy::room_policy::PolicyEpoch;
use crate::shard::propose::batch::{Permitted, permitted};
use crate::shard::request::{ProposeRequest, unstamped};

impl ShardHandle {
    /// Attaches mentions and the auto-reply. Returns false if the auto-reply was not looked up.
    pub(super) fn add_message_effects(
        &self,
        epoch: PolicyEpoch,
        rows: &ShardRows,
        item: &mut Permitted,
        content: &Content,
        facts: &LoadedFacts,
    ) -> Result<bool, StoreError> {
        let Some(room) = item.action.place() else { return Ok(true) };
        if content.has_mentions() {
            item.mentioned = self.people().mentioned(rows, room, content)?;
        }
        let gets_auto_reply = item.action.checks().side_effects == Some(SideEffects::MentionsAndAutoReply);
        let other = facts.room.as_ref().and_then(|state| state.peer(item.actor));
        let Some(other) = other.filter(|_| gets_auto_reply) else { return Ok(true) };
        if content.automatic.is_none() {
            item.auto_reply = self.auto_reply_of(epoch, rows, room, other)?.map(Box::new);
        }
        Ok(content.automatic.is_none())
    }

    /// Builds the auto-reply of the absent user in a DM, unless it was already sent there.
    fn auto_reply_of(
        &self,
        epoch: PolicyEpoch,
        rows: &ShardRows,
        room: RoomId,
        absent: PersonId,
    ) -> Result<Option<Permitted>, StoreError> {
        let Some((request, content)) = self.people().auto_reply(absent, self.now_us())? else { return Ok(None) };
        let action = Action::SendMessage { room };
        let reply = ProposeRequest { actor: absent, operator: false, request, action, content: content.encode() };
        if read::first_outcome(rows, &unstamped(&reply))?.is_some() {
            return Ok(None);
        }
        let facts = read::facts(rows, absent, &action)?;
        let Ok(permit) = decide(absent, &action, &content, &self.facts_for(epoch, &reply, &facts)) else {
            return Ok(None);
        };
        let mut item = permitted(&permit, reply);
        // An absent user cannot be asked or warned, so a reply that a content rule stops is not sent.
        let stopped = self.screen(epoch, rows, &mut item, &content)?.is_some();
        Ok((!stopped).then_some(item))
    }
}
