//! Restricts bots whose owner is deactivated. Such a bot can still post, but cannot read until an operator assigns a
//! new owner.

use std::sync::Arc;

use hansard_domain::meta::deferred::LOCKED_OUT;
use hansard_domain::meta::identity::Attribute;
use hansard_domain::meta::person;
use hansard_domain::{PersonId, Refusal};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::optional_id_of_bytes,
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;

use crate::{
    rpc::{replicas::replica, reply},
    state::Node,
};

/// Returns the restricted response for an ownerless bot, or `None` if the call is handled normally. For public reads,
/// the method table defines the restriction instead.
pub(crate) fn restricted_response(call: &Call) -> Option<Result<Outcome, Status>> {
    match call {
        // Respond as if the bot had left the room, which also ends any subscription on its behalf.
        Call::ReadHistory(params) => {
            let ended = wire::HistoryPage { to_seq: params.after_seq, ended: true, ..wire::HistoryPage::default() };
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

/// Returns whether the caller is a bot whose owner is deactivated.
pub(crate) async fn is_ownerless(node: &Arc<Node>, caller: Option<&wire::Principal>) -> Result<bool, Status> {
    let owner = caller.map(|caller| optional_id_of_bytes::<PersonId>("owner", &caller.owner)).transpose()?;
    let Some(owner) = owner.flatten() else { return Ok(false) };
    // This isolated office has suspended the owner, but `meta` does not know yet.
    if node.deferrals.waiting().epoch_of(owner) == LOCKED_OUT {
        return Ok(true);
    }
    let query = move |rows: &ShardRows| person(rows, owner);
    let owner = replica(node)?.read_applied(query).await.map_err(reply::reading)?;
    Ok(owner.is_some_and(|owner| owner.account.attributes.has(Attribute::Inactive)))
}
