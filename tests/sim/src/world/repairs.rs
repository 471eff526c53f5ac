//! The commands that the manual gives for a lost node or site, and for a layout that no longer fits the nodes.

use std::collections::BTreeSet;

use hansard_client::v1::shard_change::Change;
use hansard_domain::{
    NodeId,
    meta::{MetaView, NodeState, ShardPlace},
    placement::{REPLICAS, forming_wait},
};

use super::commands::Command;

pub(super) fn has_quorum(place: &ShardPlace, dead: &BTreeSet<NodeId>) -> bool {
    place.voters.iter().filter(|id| !dead.contains(id)).count() > place.voters.len() / 2
}

/// Returns a site that has lost all nodes with replicas, and has not been failed over.
fn lost_site<'a>(view: &'a MetaView, dead: &BTreeSet<NodeId>) -> Option<&'a str> {
    let nodes = || view.live_nodes().filter(|node| !view.is_fenced(node.info.id)).map(|node| &node.info);
    let is_lost = |site: &&str| nodes().all(|node| node.site != *site || dead.contains(&node.id));
    nodes().map(|node| node.site.as_str()).find(is_lost)
}

/// Returns the next command, or `None` if the rest is up to the cluster.
pub(super) fn next(view: &MetaView, dead: &BTreeSet<NodeId>) -> Option<Command> {
    if let Some(site) = lost_site(view, dead) {
        return Some(Command::RescueOffice(site.to_owned()));
    }
    let mut staying = view.live_nodes().filter(|node| node.state != NodeState::Decommissioning);
    if let Some(node) = staying.find(|node| dead.contains(&node.info.id)) {
        return Some(Command::DecommissionNode(node.info.id));
    }
    let is_lost = |place: &ShardPlace| match view.awaits_failover(place.shard) {
        true => place.replicas().all(|id| dead.contains(&id)),
        false => !has_quorum(place, dead),
    };
    if let Some(ordinal) = view.shards.iter().position(is_lost) {
        return Some(Command::DeclareShardLost(ordinal));
    }
    if view.forming.values().any(|place| forming_wait(view, place, |_| true).is_some()) {
        return Some(Command::CancelShards);
    }
    if let Some(site) = view.offices.keys().find(|site| view.live_nodes().all(|node| node.info.site != **site)) {
        return Some(Command::RemoveOffice(site.clone()));
    }
    let mut shards = view.shards.iter().enumerate().filter(|(_, place)| !view.awaits_failover(place.shard));
    shards.find_map(|(ordinal, place)| refit(view, ordinal, place))
}

/// Gives a confined shard enough nodes, and removes a home that has no off-site node.
fn refit(view: &MetaView, ordinal: usize, place: &ShardPlace) -> Option<Command> {
    let sites = view.nodes.values().filter(|node| node.state == NodeState::Active).map(|node| &node.info.site);
    let (allowed, forbidden): (Vec<&String>, Vec<&String>) = sites.partition(|site| place.allows_site(site));
    match forbidden.first().filter(|_| allowed.len() < REPLICAS) {
        Some(_) if place.weight == 0 => Some(Command::SetShardWeight(ordinal.to_string(), 100)),
        Some(site) => Some(Command::SetShard(ordinal, Change::AddSite((*site).clone()))),
        None => {
            allowed.iter().all(|site| place.is_home(site)).then_some(Command::SetShard(ordinal, Change::Spread(true)))
        }
    }
}
