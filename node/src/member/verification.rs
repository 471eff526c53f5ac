//! Reads all stored rows at a limited rate, so that damage is found while other replicas still have good copies.

use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use super::ClusterMember;
use crate::raft::blocking::blocking;

/// The minimum interval between the starts of two passes.
pub(crate) const PERIOD: Duration = Duration::from_secs(24 * 3_600);
/// Leaves the disk to a node that is catching up after its start.
const FIRST_DELAY: Duration = Duration::from_secs(30);
const STEP_BYTES: u64 = 1 << 20;

/// Runs until the task is aborted.
pub(crate) async fn run(node: &ClusterMember) {
    let rate = node.config.verify_bytes_per_second;
    if rate == 0 {
        return;
    }
    let pause = Duration::from_secs_f64(STEP_BYTES as f64 / rate as f64);
    sleep(FIRST_DELAY).await;
    loop {
        let (started, mut shards) = (Instant::now(), node.store.shards());
        // A node that often restarts must not always verify the same shards.
        let first = node.seams.clock.now_us().unsigned_abs() as usize % shards.len().max(1);
        shards.rotate_left(first);
        for shard in shards {
            let mut next = Some(Vec::new());
            while let Some(from) = next {
                let step =
                    || node.host.replica(shard).map_or(Ok(None), |replica| replica.rows().verify(&from, STEP_BYTES));
                next = blocking(step).unwrap_or_else(|error| {
                    tracing::error!(%shard, data = %node.config.data.display(), %error, "verification found damage");
                    None
                });
                sleep(pause).await;
            }
        }
        tracing::info!(took = ?started.elapsed(), damaged = node.store.is_damaged(), "verified the stored data");
        sleep_until(started + PERIOD).await;
    }
}
