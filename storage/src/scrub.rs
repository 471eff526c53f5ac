//! The store's interface for scrubbing, which physically removes erased data from the disk. Also reports the encryption
//! status.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hansard_domain::ShardId;

use crate::encryption::EncryptionStatus;
use crate::error::StoreError;
use crate::shard::Durable;
use crate::state::pending_erasures;
use crate::store::Store;

/// A scrub in progress. See [`Store::begin_scrub`].
#[derive(Debug)]
pub struct Scrub {
    pending: pending_erasures::PendingErasures,
    /// All log segments before this one must be removed.
    segment: u64,
    /// Whether those segments have been removed. After that, the log recycles segments again, since none holds data
    /// from before the scrub.
    old_segments_removed: AtomicBool,
    is_finished: AtomicBool,
}

impl Store {
    /// Returns which keys the stored data is encrypted with, or `None` if there is no cluster key.
    pub fn encryption_status(&self) -> Option<EncryptionStatus> {
        self.inner.encryptor.as_ref().map(|encryptor| encryptor.status())
    }

    /// Returns whether the disk may still hold erased data, including erased data in rows that a snapshot replaced.
    pub fn needs_scrub(&self) -> bool {
        self.inner.tables.pending_erasures().is_some()
    }

    /// Returns since when the disk may hold unencrypted rows of replicas that were removed from this node, or `None` if
    /// it holds none. The time is 0 until [`set_leftovers_since`](Self::set_leftovers_since) is called.
    ///
    /// Such rows are overwritten eventually, but until then this node does not learn of erasures in their shards.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn leftovers_since(&self) -> Result<Option<i64>, StoreError> {
        self.inner.tables.leftovers_since()
    }

    /// Records since when the disk may hold rows of removed replicas, in microseconds UTC.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn set_leftovers_since(&self, since_us: i64) -> Result<(), StoreError> {
        self.inner.tables.set_leftovers_since(since_us)
    }

    /// Adds the leftover rows of removed replicas to the data that [needs a scrub](Self::needs_scrub).
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn schedule_leftover_scrub(&self) -> Result<(), StoreError> {
        self.inner.tables.schedule_leftover_scrub()
    }

    /// Lets the next scrub rewrite files slowly, for at most `period` from now, so that it does not delay log syncs.
    pub fn throttle_scrub(&self, period: Duration) {
        self.inner.tables.throttle_scrub(period);
    }

    /// Starts removing erased data from the engine's older files, and all current log segments. To release the
    /// segments, the caller must purge the entries that [`entries_blocking_scrub`](Self::entries_blocking_scrub)
    /// returns. Blocks. Only the newest scrub may be polled.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn begin_scrub(&self) -> Result<Scrub, StoreError> {
        let pending = self.inner.tables.begin_scrub()?;
        let log = &self.inner.log;
        let (done, rotated) = Durable::new(log);
        log.begin_scrub(done).map_err(|e| self.log_failed(&e))?;
        // The writer reports its own failures. A store that is being closed has not failed.
        rotated.wait().map_err(|e| StoreError::Log(e.to_string()))?;
        Ok(Scrub {
            pending,
            segment: log.newest_segment(),
            old_segments_removed: AtomicBool::new(false),
            is_finished: AtomicBool::new(false),
        })
    }

    /// Returns the shards that still have log entries from before the scrub, each with the index of its last such
    /// entry.
    pub fn entries_blocking_scrub(&self, scrub: &Scrub) -> Vec<(ShardId, u64)> {
        self.inner.log.entries_before(scrub.segment)
    }

    /// Advances the engine's background work, and returns whether the scrub has finished. Call it periodically.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn poll_scrub(&self, scrub: &Scrub) -> Result<bool, StoreError> {
        if scrub.is_finished.load(Ordering::Relaxed) {
            return Ok(true);
        }
        let state = self.inner.tables.poll_scrub()?;
        let log = scrub.old_segments_removed.load(Ordering::Relaxed)
            || self.inner.log.poll_scrub(scrub.segment).map_err(|e| self.log_failed(&e))?;
        scrub.old_segments_removed.store(log, Ordering::Relaxed);
        if state && log {
            self.inner.tables.finish_scrub(&scrub.pending)?;
            scrub.is_finished.store(true, Ordering::Relaxed);
        }
        Ok(state && log)
    }

    fn log_failed(&self, error: &std::io::Error) -> StoreError {
        let what = format!("cannot remove old log segments: {error}");
        (self.inner.fatal)(&what);
        StoreError::Log(what)
    }
}
