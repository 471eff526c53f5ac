//! Implements openraft's state machine. Applies all waiting entries in one commit of rows, then sends responses and
//! events.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use hansard_domain::meta::MetaView;
use hansard_domain::read::room_list::ListChange;
use hansard_domain::{Action, Command, ShardId};
use hansard_failpoint::{self as failpoint, Point};
use hansard_runtime::telemetry::Parents;
use hansard_storage::{AppliedMark, ShardRows, ShardStore};
use openraft::storage::{ApplyResponder, EntryResponder, RaftStateMachine};
use tokio::sync::watch;

use super::{
    blocking::blocking,
    log::{invalid, reload},
    machine::{Machine, MachineError},
    membership,
    progress::Progress,
    proposal::{Decoded, Outcomes},
    sink::ApplySink,
    snapshot::{SnapshotBuilder, SnapshotHandle, meta_of},
    snapshot_cache::SnapshotCache,
    tuning::Tuning,
    types::{LogId, Payload, Snapshot, SnapshotMeta, StoredMembership, Types, log_id, parts},
};

/// The maximum number of entries per commit, which bounds memory use during a long catch-up.
const MAX_ENTRIES_PER_COMMIT: usize = 64;
const MAX_BYTES_PER_COMMIT: usize = 4 * 1024 * 1024;

/// One shard's state, owned by its apply task.
pub struct StateMachine {
    shard: ShardId,
    store: ShardStore,
    rows: ShardRows,
    machine: Machine,
    applied: Option<LogId>,
    membership: StoredMembership,
    membership_bytes: Bytes,
    view: watch::Sender<Arc<MetaView>>,
    sink: Arc<dyn ApplySink>,
    progress: Arc<Progress>,
    cache: Arc<SnapshotCache>,
    cache_bytes: usize,
}

/// The entries collected for one commit.
#[derive(Default)]
struct CommitGroup {
    batches: Vec<Decoded>,
    bytes: usize,
    spans: Parents,
    /// For each entry in log order: whether it has a batch, and the responder of the waiting caller.
    entries: Vec<(bool, Option<ApplyResponder<Types>>)>,
    last: Option<LogId>,
    membership: Option<StoredMembership>,
}

impl CommitGroup {
    /// Whether apply reads many old rows from the disk, which must not hold up the other shards.
    fn erases(&self) -> bool {
        let erases = |command: &Command| matches!(command.action, Action::Expire { .. } | Action::Erase { .. });
        self.batches.iter().any(|batch| matches!(batch, Decoded::Room(batch) if batch.commands.iter().any(erases)))
    }

    fn is_full(&self) -> bool {
        self.entries.len() >= MAX_ENTRIES_PER_COMMIT || self.bytes >= MAX_BYTES_PER_COMMIT
    }
}

impl StateMachine {
    /// Loads the state machine from `store`. After a restart, this is the state as of the last flush.
    pub fn load(
        store: ShardStore,
        view: watch::Sender<Arc<MetaView>>,
        sink: Arc<dyn ApplySink>,
        progress: Arc<Progress>,
        tuning: &Tuning,
    ) -> Result<StateMachine, StartError> {
        let shard = store.id();
        let rows = store.rows();
        let cache_bytes = tuning.shard_cache_bytes;
        let machine = Machine::load(shard, &rows, &view, cache_bytes)?;
        let empty = membership::encode_stored(&StoredMembership::default()).into();
        let mut state = StateMachine {
            shard,
            store,
            rows,
            machine,
            applied: None,
            membership: StoredMembership::default(),
            membership_bytes: empty,
            view,
            sink,
            progress,
            cache: SnapshotCache::new(tuning.snapshot_keep, tuning.snapshot_chunk_bytes),
            cache_bytes,
        };
        state.adopt_mark()?;
        Ok(state)
    }

    /// Initialises the applied position and the membership from the rows' applied mark.
    fn adopt_mark(&mut self) -> Result<(), StartError> {
        if let Some(mark) = self.rows.applied() {
            self.membership = membership::decode_stored(&mark.membership)?;
            self.membership_bytes = mark.membership;
            self.applied = Some(log_id(mark.term, mark.index));
            self.sink.loaded(self.shard, (mark.term, mark.index));
            self.progress.advance(mark.term, mark.index, self.machine.record());
            self.progress.set_baseline(self.machine.record().size(), self.rows.written());
        }
        Ok(())
    }

