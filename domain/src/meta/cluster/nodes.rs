//! The life cycle of the cluster's nodes: standby, active, decommissioning, decommissioned.

use crate::base::ids::NodeId;
use crate::base::refusal::Refusal;
use crate::level::{NODE_SLOT_REUSE, PROOFS, REVERSIBLE_LAYOUT};
use crate::limits::{CROWDED_NODES, MAX_KNOWN_NODES, MAX_NODE_TEXT_BYTES, MAX_NODES};
use crate::meta::model::placement::{Node, NodeInfo, NodeKey, NodeState};
use crate::meta::rows::encoding::encode_node_row;
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::rows::Table;

/// Registers a node, or updates its address.
pub(in crate::meta) fn register(stage: &mut Stage<'_>, view: &mut MetaView, info: &NodeInfo) -> Result<(), Refusal> {
    check(info)?;
    if view.live_nodes().any(|node| node.info.name == info.name && node.info.id != info.id) {
        return Err(Refusal::NodeNameTaken);
    }
    if view.shards.iter().any(|place| place.has_replica(info.id) && !place.allows_site(&info.site)) {
        return Err(Refusal::OutsideConfinement);
    }
    let (state, key) = match view.nodes.get(&info.id).map(|node| (node.state, node.key)) {
        Some((NodeState::Decommissioned, _)) => return Err(Refusal::NodeRetired),
        Some(known) => known,
        None if !make_room(stage, view, info) => return Err(Refusal::TooMany),
        None => (NodeState::Standby, None),
    };
    put(stage, view, Node { info: info.clone(), state, key });
    Ok(())
}

/// Returns whether another node can be registered. If the node list is crowded, first tries to evict a node that never
/// held data. An evicted node that returns joins like any new node.
fn make_room(stage: &mut Stage<'_>, view: &mut MetaView, new: &NodeInfo) -> bool {
    if view.level() < NODE_SLOT_REUSE || view.nodes.len() < CROWDED_NODES {
        return view.nodes.len() < MAX_NODES;
    }
    // A machine that keeps restarting with an empty disk must not use up all node slots before an operator notices.
    let is_same_machine = |node: &&Node| node.state == NodeState::Standby && node.info.address == new.address;
    let is_evictable = |node: &&Node| node.held_nothing() && view.nodes.len() >= MAX_NODES;
    let evicted = view.nodes.values().find(is_same_machine).or_else(|| view.nodes.values().find(is_evictable));
    if let Some(id) = evicted.map(|node| node.info.id) {
        remove(stage, view, id);
    }
    view.live_nodes().count() < MAX_NODES && view.nodes.len() < MAX_KNOWN_NODES
}

/// Sets a node's signing key. This only checks that a replacement key has a signature. Verifiers check that the
/// previous key made it.
pub(in crate::meta) fn set_key(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    id: NodeId,
    key: NodeKey,
    signed: bool,
) -> Result<(), Refusal> {
    if view.level() < PROOFS {
        return Err(Refusal::LevelTooLow);
    }
    let node = view.nodes.get(&id).ok_or(Refusal::NodeUnknown)?;
    match node.key {
        _ if node.state == NodeState::Decommissioned => return Err(Refusal::NodeRetired),
        Some(_) if !signed => return Err(Refusal::KeyNotSigned),
        _ => {}
    }
    let node = Node { key: Some(key), ..node.clone() };
    put(stage, view, node);
    Ok(())
}

/// Validates a node's id, name, site and address.
pub(super) fn check(info: &NodeInfo) -> Result<(), Refusal> {
    let fits = |text: &str| !text.is_empty() && text.len() <= MAX_NODE_TEXT_BYTES;
    let is_valid = info.id != 0 && fits(&info.name) && info.site.len() <= MAX_NODE_TEXT_BYTES && fits(&info.address);
    if is_valid { Ok(()) } else { Err(Refusal::InvalidContent) }
}

/// Activates a standby node, or cancels a decommission. A failover may be ignoring a decommissioning node's replicas, so
/// it must finish first.
pub(in crate::meta) fn activate(stage: &mut Stage<'_>, view: &mut MetaView, id: NodeId) -> Result<(), Refusal> {
    let may_return = view.level() >= REVERSIBLE_LAYOUT
        && !view.is_fenced(id)
        && !view.shards.iter().any(|place| view.awaits_failover(place.shard) && view.allows_node(place, id));
    let from: &[_] = if may_return { &[NodeState::Standby, NodeState::Decommissioning] } else { &[NodeState::Standby] };
    transition(stage, view, id, from, NodeState::Active)
}

pub(in crate::meta) fn decommission(stage: &mut Stage<'_>, view: &mut MetaView, id: NodeId) -> Result<(), Refusal> {
    let others = view.nodes.values().filter(|node| node.state == NodeState::Active && node.info.id != id).count();
    if others == 0 && view.nodes.contains_key(&id) {
        return Err(Refusal::LastNode);
    }
    // An operator may have moved a replica to a standby node.
    let has_replicas = view.level() >= REVERSIBLE_LAYOUT && view.places().any(|place| place.has_replica(id));
    match view.nodes.get(&id).filter(|_| view.level() >= NODE_SLOT_REUSE).cloned() {
        Some(node) if node.state == NodeState::Standby && !has_replicas => {
            // This node has no replicas to move and has signed nothing, so it is decommissioned immediately.
            put(stage, view, Node { state: NodeState::Decommissioned, key: None, ..node });
            Ok(())
        }
        _ => transition(stage, view, id, &[NodeState::Standby, NodeState::Active], NodeState::Decommissioning),
    }
}

/// Starts decommissioning a node that was lost with its office, so that its replicas are reassigned.
pub(super) fn fence(stage: &mut Stage<'_>, view: &mut MetaView, id: NodeId) {
    if let Some(node) = view.nodes.get(&id).cloned() {
        put(stage, view, Node { state: NodeState::Decommissioning, ..node });
    }
}

pub(in crate::meta) fn retire(stage: &mut Stage<'_>, view: &mut MetaView, id: NodeId) -> Result<(), Refusal> {
    if view.places().any(|place| place.has_replica(id)) {
        return Err(Refusal::NodeInUse);
    }
    transition(stage, view, id, &[NodeState::Decommissioning], NodeState::Decommissioned)
}

fn transition(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    id: NodeId,
    from: &[NodeState],
    to: NodeState,
) -> Result<(), Refusal> {
    let node = view.nodes.get(&id).ok_or(Refusal::NodeUnknown)?;
    match node.state {
        NodeState::Decommissioned => Err(Refusal::NodeRetired),
        state if !from.contains(&state) => Err(Refusal::NodeState),
        _ => {
            let node = Node { state: to, ..node.clone() };
            put(stage, view, node);
            Ok(())
        }
    }
}

pub(super) fn remove(stage: &mut Stage<'_>, view: &mut MetaView, id: NodeId) {
    stage.put(Table::Node, &id.to_be_bytes(), None);
    view.nodes.remove(&id);
}

pub(super) fn put(stage: &mut Stage<'_>, view: &mut MetaView, node: Node) {
    stage.put(Table::Node, &node.info.id.to_be_bytes(), Some(encode_node_row(&node)));
    view.nodes.insert(node.info.id, node);
}
