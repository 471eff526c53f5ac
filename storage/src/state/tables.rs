//! The tables of all shards on one engine. A shard's rows live in one keyspace, called its current generation, which an
//! installed snapshot replaces. This module also tracks applied marks and flushes.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use bytes::Bytes;
use hansard_domain::{Change, Key, ShardId, Table};
use hansard_failpoint::{self as failpoint, Point};

use super::archived::PageFlag;
use super::directory::{self, Keyspace, ListedShard, ShardRow};
use super::former_replica::FormerReplica;
use super::pending_erasures::PendingErasures;
use super::row_cache::RowCache;
use super::user_filter::UserFilter;
use crate::disk::DiskLock;
use crate::encryption::Encryptor;
use crate::engine::{Engine, EngineError, WriteBatch, WriteOp};
use crate::error::StoreError;
use crate::locked;
use crate::log::Front;
use crate::mark::{AppliedMark, LogPosition};
use crate::options::FatalHook;
use crate::snapshot::partial::PartialRow;
use crate::stats::Stats;

/// A shard's current generation of rows.
pub(crate) struct CurrentGeneration {
    pub(crate) row: ShardRow,
    pub(crate) removed: bool,
    pub(super) users: UserFilter,
    pub(super) pages: PageFlag,
}

pub(crate) struct ShardTables {
    pub(crate) id: ShardId,
    /// Read-locked while rows are read, so that a generation is not dropped under a reader. Only a switch to a new
    /// generation or a removal takes the write lock, which waits for current readers and blocks new ones.
    current: RwLock<CurrentGeneration>,
    /// Separate from `current`, so that a commit never waits for a reader. Set after the commit's rows are written.
    applied: Mutex<Option<AppliedMark>>,
    durable: Mutex<Option<LogPosition>>,
    /// Held by commits and by the switch to a new generation.
    writing: Mutex<()>,
    pub(crate) installing: AtomicBool,
    /// Whether the directory has a row for this shard's previous replica on this node.
    pub(crate) has_former: AtomicBool,
    /// The bytes of rows committed since the store was opened.
    written: AtomicU64,
    /// The snapshot that is being received. Only the holder of the shard's `InstallClaim` changes it.
    partial: Mutex<Option<PartialRow>>,
}

impl ShardTables {
    pub(crate) fn partial(&self) -> Option<PartialRow> {
        locked(&self.partial).clone()
    }

    pub(crate) fn set_partial(&self, row: Option<PartialRow>) {
        *locked(&self.partial) = row;
    }

    pub(crate) fn current(&self) -> RwLockReadGuard<'_, CurrentGeneration> {
        self.current.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn current_mut(&self) -> RwLockWriteGuard<'_, CurrentGeneration> {
        self.current.write().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn applied(&self) -> Option<AppliedMark> {
        locked(&self.applied).clone()
    }

    fn set_applied(&self, mark: AppliedMark) {
        *locked(&self.applied) = Some(mark);
    }

    /// Returns the position up to which the rows survive a crash.
    pub(crate) fn durable(&self) -> Option<LogPosition> {
        *locked(&self.durable)
    }

    pub(super) fn written(&self) -> u64 {
        self.written.load(Ordering::Relaxed)
    }

    /// Takes the lock that must be held to change the shard's rows.
    pub(crate) fn writing(&self) -> MutexGuard<'_, ()> {
        locked(&self.writing)
    }

    fn publish(&self, position: Option<LogPosition>) {
        let mut durable = locked(&self.durable);
        if position.map(|(_, index)| index) > durable.map(|(_, index)| index) {
            *durable = position;
        }
    }
}

