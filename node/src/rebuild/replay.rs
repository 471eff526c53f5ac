//! Loads a snapshot of a shard's rows, and replays the shard's log up to a chosen time.

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_domain::meta::MetaView;
use hansard_storage::{AppliedMark, LogEntry, ShardStore, SnapshotWriter};
use tokio::sync::watch;

use super::RebuildError;
use crate::raft::entry::decode_payload;
use crate::raft::types::{Payload, StoredMembership};
use crate::raft::{Decoded, Machine, RecordHead, encode_stored};

const MAX_GROUP_BATCHES: usize = 64;
/// The maximum size of the batches that are committed together, in bytes.
const MAX_GROUP_BYTES: usize = 4 << 20;

/// The maximum difference between correct clocks, in microseconds.
const MAX_CLOCK_SKEW_US: i64 = 10_000_000;

/// Loads a shard's rows from snapshot chunks.
pub struct Rows {
    store: ShardStore,
    writer: SnapshotWriter,
    cache_bytes: usize,
}

impl Rows {
    pub(super) fn new(store: ShardStore, cache_bytes: usize) -> Result<Self, RebuildError> {
        let writer = store.install().map_err(|source| RebuildError::Rows { shard: store.id(), source })?;
        Ok(Self { store, writer, cache_bytes })
    }

    /// Loads the next chunk.
    ///
    /// # Errors
    /// Fails if the chunk is damaged or out of order.
    pub fn take(&mut self, chunk: &[u8]) -> Result<(), RebuildError> {
        self.writer.write(chunk).map_err(|source| RebuildError::Rows { shard: self.store.id(), source })
    }

    /// Finishes loading, and starts the log replay.
    ///
    /// # Errors
    /// Fails if chunks are missing.
    pub fn end(self) -> Result<Replay, RebuildError> {
        let shard = self.store.id();
        let mark = self.writer.finish().map_err(|source| RebuildError::Rows { shard, source })?;
        let machine = load(&self.store, self.cache_bytes)?;
        let next = mark.index + 1;
        Ok(Replay::new(self.store, machine, mark, next))
    }
}

pub(super) fn load(store: &ShardStore, cache_bytes: usize) -> Result<Machine, RebuildError> {
    let (view, _) = watch::channel(Arc::new(MetaView::default()));
    let machine = Machine::load(store.id(), &store.rows(), &view, cache_bytes);
    machine.map_err(|error| RebuildError::machine(store.id(), error))
}

/// Returns when a batch was proposed, in microseconds UTC. All commands in a batch have the same timestamp.
pub(super) fn stamp_of(batch: &Decoded) -> Option<i64> {
    match batch {
        Decoded::Room(batch) => batch.commands.first().map(|command| command.stamp_us),
        Decoded::Meta(batch) => batch.commands.first().map(|command| command.stamp_us),
    }
}

/// Replays a shard's log on top of its rows.
pub struct Replay {
    store: ShardStore,
    machine: Machine,
    /// The position of the last entry that was read.
    mark: AppliedMark,
    next: u64,
    waiting: Vec<Decoded>,
    bytes: usize,
    until_us: Option<i64>,
    late: Option<LateEntries>,
    /// The index of the last entry to replay, once it is known.
    last: Option<u64>,
    /// The index of the last entry that belongs to the backup point.
    end: u64,
}

/// Tracks entries that appear to have been proposed after the restore point.
struct LateEntries {
    /// The earliest time of such entries.
    earliest_us: i64,
    /// The last entry that is known to precede the restore point.
    last_in_time: u64,
}

impl Replay {
    pub(super) fn from_empty(store: ShardStore, cache_bytes: usize, first: u64) -> Result<Self, RebuildError> {
        let machine = load(&store, cache_bytes)?;
        let mark = AppliedMark { term: 0, index: 0, membership: encode_stored(&StoredMembership::default()).into() };
        Ok(Self::new(store, machine, mark, first))
    }

    fn new(store: ShardStore, machine: Machine, mark: AppliedMark, next: u64) -> Self {
        Self {
            store,
            machine,
            mark,
            next,
            waiting: Vec::new(),
            bytes: 0,
            until_us: None,
            late: None,
            last: None,
            end: u64::MAX,
        }
    }

