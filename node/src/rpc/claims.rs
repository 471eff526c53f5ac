//! Claims a request id in its person's home shard, and with it the slot of a new room.

use hansard_domain::{Action, Outcome as Answer, level::OFFICES};
use hansard_proto::{
    cluster::v1::{self as wire, node_reply::Outcome},
    convert::id_of_bytes,
    rpc::Status,
    status,
};

use super::calls::{Principal, proposed};
use crate::{
    error::invalid,
    shard::{ProposeRequest, ShardHandle},
    state::Node,
};

pub(super) async fn claim(
    node: &Node,
    shard: &ShardHandle,
    principal: Principal,
    wanted: &wire::Claim,
) -> Result<Outcome, Status> {
    let request = id_of_bytes("request_id", &wanted.request_id)?;
    let has_slots = node.member.view().is_some_and(|view| view.level() >= OFFICES);
    let action = match wanted.slot.filter(|_| has_slots) {
        Some(slot) => Action::ClaimSlot { slot: u16::try_from(slot).map_err(|_| invalid("invalid slot"))? },
        None => Action::Claim { method: u16::try_from(wanted.method).map_err(|_| invalid("invalid method number"))? },
    };
    let Principal { person: actor, operator, .. } = principal;
    let answer =
        shard.submit(ProposeRequest { request, actor, operator, action, content: wanted.content.clone() }).await;
    if !wanted.knows_slots && matches!(answer, Ok(Answer::Committed { seq: 1.., .. })) {
        // That router would derive a second room from the request.
        return Err(status::unknown_outcome(
            "this request was first sent to a router that supports offices: retry it there",
        ));
    }
    proposed(node, answer, shard.uncopied().any())
}
