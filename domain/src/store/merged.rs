//! Local rows merged with archived pages. A read that reaches a page that is unavailable fails.

use std::cell::Cell;

use bytes::Bytes;

use crate::base::bug::{self, Bug};
use crate::store::dyn_rows::{DynRows, ReadFailed, Readable, Visit};
use crate::store::keys;
use crate::store::page_rows::{PageRows, PageSource};
use crate::store::pages::{Object, Page, PageId, PageKind};
use crate::store::rows::{Rows, Table, expect_intact};

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum MergeError<E> {
    #[error(transparent)]
    Store(E),
    /// The read has reached a page that is unavailable.
    #[error("the history of {0} is archived, and must be fetched first")]
    NeedsPage(PageId),
}

/// The rows of a shard as if nothing was archived. The local rows must not change while they are read.
pub struct Merged<'a, R> {
    local: &'a R,
    source: Option<&'a dyn PageSource>,
}

impl<'a, R: Rows> Merged<'a, R> {
    pub fn new(local: &'a R, source: &'a dyn PageSource) -> Self {
        Self { local, source: Some(source) }
    }

    /// Returns rows that fail whenever a read reaches a page.
    pub fn without_source(local: &'a R) -> Self {
        Self { local, source: None }
    }

    fn fetched(&self, page: &Page) -> Result<PageRows, MergeError<R::Error>> {
        let missing = || MergeError::NeedsPage(page.id);
        let source = self.source.ok_or_else(missing)?;
        let object = self.get_local(Table::Object, &page.object.0)?.ok_or_else(missing)?;
        let object = expect_intact(Object::decode(&page.object.0, &object), Table::Object);
        // Rows from before a recall and a change have the same id, but another hash.
        source.page(page, &object).filter(|rows| rows.hash() == page.hash).ok_or_else(missing)
    }

    /// Returns the first page that covers some of a table's keys in `from..to`, or the last one if `reverse`.
    fn next_page(&self, table: Table, from: &[u8], to: &[u8], reverse: bool) -> Result<Option<Page>, R::Error> {
        // Pages sort like the rows at their ends, so the page around `to` has a later key, in the same room.
        let (low, high) = (position(table, from), position(table, to));
        let end = keys::end_of(&high[..high.len().min(17)]);
        let find = |start: &[u8], end: &[u8], reverse| {
            let mut found = None;
            self.local.scan_local(Table::Page, start, end, reverse, &mut |key, value| {
                let page = expect_intact(Page::decode(key, value), Table::Page);
                let (first, after) = page.id.kind.range(table, page.first, page.id.last);
                found = (*first < *to && *after > *from).then_some(page);
                found.is_none() && !reverse && *first < *to
            })?;
            Ok(found)
        };
        if !reverse {
            return find(&low, &end, false);
        }
        find(&high, &end, false)?.map_or_else(|| find(&low, &high, true), |page| Ok(Some(page)))
    }
}

/// Returns the key in [`Table::Page`] that corresponds to a key of an archivable table, or to a prefix of one.
fn position(table: Table, key: &[u8]) -> Vec<u8> {
    let log = |kind| PageId { kind, last: 0 }.encode()[..17].to_vec();
    let mut position = match table {
        Table::Record => log(PageKind::Record),
        Table::Leaves => log(PageKind::Leaves),
        _ => vec![0],
    };
    position.extend(key.iter().take(25 - position.len()));
    position
}

impl<R: Rows> Rows for Merged<'_, R> {
    type Error = MergeError<R::Error>;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, Self::Error> {
        let row = self.get_local(table, key)?;
        if row.is_some() || !table.is_archivable() {
            return Ok(row);
        }
        let end = keys::after(key);
        let Some(page) = self.next_page(table, key, &end, false).map_err(MergeError::Store)? else { return Ok(None) };
        Ok(self.fetched(&page)?.range(table, key, &end).first().map(|(.., value)| value.clone()))
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), Self::Error> {
        if !table.is_archivable() {
            return self.scan_local(table, from, to, reverse, visit);
        }
        let (mut from, mut to) = (from.to_vec(), to.to_vec());
        while from < to {
            let Some(page) = self.next_page(table, &from, &to, reverse).map_err(MergeError::Store)? else {
                return self.scan_local(table, &from, &to, reverse, visit);
            };
            // The page is needed only if the visitor wants more than the local rows before it.
            let (first, after) = page.id.kind.range(table, page.first, page.id.last);
            let (low, high) = if reverse { (&after, &to) } else { (&from, &first) };
            let mut wants_more = true;
            if low < high {
                self.scan_local(table, low, high, reverse, &mut |key, value| {
                    wants_more = visit(key, value);
                    wants_more
                })?;
            }
            if !wants_more {
                break;
            }
            let fetched = match self.fetched(&page) {
                Err(_) if bug::is(Bug::MissingPageIsEmpty) => break,
                fetched => fetched?,
            };
            let mut rows = fetched.range(table, &from, &to).iter();
            while let Some((_, key, value)) = if reverse { rows.next_back() } else { rows.next() } {
                if !visit(key, value) {
                    return Ok(());
                }
            }
            if reverse { to = first } else { from = after }
        }
        Ok(())
    }

    fn get_local(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, Self::Error> {
        self.local.get_local(table, key).map_err(MergeError::Store)
    }

    fn scan_local(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), Self::Error> {
        self.local.scan_local(table, from, to, reverse, visit).map_err(MergeError::Store)
    }
}

/// Only the local rows, for a reader that accounts for the pages itself.
pub struct Local<'a, R>(pub &'a R);

impl<R: Rows> Rows for Local<'_, R> {
    type Error = R::Error;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, R::Error> {
        self.0.get_local(table, key)
    }

    fn scan(&self, table: Table, from: &[u8], to: &[u8], reverse: bool, visit: &mut Visit<'_>) -> Result<(), R::Error> {
        self.0.scan_local(table, from, to, reverse, visit)
    }
}

/// Lends rows to a state machine, and holds the page on which a read has failed.
pub(crate) struct PageTrap<'a> {
    rows: DynRows<'a>,
    missing: Cell<Option<PageId>>,
}

impl<'a> PageTrap<'a> {
    pub(crate) fn new(rows: DynRows<'a>) -> Self {
        Self { rows, missing: Cell::new(None) }
    }

    pub(crate) fn as_dyn(&self) -> DynRows<'_> {
        DynRows(self)
    }

    /// Returns the page that the failed read needed, or `None` if storage failed.
    pub(crate) fn take(&self) -> Option<PageId> {
        self.missing.take()
    }

    fn trap(&self, error: MergeError<ReadFailed>) -> ReadFailed {
        if let MergeError::NeedsPage(page) = error {
            self.missing.set(Some(page));
        }
        ReadFailed
    }
}

impl Readable for PageTrap<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, ReadFailed> {
        Merged::without_source(&self.rows).get(table, key).map_err(|error| self.trap(error))
    }

    fn scan(
        &self,
        table: Table,
        range: (&[u8], &[u8]),
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), ReadFailed> {
        Merged::without_source(&self.rows)
            .scan(table, range.0, range.1, reverse, visit)
            .map_err(|error| self.trap(error))
    }
}