/// The tables of all shards on this node.
pub(crate) struct Tables {
    pub(crate) engine: Arc<dyn Engine>,
    pub(crate) rows: RowCache,
    shards: Mutex<BTreeMap<ShardId, Arc<ShardTables>>>,
    next_keyspace: Mutex<Keyspace>,
    /// Held during a flush, so that marks are published in order.
    flushing: Mutex<()>,
    /// The bytes written to the state since the last flush.
    unflushed: AtomicU64,
    pub(super) pending_erasures: Mutex<Option<PendingErasures>>,
    pub(crate) encryptor: Option<Arc<Encryptor>>,
    fatal: FatalHook,
    stats: Arc<Stats>,
    /// Keeps the directory locked until the engine has closed, so it is declared after the engine. The engine flushes
    /// when it closes, and a store that opened before then would read an outdated list of shards and applied marks.
    _lock: Arc<dyn DiskLock>,
}

impl Tables {
    pub(crate) fn new(
        (engine, rows): (Arc<dyn Engine>, RowCache),
        next: Keyspace,
        pending_erasures: Option<PendingErasures>,
        encryptor: Option<Arc<Encryptor>>,
        fatal: FatalHook,
        stats: Arc<Stats>,
        lock: Arc<dyn DiskLock>,
    ) -> Self {
        Self {
            pending_erasures: Mutex::new(pending_erasures),
            encryptor,
            engine,
            rows,
            shards: Mutex::default(),
            next_keyspace: Mutex::new(next),
            flushing: Mutex::new(()),
            unflushed: AtomicU64::new(0),
            fatal,
            stats,
            _lock: lock,
        }
    }

    pub(crate) fn stats(&self) -> &Stats {
        &self.stats
    }

    pub(super) fn count_read(&self, key: &[u8], row: Option<&[u8]>) {
        Stats::add(&self.stats.state_bytes_read, (key.len() + row.map_or(0, <[u8]>::len)) as u64);
    }

