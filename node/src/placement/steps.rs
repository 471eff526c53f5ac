//! Derives the initial placement, and each subsequent step, from only the state of `meta`.

use hansard_domain::{
    ClusterId, NodeId, ShardId,
    limits::MAX_VOTERS,
    meta::{MetaAction, MetaView, Node as NodeRow, NodeInfo as Listed, NodeState, ShardPlace},
    placement::{self, Step},
};

use crate::{
    meta::{fallback_name, listed},
    raft::NodeInfo,
};

/// The epoch of a placement that was never changed.
pub(super) const FIRST_EPOCH: u64 = 1;
/// Returns the active nodes, which host their share of the replicas.
pub(super) fn active(view: &MetaView) -> impl Iterator<Item = &NodeRow> {
    view.nodes.values().filter(|row| row.state == NodeState::Active)
}

/// Returns a standby node to activate automatically. A restored cluster starts on one node, and activates further nodes
/// until it has `expect` of them, so that the operator does not have to.
pub(super) fn node_to_activate(view: &MetaView, expect: u32, reachable: impl Fn(NodeId) -> bool) -> Option<NodeId> {
    if view.previous_ids.is_empty() || active(view).count() >= expect as usize {
        return None;
    }
    let standby = view.nodes.values().filter(|row| row.state == NodeState::Standby).map(|row| row.info.id);
    standby.into_iter().find(|id| reachable(*id))
}

/// Returns the next placement step, with the placement that results from it.
pub(super) fn next_step(
    view: &MetaView,
    reachable: impl Fn(NodeId) -> bool,
    may_lead: impl Fn(NodeId) -> bool,
) -> Option<Next> {
    match placement::next_step_keeping_leaders(view, &reachable, may_lead)? {
        Step::Retire(node) => Some(Next::Retire(node)),
        step => step.place_after(view, reachable).map(Next::Place),
    }
}

/// Returns the change that must precede the retirement of a node that an interrupted move left in the shard of `place`.
/// That move may have removed a decommissioning voter, which cannot be added again, so `place` cannot be restored.
pub(super) fn before_retiring(
    view: &MetaView,
    place: &ShardPlace,
    reachable: impl Fn(NodeId) -> bool,
    may_lead: impl Fn(NodeId) -> bool,
) -> Option<ShardPlace> {
    let is_leaving = |id: &NodeId| view.nodes.get(id).is_some_and(|row| row.state == NodeState::Decommissioning);
    if !place.voters.iter().any(is_leaving) {
        return None;
    }
    let mut remaining = view.clone();
    remaining.nodes.retain(|id, _| !is_leaving(id) || view.places().any(|place| place.has_replica(*id)));
    placement::next_step_keeping_leaders(&remaining, &reachable, may_lead)?.place_after(view, reachable)
}

pub(super) enum Next {
    /// Give a shard these voters and observers.
    Place(ShardPlace),
    /// Permanently retire a node that no longer has any replicas.
    Retire(NodeId),
}

pub(super) fn bootstrap_action(
    cluster: ClusterId,
    shards: Vec<ShardId>,
    nodes: Vec<NodeInfo>,
    for_load_tests: bool,
) -> MetaAction {
    // All initial nodes vote at first, but a placement cannot list that many. `meta_voters` reduces their number, and
    // then records the actual voters.
    let meta = nodes.iter().map(|node| node.id).take(MAX_VOTERS).collect();
    let nodes = nodes.into_iter().fold(Vec::new(), |mut known: Vec<Listed>, node| {
        let node = match known.iter().any(|other| other.name == node.name) {
            true => NodeInfo { name: fallback_name(&node), ..node },
            false => node,
        };
        known.push(listed(node));
        known
    });
    let places = placement::initial(&nodes, shards.len());
    MetaAction::Bootstrap { cluster, nodes, meta, shards: shards.into_iter().zip(places).collect(), for_load_tests }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decommissioning_voter_is_replaced_before_another_node_retires() {
        let row = |id| {
            let state = if id > 3 { NodeState::Decommissioning } else { NodeState::Active };
            (id, NodeRow { info: Listed { id, ..Listed::default() }, state, key: None })
        };
        let shards = vec![ShardPlace::new(ShardId::from_bytes([1; 16]), &[1, 2, 4])];
        let view = MetaView { nodes: (1..=5).map(row).collect(), shards, ..MetaView::default() };
        let reachable = |id| id != 5;
        assert!(matches!(next_step(&view, reachable, |_| true), Some(Next::Retire(5))));
        let wanted = before_retiring(&view, &view.shards[0], reachable, |_| true).expect("a move comes first");
        assert!(wanted.voters.contains(&3) && !wanted.voters.contains(&4), "{:?}", wanted.voters);
        assert!(before_retiring(&view, &wanted, reachable, |_| true).is_none());
    }
}
