//! The store's interface for removing erased data from the disk, and for asking which keys its data is sealed with.

use std::sync::atomic::{AtomicBool, Ordering};

use hansard_domain::ShardId;

use crate::error::StoreError;
use crate::seal::SealedWith;
use crate::shard::Durable;
use crate::state::pending_erasures;
use crate::store::Store;

/// A removal of erased data from the disk that is in progress: see [`Store::begin_forgetting`].
#[derive(Debug)]
pub struct Forgetting {
    noted: pending_erasures::PendingErasures,
    /// All of the log before this segment goes.
    segment: u64,
    /// It is gone. From then on segments are kept to be written over again, which hold nothing of before.
    log_is_gone: AtomicBool,
}

impl Store {
    /// With which keys what is here is sealed; none without a cluster key.
    pub fn sealed_with(&self) -> Option<SealedWith> {
        self.inner.sealer.as_ref().map(|sealer| sealer.view())
    }

    /// Whether something may still be on the disk that was erased, or that went with rows which others replaced.
    pub fn has_to_forget(&self) -> bool {
        self.inner.tables.to_forget().is_some()
    }

    /// Since when replicas that have left this node may still lie on the disk, in the clear; 0 until [`date_left`](Self::date_left) says
    /// it. Others are written over them in time; this node does not hear what is erased from their shards meanwhile.
    ///
    /// # Errors
    /// Storage failed; the fatal hook was called.
    pub fn left(&self) -> Result<Option<i64>, StoreError> {
        self.inner.tables.left()
    }

    /// Says since when, microseconds UTC.
    ///
    /// # Errors
    /// Storage failed; the fatal hook was called.
    pub fn date_left(&self, since_us: i64) -> Result<(), StoreError> {
        self.inner.tables.date_left(since_us)
    }

    /// From now on what they have left behind is [to be forgotten](Self::has_to_forget).
    ///
    /// # Errors
    /// Storage failed; the fatal hook was called.
    pub fn forget_left(&self) -> Result<(), StoreError> {
        self.inner.tables.forget_left()
    }

    /// Begins to have the disk forget it: what the engine has of it in older files, and all of the log that is there now. The latter is
    /// up to the caller, who has the shards purge [`log_before`](Self::log_before). Blocks.
    ///
    /// # Errors
    /// Storage failed; the fatal hook was called.
    pub fn begin_forgetting(&self) -> Result<Forgetting, StoreError> {
        let noted = self.inner.tables.to_forget().unwrap_or_default();
        self.inner.tables.begin_forgetting(&noted)?;
        let log = &self.inner.log;
        let (done, begun) = Durable::new(log);
        log.begin_forgetting(done).and_then(|()| begun.wait()).map_err(|e| self.log_failed(&e))?;
        Ok(Forgetting { noted, segment: log.newest_segment(), log_is_gone: AtomicBool::new(false) })
    }

    /// The shards whose log still has entries from before, and the last such entry of each.
    pub fn log_before(&self, begun: &Forgetting) -> Vec<(ShardId, u64)> {
        self.inner.log.before(begun.segment)
    }

    /// Whether nothing of it is on the disk any more. Call it now and then: it goes on with what the engine does beside.
    ///
    /// # Errors
    /// Storage failed; the fatal hook was called.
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
