//! An in-memory view of the rows as they would be after applying the rest of the log, for inspection without writing.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;
use hansard_domain::{Change, Rows, Table};

/// Stored rows, with changes laid over them in memory.
pub(super) struct RowOverlay<R> {
    base: R,
    changed: BTreeMap<(Table, Vec<u8>), Option<Bytes>>,
}

impl<R> RowOverlay<R> {
    pub(super) fn new(base: R) -> Self {
        Self { base, changed: BTreeMap::new() }
    }

    pub(super) fn take(&mut self, changes: Vec<Change>) {
        self.changed.extend(changes.into_iter().map(|change| ((change.table, change.key.to_vec()), change.value)));
    }
}

/// These are only the local rows, as `apply` needs them. To read history, wrap them in `Merged`.
impl<R: Rows> Rows for RowOverlay<R> {
    type Error = R::Error;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, R::Error> {
        match self.changed.get(&(table, key.to_vec())) {
            Some(value) => Ok(value.clone()),
            None => self.base.get_local(table, key),
        }
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), R::Error> {
        if from >= to {
            return Ok(());
        }
        let range = (Bound::Included((table, from.to_vec())), Bound::Excluded((table, to.to_vec())));
        let mut range = self.changed.range(range);
        let mut next = || if reverse { range.next_back() } else { range.next() };
        let (mut changed, mut proceed) = (next(), true);
        let mut show = |key: &[u8], value: &Option<Bytes>| value.as_ref().is_none_or(|value| visit(key, value));
        self.base.scan_local(table, from, to, reverse, &mut |key, value| {
            while let Some(((_, own), changed_to)) =
                changed.filter(|((_, own), _)| (&own[..] < key) != reverse || own == key)
            {
                changed = next();
                proceed = show(own, changed_to);
                if own == key || !proceed {
                    return proceed;
                }
            }
            proceed = show(key, &Some(Bytes::copy_from_slice(value)));
            proceed
        })?;
        while let Some(((_, own), changed_to)) = changed.filter(|_| proceed) {
            changed = next();
            proceed = show(own, changed_to);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::{Key, MemRows};

    use super::*;

    type Visit<'visit> = dyn FnMut(&[u8], &[u8]) -> bool + 'visit;

    #[test]
    fn overlay_scan_merges_changes_with_stored_rows_in_both_directions() {
        let change = |key: u8, value: Option<&'static [u8]>| Change {
            table: Table::Room,
            key: Key::new(&[key]),
            value: value.map(Bytes::from_static),
        };
        let mut base = MemRows::default();
        base.commit(&[2, 4, 6, 8].map(|key| change(key, Some(b"old"))));
        let mut ahead = RowOverlay::new(base.clone());
        let changes = vec![change(1, Some(b"new")), change(4, None), change(5, Some(b"new")), change(8, Some(b"new"))];
        base.commit(&changes);
        ahead.take(changes);
        for reverse in [false, true] {
            for limit in 1..8 {
                let all = |rows: &dyn Fn(&mut Visit<'_>)| {
                    let mut seen = Vec::new();
                    rows(&mut |key, value| {
                        seen.push((key.to_vec(), value.to_vec()));
                        seen.len() < limit
                    });
                    seen
                };
                let wanted = all(&|visit| base.scan(Table::Room, &[1], &[9], reverse, visit).unwrap());
                assert_eq!(all(&|visit| ahead.scan(Table::Room, &[1], &[9], reverse, visit).unwrap()), wanted);
            }
        }
        assert_eq!([4, 5, 6].map(|key| ahead.get(Table::Room, &[key]).unwrap().is_some()), [false, true, true]);
    }
}
