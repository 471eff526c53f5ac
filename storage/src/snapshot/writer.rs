//! Receives a snapshot. Its rows are written chunk by chunk into a new keyspace, and replace the shard's rows at the
//! end.

use std::sync::atomic::Ordering;

use hansard_failpoint::{self as failpoint, Point};

use super::format::Chunk;
use super::partial::{PartialRow, PartialSnapshot, SnapshotProgress};
use crate::encryption::Encryptor;
use crate::engine::WriteOp;
use crate::error::{SnapshotError, StoreError};
use crate::mark::AppliedMark;
use crate::shard::ShardStore;
use crate::state::directory::{self, Keyspace};
use crate::state::tables::{ShardTables, Tables, drop_keyspace};

/// Writes a snapshot alongside the shard's rows, until [`finish`](Self::finish) replaces them. If dropped earlier, it
/// keeps the received chunks for [`ShardStore::resume`]. A shard has at most one resumable snapshot.
pub struct SnapshotWriter {
    store: ShardStore,
    keyspace: Keyspace,
    /// `None` until the first chunk arrives.
    row: Option<PartialRow>,
    /// Whether the received data is invalid, and must be discarded on drop.
    invalid: bool,
}

impl SnapshotWriter {
    /// Starts at the first chunk. Drops an earlier partial snapshot.
    pub(crate) fn new(store: ShardStore) -> Result<Self, SnapshotError> {
        let claim = InstallClaim::of(&store)?;
        let tables = &store.rows.tables;
        drop_replaced(tables, &store.rows.shard)?;
        let keyspace = tables.new_keyspace()?;
        claim.keep();
        Ok(Self { store, keyspace, row: None, invalid: false })
    }

    /// Resumes where an earlier writer stopped.
    pub(crate) fn resume(store: ShardStore, partial: PartialSnapshot) -> Result<Self, SnapshotError> {
        let claim = InstallClaim::of(&store)?;
        let row = store.rows.shard.partial().filter(|row| row.partial() == partial);
        let row = row.ok_or(SnapshotError::CannotResume)?;
        failpoint::pass(Point::SnapshotResume);
        claim.keep();
        Ok(Self { store, keyspace: row.keyspace, row: Some(row), invalid: false })
    }

    /// Returns the term and index of the snapshot's last entry once all chunks have arrived.
    pub fn complete_at(&self) -> Option<(u64, u64)> {
        self.row.as_ref().filter(|row| row.complete).map(|row| row.mark.position())
    }

    pub fn progress(&self) -> SnapshotProgress {
        self.row.as_ref().map(|row| row.progress).unwrap_or_default()
    }

    /// Writes the next chunk. Blocks.
    ///
    /// # Errors
    /// Fails if the chunk is corrupt or out of order, or if the engine fails.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), SnapshotError> {
        let decoded = decode_rows(self.store.rows.tables.encryptor.as_deref(), self.keyspace, self.row.as_ref(), bytes);
        self.invalid |= matches!(decoded, Err(SnapshotError::Incomplete));
        let (ops, row) = decoded?;
        failpoint::pass(Point::SnapshotChunk);
        self.store.rows.tables.write_partial(&self.store.rows.shard, ops, &row)?;
        self.row = Some(row);
        Ok(())
    }

    /// Discards all received chunks. Call it if the chunks are well-formed but known to be invalid.
    pub fn discard(mut self) {
        self.invalid = true;
    }

    /// Durably replaces the shard's rows with the snapshot, and purges the log up to the snapshot's last entry. Later
    /// entries are dropped too, unless the log contains exactly that entry. Blocks.
    ///
    /// # Errors
    /// Fails if chunks are missing, if the snapshot is older than the applied state, or if storage fails.
    pub fn finish(mut self) -> Result<AppliedMark, SnapshotError> {
        let row = self.row.take().filter(|row| row.complete).ok_or(SnapshotError::Incomplete)?;
        let rows = &self.store.rows;
        if let Some(applied) = rows.applied()
            && applied.index > row.mark.index
        {
            self.invalid = true;
            return Err(SnapshotError::Old { applied: applied.index, offered: row.mark.index });
        }
        // Compare while both generations exist. If the old rows hold content that has been erased since, nothing else
        // would schedule a scrub for it.
        let erased = rows.applied().is_some() && rows.lack_erasures_of(row.keyspace)?;
        if erased {
            rows.tables.schedule_scrub_of_replaced()?;
        }
        // If the switch fails, it is unknown which generation is current. A restart finds out, and drops the other.
        let old = rows.tables.switch(&rows.shard, row.keyspace, row.mark.clone(), &rows.front)?;
        self.store.log().purge(row.mark.position()).wait().map_err(|e| StoreError::Log(e.to_string()))?;
        failpoint::pass(Point::SnapshotReset);
        match erased {
            true => self.store.rows.tables.drop_and_scrub(old, Vec::new())?,
            false => self.store.rows.tables.write(drop_keyspace(old))?,
        }
        Ok(row.mark)
    }
}

