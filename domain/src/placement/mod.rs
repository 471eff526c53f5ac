//! Decides where replicas and leaders should be, as pure functions of the cluster view.

mod candidates;
pub mod durability;
mod forming;
mod home_slots;
mod leaderless;
mod observers;
mod projection;
pub mod survival;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use candidates::Candidates;
pub use forming::{forming_wait, has_voters, next_placement};
pub use home_slots::{HomeSlots, ShardTraits};
use leaderless::is_last_leader;
pub use leaderless::{next_replacement, replace_a_voter};
pub use projection::settled;

use crate::base::ids::{NodeId, ShardId};
use crate::limits::MAX_OBSERVERS;
pub use crate::limits::REPLICAS;
use crate::meta::{MetaView, NodeInfo, NodeState, ShardPlace, Shift};

/// The next rebalancing step. Steps are taken one at a time, each computed from a fresh view.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// Replace the shard's voter on `from` with a voter on `to`.
    MoveReplica {
        shard: ShardId,
        from: NodeId,
        to: NodeId,
    },
    /// Add a voter on `to`, because the shard has too few.
    AddReplica {
        shard: ShardId,
        to: NodeId,
    },
    /// Remove the voter on `from`, for which there is no replacement node.
    RemoveReplica {
        shard: ShardId,
        from: NodeId,
    },
    AddObserver {
        shard: ShardId,
        to: NodeId,
    },
    RemoveObserver {
        shard: ShardId,
        from: NodeId,
    },
    /// Retire a node that has no replicas left.
    Retire(NodeId),
}

impl Step {
    /// Returns the shard's placement after this step, or `None` if the step concerns no shard. A promoted observer
    /// stops being an observer. A removed voter becomes an observer if its replica is still needed.
    pub fn place_after(&self, view: &MetaView, reachable: impl Fn(NodeId) -> bool) -> Option<ShardPlace> {
        let (Self::MoveReplica { shard, .. }
        | Self::AddReplica { shard, .. }
        | Self::RemoveReplica { shard, .. }
        | Self::AddObserver { shard, .. }
        | Self::RemoveObserver { shard, .. }) = *self
        else {
            return None;
        };
        let before = view.place(shard)?;
        let mut place = ShardPlace { epoch: before.epoch + 1, ..before.clone() };
        match *self {
            Self::MoveReplica { from, to, .. } => *place.voters.iter_mut().find(|id| **id == from)? = to,
            Self::AddReplica { to, .. } => place.voters.push(to),
            Self::RemoveReplica { from, .. } => place.voters.retain(|id| *id != from),
            Self::AddObserver { to, .. } => place.observers.push(to),
            Self::RemoveObserver { from, .. } => place.observers.retain(|id| *id != from),
            Self::Retire(_) => {}
        }
        place.observers.retain(|id| !place.voters.contains(id));
        let has_room = shard != ShardId::META && place.observers.len() < MAX_OBSERVERS;
        let retired = before.voters.iter().copied().find(|id| has_room && !place.voters.contains(id));
        let stays = retired.filter(|id| observers::is_needed(view, &reachable, &place, *id));
        place.observers.extend(stays);
        Some(place)
    }
}

