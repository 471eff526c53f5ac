//! The state of the shards: tables of byte keys and values.

pub(crate) mod directory;
pub(crate) mod former_replica;
pub(crate) mod pending_erasures;
pub(crate) mod tables;

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::bug::{self, Bug};
use hansard_domain::read::keeping;
use hansard_domain::{Change, Key, Rows, ShardId, Table};

use crate::engine::{EngineError, View, Visit};
use crate::error::StoreError;
use crate::log::Front;
use crate::mark::{AppliedMark, LogPosition};
use crate::seal::opened;
use directory::{Keyspace, PREFIX, row_key};
use tables::{ShardTables, Tables};

/// The rows of one shard. Clones share them.
#[derive(Clone)]
pub struct ShardRows {
    pub(crate) tables: Arc<Tables>,
    pub(crate) shard: Arc<ShardTables>,
    pub(crate) front: Arc<Front>,
}

impl ShardRows {
    /// Writes changes and the mark in one atomic batch. Readable on return, durable after a flush; until then the log
    /// brings them back.
    ///
    /// # Errors
    /// The engine failed (the fatal hook was called), or the shard was removed.
    ///
    /// # Panics
    /// If the mark goes back.
    pub fn commit(&self, changes: Vec<Change>, mark: AppliedMark) -> Result<(), StoreError> {
        self.commit_erasing(changes, mark, &[])
    }

    /// The same, of changes that erased something from these rows: that has to leave the disk, and the log up to here with it; see
    /// [`Store::begin_forgetting`](crate::Store::begin_forgetting).
    ///
    /// # Errors
    /// As for [`commit`](Self::commit).
    ///
    /// # Panics
    /// If the mark goes back.
    pub fn commit_erasing(
        &self,
        changes: Vec<Change>,
        mark: AppliedMark,
        erased: &[(Table, Key)],
    ) -> Result<(), StoreError> {
        self.tables.commit(&self.shard, &self.front, changes, mark, erased)
    }

    /// Up to where the log was applied.
    pub fn applied(&self) -> Option<AppliedMark> {
        self.shard.applied()
    }

    /// Up to where a crash keeps the rows: what the log may be purged to.
    pub fn durable(&self) -> Option<LogPosition> {
        self.shard.durable()
    }

    /// Bytes of the rows that were committed since the directory was opened, those of snapshots left out.
    pub fn written(&self) -> u64 {
        self.shard.written()
    }

    /// Makes everything committed so far, by all shards, durable. Blocks for as long as the disk takes.
    ///
    /// # Errors
    /// The engine failed; the fatal hook was called.
    pub fn flush(&self) -> Result<(), StoreError> {
        self.tables.flush()
    }

    /// Makes what was committed up to this position durable, unless it is. Blocks for as long as the disk takes.
    ///
    /// # Errors
    /// The engine failed; the fatal hook was called. Or the shard was removed, so that no flush covers it.
    pub fn flush_to(&self, position: LogPosition) -> Result<(), StoreError> {
        self.tables.flush_to(&self.shard, position)?;
        if self.shard.current().gone { Err(StoreError::ShardGone) } else { Ok(()) }
    }

    /// Whether something was erased from the rows of another generation that these still have.
    pub(crate) fn lack_erasures_of(&self, keyspace: Keyspace) -> Result<bool, StoreError> {
        let next = RowsView::of_keyspace(&self.tables, keyspace);
        Ok(keeping::erasures(self)? != keeping::erasures(&next)?)
    }

    /// The rows as they are now, whatever is committed later.
    ///
    /// # Errors
    /// The engine failed, or the shard was removed.
    pub fn view(&self) -> Result<RowsView, StoreError> {
        RowsView::new(Arc::clone(&self.tables), self.shard.id)
    }
}

/// A table's keys from `from` to `to`, as keys of the engine.
fn range(keyspace: Keyspace, table: Table, from: &[u8], to: &[u8]) -> (Vec<u8>, Vec<u8>) {
    (row_key(keyspace, table as u8, from), row_key(keyspace, table as u8, to))
}

/// Visits rows by keys of the engine, opened where they are sealed.
fn scan(
    tables: &Tables,
    view: &dyn View,
    keyspace: Keyspace,
    (from, to, reverse): (&[u8], &[u8], bool),
    visit: &mut Visit<'_>,
) -> Result<(), EngineError> {
    let Some(sealer) = &tables.sealer else { return view.scan(from, to, reverse, visit) };
    let mut failed = None;
    view.scan(from, to, reverse, &mut |key, row| match sealer.open_row(
        view,
        keyspace,
        (key[PREFIX - 1], &key[PREFIX..]),
        row,
    ) {
        Ok(opened) => visit(key, opened.as_deref().unwrap_or(row)),
        Err(error) => {
            failed = Some(error);
            false
        }
    })?;
    failed.map_or(Ok(()), Err)
}

