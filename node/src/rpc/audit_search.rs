//! Auditors' searches, and their exports with proofs. Each is recorded as an entry before it is answered, and shows no
//! more than `audit` does.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use hansard_domain::{
    PersonId, Refusal, RequestId, RoomId, ShardId, Visibility,
    limits::{MAX_COLLECTED_AT_ONCE, MAX_PAGE, MAX_PAGE_BYTES},
    meta::accounts::audit::{self, AuditAction, Grant, Listed, Reach, RecordFilter},
    read,
};
use hansard_evidence::Ledger;
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::{ShardRows, StoreError};
use tokio::time::Instant;
use tonic::Code;

use super::{
    audit::{catch_up, commit},
    calls::{self, Principal},
    people::replica,
    reply,
};
use crate::{error::invalid, shard::ShardHandle, state::Node};

/// Hashes of one answer.
const HASHES: usize = 1_000;

/// The most pages of meta's record that one call scans, so that it returns quickly however long the record is.
pub(super) const PAGES: usize = 20;

/// Returns what an auditor's scopes in a case covered when the access was committed. Only scopes that grant `wanted`
/// count.
pub(super) async fn reaches(
    node: &Arc<Node>,
    auditor: PersonId,
    case: &str,
    time_us: i64,
    wanted: Grant,
) -> Result<Vec<Reach>, Status> {
    catch_up(&replica(node)?, time_us).await?;
    known_reaches(node, auditor, case, time_us, wanted).await
}

/// Like `reaches`, but from the scopes that this node has applied so far.
pub(super) async fn known_reaches(
    node: &Arc<Node>,
    auditor: PersonId,
    case: &str,
    time_us: i64,
    wanted: Grant,
) -> Result<Vec<Reach>, Status> {
    let (meta, case) = (replica(node)?, case.to_owned());
    let look = move |rows: &ShardRows| {
        let scopes = audit::scopes(rows, auditor, &case, time_us, wanted)?;
        scopes.iter().map(|scope| audit::reach(rows, scope)).collect::<Result<Option<Vec<Reach>>, _>>()
    };
    let reaches = meta.read_applied(look).await.map_err(reply::reading)?;
    reaches.ok_or_else(|| status::from_refusal(Refusal::TooMany))
}

/// Refuses more than `MAX_COLLECTED_AT_ONCE` seqs in one request.
pub(super) fn check_seqs(seqs: &[u64]) -> Result<(), Status> {
    match seqs.len() > MAX_COLLECTED_AT_ONCE {
        true => Err(invalid(format!("at most {MAX_COLLECTED_AT_ONCE} messages can be asked for at once"))),
        false => Ok(()),
    }
}

/// Passes an auditor's search to a search worker. The worker uses the same recorded access to ask the shards which hits
/// are in scope.
pub(super) async fn search(
    node: &Arc<Node>,
    principal: Principal,
    wanted: &wire::SearchRecord,
    within: Duration,
) -> Result<wire::Found, Status> {
    let until = Instant::now() + within;
    let wire::SearchRecord { request_id, case, reason, what, search } = wanted.clone();
    let look = AuditAction::Look { case: case.clone(), reason, room: None, what };
    let time_us = commit(node, principal, id_of_bytes("request_id", &request_id)?, look).await?;
    let reaches = reaches(node, principal.person, &case, time_us, Grant::Reading).await?;
    let mut search = search.unwrap_or_default();
    // An edit is indexed with its original message, so the start of a scope cannot be used as a lower bound.
    let latest_us = reaches.iter().map(|reach| reach.until_us).max().unwrap_or_default();
    search.until_us = if search.until_us == 0 { latest_us } else { search.until_us.min(latest_us) };
    let (site, person) = (&node.member.config.site, bytes(principal.person));
    let left = until.saturating_duration_since(Instant::now());
    node.search_workers.ask(site, &person, &search, Some(wire::Looking { case, time_us }), left).await
}

