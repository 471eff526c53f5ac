//! Tracks data that was erased, or whose rows were replaced, but that may still be in the engine's older files or in
//! the log. A directory row, written atomically with the change, records it until a scrub has removed it from both.
//!
//! The leftover rows of a removed replica are a separate case, since nothing was erased from them. But this node does
//! not learn of later erasures in that shard, so another row records since when such leftovers may exist.

use std::collections::BTreeMap;
use std::sync::MutexGuard;
use std::time::Duration;

use bytes::Bytes;
use hansard_domain::{Key, Table};

use super::directory::{self, Keyspace, PREFIX};
use super::tables::{Tables, drop_keyspace};
use crate::codec::{CodecError, Cursor, put_varint};
use crate::encryption::{KeyId, is_encrypted_block};
use crate::engine::{EngineError, MIN_BLOB_BYTES, WriteOp};
use crate::error::StoreError;
use crate::locked;

const VERSION: u8 = 1;

/// Bounds the size of the row, which every erasure rewrites. Beyond it, the closest ranges are merged.
const MAX_RANGES: usize = 512;

/// The key ranges in which erased data may still be on the disk.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PendingErasures {
    /// The first and last key of each range. Ranges do not overlap.
    ranges: BTreeMap<Vec<u8>, Vec<u8>>,
    /// Whether an erased value was large enough to be in a blob file.
    pub(crate) has_blobs: bool,
    /// The key with which all rows have been re-encrypted, if any. All their earlier versions must then be scrubbed.
    pub(crate) reencrypted_with: Option<KeyId>,
    /// The part that was added since the last scrub began, and that stays pending after it. It is not stored, because a
    /// restart repeats the entire scrub.
    later: Option<Box<PendingErasures>>,
}

impl PendingErasures {
    /// Records an erasure in the rows from the engine key `first` to `last`, inclusive.
    pub(crate) fn add(&mut self, first: &[u8], last: &[u8]) {
        let (mut first, mut last) = (first.to_vec(), last.to_vec());
        while let Some((start, end)) = self.ranges.range(..=last.clone()).next_back().filter(|(_, end)| **end >= first)
        {
            let (start, end) = (start.clone(), end.clone());
            self.ranges.remove(&start);
            (first, last) = (first.min(start), last.max(end));
        }
        self.ranges.insert(first, last);
    }

    /// Reduces the ranges to `MAX_RANGES`, by merging the neighbours whose keys share the longest prefix, such as those
    /// of one room. Ranges of different tables stay apart.
    fn merge_closest(&mut self) {
        let excess @ 1.. = self.ranges.len().saturating_sub(MAX_RANGES) else { return };
        let shared = |one: &[u8], other: &[u8]| one.iter().zip(other).take_while(|(a, b)| a == b).count();
        let gaps = self.ranges.values().zip(self.ranges.keys().skip(1));
        let mut gaps: Vec<_> = gaps.map(|(end, start)| (shared(end, start), end, start)).collect();
        gaps.retain(|(shared, ..)| *shared >= PREFIX);
        gaps.sort_by_key(|(shared, ..)| *shared);
        let closest = gaps.into_iter().rev().take(excess).map(|(_, end, start)| (end.clone(), start.clone()));
        for (end, start) in closest.collect::<Vec<_>>() {
            self.add(&end, &start);
        }
    }

    /// Returns the key ranges to scrub, each with an exclusive end.
    pub(crate) fn ranges(&self) -> Vec<(Bytes, Bytes)> {
        if self.reencrypted_with.is_some() {
            return vec![(Bytes::new(), Bytes::from_static(&[0xff; PREFIX]))];
        }
        let key_after = |last: &[u8]| Bytes::from([last, &[0]].concat());
        self.ranges.iter().map(|(first, last)| (Bytes::copy_from_slice(first), key_after(last))).collect()
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, u8::from(self.has_blobs), u8::from(self.reencrypted_with.is_some())];
        out.extend_from_slice(self.reencrypted_with.as_ref().map_or(&[], |key| &key.0));
        put_varint(&mut out, self.ranges.len() as u64);
        for key in self.ranges.iter().flat_map(|(first, last)| [first, last]) {
            put_varint(&mut out, key.len() as u64);
            out.extend_from_slice(key);
        }
        out
    }

    pub(crate) fn decode(row: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(row);
        cursor.version(VERSION)?;
        let mut found = Self { has_blobs: cursor.flag()?, ..Self::default() };
        if cursor.flag()? {
            found.reencrypted_with = Some(KeyId(cursor.array()?));
        }
        for _ in 0..cursor.varint()? {
            let (first, last) = (cursor.prefixed()?, cursor.prefixed()?);
            if first.len().min(last.len()) < PREFIX {
                return Err(CodecError::Short);
            }
            found.add(first.min(last), first.max(last));
        }
        cursor.finish()?;
        Ok(found)
    }
}

