//! Describes an imported room to an operator, and predicts whom an import would leave out.

use hansard_domain::limits::MAX_PAGE;
use hansard_domain::meta::identity::Attribute;
use hansard_domain::read::imported::{self, RoomMember};
use hansard_domain::{PersonId, Refusal, Room, RoomId, Visibility, read};
use hansard_proto::import_fields::Conversation;
use hansard_storage::ShardRows;

use crate::shard::error::ReadError;
use crate::shard::handle::ShardHandle;
use crate::shard::policy::imports::{Prediction, predict};

pub(crate) struct RoomPreview {
    /// `None` unless an import has created or used the room.
    pub(crate) state: Option<Room>,
    /// A page of the members. Bots and deactivated users are listed only if an import added them.
    pub(crate) members: Vec<RoomMember>,
    pub(crate) next: Option<PersonId>,
    pub(crate) prediction: Prediction,
}

impl ShardHandle {
    pub(crate) async fn preview_import(
        &self,
        operator: PersonId,
        room: RoomId,
        conversation: Conversation,
        after: Option<PersonId>,
    ) -> Result<RoomPreview, ReadError> {
        let shard = self.clone();
        let preview = move |rows: &ShardRows| {
            let history = imported::room(rows, room)?;
            let state = history.map(|_| read::room_state(rows, room)).transpose()?.flatten();
            let page = if state.is_some() { imported::members(rows, room, after, MAX_PAGE)? } else { Vec::new() };
            let next = page.last().map(|member| member.person).filter(|_| page.len() == MAX_PAGE);
            let mut members = Vec::new();
            for member in page {
                let account = shard.people().account(member.person)?.map(|view| view.account.attributes);
                let is_user = account.is_none_or(|it| !it.has(Attribute::Bot) && !it.has(Attribute::Inactive));
                members.extend((is_user || member.import.is_some()).then_some(member));
            }
            let scope = (shard.epoch().term, room, shard.now_us());
            let mut prediction = predict(&shard.rules, rows, scope, &conversation)?;
            let has_private_history =
                state.as_ref().is_some_and(|state| state.pair.is_none() && state.visibility != Visibility::Public)
                    && conversation.participants.iter().any(|it| it.person == operator)
                    && imported::has_shown_message(rows, room)?;
            if has_private_history && read::membership(rows, room, operator)?.is_none_or(|it| !it.was_admitted()) {
                let own = conversation.participants.iter().position(|it| it.person == operator && it.role.is_some());
                prediction.refused_members.extend(own.map(|position| (position, Refusal::NotAllowed)));
            }
            Ok(RoomPreview { state, members, next, prediction })
        };
        self.read(preview).await
    }
}
