//! Brings a node with an empty disk into a cluster: bootstraps a new cluster with the other seeds, or joins the
//! existing cluster.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::{ClusterId, ShardId};
use hansard_failpoint::{self as failpoint, Point};
use hansard_proto::cluster::v1 as wire;

use super::{
    decision::{Decision, Situation, decide},
    greeting::greet,
};
use crate::{incarnations::may_bind, member::ClusterMember, meta::register, raft::NodeInfo};

/// The interval between rounds of `Greet` calls to the seeds.
pub(crate) const PERIOD: Duration = Duration::from_millis(300);

/// Runs until this node takes part in a cluster's meta group.
pub(crate) async fn run(node: &ClusterMember) {
    let mut last_logged = String::new();
    while !node.is_bootstrapped() {
        let situation = discover(node).await;
        if node.lifecycle.fatal_error.borrow().is_some() {
            // The node is about to exit, and must not join first.
            return;
        }
        let decision = match decide(&situation) {
            // A new `meta` would give the cluster empty shards in place of the restored ones.
            Decision::Bootstrap(_) if node.store.shards().iter().any(|shard| *shard != ShardId::META) => Decision::Wait(
                "this node holds restored shards, but no seed has the meta shard: restore and start the first node of \
                 the restore plan"
                    .to_owned(),
            ),
            decision => decision,
        };
        match decision {
            Decision::Bootstrap(nodes) => {
                if let Err(error) = bootstrap(node, nodes).await {
                    tracing::warn!(%error, "cluster bootstrap failed; retrying");
                }
            }
            Decision::Join(cluster, members) => {
                if let Err(error) = join(node, cluster, &members).await {
                    tracing::warn!(%error, "failed to join the cluster; retrying");
                }
            }
            Decision::Wait(why) => {
                let why = unless_expired(node, why);
                node.lifecycle.health.set_ready(Err(format!("waiting for the cluster: {why}")));
                if why != last_logged {
                    tracing::info!(why, "waiting for the cluster");
                    last_logged = why;
                }
            }
        }
        tokio::time::sleep(PERIOD).await;
    }
    tracing::info!(node = node.local.id, "joined the cluster");
}

/// Returns `why`, unless this node's certificate has expired, which is then reported instead. Peers reject an expired
/// certificate with varying errors, or silently.
pub(super) fn unless_expired(node: &ClusterMember, why: String) -> String {
    match node.peer_clients.has_expired(node.seams.clock.now_us() / 1_000_000) {
        true => "this node's own certificate has expired, so other nodes refuse its connections: renew the certificate"
            .to_owned(),
        false => why,
    }
}

async fn discover(node: &ClusterMember) -> Situation {
    let greetings = node.config.seeds.iter().map(|address| greet(node, address));
    Situation {
        id: node.local.id,
        bound: node.binding.cluster(),
        expect: node.config.bootstrap_expect,
        for_load_tests: node.config.for_load_tests,
        seeds: join_all(greetings).await,
    }
}

async fn bootstrap(node: &ClusterMember, nodes: Vec<NodeInfo>) -> Result<(), String> {
    let cluster = node.binding.cluster().unwrap_or_else(|| ClusterId::from_bytes(node.random_bytes()));
    for other in nodes.iter().filter(|other| other.id != node.local.id) {
        let request = wire::HostShardRequest {
            shard: Bytes::copy_from_slice(ShardId::META.as_bytes()),
            cluster: Bytes::copy_from_slice(cluster.as_bytes()),
        };
        node.peer_clients.host_shard(other, request).await?;
    }
    failpoint::pass(Point::FoundingAsked);
    // From here on this node is bound to this cluster, also across restarts. The other nodes bind when they receive its
    // first Raft message for `meta`.
    node.binding.bind(cluster).map_err(|error| error.to_string())?;
    failpoint::pass(Point::FoundingBound);
    let meta = node.start_meta().await?;
    meta.initialize(nodes).await.map_err(|error| error.to_string())?;
    failpoint::pass(Point::Founded);
    tracing::info!(%cluster, "bootstrapped a new cluster");
    Ok(())
}

async fn join(node: &ClusterMember, cluster: ClusterId, members: &[NodeInfo]) -> Result<(), String> {
    if node.binding.cluster().is_none() && !may_bind(node, cluster, members).await {
        return Err("no seed has confirmed that this node is new".to_owned());
    }
    node.binding.bind(cluster).map_err(|error| error.to_string())?;
    failpoint::pass(Point::JoinBound);
    // This node may already be a member of `meta`. Other nodes ask it to open its replica only once, and a power cut
    // loses a replica that has not stored anything yet.
    node.start_meta().await?;
    for member in members {
        node.record_identity(member.clone());
    }
    register(node).await.map_err(|error| error.to_string())
}
