//! Limits the size of the node's log. Taking a snapshot every N entries is not enough, because entries may be large and
//! shards many.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::ShardId;

use super::ShardHost;

/// The interval between checks. At full speed a second fills a fraction of a segment, so segments are freed one by one
/// and reused, rather than freed in bulk and deleted.
pub(crate) const PERIOD: Duration = Duration::from_secs(1);

impl ShardHost {
    /// Makes shards purge the entries that keep the log above [`Tuning::log_bytes`](crate::raft::Tuning::log_bytes).
    /// Runs until it is aborted.
    pub async fn bound_log(self: Arc<Self>) {
        loop {
            self.tick(PERIOD).await;
            for (shard, index) in self.excess_log() {
                if let Some(replica) = self.replica(shard) {
                    replica.purge_log_to(index).await;
                }
            }
        }
    }

    /// Returns the shards that keep the log above its size limit, each with the last index that it must purge.
    pub(in crate::shard) fn excess_log(&self) -> Vec<(ShardId, u64)> {
        self.seams.store.entries_exceeding(self.seams.tuning.log_bytes)
    }
}
