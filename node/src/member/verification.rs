//! Reads all rows and log entries at a limited rate, so that damage is found while other replicas have good copies.

use std::time::Duration;

use hansard_domain::ShardId;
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
        node.store.clear_cache();
        for shard in shards {
            verify_log(node, shard, pause).await;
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
        tracing::info!(took = ?started.elapsed(), damaged = node.store.is_damaged(), "finished verifying the stored data");
        sleep_until(started + PERIOD).await;
    }
}

/// The store counts a damaged entry, which makes the node purge its log.
async fn verify_log(node: &ClusterMember, shard: ShardId, pause: Duration) {
    let log = || node.host.replica(shard).map(|replica| replica.store().log().for_reader());
    let (mut next, end) = (0, log().and_then(|log| log.bounds().last).map_or(0, |(_, last)| last + 1));
    while let Some(read) = log().map(|log| {
        let from = log.bounds().purged.map_or(next, |(_, purged)| next.max(purged + 1));
        blocking(|| log.read(from, end, STEP_BYTES as usize))
    }) {
        match read.map(|entries| entries.last().map(|entry| entry.index + 1)) {
            Ok(Some(after)) if after < end => next = after,
            Ok(_) => return,
            Err(error) => return tracing::error!(%shard, %error, "verification found damage"),
        }
        sleep(pause).await;
    }
}