/// Messages of a room with all their versions, as the record has them.
pub(super) async fn export(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    wanted: &wire::ExportMessages,
) -> Result<wire::RecordEntries, Status> {
    check_seqs(&wanted.seqs)?;
    let room: RoomId = id_of_bytes("room", &wanted.room)?;
    // If no scope covers a direct conversation, the answer must not even reveal that it exists.
    let now_us = node.member.seams.clock.now_us();
    let seen = known_reaches(node, principal.person, &wanted.case, now_us, Grant::Reading).await?;
    let look = move |rows: &ShardRows| {
        let is_direct = read::room_state(rows, room)?.is_some_and(|room| room.visibility == Visibility::Direct);
        Ok((is_direct, is_direct && read::audit::speaks_of(rows, room, &seen)?))
    };
    let (is_direct, direct) = shard.read(look).await.map_err(reply::reading)?;
    let (case, reason, what) = (wanted.case.clone(), wanted.reason.clone(), wanted.what.clone());
    let export = AuditAction::Export { case: case.clone(), reason, room: Some(room), what, direct };
    let request: RequestId = id_of_bytes("request_id", &wanted.request_id)?;
    // The next leader may know other scopes and would then propose a different action under the same request id.
    let request = if direct { RequestId::derive_answer(&[b"direct export", request.as_bytes()]) } else { request };
    let committed = commit(node, principal, request, export).await;
    let time_us = committed.map_err(|why| if direct { direct_refused(why) } else { why })?;
    // A scope that this node has only just applied may also cover the direct conversation without permitting its
    // export.
    let grant = if is_direct { Grant::DirectExports } else { Grant::Reading };
    let reaches = reaches(node, principal.person, &case, time_us, grant).await?;
    let (id, seqs) = (shard.id(), wanted.seqs.clone());
    let look = move |rows: &ShardRows| read::audit::recorded(rows, id, room, &reaches, &seqs).map(Ok);
    let found = calls::read(shard, look).await?;
    Ok(wire::RecordEntries { entries: found.iter().map(|entry| entry.encode().into()).collect(), next: 0 })
}

/// Rewords an out-of-scope refusal to say which scope the export of a direct conversation needs.
fn direct_refused(why: Status) -> Status {
    let reason = Refusal::OutOfScope.reason();
    if !status::has_reason(&why, reason) {
        return why;
    }
    let text = "this is a direct talk, which your scopes in this case do not export: a records officer can ask for one that does, by \
                `hansard audit scope give --exports-direct`";
    status::new(Code::PermissionDenied, reason, text)
}

/// Returns hashes of complete subtrees of a shard's record, for proofs. They are useless without the entries.
pub(super) async fn hashes(node: &Node, shard: &[u8], wanted: &wire::ReadHashes) -> Result<wire::Hashes, Status> {
    let shard: ShardId = id_of_bytes("shard", shard)?;
    let wire::ReadHashes { heights, indexes } = wanted.clone();
    if heights.len() > HASHES || heights.len() != indexes.len() || heights.iter().any(|height| *height >= u64::BITS) {
        return Err(invalid(format!("at most {HASHES} hashes of heights below 64 can be asked for at once")));
    }
    let replica = node.member.host.replica(shard).ok_or_else(|| reply::not_leader(None))?;
    let size = replica.progress().record_size();
    if heights.iter().zip(&indexes).any(|(height, index)| *index >= size >> height) {
        return Err(invalid("the record has no such subtree: ask for those of a checkpoint"));
    }
    let look = move |rows: &ShardRows| {
        let mut found = Vec::with_capacity(32 * heights.len());
        for (height, index) in heights.into_iter().zip(indexes) {
            found.extend(read::subtrees(rows, shard, height, index, 1)?.concat());
        }
        Ok(found)
    };
    let found = replica.read_applied(look).await.map_err(reply::reading)?;
    Ok(wire::Hashes { hashes: found.into() })
}

/// Whether the caller administers the record or works on a case.
pub(super) fn has_to_do_with_record(rows: &ShardRows, principal: Principal) -> Result<bool, StoreError> {
    let own = RecordFilter { person: Some(principal.person), ..RecordFilter::default() };
    Ok(principal.operator
        || audit::is_officer(rows, principal.person)?
        || !audit::list(rows, Listed::Cases, &own, &[], 1)?.0.is_empty())
}

/// Returns the entries of meta's record that name voters and signers, for the record's keepers and auditors.
pub(super) async fn signers(
    node: &Arc<Node>,
    principal: Principal,
    wanted: &wire::ReadSigners,
) -> Result<wire::RecordEntries, Status> {
    let from = wanted.from;
    let look = move |rows: &ShardRows| {
        if !has_to_do_with_record(rows, principal)? {
            return Ok(Err(Refusal::NotOfficer));
        }
        let (mut next, mut found) = (from, Vec::new());
        for _ in 0..PAGES {
            let page = read::record(rows, ShardId::META, next, MAX_PAGE, MAX_PAGE_BYTES)?;
            if page.is_empty() {
                return Ok(Ok((found, 0)));
            }
            next += page.len() as u64;
            let told = page.iter().filter(|entry| Ledger::is_told_by(entry.header.kind));
            found.extend(told.map(|entry| Bytes::from(entry.encode())));
        }
        Ok(Ok((found, next)))
    };
    let found = replica(node)?.read(look).await.map_err(reply::reading)?;
    let (entries, next) = found.map_err(status::from_refusal)?;
    Ok(wire::RecordEntries { entries, next })
}
