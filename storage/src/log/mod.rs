//! The node's log. All shards share one sequence of segment files, one writer and each sync.

mod checksums;
pub(crate) mod format;
mod front;
mod ledger;
mod pace;
mod queue;
mod read;
pub(crate) mod record;
mod recover;
mod segments;
mod survey;
mod witness;
mod writer;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use std::{io, iter};

use hansard_domain::ShardId;
use hansard_domain::bug::{self, Bug};

use crate::disk::DiskFile;
use crate::encryption::Encryptor;
use crate::locked;
use crate::options::{FatalHook, WriterMode};
use crate::state::former_replica::FormerReplica;
use crate::stats::Stats;
use pace::Pace;
use queue::{Drained, Op, Queue};
use record::Record;
use witness::Witness;
use writer::Writer;

pub(crate) use front::Front;
pub(crate) use ledger::Ledger;
pub use queue::Done;
pub(crate) use recover::{LogConfig, last_record, scan};

/// The state shared by the writer, submitters and readers.
pub(crate) struct Shared {
    queue: Queue,
    ledger: Mutex<ledger::Ledger>,
    files: Mutex<BTreeMap<u64, Arc<dyn DiskFile>>>,
    fronts: Mutex<BTreeMap<u32, Arc<Front>>>,
    segments: segments::Segments,
    failed: OnceLock<String>,
    /// The LSN of the last record known to be durable.
    synced: AtomicU64,
    fatal: FatalHook,
    stats: Arc<Stats>,
    batch_bytes: usize,
    cache_bytes: u64,
    segment_bytes: u64,
    target_bytes: u64,
    witness: Witness,
    encryptor: Option<Arc<Encryptor>>,
}

impl Shared {
    fn ledger(&self) -> MutexGuard<'_, ledger::Ledger> {
        locked(&self.ledger)
    }

    fn front(&self, number: u32) -> Option<Arc<Front>> {
        locked(&self.fronts).get(&number).cloned()
    }

    fn cached_bytes(&self) -> u64 {
        self.stats.tail_cache_bytes.load(Ordering::Relaxed)
    }

    fn uncache(&self, bytes: usize) {
        self.stats.tail_cache_bytes.fetch_sub(bytes as u64, Ordering::Relaxed);
    }

    /// Returns the maximum number of cached entries that the writer tracks. Small entries cost more memory than their
    /// size.
    fn cached_entries_limit(&self) -> usize {
        (self.cache_bytes / 64) as usize + 1
    }

    fn log_bytes(&self) -> u64 {
        self.stats.log_bytes.load(Ordering::Relaxed)
    }

    fn count_segments(&self, files: &BTreeMap<u64, Arc<dyn DiskFile>>) {
        Stats::set(&self.stats.log_bytes, files.values().map(|f| f.len()).sum());
    }

    fn add_segment(&self, number: u64, file: &Arc<dyn DiskFile>) {
        let mut files = locked(&self.files);
        files.insert(number, Arc::clone(file));
        self.count_segments(&files);
    }

    fn drop_segments(&self, below: u64) {
        let mut files = locked(&self.files);
        *files = files.split_off(&below);
        self.count_segments(&files);
    }

    /// Fails the log permanently: closes the queue, reports the error to all pending callbacks, and calls the fatal
    /// hook.
    fn fail(&self, error: &io::Error, callbacks: Vec<Done>) {
        let message = format!("the log failed: {error}");
        let first = self.failed.set(message.clone()).is_ok();
        self.queue.close();
        for done in callbacks {
            done(Err(io::Error::new(error.kind(), message.clone())));
        }
        while let Drained::Ops(ops) = self.queue.drain(usize::MAX, Some(Duration::ZERO), None) {
            for done in ops.into_iter().filter_map(|op| op.done) {
                done(Err(io::Error::new(error.kind(), message.clone())));
            }
        }
        if first && !bug::is(Bug::ContinueAfterDiskError) {
            (self.fatal)(&message);
        }
    }

    fn submit(&self, op: Op) {
        if let Err(op) = self.queue.push(op) {
            let message = self.failed.get().cloned().unwrap_or_else(|| "the store is closed".into());
            if let Some(done) = op.done {
                done(Err(io::Error::other(message)));
            }
        }
    }
}

pub(crate) struct NodeLog {
    shared: Arc<Shared>,
    mode: WriterMode,
    /// The writer, or `None` if the writer thread owns it.
    writer: Mutex<Option<Writer>>,
    /// The next shard number. The lock is held until the number is submitted, so that numbers reach the log in order.
    next_shard: Mutex<u32>,
    threads: Mutex<Vec<JoinHandle<()>>>,
}

impl NodeLog {
    fn start(shared: Arc<Shared>, writer: Writer, mode: WriterMode, idle: Duration) -> io::Result<Self> {
        let next_shard = Mutex::new(shared.ledger().next_shard.max(1));
        let threads = Mutex::new(Vec::new());
        let log = Self { shared: Arc::clone(&shared), mode, writer: Mutex::new(None), next_shard, threads };
        if mode != WriterMode::Thread {
            *locked(&log.writer) = Some(writer);
            return Ok(log);
        }
        let preparer = Arc::clone(&shared);
        let prepare = move || preparer.segments.work(|error| preparer.fail(error, Vec::new()));
        let write = move || write_loop(&shared, writer, idle);
        locked(&log.threads).push(std::thread::Builder::new().name("log-segments".into()).spawn(prepare)?);
        locked(&log.threads).push(std::thread::Builder::new().name("log-writer".into()).spawn(write)?);
        Ok(log)
    }

