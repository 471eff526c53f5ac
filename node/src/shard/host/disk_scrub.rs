//! Removes erased data from this node's disk within a deadline, even in shards that are idle.
//!
//! Rows change immediately, but the storage engine keeps their former values in older files, and the log keeps the
//! commands. So the engine periodically rewrites those files, and the log starts a new segment, up to which all shards
//! purge it.

use std::sync::Arc;
use std::time::Duration;

use hansard_storage::StoreError;
use tokio::time::{Instant, sleep};

use super::ShardHost;
use crate::raft::blocking::blocking;

/// The maximum interval between checks.
const MAX_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long the data of removed replicas may stay on disk, in microseconds.
///
/// It is normally overwritten in time, but this node does not learn of later erasures in those shards. Any data that
/// may remain after a week is scrubbed, which on a node without a cluster key rewrites the whole state.
const LEFT_BEHIND_US: i64 = 7 * 24 * 3_600 * 1_000_000;
/// The maximum time that followers get to replicate the old log segments before the purge. A follower that lacks purged
/// entries needs a snapshot.
const FOLLOWER_GRACE: Duration = Duration::from_secs(10);

/// Returns the interval between checks, given that erased data may stay on disk for `within`.
pub(crate) fn period(within: Duration) -> Duration {
    MAX_POLL_INTERVAL.min(within / 10)
}

impl ShardHost {
    /// Scrubs erased data from the disk within `within` of each erasure. Runs until it is aborted.
    pub async fn scrub_erased_data(self: Arc<Self>, within: Duration) {
        let poll_interval = period(within);
        // Erasures left over from before a restart have already waited, so the first scrub starts sooner.
        let mut delay = within / 10;
        let mut since = None;
        loop {
            sleep(poll_interval).await;
            if let Err(error) = blocking(|| self.expire_left_behind()) {
                tracing::error!(%error, "failed to check for data left by removed replicas");
            }
            if !self.seams.store.needs_scrub() {
                (delay, since) = (within / 2, None);
                continue;
            }
            // Waiting lets one scrub cover further erasures too.
            if since.get_or_insert_with(Instant::now).elapsed() < delay {
                continue;
            }
            match self.scrub_now(within / 2, poll_interval).await {
                Ok(took) => tracing::info!(?took, "removed erased data from disk"),
                // The store has reported the failure and terminates the process.
                Err(error) => tracing::error!(%error, "failed to remove erased data from disk"),
            }
            (delay, since) = (within / 2, None);
        }
    }

    /// Schedules the data of removed replicas for scrubbing once it is older than `LEFT_BEHIND_US`.
    fn expire_left_behind(&self) -> Result<(), StoreError> {
        let (store, Some(now_us)) = (&self.seams.store, self.seams.clocks.trusted_us()) else { return Ok(()) };
        match store.leftovers_since()? {
            Some(0) => store.set_leftovers_since(now_us),
            Some(since_us) if now_us - since_us > LEFT_BEHIND_US => store.schedule_leftover_scrub(),
            _ => Ok(()),
        }
    }

    async fn scrub_now(&self, within: Duration, poll_interval: Duration) -> Result<Duration, StoreError> {
        let (started, mut is_late) = (Instant::now(), false);
        let scrub = blocking(|| self.seams.store.begin_scrub())?;
        sleep(FOLLOWER_GRACE.min(within / 4)).await;
        while !blocking(|| self.seams.store.poll_scrub(&scrub))? {
            let kept = self.seams.store.entries_blocking_scrub(&scrub);
            for (shard, index) in &kept {
                if let Some(replica) = self.replica(*shard) {
                    replica.purge_log_to(*index).await;
                }
            }
            if started.elapsed() > within && !std::mem::replace(&mut is_late, true) {
                let log_of = kept.len();
                tracing::warn!(
                    log_of,
                    "removal of erased data from disk is overdue; check that there is enough free space to rewrite \
                     files"
                );
            }
            sleep(poll_interval).await;
        }
        Ok(started.elapsed())
    }
}
