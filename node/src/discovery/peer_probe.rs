//! Probes the other nodes periodically with `Greet`, to learn their reachability, addresses and clocks.

use std::{collections::BTreeSet, time::Duration};

use futures_util::future::join_all;
use hansard_domain::meta::MetaView;

use super::greeting::greet;
use crate::{
    clocks::WrongClock,
    member::{ClusterMember, info_of},
    meta::{is_present, register},
};

/// The interval between probes, and the timeout of each probe, so that a dead node does not delay updates about the
/// others.
pub(crate) const PERIOD: Duration = Duration::from_millis(750);

/// Probes all nodes that are registered in `meta`, and registers this node again if its address or site has changed.
/// Runs until the task is aborted.
pub(crate) async fn run(node: &ClusterMember) {
    let mut wrong = None;
    loop {
        let view = node.view().filter(|view| view.cluster.is_some());
        let mut targets = view.as_ref().map(|view| addresses(node, view)).unwrap_or_default();
        if view.is_none() || node.clocks.is_unchecked() {
            // After a crash, `meta` is outdated until it has a leader, but other shards may already need timestamps.
            let voters = node.known_voters().filter(|voter| voter.id != node.local.id);
            targets.extend(voters.map(|voter| node.lookup(voter.id).unwrap_or(voter).address));
        }
        join_all(targets.iter().map(|address| tokio::time::timeout(PERIOD, greet(node, address)))).await;
        log_clock_change(node, &mut wrong);
        if let Some(row) = view.as_ref().and_then(|view| view.nodes.get(&node.local.id)) {
            let listed = &row.info;
            let moved = listed.address != node.local.address || listed.site != node.local.site;
            if moved && let Err(error) = register(node).await {
                tracing::warn!(%error, "failed to register this node's new address in meta; retrying");
            }
        }
        node.host.tick(PERIOD).await;
    }
}

/// Returns the addresses to probe. For an unreachable node, these include every address that was reported for it and
/// all seeds, since the node may have moved. Any node that responds identifies itself.
fn addresses(node: &ClusterMember, view: &MetaView) -> BTreeSet<String> {
    let mut addresses = BTreeSet::new();
    for (id, row) in view.nodes.iter().filter(|(id, _)| **id != node.local.id) {
        addresses.insert(node.lookup(*id).unwrap_or_else(|| info_of(row)).address);
        if is_present(row) && !node.reachable(*id) {
            addresses.insert(row.info.address.clone());
            addresses.extend(node.registry.other_addresses(*id));
            addresses.extend(node.config.seeds.iter().cloned());
        }
    }
    addresses.remove(&node.local.address);
    addresses
}

/// Logs when the local clock becomes wrong, and when it is correct again.
fn log_clock_change(node: &ClusterMember, last_logged: &mut Option<WrongClock>) {
    let wrong = node.clocks.wrong();
    match (wrong, &last_logged) {
        (Some(wrong), None) => {
            tracing::error!(
                ahead_s = wrong.ahead_us / 1_000_000,
                "{wrong}: the node will not lead any shard until its clock is corrected"
            );
        }
        (None, Some(_)) => tracing::info!("this node's clock is back in sync with most nodes"),
        _ => return,
    }
    *last_logged = wrong;
}
