//! Bots whose owner has left: they go on posting, and read nothing until an operator gives them another owner.

use std::sync::Arc;

use hansard_domain::{
    PersonId, Refusal,
    meta::{accounts::Attribute, person},
};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::optional_id_of_bytes,
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;

use super::{people::replica, reply};
use crate::state::Node;

/// Returns the restricted answer for a bot without an owner, or `None` if the call is answered normally.
pub(super) async fn answer(node: &Arc<Node>, who: &wire::Principal, call: &Call) -> Result<Option<Outcome>, Status> {
    if who.owner.is_empty() {
        return Ok(None);
    }
    let answer = match call {
        // Answer as if the bot had left the room, which also ends any subscription on its behalf.
        Call::ReadHistory(wanted) => {
            let ended = wire::HistoryPage { to_seq: wanted.after_seq, ended: true, ..wire::HistoryPage::default() };
            Ok(Outcome::History(ended))
        }
        Call::ReadUnread(_) => Ok(Outcome::Unread(wire::UnreadPage::default())),
        Call::ReadThread(_)
        | Call::ReadPins(_)
        | Call::ReadMentions(_)
        | Call::ReadFile(_)
        | Call::Search(_)
        | Call::LookAtShard(_)
        | Call::SearchRecord(_)
        | Call::AskReview(_)
        | Call::RehearseRooms(_)
        | Call::ExportMessages(_) => Err(status::from_refusal(Refusal::OwnerGone)),
        _ => return Ok(None),
    };
    if is_ownerless(node, who).await? { answer.map(Some) } else { Ok(None) }
}

/// Takes the topics out of what a bot without an owner is told of rooms. It needs their names to post there.
pub(super) async fn hide_topics(node: &Arc<Node>, who: &wire::Principal, told: &mut Outcome) -> Result<(), Status> {
    let rooms = match told {
        Outcome::Room(room) => std::slice::from_mut(room),
        Outcome::Rooms(page) => &mut page.rooms[..],
        _ => return Ok(()),
    };
    if is_ownerless(node, who).await? {
        rooms.iter_mut().for_each(|room| room.topic.clear());
    }
    Ok(())
}

async fn is_ownerless(node: &Arc<Node>, who: &wire::Principal) -> Result<bool, Status> {
    let Some(owner) = optional_id_of_bytes::<PersonId>("owner", &who.owner)? else { return Ok(false) };
    let look = move |rows: &ShardRows| person(rows, owner);
    let owner = replica(node)?.read_applied(look).await.map_err(reply::reading)?;
    Ok(owner.is_some_and(|owner| owner.account.attributes.has(Attribute::Inactive)))
}
