//! Bots whose owner has left: they go on posting, and read nothing until an operator gives them another owner.

use std::sync::Arc;

use hansard_domain::{
    PersonId, Refusal,
    meta::{accounts::Attribute, deferred::LOCKED_OUT, person},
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

/// The restricted answer for a bot without an owner, or `None` if the call is answered normally. For public reads the
/// table of methods says this.
pub(super) fn answer(call: &Call) -> Option<Result<Outcome, Status>> {
    match call {
        // Answer as if the bot had left the room, which also ends any subscription on its behalf.
        Call::ReadHistory(wanted) => {
            let ended = wire::HistoryPage { to_seq: wanted.after_seq, ended: true, ..wire::HistoryPage::default() };
            Some(Ok(Outcome::History(ended)))
        }
        Call::ReadThread(_)
        | Call::ReadPins(_)
        | Call::ReadMentions(_)
        | Call::ReadFile(_)
        | Call::Search(_)
        | Call::LookAtShard(_)
        | Call::SearchRecord(_)
        | Call::AskReview(_)
        | Call::RehearseRooms(_)
        | Call::ExportMessages(_) => Some(Err(status::from_refusal(Refusal::OwnerGone))),
        _ => None,
    }
}

/// Whether the caller is a bot whose owner has left.
pub(super) async fn is_ownerless(node: &Arc<Node>, who: Option<&wire::Principal>) -> Result<bool, Status> {
    let owner = who.map(|who| optional_id_of_bytes::<PersonId>("owner", &who.owner)).transpose()?;
    let Some(owner) = owner.flatten() else { return Ok(false) };
    // An office that is alone has cut the owner off, and `meta` does not know yet.
    if node.deferrals.waiting().epoch_of(owner) == LOCKED_OUT {
        return Ok(true);
    }
    let look = move |rows: &ShardRows| person(rows, owner);
    let owner = replica(node)?.read_applied(look).await.map_err(reply::reading)?;
    Ok(owner.is_some_and(|owner| owner.account.attributes.has(Attribute::Inactive)))
}
