//! Handles `ReplayLost`, which replays the entries and revocations that a forced failover lost.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::try_join_all;
use hansard_domain::{
    Action, CodecError, Content, Header, PersonId, RoomId, ShardId,
    meta::{
        MetaCommand, MetaOutcome,
        deferred::{self, Deferred},
    },
    read::{
        RecordEntry, failover,
        replay::{LostEntry, PAGE, Plan},
    },
};
use hansard_proto::cluster::v1 as wire;
use tonic::Status;

use crate::{meta, placement::leaders, shard::ShardHandle, state::Node};

pub(super) async fn replay(
    node: &Node,
    id: ShardId,
    request: wire::ReplayLostRequest,
) -> Result<wire::ReplayLostResponse, Status> {
    if request.entries.len().max(request.revocations.len()) > PAGE {
        return Err(Status::invalid_argument(format!("a call replays at most {PAGE} entries")));
    }
    let view = node.member.view().ok_or_else(|| unavailable("this node has not joined its cluster yet"))?;
    if view.awaits_failover(id) || view.awaits_voters(id) {
        return Err(unavailable("the failover has not finished; see `hansard cluster status`"));
    }
    if !view.shard_failovers.contains_key(&id) {
        return Ok(wire::ReplayLostResponse::default());
    }
    let Some(shard) = node.member.host.get(id).filter(|shard| shard.is_leader()) else {
        let leader = leaders(&node.member, &node.routers.directory).get(&id).and_then(|led| node.member.lookup(led.1));
        let leader = leader.ok_or_else(|| unavailable("the shard has no leader"))?.address;
        return Ok(wire::ReplayLostResponse { leader, ..Default::default() });
    };
    let found = shard.read(move |rows| failover::of_voter(rows, id, request.node)).await.map_err(unavailable)?;
    let Some(statement) = found else { return Ok(wire::ReplayLostResponse::default()) };
    let (kept, since_us) = (statement.size, statement.until_us);
    // Only a user's latest revocation is known. It may repeat an earlier revocation, so any revocation since the start
    // of the period counts.
    let is_revoked =
        |user: PersonId| view.people.get(&user).is_some_and(|epoch| epoch.not_before_s >= since_us / 1_000_000);
    let mut revoked_authors = BTreeSet::new();
    let mut rooms: BTreeMap<Option<RoomId>, Vec<(usize, LostEntry)>> = BTreeMap::new();
    for (at, entry) in request.entries.iter().enumerate() {
        let lost = decode(entry).map_err(malformed)?;
        if lost.entry.header.shard != id || lost.entry.header.index < kept {
            return Err(Status::invalid_argument("the failover did not lose this entry"));
        }
        if lost.entry.header.kind.is_message() && is_revoked(lost.entry.header.actor) {
            revoked_authors.insert(lost.entry.header.actor);
        }
        rooms.entry(lost.entry.header.room).or_default().push((at, lost));
    }
    for person in revoked_authors {
        let (request, note) =
            (deferred::revoked_activity_request(since_us, person), Action::NoteRevokedPosted { person });
        shard.record_for_meta(PersonId::SYSTEM, request, note, &Content::default()).await.map_err(unavailable)?;
    }
    let replayed = try_join_all(rooms.into_values().map(|entries| replay_room(&shard, entries, kept))).await?;
    let mut results: Vec<_> = replayed.into_iter().flatten().collect::<BTreeMap<_, _>>().into_values().collect();
    for row in &request.revocations {
        results.push(revoke(node, Deferred::decode(row).map_err(malformed)?).await?);
    }
    Ok(wire::ReplayLostResponse { leader: String::new(), kept: Some(kept), results })
}

/// Replays the entries of one room in order.
async fn replay_room(
    shard: &ShardHandle,
    entries: Vec<(usize, LostEntry)>,
    kept: u64,
) -> Result<Vec<(usize, wire::ReplayResult)>, Status> {
    let mut results = Vec::new();
    for (at, lost) in entries {
        let result = match shard.replay(&lost, kept).await.map_err(unavailable)? {
            Plan::Skip(skipped) => wire::ReplayResult { replayed: false, skipped },
            plan => wire::ReplayResult { replayed: plan != Plan::Present, skipped: String::new() },
        };
        results.push((at, result));
    }
    Ok(results)
}

async fn revoke(node: &Node, deferred: Deferred) -> Result<wire::ReplayResult, Status> {
    let Deferred { actor, request, rule, action, .. } = deferred;
    let command = MetaCommand { rule, ..meta::command(&node.member, actor, request, action) };
    let outcome = meta::propose(&node.member, command).await.map_err(unavailable)?;
    let replayed = matches!(outcome, MetaOutcome::Committed { repeated: false, .. });
    let skipped = if let MetaOutcome::Refused(refusal) = outcome { refusal.to_string() } else { String::new() };
    Ok(wire::ReplayResult { replayed, skipped })
}

fn decode(lost: &wire::LostEntry) -> Result<LostEntry, CodecError> {
    let wire::LostEntry { branch_since, from_start, deleted, only_entry, .. } = *lost;
    let target = (!lost.target.is_empty()).then(|| Header::decode(&lost.target)).transpose()?;
    Ok(LostEntry { entry: RecordEntry::decode(&lost.entry)?, target, branch_since, from_start, deleted, only_entry })
}

fn malformed(error: CodecError) -> Status {
    Status::invalid_argument(error.to_string())
}

fn unavailable(error: impl ToString) -> Status {
    Status::unavailable(error.to_string())
}
