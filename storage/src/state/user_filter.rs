//! Tells which users have no rows in a shard's per-user tables, so that a list of a user's rooms or saved messages costs
//! next to nothing in the shards that have none.
//!
//! The filter is a bitmap for each table, in memory. A set bit says that a user may have rows. Commits set the bits of
//! new rows, and readers add the older rows a few at a time. Until they have finished, every user may have rows.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use hansard_domain::{Change, Table};

use super::directory::{Keyspace, PREFIX, row_key};
use crate::engine::{EngineError, View};

/// The tables that every shard scans when a client syncs. Their keys start with a user's id.
const TABLES: [Table; 4] = [Table::PersonRoom, Table::Saved, Table::Scheduled, Table::Drafts];

/// The size of one table's bitmap: 32 KiB. It rules out 9 in 10 absent users if 25,000 users have rows.
const WORDS: usize = 4_096;

/// The number of older rows that one read adds to the filter, which takes about a millisecond.
const ROWS_PER_STEP: usize = 2_048;

/// The filter for one generation of a shard's rows.
pub(crate) struct UserFilter {
    bits: Box<[AtomicU64]>,
    /// How many of [`TABLES`] are complete.
    complete: AtomicUsize,
    /// The next row to add from the first incomplete table.
    next_key: Mutex<Vec<u8>>,
}

impl Default for UserFilter {
    fn default() -> Self {
        let bits = (0..TABLES.len() * WORDS).map(|_| AtomicU64::new(0)).collect();
        Self { bits, complete: AtomicUsize::new(0), next_key: Mutex::default() }
    }
}

impl UserFilter {
    /// Adds the users of rows that are about to be written.
    pub(super) fn add(&self, changes: &[Change]) {
        for change in changes {
            if let Some(table) = index_of(change.table) {
                self.add_key(table, &change.key);
            }
        }
    }

    /// Whether the keys from `from` until `to` all belong to one user, who has no rows in the table.
    pub(super) fn rules_out(
        &self,
        (view, keyspace): (&dyn View, Keyspace),
        table: Table,
        (from, to): (&[u8], &[u8]),
    ) -> Result<bool, EngineError> {
        let (Some(table), Some(user)) = (index_of(table), user_of(from)) else { return Ok(false) };
        if user.checked_add(1).is_none_or(|next_user| to > &next_user.to_be_bytes()[..]) {
            return Ok(false);
        }
        if table >= self.complete.load(Ordering::Acquire) {
            self.add_older_rows(view, keyspace)?;
            return Ok(false);
        }
        let (word, bit) = self.position(table, user);
        Ok(word.load(Ordering::Acquire) & bit == 0)
    }

    /// Adds the next few rows, unless another reader is doing so.
    fn add_older_rows(&self, view: &dyn View, keyspace: Keyspace) -> Result<(), EngineError> {
        let Ok(mut next_key) = self.next_key.try_lock() else { return Ok(()) };
        let table = self.complete.load(Ordering::Acquire);
        let Some(number) = TABLES.get(table).map(|table| *table as u8) else { return Ok(()) };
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
        if let Some(user) = user_of(key) {
            let (word, bit) = self.position(table, user);
            word.fetch_or(bit, Ordering::Release);
        }
    }

    /// Some bytes of an id may name a shard, so all of them are hashed.
    fn position(&self, table: usize, user: u128) -> (&AtomicU64, u64) {
        let hash = (user as u64 ^ (user >> 64) as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
        (&self.bits[table * WORDS + (hash / 64) as usize % WORDS], 1 << (hash % 64))
    }
}

fn index_of(table: Table) -> Option<usize> {
    TABLES.iter().position(|filtered| *filtered == table)
}

fn user_of(key: &[u8]) -> Option<u128> {
    key.first_chunk().copied().map(u128::from_be_bytes)
}