    fn shards(&self) -> MutexGuard<'_, BTreeMap<ShardId, Arc<ShardTables>>> {
        locked(&self.shards)
    }

    pub(crate) fn unflushed(&self) -> u64 {
        self.unflushed.load(Ordering::Relaxed)
    }

    /// Registers a shard from the directory. Its applied mark counts as durable.
    pub(crate) fn adopt(&self, id: ShardId, listed: ListedShard) {
        let durable = listed.mark.as_ref().map(AppliedMark::position);
        let current = CurrentGeneration {
            row: listed.row,
            removed: false,
            users: UserFilter::default(),
            pages: PageFlag::default(),
        };
        let tables = ShardTables {
            id,
            current: RwLock::new(current),
            applied: Mutex::new(listed.mark),
            durable: Mutex::new(durable),
            writing: Mutex::new(()),
            installing: AtomicBool::new(false),
            has_former: AtomicBool::new(false),
            written: AtomicU64::new(0),
            partial: Mutex::default(),
        };
        self.shards().insert(id, Arc::new(tables));
    }

    pub(crate) fn shard(&self, id: ShardId) -> Option<Arc<ShardTables>> {
        self.shards().get(&id).cloned()
    }

    pub(crate) fn create(&self, id: ShardId) -> Result<Arc<ShardTables>, StoreError> {
        let row = ShardRow { keyspace: self.new_keyspace()?, removed: false, installed: None };
        self.write(vec![WriteOp::Put(directory::shard_key(id).into(), row.encode().into())])?;
        self.adopt(id, ListedShard { row, mark: None, logged: 0 });
        Ok(self.shard(id).expect("the shard was just registered"))
    }

    pub(crate) fn new_keyspace(&self) -> Result<Keyspace, StoreError> {
        let mut next = locked(&self.next_keyspace);
        let keyspace = *next;
        *next = keyspace.checked_add(1).expect("the generation counter does not overflow");
        self.write(vec![WriteOp::Put(directory::next_key().into(), next.to_be_bytes().to_vec().into())])?;
        Ok(keyspace)
    }

    /// Writes a batch; a failure is fatal.
    pub(crate) fn write(&self, ops: Vec<WriteOp>) -> Result<(), StoreError> {
        self.write_counted(ops).map(drop)
    }

    /// Like `write`, but returns the number of bytes written.
    fn write_counted(&self, ops: Vec<WriteOp>) -> Result<u64, StoreError> {
        let bytes: usize = ops.iter().map(op_bytes).sum();
        let _writing = self.rows.begin_write(&ops);
        engine_failpoint(Point::StateWrite)
            .and_then(|()| self.engine.write(WriteBatch { ops }))
            .map_err(|e| self.failed(e))?;
        self.unflushed.fetch_add(bytes as u64, Ordering::Relaxed);
        Stats::add(&self.stats.state_bytes_written, bytes as u64);
        Ok(bytes as u64)
    }

    pub(crate) fn failed(&self, error: EngineError) -> StoreError {
        (self.fatal)(&format!("the state engine failed: {error}"));
        StoreError::Engine(error)
    }

    /// Writes rows of an incoming snapshot atomically with its progress.
    pub(crate) fn write_partial(
        &self,
        shard: &ShardTables,
        mut rows: Vec<WriteOp>,
        row: &PartialRow,
    ) -> Result<(), StoreError> {
        rows.push(WriteOp::Put(directory::partial_key(shard.id).into(), row.encode().into()));
        // Hold the lock during the write, so that the shard and its snapshot cannot be removed concurrently.
        let current = shard.current();
        if current.removed {
            return Err(StoreError::ShardGone);
        }
        self.write(rows)?;
        shard.set_partial(Some(row.clone()));
        Ok(())
    }

    /// Atomically writes the changes, the applied mark, and a pending erasure for each row in `erased`.
    pub(crate) fn commit(
        &self,
        shard: &ShardTables,
        front: &Front,
        changes: Vec<Change>,
        mark: AppliedMark,
        erased: &[(Table, Key)],
    ) -> Result<(), StoreError> {
        let _guard = locked(&shard.writing);
        let is_archiving = changes.iter().any(|change| change.table == Table::Page);
        let keyspace = {
            let current = shard.current();
            if current.removed {
                return Err(StoreError::ShardGone);
            }
            current.users.add(&changes);
            if is_archiving {
                current.pages.set();
            }
            current.row.keyspace
        };
        let before = shard.applied().map(|m| m.index);
        assert!(before <= Some(mark.index), "applied goes back from {before:?} to {}", mark.index);
        let salts = if is_archiving { self.prepare_deletions(keyspace, &changes)? } else { Vec::new() };
        let mut ops = ops(keyspace, self.encrypt_changes(changes));
        ops.extend(salts);
        let row = directory::mark_row(&mark, front.synced().min(mark.index));
        ops.push(WriteOp::Put(directory::mark_key(shard.id).into(), row.into()));
        if shard.has_former.load(Ordering::Relaxed) && front.synced() > 0 && front.former_log_end().is_none() {
            // This replica's durable log has caught up with the former replica's, and the vote preceded its first
            // entry.
            ops.push(WriteOp::Delete(directory::former_key(shard.id).into()));
            shard.has_former.store(false, Ordering::Relaxed);
        }
        if erased.is_empty() {
            Stats::add(&shard.written, self.write_counted(ops)?);
        } else {
            self.write_erasing(keyspace, ops, erased)?;
        }
        failpoint::pass(Point::StateCommitted);
        // Set the mark after the write, so that a flush that sees the mark also covers the rows.
        shard.set_applied(mark);
        Ok(())
    }

    fn encrypt_changes(&self, changes: Vec<Change>) -> Vec<Change> {
        match self.encryptor.as_ref().filter(|encryptor| encryptor.is_active()) {
            Some(encryptor) => encryptor.encrypt_changes(changes),
            None => changes,
        }
    }

    pub(crate) fn all_shards(&self) -> Vec<Arc<ShardTables>> {
        self.shards().values().cloned().collect()
    }

    /// Makes all writes durable, and updates each shard's durable position.
    pub(crate) fn flush(&self) -> Result<(), StoreError> {
        let _guard = locked(&self.flushing);
        self.flush_now()
    }

    /// Makes a shard's rows durable up to `position`, unless they already are. One flush serves all waiting shards.
    pub(crate) fn flush_to(&self, shard: &ShardTables, position: LogPosition) -> Result<(), StoreError> {
        let _guard = locked(&self.flushing);
        if shard.durable() >= Some(position) { Ok(()) } else { self.flush_now() }
    }

    pub(crate) fn reclaim_space(&self) -> Result<(), StoreError> {
        self.engine.reclaim_space().map_err(|e| self.failed(e))
    }

    /// Checks the engine's background work. A failure is fatal.
    pub(crate) fn check_health(&self) -> Result<(), StoreError> {
        self.engine.check_health().map_err(|e| self.failed(e))
    }

    /// Flushes the engine. The caller must hold `flushing`.
    fn flush_now(&self) -> Result<(), StoreError> {
        let shards: Vec<_> = self.shards().values().cloned().collect();
        let marks: Vec<_> = shards.iter().map(|s| s.applied().map(|mark| mark.position())).collect();
        let before = self.unflushed();
        engine_failpoint(Point::StateFlush).and_then(|()| self.engine.flush()).map_err(|e| self.failed(e))?;
        failpoint::pass(Point::StateFlushed);
        for (position, shard) in marks.into_iter().zip(shards) {
            shard.publish(position);
        }
        self.unflushed.fetch_sub(before, Ordering::Relaxed);
        Stats::add(&self.stats.flushes, 1);
        Ok(())
    }

    /// Durably replaces the shard's current generation with `keyspace`, and returns the old keyspace.
    pub(crate) fn switch(
        &self,
        shard: &ShardTables,
        keyspace: Keyspace,
        mark: AppliedMark,
        front: &Front,
    ) -> Result<Keyspace, StoreError> {
        let _guard = locked(&shard.writing);
        self.flush()?;
        let position = mark.position();
        failpoint::pass(Point::SnapshotSwitch);
        let row = ShardRow { keyspace, removed: false, installed: Some(position) };
        let old = {
            let mut current = shard.current_mut();
            if current.removed {
                return Err(StoreError::ShardGone);
            }
            let logged = front.synced().min(mark.index);
            self.write(vec![
                WriteOp::Put(directory::shard_key(shard.id).into(), row.encode().into()),
                WriteOp::Put(directory::mark_key(shard.id).into(), directory::mark_row(&mark, logged).into()),
                WriteOp::Delete(directory::partial_key(shard.id).into()),
            ])?;
            shard.set_partial(None);
            let old = current.row.keyspace;
            current.row = row;
            current.users = UserFilter::default();
            current.pages = PageFlag::default();
            // Set the mark under the lock, so that no reader sees the new rows with the old mark.
            shard.set_applied(mark);
            old
        };
        self.flush()?;
        failpoint::pass(Point::SnapshotSwitched);
        Ok(old)
    }

    /// Durably marks a shard as removed, and saves its replica's vote and log position. Its handles fail from now on.
    pub(crate) fn begin_remove(&self, shard: &ShardTables, former: &FormerReplica) -> Result<(), StoreError> {
        {
            let mut current = shard.current_mut();
            current.removed = true;
            let row = ShardRow { removed: true, ..current.row };
            self.write(vec![
                WriteOp::Put(directory::shard_key(shard.id).into(), row.encode().into()),
                WriteOp::Put(directory::former_key(shard.id).into(), former.encode().into()),
            ])?;
        }
        self.shards().remove(&shard.id);
        self.flush()
    }

    /// Durably saves the vote and log position of a replica that is about to be removed.
    pub(crate) fn save_former(&self, id: ShardId, former: &FormerReplica) -> Result<(), StoreError> {
        self.write(vec![WriteOp::Put(directory::former_key(id).into(), former.encode().into())])?;
        self.flush()
    }

    /// Drops the rows and the partial snapshot of a shard that is marked as removed and is no longer in the log. Flush
    /// before creating the shard again, or the `removed` flag could apply to the next replica.
    pub(crate) fn finish_remove(
        &self,
        id: ShardId,
        keyspace: Keyspace,
        partial: Option<Keyspace>,
    ) -> Result<(), StoreError> {
        failpoint::pass(Point::ShardRemoved);
        let mut ops = vec![
            WriteOp::Delete(directory::shard_key(id).into()),
            WriteOp::Delete(directory::mark_key(id).into()),
            WriteOp::Delete(directory::partial_key(id).into()),
        ];
        ops.extend(partial.into_iter().flat_map(drop_keyspace));
        self.drop_removed_rows(keyspace, ops)
    }

    /// Restores the resumable snapshots, and drops the unused keyspaces that an interrupted install or removal left.
    pub(crate) fn sweep(&self) -> Result<(), StoreError> {
        let wanted = |id, row: &PartialRow| {
            self.shard(id).filter(|shard| shard.applied().is_none_or(|applied| applied.index < row.mark.index))
        };
        for (id, row) in directory::partials(self.engine.as_ref())? {
            match wanted(id, &row) {
                Some(shard) => shard.set_partial(Some(row)),
                None => self.write(vec![WriteOp::Delete(directory::partial_key(id).into())])?,
            }
        }
        for (id, row) in directory::bases(self.engine.as_ref())? {
            self.drop_and_scrub(row.keyspace, vec![WriteOp::Delete(directory::base_key(id).into())])?;
        }
        let shards: Vec<_> = self.shards().values().cloned().collect();
        let partials = shards.iter().filter_map(|shard| shard.partial()).map(|row| row.keyspace);
        let used: Vec<Keyspace> = shards.iter().map(|s| s.current().row.keyspace).chain(partials).collect();
        let next = *locked(&self.next_keyspace);
        for keyspace in (1..next).filter(|k| !used.contains(k)) {
            let mut any = false;
            let (from, to) = (directory::keyspace_start(keyspace), directory::keyspace_start(keyspace + 1));
            self.engine.scan(&from, &to, false, &mut |_, _| {
                any = true;
                false
            })?;
            if any {
                // The rows may also have been dropped already, but not compacted yet.
                self.drop_removed_rows(keyspace, Vec::new())?;
            }
        }
        Ok(())
    }
}

