//! Rows with uncommitted changes laid over them. Some batches must see exactly the rows that earlier batches wrote, on
//! every replica, whichever batches that replica commits together.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;

use crate::store::dyn_rows::{DynRows, ReadFailed, Visit};
use crate::store::rows::{Change, Key, Rows, Table};

/// Committed rows, and uncommitted changes that take precedence over them.
pub(crate) struct Overlay<'a> {
    rows: DynRows<'a>,
    changes: BTreeMap<(Table, Vec<u8>), Option<Bytes>>,
}

impl<'a> Overlay<'a> {
    pub(crate) fn new(rows: DynRows<'a>) -> Self {
        Self { rows, changes: BTreeMap::new() }
    }

    pub(crate) fn as_dyn(&self) -> DynRows<'_> {
        DynRows(self)
    }

    pub(crate) fn add(&mut self, changes: Vec<Change>) {
        self.changes.extend(changes.into_iter().map(|Change { table, key, value }| ((table, key.to_vec()), value)));
    }

    /// Writes a row, or deletes it if `value` is `None`.
    pub(crate) fn put(&mut self, table: Table, key: &[u8], value: Option<Bytes>) {
        self.changes.insert((table, key.to_vec()), value);
    }

    /// Returns the accumulated changes, one per row.
    pub(crate) fn finish(self) -> Vec<Change> {
        let change = |((table, key), value): ((Table, Vec<u8>), _)| Change { table, key: Key::new(&key), value };
        self.changes.into_iter().map(change).collect()
    }
}

impl Rows for Overlay<'_> {
    type Error = ReadFailed;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, ReadFailed> {
        match self.changes.get(&(table, key.to_vec())) {
            Some(value) => Ok(value.clone()),
            None => self.rows.get(table, key),
        }
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), ReadFailed> {
        if from >= to {
            return Ok(());
        }
        let range = (Bound::Included((table, from.to_vec())), Bound::Excluded((table, to.to_vec())));
        let mut changed: Vec<_> = self.changes.range(range).map(|((_, key), value)| (key, value)).collect();
        if !reverse {
            changed.reverse();
        }
        let mut wants_more = true;
        self.rows.scan(table, from, to, reverse, &mut |key, value| {
            let comes_first = |other: &[u8]| if reverse { other > key } else { other < key };
            while let Some((other, value)) = changed.pop_if(|(other, _)| comes_first(other)) {
                wants_more = value.as_ref().is_none_or(|value| visit(other, value));
                if !wants_more {
                    return false;
                }
            }
            wants_more = match changed.pop_if(|(other, _)| **other == key) {
                Some((_, value)) => value.as_ref().is_none_or(|value| visit(key, value)),
                None => visit(key, value),
            };
            wants_more
        })?;
        while let Some((key, value)) = changed.pop().filter(|_| wants_more) {
            wants_more = value.as_ref().is_none_or(|value| visit(key, value));
        }
        Ok(())
    }
}

impl super::dyn_rows::Readable for Overlay<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, ReadFailed> {
        Rows::get(self, table, key)
    }

    fn scan(
        &self,
        table: Table,
        range: (&[u8], &[u8]),
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), ReadFailed> {
        Rows::scan(self, table, range.0, range.1, reverse, visit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::dyn_rows::ErrorTrap;
    use crate::store::rows::MemRows;

    fn change(key: u8, value: Option<u8>) -> Change {
        Change { table: Table::Dedup, key: Key::new(&[key]), value: value.map(|value| vec![value].into()) }
    }

    /// Scans keys 2 to 8, and returns up to `count` of them with their values.
    fn scanned(rows: &impl Rows, reverse: bool, count: usize) -> Vec<(u8, u8)> {
        let mut found = Vec::new();
        let scanned = rows.scan(Table::Dedup, &[2], &[9], reverse, &mut |key, value| {
            found.push((key[0], value[0]));
            found.len() < count
        });
        assert!(scanned.is_ok());
        found
    }

    #[test]
    fn overlay_reads_match_committed_rows() {
        let mut rows = MemRows::default();
        rows.commit(&[1, 3, 4, 6, 8, 9].map(|key| change(key, Some(0))));
        let changes =
            vec![change(2, Some(1)), change(4, None), change(5, Some(1)), change(6, Some(1)), change(7, None)];
        let guard = ErrorTrap::new(&rows);
        let mut overlay = Overlay::new(DynRows::new(&guard));
        overlay.add(vec![change(5, Some(7)), change(8, None), change(8, Some(0))]);
        overlay.add(changes.clone());
        let mut committed = rows.clone();
        committed.commit(&changes);
        for (reverse, count) in [(false, 99), (true, 99), (false, 1), (true, 1), (false, 3), (true, 3)] {
            assert_eq!(scanned(&overlay, reverse, count), scanned(&committed, reverse, count), "{reverse} {count}");
        }
        for key in 0..10 {
            assert_eq!(overlay.get(Table::Dedup, &[key]).ok(), committed.get(Table::Dedup, &[key]).ok(), "{key}");
        }
    }
}