    fn add_entry(&self, (entry, responder): EntryResponder<Types>, group: &mut CommitGroup) -> io::Result<()> {
        let position = entry.position();
        let has_batch = match entry.into_payload() {
            Payload::Blank => false,
            Payload::Membership(members) => {
                group.membership = Some(StoredMembership::new(Some(position), members));
                false
            }
            Payload::Normal(mut proposal) => {
                if proposal.payload.is_empty() {
                    proposal = reload(&self.store.log(), position)?;
                }
                group.bytes += proposal.payload.len();
                if !proposal.spans.is_empty() {
                    group.spans = Parents::merge([&group.spans, &proposal.spans]);
                }
                let decoded = match proposal.decoded {
                    Some(decoded) => decoded,
                    None => self.machine.decode(&proposal.payload).map_err(invalid)?,
                };
                group.batches.push(decoded);
                true
            }
        };
        group.entries.push((has_batch, responder));
        group.last = Some(position);
        Ok(())
    }

    /// Applies a group of entries and commits their rows with the applied mark. Only then does it respond to callers
    /// and publish events.
    fn commit(&mut self, group: CommitGroup) -> io::Result<()> {
        let Some(last) = group.last else { return Ok(()) };
        let (term, index) = parts(&last);
        let mut apply = group.spans.start("apply");
        apply.set("shard", || self.shard.to_string());
        apply.set("index", || index as i64);
        apply.set("entries", || group.entries.len() as i64);
        let started = Instant::now();
        let had_batches = !group.batches.is_empty();
        let erases = group.erases();
        let run = || self.machine.apply(&self.rows, group.batches);
        let effects = if erases { blocking(run) } else { run() }.map_err(invalid)?;
        if let Some(stored) = group.membership {
            self.membership_bytes = membership::encode_stored(&stored).into();
            self.membership = stored;
        }
        let level = self.machine.level();
        if level > self.store.level() {
            let why = "earlier releases can no longer open this node's data";
            tracing::info!(shard = %self.shard, feature_level = level, why, "new feature level is active");
            blocking(|| self.store.raise_level(level)).map_err(io::Error::other)?;
        }
        let list_changes: Vec<ListChange> = effects.changes.iter().filter_map(ListChange::from_row).collect();
        let mark = AppliedMark { term, index, membership: self.membership_bytes.clone() };
        let write = || self.rows.commit_erasing(effects.changes, mark, &effects.erased);
        if erases { blocking(write) } else { write() }.map_err(io::Error::other)?;
        self.applied = Some(last);
        if had_batches {
            self.machine.committed();
        }
        self.progress.note_needed_pages(&effects.archived);
        self.progress.advance(term, index, self.machine.record());
        self.progress.cache_bytes.store(self.machine.cache_bytes(), Ordering::Relaxed);
        self.progress.timings().applies.observe(started.elapsed());
        drop(apply);
        failpoint::pass(Point::Applied);
        let mut outcomes = effects.outcomes.into_iter();
        for (has_batch, responder) in group.entries {
            let outcome = if has_batch { outcomes.next().expect("each batch has outcomes") } else { Outcomes::None };
            if let Some(responder) = responder {
                responder.send(outcome);
            }
        }
        self.sink.advanced(self.shard, (term, index), &list_changes);
        if !effects.applied.updates.is_empty() {
            self.sink.applied(self.shard, &effects.applied);
        }
        Ok(())
    }
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error(transparent)]
    Machine(#[from] MachineError),
    #[error("invalid membership in the applied mark: {0}")]
    Membership(#[from] super::entry::PayloadError),
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = SnapshotHandle;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + Send,
    {
        let mut group = CommitGroup::default();
        while let Some(item) = entries.next().await {
            self.add_entry(item?, &mut group)?;
            if group.is_full() {
                self.commit(std::mem::take(&mut group))?;
                tokio::task::yield_now().await;
            }
        }
        self.commit(group)
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder::new(self.store.clone(), &self.cache)
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: SnapshotHandle) -> Result<(), io::Error> {
        let mark = blocking(|| snapshot.install(&self.store)).map_err(io::Error::other)?;
        if Some(log_id(mark.term, mark.index)) != meta.last_log_id {
            return Err(io::Error::other("the snapshot's rows do not match the log id in its header"));
        }
        self.rows = self.store.rows();
        let machine = Machine::load(self.shard, &self.rows, &self.view, self.cache_bytes);
        self.machine = machine.map_err(io::Error::other)?;
        self.adopt_mark().map_err(io::Error::other)?;
        self.sink.replaced(self.shard);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        if self.applied.is_none() {
            return Ok(None);
        }
        let outgoing = self.cache.current(&self.store).map_err(io::Error::other)?;
        let meta = meta_of(Some(outgoing.source.mark()))?;
        Ok(Some(Snapshot { meta, snapshot: SnapshotHandle::Outgoing(outgoing) }))
    }
}
