//! One shard of the store: its log, rows and snapshots.

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, Wake};

use hansard_domain::ShardId;
use hansard_domain::bug::{self, Bug};
use tokio::sync::oneshot;

use crate::entry::LogEntry;
use crate::error::{SnapshotError, StoreError};
use crate::identity::IdentityFile;
use crate::log::{Done, Front, NodeLog};
use crate::mark::{LogBounds, LogPosition, Vote};
use crate::snapshot::{self, CHUNK_BYTES, PartialSnapshot, SnapshotReader, SnapshotSource, SnapshotWriter};
use crate::state::ShardRows;

/// A handle to a shard. Clones refer to the same shard.
#[derive(Clone)]
pub struct ShardStore {
    pub(crate) log: Arc<NodeLog>,
    pub(crate) rows: ShardRows,
    pub(crate) identity: Arc<IdentityFile>,
}

impl ShardStore {
    pub fn id(&self) -> ShardId {
        self.rows.shard.id
    }

    pub fn log(&self) -> ShardLog {
        ShardLog { log: Arc::clone(&self.log), rows: self.rows.clone() }
    }

    pub fn rows(&self) -> ShardRows {
        self.rows.clone()
    }

    /// Returns the highest feature level of any data in the directory.
    pub fn level(&self) -> u64 {
        self.identity.level()
    }

    /// Raises the directory's feature level. Call it before writing any data of that level, so that older releases
    /// refuse the directory. Blocks on the disk if the level rises.
    ///
    /// # Errors
    /// Fails if `IDENTITY` cannot be written, after calling the fatal hook.
    pub fn raise_level(&self, level: u64) -> Result<(), StoreError> {
        self.identity.raise(level)
    }

    /// Takes a snapshot of the current rows, which later commits do not change.
    ///
    /// # Errors
    /// Fails if no entry has been applied yet, or if the engine fails.
    pub fn snapshot(&self) -> Result<SnapshotReader, SnapshotError> {
        Ok(SnapshotSource::new(self.rows().for_reader().view()?, CHUNK_BYTES)?.reader())
    }

    /// Like [`snapshot`](Self::snapshot), but with chunks of about `chunk_bytes`.
    ///
    /// # Errors
    /// Fails if no entry has been applied yet, or if the engine fails.
    pub fn snapshot_with_chunk_size(&self, chunk_bytes: usize) -> Result<Arc<SnapshotSource>, SnapshotError> {
        SnapshotSource::new(self.rows().for_reader().view()?, chunk_bytes)
    }

    /// Returns whether the log may keep growing for a replica that is catching up, which holds while the log is no
    /// larger than the free disk space. The other half of the space is for the growing state and its compactions.
    pub fn has_room_for_log(&self) -> bool {
        let stats = self.rows.tables.stats();
        stats.log_bytes.load(Ordering::Relaxed) <= stats.free_bytes.load(Ordering::Relaxed)
    }

    /// Starts receiving a snapshot from its first chunk, alongside the current rows. An earlier partial snapshot is
    /// dropped.
    ///
    /// # Errors
    /// Fails if another snapshot is being installed, or if the engine fails.
    pub fn install(&self) -> Result<SnapshotWriter, SnapshotError> {
        SnapshotWriter::new(self.clone())
    }

    /// Returns the partly received snapshot, if any. Its flushed chunks survive a crash.
    pub fn partial(&self) -> Option<PartialSnapshot> {
        self.rows.shard.partial().map(|row| row.partial())
    }

    /// Resumes receiving the partial snapshot after its last stored chunk.
    ///
    /// # Errors
    /// Fails if `partial` does not match the stored snapshot, or if a snapshot is already being received.
    pub fn resume(&self, partial: PartialSnapshot) -> Result<SnapshotWriter, SnapshotError> {
        SnapshotWriter::resume(self.clone(), partial)
    }

    /// Drops the partial snapshot, unless it has advanced or is being received.
    ///
    /// # Errors
    /// Fails if the engine fails, after calling the fatal hook.
    pub fn abandon(&self, partial: PartialSnapshot) -> Result<(), SnapshotError> {
        snapshot::abandon(self, partial)
    }
}

/// A future that resolves once an operation is durable. The operation is already queued, so dropping this does not
/// cancel it.
#[must_use = "the operation is durable only when this resolves"]
pub struct Durable {
    receiver: oneshot::Receiver<io::Result<()>>,
    log: Arc<NodeLog>,
}

fn closed() -> io::Error {
    io::Error::other("the log writer has stopped")
}

