//! The leader's side of `leader_calls`: changes or lists the members of a shard that this node leads.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use hansard_domain::{
    NodeId, ShardId,
    meta::{Node as NodeRow, NodeState},
};
use hansard_proto::{
    cluster::v1::{self as wire, adjust_shard_request::Change},
    reason, status,
};
use tokio::time::Instant;
use tonic::{Code, Status};

use crate::{
    member::ClusterMember,
    raft::NodeInfo,
    shard::{MembershipError, Replica},
};

/// How long to wait for an unreachable new replica. A node that merely restarts returns sooner.
const UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(10);

/// Changes the members or leader of a shard that this node leads, or prepares it to open. If this node is not the
/// leader, returns `Some` with the presumed leader (0 if unknown).
pub(crate) async fn adjust(node: &ClusterMember, shard: ShardId, change: Change) -> Result<Option<NodeId>, Status> {
    let Some(replica) = node.host.replica(shard) else { return Ok(Some(0)) };
    let now = *replica.leadership().borrow();
    if let Change::Leader(to) = &change
        && now.leader == Some(*to)
    {
        return Ok(None);
    }
    if !now.serving {
        return Ok(Some(other_leader(node, &replica)));
    }
    let done = match change {
        Change::Leader(to) => node.host.transfer_leader(shard, to).await,
        Change::Voters(wanted) => change_members(node, &replica, wanted).await,
        Change::Prepare(wanted) => {
            let Some(handle) = node.host.get(shard) else { return Ok(Some(0)) };
            handle.prepare(wanted.level, wanted.holds_revision, wanted.policy_version).await
        }
    };
    done.map(|()| None).map_err(|error| failed(&error))
}

/// Changes the shard's voters and observers. A new observer catches up first, because the placement counts it as a
/// complete replica afterwards.
async fn change_members(
    node: &ClusterMember,
    replica: &Replica,
    wanted: wire::VoterChange,
) -> Result<(), MembershipError> {
    let (shard, epoch) = (replica.id(), wanted.epoch);
    let voters: BTreeMap<NodeId, NodeInfo> = wanted.nodes.into_iter().map(|info| (info.id, info.into())).collect();
    let observers: Vec<NodeInfo> = wanted.observers.into_iter().map(NodeInfo::from).collect();
    let ids: BTreeSet<NodeId> = voters.keys().copied().collect();
    let observer_ids: BTreeSet<NodeId> = observers.iter().map(|info| info.id).collect();
    let present: BTreeSet<NodeId> = replica.status().voters.iter().map(|voter| voter.id).collect();
    let placed: Vec<NodeId> =
        node.view().and_then(|view| Some(view.place(shard)?.replicas().collect())).unwrap_or_default();
    let unplaced = observer_ids.iter().filter(|id| !placed.contains(id) && !present.contains(id));
    let (fresh, started) = (ids.difference(&present).chain(unplaced).copied().collect::<Vec<_>>(), Instant::now());
    let objection = || match is_wanted(node, shard, [&ids, &observer_ids], epoch) && !is_leaving(node, &fresh) {
        true => silent(node, &fresh, started),
        false => Some(MembershipError::Outdated),
    };
    for observer in observers.iter().filter(|info| fresh.contains(&info.id)) {
        replica.catch_up(observer.clone(), &objection).await?;
    }
    replica.change_membership(voters.into_values().collect(), observers, objection).await
}

/// Returns the voters and observers of a shard that this node leads. If this node is not the leader, the inner `Err`
/// holds the presumed leader (0 if unknown).
pub(crate) async fn members(node: &ClusterMember, shard: ShardId) -> Result<Result<BTreeSet<NodeId>, NodeId>, Status> {
    let Some(replica) = node.host.replica(shard) else { return Ok(Err(0)) };
    if !replica.leadership().borrow().serving {
        return Ok(Err(other_leader(node, &replica)));
    }
    replica.committed_members().await.map(Ok).map_err(|error| failed(&error))
}

/// Whether these voters and observers are consistent with the placement that this node knows. A slow change may be
/// superseded by a change from a newer controller.
fn is_wanted(node: &ClusterMember, shard: ShardId, members: [&BTreeSet<NodeId>; 2], epoch: u64) -> bool {
    let Some(view) = node.view() else { return true };
    let Some(place) = view.place(shard) else { return true };
    let placed = [&place.voters, &place.observers].map(|ids| ids.iter().copied().collect::<BTreeSet<_>>());
    place.epoch < epoch || (place.epoch == epoch && placed.each_ref() == members)
}

fn is_leaving(node: &ClusterMember, fresh: &[NodeId]) -> bool {
    let Some(view) = node.view() else { return false };
    let leaves = |row: &NodeRow| matches!(row.state, NodeState::Decommissioning | NodeState::Decommissioned);
    fresh.iter().any(|id| view.nodes.get(id).is_some_and(leaves))
}

/// Returns an error if any of these nodes has been unreachable during the change for so long that waiting is pointless.
fn silent(node: &ClusterMember, fresh: &[NodeId], started: Instant) -> Option<MembershipError> {
    let silent =
        |id: &&NodeId| started.elapsed() > UNREACHABLE_TIMEOUT && !node.registry.seen_within(**id, UNREACHABLE_TIMEOUT);
    fresh.iter().find(silent).map(|id| MembershipError::Silent { node: *id, after: UNREACHABLE_TIMEOUT })
}

fn other_leader(node: &ClusterMember, replica: &Replica) -> NodeId {
    let leader = replica.leadership().borrow().leader;
    leader.filter(|leader| *leader != node.local.id).unwrap_or(0)
}

fn failed(error: &MembershipError) -> Status {
    status::to_tonic(&status::retryable(
        Code::Unavailable,
        reason::OUTCOME_UNKNOWN,
        error.to_string(),
        status::DEFAULT_RETRY,
    ))
}
