//! The state of the shards: tables of byte keys and values.

pub(crate) mod archived;
pub(crate) mod directory;
pub(crate) mod former_replica;
pub(crate) mod pending_erasures;
pub(crate) mod row_cache;
pub(crate) mod tables;
mod user_filter;
mod verify;

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::archive::{PageId, PageSource};
use hansard_domain::bug::{self, Bug};
use hansard_domain::read::retention;
use hansard_domain::{Change, Key, Rows, ShardId, Table};

use crate::encryption::decrypt_value;
use crate::engine::{EngineError, View, Visit};
use crate::error::StoreError;
use crate::log::Front;
use crate::mark::{AppliedMark, LogPosition};
use crate::stats::Stats;
use archived::{Source, merged};
use directory::{Keyspace, PREFIX, row_key};
use tables::{CurrentGeneration, ShardTables, Tables};

/// A handle to the rows of one shard. Clones refer to the same rows.
#[derive(Clone)]
pub struct ShardRows {
    pub(crate) tables: Arc<Tables>,
    pub(crate) shard: Arc<ShardTables>,
    pub(crate) front: Arc<Front>,
    /// Whether a failed read is only counted, instead of being fatal.
    pub(crate) is_reader: bool,
    pub(crate) source: Source,
}

impl ShardRows {
    /// Returns a handle whose failed reads mark the store as [damaged](crate::Store::is_damaged) instead of calling the
    /// fatal hook. Use it for requests that another replica can serve: their retries would otherwise end one node after
    /// another.
    #[must_use]
    pub fn for_reader(self) -> Self {
        Self { is_reader: true, ..self }
    }

    /// Returns a handle that reads archived rows from `source`. Without one, they fail with [`StoreError::NeedsPage`].
    #[must_use]
    pub fn with_pages(self, source: Arc<dyn PageSource>) -> Self {
        Self { source: Some(source), ..self }
    }

    /// Writes the changes and the applied mark in one atomic batch. They are readable on return and durable after a
    /// flush. Until then, replaying the log restores them after a crash.
    ///
    /// # Errors
    /// Fails if the shard was removed, or if the engine fails, which calls the fatal hook.
    ///
    /// # Panics
    /// If the mark's index decreases.
    pub fn commit(&self, changes: Vec<Change>, mark: AppliedMark) -> Result<(), StoreError> {
        self.commit_erasing(changes, mark, &[])
    }

    /// Like [`commit`](Self::commit), for changes that erase data from the rows in `erased`. Also records that the old
    /// values, and the log up to this point, need a scrub; see [`Store::begin_scrub`](crate::Store::begin_scrub).
    pub fn commit_erasing(
        &self,
        changes: Vec<Change>,
        mark: AppliedMark,
        erased: &[(Table, Key)],
    ) -> Result<(), StoreError> {
        self.tables.commit(&self.shard, &self.front, changes, mark, erased)
    }

    /// Returns the last log entry applied to the rows.
    pub fn applied(&self) -> Option<AppliedMark> {
        self.shard.applied()
    }

    /// Returns the position up to which the rows survive a crash. The log may be purged up to there.
    pub fn durable(&self) -> Option<LogPosition> {
        self.shard.durable()
    }

    /// Returns the bytes of rows committed since the store was opened, excluding snapshots.
    pub fn written(&self) -> u64 {
        self.shard.written()
    }

    /// Makes all commits of all shards durable. Blocks until the disk has finished.
    ///
    /// # Errors
    /// Fails if the engine fails, after calling the fatal hook.
    pub fn flush(&self) -> Result<(), StoreError> {
        self.tables.flush()
    }

    /// Makes the commits up to `position` durable, unless they already are. Blocks until the disk has finished.
    ///
    /// # Errors
    /// Fails if the engine fails, after calling the fatal hook. Also fails if the shard was removed, since no flush
    /// covers it.
    pub fn flush_to(&self, position: LogPosition) -> Result<(), StoreError> {
        self.tables.flush_to(&self.shard, position)?;
        if self.shard.current().removed { Err(StoreError::ShardGone) } else { Ok(()) }
    }

    /// Returns whether the generation in `keyspace` has erasures that these rows lack.
    pub(crate) fn lack_erasures_of(&self, keyspace: Keyspace) -> Result<bool, StoreError> {
        let next = RowsView::of_keyspace(&self.tables, keyspace);
        Ok(retention::erasures(self)? != retention::erasures(&next)?)
    }

    /// Returns a point-in-time view of the rows, which later commits do not change.
    ///
    /// # Errors
    /// Fails if the engine fails or the shard was removed.
    pub fn view(&self) -> Result<RowsView, StoreError> {
        Ok(RowsView {
            source: self.source.clone(),
            ..RowsView::new(Arc::clone(&self.tables), self.shard.id, self.is_reader)?
        })
    }
}

