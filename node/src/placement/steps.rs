//! Derives the first placement, and each next step, from meta's state alone.

use hansard_domain::{
    ClusterId, NodeId, ShardId,
    meta::{MetaAction, MetaView, Node as NodeRow, NodeInfo as Listed, NodeState, ShardPlace},
    placement::{self, Step},
};

use crate::{
    meta::{listed, other_name},
    raft::NodeInfo,
};

/// The epoch of a placement that was never changed.
pub(super) const FIRST_EPOCH: u64 = 1;
/// Nodes that hold their share.
pub(super) fn active(view: &MetaView) -> impl Iterator<Item = &NodeRow> {
    view.nodes.values().filter(|row| row.state == NodeState::Active)
}

/// Returns a node to activate without an operator's order. A restored cluster starts on one node and takes in as many
/// as would have founded it, which spares the operator that step.
pub(super) fn awaited(view: &MetaView, expect: u32, reachable: impl Fn(NodeId) -> bool) -> Option<NodeId> {
    if view.before.is_empty() || active(view).count() >= expect as usize {
        return None;
    }
    let standby = view.nodes.values().filter(|row| row.state == NodeState::Standby).map(|row| row.info.id);
    standby.into_iter().find(|id| reachable(*id))
}

/// The next step of placement, as the place that it leads to.
pub(super) fn next_step(view: &MetaView, reachable: impl Fn(NodeId) -> bool) -> Option<Next> {
    match placement::next_step(view, &reachable)? {
        Step::Retire(node) => Some(Next::Retire(node)),
        step => step.place_after(view, reachable).map(Next::Place),
    }
}

/// What placement wants next.
pub(super) enum Next {
    /// A shard shall have these voters and observers.
    Place(ShardPlace),
    /// A node has nothing left, and is gone for good.
    Retire(NodeId),
}

/// The founding of a cluster by these nodes.
pub(super) fn found(
    cluster: ClusterId,
    shards: Vec<ShardId>,
    nodes: Vec<NodeInfo>,
    for_load_tests: bool,
) -> MetaAction {
    let meta = nodes.iter().map(|node| node.id).collect();
    let nodes = nodes.into_iter().fold(Vec::new(), |mut known: Vec<Listed>, node| {
        let node = match known.iter().any(|other| other.name == node.name) {
            true => NodeInfo { name: other_name(&node), ..node },
            false => node,
        };
        known.push(listed(node));
        known
    });
    let places = placement::initial(&nodes, shards.len());
    MetaAction::Found { cluster, nodes, meta, shards: shards.into_iter().zip(places).collect(), for_load_tests }
}
