//! Predicts the placement at which the controller will come to rest.

use std::collections::BTreeMap;

use super::durability::meta_seats;
use super::{Step, active, has_voters, next_placement, next_step};
use crate::base::ids::NodeId;
use crate::meta::cluster::lost_shards::is_declaration;
use crate::meta::{MetaView, NodeState};

/// The most steps that are predicted per shard and node. Moving all voters and observers of a shard takes fewer.
const MAX_STEPS_EACH: usize = 64;

/// Returns the view once failovers have finished, forming shards have opened and replicas have moved. It assumes that
/// all nodes are reachable unless they are fenced.
pub fn settled(mut view: MetaView) -> MetaView {
    let fenced: Vec<NodeId> = view.nodes.keys().copied().filter(|id| view.is_fenced(*id)).collect();
    let up = |id: NodeId| !fenced.contains(&id);
    finish_failovers(&mut view);
    seat_meta(&mut view);
    open_forming(&mut view, up);
    for _ in 0..MAX_STEPS_EACH * (view.shards.len() + view.nodes.len()) {
        let Some(step) = next_step(&view, up) else { break };
        if let Step::Retire(id) = step {
            view.nodes.entry(id).and_modify(|node| node.state = NodeState::Decommissioned);
        } else if let Some(moved) = step.place_after(&view, up)
            && let Some(place) = view.meta.iter_mut().chain(&mut view.shards).find(|place| place.shard == moved.shard)
        {
            *place = moved;
        }
    }
    view
}

/// Restarts each failed-over shard on a surviving replica. A shard that was declared lost needs none.
fn finish_failovers(view: &mut MetaView) {
    for ordinal in 0..view.shards.len() {
        let place = &view.shards[ordinal];
        let Some((name, _)) = view.failovers.iter().find(|(_, failover)| failover.shards.contains(&place.shard)) else {
            continue;
        };
        let empty = active(view).find(|id| view.allows_node(place, *id) && is_declaration(view, name));
        let Some(successor) = place.replicas().find(|id| !view.is_fenced(*id)).or(empty) else { continue };
        let restarted = place.restarted_on(successor);
        view.failovers.values_mut().for_each(|failover| failover.shards.retain(|shard| *shard != restarted.shard));
        view.shards[ordinal] = restarted;
    }
}

/// Spreads the voters of `meta` evenly over the sites, and keeps the present voters where there is a choice.
fn seat_meta(view: &mut MetaView) {
    let Some(mut meta) = view.meta.take() else { return };
    let mut nodes: Vec<NodeId> = active(view).collect();
    nodes.sort_by_key(|id| !meta.voters.contains(id));
    let mut seated: BTreeMap<Option<&str>, usize> = BTreeMap::new();
    let turn = |id: &NodeId| (*seated.entry(view.site_of(*id)).and_modify(|count| *count += 1).or_default(), *id);
    let mut turns: Vec<(usize, NodeId)> = nodes.iter().map(turn).collect();
    turns.sort_by_key(|(turn, _)| *turn);
    let seats = meta_seats(nodes.iter().filter_map(|id| view.site_of(*id)));
    meta.voters = turns.into_iter().map(|(_, id)| id).take(seats).collect();
    view.meta = Some(meta);
}

fn open_forming(view: &mut MetaView, up: impl Fn(NodeId) -> bool) {
    loop {
        let placed = view.forming.values().find(|place| has_voters(view, place, &up));
        let next = placed.map(|place| (place.shard, place.voters.clone())).or_else(|| next_placement(view, &up));
        let Some((shard, voters)) = next else { return };
        let mut place = view.forming.remove(&shard).expect("the shard is forming");
        place.voters = voters;
        view.shards.push(place);
    }
}
