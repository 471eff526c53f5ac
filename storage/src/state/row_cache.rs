//! Caches the small rows that most reads need, such as rooms, memberships and profiles, and the absence of such rows.
//!
//! A write drops its rows from the cache before it reaches the engine, and no row is cached while it may be changing.
//! A reader therefore gets exactly what the engine would return, and never an old row after a new row of the same write.

use std::hash::BuildHasher;
use std::sync::{Mutex, MutexGuard};

use bytes::Bytes;
use hansard_domain::Table;
use lru::LruCache;

use super::directory::PREFIX;
use crate::engine::{EngineError, WriteOp};
use crate::locked;

/// The number of separately locked parts. A set of them fits into a `u64`.
const PARTS: usize = 64;
/// The size of the largest value that is cached.
const MAX_VALUE_BYTES: usize = 2_048;
/// The memory that a cached row takes in addition to its key and value.
const OVERHEAD_BYTES: usize = 160;

/// The tables whose rows are cached. Of `Event`, readers look up only the blocks that name rooms; the rest is scanned.
const TABLES: [Table; 10] = [
    Table::Room,
    Table::Member,
    Table::ReadMark,
    Table::Event,
    Table::Imported,
    Table::Person,
    Table::Subject,
    Table::Epoch,
    Table::Account,
    Table::Keeping,
];

/// The rows of all shards by engine key, as they are stored.
pub(crate) struct RowCache {
    parts: [Mutex<Part>; PARTS],
    bytes_per_part: usize,
}

struct Part {
    rows: LruCache<Box<[u8]>, Option<Bytes>>,
    bytes: usize,
    /// The number of writes to this part that have begun.
    begun: u64,
    /// How many of them have ended.
    ended: u64,
}

/// A write in progress. Until it is dropped, the parts that it changes accept no rows.
pub(super) struct Writing<'a> {
    cache: &'a RowCache,
    /// One bit for each of these parts.
    parts: u64,
}

impl RowCache {
    pub(crate) fn new(bytes: usize) -> Self {
        let part = |_| Mutex::new(Part { rows: LruCache::unbounded(), bytes: 0, begun: 0, ended: 0 });
        Self { parts: std::array::from_fn(part), bytes_per_part: bytes / PARTS }
    }

    /// Returns a row from the cache, or else from `read`.
    pub(super) fn get(
        &self,
        key: &[u8],
        read: impl FnOnce() -> Result<Option<Bytes>, EngineError>,
    ) -> Result<Option<Bytes>, EngineError> {
        let Some(index) = part_of(key) else { return read() };
        let ended = {
            let mut part = self.part(index);
            if let Some(row) = part.rows.get(key) {
                return Ok(row.clone());
            }
            part.ended
        };
        let row = read()?;
        if row.as_ref().is_none_or(|value| value.len() <= MAX_VALUE_BYTES) {
            let mut part = self.part(index);
            // Every write that has begun had ended before the read.
            if part.begun == ended {
                part.insert(key, row.clone(), self.bytes_per_part);
            }
        }
        Ok(row)
    }

    /// Drops the rows that `ops` change. Keep the result until the engine has applied them.
    pub(super) fn begin_write(&self, ops: &[WriteOp]) -> Writing<'_> {
        let mut writing = Writing { cache: self, parts: 0 };
        for op in ops {
            match op {
                WriteOp::Put(key, _) | WriteOp::Delete(key) => {
                    if let Some(index) = part_of(key) {
                        writing.include(index).remove(key);
                    }
                }
                WriteOp::DeleteRange(..) => (0..PARTS).for_each(|index| writing.include(index).clear()),
            }
        }
        writing
    }

    pub(crate) fn clear(&self) {
        (0..PARTS).for_each(|index| self.part(index).clear());
    }

    /// Returns the estimated memory use.
    pub(crate) fn bytes(&self) -> usize {
        (0..PARTS).map(|index| self.part(index).bytes).sum()
    }

    fn part(&self, index: usize) -> MutexGuard<'_, Part> {
        locked(&self.parts[index])
    }
}

impl Part {
    fn insert(&mut self, key: &[u8], row: Option<Bytes>, max_bytes: usize) {
        self.remove(key);
        self.bytes += size(key, row.as_ref());
        self.rows.put(key.into(), row);
        while self.bytes > max_bytes
            && let Some((key, row)) = self.rows.pop_lru()
        {
            self.bytes -= size(&key, row.as_ref());
        }
    }