impl Tables {
    /// Schedules a scrub of the entire state, after all rows have been re-encrypted with the newest key.
    pub(crate) fn schedule_full_scrub(&self) -> Result<(), StoreError> {
        let key = self.encryptor.as_ref().map(|encryptor| encryptor.status());
        self.write_with_erasures(Vec::new(), |pending| {
            pending.reencrypted_with = key.as_ref().map(|key| key.newest);
            pending.has_blobs |= key.as_ref().is_some_and(|key| key.has_plaintext);
        })
    }

    /// Writes a batch atomically with the pending erasures, as changed by `update`.
    pub(super) fn write_with_erasures(
        &self,
        mut ops: Vec<WriteOp>,
        update: impl Fn(&mut PendingErasures),
    ) -> Result<(), StoreError> {
        let mut current = self.lock_pending_erasures();
        let mut next = current.clone().unwrap_or_default();
        update(&mut next);
        update(next.later.get_or_insert_default());
        ops.push(WriteOp::Put(directory::pending_erasures_key().into(), next.encode().into()));
        self.write(ops)?;
        *current = Some(next);
        Ok(())
    }

    /// Writes a batch that erases data from the rows in `erased`.
    pub(super) fn write_erasing(
        &self,
        keyspace: Keyspace,
        ops: Vec<WriteOp>,
        erased: &[(Table, Key)],
    ) -> Result<(), StoreError> {
        let (mut ranges, mut has_blobs) = (Vec::with_capacity(erased.len()), false);
        let has_recalled = erased.iter().any(|(table, _)| *table == Table::Page);
        for (table, row) in erased {
            let key = directory::row_key(keyspace, *table as u8, row);
            let before = self.engine.get(&key).map_err(|e| self.failed(e))?.unwrap_or_default();
            if *table == Table::Event && self.encryptor.is_some() {
                let salts = directory::row_key(keyspace, Table::ContentKey as u8, row);
                ranges.push((salts.clone(), [&salts[..], &[0xff]].concat()));
            }
            // An old encrypted block is unreadable once its salts are scrubbed, unless it was once unencrypted.
            let is_encrypted = *table == Table::Event && is_encrypted_block(&before);
            has_blobs |= before.len() >= MIN_BLOB_BYTES && !is_encrypted;
            // A row that this batch recalls is absent, but its version from before it was archived may be a blob.
            has_blobs |= has_recalled && table.is_archivable() && before.is_empty();
            if !is_encrypted || self.has_plaintext() {
                ranges.push((key.clone(), key));
            }
        }
        self.write_with_erasures(ops, |pending| {
            ranges.iter().for_each(|(first, last)| pending.add(first, last));
            pending.merge_closest();
            pending.has_blobs |= has_blobs;
        })
    }

