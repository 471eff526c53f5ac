//! The key-value engine under the tables: ordered keys, atomic batches, flushes and point-in-time views.
//!
//! [`RocksEngine`] and [`SimEngine`] both pass the same model tests, which include crashes.

mod emptied;
pub(crate) mod library;
mod pinned;
mod reclaim;
mod rocks;
mod sim;
mod throttle;

use std::time::Duration;

use bytes::Bytes;

pub use rocks::{RocksEngine, RocksOptions};
pub use sim::SimEngine;

/// An engine failure. The outcome of the failed read or write is unknown.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub struct EngineError(pub String);

/// One operation of a batch. The keys and values of a batch may share memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WriteOp {
    Put(Bytes, Bytes),
    Delete(Bytes),
    /// Permanently drops the keys from the first (inclusive) to the second (exclusive). The range must never be written
    /// or read again, except through older views. A scan may still return its rows until their space is reclaimed.
    DeleteRange(Bytes, Bytes),
}

impl WriteOp {
    /// Returns the key, or the first key of the range.
    pub fn key(&self) -> &[u8] {
        match self {
            Self::Put(key, _) | Self::Delete(key) | Self::DeleteRange(key, _) => key,
        }
    }
}

/// Operations that are applied atomically and in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WriteBatch {
    pub ops: Vec<WriteOp>,
}

/// The memory that an engine uses, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct EngineMemory {
    pub block_cache: u64,
    pub write_buffers: u64,
}

/// A callback for each key and value of a scan. Returning `false` stops the scan.
pub type Visit<'a> = dyn FnMut(&[u8], &[u8]) -> bool + 'a;

/// Values of at least this size may be stored in separate blob files. That covers blocks of entries and of leaf hashes,
/// but no row that changes often.
pub(crate) const MIN_BLOB_BYTES: usize = 1_024;

pub trait View: Send + Sync {
    /// Returns the value of `key`.
    ///
    /// # Errors
    /// Fails if the engine fails, or if the block that may hold the key is corrupt.
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError>;

    /// Visits the keys from `from` (inclusive) to `to` (exclusive) in ascending order, or descending if `reverse`.
    ///
    /// # Errors
    /// As for [`get`](Self::get). The rows visited before the error are valid, but incomplete.
    fn scan(&self, from: &[u8], to: &[u8], reverse: bool, visit: &mut Visit<'_>) -> Result<(), EngineError>;
}

/// An ordered key-value store with atomic batches. A crash may lose unflushed writes. It always leaves a prefix of the
/// written batches, which reaches at least to the last flush.
pub trait Engine: View + 'static {
    /// Applies a batch atomically. The batch is not durable until [`flush`](Self::flush).
    ///
    /// # Errors
    /// Fails if the engine fails. It is then unknown whether the batch took effect.
    fn write(&self, batch: WriteBatch) -> Result<(), EngineError>;

    /// Makes all earlier batches durable. Blocks.
    ///
    /// # Errors
    /// Fails if the engine fails. No further batch may then be assumed to be durable.
    fn flush(&self) -> Result<(), EngineError>;

    /// Starts reclaiming the disk space of deleted and dropped rows in the background, if that is due. Call it
    /// periodically.
    fn reclaim_space(&self) -> Result<(), EngineError> {
        Ok(())
    }

    /// Notes that rows in a key range were deleted, so that [`reclaim_space`](Self::reclaim_space) compacts it after
    /// many such deletions.
    fn note_deletions(&self, _range: (Bytes, Bytes), _count: usize) {}

    /// Starts no more compactions, because one that reads a damaged file fails all later writes.
    fn stop_compacting(&self) {}

    /// Makes the next reads go to the files.
    fn clear_cache(&self) {}

    /// Schedules the removal of old versions of the rows in these ascending key ranges from the disk. With
    /// `include_blobs`, also removes unreferenced values from the blob files.
    /// [`reclaim_space`](Self::reclaim_space) does the work in the background.
    fn scrub(&self, _ranges: Vec<(Bytes, Bytes)>, _include_blobs: bool) -> Result<(), EngineError> {
        Ok(())
    }

    /// Lets the next [`scrub`](Self::scrub) work slowly, for at most `period` from now.
    fn throttle_scrub(&self, _period: Duration) {}

    /// Returns whether all work scheduled by [`scrub`](Self::scrub) has finished.
    fn is_scrub_done(&self) -> Result<bool, EngineError> {
        Ok(true)
    }

    /// Checks whether a background flush or compaction has failed, which otherwise only the next write would report.
    /// Also pauses compactions while disk space is too low for them. Call it twice a second.
    ///
    /// # Errors
    /// Fails if background work has failed. Nothing may be written after that.
    fn check_health(&self) -> Result<(), EngineError> {
        Ok(())
    }

    /// Returns the disk space used by rows, including deleted rows, in bytes.
    fn bytes(&self) -> Result<u64, EngineError> {
        Ok(0)
    }

    fn memory(&self) -> EngineMemory {
        EngineMemory::default()
    }

    /// Returns a point-in-time view, which later writes do not change.
    fn view(&self) -> Box<dyn View>;
}