/// Computes the initial placement of `shards` shards. Returns each shard's voters, with the preferred leader first.
/// Voters are spread over sites before nodes. Leader and replica counts are balanced to within 1. Panics if `nodes` is
/// empty.
pub fn initial(nodes: &[NodeInfo], shards: usize) -> Vec<Vec<NodeId>> {
    assert!(!nodes.is_empty(), "a cluster has nodes");
    let mut nodes: Vec<&NodeInfo> = nodes.iter().collect();
    nodes.sort_by_key(|node| node.id);
    let mut replicas: BTreeMap<NodeId, usize> = BTreeMap::new();
    let mut leaders: BTreeMap<NodeId, usize> = BTreeMap::new();
    let mut places = Vec::with_capacity(shards);
    for _ in 0..shards {
        let mut chosen: Vec<&NodeInfo> = Vec::new();
        while chosen.len() < REPLICAS.min(nodes.len()) {
            let free = nodes.iter().filter(|node| !chosen.iter().any(|c| c.id == node.id));
            let next = free.min_by_key(|node| {
                let same_site = chosen.iter().filter(|c| c.site == node.site).count();
                (same_site, count(&replicas, node.id), node.id)
            });
            chosen.push(next.expect("there are more nodes than chosen ones"));
        }
        let lead =
            chosen.iter().map(|c| c.id).min_by_key(|id| (count(&leaders, *id), *id)).expect("at least one voter");
        *leaders.entry(lead).or_default() += 1;
        chosen.iter().for_each(|c| *replicas.entry(c.id).or_default() += 1);
        let mut voters: Vec<NodeId> = chosen.iter().map(|c| c.id).collect();
        voters.sort_by_key(|id| (*id != lead, *id));
        places.push(voters);
    }
    places
}

/// Returns the next step, if any, in this order of priority:
///
/// 1. Add voters to failed-over shards, which are unavailable without them.
/// 2. Empty decommissioning nodes.
/// 3. Add voters to other shards that have too few.
/// 4. Move voters to their home office, or spread them over sites.
/// 5. Add and remove observers.
/// 6. Balance the replica counts.
///
/// Nodes that are not `reachable` get no replicas. Replicas that an operator has moved stay, unless their node is
/// decommissioned. A confined shard gets no replica outside its sites, even if a node must then wait to be emptied.
pub fn next_step(view: &MetaView, reachable: impl Fn(NodeId) -> bool) -> Option<Step> {
    next_step_keeping_leaders(view, reachable, |_| true)
}

/// Like [`next_step`], but spreading and balancing do not move a shard's only voter that `may_lead`.
pub fn next_step_keeping_leaders(
    view: &MetaView,
    reachable: impl Fn(NodeId) -> bool,
    may_lead: impl Fn(NodeId) -> bool,
) -> Option<Step> {
    let up = &reachable;
    let candidates = &Candidates::new(view, up);
    fill(view, up, candidates, |shard| view.awaits_voters(shard))
        .or_else(|| evacuate(view, up, candidates))
        .or_else(|| fill(view, up, candidates, |_| true))
        .or_else(|| spread(view, up, &may_lead, candidates))
        .or_else(|| observers::add(view, up))
        .or_else(|| observers::remove(view, up))
        .or_else(|| balance(view, up, &may_lead, candidates))
}

/// Whether a node can be reached.
type Up<'a> = &'a dyn Fn(NodeId) -> bool;

/// Empties a decommissioning node, unreachable nodes first. A shard keeps its voter while a possible replacement is
/// unreachable, because with one voter fewer, any further failure would stop the shard. It also keeps the voter while
/// the remaining voters lack a reachable majority, because the membership change could never finish.
fn evacuate(view: &MetaView, up: Up, candidates: &Candidates<'_>) -> Option<Step> {
    let leaving = view.nodes.values().filter(|node| node.state == NodeState::Decommissioning);
    let mut leaving: Vec<NodeId> = leaving.map(|node| node.info.id).collect();
    leaving.sort_by_key(|id| up(*id));
    for from in leaving {
        if !view.places().any(|place| place.has_replica(from)) {
            return Some(Step::Retire(from));
        }
        let may_leave = |place: &&ShardPlace| !is_isolated(view, place, up) && !lacks_node_within_sites(view, place);
        let Some(place) = view.places().filter(|place| place.voters.contains(&from)).find(may_leave) else {
            continue;
        };
        let shard = place.shard;
        let others = || active(view).any(|id| !place.voters.contains(&id));
        let reachable_others = place.voters.iter().filter(|id| **id != from && up(**id)).count();
        return Some(match best_target(view, candidates, place, Some(from)) {
            Some(to) => Step::MoveReplica { shard, from, to },
            None if !others() && reachable_others > (place.voters.len() - 1) / 2 => Step::RemoveReplica { shard, from },
            None => continue,
        });
    }
    None
}