/// Converts changes into engine operations in key order, which the engine inserts much faster. All keys share one
/// allocation.
fn ops(keyspace: Keyspace, changes: Vec<Change>) -> Vec<WriteOp> {
    // Most keys differ within their first bytes, so compare those as one number.
    let rank = |change: &Change| {
        let mut first = [0; 8];
        first[0] = change.table as u8;
        first[1..].iter_mut().zip(&change.key[..]).for_each(|(to, from)| *to = *from);
        u64::from_be_bytes(first)
    };
    let mut order: Vec<(u64, Change)> = changes.into_iter().map(|change| (rank(&change), change)).collect();
    order.sort_unstable_by(|(a, one), (b, other)| a.cmp(b).then_with(|| one.key.cmp(&other.key)));
    let mut keys = Vec::with_capacity(order.iter().map(|(_, change)| directory::PREFIX + change.key.len()).sum());
    for (_, change) in &order {
        directory::put_row_key(&mut keys, keyspace, change.table as u8, &change.key);
    }
    let mut keys = Bytes::from(keys);
    let mut ops = Vec::with_capacity(order.len() + 1);
    for (_, change) in order {
        let key = keys.split_to(directory::PREFIX + change.key.len());
        ops.push(match change.value {
            Some(value) => WriteOp::Put(key, value),
            None => WriteOp::Delete(key),
        });
    }
    ops
}

/// Evaluates a fail point, and converts its error into an engine error.
fn engine_failpoint(point: Point) -> Result<(), EngineError> {
    failpoint::io(point).map_err(|error| EngineError(error.to_string()))
}

fn op_bytes(op: &WriteOp) -> usize {
    match op {
        WriteOp::Put(key, value) => key.len() + value.len(),
        WriteOp::Delete(key) => key.len(),
        WriteOp::DeleteRange(from, to) => from.len() + to.len(),
    }
}

pub(crate) fn drop_keyspace(keyspace: Keyspace) -> Vec<WriteOp> {
    let (from, to) = (directory::keyspace_start(keyspace), directory::keyspace_start(keyspace + 1));
    vec![WriteOp::DeleteRange(from.into(), to.into())]
}
