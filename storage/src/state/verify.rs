//! Finds damage to the stored rows before a reader needs them.

use std::sync::atomic::Ordering;

use super::ShardRows;
use super::directory::{PREFIX, keyspace_start};
use super::tables::Tables;
use crate::engine::EngineError;
use crate::error::StoreError;
use crate::stats::Stats;

impl Tables {
    /// Returns whether no damage was known before.
    pub(crate) fn mark_damaged(&self) -> bool {
        self.engine.stop_compacting();
        self.stats().failed_reads.fetch_add(1, Ordering::Relaxed) == 0
    }

    pub(super) fn read_failed(&self, error: EngineError, is_reader: bool) -> StoreError {
        if !is_reader {
            return self.failed(error);
        }
        if self.mark_damaged() {
            tracing::error!(%error, "stored data is damaged: check the disk");
        }
        StoreError::Engine(error)
    }
}

impl ShardRows {
    /// Reads about `bytes` of rows, so that the engine verifies their checksums. `from` is empty, or the result of the
    /// previous call. Returns `None` after the last row. Blocks.
    ///
    /// # Errors
    /// Fails if a row is unreadable, which marks the store as [damaged](crate::Store::is_damaged).
    pub fn verify(&self, from: &[u8], bytes: u64) -> Result<Option<Vec<u8>>, StoreError> {
        let rows = match self.view() {
            Err(StoreError::ShardGone) => return Ok(None),
            Err(StoreError::Engine(error)) => return Err(self.tables.read_failed(error, true)),
            rows => rows?,
        };
        let (start, end) = ([&keyspace_start(rows.keyspace), from].concat(), keyspace_start(rows.keyspace + 1));
        let (mut read, mut next) = (0, None);
        let scanned = rows.view.scan(&start, &end, false, &mut |key, value| {
            if read >= bytes.max(1) {
                next = Some(key[PREFIX - 1..].to_vec());
                return false;
            }
            read += (key.len() + value.len()) as u64;
            true
        });
        Stats::add(&self.tables.stats().verified_bytes, read);
        scanned.map(|()| next).map_err(|error| self.tables.read_failed(error, true))
    }
}
