//! Says what the loss of any one node or site would cost each shard and `meta` (ADR 50). The cluster status, its alert,
//! dry runs and the simulation all use [`assess`].

use std::collections::{BTreeMap, BTreeSet};

use super::durability::{is_strict, main_site, majority_site, needs_two_sites};
use super::{REPLICAS, Up, active};
use crate::base::ids::NodeId;
use crate::meta::{MetaView, ShardPlace};

/// The most shards that one clause names.
const MAX_NAMED: usize = 8;

/// What a loss costs a shard, from least to most. The numbers match `hansard.v1.LossCost`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
#[repr(u8)]
pub enum Cost {
    /// The shard continues by itself.
    #[default]
    Nothing = 1,
    /// The shard accepts no changes until the nodes return or operators act. No final ack is lost.
    Outage = 2,
    /// Changes with a final ack can be lost.
    Data = 3,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShardSurvival {
    /// `meta`, or the shard's ordinal.
    pub name: String,
    /// The highest cost of losing one node.
    pub node: Cost,
    /// The cost of losing each site, unless that is nothing.
    pub sites: BTreeMap<String, Cost>,
    /// Whether a loss costs more than the operators' choice of sites, home and confinement implies.
    pub is_degraded: bool,
    /// Whether the reachable replicas are too few for a quorum or, in a strict office, for an off-site copy.
    pub is_unavailable: bool,
}

impl ShardSurvival {
    /// Returns the highest cost of losing one site.
    pub fn site(&self) -> Cost {
        self.sites.values().copied().max().unwrap_or_default()
    }
}

/// Assesses `meta` and then each open shard. A node that is not `reachable` keeps its data, but counts for no quorum.
pub fn assess(view: &MetaView, reachable: impl Fn(NodeId) -> bool) -> Vec<ShardSurvival> {
    let active_sites: BTreeSet<&str> = active(view).filter_map(|id| view.site_of(id)).collect();
    let meta = view.meta.iter().map(|place| ("meta".to_owned(), place));
    let shards = view.shards.iter().enumerate().map(|(ordinal, place)| (ordinal.to_string(), place));
    let assess_one = |(name, place): (String, &ShardPlace)| {
        let replicas = || place.replicas().filter(|id| !view.is_fenced(*id));
        let node = replicas().map(|lost| cost(view, place, &reachable, &|id| id == lost)).max().unwrap_or(Cost::Data);
        let sites = replicas().filter_map(|id| view.site_of(id));
        let sites = sites.map(|site| (site, cost(view, place, &reachable, &|id| view.site_of(id) == Some(site))));
        let sites = sites.filter(|(_, cost)| *cost > Cost::Nothing).map(|(site, cost)| (site.to_owned(), cost));
        let is_unavailable = cost(view, place, &reachable, &|_| false) > Cost::Nothing;
        let found = ShardSurvival { name, node, sites: sites.collect(), is_degraded: false, is_unavailable };
        let allowed = active_sites.iter().filter(|site| place.allows_site(site)).count();
        let intended = match needs_two_sites(view, place) {
            false => Cost::Data,
            true if place.home.is_some() || allowed < REPLICAS => Cost::Outage,
            true => Cost::Nothing,
        };
        ShardSurvival { is_degraded: node > Cost::Nothing || found.site() > intended, ..found }
    };
    meta.chain(shards).map(assess_one).collect()
}

/// Returns the cost of losing the nodes that match `is_lost`, which are all at one site.
fn cost(view: &MetaView, place: &ShardPlace, up: Up, is_lost: Up) -> Cost {
    let remains = |id: &NodeId| !is_lost(*id) && !view.is_fenced(*id);
    let (voters, majority) = (|| place.voters.iter().copied().filter(remains), place.voters.len() / 2 + 1);
    let outside = |site| place.replicas().filter(remains).filter(move |id| view.site_of(*id) != site);
    let lost_site = place.replicas().find(|id| is_lost(*id)).and_then(|id| view.site_of(id));
    let lost_voters = place.voters.iter().filter(|id| is_lost(**id)).count();
    // Every ack is on a majority of the voters. If the replicas span two sites, a final one is at both.
    if (lost_voters >= majority || voters().count() == 0) && outside(lost_site).count() == 0 {
        return Cost::Data;
    }
    // A home office with too few nodes leaves the majority to another site.
    let committing_site = majority_site(place.voters.iter().filter_map(|id| view.site_of(*id)));
    let strict_site = committing_site.or_else(|| main_site(view, place)).filter(|site| is_strict(view, place, site));
    let lacks_second_site = strict_site.is_some() && !outside(strict_site).any(up);
    if voters().filter(|id| up(*id)).count() < majority || lacks_second_site { Cost::Outage } else { Cost::Nothing }
}

/// Describes an assessment in one sentence.
pub fn summary(shards: &[ShardSurvival]) -> String {
    let worst = |cost: fn(&ShardSurvival) -> Cost| shards.iter().map(cost).max().unwrap_or_default();
    let (node, site, risks) = (worst(|shard| shard.node), worst(ShardSurvival::site), risks(shards).join("; "));
    let data = if node.max(site) == Cost::Data { "" } else { "; no such loss costs a final ack" };
    let unavailable = Vec::from_iter(shards.iter().filter(|shard| shard.is_unavailable).map(|shard| &*shard.name));
    match (node, site) {
        _ if !unavailable.is_empty() => {
            format!("too few replicas of {} are reachable to accept changes; {risks}{data}", shard_list(&unavailable))
        }
        (Cost::Nothing, Cost::Nothing) => "the cluster survives the loss of any one node or site".to_owned(),
        (Cost::Nothing, _) => format!("the cluster survives the loss of any one node, but {risks}{data}"),
        _ => format!("{risks}{data}"),
    }
}

/// Describes each way in which `after` is worse than `before`. A new shard is compared with `meta`.
pub fn regressions(before: &[ShardSurvival], after: &[ShardSurvival]) -> Vec<String> {
    let only_worse = |(at, shard): (usize, &ShardSurvival)| {
        let (was, mut worse) = (before.get(at).or(before.first())?, shard.clone());
        worse.node = if shard.node > was.node { shard.node } else { Cost::Nothing };
        worse.sites.retain(|_, cost| *cost > was.site());
        Some(worse)
    };
    risks(&Vec::from_iter(after.iter().enumerate().filter_map(only_worse)))
}

/// Returns one clause for each loss that has a cost, with the shards that it affects.
fn risks(shards: &[ShardSurvival]) -> Vec<String> {
    let mut affected: BTreeMap<(Option<&str>, Cost), Vec<&str>> = BTreeMap::new();
    for shard in shards {
        let sites = shard.sites.iter().map(|(site, cost)| (Some(site.as_str()), *cost));
        for loss in sites.chain([(None, shard.node)]).filter(|(_, cost)| *cost > Cost::Nothing) {
            affected.entry(loss).or_default().push(&shard.name);
        }
    }
    let clause = |((site, cost), names): ((Option<&str>, Cost), Vec<&str>)| {
        let lost = site.map_or("one node".to_owned(), |site| format!("the site {site}"));
        let effect = if cost == Cost::Data { "can destroy the data of" } else { "can stop" };
        format!("losing {lost} {effect} {}", shard_list(&names))
    };
    affected.into_iter().map(clause).collect()
}

/// Lists shards by name, as in "shards meta, 0, 1".
pub fn shard_list(names: &[&str]) -> String {
    match names.len() {
        1 => format!("shard {}", names[0]),
        0..=MAX_NAMED => format!("shards {}", names.join(", ")),
        count => format!("shards {} and {} more", names[..MAX_NAMED].join(", "), count - MAX_NAMED),
    }
}
