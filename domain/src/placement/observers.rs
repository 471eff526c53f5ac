//! Decides which observers a shard needs: one in each office that wants copies and has no voter, and one off-site if no
//! voter is off-site. A confined shard has observers only within its sites.

use super::{Step, Up, active, can_change, is_active, is_offsite};
use crate::base::bug::{self, Bug};
use crate::base::ids::NodeId;
use crate::limits::MAX_OBSERVERS;
use crate::meta::{MetaView, ShardPlace};

/// Adds a missing observer, on the node with the fewest replicas. Off-site replicas have priority.
pub(super) fn add(view: &MetaView, up: Up) -> Option<Step> {
    let open = || view.shards.iter().filter(|place| place.observers.len() < MAX_OBSERVERS && can_change(place, up));
    let add_among = |place: &ShardPlace, wanted: &dyn Fn(NodeId) -> bool| {
        if place.replicas().any(|id| is_active(view, id) && wanted(id)) {
            return None;
        }
        let is_allowed = |id: NodeId| view.allows_node(place, id) || bug::is(Bug::ObserverIgnoresConfinement);
        let free = active(view).filter(|id| wanted(*id) && is_allowed(*id) && up(*id));
        let load = |id: NodeId| view.shards.iter().filter(|place| place.has_replica(id)).count();
        let to = free.min_by_key(|id| (!wants_copies(view, *id), load(*id), *id))?;
        Some(Step::AddObserver { shard: place.shard, to })
    };
    let outside = |place: &ShardPlace| add_among(place, &|id| is_offsite(view, place, id));
    open().filter(|place| place.home.is_some()).find_map(outside).or_else(|| {
        let mut sites = view.offices.iter().filter(|(_, office)| office.copies).map(|(site, _)| site.as_str());
        sites.find_map(|site| open().find_map(|place| add_among(place, &|id| view.site_of(id) == Some(site))))
    })
}

/// Removes an observer that is not needed, starting with those on decommissioning nodes.
pub(super) fn remove(view: &MetaView, up: Up) -> Option<Step> {
    view.shards.iter().filter(|place| !place.observers.is_empty() && can_change(place, up)).find_map(|place| {
        let spare = place.observers.iter().copied().filter(|id| !is_needed(view, up, place, *id));
        let from = spare.min_by_key(|id| (is_active(view, *id), up(*id)))?;
        Some(Step::RemoveObserver { shard: place.shard, from })
    })
}

/// Whether the shard must keep a replica on `node`, given its other replicas. The last off-site replica stays even on a
/// decommissioning node, until a reachable node has replaced it.
pub(super) fn is_needed(view: &MetaView, up: Up, place: &ShardPlace, node: NodeId) -> bool {
    let others = || place.replicas().filter(|id| *id != node && is_active(view, *id));
    let is_last_outside = is_offsite(view, place, node) && !others().any(|id| is_offsite(view, place, id) && up(id));
    let is_offices_copy =
        is_active(view, node) && wants_copies(view, node) && !others().any(|id| view.site_of(id) == view.site_of(node));
    is_last_outside || is_offices_copy
}

/// Whether a node is in an office that is configured to hold a replica of every shard.
fn wants_copies(view: &MetaView, node: NodeId) -> bool {
    view.site_of(node).and_then(|site| view.offices.get(site)).is_some_and(|office| office.copies)
}