    /// Runs the queued operations. Does nothing if there is a writer thread, or if called from an operation's callback.
    pub(crate) fn pump(&self) {
        if self.mode == WriterMode::Thread {
            return;
        }
        let Ok(mut guard) = self.writer.try_lock() else {
            return;
        };
        let Some(writer) = guard.as_mut() else { return };
        while let Drained::Ops(ops) = self.shared.queue.drain(self.shared.batch_bytes, Some(Duration::ZERO), None) {
            writer.run(ops);
        }
    }

    /// Syncs the tail mark, which records how far the log is durable. Does nothing if there is a writer thread.
    pub(crate) fn sync_mark(&self) {
        if let Ok(mut guard) = self.writer.try_lock()
            && let Some(writer) = guard.as_mut()
        {
            writer.idle();
        }
    }

    pub(crate) fn probe_disk(&self) {
        if self.mode == WriterMode::Thread {
            self.shared.queue.request_probe();
        }
    }

    /// Adds a shard to the log and assigns its number. It inherits the vote of `former`, its previous replica on this
    /// node.
    pub(crate) fn create(&self, id: ShardId, former: Option<&FormerReplica>) -> Arc<Front> {
        let mut next = locked(&self.next_shard);
        let number = *next;
        *next += 1;
        let front = Arc::new(Front::new(number, id));
        let vote = former.and_then(|former| front.inherit_from(former));
        let records = iter::once(Record::Create(id)).chain(vote.map(Record::Vote)).collect();
        locked(&self.shared.fronts).insert(number, Arc::clone(&front));
        self.shared.submit(Op::new(number, records, None));
        drop(next);
        self.pump_inline();
        front
    }

    /// Returns the in-memory views of all shards.
    pub(crate) fn fronts(&self) -> Vec<Arc<Front>> {
        locked(&self.shared.fronts).values().cloned().collect()
    }

    /// Returns the LSN of the last durable record. It only increases over the lifetime of the directory.
    pub(crate) fn synced(&self) -> u64 {
        self.shared.synced.load(Ordering::Acquire)
    }

    pub(crate) fn failure(&self) -> Option<String> {
        self.shared.failed.get().cloned()
    }

    /// Returns the shards with live entries older than the newest segments that fit in `bytes`, each with the index of
    /// its last such entry.
    pub(crate) fn entries_exceeding(&self, bytes: u64) -> Vec<(ShardId, u64)> {
        let oldest_kept = {
            let files = locked(&self.shared.files);
            let mut kept = 0;
            let fitting = files.iter().rev().take_while(|(_, file)| {
                kept += file.len();
                kept <= bytes
            });
            // The current segment is always kept.
            fitting.last().or(files.last_key_value()).map(|(segment, _)| *segment)
        };
        oldest_kept.map_or_else(Vec::new, |segment| self.shared.ledger().entries_before(segment))
    }

    /// Starts a scrub by switching to a new segment that holds no old data. `done` is called once the switch is
    /// durable. Older segments are deleted instead of recycled once they are purged.
    pub(crate) fn begin_scrub(&self, done: Done) -> io::Result<()> {
        self.shared.segments.begin_scrub()?;
        self.shared.submit(Op::begin_segment(done));
        self.pump_inline();
        Ok(())
    }

    pub(crate) fn newest_segment(&self) -> u64 {
        locked(&self.shared.files).last_key_value().map_or(0, |(segment, _)| *segment)
    }

    /// Returns the shards with live entries before `segment`, each with the index of its last such entry.
    pub(crate) fn entries_before(&self, segment: u64) -> Vec<(ShardId, u64)> {
        self.shared.ledger().entries_before(segment)
    }

    /// Returns whether all segments before `segment` have been deleted, and if so, resumes recycling segments.
    pub(crate) fn poll_scrub(&self, segment: u64) -> io::Result<bool> {
        let removed = self.shared.segments.old_files_removed(segment)?;
        if removed {
            self.shared.segments.end_scrub();
        }
        Ok(removed)
    }

    /// Copies the queue's current depth and size into the statistics.
    pub(crate) fn update_queue_stats(&self) {
        let (ops, bytes) = self.shared.queue.depth();
        Stats::set(&self.shared.stats.queue_depth, ops as u64);
        Stats::set(&self.shared.stats.queue_bytes, bytes as u64);
    }

    /// Syncs the witness file, which holds a copy of the tail mark, from outside the writer. An error fails the log.
    pub(crate) fn sync_witness(&self) {
        if let Err(error) = self.shared.witness.sync() {
            self.shared.fail(&error, Vec::new());
        }
    }

    /// Writes the queued operations and the tail mark, and stops the threads. Later operations fail.
    pub(crate) fn close(&self) {
        self.pump();
        self.shared.queue.close();
        if let Some(mut writer) = locked(&self.writer).take() {
            writer.sync_final_mark();
        }
        self.shared.segments.stop();
        for thread in locked(&self.threads).drain(..) {
            // If the thread panicked, it has already reported the panic.
            let _ = thread.join();
        }
    }
}

fn write_loop(shared: &Shared, mut writer: Writer, idle: Duration) {
    let mut pace = Pace::default();
    loop {
        let timeout = writer.mark_is_stale().then_some(idle);
        let drained = shared.queue.drain(shared.batch_bytes, timeout, pace.next());
        shared.stats.writer.begin();
        match drained {
            Drained::Ops(ops) => {
                pace.begin(Instant::now(), ops.iter().map(Op::size).sum());
                writer.run(ops);
            }
            Drained::Idle => writer.idle(),
            Drained::Probe => writer.probe(),
            Drained::Closed => break,
        }
        shared.stats.writer.end();
    }
    writer.sync_final_mark();
}
