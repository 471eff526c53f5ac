//! Decides which observers a shard needs: one in each office that wants copies and has no voter, and enough off-site
//! replicas for its final acks. A confined shard has observers only within its sites.

use super::durability::{is_strict, main_site};
use super::{Step, Up, active, can_change, is_active, is_offsite};
use crate::base::bug::{self, Bug};
use crate::base::ids::NodeId;
use crate::level::OFFICES;
use crate::limits::MAX_OBSERVERS;
use crate::meta::{MetaView, ShardPlace};

/// Adds a missing observer, on the node with the fewest replicas. Off-site replicas have priority.
pub(super) fn add(view: &MetaView, up: Up) -> Option<Step> {
    let open = || view.shards.iter().filter(|place| place.observers.len() < MAX_OBSERVERS && can_change(place, up));
    let add_among = |place: &ShardPlace, count: usize, wanted: &dyn Fn(NodeId) -> bool| {
        if place.replicas().filter(|id| is_active(view, *id) && wanted(*id)).count() >= count {
            return None;
        }
        let is_allowed = |id: NodeId| view.allows_node(place, id) || bug::is(Bug::ObserverIgnoresConfinement);
        let free = active(view).filter(|id| wanted(*id) && !place.has_replica(*id) && is_allowed(*id) && up(*id));
        let load = |id: NodeId| view.shards.iter().filter(|place| place.has_replica(id)).count();
        let to = free.min_by_key(|id| (!wants_copies(view, *id), load(*id), *id))?;
        Some(Step::AddObserver { shard: place.shard, to })
    };
    let outside = |place: &ShardPlace, at_most: usize| {
        let (site, count) = offsite_target(view, place)?;
        add_among(place, count.min(at_most), &|id| view.site_of(id) != Some(site))
    };
    let mut offices = view.offices.iter().filter(|(_, office)| office.copies).map(|(site, _)| site.as_str());
    let copy_at = |site| open().find_map(|place| add_among(place, 1, &|id| view.site_of(id) == Some(site)));
    // An office's copy can also be the second off-site replica, so the copies come before it.
    open()
        .find_map(|place| outside(place, 1))
        .or_else(|| offices.find_map(copy_at))
        .or_else(|| open().find_map(|place| outside(place, usize::MAX)))
}

/// Returns a site, and the number of replicas that the shard should have outside it. A strict shard gets two, so that
/// one stopped node does not stop its acks. So does a confined shard, which lacks the copies of other offices.
fn offsite_target<'a>(view: &'a MetaView, place: &'a ShardPlace) -> Option<(&'a str, usize)> {
    let site = main_site(view, place).filter(|_| place.home.is_some() || view.level() >= OFFICES)?;
    Some((site, if place.is_confined() || is_strict(view, place, site) { 2 } else { 1 }))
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
    let serves_acks = offsite_target(view, place).is_some_and(|(site, count)| {
        let is_outside = |id: &NodeId| view.site_of(*id) != Some(site);
        is_active(view, node) && is_outside(&node) && others().filter(is_outside).count() < count
    });
    is_last_outside || is_offices_copy || serves_acks
}

/// Whether a node is in an office that is configured to hold a replica of every shard.
fn wants_copies(view: &MetaView, node: NodeId) -> bool {
    view.site_of(node).and_then(|site| view.offices.get(site)).is_some_and(|office| office.copies)
}
