//! Keeps the node's readiness probe up to date.

use std::time::Duration;

use hansard_domain::{
    ShardId,
    meta::{MetaView, ShardPlace},
};
use hansard_proto::convert::timestamp_s;

use super::bootstrap::unless_expired;
use crate::{
    member::ClusterMember,
    shard::{LeaseState, name_of},
};

pub(crate) const PERIOD: Duration = Duration::from_millis(250);
/// A replica counts as caught up when it is within this many entries of the end of its log.
pub(crate) const MAX_LAG_ENTRIES: u64 = 64;
/// Updates readiness periodically, until the task is aborted. A node is ready if it is part of a cluster, its disk is
/// not stalled, and every replica that it hosts has a leader and has caught up.
pub(crate) async fn run(node: &ClusterMember) {
    let mut unchecked = true;
    loop {
        // Until the cluster exists, the bootstrap job reports why the node is not ready.
        let view = node.view().filter(|view| view.cluster.is_some());
        if view.is_some() && node.disk().is_stalled {
            // This comes first, because the other checks may read from the disk.
            node.lifecycle.health.set_ready(Err("the disk hangs or is very slow".to_owned()));
        } else if let Some(view) = view {
            if std::mem::take(&mut unchecked) {
                warn_on_load_test_mismatch(node, &view);
            }
            let standing = node.host.lease_state();
            node.lifecycle.health.set_remark(remark(standing));
            node.lifecycle.health.set_ready(readiness(node, &view, standing).map_err(|why| unless_expired(node, why)));
        }
        node.host.tick(PERIOD).await;
    }
}

/// Warns if the setting `for_load_tests` does not match the cluster. This is only a warning, because a setting that was
/// rolled out by mistake must not stop a production cluster.
fn warn_on_load_test_mismatch(node: &ClusterMember, view: &MetaView) {
    match (node.config.for_load_tests, view.for_load_tests) {
        (true, false) => tracing::warn!(
            "for-load-tests has no effect: this cluster was not bootstrapped for load tests and cannot be converted. \
             Remove the setting; for load tests, bootstrap a new cluster on empty data directories"
        ),
        (false, true) => {
            tracing::warn!("this cluster was bootstrapped for load tests; removing for-load-tests does not change that")
        }
        _ => {}
    }
}

/// Returns the note that the readiness probe shows while this node's office is isolated.
fn remark(standing: Option<LeaseState>) -> String {
    let Some(LeaseState::Isolated { since_us, left }) = standing else { return String::new() };
    let since = timestamp_s(since_us / 1_000_000);
    format!("this office has been isolated since {since}; its lease expires in {} s", left.as_secs())
}

/// Checks that all replicas can serve, and describes the first replica that cannot. In an isolated office, only the
/// shards whose home is that office count.
fn readiness(node: &ClusterMember, view: &MetaView, standing: Option<LeaseState>) -> Result<(), String> {
    let is_isolated = match standing {
        Some(LeaseState::Expired { .. }) => {
            return Err("meta is unreachable, and this office's lease has expired".to_owned());
        }
        standing => matches!(standing, Some(LeaseState::Isolated { .. })),
    };
    let is_home = |place: &ShardPlace| place.home.as_ref().is_some_and(|home| home.site == node.local.site);
    let counts = |place: &&ShardPlace| place.voters.contains(&node.local.id) && (!is_isolated || is_home(place));
    let placed = view.shards.iter().filter(counts).map(|place| place.shard);
    placed.chain((!is_isolated).then_some(ShardId::META)).try_for_each(|shard| {
        let not_ready = |what: &str| Err(format!("shard {} ({shard}) {what}", name_of(view, shard)));
        match node.host.replica(shard) {
            None => not_ready("is assigned to this node but not open yet"),
            Some(replica) if replica.leads().leader.is_none() => not_ready("has no known leader"),
            Some(replica) if replica.is_behind(MAX_LAG_ENTRIES) => not_ready("is still catching up with its leader"),
            Some(_) => Ok(()),
        }
    })
}