    /// Omits the entries after `index`, and those proposed after `until_us` (microseconds UTC).
    pub fn up_to(self, index: u64, until_us: Option<i64>) -> Self {
        Self { end: index, until_us, ..self }
    }

    /// Returns the index of the next entry that the replay needs.
    pub fn next(&self) -> u64 {
        self.next
    }

    /// Replays the next encoded log entry. Entries that are already applied are skipped.
    ///
    /// # Errors
    /// Fails if the entry is damaged or out of order.
    pub fn take(&mut self, frame: Bytes) -> Result<(), RebuildError> {
        let shard = self.store.id();
        let entry = LogEntry::decode(frame).map_err(|error| RebuildError::log(shard, &error))?;
        if entry.index < self.next || entry.index > self.last.unwrap_or(self.end) {
            return Ok(());
        }
        if entry.index != self.next && self.late.is_none() {
            let why = format!("found entry {}, expected entry {}", entry.index, self.next);
            return Err(RebuildError::log(shard, &why));
        }
        let payload = decode_payload(entry.payload.clone()).map_err(|error| RebuildError::log(shard, &error))?;
        // Membership entries no longer matter.
        let proposal = if let Payload::Normal(proposal) = payload { Some(proposal) } else { None };
        let batch = proposal.as_ref().map(|proposal| self.machine.decode(&proposal.payload)).transpose();
        let batch = batch.map_err(|error| RebuildError::machine(shard, error))?;
        if let (None, Some(until_us), Some(stamp_us)) = (self.last, self.until_us, batch.as_ref().and_then(stamp_of)) {
            if stamp_us > until_us {
                let last_in_time = entry.index.saturating_sub(1);
                let late = self.late.get_or_insert(LateEntries { earliest_us: stamp_us, last_in_time });
                late.earliest_us = late.earliest_us.min(stamp_us);
            } else if let Some(late) = &mut self.late
                && late.earliest_us - stamp_us > MAX_CLOCK_SKEW_US
            {
                late.last_in_time = entry.index;
            }
        }
        if self.late.is_some() {
            return Ok(());
        }
        self.bytes += proposal.map_or(0, |proposal| proposal.payload.len());
        self.waiting.extend(batch);
        (self.mark.term, self.mark.index, self.next) = (entry.term, entry.index, entry.index + 1);
        if self.waiting.len() >= MAX_GROUP_BATCHES || self.bytes >= MAX_GROUP_BYTES { self.commit() } else { Ok(()) }
    }

    /// Returns whether the caller must feed the log again from its beginning, and prepares for that pass. This is
    /// needed if a fast clock dated an entry after the restore point although some later entries precede that point.
    /// Nothing that was acknowledged before the restore point may be omitted.
    pub fn needs_another_pass(&mut self) -> bool {
        self.last = self.late.take().map(|late| late.last_in_time).filter(|last| *last >= self.next);
        self.last.is_some()
    }

    fn commit(&mut self) -> Result<(), RebuildError> {
        let batches = std::mem::take(&mut self.waiting);
        self.bytes = 0;
        apply(&self.store, &mut self.machine, batches, self.mark.clone()).map(drop)
    }

    /// Finishes the replay, and returns the head of the audit log.
    pub fn end(mut self) -> Result<RecordHead, RebuildError> {
        self.commit()?;
        Ok(head(&self.machine))
    }
}

pub(super) fn head(machine: &Machine) -> RecordHead {
    RecordHead { size: machine.record().size(), root: machine.record().root() }
}

pub(super) fn apply(
    store: &ShardStore,
    machine: &mut Machine,
    batches: Vec<Decoded>,
    mark: AppliedMark,
) -> Result<crate::raft::Effects, RebuildError> {
    let (shard, rows): (ShardId, _) = (store.id(), store.rows());
    let mut effects = machine.apply(&rows, batches).map_err(|error| RebuildError::machine(shard, error))?;
    store.raise_level(machine.level())?;
    // Record the erasures, so that the node also removes the erased data from disk once it runs.
    rows.commit_erasing(std::mem::take(&mut effects.changes), mark, &effects.erased)?;
    machine.committed();
    Ok(effects)
}
