//! The store of a node: the handle to its open data directory.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::{ClusterId, ShardId};
use hansard_failpoint::{self as failpoint, Point};

use crate::disk::{Disk, DiskLock};
use crate::encryption::{Encryptor, Reencryptor};
use crate::engine::EngineMemory;
use crate::engine::{RocksOptions, WriteOp};
use crate::error::{OpenError, SnapshotError, StoreError};
use crate::identity::{Identity, IdentityFile};
use crate::incarnations::Incarnations;
use crate::locked;
use crate::log::NodeLog;
use crate::open;
use crate::options::{FatalHook, Options, Seams, WriterMode};
use crate::pressure::{SpaceMonitor, StorePressure};
use crate::seeds::Seeds;
use crate::shard::{Durable, ShardStore};
use crate::snapshot::PartialSnapshot;
use crate::state::ShardRows;
use crate::state::directory;
use crate::state::former_replica::FormerReplica;
use crate::state::tables::Tables;
use crate::stats::Stats;

/// How often the background thread checks the free space and whether a flush is due.
const TICK: Duration = Duration::from_millis(500);

/// The number of ticks between attempts to reclaim the space of deleted rows.
const RECLAIM_EVERY_TICKS: u32 = 60;

pub(crate) struct Inner {
    pub(crate) identity: Arc<IdentityFile>,
    /// The incarnations at the time the store was opened.
    pub(crate) incarnations: Incarnations,
    /// The sequence number of the log's last record at the time the store was opened.
    pub(crate) last_lsn_at_open: u64,
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) log: Arc<NodeLog>,
    pub(crate) tables: Arc<Tables>,
    pub(crate) shards: Mutex<BTreeMap<ShardId, ShardStore>>,
    pub(crate) space: Arc<SpaceMonitor>,
    pub(crate) stats: Arc<Stats>,
    pub(crate) fatal: FatalHook,
    pub(crate) flush_after_bytes: u64,
    pub(crate) flush_after_log_bytes: u64,
    /// The value of `log_bytes_written` at the last flush.
    pub(crate) flushed_at: Mutex<u64>,
    pub(crate) background: Mutex<Option<Background>>,
    pub(crate) encryptor: Option<Arc<Encryptor>>,
    /// The thread that re-encrypts rows that are unencrypted or use an older key.
    pub(crate) reencryptor: Mutex<Option<Reencryptor>>,
    /// Declared last, so that the lock is released after everything else is dropped.
    pub(crate) lock: Arc<dyn DiskLock>,
}

/// The thread that flushes the state and monitors the disk.
pub(crate) struct Background {
    stop: Arc<(Mutex<bool>, Condvar)>,
    thread: JoinHandle<()>,
}

/// A node's open data directory. Dropping the last clone closes it without a flush, since the log restores unflushed
/// changes. The log operations of shard handles then fail, but the directory stays locked until all shard handles and
/// views are dropped too.
#[derive(Clone)]
pub struct Store {
    pub(crate) inner: Arc<Inner>,
}

/// A share of a data directory's lock, which does not keep the store open. Dropping the last share releases the lock.
pub struct StoreLock(Arc<dyn DiskLock>);

impl StoreLock {
    /// Returns whether a store, a shard handle or a view also keeps the directory locked.
    pub fn is_shared(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }
}

impl Store {
    /// Opens or creates the directory. Blocks while it reads the entire log.
    ///
    /// # Errors
    /// Fails if the directory is in use, belongs to another cluster, has a newer format, or is damaged; see
    /// [`OpenError`].
    pub fn open(options: Options, seams: Seams) -> Result<Self, OpenError> {
        let mode = seams.writer;
        let inner = Arc::new(open::open(&options, seams)?);
        if mode == WriterMode::Thread {
            let background = Background::start(&inner).map_err(OpenError::io("starting the flush thread"))?;
            *locked(&inner.background) = Some(background);
            if let Some(encryptor) = &inner.encryptor {
                let started = Reencryptor::start(&inner.tables, Arc::clone(encryptor), Arc::clone(&inner.space));
                *locked(&inner.reencryptor) =
                    Some(started.map_err(OpenError::io("starting the re-encryption thread"))?);
            }
        }
        Ok(Self { inner })
    }