fn range(keyspace: Keyspace, table: Table, from: &[u8], to: &[u8]) -> (Vec<u8>, Vec<u8>) {
    (row_key(keyspace, table as u8, from), row_key(keyspace, table as u8, to))
}

/// Scans a range of engine keys, decrypting the rows that are encrypted.
fn scan(
    tables: &Tables,
    view: &dyn View,
    keyspace: Keyspace,
    (from, to, reverse): (&[u8], &[u8], bool),
    visit: &mut Visit<'_>,
) -> Result<(), EngineError> {
    let visit = &mut |key: &[u8], row: &[u8]| {
        tables.count_read(key, Some(row));
        visit(key, row)
    };
    let Some(encryptor) = &tables.encryptor else { return view.scan(from, to, reverse, visit) };
    let mut failed = None;
    view.scan(from, to, reverse, &mut |key, row| match encryptor.decrypt_row(
        view,
        keyspace,
        (key[PREFIX - 1], &key[PREFIX..]),
        row,
    ) {
        Ok(decrypted) => visit(key, decrypted.as_deref().unwrap_or(row)),
        Err(error) => {
            failed = Some(error);
            false
        }
    })?;
    failed.map_or(Ok(()), Err)
}

/// Reports a failed scan. The scan has visited only some of the rows, and the visitor cannot detect that.
fn check_scan(tables: &Tables, scanned: Result<(), EngineError>, is_reader: bool) -> Result<(), StoreError> {
    match scanned {
        Err(_) if bug::is(Bug::IteratorStatusIgnored) => Ok(()),
        scanned => scanned.map_err(|error| tables.read_failed(error, is_reader)),
    }
}

impl ShardRows {
    /// Applying entries does not use the filter, so that all replicas read the same rows in the same way.
    fn is_ruled_out(
        &self,
        current: &CurrentGeneration,
        table: Table,
        keys: (&[u8], Option<&[u8]>),
    ) -> Result<bool, StoreError> {
        if !self.is_reader {
            return Ok(false);
        }
        let is_empty = current.users.rules_out((self.tables.engine.as_ref(), current.row.keyspace), table, keys);
        is_empty.map_err(|error| self.tables.read_failed(error, true))
    }

    /// Reads a row as it is now. The caller reports a failure.
    fn get_live(&self, current: &CurrentGeneration, table: Table, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        let (keyspace, engine) = (current.row.keyspace, self.tables.engine.as_ref());
        let stored_key = row_key(keyspace, table as u8, key);
        let read = || engine.get(&stored_key).inspect(|row| self.tables.count_read(key, row.as_deref()));
        // Applying entries has its own cache, and would only displace the rows of readers.
        let row = if self.is_reader { self.tables.rows.get(&stored_key, read) } else { read() };
        decrypt_value(self.tables.encryptor.as_deref(), engine, keyspace, (table as u8, key), row?)
    }

    /// Reads a row, from its page if it is archived and `merges` is set.
    fn get_row(&self, table: Table, key: &[u8], merges: bool) -> Result<Option<Bytes>, StoreError> {
        let current = self.shard.current();
        if current.removed {
            return Err(StoreError::ShardGone);
        }
        if self.is_ruled_out(&current, table, (key, None))? {
            return Ok(None);
        }
        let row = self.get_live(&current, table, key);
        // The row, or the salts that decrypt it, may have been archived at any moment until now.
        if !matches!(row, Ok(Some(_))) && table.is_archivable() && self.has_pages(&current)? {
            let view = self.view_of(&current);
            drop(current);
            return if merges { view.get(table, key) } else { view.get_local(table, key) };
        }
        row.map_err(|error| self.tables.read_failed(error, self.is_reader))
    }

    /// Scans rows, including the archived ones if `merges` is set.
    fn scan_rows(
        &self,
        table: Table,
        (from, to, reverse): (&[u8], &[u8], bool),
        merges: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), StoreError> {
        if table == Table::ContentKey {
            // The table of salts is internal to encryption. Readers get decrypted content instead.
            return Ok(());
        }
        let current = self.shard.current();
        if current.removed {
            return Err(StoreError::ShardGone);
        }
        let (keyspace, engine) = (current.row.keyspace, self.tables.engine.as_ref());
        if self.is_ruled_out(&current, table, (from, Some(to)))? {
            return Ok(());
        }
        if table == Table::Page && !self.has_pages(&current)? {
            return Ok(());
        }
        Stats::add(&self.tables.stats().state_scans, 1);
        if table.is_archivable() && self.has_pages(&current)? {
            // Rows and pages must be read at the same moment, and no lock may be held while a page is fetched.
            let view = self.view_of(&current);
            drop(current);
            let scan = if merges { RowsView::scan } else { RowsView::scan_local };
            return scan(&view, table, from, to, reverse, visit);
        }
        let (from, to) = range(keyspace, table, from, to);
        let scanned =
            scan(&self.tables, engine, keyspace, (&from, &to, reverse), &mut |key, value| visit(&key[PREFIX..], value));
        if table.is_archivable() && self.has_pages(&current)? {
            // The shard's first page was archived during the scan, which may have missed its rows.
            return Err(StoreError::NeedsPage(PageId::NONE));
        }
        check_scan(&self.tables, scanned, self.is_reader)
    }