/// Whether only its confinement keeps a shard from getting another voter.
fn lacks_node_within_sites(view: &MetaView, place: &ShardPlace) -> bool {
    let free = || active(view).filter(|id| !place.voters.contains(id));
    place.is_confined() && free().next().is_some() && !free().any(|id| view.allows_node(place, id))
}

/// Returns why a decommissioning node cannot be emptied until a node is added, if the reason is a shard's confinement
/// or home.
pub fn decommission_wait(view: &MetaView, node: NodeId) -> Option<String> {
    view.nodes.get(&node).filter(|node| node.state == NodeState::Decommissioning)?;
    let waits = |place: &ShardPlace| match place.voters.contains(&node) {
        true => place.is_confined() && lacks_node_within_sites(view, place),
        // The last off-site observer stays until another off-site node replaces it.
        false => {
            is_offsite(view, place, node)
                && !active(view).any(|id| is_offsite(view, place, id) && view.allows_node(place, id))
        }
    };
    let mut shards = view.shards.iter().enumerate();
    let (ordinal, place) = shards.find(|(_, place)| place.has_replica(node) && waits(place))?;
    if !place.is_confined() {
        return Some(format!(
            "it has the last off-site replica of shard {ordinal}: add a node outside that shard's home office, or run \
             `hansard cluster shards set {ordinal} --spread`"
        ));
    }
    let sites = place.confined.join(", ");
    Some(format!(
        "shard {ordinal} is confined to {sites}, where no other node can take its replica: add a node there, or \
         allow another site with `hansard cluster shards set`"
    ))
}

/// Adds a voter to a shard that matches `chosen` and has too few.
fn fill(view: &MetaView, up: Up, candidates: &Candidates<'_>, chosen: impl Fn(ShardId) -> bool) -> Option<Step> {
    let short = view.places().filter(|place| place.voters.len() < REPLICAS && is_adjustable(view, place, up));
    short.filter(|place| chosen(place.shard)).find_map(|place| {
        let to = best_target(view, candidates, place, None)?;
        Some(Step::AddReplica { shard: place.shard, to })
    })
}

/// Moves a voter to a better location: into its home office, or from a shared site to a site without a voter.
fn spread(view: &MetaView, up: Up, may_lead: Up, candidates: &Candidates<'_>) -> Option<Step> {
    let free = |place: &&ShardPlace| place.orders.votes.is_empty() || place.home.is_some();
    view.places().filter(free).filter(|place| is_adjustable(view, place, up)).find_map(|place| {
        let misplaced = place.voters.iter().copied().filter(|voter| own_misfit(view, place, *voter) > 0);
        let misplaced = misplaced.filter(|voter| !is_last_leader(place, up, may_lead, *voter));
        // When a shard moves to its home office, move unreachable voters first. This keeps the reachable voters,
        // including an off-site replica.
        let from = misplaced.max_by_key(|voter| place.home.is_some() && !up(*voter))?;
        let to = best_target(view, candidates, place, Some(from))?;
        let better = misfit(view, place, to, from) < own_misfit(view, place, from);
        better.then_some(Step::MoveReplica { shard: place.shard, from, to })
    })
}

/// Moves a voter from the fullest node to a node with at least two fewer, unless that worsens the shard's spread over
/// sites or its home form.
fn balance(view: &MetaView, up: Up, may_lead: Up, candidates: &Candidates<'_>) -> Option<Step> {
    let mut moves = Vec::new();
    let free = |place: &ShardPlace| place.orders.votes.is_empty() && is_adjustable(view, place, up);
    for (ordinal, place) in view.shards.iter().enumerate().filter(|(_, place)| free(place)) {
        for to in candidates.least_loaded(place) {
            let low = candidates.load(to);
            for &from in &place.voters {
                let high = candidates.load(from);
                if high > low + 1 && candidates.contains(from) {
                    moves.push((Reverse(high - low), from, to, ordinal));
                }
            }
        }
    }
    moves.sort_unstable();
    moves.into_iter().find_map(|(_, from, to, ordinal)| {
        let place = &view.shards[ordinal];
        let fits = misfit(view, place, to, from) <= own_misfit(view, place, from);
        (fits && !is_last_leader(place, up, may_lead, from)).then_some(Step::MoveReplica {
            shard: place.shard,
            from,
            to,
        })
    })
}

