//! Limits the size of the node's log. Taking a snapshot every N entries is not enough, because entries may be large and
//! shards many.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;

use super::host::ShardHost;
use super::replica::Replica;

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
}

impl Replica {
    /// Purges the log up to `index`. If no snapshot covers it yet, triggers one instead, and a later check purges.
    pub(super) async fn purge_log_to(&self, index: u64) {
        let group = &self.inner.group;
        let snapshot = group.data_metrics().borrow_watched().snapshot;
        let done = if snapshot.is_some_and(|snapshot| snapshot.index >= index) {
            group.trigger().purge_log(index).await
        } else {
            group.trigger().snapshot().await
        };
        if let Err(error) = done {
            tracing::debug!(shard = %self.id(), %error, "cannot purge the log: the Raft group has stopped");
        }
    }
}
