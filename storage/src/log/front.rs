//! The in-memory view of a shard's log, called its front. It includes submitted operations that are not on disk yet, so
//! that they can be read immediately.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use hansard_domain::ShardId;

use super::ledger::ShardLedger;
use crate::entry::LogEntry;
use crate::mark::{LogBounds, LogPosition, Vote};
use crate::state::former_replica::FormerReplica;

/// One entry. Its frame stays in memory until it is on disk and has been evicted from the cache.
pub(super) struct Slot {
    pub(super) term: u64,
    pub(super) frame: Option<Bytes>,
}

/// The shard's log state after all submitted operations.
pub(super) struct FrontState {
    pub(super) bounds: LogBounds,
    pub(super) vote: Option<Vote>,
    /// The log index of the first slot.
    first: u64,
    slots: VecDeque<Slot>,
    pub(super) removed: bool,
}

pub(super) enum EntryLookup {
    /// The entry's frame is in memory.
    Memory(Bytes),
    /// The entry is only on disk, and has this term.
    Disk(u64),
    Nothing,
}

/// The in-memory view of one shard's log.
pub(crate) struct Front {
    pub(crate) number: u32,
    pub(crate) id: ShardId,
    /// Held while an operation is added to `state` and to the queue, so that both see the same order. Readers and the
    /// writer never take it.
    pub(super) order: Mutex<()>,
    state: Mutex<FrontState>,
    /// The index of the last durable entry, or 0 if none is known to be durable.
    synced: AtomicU64,
    /// Whether `former_log_end` is set, for checks without the lock.
    has_former_log_end: AtomicBool,
    /// The last log position of this shard's previous replica on this node. Cleared once this replica's log is durable
    /// up to that position.
    former_log_end: Mutex<Option<LogPosition>>,
}

impl Front {
    pub(crate) fn new(number: u32, id: ShardId) -> Self {
        let state =
            FrontState { bounds: LogBounds::default(), vote: None, first: 0, slots: VecDeque::new(), removed: false };
        Self {
            number,
            id,
            order: Mutex::new(()),
            state: Mutex::new(state),
            synced: AtomicU64::new(0),
            has_former_log_end: AtomicBool::new(false),
            former_log_end: Mutex::new(None),
        }
    }

    /// Builds the front of a replayed shard, whose entries are all on disk.
    pub(crate) fn from_ledger(shard: &ShardLedger) -> Self {
        let front = Self::new(shard.state.number, shard.state.id);
        {
            let mut state = front.state();
            state.bounds = LogBounds { purged: shard.state.purged, last: shard.state.last };
            state.vote = shard.state.vote;
            state.first = shard.entries.first_key_value().map_or(0, |(index, _)| *index);
            state.slots = shard.entries.values().map(|(term, _)| Slot { term: *term, frame: None }).collect();
        }
        front.set_synced(shard.state.last);
        front
    }

    pub(super) fn set_synced(&self, last: Option<LogPosition>) {
        self.synced.store(last.map_or(0, |(_, index)| index), Ordering::Release);
        if self.has_former_log_end.load(Ordering::Relaxed) && last >= self.former_log_end() {
            self.set_former_log_end(None);
        }
    }

    fn set_former_log_end(&self, former_log_end: Option<LogPosition>) {
        *self.former_log_end.lock().unwrap_or_else(PoisonError::into_inner) = former_log_end;
        self.has_former_log_end.store(former_log_end.is_some(), Ordering::Relaxed);
    }

    /// Returns the index of the last entry known to be durable, or 0 if there is none.
    pub(crate) fn synced(&self) -> u64 {
        self.synced.load(Ordering::Acquire)
    }

    /// Returns the log's bounds, including operations that are not durable yet.
    pub(crate) fn bounds(&self) -> LogBounds {
        self.state().bounds
    }

    /// Takes over the vote and last log position of this shard's previous replica on this node. This replica must have
    /// no pending writes. Returns the vote if it is newer than the log's, in which case the caller must persist it.
    pub(crate) fn inherit_from(&self, former: &FormerReplica) -> Option<Vote> {
        let mut state = self.state();
        self.set_former_log_end(former.last.filter(|last| state.bounds.last < Some(*last)));
        let term = |vote: Option<Vote>| vote.map(|vote| vote.term);
        let newer = former.vote.filter(|_| term(former.vote) > term(state.vote));
        state.vote = newer.or(state.vote);
        newer
    }