    /// Opens the directory on the file system with RocksDB, threads, and an abort on storage errors.
    ///
    /// # Errors
    /// As for [`open`](Self::open).
    pub fn open_real(options: Options, rocks: RocksOptions) -> Result<Self, OpenError> {
        let seams = Seams::real(&options, rocks);
        Self::open(options, seams)
    }

    pub fn identity(&self) -> Identity {
        *self.inner.identity.lock()
    }

    /// Durably binds the directory to a cluster. Does nothing if it is already bound to that cluster.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    ///
    /// # Panics
    /// If the directory already belongs to another cluster.
    pub fn set_cluster(&self, cluster: ClusterId) -> Result<(), StoreError> {
        let mut identity = self.inner.identity.lock();
        if let Some(known) = identity.cluster {
            assert!(known == cluster, "this directory belongs to cluster {known}, it can't join {cluster}");
            return Ok(());
        }
        let joined = Identity { cluster: Some(cluster), ..*identity };
        // Write `IDENTITY` first: a cluster id that is in the state but not in that file counts as damage.
        self.inner.identity.write(&joined)?;
        failpoint::pass(Point::ClusterBound);
        let row = directory::store_row(joined.store, joined.cluster);
        self.inner.tables.write(vec![WriteOp::Put(directory::store_key().into(), row.into())])?;
        self.inner.tables.flush()?;
        *identity = joined;
        Ok(())
    }

    /// Returns the highest feature level of any data in the directory, which is the cluster's level as far as this node
    /// knows.
    pub fn level(&self) -> u64 {
        self.inner.identity.level()
    }

    /// Returns the incarnations of this node and its peers, as of the time the store was opened.
    pub fn incarnations(&self) -> &Incarnations {
        &self.inner.incarnations
    }

    /// Durably replaces the stored incarnations. Blocks.
    ///
    /// # Errors
    /// Fails if storage fails, after calling the fatal hook.
    pub fn set_incarnations(&self, incarnations: &Incarnations) -> Result<(), StoreError> {
        incarnations.write(self.inner.disk.as_ref()).map_err(|error| {
            let what = format!("LIVES could not be written: {error}");
            (self.inner.fatal)(&what);
            StoreError::Log(what)
        })
    }

    /// Reads the seeds of the node's signing keys, or returns `None` if none have been stored.
    pub fn seeds(&self) -> Result<Option<Seeds>, OpenError> {
        Seeds::read(self.inner.disk.as_ref())
    }

    /// Durably stores the seeds of the node's signing keys. Blocks.
    ///
    /// # Errors
    /// Fails if storage fails. The previous seeds then remain.
    pub fn set_seeds(&self, seeds: &Seeds) -> Result<(), OpenError> {
        seeds.write(self.inner.disk.as_ref()).map_err(OpenError::io("writing SEEDS"))
    }

    /// Returns the sequence number of the log's last record at the time the store was opened. These numbers only
    /// increase over the lifetime of a directory, even across purges and truncations.
    pub fn last_lsn_at_open(&self) -> u64 {
        self.inner.last_lsn_at_open
    }

    /// Returns the sequence number of the log's last durable record.
    pub fn synced(&self) -> u64 {
        self.inner.log.synced()
    }

    pub fn shards(&self) -> Vec<ShardId> {
        locked(&self.inner.shards).keys().copied().collect()
    }

    /// Returns a shard, creating it if necessary. A new shard becomes durable with its first durable operation, and
    /// inherits the vote of its previous replica on this node, if any.
    ///
    /// # Errors
    /// Fails if the engine fails.
    pub fn shard(&self, id: ShardId) -> Result<ShardStore, StoreError> {
        let mut shards = locked(&self.inner.shards);
        if let Some(shard) = shards.get(&id) {
            return Ok(shard.clone());
        }
        let former = directory::former(self.inner.tables.engine.as_ref(), id)?;
        let former = former.filter(|_| !bug::is(Bug::FormerVoteForgotten));
        let shard = self.inner.tables.create(id)?;
        shard.has_former.store(former.is_some(), Ordering::Relaxed);
        failpoint::pass(Point::ShardCreated);
        let front = self.inner.log.create(id, former.as_ref());
        let rows = ShardRows { tables: Arc::clone(&self.inner.tables), shard, front, is_reader: false, source: None };
        let store = ShardStore { log: Arc::clone(&self.inner.log), rows, identity: Arc::clone(&self.inner.identity) };
        shards.insert(id, store.clone());
        Ok(store)
    }

