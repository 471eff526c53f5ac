//! The store's interface for scrubbing, which physically removes erased data from the disk. Also reports the encryption
//! status.

use std::sync::atomic::{AtomicBool, Ordering};

use hansard_domain::ShardId;

use crate::error::StoreError;
use crate::seal::SealedWith;
use crate::shard::Durable;
use crate::state::pending_erasures;
use crate::store::Store;

/// A scrub in progress. See [`Store::begin_scrub`].
#[derive(Debug)]
pub struct Forgetting {
    noted: pending_erasures::PendingErasures,
    /// All log segments before this one must be removed.
    segment: u64,
    /// Whether those segments have been removed. After that, the log recycles segments again, since none holds data
    /// from before the scrub.
    log_is_gone: AtomicBool,
}

impl Store {
    /// Returns which keys the stored data is encrypted with, or `None` if there is no cluster key.
    pub fn sealed_with(&self) -> Option<SealedWith> {
        self.inner.sealer.as_ref().map(|sealer| sealer.view())
    }

    /// Returns whether the disk may still hold erased data, including erased data in rows that a snapshot replaced.
    pub fn has_to_forget(&self) -> bool {
        self.inner.tables.to_forget().is_some()
    }

    /// Returns since when the disk may hold unencrypted rows of replicas that were removed from this node, or `None` if
    /// it holds none. The time is 0 until [`set_leftovers_since`](Self::set_leftovers_since) is called.
    ///
    /// Such rows are overwritten eventually, but until then this node does not learn of erasures in their shards.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn left(&self) -> Result<Option<i64>, StoreError> {
        self.inner.tables.left()
    }

    /// Records since when the disk may hold rows of removed replicas, in microseconds UTC.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn date_left(&self, since_us: i64) -> Result<(), StoreError> {
        self.inner.tables.date_left(since_us)
    }

    /// Adds the leftover rows of removed replicas to the data that [needs a scrub](Self::needs_scrub).
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn forget_left(&self) -> Result<(), StoreError> {
        self.inner.tables.forget_left()
    }

    /// Starts removing erased data from the engine's older files, and all current log segments. To release the
    /// segments, the caller must purge the entries that [`entries_blocking_scrub`](Self::entries_blocking_scrub)
    /// returns. Blocks.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn begin_forgetting(&self) -> Result<Forgetting, StoreError> {
        let noted = self.inner.tables.to_forget().unwrap_or_default();
        self.inner.tables.begin_forgetting(&noted)?;
        let log = &self.inner.log;
        let (done, begun) = Durable::new(log);
        log.begin_forgetting(done).and_then(|()| begun.wait()).map_err(|e| self.log_failed(&e))?;
        Ok(Forgetting { noted, segment: log.newest_segment(), log_is_gone: AtomicBool::new(false) })
    }

    /// Returns the shards that still have log entries from before the scrub, each with the index of its last such
    /// entry.
    pub fn log_before(&self, begun: &Forgetting) -> Vec<(ShardId, u64)> {
        self.inner.log.before(begun.segment)
    }

    /// Advances the engine's background work, and returns whether the scrub has finished. Call it periodically.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn has_forgotten(&self, begun: &Forgetting) -> Result<bool, StoreError> {
        let state = self.inner.tables.has_forgotten()?;
        let log = begun.log_is_gone.load(Ordering::Relaxed)
            || self.inner.log.has_forgotten(begun.segment).map_err(|e| self.log_failed(&e))?;
        begun.log_is_gone.store(log, Ordering::Relaxed);
        if state && log {
            self.inner.tables.forgot(&begun.noted)?;
        }
        Ok(state && log)
    }

    fn log_failed(&self, error: &std::io::Error) -> StoreError {
        let what = format!("cannot remove old log segments: {error}");
        (self.inner.fatal)(&what);
        StoreError::Log(what)
    }
}
