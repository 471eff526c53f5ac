//! Decides when a damaged node that can still serve stops for its repair.

use std::time::Duration;

use hansard_storage::{DamageMarker, Repair};
use tokio::time::sleep;

use crate::drain_turns::{self, Tickets};
use crate::member::ClusterMember;
use crate::raft::blocking::blocking;

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The minimum time between two repairs, so that a failing disk does not keep the node restarting.
const RETRY_DELAY: Duration = Duration::from_secs(3_600);

/// Waits until the store is damaged and no shard needs this node, and requests a repair at the next start.
pub(crate) async fn wait(node: &ClusterMember, tickets: &Tickets, has_tried: bool) {
    if has_tried {
        sleep(RETRY_DELAY).await;
    }
    let mut has_warned = false;
    loop {
        sleep(POLL_INTERVAL).await;
        if !node.store.is_damaged() {
            continue;
        }
        match request(node, tickets).await {
            Ok(()) => return,
            Err(why) if !std::mem::replace(&mut has_warned, true) => tracing::warn!(why, "the repair is postponed"),
            Err(_) => {}
        }
        tickets.give_back();
    }
}

async fn request(node: &ClusterMember, tickets: &Tickets) -> Result<(), String> {
    let dir = &node.config.data;
    let set = |marker: DamageMarker| blocking(|| marker.set(dir)).map_err(|error| error.to_string());
    set(DamageMarker::Damaged)?;
    node.config.restart.ok_or("auto_repair is off")?;
    blocking(|| Repair::check_space(dir)).map_err(|error| error.to_string())?;
    match drain_turns::dependent_shard(node, tickets).await {
        Some(shard) => Err(format!("shard {shard} would lose its quorum without this node")),
        None => set(DamageMarker::Repair),
    }
}