    fn lock_pending_erasures(&self) -> MutexGuard<'_, Option<PendingErasures>> {
        locked(&self.pending_erasures)
    }

    /// Returns where erased data may still be on the disk, or `None` if no scrub is needed.
    pub(crate) fn pending_erasures(&self) -> Option<PendingErasures> {
        self.lock_pending_erasures().clone()
    }

    pub(crate) fn throttle_scrub(&self, period: Duration) {
        self.engine.throttle_scrub(period);
    }

    /// Flushes, starts the engine's scrub of the pending erasures, and returns them. Later erasures need another scrub.
    pub(crate) fn begin_scrub(&self) -> Result<PendingErasures, StoreError> {
        let pending = self.lock_pending_erasures().as_mut().map(|pending| {
            pending.later = None;
            pending.clone()
        });
        let pending = pending.unwrap_or_default();
        self.flush()?;
        self.engine.scrub(pending.ranges(), pending.has_blobs).map_err(|e| self.failed(e))?;
        Ok(pending)
    }

    /// Advances the engine's scrub, and returns whether it has finished.
    pub(crate) fn poll_scrub(&self) -> Result<bool, StoreError> {
        self.reclaim_space()?;
        self.engine.is_scrub_done().map_err(|e| self.failed(e))
    }

    /// Records that the data in `pending` is no longer on the disk.
    pub(crate) fn finish_scrub(&self, pending: &PendingErasures) -> Result<(), StoreError> {
        let mut current = self.lock_pending_erasures();
        let later = current.as_ref().and_then(|current| current.later.as_deref().cloned());
        let key = directory::pending_erasures_key().into();
        self.write(vec![match &later {
            Some(later) => WriteOp::Put(key, later.encode().into()),
            None => WriteOp::Delete(key),
        }])?;
        *current = later;
        if let Some(encryptor) =
            self.encryptor.as_ref().filter(|encryptor| pending.reencrypted_with == Some(encryptor.status().newest))
        {
            encryptor
                .finish_reencryption()
                .map_err(|e| self.failed(EngineError(format!("`SEALED` could not be written: {e}"))))?;
        }
        Ok(())
    }

    /// Drops a replaced keyspace that still holds erased data, and schedules a scrub. Writes `ops` in the same batch.
    pub(crate) fn drop_and_scrub(&self, keyspace: Keyspace, mut ops: Vec<WriteOp>) -> Result<(), StoreError> {
        ops.extend(drop_keyspace(keyspace));
        self.schedule_scrub(ops)
    }

    /// Schedules a scrub before rows that still hold erased data are replaced. After a crash during the switch, a start
    /// could not distinguish them from other unused rows.
    pub(crate) fn schedule_scrub_of_replaced(&self) -> Result<(), StoreError> {
        self.schedule_scrub(Vec::new())
    }

    /// Schedules a scrub of dropped rows, and writes `ops` in the same batch.
    fn schedule_scrub(&self, ops: Vec<WriteOp>) -> Result<(), StoreError> {
        let plaintext = self.has_plaintext();
        self.write_with_erasures(ops, |pending| pending.has_blobs |= plaintext)
    }

    /// Returns whether blob files may hold unencrypted data. Encrypted blobs need no scrub, since they are unreadable
    /// once their salts are gone.
    fn has_plaintext(&self) -> bool {
        self.encryptor.as_ref().is_none_or(|encryptor| encryptor.status().has_plaintext)
    }

    /// Drops the rows of a removed replica without scheduling a scrub; they are overwritten eventually. Writes `ops` in
    /// the same batch.
    pub(crate) fn drop_removed_rows(&self, keyspace: Keyspace, mut ops: Vec<WriteOp>) -> Result<(), StoreError> {
        ops.extend(drop_keyspace(keyspace));
        let _guard = self.lock_pending_erasures();
        if self.has_plaintext() && self.leftovers_since()?.is_none() {
            ops.push(WriteOp::Put(directory::leftovers_key().into(), directory::leftovers_row(0).into()));
        }
        self.write(ops)
    }

    /// Returns since when rows of removed replicas may remain on the disk, or 0 if the time is not set yet.
    pub(crate) fn leftovers_since(&self) -> Result<Option<i64>, StoreError> {
        let row = self.engine.get(&directory::leftovers_key()).map_err(|e| self.failed(e))?;
        Ok(row.map(|row| directory::read_leftovers_row(&row)).transpose()?)
    }

    pub(crate) fn set_leftovers_since(&self, since_us: i64) -> Result<(), StoreError> {
        self.write(vec![WriteOp::Put(directory::leftovers_key().into(), directory::leftovers_row(since_us).into())])
    }

    /// Schedules a scrub of the leftover rows of removed replicas.
    pub(crate) fn schedule_leftover_scrub(&self) -> Result<(), StoreError> {
        self.schedule_scrub(vec![WriteOp::Delete(directory::leftovers_key().into())])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pending_erasures_row_matches_golden_file() {
        let mut pending = PendingErasures { has_blobs: true, ..PendingErasures::default() };
        pending.add(b"\0\0\0\x01\x04b", b"\0\0\0\x01\x04c");
        pending.add(b"\0\0\0\x01\x04a", b"\0\0\0\x01\x04b");
        pending.add(b"\0\0\0\x02\x04z", b"\0\0\0\x02\x04z");
        crate::golden::check("forgetting_row", &pending.encode());
        assert_eq!(PendingErasures::decode(&pending.encode()).as_ref(), Ok(&pending));
        let range = |from: &'static [u8], to: &'static [u8]| (Bytes::from_static(from), Bytes::from_static(to));
        let expected =
            [range(b"\0\0\0\x01\x04a", b"\0\0\0\x01\x04c\0"), range(b"\0\0\0\x02\x04z", b"\0\0\0\x02\x04z\0")];
        assert_eq!(pending.ranges(), expected);
        let pending = PendingErasures { reencrypted_with: Some(KeyId([1, 2, 3, 4])), ..pending };
        assert_eq!((PendingErasures::decode(&pending.encode()).as_ref(), pending.ranges().len()), (Ok(&pending), 1));
    }

    #[test]
    fn ranges_cover_every_erasure_but_not_the_rooms_between() {
        let key = |room: u8, seq: u16| [&b"\0\0\0\x01\x04"[..], &[room], &seq.to_be_bytes()].concat();
        let erased: Vec<_> = (0..20).flat_map(|seq| (0..48).map(move |room| key(2 * room, seq))).collect();
        let mut pending = PendingErasures::default();
        for batch in erased.chunks(100) {
            batch.iter().for_each(|key| pending.add(key, key));
            pending.merge_closest();
        }
        let ranges = PendingErasures::decode(&pending.encode()).unwrap().ranges();
        let covers = |key: &Vec<u8>| ranges.iter().any(|(from, to)| from <= key && to > key);
        assert!(ranges.len() <= MAX_RANGES && erased.iter().all(covers));
        assert!(!(0..48).any(|room| covers(&key(2 * room + 1, 0))));
    }
}
