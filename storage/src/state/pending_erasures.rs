//! Tracks data that was erased, or whose rows were replaced, but that may still be in the engine's older files or in
//! the log. A directory row, written atomically with the change, records it until a scrub has removed it from both.
//!
//! The leftover rows of a removed replica are a separate case, since nothing was erased from them. But this node does
//! not learn of later erasures in that shard, so another row records since when such leftovers may exist.

use std::collections::BTreeMap;
use std::sync::{MutexGuard, PoisonError};

use bytes::Bytes;

use super::directory::{self, Keyspace, PREFIX};
use super::tables::{Tables, drop_keyspace};
use crate::codec::{CodecError, Cursor, put_varint};
use crate::engine::{EngineError, WriteOp};
use crate::error::StoreError;
use crate::seal::KeyId;

const VERSION: u8 = 1;

/// The key prefix of one table in one keyspace.
type TablePrefix = [u8; PREFIX];

/// The erased data that may still be on the disk.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PendingErasures {
    /// For each table, the first and last key from which data was erased.
    ranges: BTreeMap<TablePrefix, (Vec<u8>, Vec<u8>)>,
    /// Whether an erased value was large enough to be in a blob file.
    pub(crate) long: bool,
    /// The key with which all rows have been re-encrypted, if any. All their earlier versions must then be scrubbed.
    pub(crate) sealed_again: Option<KeyId>,
    /// Counts updates, so that a further erasure in the same rows is noticed during a scrub. It is not stored, because
    /// a restart repeats the entire scrub.
    times: u64,
}

impl PendingErasures {
    /// Records an erasure in the row with this engine key.
    pub(crate) fn add(&mut self, key: &[u8]) {
        let place = *key.first_chunk().expect("rows have a keyspace and a table");
        let (first, last) = self.ranges.entry(place).or_insert_with(|| (key.to_vec(), key.to_vec()));
        if key < &first[..] {
            *first = key.to_vec();
        }
        if key > &last[..] {
            *last = key.to_vec();
        }
    }

    /// Returns the key ranges to scrub, each with an exclusive end.
    pub(crate) fn ranges(&self) -> Vec<(Bytes, Bytes)> {
        if self.sealed_again.is_some() {
            return vec![(Bytes::new(), Bytes::from_static(&[0xff; PREFIX]))];
        }
        let behind = |last: &[u8]| Bytes::from([last, &[0]].concat());
        self.ranges.values().map(|(first, last)| (Bytes::copy_from_slice(first), behind(last))).collect()
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION, u8::from(self.long), u8::from(self.sealed_again.is_some())];
        out.extend_from_slice(self.sealed_again.as_ref().map_or(&[], |key| &key.0));
        put_varint(&mut out, self.ranges.len() as u64);
        for key in self.ranges.values().flat_map(|(first, last)| [first, last]) {
            put_varint(&mut out, key.len() as u64);
            out.extend_from_slice(key);
        }
        out
    }

    pub(crate) fn decode(row: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(row);
        cursor.version(VERSION)?;
        let mut found = Self { long: cursor.flag()?, ..Self::default() };
        if cursor.flag()? {
            found.sealed_again = Some(KeyId(cursor.array()?));
        }
        for _ in 0..cursor.varint()? {
            for _ in 0..2 {
                let key = cursor.prefixed()?;
                if key.len() < PREFIX {
                    return Err(CodecError::Short);
                }
                found.add(key);
            }
        }
        cursor.finish()?;
        Ok(found)
    }
}

impl Tables {
    /// Schedules a scrub of the entire state, after all rows have been re-encrypted with the newest key.
    pub(crate) fn forget_all(&self) -> Result<(), StoreError> {
        let key = self.sealer.as_ref().map(|sealer| sealer.view());
        self.write_forgetting(Vec::new(), |forgetting| {
            forgetting.sealed_again = key.as_ref().map(|key| key.newest);
            forgetting.long |= key.is_some_and(|key| key.clear);
        })
    }

    /// Writes a batch atomically with the pending erasures, as changed by `update`.
    pub(super) fn write_forgetting(
        &self,
        mut ops: Vec<WriteOp>,
        note: impl FnOnce(&mut PendingErasures),
    ) -> Result<(), StoreError> {
        let mut known = self.forgetting();
        let mut next = known.clone().unwrap_or_default();
        note(&mut next);
        next.times += 1;
        ops.push(WriteOp::Put(directory::forgetting_key().into(), next.encode().into()));
        self.write(ops)?;
        *known = Some(next);
        Ok(())
    }

    fn forgetting(&self) -> MutexGuard<'_, Option<PendingErasures>> {
        self.forgetting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the erased data that may still be on the disk.
    pub(crate) fn to_forget(&self) -> Option<PendingErasures> {
        self.forgetting().clone()
    }

