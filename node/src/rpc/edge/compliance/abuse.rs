//! Operator calls for abusive accounts: list or delete the messages that an account has sent, and list the senders that
//! the spam throttle has blocked.

use std::sync::Arc;

use hansard_domain::level::TWO_PERSON_RULE;
use hansard_domain::meta::compliance::audit::has_scope_covering;
use hansard_domain::meta::compliance::throttle;
use hansard_domain::{PersonId, Refusal, RoomId, read};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{self, bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
};
use hansard_storage::ShardRows;

use super::audit;
use crate::{
    rpc::{
        caller::Principal,
        params::limit,
        refusals,
        replicas::{self, replica},
        reply,
    },
    shard::ShardHandle,
    state::Node,
};

/// How far back an operator without an audit scope may list the rooms in which a user has posted, in microseconds: a
/// day, plus an hour of slack for making the request.
pub(crate) const UNSCOPED_LOOKBACK_US: i64 = 25 * 3_600 * 1_000_000;

/// Lists the messages that a user has sent in this shard's rooms, and deletes them if `redact` is set. The caller must
/// be an operator, and needs an audit scope to look back further than `UNSCOPED_LOOKBACK_US`.
pub(crate) async fn list_or_redact_sent(
    node: &Arc<Node>,
    shard: &ShardHandle,
    caller: Principal,
    params: &wire::LookAtSent,
) -> Result<wire::SentPage, Status> {
    caller.require_operator(node).await?;
    let person: PersonId = id_of_bytes("person", &params.person)?;
    let after: Option<RoomId> = optional_id_of_bytes("after", &params.after)?;
    let (since_us, limit) = (params.since_us, limit(params.limit));
    let description = format!("rooms in which {person} has posted since {}", convert::timestamp(since_us));
    audit::record_access_by_role(node, caller, &params.reason, description).await?;
    let query = move |rows: &ShardRows| read::sent(rows, person, since_us, after, limit).map(Ok);
    let (mut found, next) = replicas::read(shard, query).await?;
    let now_us = node.member.seams.clock.now_us();
    let requires_scope = node.member.has_level(TWO_PERSON_RULE);
    // An empty result reveals nothing about the user, so it needs no audit scope.
    if requires_scope && since_us < now_us - UNSCOPED_LOOKBACK_US && !found.is_empty() {
        let query = move |rows: &ShardRows| has_scope_covering(rows, caller.person, person, now_us);
        if !replica(node)?.read_applied(query).await.map_err(reply::reading)? {
            return Err(refusals::refuse(node, caller.person, Refusal::LongAgo).await);
        }
    }
    if params.redact {
        for room in &mut found {
            let seqs = std::mem::take(&mut room.seqs);
            let redacted = shard.redact_sent(caller.person, room.room, seqs, &params.reason).await;
            room.seqs = redacted.map_err(reply::proposing)?;
        }
    }
    let rooms = found.into_iter().map(|it| wire::SentIn {
        room: bytes(it.room),
        people: it.people,
        peer: it.peer.map(bytes).unwrap_or_default(),
        seqs: it.seqs,
    });
    Ok(wire::SentPage { rooms: rooms.collect(), next: next.map(bytes).unwrap_or_default() })
}

/// Lists the users that the spam throttle is blocking, and returns whether there are more. An invalid `after` is
/// reported only after the caller is known to be an operator.
pub(crate) async fn list_blocked_senders(
    node: &Arc<Node>,
    caller: Principal,
    after: Result<Option<PersonId>, impl Into<Status>>,
    limit: usize,
) -> Result<(Vec<(PersonId, throttle::SendBlock)>, bool), Status> {
    caller.require_operator(node).await?;
    let (after, now_us) = (after.map_err(Into::into)?, node.member.seams.clock.now_us());
    let query = move |rows: &ShardRows| throttle::send_blocks(rows, after, limit, now_us);
    let found = replica(node)?.read(query).await.map_err(reply::reading)?;
    audit::record_list_access(node, caller, "users blocked by the spam throttle".to_owned()).await?;
    Ok((found.items, found.more))
}
