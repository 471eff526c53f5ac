//! Collects the row changes of one commit. Most values are short, so they share one buffer.

use std::collections::HashMap;
use std::ops::Range;

use bytes::Bytes;

use crate::store::rows::{Change, Key, MAX_KEY_BYTES, Table};

/// The capacity, in rooms or owners, that the lists of pending blocks retain between commits.
pub(crate) const RETAINED_CAPACITY: usize = 1_024;

/// A key padded with zeros. This is unambiguous, because all keys of a table have the same length.
type IndexKey = (Table, [u8; MAX_KEY_BYTES]);

#[derive(Default)]
pub(crate) struct Changes {
    rows: Vec<(Table, Key, Value)>,
    short: Vec<u8>,
    /// The positions of the rows that may be read or changed again.
    index: HashMap<IndexKey, usize>,
}

enum Value {
    None,
    Short(Range<usize>),
    Long(Vec<u8>),
}

/// Size estimates for a commit, as (per command, fixed overhead). They assume short messages, and are rounded up.
const BYTES: (usize, usize) = (448, 4 * 1_024);
const ROWS: (usize, usize) = (2, 8);
const MAX_PREALLOCATED_BYTES: usize = 512 * 1_024;

impl Changes {
    pub(crate) fn with_capacity(commands: usize) -> Self {
        let bytes = (BYTES.0 * commands + BYTES.1).min(MAX_PREALLOCATED_BYTES);
        let rows = (ROWS.0 * commands + ROWS.1).min(MAX_PREALLOCATED_BYTES / BYTES.0);
        Self { rows: Vec::with_capacity(rows), short: Vec::with_capacity(bytes), index: HashMap::new() }
    }

    /// Writes a row whose key is new, and which will not be read before the commit.
    pub(crate) fn put_new(&mut self, table: Table, key: &[u8], write: impl FnOnce(&mut Vec<u8>)) {
        let start = self.short.len();
        write(&mut self.short);
        self.rows.push((table, Key::new(key), Value::Short(start..self.short.len())));
    }

    /// Like [`Self::put_new`], but takes an existing value without copying it.
    pub(crate) fn put_long(&mut self, table: Table, key: &[u8], value: Vec<u8>) {
        self.rows.push((table, Key::new(key), Value::Long(value)));
    }

    /// Writes a row, or deletes it if `value` is `None`. The last write wins.
    pub(crate) fn put(&mut self, table: Table, key: &[u8], value: Option<Vec<u8>>) {
        let value = value.map_or(Value::None, Value::Long);
        let at = *self.index.entry(index_key(table, key)).or_insert(self.rows.len());
        match self.rows.get_mut(at) {
            Some(row) => row.2 = value,
            None => self.rows.push((table, Key::new(key), value)),
        }
    }

    /// Makes a row that [`Changes::put_new`] wrote readable and changeable again.
    pub(crate) fn reopen(&mut self, table: Table, key: &[u8]) {
        if let Some(at) = self.rows.iter().position(|(of, found, _)| *of == table && **found == *key) {
            self.index.insert(index_key(table, key), at);
        }
    }

    /// Returns the value that [`Changes::put`] wrote. `Some(None)` means that the row was deleted.
    pub(crate) fn get(&self, table: Table, key: &[u8]) -> Option<Option<Bytes>> {
        let at = *self.index.get(&index_key(table, key))?;
        Some(match &self.rows[at].2 {
            Value::None => None,
            Value::Short(range) => Some(Bytes::copy_from_slice(&self.short[range.clone()])),
            Value::Long(value) => Some(Bytes::copy_from_slice(value)),
        })
    }

    /// Returns the keys of a table's changed rows, unordered.
    pub(crate) fn keys(&self, table: Table) -> impl Iterator<Item = &[u8]> {
        self.rows.iter().filter(move |(of, ..)| *of == table).map(|(_, key, _)| &**key)
    }

    /// Returns the changes, one per row.
    pub(crate) fn finish(self) -> Vec<Change> {
        let short = Bytes::from(self.short);
        let change = |(table, key, value)| {
            let value = match value {
                Value::None => None,
                Value::Short(range) => Some(short.slice(range)),
                Value::Long(value) => Some(Bytes::from(value)),
            };
            Change { table, key, value }
        };
        self.rows.into_iter().map(change).collect()
    }
}

/// Inserts a pending block into a list sorted by `last`, replacing a block with the same key. Nearly all blocks go to
/// the end, so that case needs no search.
#[inline]
pub(crate) fn put_block<B, K: Ord>(blocks: &mut Vec<B>, block: B, last: impl Fn(&B) -> K) {
    match blocks.last() {
        Some(highest) if last(highest) >= last(&block) => match blocks.binary_search_by_key(&last(&block), &last) {
            Ok(at) => blocks[at] = block,
            Err(at) => blocks.insert(at, block),
        },
        _ => blocks.push(block),
    }
}

fn index_key(table: Table, key: &[u8]) -> IndexKey {
    let mut padded = [0; MAX_KEY_BYTES];
    padded[..key.len()].copy_from_slice(key);
    (table, padded)
}
