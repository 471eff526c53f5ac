//! Who is there, what time it is, and whether this node can do its work.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use futures_util::future::join_all;
use hansard_domain::{ShardId, meta::MetaView};

use super::bootstrap::{greet, unless_expired};
use crate::{
    meta::{commands::is_present, info_of, proposing::register},
    shard::name_of,
    state::Node,
};

/// Between two greetings of a node, and how long an answer may take: a dead node must not delay the news of others.
const GREETINGS: Duration = Duration::from_millis(700);

/// How often readiness is looked at.
const READINESS: Duration = Duration::from_millis(200);

/// A replica so many entries behind the newest in its log has caught up.
const BEHIND: u64 = 64;

/// Greets all nodes that meta knows, to know which are reachable, where, and what time it is there; says so to meta when this node's
/// address has changed. Runs until it is aborted.
pub(crate) async fn greet_others(node: Arc<Node>) {
    let mut wrong = None;
    loop {
        if let Some(view) = node.view().filter(|view| view.cluster.is_some()) {
            let greetings = addresses(&node, &view).into_iter().map(|address| {
                let node = &node;
                async move { tokio::time::timeout(GREETINGS, greet(node, &address)).await }
            });
            join_all(greetings).await;
            tell_clock(&node, &mut wrong);
            if let Some(row) = view.nodes.get(&node.local.id) {
                let listed = &row.info;
                let moved = listed.address != node.local.address || listed.site != node.local.site;
                if moved && let Err(error) = register(&node).await {
                    tracing::warn!(%error, "meta did not take this node's new address yet");
                }
            }
        }
        tokio::time::sleep(GREETINGS).await;
    }
}

/// Where the other nodes are. While one of them does not answer there, it and all that could know of it are asked wherever anybody
/// ever said that they are, and wherever the configuration says: whoever answers says who it is.
fn addresses(node: &Node, view: &MetaView) -> BTreeSet<String> {
    let mut addresses = BTreeSet::new();
    for (id, row) in view.nodes.iter().filter(|(id, _)| **id != node.local.id) {
        addresses.insert(node.lookup(*id).unwrap_or_else(|| info_of(row)).address);
        if is_present(row) && !node.reachable(*id) {
            addresses.insert(row.info.address.clone());
            addresses.extend(node.known.hearsay(*id));
            addresses.extend(node.config.seeds.iter().cloned());
        }
    }
    addresses.remove(&node.local.address);
    addresses
}

/// Says in the log when the clock turns out to be wrong, and when it is right again.
fn tell_clock(node: &Node, told: &mut Option<crate::WrongClock>) {
    let wrong = node.clocks.wrong();
    match (wrong, &told) {
        (Some(wrong), None) => {
            tracing::error!(
                ahead_s = wrong.ahead_us / 1_000_000,
                "{wrong}: it leads nothing until the clock is set right"
            );
        }
        (None, Some(_)) => tracing::info!("this node's clock agrees with that of most nodes again"),
        _ => return,
    }
    *told = wrong;
}

/// Keeps readiness up to date: part of the cluster, every hosted replica with a leader and caught up. Runs until it is
/// aborted.
pub(crate) async fn watch_readiness(node: Arc<Node>) {
    loop {
        // Until then the founding says what it waits for.
        if let Some(view) = node.view().filter(|view| view.cluster.is_some()) {
            node.health.set_ready(readiness(&node, &view).map_err(|why| unless_expired(&node, why)));
        }
        tokio::time::sleep(READINESS).await;
    }
}

/// Whether all replicas can do their work, or what the first lacks that cannot.
fn readiness(node: &Node, view: &MetaView) -> Result<(), String> {
    let placed = view.shards.iter().filter(|place| place.voters.contains(&node.local.id)).map(|place| place.shard);
    placed.chain([ShardId::META]).try_for_each(|shard| {
        let lacks = |what: &str| Err(format!("shard {} ({shard}) {what}", name_of(view, shard)));
        match node.host.replica(shard) {
            None => lacks("is placed here, and is not open yet"),
            Some(replica) if replica.status().leadership.leader.is_none() => lacks("has no leader that is known here"),
            Some(replica) if replica.is_behind(BEHIND) => lacks("lacks entries here that its leader has committed"),
            Some(_) => Ok(()),
        }
    })
}
