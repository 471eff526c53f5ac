//! Rows that count what is read from them.

use std::cell::Cell;

use bytes::Bytes;

use crate::store::rows::{MemRows, Rows, Table};

pub(crate) struct CountedRows<'a> {
    rows: &'a MemRows,
    /// An index that appears to be incomplete.
    hidden: Option<Table>,
    /// Lookups, scans and scanned rows.
    pub(crate) reads: Cell<usize>,
    pub(crate) bytes: Cell<usize>,
}

impl<'a> CountedRows<'a> {
    pub(crate) fn new(rows: &'a MemRows, hidden: Option<Table>) -> Self {
        Self { rows, hidden, reads: Cell::new(0), bytes: Cell::new(0) }
    }

    fn count(&self, bytes: usize) {
        self.reads.set(self.reads.get() + 1);
        self.bytes.set(self.bytes.get() + bytes);
    }
}

impl Rows for CountedRows<'_> {
    type Error = !;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, !> {
        let row = self.rows.get(table, key)?.filter(|_| self.hidden != Some(table));
        self.count(key.len() + row.as_ref().map_or(0, Bytes::len));
        Ok(row)
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), !> {
        self.count(0);
        self.rows.scan(table, from, to, reverse, &mut |key, row| {
            self.count(key.len() + row.len());
            visit(key, row)
        })
    }
}