/// A scan that failed has visited some of the rows: only its status tells.
fn whole(tables: &Tables, scanned: Result<(), EngineError>) -> Result<(), StoreError> {
    match scanned {
        Err(_) if bug::is(Bug::IteratorStatusIgnored) => Ok(()),
        scanned => scanned.map_err(|error| tables.failed(error)),
    }
}

impl Rows for ShardRows {
    type Error = StoreError;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let current = self.shard.current();
        if current.gone {
            return Err(StoreError::ShardGone);
        }
        let (keyspace, engine) = (current.row.keyspace, self.tables.engine.as_ref());
        let row = engine.get(&row_key(keyspace, table as u8, key));
        let row = row.and_then(|row| opened(self.tables.sealer.as_deref(), engine, keyspace, (table as u8, key), row));
        row.map_err(|error| self.tables.failed(error))
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        if table == Table::ContentKey {
            // Of no rule: whoever reads gets contents that are open.
            return Ok(());
        }
        let current = self.shard.current();
        if current.gone {
            return Err(StoreError::ShardGone);
        }
        let (keyspace, engine) = (current.row.keyspace, self.tables.engine.as_ref());
        let (from, to) = range(keyspace, table, from, to);
        let scanned =
            scan(&self.tables, engine, keyspace, (&from, &to, reverse), &mut |key, value| visit(&key[PREFIX..], value));
        whole(&self.tables, scanned)
    }
}

/// The rows of one shard at one moment.
pub struct RowsView {
    tables: Arc<Tables>,
    view: Box<dyn View>,
    keyspace: Keyspace,
    mark: Option<AppliedMark>,
}

impl RowsView {
    /// Keyspace and mark come from the same moment as the rows.
    fn new(tables: Arc<Tables>, shard: ShardId) -> Result<Self, StoreError> {
        let view = tables.engine.view();
        let listed = directory::find(view.as_ref(), shard)?.ok_or(StoreError::ShardGone)?;
        if listed.row.removed {
            return Err(StoreError::ShardGone);
        }
        Ok(Self { tables, view, keyspace: listed.row.keyspace, mark: listed.mark })
    }

    /// The rows of any generation as they are now.
    pub(crate) fn of_keyspace(tables: &Arc<Tables>, keyspace: Keyspace) -> Self {
        Self { tables: Arc::clone(tables), view: tables.engine.view(), keyspace, mark: None }
    }

    /// Up to where the log was applied then.
    pub fn applied(&self) -> Option<&AppliedMark> {
        self.mark.as_ref()
    }

    /// All rows from `(table, key)` on (included), in order, with the table's number.
    pub(crate) fn from(&self, start: &[u8], visit: &mut dyn FnMut(&[u8], &[u8]) -> bool) -> Result<(), StoreError> {
        let mut from = directory::keyspace_start(self.keyspace);
        from.extend_from_slice(start);
        let to = directory::keyspace_start(self.keyspace + 1);
        let scanned = scan(&self.tables, self.view.as_ref(), self.keyspace, (&from, &to, false), &mut |key, value| {
            // Whoever gets the rows has keys of its own.
            key[PREFIX - 1] == Table::ContentKey as u8 || visit(&key[PREFIX - 1..], value)
        });
        whole(&self.tables, scanned)
    }
}

impl Rows for RowsView {
    type Error = StoreError;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let (keyspace, view) = (self.keyspace, self.view.as_ref());
        let row = view.get(&row_key(keyspace, table as u8, key));
        let row = row.and_then(|row| opened(self.tables.sealer.as_deref(), view, keyspace, (table as u8, key), row));
        row.map_err(|error| self.tables.failed(error))
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        if table == Table::ContentKey {
            // Of no rule: whoever reads gets contents that are open.
            return Ok(());
        }
        let (from, to) = range(self.keyspace, table, from, to);
        let view = self.view.as_ref();
        let scanned = scan(&self.tables, view, self.keyspace, (&from, &to, reverse), &mut |key, value| {
            visit(&key[PREFIX..], value)
        });
        whole(&self.tables, scanned)
    }
}
