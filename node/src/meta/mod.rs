//! The cluster's own affairs: founding, membership, placement, and carrying placement out.

mod commands;
mod expiry;
pub(crate) mod levels;
mod proposing;
mod time;

pub(crate) use commands::{FIRST_EPOCH, by_system, command, info_of};
pub(crate) use proposing::{propose, targets as leaders_of_meta};

use std::sync::Arc;

use tokio::task::JoinHandle;

use crate::{checkpoints, incarnations, links, raft, state::Node};

/// Starts what runs for as long as the node does.
pub(crate) fn spawn(node: &Arc<Node>) -> Vec<JoinHandle<()>> {
    vec![
        tokio::spawn(incarnations::tell(node.clone())),
        tokio::spawn(bootstrap::bootstrap(node.clone())),
        tokio::spawn(kinship::check(node.clone())),
        tokio::spawn(hosting::host_shards(node.clone())),
        tokio::spawn(watchful::greet_others(node.clone())),
        tokio::spawn(watchful::watch_readiness(node.clone())),
        tokio::spawn(replicas::ask_others(node.clone())),
        tokio::spawn(controller::control(node.clone())),
        tokio::spawn(balance::balance(node.clone())),
        tokio::spawn(levels::rise(node.clone())),
        tokio::spawn(alone::take_effect(node.clone())),
        tokio::spawn(time::keep(node.clone())),
        tokio::spawn(checkpoints::announce(node.clone())),
        tokio::spawn(checkpoints::gather(node.clone())),
        tokio::spawn(links::tell_leaders(node.clone())),
        tokio::spawn(links::tell_meta(node.clone())),
        tokio::spawn(node.host.clone().bound_log()),
        tokio::spawn(node.host.clone().forget(node.config.forget_within)),
        tokio::spawn(raft::drop_abandoned(node.store.clone(), raft::Tuning::default().snapshot_keep)),
    ]
}