    /// See [`ShardLog::former_log_end`](crate::ShardLog::former_log_end).
    pub(crate) fn former_log_end(&self) -> Option<LogPosition> {
        *self.former_log_end.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the most recently submitted vote.
    pub(crate) fn vote(&self) -> Option<Vote> {
        self.state().vote
    }

    pub(super) fn state(&self) -> MutexGuard<'_, FrontState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Evicts the frame of an entry that is on disk, and returns the bytes freed.
    pub(super) fn evict(&self, term: u64, index: u64) -> usize {
        let mut state = self.state();
        let at = index.wrapping_sub(state.first) as usize;
        match state.slots.get_mut(at) {
            Some(slot) if slot.term == term => slot.frame.take().map_or(0, |frame| frame.len()),
            _ => 0,
        }
    }
}

/// Returns the total size of the cached frames in `slots`.
fn cached(slots: impl Iterator<Item = Slot>) -> usize {
    slots.filter_map(|slot| slot.frame).map(|frame| frame.len()).sum()
}

impl FrontState {
    /// Appends entries, and returns the total size of their frames.
    pub(super) fn append(&mut self, entries: &[LogEntry]) -> usize {
        let mut bytes = 0;
        for entry in entries {
            match self.bounds.last {
                Some((term, index)) => {
                    assert!(entry.index == index + 1, "entry {} leaves a hole after {index}", entry.index);
                    assert!(entry.term >= term, "the term of entry {} is below that of the one before", entry.index);
                }
                None => assert!(entry.index <= 1, "the first entry of a log is 0 or 1, not {}", entry.index),
            }
            if self.slots.is_empty() {
                self.first = entry.index;
            }
            bytes += entry.encoded_len();
            self.slots.push_back(Slot { term: entry.term, frame: Some(entry.encoded()) });
            self.bounds.last = Some((entry.term, entry.index));
        }
        bytes
    }

    /// Returns the position of the entry at `index`, which may be the last purged entry.
    pub(super) fn position(&self, index: u64) -> Option<LogPosition> {
        if let Some((_, purged)) = self.bounds.purged
            && purged == index
        {
            return self.bounds.purged;
        }
        let at = index.checked_sub(self.first)?;
        self.slots.get(at as usize).map(|slot| (slot.term, index))
    }

    /// Drops the entries after `last`. Returns the new last position and the bytes freed.
    pub(super) fn truncate_after(&mut self, last: Option<u64>) -> (Option<LogPosition>, usize) {
        let keep = match last {
            Some(index) => (index + 1).saturating_sub(self.first) as usize,
            None => 0,
        };
        let end = match last {
            Some(index) if self.bounds.last.is_some_and(|(_, l)| index >= l) => self.bounds.last,
            Some(index) => Some(self.position(index).expect("a log must be truncated at an entry that is not purged")),
            None => {
                assert!(self.bounds.purged.is_none(), "a purged log cannot be fully truncated");
                None
            }
        };
        let freed = if keep < self.slots.len() { cached(self.slots.drain(keep..)) } else { 0 };
        self.bounds.last = end;
        (end, freed)
    }

    /// Drops the entries up to `upto`. If the log has a different entry or none at that index, a snapshot has replaced
    /// the log, so it is reset and all entries are dropped.
    ///
    /// Returns whether the log was reset and the bytes freed, or `None` if `upto` was already purged.
    pub(super) fn purge(&mut self, upto: LogPosition) -> Option<(bool, usize)> {
        if self.bounds.purged.is_some_and(|(_, index)| index >= upto.1) {
            return None;
        }
        let reset = self.position(upto.1) != Some(upto);
        let keep_from = if reset { self.slots.len() } else { (upto.1 + 1 - self.first) as usize };
        let freed = cached(self.slots.drain(..keep_from));
        self.first = upto.1 + 1;
        self.bounds.purged = Some(upto);
        if reset {
            self.bounds.last = Some(upto);
        }
        Some((reset, freed))
    }

    pub(super) fn find(&self, index: u64) -> EntryLookup {
        let slot = index.checked_sub(self.first).and_then(|at| self.slots.get(at as usize));
        match slot {
            Some(Slot { frame: Some(frame), .. }) => EntryLookup::Memory(frame.clone()),
            Some(slot) => EntryLookup::Disk(slot.term),
            None => EntryLookup::Nothing,
        }
    }

    /// Marks the shard as removed and drops all entries. Returns the bytes freed.
    pub(super) fn remove(&mut self) -> usize {
        self.removed = true;
        cached(self.slots.drain(..))
    }
}
