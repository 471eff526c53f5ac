//! The nodes that can take a voter, and their loads. They are computed once per step, so that a step's cost grows with
//! shards times sites, not with shards times nodes.

use std::collections::BTreeMap;

use super::{Up, active, is_active, origin};
use crate::base::ids::NodeId;
use crate::meta::{MetaView, ShardPlace};

pub(super) struct Candidates<'a> {
    view: &'a MetaView,
    up: Up<'a>,
    loads: BTreeMap<NodeId, usize>,
    /// The active, reachable nodes of each site, ordered by load and then by id.
    by_site: BTreeMap<&'a str, Vec<NodeId>>,
}

impl<'a> Candidates<'a> {
    pub(super) fn new(view: &'a MetaView, up: Up<'a>) -> Self {
        let mut loads = BTreeMap::new();
        let mut counted = Vec::new();
        for place in view.shards.iter().chain(view.forming.values()) {
            counted.clear();
            for &voter in &place.voters {
                let node = origin(view, place.orders.votes.iter().find(|shift| shift.to == voter), voter);
                if !counted.contains(&node) {
                    counted.push(node);
                    *loads.entry(node).or_insert(0) += 1;
                }
            }
        }
        let mut by_site: BTreeMap<&str, Vec<NodeId>> = BTreeMap::new();
        for id in active(view).filter(|id| up(*id)) {
            by_site.entry(view.site_of(id).unwrap_or_default()).or_default().push(id);
        }
        for nodes in by_site.values_mut() {
            nodes.sort_by_cached_key(|id| (loads.get(id).copied().unwrap_or(0), *id));
        }
        Self { view, up, loads, by_site }
    }

    /// Counts the room shards, open or forming, that have a voter on `node`. `meta` is left out: it has little load and
    /// manages its own voters, and counting it would undo an operator's move. A replica that an operator has moved
    /// counts for its original node, or else other replicas would be moved there.
    pub(super) fn load(&self, node: NodeId) -> usize {
        self.loads.get(&node).copied().unwrap_or(0)
    }

    /// Whether a node is active and reachable.
    pub(super) fn contains(&self, node: NodeId) -> bool {
        is_active(self.view, node) && (self.up)(node)
    }

    /// Returns the least loaded node that could become a voter of the shard, at each site that the shard allows. All
    /// nodes of a site fit a shard equally well.
    pub(super) fn least_loaded(&self, place: &ShardPlace) -> impl Iterator<Item = NodeId> {
        let allowed = self.by_site.iter().filter(move |(site, _)| place.allows_site(site));
        allowed.filter_map(move |(_, nodes)| nodes.iter().copied().find(|id| !place.voters.contains(id)))
    }
}