    /// Drops a shard's log and rows, but keeps its vote and last log position for the next replica. Its handles fail
    /// from then on. Does nothing if the shard does not exist. Blocks.
    ///
    /// # Errors
    /// Fails if storage fails. The removal then resumes at the next start.
    pub fn remove_shard(&self, id: ShardId) -> Result<(), StoreError> {
        let mut shards = locked(&self.inner.shards);
        let Some(shard) = shards.remove(&id) else {
            return Ok(());
        };
        let keyspace = shard.rows.shard.current().row.keyspace;
        self.inner.tables.begin_remove(&shard.rows.shard, &FormerReplica::of(&shard.rows.front))?;
        failpoint::pass(Point::ShardRemoving);
        let (done, removed) = Durable::new(&self.inner.log);
        self.inner.log.remove(&shard.rows.front, done);
        removed.wait().map_err(|e| StoreError::Log(e.to_string()))?;
        let partial = shard.rows.shard.partial().map(|row| row.keyspace);
        self.inner.tables.finish_remove(id, keyspace, partial)?;
        // Flush while holding the lock, so that the shard cannot be created again before its removal is durable.
        self.inner.tables.flush()
    }

    /// Returns each shard's partly received snapshot, if it has one.
    pub fn partials(&self) -> BTreeMap<ShardId, PartialSnapshot> {
        let shards = locked(&self.inner.shards);
        shards.iter().filter_map(|(id, shard)| shard.partial().map(|partial| (*id, partial))).collect()
    }

    /// Drops a partial snapshot, unless it has advanced or is being received.
    ///
    /// # Errors
    /// Fails if the engine fails, after calling the fatal hook.
    pub fn abandon(&self, id: ShardId, partial: PartialSnapshot) -> Result<(), SnapshotError> {
        let shard = locked(&self.inner.shards).get(&id).cloned();
        shard.map_or(Ok(()), |shard| shard.abandon(partial))
    }

    /// Makes all commits durable. Blocks.
    ///
    /// # Errors
    /// Fails if the engine fails, after calling the fatal hook.
    pub fn flush(&self) -> Result<(), StoreError> {
        self.inner.flush()
    }

    /// Flushes if enough has been written since the last flush, and returns whether it did. The background thread does
    /// this automatically; without threads, call it periodically.
    ///
    /// # Errors
    /// Fails if the engine fails, after calling the fatal hook.
    pub fn flush_if_due(&self) -> Result<bool, StoreError> {
        self.inner.flush_if_due()
    }

    /// Runs the queued log operations in [`WriterMode::Manual`].
    pub fn pump(&self) {
        self.inner.log.pump();
    }

    /// Syncs the log's tail mark in the modes without threads. An idle writer thread does this automatically.
    pub fn sync_mark(&self) {
        self.inner.log.sync_mark();
    }

    /// Returns a number that identifies the log write in progress, including its sync. Returns `None` between writes,
    /// and in the modes without threads. Never waits for the disk.
    pub fn current_write(&self) -> Option<u64> {
        self.inner.stats.writer.current()
    }

    /// Makes an idle writer thread write and sync one block, so that [`current_write`](Self::current_write) shows a
    /// slow disk. Never waits for the disk.
    pub fn probe_disk(&self) {
        self.inner.log.probe_disk();
    }

    /// Returns whether new proposals may be accepted, which is false when the disk is nearly full.
    pub fn accepting(&self) -> bool {
        self.inner.space.pressure().accepting
    }

    /// Returns the state of the disk at the last probe.
    pub fn pressure(&self) -> StorePressure {
        self.inner.space.pressure()
    }

    /// Checks the free space now. The background thread does this automatically.
    pub fn probe_space(&self) {
        self.inner.space.watch(&self.inner.fatal);
    }

    /// Returns the state's size on disk in bytes, including unflushed writes but not the log.
    pub fn state_bytes(&self) -> Result<u64, StoreError> {
        Ok(self.inner.tables.engine.bytes()? + self.inner.tables.unflushed())
    }

