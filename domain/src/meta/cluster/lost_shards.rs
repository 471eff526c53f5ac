//! Shards that two operators give up (ADR 51).
//!
//! In a running cluster, that is a forced failover of the one shard, whose successor may be empty. It is stored like
//! the failover of an office, under a name such as `shard 4`.

use super::{failover, shards};
use crate::base::ids::{NodeId, PersonId};
use crate::base::refusal::Refusal;
use crate::base::stored_text::LOST_SHARD;
use crate::level::LOST_SHARDS;
use crate::limits::REPLICAS;
use crate::meta::context::Cx;
use crate::meta::model::failover::OfficeFailover;
use crate::meta::model::placement::{NodeState, ShardPlace};
use crate::meta::view::MetaView;

/// Returns the name under which the declaration of a shard is stored.
pub fn failover_name(ordinal: u16) -> String {
    format!("{LOST_SHARD}{ordinal}")
}

fn is_site(view: &MetaView, name: &str) -> bool {
    view.nodes.values().any(|node| node.info.site == name)
}

/// Whether the failover with this name is that of a shard that was declared lost, and may therefore restart empty.
pub fn is_declaration(view: &MetaView, name: &str) -> bool {
    name.starts_with(LOST_SHARD) && !is_site(view, name)
}

/// Returns the nodes that are fenced when a shard is declared lost: its replicas that are being decommissioned.
pub fn lost_nodes(view: &MetaView, place: &ShardPlace) -> Vec<NodeId> {
    place.replicas().filter(|id| is_leaving(view, *id)).collect()
}

fn is_leaving(view: &MetaView, node: NodeId) -> bool {
    view.nodes.get(&node).is_some_and(|node| node.state == NodeState::Decommissioning)
}

fn has_allowed_node(view: &MetaView, place: &ShardPlace) -> bool {
    view.nodes.values().any(|node| node.state == NodeState::Active && place.allows_site(&node.info.site))
}

/// Whether a majority of the recorded voters of `place` remains without the `lost` and the fenced nodes.
pub fn keeps_quorum(view: &MetaView, place: &ShardPlace, lost: &[NodeId]) -> bool {
    place.voters.iter().filter(|id| !lost.contains(id) && !view.is_fenced(**id)).count() > place.voters.len() / 2
}

/// Whether a shard may have lost its quorum in a move, which is recorded only once it is complete. That takes a lost
/// voter and a lost target. The proposing node must then confirm that the shard has no leader.
fn may_have_lost_move(view: &MetaView, place: &ShardPlace) -> bool {
    let is_target = |id: &NodeId| is_leaving(view, *id) && !place.voters.contains(id);
    let has_lost_voter = place.voters.iter().any(|id| is_leaving(view, *id));
    // A shard with fewer than three voters needs the target itself for its quorum.
    (has_lost_voter || place.voters.len() < REPLICAS) && view.nodes.keys().any(is_target)
}

/// Checks that a shard can be declared lost now.
pub(in crate::meta) fn check(cx: &Cx<'_, '_>, ordinal: u16, unconfine: bool) -> Result<(), Refusal> {
    let view = &*cx.view;
    if cx.level < LOST_SHARDS {
        return Err(Refusal::LevelTooLow);
    }
    let place = view.shards.get(usize::from(ordinal)).ok_or(Refusal::ShardUnknown)?;
    let lost = lost_nodes(view, place);
    let is_lost = !keeps_quorum(view, place, &lost) || view.awaits_successor(place.shard);
    // A pending failover already covers such a move, and its wait for the lease must not be skipped.
    let may_be_lost = may_have_lost_move(view, place) && !view.awaits_failover(place.shard);
    if cx.rule == failover::OFFICE_REACHABLE || !(is_lost || may_be_lost) {
        Err(Refusal::ShardNotLost)
    } else if !view.meta.iter().all(|meta| keeps_quorum(view, meta, &lost)) {
        Err(Refusal::TooLittleOutside)
    } else if !unconfine && !has_allowed_node(view, place) {
        Err(Refusal::NoNodeAtSites)
    } else if is_site(view, &failover_name(ordinal)) {
        Err(Refusal::InvalidContent)
    } else {
        Ok(())
    }
}

/// Applies an approved declaration: takes the shard out of any other failover, and begins its own.
pub(in crate::meta) fn declare(
    cx: &mut Cx<'_, '_>,
    ordinal: u16,
    unconfine: bool,
    requested_by: PersonId,
) -> Result<(), Refusal> {
    check(cx, ordinal, unconfine)?;
    let (place, name) = (cx.view.shards[usize::from(ordinal)].clone(), failover_name(ordinal));
    let (shard, mut nodes) = (place.shard, lost_nodes(cx.view, &place));
    // This row replaces that of an earlier declaration, whose nodes must stay fenced until they are retired.
    let earlier = cx.view.failovers.get(&name).into_iter().flat_map(|earlier| earlier.nodes.iter().copied());
    nodes.extend(earlier.filter(|id| is_leaving(cx.view, *id) && !place.has_replica(*id)));
    let pending = cx.view.failovers.iter().find(|(_, other)| other.shards.contains(&shard));
    if let Some((site, mut other)) = pending.map(|(site, other)| (site.clone(), other.clone())) {
        other.shards.retain(|waiting| *waiting != shard);
        failover::put(cx.stage, cx.view, &site, other);
    }
    if !has_allowed_node(cx.view, &place) {
        shards::end_confinement(cx.stage, cx.view, place);
    }
    let (by, fenced_us) = ([requested_by, cx.actor], cx.time_us);
    let own = OfficeFailover { by, destroyed: true, fenced_us, wait_ms: 0, begun: true, nodes, shards: vec![shard] };
    failover::put(cx.stage, cx.view, &name, own);
    Ok(())
}