    fn has_pages(&self, current: &CurrentGeneration) -> Result<bool, StoreError> {
        let has_pages = current.pages.is_set(self.tables.engine.as_ref(), current.row.keyspace);
        has_pages.map_err(|error| self.tables.read_failed(error, self.is_reader))
    }

    fn view_of(&self, current: &CurrentGeneration) -> RowsView {
        let view = RowsView::of_keyspace(&self.tables, current.row.keyspace);
        RowsView { is_reader: self.is_reader, source: self.source.clone(), ..view }
    }
}

impl Rows for ShardRows {
    type Error = StoreError;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.get_row(table, key, true)
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), StoreError> {
        self.scan_rows(table, (from, to, reverse), true, visit)
    }

    fn get_local(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        self.get_row(table, key, false)
    }

    fn scan_local(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), StoreError> {
        self.scan_rows(table, (from, to, reverse), false, visit)
    }
}

/// A point-in-time view of one shard's rows.
pub struct RowsView {
    /// Keeps the engine open, so it must be dropped before `tables`, which keeps the directory locked.
    view: Box<dyn View>,
    tables: Arc<Tables>,
    keyspace: Keyspace,
    mark: Option<AppliedMark>,
    is_reader: bool,
    source: Source,
}

impl RowsView {
    /// Reads the keyspace and the applied mark from the same view as the rows.
    fn new(tables: Arc<Tables>, shard: ShardId, is_reader: bool) -> Result<Self, StoreError> {
        let view = tables.engine.view();
        let listed = directory::find(view.as_ref(), shard)?.ok_or(StoreError::ShardGone)?;
        if listed.row.removed {
            return Err(StoreError::ShardGone);
        }
        Ok(Self { tables, view, keyspace: listed.row.keyspace, mark: listed.mark, is_reader, source: None })
    }

    /// Returns a view of the current rows in any keyspace.
    pub(crate) fn of_keyspace(tables: &Arc<Tables>, keyspace: Keyspace) -> Self {
        Self {
            tables: Arc::clone(tables),
            view: tables.engine.view(),
            keyspace,
            mark: None,
            is_reader: false,
            source: None,
        }
    }

    /// Like [`ShardRows::with_pages`].
    #[must_use]
    pub fn with_pages(self, source: Arc<dyn PageSource>) -> Self {
        Self { source: Some(source), ..self }
    }

    /// Returns the last log entry that was applied when the view was created.
    pub fn applied(&self) -> Option<&AppliedMark> {
        self.mark.as_ref()
    }

    /// Visits all rows from the table-prefixed key `start` (inclusive), in order. The visited keys are table-prefixed
    /// too.
    pub(crate) fn scan_from(
        &self,
        start: &[u8],
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        let mut from = directory::keyspace_start(self.keyspace);
        from.extend_from_slice(start);
        let to = directory::keyspace_start(self.keyspace + 1);
        let scanned = scan(&self.tables, self.view.as_ref(), self.keyspace, (&from, &to, false), &mut |key, value| {
            // Skip the table of salts, because the receiver encrypts the rows with its own keys.
            key[PREFIX - 1] == Table::ContentKey as u8 || visit(&key[PREFIX - 1..], value)
        });
        check_scan(&self.tables, scanned, self.is_reader)
    }
}

impl Rows for RowsView {
    type Error = StoreError;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        Ok(merged(self, &self.source).get(table, key)?)
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), StoreError> {
        Ok(merged(self, &self.source).scan(table, from, to, reverse, visit)?)
    }

    fn get_local(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let (keyspace, view) = (self.keyspace, self.view.as_ref());
        let row =
            view.get(&row_key(keyspace, table as u8, key)).inspect(|row| self.tables.count_read(key, row.as_deref()));
        let row = row
            .and_then(|row| decrypt_value(self.tables.encryptor.as_deref(), view, keyspace, (table as u8, key), row));
        row.map_err(|error| self.tables.read_failed(error, self.is_reader))
    }

    fn scan_local(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        if table == Table::ContentKey {
            // The table of salts is internal to encryption. Readers get decrypted content instead.
            return Ok(());
        }
        let (from, to) = range(self.keyspace, table, from, to);
        let view = self.view.as_ref();
        let scanned = scan(&self.tables, view, self.keyspace, (&from, &to, reverse), &mut |key, value| {
            visit(&key[PREFIX..], value)
        });
        check_scan(&self.tables, scanned, self.is_reader)
    }
}
