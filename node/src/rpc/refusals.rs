//! Records refusals that were decided outside any room shard. They are stored in the user's home shard, through its
//! leader.

use std::cell::Cell;
use std::{sync::Arc, time::Duration};

use futures_util::FutureExt;
use hansard_domain::{NodeId, PersonId, Refusal, ShardId, meta::ShardPlace};
use hansard_proto::{cluster::v1 as wire, convert::bytes, status};
use tonic::{Code, Status};

use crate::{meta, shard::ProposeError, state::Node};

/// How long to search for the home shard's leader. After that, the router records the refusal later.
const LEADER_SEARCH_TIMEOUT: Duration = Duration::from_secs(2);

/// The delay between rounds of attempts.
const RETRY_DELAY: Duration = Duration::from_millis(50);

tokio::task_local! {
    /// Whether the current call has recorded its refusal.
    static IS_RECORDED: Cell<bool>;
}

/// Runs a call's handler, and returns whether it has recorded a refusal. The router records any other refusal.
pub(super) fn track<T>(handler: impl Future<Output = T>) -> impl Future<Output = (T, bool)> {
    IS_RECORDED.scope(Cell::new(false), handler.map(|result| (result, IS_RECORDED.with(Cell::get))))
}

/// Returns the status for a refusal that is already in the audit log.
pub(super) fn recorded(reason: Refusal) -> hansard_proto::rpc::Status {
    mark_recorded();
    status::from_refusal(reason)
}

fn mark_recorded() {
    // Calls from workers are not tracked.
    let _ = IS_RECORDED.try_with(|is_recorded| is_recorded.set(true));
}

/// Records that a user's request was refused. Routers refuse and report most cases themselves, and this function covers
/// the rest.
pub(super) async fn record(node: &Arc<Node>, person: PersonId, reason: Refusal) {
    let Some(view) = node.member.view() else { return };
    // An isolated office may be unable to reach the user's home shard, so use a local shard instead.
    let local_shard = view.shards_at(&node.member.local.site).next().filter(|_| meta::is_isolated(&node.member));
    let Some(home) = local_shard.or_else(|| view.home_of(person)) else { return };
    let why = match tokio::time::timeout(LEADER_SEARCH_TIMEOUT, record_at_leader(node, home, person, reason)).await {
        Ok(Ok(())) => return mark_recorded(),
        Ok(Err(why)) => why,
        Err(_) => "timed out finding the shard's leader".to_owned(),
    };
    tracing::warn!(shard = %home.shard, why, "failed to record a refusal");
}

/// Records the refusal, and returns its status.
pub(super) async fn refuse(node: &Arc<Node>, person: PersonId, reason: Refusal) -> hansard_proto::rpc::Status {
    record(node, person, reason).await;
    status::from_refusal(reason)
}

/// Tries the known leader, then the node that it redirects to, then all voters, until a node records the refusal. An
/// attempt with an unknown outcome is not retried, because missing a refusal is better than counting it twice.
async fn record_at_leader(
    node: &Arc<Node>,
    home: &ShardPlace,
    person: PersonId,
    reason: Refusal,
) -> Result<(), String> {
    let mut hint = node.routers.directory.leader(home.shard).map(|(_, leader)| leader);
    loop {
        for target in hint.take().into_iter().chain(home.voters.iter().copied()) {
            hint = match target == node.member.local.id {
                true => record_locally(node, home.shard, person, reason).await.map_err(|error| error.to_string())?,
                false => record_remotely(node, target, home.shard, person, reason).await?,
            };
            match hint {
                None => return Ok(()),
                Some(0) => hint = None,
                Some(_) => break,
            }
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Records the refusal in the local replica. If this node is not the leader, returns `Some` with the leader's id, or
/// with 0 if the leader is unknown.
pub(super) async fn record_locally(
    node: &Arc<Node>,
    shard: ShardId,
    person: PersonId,
    reason: Refusal,
) -> Result<Option<NodeId>, ProposeError> {
    let Some(replica) = node.member.host.get(shard) else { return Ok(Some(0)) };
    match replica.note_refusal(person, None, reason).await {
        Ok(()) => Ok(None),
        Err(ProposeError::NotLeader { leader }) => Ok(Some(leader.unwrap_or(0))),
        Err(ProposeError::WrongClock(_)) => Ok(Some(0)),
        Err(error) => Err(error),
    }
}

/// Like `record_locally`, on another node. An unreachable node is treated as not leading.
async fn record_remotely(
    node: &Arc<Node>,
    target: NodeId,
    shard: ShardId,
    person: PersonId,
    reason: Refusal,
) -> Result<Option<NodeId>, String> {
    let Some(info) = node.member.lookup(target) else { return Ok(Some(0)) };
    let mut client = node.member.peer_clients.client(&info.address).map_err(|error| error.to_string())?;
    let request = wire::NoteRefusalRequest {
        shard: bytes(shard),
        cluster: node.member.binding.to_wire(),
        person: bytes(person),
        reason: reason.reason().to_owned(),
    };
    match client.note_refusal(request).await {
        Ok(response) => {
            let wire::NoteRefusalResponse { done, leader } = response.into_inner();
            Ok((!done).then_some(leader))
        }
        Err(error) if not_reached(&error) => Ok(Some(0)),
        Err(error) => Err(error.message().to_owned()),
    }
}

/// Returns whether the call did not reach the node, as far as gRPC can tell. An error from the node itself always has a
/// reason.
fn not_reached(error: &Status) -> bool {
    error.code() == Code::Unavailable && status::reason_of(&status::from_tonic(error)).is_none()
}

/// Maps a reason to its refusal. Reasons that exist only in the wire protocol count as a malformed request.
pub(super) fn of_reason(reason: &str) -> Refusal {
    Refusal::ALL.iter().copied().find(|refusal| refusal.reason() == reason).unwrap_or(Refusal::InvalidAction)
}
