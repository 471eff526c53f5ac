//! What the state needs for archived history: reads that notice pages, and the removal of archived rows (ADR 67).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use hansard_domain::archive::{Merged, PageSource};
use hansard_domain::{Change, Rows, Table};

use super::directory::{Keyspace, row_key};
use super::tables::Tables;
use crate::engine::{EngineError, View, WriteOp};
use crate::error::StoreError;

/// Where a handle gets archived pages, if anywhere.
pub(crate) type Source = Option<Arc<dyn PageSource>>;

/// Merges rows that do not change with their pages.
pub(crate) fn merged<'a, R: Rows>(rows: &'a R, source: &'a Source) -> Merged<'a, R> {
    match source {
        Some(source) => Merged::new(rows, source.as_ref()),
        None => Merged::without_source(rows),
    }
}

/// Tells whether one generation of a shard's rows may have pages, so that the other shards never look for them.
#[derive(Default)]
pub(crate) struct PageFlag {
    is_set: AtomicBool,
    /// Whether the rows that were stored before the flag was created have been checked.
    is_known: AtomicBool,
}

impl PageFlag {
    /// Call this before a page is written.
    pub(super) fn set(&self) {
        self.is_set.store(true, Ordering::SeqCst);
    }

    pub(super) fn is_set(&self, view: &dyn View, keyspace: Keyspace) -> Result<bool, EngineError> {
        if !self.is_known.load(Ordering::SeqCst) {
            let (from, to) = (row_key(keyspace, Table::Page as u8, &[]), row_key(keyspace, Table::Page as u8 + 1, &[]));
            view.scan(&from, &to, false, &mut |_, _| {
                self.set();
                false
            })?;
            self.is_known.store(true, Ordering::SeqCst);
        }
        Ok(self.is_set.load(Ordering::SeqCst))
    }
}

impl Tables {
    /// Tells the engine about the rows that a commit archives, and returns the deletions of their salts.
    pub(super) fn prepare_deletions(&self, keyspace: Keyspace, changes: &[Change]) -> Result<Vec<WriteOp>, StoreError> {
        let archived = changes.iter().filter(|change| change.table.is_archivable() && change.value.is_none()).count();
        // These tables have nearly all of the archived bytes. `Record` and `Dedup` lie between the first two.
        for (first, last) in [(Table::Event, Table::Leaves), (Table::ContentKey, Table::ContentKey)] {
            let range = (row_key(keyspace, first as u8, &[]).into(), row_key(keyspace, last as u8 + 1, &[]).into());
            self.engine.note_deletions(range, archived);
        }
        let mut deletions = Vec::new();
        if self.encryptor.is_none() {
            return Ok(deletions);
        }
        for change in changes.iter().filter(|change| change.table == Table::Event && change.value.is_none()) {
            let from = row_key(keyspace, Table::ContentKey as u8, &change.key);
            let scanned = self.engine.scan(&from, &[&from[..], &[0xff, 0]].concat(), false, &mut |key, _| {
                deletions.push(WriteOp::Delete(Bytes::copy_from_slice(key)));
                true
            });
            scanned.map_err(|error| self.failed(error))?;
        }
        Ok(deletions)
    }
}
