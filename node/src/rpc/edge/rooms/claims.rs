//! Claims a request id, and the slot of a new room, in the user's home shard. Also finds the outcomes of earlier
//! attempts.

use hansard_domain::{
    Action, Outcome as Answer,
    level::{GOVERNED_CONTENT, OFFICES},
    read,
};
use hansard_proto::{
    cluster::v1::{self as wire, node_reply::Outcome},
    convert::{self, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
    status,
};

use super::proposals::proposed;
use crate::{
    error::invalid,
    rpc::{caller::Principal, reply, residency},
    shard::{ProposeRequest, ShardHandle},
    state::Node,
};

pub(crate) async fn claim(
    node: &Node,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::Claim,
) -> Result<Outcome, Status> {
    let request = id_of_bytes("request_id", &params.request_id)?;
    let has_slots = node.member.has_level(OFFICES);
    let slot = params.slot.filter(|_| has_slots).map(u16::try_from).transpose().map_err(|_| invalid("invalid slot"))?;
    let action = match slot {
        Some(slot) => Action::ClaimSlot { slot },
        None => Action::Claim { method: u16::try_from(params.method).map_err(|_| invalid("invalid method number"))? },
    };
    let Principal { person: actor, operator, .. } = principal;
    let proposal = ProposeRequest { request, actor, operator, action, content: params.content.clone() };
    // Routers do not know forming shards, and may not know yet that one has opened.
    let result = if node.member.view().is_none_or(|view| view.allows_new_room(&params.site, slot)) {
        residency::submit_claim(node, shard, proposal).await
    } else {
        // An attempt from before the shard was added has already decided where the room is.
        let first = residency::find_claim(shard, &proposal).await;
        first.transpose().ok_or_else(|| reply::shards_forming(&params.site))?
    };
    if !params.knows_slots && matches!(result, Ok(Answer::Committed { seq: 1.., .. })) {
        // A router that does not support slots would derive a second room id from the same request.
        return Err(status::unknown_outcome(
            "this request was first sent to a router that supports offices: retry it there",
        ));
    }
    proposed(node, result, shard.provisional_index().is_provisional())
}

pub(crate) async fn reuse_room(
    node: &Node,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ReuseRoom,
) -> Result<Outcome, Status> {
    let Principal { person: actor, operator, .. } = principal;
    let (request, found) =
        (id_of_bytes("request_id", &params.request_id)?, optional_id_of_bytes("room", &params.room)?);
    let chosen = shard.read(move |rows| read::retries::reused_room(rows, actor, request, found)).await;
    let chosen = chosen.map_err(reply::reading)?;
    if let Some(existing) = chosen
        && node.member.has_level(GOVERNED_CONTENT)
    {
        let (action, content) = (Action::ReuseRoom { existing }, params.content.clone());
        proposed(node, shard.submit(ProposeRequest { request, actor, operator, action, content }).await, false)?;
    }
    Ok(Outcome::ReusedRoom(chosen.map(convert::bytes).unwrap_or_default()))
}

pub(crate) async fn find_outcome(
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::FindOutcome,
) -> Result<Outcome, Status> {
    let retry = ProposeRequest {
        request: id_of_bytes("request_id", &params.request_id)?,
        actor: principal.person,
        operator: principal.operator,
        action: Action::decode(&params.action).map_err(|_| invalid("invalid action"))?,
        content: params.content.clone(),
    };
    let found = match params.any_content {
        true => shard.find_any_outcome(&retry).await,
        false => shard.find_outcome(&retry, params.generated_link).await,
    };
    Ok(match found.map_err(reply::proposing)? {
        Some(first) => Outcome::Proposed(wire::Proposed {
            provisional: shard.provisional_index().is_provisional(),
            ..convert::proposed(first)?
        }),
        None => Outcome::Done(wire::Done::default()),
    })
}