    /// Flushes, and starts the engine's scrub of `pending`. Later erasures need another scrub.
    pub(crate) fn begin_forgetting(&self, all: &PendingErasures) -> Result<(), StoreError> {
        self.flush()?;
        self.engine.forget(all.ranges(), all.long).map_err(|e| self.failed(e))
    }

    /// Advances the engine's scrub, and returns whether it has finished.
    pub(crate) fn has_forgotten(&self) -> Result<bool, StoreError> {
        self.tidy()?;
        self.engine.has_forgotten().map_err(|e| self.failed(e))
    }

    /// Records that the data in `pending` is no longer on the disk.
    pub(crate) fn forgot(&self, all: &PendingErasures) -> Result<(), StoreError> {
        let mut known = self.forgetting();
        // If more was erased during the scrub, keep everything pending, so that the next scrub repeats it all.
        if known.as_ref() == Some(all) {
            self.write(vec![WriteOp::Delete(directory::forgetting_key().into())])?;
            *known = None;
        }
        if let Some(sealer) = self.sealer.as_ref().filter(|sealer| all.sealed_again == Some(sealer.view().newest)) {
            sealer.caught_up().map_err(|e| self.failed(EngineError(format!("`SEALED` could not be written: {e}"))))?;
        }
        Ok(())
    }

    /// Drops a replaced keyspace that still holds erased data, and schedules a scrub. Writes `ops` in the same batch.
    pub(crate) fn drop_rows(&self, keyspace: Keyspace, mut others: Vec<WriteOp>) -> Result<(), StoreError> {
        others.extend(drop_keyspace(keyspace));
        let clear = self.is_clear();
        self.write_forgetting(others, |forgetting| forgetting.long |= clear)
    }

    /// Schedules a scrub before rows that still hold erased data are replaced. After a crash during the switch, a start
    /// could not distinguish them from other unused rows.
    pub(crate) fn note_replaced(&self) -> Result<(), StoreError> {
        let clear = self.is_clear();
        self.write_forgetting(Vec::new(), |forgetting| forgetting.long |= clear)
    }

    /// Returns whether blob files may hold unencrypted data. Encrypted blobs need no scrub, since they are unreadable
    /// once their salts are gone.
    fn is_clear(&self) -> bool {
        self.sealer.as_ref().is_none_or(|sealer| sealer.view().clear)
    }

    /// Drops the rows of a removed replica without scheduling a scrub; they are overwritten eventually. Writes `ops` in
    /// the same batch.
    pub(crate) fn leave_rows(&self, keyspace: Keyspace, mut others: Vec<WriteOp>) -> Result<(), StoreError> {
        others.extend(drop_keyspace(keyspace));
        let _one = self.forgetting();
        if self.is_clear() && self.left()?.is_none() {
            others.push(WriteOp::Put(directory::left_key().into(), directory::left_row(0).into()));
        }
        self.write(others)
    }

    /// Returns since when rows of removed replicas may remain on the disk, or 0 if the time is not set yet.
    pub(crate) fn left(&self) -> Result<Option<i64>, StoreError> {
        let row = self.engine.get(&directory::left_key()).map_err(|e| self.failed(e))?;
        Ok(row.map(|row| directory::read_left_row(&row)).transpose()?)
    }

    /// Records since when rows of removed replicas may remain on the disk.
    pub(crate) fn date_left(&self, since_us: i64) -> Result<(), StoreError> {
        self.write(vec![WriteOp::Put(directory::left_key().into(), directory::left_row(since_us).into())])
    }

    /// Schedules a scrub of the leftover rows of removed replicas.
    pub(crate) fn forget_left(&self) -> Result<(), StoreError> {
        let clear = self.is_clear();
        let done = vec![WriteOp::Delete(directory::left_key().into())];
        self.write_forgetting(done, |forgetting| forgetting.long |= clear)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pending_erasures_row_matches_golden_file() {
        let mut all = PendingErasures { long: true, ..PendingErasures::default() };
        for key in [b"\0\0\0\x01\x04c", b"\0\0\0\x01\x04a", b"\0\0\0\x01\x04b", b"\0\0\0\x02\x04z"] {
            all.add(key);
        }
        crate::golden::check("forgetting_row", &all.encode());
        assert_eq!(PendingErasures::decode(&all.encode()).as_ref(), Ok(&all));
        let range = |from: &'static [u8], to: &'static [u8]| (Bytes::from_static(from), Bytes::from_static(to));
        let expected =
            [range(b"\0\0\0\x01\x04a", b"\0\0\0\x01\x04c\0"), range(b"\0\0\0\x02\x04z", b"\0\0\0\x02\x04z\0")];
        assert_eq!(all.ranges(), expected);
        let all = PendingErasures { sealed_again: Some(KeyId([1, 2, 3, 4])), ..all };
        assert_eq!((PendingErasures::decode(&all.encode()).as_ref(), all.ranges().len()), (Ok(&all), 1));
    }
}
