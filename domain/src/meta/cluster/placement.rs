//! Commands that change where shards are placed.

use super::nodes;
use crate::base::bug::{self, Bug};
use crate::base::ids::{ClusterId, NodeId, ShardId};
use crate::base::refusal::Refusal;
use crate::level::PLACEMENT_ORDERS;
use crate::limits::{MAX_NODES, MAX_OBSERVERS, MAX_SHARDS, MAX_VOTERS, SLOTS};
use crate::meta::model::orders::Order;
use crate::meta::model::placement::{Node, NodeInfo, NodeState, ShardPlace};
use crate::meta::rows::encoding::{META_ORDINAL, encode_shard, encode_slots};
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::keys;
use crate::store::rows::Table;

/// Bootstraps the cluster with these nodes and shards. Each shard gets an equal, contiguous range of slots.
pub(in crate::meta) fn bootstrap(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    cluster: ClusterId,
    infos: &[NodeInfo],
    meta: &[NodeId],
    shards: &[(ShardId, Vec<NodeId>)],
) -> Result<(), Refusal> {
    if view.cluster.is_some() {
        return Err(Refusal::AlreadyFounded);
    }
    if infos.is_empty() || infos.len() > MAX_NODES || shards.is_empty() || shards.len() > MAX_SHARDS {
        return Err(Refusal::InvalidContent);
    }
    infos.iter().try_for_each(nodes::check)?;
    let voters = shards.iter().map(|(_, voters)| &voters[..]).chain([meta]);
    for voters in voters {
        check_voters(voters, |id| infos.iter().any(|info| info.id == id))?;
    }
    let unique = |at: usize| shards[..at].iter().all(|(id, _)| *id != shards[at].0) && shards[at].0 != ShardId::META;
    if !(0..shards.len()).all(unique) {
        return Err(Refusal::InvalidContent);
    }
    view.cluster = Some(cluster);
    for info in infos {
        nodes::put(stage, view, Node { info: info.clone(), state: NodeState::Active, key: None });
    }
    put(stage, view, META_ORDINAL, ShardPlace::new(ShardId::META, meta));
    for (ordinal, (shard, voters)) in (0u16..).zip(shards) {
        put(stage, view, ordinal, ShardPlace::new(*shard, voters));
    }
    view.slots = (0..SLOTS).map(|slot| (slot * shards.len() / SLOTS) as u16).collect();
    stage.put(Table::Slot, keys::SINGLE, Some(encode_slots(&view.slots)));
    Ok(())
}

/// Sets a shard's voters and observers. Refused unless `epoch` is the current placement epoch plus one.
pub(in crate::meta) fn set(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    shard: ShardId,
    voters: &[NodeId],
    observers: &[NodeId],
    epoch: u64,
) -> Result<(), Refusal> {
    let (ordinal, place) = match &view.meta {
        Some(place) if shard == ShardId::META => (META_ORDINAL, place),
        _ => {
            let at = view.shards.iter().position(|place| place.shard == shard).ok_or(Refusal::ShardUnknown)?;
            (at as u16, &view.shards[at])
        }
    };
    if epoch != place.epoch + 1 {
        return Err(Refusal::StaleEpoch);
    }
    let is_live = |id| view.nodes.get(&id).is_some_and(|node: &Node| node.state != NodeState::Decommissioned);
    check_voters(voters, is_live)?;
    if observers.len() > MAX_OBSERVERS {
        return Err(Refusal::InvalidContent);
    }
    check_distinct(&[voters, observers].concat(), is_live)?;
    check_confinement(view, place, voters)?;
    if !bug::is(Bug::ObserverIgnoresConfinement) {
        check_confinement(view, place, observers)?;
    }
    let orders = place.orders.retain_for_voters(voters);
    let place = ShardPlace { voters: voters.to_vec(), observers: observers.to_vec(), epoch, orders, ..place.clone() };
    put(stage, view, ordinal, place);
    Ok(())
}

/// Overwrites the placement of an existing shard, without any checks.
pub(super) fn replace(stage: &mut Stage<'_>, view: &mut MetaView, place: ShardPlace) {
    let at = view.shards.iter().position(|known| known.shard == place.shard);
    put(stage, view, at.map_or(META_ORDINAL, |at| at as u16), place);
}

/// Checks that the shard may have replicas on all these nodes.
pub(super) fn check_confinement(view: &MetaView, place: &ShardPlace, nodes: &[NodeId]) -> Result<(), Refusal> {
    if nodes.iter().all(|id| view.allows_node(place, *id)) { Ok(()) } else { Err(Refusal::OutsideConfinement) }
}

pub(super) fn check_voters(voters: &[NodeId], known: impl Fn(NodeId) -> bool) -> Result<(), Refusal> {
    if voters.is_empty() || voters.len() > MAX_VOTERS {
        return Err(Refusal::InvalidContent);
    }
    check_distinct(voters, known)
}

fn check_distinct(nodes: &[NodeId], known: impl Fn(NodeId) -> bool) -> Result<(), Refusal> {
    for (at, node) in nodes.iter().enumerate() {
        if !known(*node) {
            return Err(Refusal::NodeUnknown);
        }
        if nodes[..at].contains(node) {
            return Err(Refusal::InvalidContent);
        }
    }
    Ok(())
}

pub(super) fn put(stage: &mut Stage<'_>, view: &mut MetaView, ordinal: u16, place: ShardPlace) {
    stage.put(Table::Shard, place.shard.as_bytes(), Some(encode_shard(ordinal, &place)));
    match view.shards.get_mut(usize::from(ordinal)) {
        Some(known) => *known = place,
        None if ordinal == META_ORDINAL => view.meta = Some(place),
        None => view.shards.push(place),
    }
}

pub(in crate::meta) fn apply_order(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    shard: ShardId,
    order: Order,
) -> Result<(), Refusal> {
    if view.level() < PLACEMENT_ORDERS {
        return Err(Refusal::LevelTooLow);
    }
    let mut place = view.place(shard).cloned().ok_or(Refusal::ShardUnknown)?;
    if let Order::Lead(shift) | Order::Vote(shift) = order
        && !place.voters.contains(&shift.to)
    {
        return Err(Refusal::StaleEpoch);
    }
    place.orders.add(order);
    replace(stage, view, place);
    Ok(())
}
