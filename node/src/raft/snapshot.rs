//! Raft snapshots. Building one only flushes the rows and notes the applied mark. The rows are read when it is sent.

use std::io;
use std::sync::{Arc, Weak};

use hansard_domain::bug::{self, Bug};
use hansard_failpoint::{self as failpoint, Point};
use hansard_storage::{AppliedMark, ShardStore, SnapshotError, SnapshotWriter};
use openraft::storage::RaftSnapshotBuilder;

use super::{
    blocking::blocking,
    log::invalid,
    membership,
    snapshot_cache::{self, Outgoing, SnapshotCache},
    types::{Snapshot, SnapshotMeta, Types, log_id},
};

/// A snapshot's rows.
pub enum SnapshotHandle {
    /// A local snapshot for sending. Its rows are read from a pinned view.
    Outgoing(Arc<Outgoing>),
    /// A fully received snapshot, which becomes the shard's state when it is installed.
    Incoming(Box<SnapshotWriter>),
    /// A local snapshot that is never sent. It only marks that the applied rows are durable.
    Marked,
}

impl SnapshotHandle {
    /// Atomically replaces the state of `store` with this snapshot, and returns its applied mark. May block on disk
    /// I/O.
    pub(super) fn install(self, store: &ShardStore) -> Result<AppliedMark, SnapshotError> {
        match self {
            SnapshotHandle::Incoming(writer) => writer.finish(),
            SnapshotHandle::Outgoing(outgoing) => {
                let mut reader = outgoing.source.reader();
                let mut writer = store.install()?;
                while let Some(chunk) = reader.next_chunk()? {
                    writer.write(&chunk)?;
                }
                writer.finish()
            }
            SnapshotHandle::Marked => Err(SnapshotError::Empty),
        }
    }
}

/// Returns the snapshot metadata for the state at `mark`, or for the empty state if `mark` is `None`.
pub(super) fn meta_of(mark: Option<&AppliedMark>) -> io::Result<SnapshotMeta> {
    let Some(mark) = mark else { return Ok(SnapshotMeta::default()) };
    let last_membership = membership::decode_stored(&mark.membership).map_err(invalid)?;
    Ok(SnapshotMeta { last_log_id: Some(log_id(mark.term, mark.index)), last_membership })
}

/// Builds a snapshot by making the applied rows durable, so that the log before them can be purged. Copies nothing.
pub struct SnapshotBuilder {
    store: ShardStore,
    mark: Option<AppliedMark>,
    cache: Weak<SnapshotCache>,
}

impl SnapshotBuilder {
    /// Creates a builder for the state as applied now. It reports the snapshot to openraft only once no transfer of an
    /// older one needs the log, because openraft would purge the entries that follow the older one.
    pub(super) fn new(store: ShardStore, cache: &Arc<SnapshotCache>) -> SnapshotBuilder {
        let mark = store.rows().applied();
        SnapshotBuilder { store, mark, cache: Arc::downgrade(cache) }
    }
}

impl RaftSnapshotBuilder<Types> for SnapshotBuilder {
    type SnapshotData = SnapshotHandle;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        let rows = self.store.rows();
        if let Some(mark) = &self.mark.as_ref().filter(|_| !bug::is(Bug::PurgeBeforeFlush)) {
            blocking(|| rows.flush_to(mark.position())).map_err(io::Error::other)?;
            assert!(rows.durable() >= Some(mark.position()), "a flush covers what was applied before it");
        }
        snapshot_cache::wait_until_released(&self.cache, &self.store).await;
        failpoint::pass(Point::SnapshotBuilt);
        Ok(Snapshot { meta: meta_of(self.mark.as_ref())?, snapshot: SnapshotHandle::Marked })
    }
}
