//! Chooses the voters of forming shards.

use super::candidates::Candidates;
use super::{REPLICAS, active, best_target, is_active, is_offsite, misfit};
use crate::base::ids::{NodeId, ShardId};
use crate::meta::{Form, Home, MetaView, ShardPlace};

/// The most Raft groups that start at once, so that a large addition does not delay the messages of other shards.
const MAX_STARTING: usize = 4;

/// Returns a forming shard that needs voters, and its new voters. A shard needs them at first, and again if one of its
/// voters is unreachable or no longer active.
pub fn next_placement(view: &MetaView, reachable: impl Fn(NodeId) -> bool) -> Option<(ShardId, Vec<NodeId>)> {
    let (starting, waiting): (Vec<_>, Vec<_>) =
        view.forming.values().partition(|place| has_voters(view, place, &reachable));
    if waiting.is_empty() || starting.len() >= MAX_STARTING {
        return None;
    }
    let candidates = Candidates::new(view, &reachable);
    waiting.into_iter().find_map(|place| Some((place.shard, choose_voters(view, &candidates, place)?)))
}

/// Whether a forming shard has all its voters, on reachable, active nodes within its sites.
pub fn has_voters(view: &MetaView, place: &ShardPlace, reachable: impl Fn(NodeId) -> bool) -> bool {
    let is_usable = |id: &NodeId| is_active(view, *id) && reachable(*id) && view.allows_node(place, *id);
    place.voters.len() >= wanted_voters(view) && place.voters.iter().all(is_usable)
}

/// Returns why a forming shard cannot get its voters, or `None` if it has them or will get them in its turn.
pub fn forming_wait(view: &MetaView, place: &ShardPlace, reachable: impl Fn(NodeId) -> bool) -> Option<String> {
    if has_voters(view, place, &reachable) || choose_voters(view, &Candidates::new(view, &reachable), place).is_some() {
        return None;
    }
    let nodes = match &place.home {
        Some(home) => format!("2 reachable active nodes in {} and 1 at another site", home.site),
        None => format!("{} reachable active nodes", wanted_voters(view)),
    };
    let within = if place.is_confined() { format!(" within {}", place.confined.join(", ")) } else { String::new() };
    Some(format!("the shard needs {nodes}{within}: start the unreachable nodes, or add nodes"))
}

fn wanted_voters(view: &MetaView) -> usize {
    active(view).take(REPLICAS).count().max(1)
}

/// Returns the voters with the preferred leader first, or `None` if too few suitable nodes are reachable.
fn choose_voters(view: &MetaView, candidates: &Candidates<'_>, place: &ShardPlace) -> Option<Vec<NodeId>> {
    // A home shard always starts with an off-site voter, because its first ack needs an off-site replica. If its form
    // is `Inside`, the usual steps later turn that voter into an observer.
    let home = place.home.clone().map(|home| Home { form: Form::Near, ..home });
    let mut draft = ShardPlace { voters: Vec::new(), home, ..place.clone() };
    for _ in 0..wanted_voters(view) {
        let next = best_target(view, candidates, &draft, None)?;
        if draft.home.is_some() && misfit(view, &draft, next, next) > 0 {
            return None;
        }
        draft.voters.push(next);
    }
    let places = || view.shards.iter().chain(view.forming.values());
    let led = |id: NodeId| places().filter(|other| other.voters.first() == Some(&id)).count();
    draft.voters.sort_by_cached_key(|id| (is_offsite(view, place, *id), led(*id), *id));
    Some(draft.voters)
}
