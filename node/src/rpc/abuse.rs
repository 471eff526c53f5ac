//! Operator calls for abusive accounts: list or delete the messages that an account has sent, and list the senders that
//! the spam throttle has blocked.

use std::sync::Arc;

use hansard_domain::{
    PersonId, Refusal, RoomId,
    level::SECOND_PEOPLE,
    meta::{accounts::audit::scope_about, brake},
    read,
};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{self, bytes, id_of_bytes, optional_id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;

use super::{
    audit,
    calls::{self, Principal, limit},
    people::replica,
    refusals, reply,
};
use crate::{shard::ShardHandle, state::Node};

/// How far back an operator without an audit scope may list the rooms in which a user has posted, in microseconds: a
/// day, plus an hour of slack for making the request.
pub(super) const ALONE_SEES_US: i64 = 25 * 3_600 * 1_000_000;

pub(super) async fn only_operators(node: &Arc<Node>, who: Principal) -> Result<(), Status> {
    if who.operator {
        return Ok(());
    }
    refusals::note(node, who.person, Refusal::NotOperator).await;
    Err(status::from_refusal(Refusal::NotOperator))
}

/// Lists the messages that a user has sent in this shard's rooms, and deletes them if `redact` is set.
pub(super) async fn look_at_sent(
    node: &Arc<Node>,
    shard: &ShardHandle,
    who: Principal,
    wanted: &wire::LookAtSent,
) -> Result<wire::SentPage, Status> {
    only_operators(node, who).await?;
    let person: PersonId = id_of_bytes("person", &wanted.person)?;
    let after: Option<RoomId> = optional_id_of_bytes("after", &wanted.after)?;
    let (since_us, limit) = (wanted.since_us, limit(wanted.limit));
    let what = format!("rooms in which {person} has posted since {}", convert::timestamp(since_us));
    audit::look_by_role(node, who, &wanted.reason, what).await?;
    let look = move |rows: &ShardRows| read::sent(rows, person, since_us, after, limit).map(Ok);
    let (mut found, next) = calls::read(shard, look).await?;
    let now_us = node.member.seams.clock.now_us();
    let takes_two = node.member.view().is_some_and(|view| view.level() >= SECOND_PEOPLE);
    // An empty result reveals nothing about the user, so it needs no audit scope.
    if takes_two && since_us < now_us - ALONE_SEES_US && !found.is_empty() {
        let look = move |rows: &ShardRows| scope_about(rows, who.person, person, now_us);
        if !replica(node)?.read_applied(look).await.map_err(reply::reading)? {
            refusals::note(node, who.person, Refusal::LongAgo).await;
            return Err(status::from_refusal(Refusal::LongAgo));
        }
    }
    if wanted.redact {
        for room in &mut found {
            let seqs = std::mem::take(&mut room.seqs);
            let redacted = shard.redact_sent(who.person, room.room, seqs, &wanted.reason).await;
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
pub(super) async fn stopped(
    node: &Arc<Node>,
    who: Principal,
    after: Result<Option<PersonId>, impl Into<Status>>,
    limit: usize,
) -> Result<(Vec<(PersonId, brake::Stop)>, bool), Status> {
    only_operators(node, who).await?;
    let (after, now_us) = (after.map_err(Into::into)?, node.member.seams.clock.now_us());
    let look = move |rows: &ShardRows| brake::stops(rows, after, limit, now_us);
    let found = replica(node)?.read(look).await.map_err(reply::reading)?;
    audit::note_look(node, who, "users blocked by the spam throttle".to_owned()).await?;
    Ok((found.items, found.more))
}
