//! Tells which rows a shard does not have, so that a user's sync does not search the storage engine for them. Most users
//! have no saved messages in most shards, and no mentions or replies in most rooms.
//!
//! The filter is a bitmap for each table, in memory. A set bit says that rows with a key prefix may exist. Commits set
//! the bits of new rows, and readers add the older rows a few at a time. Until they have finished, any row may exist.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};

use hansard_domain::{Change, Table};

use super::directory::{Keyspace, PREFIX, row_key};
use crate::engine::{EngineError, View};

/// The length of a user's or a room's id.
const ID: usize = 16;

/// The tables that a sync reads and often finds empty, each with the length of the key prefix that is filtered.
const TABLES: [(Table, usize); 9] = [
    (Table::PersonRoom, ID),
    (Table::Saved, ID),
    (Table::Scheduled, ID),
    (Table::Drafts, ID),
    (Table::AckRequest, ID),
    (Table::UnreadMark, 2 * ID),
    (Table::MentionsRead, 2 * ID),
    (Table::Replied, 2 * ID),
    (Table::Mentioned, 2 * ID),
];

/// The size of one table's bitmap: 32 KiB. It rules out 9 in 10 absent prefixes if 25,000 are present.
const WORDS: usize = 4_096;

/// The number of older rows that one read adds to the filter, which takes about a millisecond.
const ROWS_PER_STEP: usize = 2_048;

/// The filter for one generation of a shard's rows.
#[derive(Default)]
pub(crate) struct UserFilter {
    /// A table gets its bitmap with its first row.
    bits: [OnceLock<Box<[AtomicU64]>>; TABLES.len()],
    /// How many of [`TABLES`] are complete.
    complete: AtomicUsize,
    /// The next row to add from the first incomplete table.
    next_key: Mutex<Vec<u8>>,
}

impl UserFilter {
    /// Adds rows that are about to be written.
    pub(super) fn add(&self, changes: &[Change]) {
        for change in changes {
            if let Some(table) = index_of(change.table) {
                self.add_key(table, &change.key);
            }
        }
    }

    /// Whether the table is known to have no row with the key `from`, or none from that key until `to`.
    pub(super) fn rules_out(
        &self,
        (view, keyspace): (&dyn View, Keyspace),
        table: Table,
        (from, to): (&[u8], Option<&[u8]>),
    ) -> Result<bool, EngineError> {
        let Some(table) = index_of(table) else { return Ok(false) };
        if table >= self.complete.load(Ordering::Acquire) {
            self.add_older_rows(view, keyspace)?;
            return Ok(false);
        }
        let Some(bits) = self.bits[table].get() else { return Ok(true) };
        let prefix = from.get(..TABLES[table].1).filter(|prefix| to.is_none_or(|to| ends_within(prefix, to)));
        Ok(prefix.map(position).is_some_and(|(word, bit)| bits[word].load(Ordering::Acquire) & bit == 0))
    }

    /// Adds the next few rows, unless another reader is doing so.
    fn add_older_rows(&self, view: &dyn View, keyspace: Keyspace) -> Result<(), EngineError> {
        let Ok(mut next_key) = self.next_key.try_lock() else { return Ok(()) };
        let table = self.complete.load(Ordering::Acquire);
        let Some(number) = TABLES.get(table).map(|(table, _)| *table as u8) else { return Ok(()) };
        let (from, to) = (row_key(keyspace, number, &next_key), row_key(keyspace, number + 1, &[]));
        let (mut added, mut resume_at) = (0, None);
        view.scan(&from, &to, false, &mut |key, _| {
            self.add_key(table, &key[PREFIX..]);
            added += 1;
            resume_at = (added == ROWS_PER_STEP).then(|| key[PREFIX..].to_vec());
            resume_at.is_none()
        })?;
        if resume_at.is_none() {
            self.complete.store(table + 1, Ordering::Release);
        }
        *next_key = resume_at.unwrap_or_default();
        Ok(())
    }

    fn add_key(&self, table: usize, key: &[u8]) {
        let bits = self.bits[table].get_or_init(|| (0..WORDS).map(|_| AtomicU64::new(0)).collect());
        if let Some((word, bit)) = key.get(..TABLES[table].1).map(position) {
            bits[word].fetch_or(bit, Ordering::Release);
        }
    }
}

fn index_of(table: Table) -> Option<usize> {
    TABLES.iter().position(|(filtered, _)| *filtered == table)
}

/// Whether a range that starts at `prefix` and ends before `to` has only keys with that prefix.
fn ends_within(prefix: &[u8], to: &[u8]) -> bool {
    let next = <[u8; ID]>::try_from(prefix).ok().and_then(|id| u128::from_be_bytes(id).checked_add(1));
    to.starts_with(prefix) || next.is_some_and(|next| to <= &next.to_be_bytes()[..])
}

/// Returns the word and the bit of a prefix. Some bytes of an id may name a shard, so all of them are hashed.
fn position(prefix: &[u8]) -> (usize, u64) {
    let mix = |hash: u64, part| (hash.rotate_left(29) ^ u64::from_be_bytes(part)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let hash = prefix.as_chunks().0.iter().copied().fold(0, mix) >> 32;
    ((hash / 64) as usize % WORDS, 1 << (hash % 64))
}