impl Durable {
    pub(crate) fn new(log: &Arc<NodeLog>) -> (Done, Self) {
        let (sender, receiver) = oneshot::channel();
        let done = Box::new(move |outcome| {
            // The receiver may have been dropped, which does not affect the operation.
            let _ = sender.send(outcome);
        });
        (done, Self { receiver, log: Arc::clone(log) })
    }

    /// Blocks until the operation is durable. Without a writer thread, this runs the writer.
    ///
    /// # Errors
    /// Fails if the log has failed. The outcome is then unknown, and the fatal hook has been called.
    pub fn wait(mut self) -> io::Result<()> {
        self.log.pump();
        let waker = Arc::new(Unpark(std::thread::current())).into();
        let mut context = Context::from_waker(&waker);
        loop {
            match Pin::new(&mut self).poll(&mut context) {
                Poll::Ready(outcome) => return outcome,
                Poll::Pending => std::thread::park(),
            }
        }
    }
}

/// Wakes a blocked thread.
struct Unpark(std::thread::Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

impl Future for Durable {
    type Output = io::Result<()>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.receiver).poll(context).map(|outcome| outcome.unwrap_or_else(|_| Err(closed())))
    }
}

/// A shard's part of the node's log. A shard's operations take effect in call order. Clones refer to the same log.
#[derive(Clone)]
pub struct ShardLog {
    log: Arc<NodeLog>,
    rows: ShardRows,
}

impl ShardLog {
    fn front(&self) -> &Arc<Front> {
        &self.rows.front
    }

    /// Returns a handle that only counts damaged entries, instead of calling the fatal hook.
    #[must_use]
    pub fn for_reader(self) -> Self {
        Self { rows: self.rows.for_reader(), ..self }
    }

    /// Returns the log's bounds, including entries that are not durable yet.
    pub fn bounds(&self) -> LogBounds {
        self.front().bounds()
    }

    /// Returns the most recently saved vote.
    pub fn vote(&self) -> Option<Vote> {
        self.front().vote()
    }

    /// Returns the last log position of this shard's previous replica on this node, until this replica has caught up to
    /// it. Entries up to there may have been committed with this node's ack, so it must not vote for a candidate that
    /// lacks them.
    pub fn former_log_end(&self) -> Option<LogPosition> {
        self.front().former_log_end()
    }

    /// Appends entries, which are readable as soon as this returns. `done` is called on the writer's thread once they
    /// and all earlier operations are durable. Blocks while the writer's queue is full.
    ///
    /// # Panics
    /// If the entries leave a gap or their term decreases, or if an entry is larger than a quarter of a log segment.
    pub fn append(&self, entries: &[LogEntry], done: Done) {
        self.log.append(self.front(), entries, done);
    }

    pub fn save_vote(&self, vote: Vote) -> Durable {
        let (done, durable) = Durable::new(&self.log);
        self.log.save_vote(self.front(), vote, done);
        durable
    }

    /// Completes once all earlier operations are durable.
    pub fn barrier(&self) -> Durable {
        let (done, durable) = Durable::new(&self.log);
        self.log.barrier(self.front(), done);
        durable
    }

    /// Drops the entries after `last`, or all entries if it is `None`. Wait for the result before applying the entries
    /// that replace them. Otherwise a power failure can leave rows that contradict the log.
    ///
    /// # Panics
    /// If `last` has been purged.
    pub fn truncate_after(&self, last: Option<u64>) -> Durable {
        let (done, durable) = Durable::new(&self.log);
        self.log.truncate_after(self.front(), last, done);
        durable
    }

    /// Drops the entries up to `upto`. If the log does not contain that entry, all entries are dropped and the log
    /// continues after `upto`.
    ///
    /// # Panics
    /// If the rows are not durable up to `upto`, because a restart would need those entries.
    pub fn purge(&self, upto: LogPosition) -> Durable {
        let durable = self.rows.durable();
        assert!(
            durable.is_some_and(|(_, index)| index >= upto.1) || bug::is(Bug::PurgeBeforeFlush),
            "the log of shard {} may not be purged to {}: its rows are durable up to {durable:?}",
            self.front().id,
            upto.1,
        );
        let (done, durable) = Durable::new(&self.log);
        self.log.purge(self.front(), upto, done);
        durable
    }

    /// Reads the entries `from..to`, up to `max_bytes` of frames but at least one if `from` exists. Stops at the end of
    /// the log. Entries that are no longer cached are read from disk.
    ///
    /// # Errors
    /// Fails if the disk fails or an entry is corrupt. The node must then stop.
    pub fn read(&self, from: u64, to: u64, max_bytes: usize) -> io::Result<Vec<LogEntry>> {
        self.log.read(self.front(), from, to, max_bytes, self.rows.is_reader)
    }
}