impl Drop for SnapshotWriter {
    fn drop(&mut self) {
        if self.invalid {
            // A failure has already called the fatal hook, and the next start removes any leftovers.
            let _ = discard(&self.store.rows.tables, &self.store.rows.shard);
        }
        self.store.rows.shard.installing.store(false, Ordering::Release);
    }
}

/// Checks the chunk that follows `before`. Returns the writes that store its rows in `keyspace`, and the new progress.
pub(crate) fn decode_rows(
    encryptor: Option<&Encryptor>,
    keyspace: Keyspace,
    before: Option<&PartialRow>,
    bytes: &[u8],
) -> Result<(Vec<WriteOp>, PartialRow), SnapshotError> {
    let progress = before.map(|row| row.progress).unwrap_or_default();
    let expected = progress.chunks;
    let chunk = Chunk::decode(bytes).map_err(|source| SnapshotError::Chunk { number: expected, source })?;
    if chunk.number != expected {
        return Err(SnapshotError::Order { expected, found: chunk.number });
    }
    let (mark, rows, mut last_key) = match (before, &chunk.mark) {
        (Some(row), _) if row.complete => return Err(SnapshotError::Incomplete),
        (Some(row), _) => (row.mark.clone(), row.rows, row.last_key.clone()),
        (None, Some(mark)) => (mark.clone(), 0, Vec::new()),
        (None, None) => return Err(SnapshotError::Incomplete),
    };
    let rows = rows + chunk.rows.len() as u64;
    let mut ops = Vec::with_capacity(chunk.rows.len() + 1);
    for (row, value) in chunk.rows {
        if row <= last_key {
            return Err(SnapshotError::Incomplete);
        }
        let mut put = |table: u8, key: &[u8], value: Vec<u8>| {
            ops.push(WriteOp::Put(directory::row_key(keyspace, table, key).into(), value.into()));
        };
        match encryptor.filter(|encryptor| encryptor.is_active()) {
            Some(encryptor) => encryptor.encrypt_row(row[0], &row[1..], &value, &mut put),
            None => put(row[0], &row[1..], value),
        }
        last_key = row;
    }
    if chunk.total.is_some_and(|total| total != rows) {
        return Err(SnapshotError::Incomplete);
    }
    let (progress, complete) = (progress.with_chunk(bytes), chunk.total.is_some());
    let row = PartialRow { keyspace, progress, rows, complete, mark, last_key };
    Ok((ops, row))
}

/// Drops an unfinished snapshot, unless the snapshot has advanced or is being received.
pub(crate) fn abandon(store: &ShardStore, partial: PartialSnapshot) -> Result<(), SnapshotError> {
    let Ok(_claim) = InstallClaim::of(store) else { return Ok(()) };
    let shard = &store.rows.shard;
    if store.partial() == Some(partial) {
        discard(&store.rows.tables, shard)?;
    }
    Ok(())
}

/// Drops the shard's partial snapshot in favour of another. It may hold content that has been erased since, which
/// nothing else would scrub.
fn drop_replaced(tables: &Tables, shard: &ShardTables) -> Result<(), StoreError> {
    let Some(row) = shard.partial() else { return Ok(()) };
    failpoint::pass(Point::SnapshotDiscard);
    tables.drop_and_scrub(row.keyspace, vec![WriteOp::Delete(directory::partial_key(shard.id).into())])?;
    shard.set_partial(None);
    Ok(())
}

/// Drops the shard's unfinished snapshot, if there is one.
fn discard(tables: &Tables, shard: &ShardTables) -> Result<(), StoreError> {
    let Some(row) = shard.partial() else { return Ok(()) };
    failpoint::pass(Point::SnapshotDiscard);
    let mut ops = drop_keyspace(row.keyspace);
    ops.push(WriteOp::Delete(directory::partial_key(shard.id).into()));
    tables.write(ops)?;
    shard.set_partial(None);
    Ok(())
}

/// The exclusive right to receive a snapshot for a shard.
struct InstallClaim<'a> {
    shard: &'a ShardTables,
    kept: bool,
}

impl<'a> InstallClaim<'a> {
    fn of(store: &'a ShardStore) -> Result<Self, StoreError> {
        let shard = store.rows.shard.as_ref();
        if shard.installing.swap(true, Ordering::AcqRel) {
            return Err(StoreError::Installing);
        }
        Ok(Self { shard, kept: false })
    }

    /// Passes the claim to a `SnapshotWriter`, which releases it on drop.
    fn keep(mut self) {
        self.kept = true;
    }
}

impl Drop for InstallClaim<'_> {
    fn drop(&mut self) {
        if !self.kept {
            self.shard.installing.store(false, Ordering::Release);
        }
    }
}
