//! Polls the other nodes for how far their replicas have applied.
//!
//! A leader knows only which entries its followers once acknowledged, not whether they still have them or have applied
//! them.

use std::{collections::BTreeMap, time::Duration};

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::{NodeId, ShardId};
use hansard_proto::{cluster::v1 as wire, convert::bytes};

use crate::{
    member::{ClusterMember, ReplicaReport},
    raft::NodeInfo,
    shard::Replica,
};

pub(crate) const PERIOD: Duration = Duration::from_secs(3);

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a report stays valid: until three further polls have gone unanswered.
const REPORT_TTL: Duration = Duration::from_secs(15);

/// Polls all reachable nodes periodically, until the task is aborted.
pub(crate) async fn run(node: &ClusterMember) {
    loop {
        let due = applied(node);
        // A healthy follower learns of a commit in a fraction of this period.
        node.host.tick(PERIOD).await;
        let others = node.registry.all().into_iter().map(|other| other.id);
        let others = others.filter(|id| *id != node.local.id && node.registry.is_reachable(*id));
        join_all(others.map(|id| poll_node(node, id, &due))).await;
    }
}

fn applied(node: &ClusterMember) -> BTreeMap<ShardId, u64> {
    let replicas = node.replicas();
    replicas.map(|replica| (replica.id(), replica.progress().applied().borrow().1)).collect()
}

async fn poll_node(node: &ClusterMember, other: NodeId, due: &BTreeMap<ShardId, u64>) {
    let Some(info) = node.lookup(other) else { return };
    let Ok(mut client) = node.peer_clients.client(&info.address) else { return };
    let request = wire::ReplicasRequest { cluster: node.binding.to_wire() };
    // If the call fails, the node is unreachable or runs a release without this call.
    let Ok(Ok(response)) = tokio::time::timeout(RESPONSE_TIMEOUT, client.replicas(request)).await else { return };
    let response = response.into_inner();
    let held = response.replicas.into_iter().filter_map(|replica| {
        let shard = ShardId::from_slice(&replica.shard).ok()?;
        let lag_entries = due.get(&shard).map_or(0, |due| due.saturating_sub(replica.applied_index));
        let (applied, size, root) = (replica.applied_index, replica.record_size, replica.record_root);
        Some((shard, ReplicaReport { applied, size, root, lag_entries, archive: replica.archive }))
    });
    node.registry.record_replicas(other, held.collect(), response.disk_free);
    node.registry.record_failed_links(other, response.failed_links);
    node.registry.record_archive_problem(other, response.archive_problem);
}

pub(crate) fn local_report(node: &ClusterMember, replica: &Replica) -> ReplicaReport {
    let now = replica.status();
    let root = Bytes::copy_from_slice(&now.record.root);
    let (lag_entries, archive) = (replica.lag().apply, node.archive_status.lock().of(replica.id()));
    ReplicaReport { applied: now.applied_index, size: now.record.size, root, lag_entries, archive }
}

/// Returns a node's free disk space in bytes, if it is known.
pub(crate) fn disk_free(node: &ClusterMember, id: NodeId) -> Option<u64> {
    if id == node.local.id {
        Some(node.store.stats().view().free_bytes)
    } else {
        node.registry.disk_free(id, REPORT_TTL)
    }
}

/// Returns why a node cannot read archived history, or an empty text.
pub(crate) fn archive_problem(node: &ClusterMember, id: NodeId) -> String {
    let problem = match id == node.local.id {
        true => node.archive_status.lock().problem.clone(),
        false => node.registry.archive_problem(id, REPORT_TTL),
    };
    problem.unwrap_or_default()
}

/// Handles another node's poll by reporting this node's replicas, free disk space, failed links and stores.
pub(crate) fn handle_poll(node: &ClusterMember) -> wire::ReplicasResponse {
    let replicas = node.replicas();
    let state = |replica: Replica| {
        let ReplicaReport { applied, size, root, archive, .. } = local_report(node, &replica);
        wire::ReplicaState {
            shard: bytes(replica.id()),
            applied_index: applied,
            record_size: size,
            record_root: root,
            archive,
        }
    };
    wire::ReplicasResponse {
        replicas: replicas.map(state).collect(),
        disk_free: disk_free(node, node.local.id),
        failed_links: node.failed_links(),
        archive_problem: archive_problem(node, node.local.id),
    }
}

/// Returns the other nodes' recent reports on their replicas of a shard.
pub(crate) fn of_peers(node: &ClusterMember, shard: ShardId) -> BTreeMap<NodeId, ReplicaReport> {
    node.registry.replica_reports(shard, REPORT_TTL)
}

/// Returns the number of entries by which each follower lags, according to this leader's replication progress or the
/// follower's own report. Returns none if this replica is not the leader.
pub(crate) fn follower_lags(node: &ClusterMember, replica: &Replica) -> Vec<(NodeInfo, u64)> {
    let (status, reports) = (replica.status(), of_peers(node, replica.id()));
    let followers = status.voters.into_iter().chain(status.learners).filter(|member| member.id != node.local.id);
    let with_lag = |follower: NodeInfo| {
        let reported = reports.get(&follower.id).map_or(0, |report| report.lag_entries);
        replica.lag_of(follower.id).map(|missing| (follower, missing.max(reported)))
    };
    followers.filter_map(with_lag).collect()
}

/// Returns the number of entries by which the slowest follower lags, or `None` if this replica is not the leader.
pub(crate) fn replication_lag(node: &ClusterMember, replica: &Replica) -> Option<u64> {
    let replication_lag = replica.lag().replication?;
    Some(follower_lags(node, replica).into_iter().map(|(_, entries)| entries).fold(replication_lag, u64::max))
}