/// Returns the best node for a new voter. Prefers the lowest misfit, then a node that already has an observer, then the
/// fewest replicas.
fn best_target(
    view: &MetaView,
    candidates: &Candidates<'_>,
    place: &ShardPlace,
    instead_of: Option<NodeId>,
) -> Option<NodeId> {
    let observers = place.observers.iter().copied();
    let observers = observers.filter(|id| candidates.contains(*id) && view.allows_node(place, *id));
    let without = instead_of.unwrap_or_default();
    let rank =
        |id: &NodeId| (misfit(view, place, *id, without), !place.observers.contains(id), candidates.load(*id), *id);
    candidates.least_loaded(place).chain(observers).min_by_key(rank)
}

/// Returns the node for which a replica or leadership on `now` is counted: the node that an operator moved it from, if
/// that is still active, and otherwise `now`.
fn origin(view: &MetaView, moved: Option<&Shift>, now: NodeId) -> NodeId {
    moved.map(|shift| shift.from).filter(|from| is_active(view, *from)).unwrap_or(now)
}

fn own_misfit(view: &MetaView, place: &ShardPlace, voter: NodeId) -> usize {
    misfit(view, place, voter, voter)
}

/// Scores how badly a voter on `node` would fit the shard, ignoring the voter `without`. 0 is a perfect fit. For a
/// spread shard, the score is the number of voters at the node's site. A shard with a home has a fixed number of
/// positions at home and off-site.
fn misfit(view: &MetaView, place: &ShardPlace, node: NodeId, without: NodeId) -> usize {
    let others = || place.voters.iter().copied().filter(|voter| *voter != without);
    let crowd = others().filter(|voter| view.site_of(*voter) == view.site_of(node)).count();
    let Some(home) = &place.home else { return crowd };
    if !is_offsite(view, place, node) {
        return usize::from(crowd >= home.form.voters());
    }
    let outside = others().filter(|voter| is_offsite(view, place, *voter)).count();
    if outside < REPLICAS - home.form.voters() { 0 } else { 1 + crowd }
}

/// Whether moving a voter keeps the shard's required numbers of voters inside and outside its home office. The
/// controller would undo a move that does not.
pub fn keeps_form(view: &MetaView, place: &ShardPlace, from: NodeId, to: NodeId) -> bool {
    place.home.is_none() || misfit(view, place, to, from) <= own_misfit(view, place, from)
}

/// Whether the shard has a home office and `node` is outside it.
fn is_offsite(view: &MetaView, place: &ShardPlace, node: NodeId) -> bool {
    place.home.as_ref().is_some_and(|home| view.site_of(node) != Some(&home.site))
}

/// Whether a majority of the shard's voters is reachable, as a membership change requires.
fn can_change(place: &ShardPlace, up: Up) -> bool {
    place.voters.iter().filter(|voter| up(**voter)).count() > place.voters.len() / 2
}

/// Whether a step for this shard can finish now. One that cannot would block the steps for all other shards.
fn is_adjustable(view: &MetaView, place: &ShardPlace, up: Up) -> bool {
    can_change(place, up) && !view.awaits_failover(place.shard)
}

/// Whether the shard's majority may be in an isolated office. Isolation can last for days, and a step that cannot be
/// taken would block all other steps.
fn is_isolated(view: &MetaView, place: &ShardPlace, up: Up) -> bool {
    (!view.offices.is_empty() && !can_change(place, up)) || view.awaits_failover(place.shard)
}

