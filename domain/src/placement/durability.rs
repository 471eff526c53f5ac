//! Decides what a final ack needs, from the sites of a shard's replicas (ADR 50). The leader that acks, the placement of
//! observers and the survival report all use these rules.

use super::active;
use crate::base::ids::ShardId;
use crate::meta::{MetaView, ShardPlace};

/// Given the site of each voter, returns the site that can commit by itself, if there is one.
pub fn majority_site<'a>(voters: impl Iterator<Item = &'a str> + Clone) -> Option<&'a str> {
    let half = voters.clone().count() / 2;
    voters.clone().find(|site| voters.clone().filter(|other| other == site).count() > half)
}

/// Given each replica's site and synced log index, returns the highest index that is on disks at two sites.
pub fn two_site_index<'a>(replicas: impl Iterator<Item = (&'a str, u64)> + Clone) -> u64 {
    let first = replicas.clone().max_by_key(|(_, index)| *index).map(|(site, _)| site);
    replicas.filter(|(site, _)| Some(*site) != first).map(|(_, index)| index).max().unwrap_or(0)
}

/// Whether a final ack needs disks at two sites. It does, unless the operators chose a single site for the cluster or
/// for this shard.
pub fn needs_two_sites(view: &MetaView, place: &ShardPlace) -> bool {
    let mut sites = active(view).map(|id| view.site_of(id));
    let first = sites.next();
    place.confined.len() != 1 && sites.any(|site| Some(site) != first)
}

/// Whether a shard whose majority is at `site` stops, instead of giving provisional acks, while it cannot reach another
/// site. `meta` never does, because every repair needs it. Nor does a shard without a home that has no other site left.
pub fn is_strict(view: &MetaView, place: &ShardPlace, site: &str) -> bool {
    let has_other_site = || active(view).any(|id| view.site_of(id) != Some(site) && view.allows_node(place, id));
    view.offices.get(site).is_some_and(|office| office.strict)
        && place.shard != ShardId::META
        && (place.is_home(site) || has_other_site())
}

/// Returns the site outside which a shard needs a replica: its home office, or else the site of its majority.
pub(super) fn main_site<'a>(view: &'a MetaView, place: &'a ShardPlace) -> Option<&'a str> {
    let home = place.home.as_ref().map(|home| home.site.as_str());
    home.or_else(|| majority_site(place.voters.iter().filter_map(|id| view.site_of(*id))))
}

/// Given the site of each active node, returns the number of voters that `meta` should have. It has five only if that
/// gives no site a majority that three voters would avoid.
pub fn meta_seats<'a>(nodes: impl Iterator<Item = &'a str>) -> usize {
    let mut nodes: Vec<&str> = nodes.collect();
    nodes.sort_unstable();
    let sites = || nodes.chunk_by(|a, b| a == b);
    let spreads_five = sites().map(|site| site.len().min(2)).sum::<usize>() >= 5;
    if spreads_five || (nodes.len() >= 5 && sites().count() < 3) { 5 } else { 3 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn majority_site_has_more_than_half_of_the_voters() {
        let found = ["a", "a b", "b a a", "a b c", "a a b b c"].map(|sites| majority_site(sites.split(' ')));
        assert_eq!(found, [Some("a"), None, Some("a"), None, None]);
    }

    #[test]
    fn second_replica_at_the_same_site_makes_nothing_final() {
        assert_eq!(two_site_index([("a", 9), ("a", 9)].into_iter()), 0);
        assert_eq!(two_site_index([("a", 9), ("b", 4), ("a", 9), ("c", 6)].into_iter()), 6);
        assert_eq!(two_site_index([("a", 3), ("a", 2), ("b", 9)].into_iter()), 3);
    }

    #[test]
    fn meta_keeps_three_voters_if_five_would_give_a_site_the_majority() {
        let layouts = ["a b c a", "a a a b c", "a a b b c", "a a a b c d", "a a a a a"];
        assert_eq!(layouts.map(|sites| meta_seats(sites.split(' '))), [3, 3, 5, 5, 5]);
    }
}