    /// Returns the memory that the engine uses. Cached rows count as part of its block cache.
    pub fn engine_memory(&self) -> EngineMemory {
        let memory = self.inner.tables.engine.memory();
        EngineMemory { block_cache: memory.block_cache + self.inner.tables.rows.bytes() as u64, ..memory }
    }

    /// Whether a read of the state has failed since the store was opened.
    pub fn is_damaged(&self) -> bool {
        self.inner.stats.failed_reads.load(Ordering::Relaxed) > 0
    }

    /// Reports damage that was found before the store was opened.
    pub fn mark_damaged(&self) {
        self.inner.tables.mark_damaged();
    }

    /// Empties the read cache, whose intact blocks would hide damaged files from a verification.
    pub fn clear_cache(&self) {
        self.inner.tables.engine.clear_cache();
        self.inner.tables.rows.clear();
    }

    /// Returns the shards whose old entries keep the log larger than `bytes`, counted in whole segments. Purging each
    /// shard up to the returned index brings the log within that size.
    pub fn entries_exceeding(&self, bytes: u64) -> Vec<(ShardId, u64)> {
        self.inner.log.entries_exceeding(bytes)
    }

    /// Returns the store's counters, after refreshing the queue gauges.
    pub fn stats(&self) -> Arc<Stats> {
        self.inner.log.update_queue_stats();
        Arc::clone(&self.inner.stats)
    }

    /// Drops this clone but keeps the lock, so that the caller can wait for the directory's other users.
    pub fn into_lock(self) -> StoreLock {
        StoreLock(Arc::clone(&self.inner.lock))
    }

    /// Writes the queued operations, closes the log and flushes the state. Later operations fail.
    ///
    /// # Errors
    /// Fails if the log or the engine has failed.
    pub fn close(&self) -> Result<(), StoreError> {
        self.inner.stop_background();
        self.inner.log.close();
        if let Some(failure) = self.inner.log.failure() {
            return Err(StoreError::Log(failure));
        }
        self.inner.flush()
    }
}

impl Inner {
    fn flush(&self) -> Result<(), StoreError> {
        let written = self.stats.log_bytes_written.load(Ordering::Relaxed);
        self.tables.flush()?;
        *locked(&self.flushed_at) = written;
        Ok(())
    }

    fn flush_if_due(&self) -> Result<bool, StoreError> {
        let log = self.stats.log_bytes_written.load(Ordering::Relaxed) - *locked(&self.flushed_at);
        let state = self.tables.unflushed();
        let due = state > 0 && (state >= self.flush_after_bytes || log >= self.flush_after_log_bytes);
        if due {
            self.flush()?;
        }
        Ok(due)
    }

    fn stop_background(&self) {
        let reencryptor = locked(&self.reencryptor).take();
        drop(reencryptor);
        let Some(background) = locked(&self.background).take() else {
            return;
        };
        *locked(&background.stop.0) = true;
        background.stop.1.notify_all();
        if background.thread.thread().id() != std::thread::current().id() {
            // If the thread panicked, it has already reported the panic.
            let _ = background.thread.join();
        }
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.stop_background();
        self.log.close();
    }
}

impl Background {
    fn start(inner: &Arc<Inner>) -> std::io::Result<Self> {
        let stop = Arc::new((Mutex::new(false), Condvar::new()));
        let (thread_stop, weak) = (Arc::clone(&stop), Arc::downgrade(inner));
        let thread = std::thread::Builder::new().name("store-flush".into()).spawn(move || {
            for tick in 0_u32.. {
                let stopped = locked(&thread_stop.0);
                let waited = thread_stop.1.wait_timeout_while(stopped, TICK, |stopped| !*stopped);
                let (stopped, _) = waited.unwrap_or_else(PoisonError::into_inner);
                if *stopped {
                    return;
                }
                drop(stopped);
                let Some(inner) = weak.upgrade() else { return };
                inner.space.watch(&inner.fatal);
                inner.log.update_queue_stats();
                inner.log.sync_witness();
                // A failure has already called the fatal hook.
                if inner.tables.check_health().is_err()
                    || inner.flush_if_due().is_err()
                    || tick % RECLAIM_EVERY_TICKS == 0 && inner.tables.reclaim_space().is_err()
                {
                    return;
                }
            }
        })?;
        Ok(Self { stop, thread })
    }
}