/// Returns the next leadership transfer, as the shard and its new leader. A leadership moves:
///
/// - to the node that an operator chose,
/// - away from a node that is no longer active,
/// - to the shard's home office, or
/// - away from a node that leads at least two more shards than another voter.
///
/// `leaders` are the currently known leaders. Only `reachable` nodes become leaders. A node that an operator has
/// relieved of a shard gets it back only if no other node can lead it. While the operator's chosen node is unreachable,
/// the same applies to all shards. If leaderships cannot be divided evenly, a relieved node gets the smaller share.
pub fn next_handover(
    view: &MetaView,
    leaders: &BTreeMap<ShardId, NodeId>,
    reachable: impl Fn(NodeId) -> bool,
) -> Option<(ShardId, NodeId)> {
    let can_lead = |id: NodeId| is_active(view, id) && reachable(id);
    let mut led: BTreeMap<NodeId, usize> = BTreeMap::new();
    for place in view.places() {
        let Some(leader) = leaders.get(&place.shard) else { continue };
        // A leadership that an operator moved counts for its original node, or else that node would be given others
        // instead.
        let taken = place.orders.lead.as_ref().filter(|shift| shift.to == *leader && reachable(shift.from));
        *led.entry(origin(view, taken, *leader)).or_default() += 1;
    }
    let reliefs: Vec<Shift> = view.places().filter_map(relief).collect();
    let is_relieved = |id: NodeId| reliefs.iter().any(|shift| shift.from == id);
    let lacks_relief = |id: NodeId| reliefs.iter().any(|shift| shift.from == id && !can_lead(shift.to));
    let mut best: Option<(usize, ShardId, NodeId)> = None;
    for place in view.places() {
        let Some(leader) = leaders.get(&place.shard) else {
            continue;
        };
        let ordered = place.orders.lead.filter(|shift| can_lead(shift.to));
        if ordered.is_some_and(|shift| shift.to == *leader) {
            continue;
        }
        let was_relieved = |id: NodeId| relief(place).is_some_and(|shift| shift.from == id);
        let reluctance = |id: NodeId| (is_offsite(view, place, id), was_relieved(id), lacks_relief(id));
        let others = place.voters.iter().copied().filter(|id| id != leader && can_lead(*id));
        let wanted = |id: &NodeId| (reluctance(*id), count(&led, *id), is_relieved(*id), *id);
        let Some(to) = ordered.map(|shift| shift.to).or_else(|| others.min_by_key(wanted)) else {
            continue;
        };
        let gain = if !is_active(view, *leader) || place.observers.contains(leader) {
            usize::MAX
        } else if ordered.is_some() || reluctance(*leader) > reluctance(to) {
            usize::MAX - 1
        } else if reluctance(*leader) < reluctance(to) {
            0
        } else {
            let smaller_share = usize::from(is_relieved(*leader) && !is_relieved(to));
            (count(&led, *leader) + smaller_share).saturating_sub(count(&led, to))
        };
        if gain >= 2 && best.is_none_or(|(best_gain, ..)| gain > best_gain) {
            best = Some((gain, place.shard, to));
        }
    }
    best.map(|(_, shard, to)| (shard, to))
}

/// Returns the operator's order that moved the shard's leadership from one node to another, if any.
fn relief(place: &ShardPlace) -> Option<Shift> {
    place.orders.lead.filter(|shift| shift.from != shift.to)
}

fn is_active(view: &MetaView, id: NodeId) -> bool {
    view.nodes.get(&id).is_some_and(|node| node.state == NodeState::Active)
}

fn active(view: &MetaView) -> impl Iterator<Item = NodeId> {
    view.nodes.values().filter(|node| node.state == NodeState::Active).map(|node| node.info.id)
}

fn count(counts: &BTreeMap<NodeId, usize>, node: NodeId) -> usize {
    counts.get(&node).copied().unwrap_or(0)
}

#[cfg(test)]
mod growth_tests;
#[cfg(test)]
mod home_tests;
#[cfg(test)]
mod tests;
