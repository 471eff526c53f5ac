//! Replaces a node that stays dead for `replace_after`, with the commands that an operator would use.

use std::time::Duration;

use hansard_domain::{
    NodeId,
    meta::{MetaAction, MetaView},
};
use tokio::time::Instant;

use super::{controller::propose_action, replacement, steps};
use crate::{member::ClusterMember, raft::blocking::blocking};

/// The interval between attempts. Each predicts the final layout, which is costly in a large cluster.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// What the leader of `meta` has observed since it began to lead. Its earlier observations do not count, because it may
/// have been partitioned itself.
#[derive(Default)]
pub(super) struct DeadNodes {
    /// The unreachable active nodes.
    missing: Vec<NodeId>,
    /// When `missing` last changed. The end of a partition thus restarts the wait for a node that returns last.
    since: Option<Instant>,
    last_attempt: Option<Instant>,
    logged: String,
}

impl DeadNodes {
    pub(super) async fn step(&mut self, node: &ClusterMember, view: &MetaView) {
        let Some(after) = node.config.replace_after else { return };
        let missing: Vec<_> = steps::active(view).map(|row| row.info.id).filter(|id| !node.reachable(*id)).collect();
        if missing != self.missing {
            *self = Self { missing, since: Some(Instant::now()), ..Self::default() };
        }
        let Some(&dead) = self.missing.first() else { return };
        // The node may have been back while the controller was busy with a long move.
        let is_due =
            self.since.is_some_and(|since| since.elapsed() >= after) && !node.registry.seen_within(dead, after);
        if !is_due || self.last_attempt.is_some_and(|at| at.elapsed() < RETRY_INTERVAL.min(after)) {
            return;
        }
        self.last_attempt = Some(Instant::now());
        let name = view.nodes[&dead].info.name.as_str();
        match replace(node, view, dead).await {
            Ok(standby) => tracing::warn!(node = dead, name, standby, "replacing a dead node"),
            Err(why) if why != self.logged => {
                tracing::warn!(node = dead, name, why, "cannot replace a dead node yet");
                self.logged = why;
            }
            Err(_) => {}
        }
    }
}

/// Starts the replacement, and returns the standby node that was activated, if any.
async fn replace(node: &ClusterMember, view: &MetaView, dead: NodeId) -> Result<Option<NodeId>, String> {
    let links = node.registry.failed_links();
    let has_lost = |id| links.iter().any(|link| (link.from_node, link.to_node, link.relay_node) == (id, dead, 0));
    let mut peers = steps::active(view).map(|row| &row.info).filter(|peer| peer.id != node.local.id);
    if let Some(peer) = peers.find(|peer| node.reachable(peer.id) && !has_lost(peer.id)) {
        return Err(format!("{} may still reach it", peer.name));
    }
    let standby = blocking(|| replacement::plan(view, &view.nodes[&dead], |id| node.reachable(id)))?;
    // In the other order, shards would drop the dead voter before it has a successor.
    if let Some(standby) = standby {
        propose_action(node, MetaAction::ActivateNode(standby)).await?;
    }
    propose_action(node, MetaAction::DecommissionNode(dead)).await?;
    Ok(standby)
}
