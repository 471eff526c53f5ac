//! Removes erased data from this node's disk within a deadline, even in shards that are idle.
//!
//! Rows change immediately, but the storage engine keeps their former values in older files, and the log keeps the
//! commands. So the engine periodically rewrites those files, and the log starts a new segment, up to which all shards
//! purge it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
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
/// The share of the deadline for which a scrub keeps the old log segments, so that backups and absent replicas can
/// still read them. An erasure waits for at most two scrubs, which leaves a tenth of the deadline to spare.
const GRACE_SHARE: f64 = 0.45;

/// Returns the interval between checks, given that erased data may stay on disk for `within`.
pub(crate) fn period(within: Duration) -> Duration {
    MAX_POLL_INTERVAL.min(within / 50)
}

impl ShardHost {
    /// Scrubs erased data from the disk within `within` of each erasure. Runs until it is aborted.
    pub async fn scrub_erased_data(self: Arc<Self>, within: Duration) {
        // Erasures left over from before a restart have already waited, so their scrub is shorter.
        let (mut grace, mut oldest, mut purged_damage) = (within / 10, None, 0);
        loop {
            sleep(period(within)).await;
            if let Err(error) = blocking(|| self.expire_left_behind()) {
                tracing::error!(%error, "failed to check for data left by removed replicas");
            }
            // A scrub also removes damaged log entries, which would prevent the next start.
            let damage = self.damaged_log_reads();
            if !self.seams.store.needs_scrub() && damage == purged_damage {
                self.report_erasure_age(Duration::ZERO);
                (grace, oldest) = (within.mul_f64(GRACE_SHARE), None);
                continue;
            }
            // Waiting lets one scrub cover a series of erasures.
            let (since, started) = (*oldest.get_or_insert_with(Instant::now), Instant::now());
            if started < since + within / 100 && damage == purged_damage {
                continue;
            }
            match self.scrub_now(since, grace, within, std::mem::replace(&mut purged_damage, damage)).await {
                Ok(()) => tracing::info!(took = ?started.elapsed(), "removed erased data from disk"),
                // The store is closed, or has reported its failure and terminates the process.
                Err(error) => tracing::info!(%error, "the removal of erased data continues after the restart"),
            }
            (grace, oldest) = (within.mul_f64(GRACE_SHARE), Some(started));
        }
    }

    fn damaged_log_reads(&self) -> u64 {
        self.seams.store.stats().damaged_log_reads.load(Ordering::Relaxed)
    }

    fn report_erasure_age(&self, age: Duration) {
        self.seams.store.stats().erasure_age_s.store(age.as_secs(), Ordering::Relaxed);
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

    /// Runs one scrub. `since` is the time of the oldest erasure that it covers. The grace period ends if more than
    /// `purged_damage` reads have found a damaged entry.
    async fn scrub_now(
        &self,
        since: Instant,
        grace: Duration,
        within: Duration,
        purged_damage: u64,
    ) -> Result<(), StoreError> {
        // If the previous scrub was slow, the deadline takes precedence over the readers.
        let purge_at = (Instant::now() + grace).min(since + within.mul_f64(2.0 * GRACE_SHARE));
        self.seams.store.throttle_scrub(purge_at.saturating_duration_since(Instant::now()) / 2);
        let (scrub, mut is_late) = (blocking(|| self.seams.store.begin_scrub())?, false);
        while !blocking(|| self.seams.store.poll_scrub(&scrub))? {
            let kept = if Instant::now() < purge_at && self.damaged_log_reads() == purged_damage {
                Vec::new()
            } else {
                self.seams.store.entries_blocking_scrub(&scrub)
            };
            for (shard, index) in &kept {
                if let Some(replica) = self.replica(*shard) {
                    replica.purge_log_to(*index).await;
                }
            }
            self.report_erasure_age(since.elapsed());
            if since.elapsed() > within && !std::mem::replace(&mut is_late, true) {
                tracing::warn!(
                    log_of = kept.len(),
                    "removal of erased data from disk is overdue; check that there is enough free space to rewrite \
                     files"
                );
            }
            sleep(period(within)).await;
        }
        Ok(())
    }
}
