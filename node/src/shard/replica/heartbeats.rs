//! Sends a leader's heartbeats on the node's shared ticks (ADR 41).
//!
//! openraft's own timer would fire at a different moment in each group.

use std::time::Duration;

use tokio::sync::watch;

use super::leadership::Leadership;
use crate::raft::types::Group;
use crate::ticks::Ticks;

/// Runs until the group stops.
pub(super) async fn run(group: Group, mut leadership: watch::Receiver<Leadership>, ticks: Ticks) {
    let interval = Duration::from_millis(group.config().heartbeat_interval);
    while leadership.wait_for(|now| now.leader == Some(*group.node_id())).await.is_ok() {
        ticks.next(interval).await;
        if group.trigger().heartbeat().await.is_err() {
            return;
        }
    }
}