    fn remove(&mut self, key: &[u8]) {
        if let Some(row) = self.rows.pop(key) {
            self.bytes -= size(key, row.as_ref());
        }
    }

    fn clear(&mut self) {
        self.rows.clear();
        self.bytes = 0;
    }
}

impl<'a> Writing<'a> {
    fn include(&mut self, index: usize) -> MutexGuard<'a, Part> {
        let mut part = self.cache.part(index);
        part.begun += u64::from(self.parts & 1 << index == 0);
        self.parts |= 1 << index;
        part
    }
}

impl Drop for Writing<'_> {
    fn drop(&mut self) {
        (0..PARTS).filter(|index| self.parts & 1 << index != 0).for_each(|index| self.cache.part(index).ended += 1);
    }
}

/// Returns `None` for a key that is not cached. The hash is fixed, so that simulations are repeatable.
fn part_of(key: &[u8]) -> Option<usize> {
    let number = *key.get(PREFIX - 1)?;
    let is_cached = TABLES.iter().any(|table| *table as u8 == number);
    is_cached.then(|| foldhash::quality::FixedState::default().hash_one(key) as usize % PARTS)
}

fn size(key: &[u8], row: Option<&Bytes>) -> usize {
    OVERHEAD_BYTES + key.len() + row.map_or(0, Bytes::len)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::directory::row_key;

    const OLD: Option<Bytes> = Some(Bytes::from_static(b"old"));
    const NEW: Option<Bytes> = Some(Bytes::from_static(b"new"));

    fn key(number: u32) -> Vec<u8> {
        row_key(1, Table::Member as u8, &number.to_be_bytes())
    }

    /// Reads a row of which the engine has the value `stored`.
    fn get(cache: &RowCache, key: &[u8], stored: Option<Bytes>) -> Option<Bytes> {
        cache.get(key, || Ok(stored)).unwrap()
    }

    #[test]
    fn rows_and_their_absence_are_cached_until_they_are_written() {
        let key = Bytes::from(key(1));
        let writes = || {
            let (put, delete) = (WriteOp::Put(key.clone(), Bytes::new()), WriteOp::Delete(key.clone()));
            [put, delete, WriteOp::DeleteRange(Bytes::new(), Bytes::from_static(&[0xff]))]
        };
        for before in [None, OLD] {
            for write in writes() {
                let cache = RowCache::new(1 << 20);
                get(&cache, &key, before.clone());
                assert_eq!(get(&cache, &key, NEW), before);
                drop(cache.begin_write(&[write]));
                assert_eq!(cache.bytes(), 0);
                assert_eq!([get(&cache, &key, NEW), get(&cache, &key, OLD)], [NEW, NEW]);
            }
        }
    }

    // Promise reads-are-fresh.
    #[test]
    fn row_is_not_cached_if_its_read_overlaps_a_write() {
        let (cache, key) = (RowCache::new(1 << 20), key(1));
        let begin = || cache.begin_write(&[WriteOp::Delete(key.clone().into())]);
        let read_while = |event: Box<dyn FnOnce() + '_>| {
            let read = || {
                event();
                Ok(OLD)
            };
            assert_eq!((cache.get(&key, read).unwrap(), cache.bytes()), (OLD, 0));
        };
        read_while(Box::new(|| drop(begin())));
        let mut writing = None;
        read_while(Box::new(|| writing = Some(begin())));
        read_while(Box::new(|| {}));
        read_while(Box::new(|| drop(begin())));
        read_while(Box::new(|| drop(writing)));
        assert_eq!([get(&cache, &key, NEW), get(&cache, &key, OLD)], [NEW, NEW]);
    }

    // Promise resources-are-bounded.
    #[test]
    fn cache_keeps_recently_read_rows_within_its_size() {
        let cache = RowCache::new(1 << 18);
        for number in 0..20_000 {
            get(&cache, &key(number), OLD);
            assert_eq!(get(&cache, &key(0), NEW), OLD);
        }
        assert!((1 << 17..=1 << 18).contains(&cache.bytes()), "{}", cache.bytes());
        assert_eq!(get(&cache, &key(1), NEW), NEW);
        get(&cache, &key(2), Some(vec![0; MAX_VALUE_BYTES + 1].into()));
        assert_eq!(get(&cache, &key(2), NEW), NEW);
    }
}
