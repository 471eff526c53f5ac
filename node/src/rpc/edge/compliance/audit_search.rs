//! Handles auditors' searches, and their exports with proofs. Each access is recorded in the audit log before the
//! response is sent, and returns no more than the auditor's scopes cover.

use std::{sync::Arc, time::Duration};

use hansard_domain::limits::MAX_COLLECTED_AT_ONCE;
use hansard_domain::meta::compliance::audit::{AuditAction, Grant};
use hansard_domain::{Refusal, RequestId, RoomId, read};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes},
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;
use tokio::time::Instant;
use tonic::Code;

use super::audit::commit;
use crate::{
    error::invalid,
    rpc::{caller::Principal, replicas, reply, scopes},
    shard::ShardHandle,
    state::Node,
};

pub(super) fn check_seqs(seqs: &[u64]) -> Result<(), Status> {
    match seqs.len() > MAX_COLLECTED_AT_ONCE {
        true => Err(invalid(format!("a request can name at most {MAX_COLLECTED_AT_ONCE} messages"))),
        false => Ok(()),
    }
}

/// Forwards an auditor's search to a search worker. The worker refers to the same recorded access when it asks the
/// shards which hits are in scope.
pub(crate) async fn search(
    node: &Arc<Node>,
    principal: Principal,
    params: &wire::SearchRecord,
    timeout: Duration,
) -> Result<wire::Found, Status> {
    let deadline = Instant::now() + timeout;
    let wire::SearchRecord { request_id, case, reason, what: details, search } = params.clone();
    let action = AuditAction::Access { case: case.clone(), reason, room: None, details };
    let time_us = commit(node, principal, id_of_bytes("request_id", &request_id)?, action).await?;
    let reaches = scopes::reaches(node, principal.person, &case, time_us, Grant::Reading).await?;
    let mut search = search.unwrap_or_default();
    // An edit is indexed with its original message, so the start of a scope cannot be used as a lower bound.
    let latest_us = reaches.iter().map(|reach| reach.until_us).max().unwrap_or_default();
    search.until_us = if search.until_us == 0 { latest_us } else { search.until_us.min(latest_us) };
    let (site, person) = (&node.member.config.site, bytes(principal.person));
    let remaining = deadline.saturating_duration_since(Instant::now());
    // The node has applied the access, so its view includes every shard that was open before it.
    let view = node.member.view().unwrap_or_default();
    let looking = Some(wire::Looking { case, time_us });
    Box::pin(node.search_workers.search(&view, site, &person, &search, looking, remaining)).await
}

/// Exports the audit log entries of a room's messages, including all their versions.
pub(crate) async fn export(
    node: &Arc<Node>,
    shard: &ShardHandle,
    principal: Principal,
    params: &wire::ExportMessages,
) -> Result<wire::RecordEntries, Status> {
    check_seqs(&params.seqs)?;
    let room: RoomId = id_of_bytes("room", &params.room)?;
    // If no scope covers a DM or group DM, the response must not reveal that it exists.
    let now_us = node.member.seams.clock.now_us();
    let seen = scopes::known_reaches(node, principal.person, &params.case, now_us, Grant::Reading).await?;
    let seqs = params.seqs.clone();
    let query = move |rows: &ShardRows| {
        let is_direct = read::audit::any_direct(rows, room, &seqs)?;
        Ok((is_direct, is_direct && read::audit::covers_room(rows, room, &seen)?))
    };
    let (is_direct, direct) = shard.read(query).await.map_err(reply::reading)?;
    let (case, reason, details) = (params.case.clone(), params.reason.clone(), params.what.clone());
    let export = AuditAction::Export { case: case.clone(), reason, room: Some(room), details, direct };
    let request: RequestId = id_of_bytes("request_id", &params.request_id)?;
    // The next leader may have applied different scopes, and would then propose a different action under the same
    // request id.
    let request = if direct { RequestId::from_parts(&[b"direct export", request.as_bytes()]) } else { request };
    let committed = commit(node, principal, request, export).await;
    let time_us = committed.map_err(|error| if direct { explain_dm_refusal(error) } else { error })?;
    // A scope that this node has only just applied may also cover the DM without permitting its export.
    let grant = if is_direct { Grant::DirectExports } else { Grant::Reading };
    let reaches = scopes::reaches(node, principal.person, &case, time_us, grant).await?;
    let (id, seqs) = (shard.id(), params.seqs.clone());
    let query = move |rows: &ShardRows| read::audit::recorded(rows, id, room, &reaches, &seqs).map(Ok);
    let found = replicas::read(shard, query).await?;
    Ok(wire::RecordEntries { entries: found.iter().map(|entry| entry.encode().into()).collect(), next: 0 })
}

/// Rewords an out-of-scope refusal to state which scope is needed to export a DM.
fn explain_dm_refusal(error: Status) -> Status {
    let reason = Refusal::OutOfScope.reason();
    if !status::has_reason(&error, reason) {
        return error;
    }
    let text = "your scopes in this case do not allow exporting direct messages or group DMs: a records officer can \
         request one that does with `hansard audit scope give --exports-direct`";
    status::new(Code::PermissionDenied, reason, text)
}
