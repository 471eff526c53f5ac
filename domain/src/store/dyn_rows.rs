//! [`Rows`] behind a trait object, with one opaque error. The state machines take these, so that they are compiled
//! once, here, instead of in each crate that implements [`Rows`].

use std::cell::OnceCell;

use bytes::Bytes;

use crate::store::rows::{Rows, Table};

/// A read failed. The actual error is held by the [`ErrorTrap`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("cannot read from storage")]
pub(crate) struct ReadFailed;

/// Lends the local rows to a state machine, and holds the first error that a read returns.
pub(crate) struct ErrorTrap<'a, R: Rows> {
    rows: &'a R,
    error: OnceCell<R::Error>,
}

impl<'a, R: Rows> ErrorTrap<'a, R> {
    pub(crate) fn new(rows: &'a R) -> Self {
        Self { rows, error: OnceCell::new() }
    }

    /// Turns a [`ReadFailed`] back into the error that caused it.
    pub(crate) fn release<T>(self, result: Result<T, ReadFailed>) -> Result<T, R::Error> {
        result.map_err(|ReadFailed| self.error.into_inner().expect("a failed read stores its error"))
    }

    fn trap<T>(&self, result: Result<T, R::Error>) -> Result<T, ReadFailed> {
        result.map_err(|error| {
            // Keep the first error. Nothing is read after it.
            let _ = self.error.set(error);
            ReadFailed
        })
    }
}

/// [`Rows`] without its error type, so that it can be a trait object.
pub(super) trait Readable {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, ReadFailed>;
    fn scan(&self, table: Table, range: (&[u8], &[u8]), reverse: bool, visit: &mut Visit<'_>)
    -> Result<(), ReadFailed>;
}

pub(crate) type Visit<'a> = dyn FnMut(&[u8], &[u8]) -> bool + 'a;

impl<R: Rows> Readable for ErrorTrap<'_, R> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, ReadFailed> {
        self.trap(self.rows.get_local(table, key))
    }

    fn scan(
        &self,
        table: Table,
        range: (&[u8], &[u8]),
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), ReadFailed> {
        self.trap(self.rows.scan_local(table, range.0, range.1, reverse, visit))
    }
}

/// Rows of any type, whose errors appear as [`ReadFailed`].
#[derive(Clone, Copy)]
pub(crate) struct DynRows<'a>(pub(super) &'a dyn Readable);

impl<'a> DynRows<'a> {
    pub(crate) fn new<R: Rows>(guard: &'a ErrorTrap<'a, R>) -> Self {
        Self(guard)
    }
}

impl Rows for DynRows<'_> {
    type Error = ReadFailed;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, ReadFailed> {
        self.0.get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), ReadFailed> {
        self.0.scan(table, (from, to), reverse, visit)
    }
}
