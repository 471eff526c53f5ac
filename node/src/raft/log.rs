//! Implements openraft's log storage on a shard's part of the node's log.

use std::collections::VecDeque;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, Mutex};

use hansard_domain::bug::{self, Bug};
use hansard_failpoint::{self as failpoint, Point};
use hansard_runtime::telemetry::{self, Parents, Phase};
use hansard_storage::{LogEntry, ShardLog};
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};

use super::entry::Entry;
use super::proposal::Proposal;
use super::types::{LogId, Payload, Types, Vote, log_id};

/// How many local proposals keep their decoded batch for apply. Only a few entries are in flight at a time, so this is
/// exceeded only when apply falls behind; the entries are then decoded from the log.
const MAX_LOCAL_PROPOSALS: usize = 64;

/// The maximum bytes of batches that one read for the state machine holds in memory. After a restart, the read can
/// cover the whole log.
const APPLY_BYTES: usize = 4 << 20;

/// A shard's log, adapted for openraft. Clones share the same log.
#[derive(Clone)]
pub struct LogStore {
    log: ShardLog,
    /// The maximum bytes of entries in one read for replication.
    read_bytes: usize,
    local_proposals: Arc<Mutex<VecDeque<(LogId, Proposal)>>>,
}

impl LogStore {
    pub fn new(log: ShardLog, read_bytes: usize) -> LogStore {
        LogStore { log, read_bytes, local_proposals: Arc::default() }
    }

    /// Keeps and returns an entry's proposal, if this node made it.
    fn remember<'a>(&self, entry: &'a Entry) -> Option<&'a Proposal> {
        let Payload::Normal(proposal @ Proposal { decoded: Some(_), .. }) = entry.payload() else { return None };
        let mut local_proposals = self.local_proposals.lock().expect("lock not poisoned");
        if local_proposals.len() == MAX_LOCAL_PROPOSALS {
            local_proposals.pop_front();
        }
        local_proposals.push_back((entry.position(), proposal.clone()));
        Some(proposal)
    }

    /// Returns the spans of the traced commands in `entries` that have not been applied yet.
    #[inline]
    pub(super) fn spans_of(&self, entries: &[Entry]) -> Parents {
        if !telemetry::is_tracing() {
            return Parents::default();
        }
        let local_proposals = self.local_proposals.lock().expect("lock not poisoned");
        let among = local_proposals.iter().filter(|(id, _)| entries.iter().any(|entry| entry.position() == *id));
        Parents::merge(among.map(|(_, proposal)| &proposal.spans))
    }

    fn recall(&self, id: LogId) -> Option<Proposal> {
        let mut local_proposals = self.local_proposals.lock().expect("lock not poisoned");
        let at = local_proposals.iter().position(|(other, _)| *other == id)?;
        local_proposals.remove(at).map(|(_, proposal)| proposal)
    }

    fn read(&self, from: u64, to: u64, max_bytes: usize) -> io::Result<Vec<Entry>> {
        let first = self.log.bounds().purged.map_or(0, |(_, index)| index + 1);
        let from = from.max(first);
        let mut stored = self.log.read(from, to, max_bytes)?;
        if stored.is_empty() && from == 0 && to > 1 {
            // A log that was never purged starts at index 0 if it was bootstrapped, and otherwise at 1.
            stored = self.log.read(1, to, max_bytes)?;
        }
        stored.into_iter().map(|entry| Entry::from_stored(entry).map_err(invalid)).collect()
    }
}

/// Reads the batch of an entry again after [`Entry::unloaded`].
pub(super) fn reload(log: &ShardLog, id: LogId) -> io::Result<Proposal> {
    let stored = log.read(id.index, id.index + 1, usize::MAX)?.pop();
    let stored = stored.filter(|stored| log_id(stored.term, stored.index) == id);
    let stored = stored.ok_or_else(|| io::Error::other(format!("committed entry {id} is missing from the log")))?;
    Ok(Proposal::stored(stored.payload))
}

pub(super) fn invalid(error: impl std::error::Error + Send + Sync + 'static) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

fn to_vote(stored: hansard_storage::Vote) -> Vote {
    if stored.committed { Vote::new_committed(stored.term, stored.node) } else { Vote::new(stored.term, stored.node) }
}

/// Converts a range of indexes to its inclusive start and exclusive end.
fn bounds(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let from = match range.start_bound() {
        Bound::Included(&from) => from,
        Bound::Excluded(&before) => before.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let to = match range.end_bound() {
        Bound::Included(&last) => last.saturating_add(1),
        Bound::Excluded(&to) => to,
        Bound::Unbounded => u64::MAX,
    };
    (from, to)
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry>, io::Error> {
        let (from, to) = bounds(&range);
        self.read(from, to, usize::MAX)
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.log.vote().map(to_vote))
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, io::Error> {
        self.read(start, end, self.read_bytes)
    }

    /// Reads entries for the state machine. openraft collects the whole stream before it applies the first entry, so
    /// batches beyond [`APPLY_BYTES`] are left in the log.
    async fn entries_stream<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> impl futures_util::Stream<Item = Result<Entry, io::Error>> + Send {
        let (from, to) = bounds(&range);
        let pages = Pages { store: self.clone(), next: from, to, page: VecDeque::new(), failed: false, bytes: 0 };
        futures_util::stream::iter(pages)
    }
}

/// Reads a range of the log page by page.
struct Pages {
    store: LogStore,
    next: u64,
    to: u64,
    page: VecDeque<Entry>,
    failed: bool,
    /// The total size of the batches read so far.
    bytes: usize,
}

impl Iterator for Pages {
    type Item = io::Result<Entry>;

    fn next(&mut self) -> Option<io::Result<Entry>> {
        if self.page.is_empty() {
            if self.failed || self.next >= self.to {
                return None;
            }
            match self.store.read(self.next, self.to, self.store.read_bytes) {
                Ok(entries) => self.page = entries.into(),
                Err(error) => {
                    self.failed = true;
                    return Some(Err(error));
                }
            }
        }
        let entry = self.page.pop_front()?;
        self.next = entry.position().index + 1;
        if let Payload::Normal(proposal) = entry.payload() {
            self.bytes += proposal.payload.len();
        }
        Some(Ok(match self.store.recall(entry.position()) {
            Some(local_proposal) => entry.with_local_proposal(&local_proposal),
            None if self.bytes > APPLY_BYTES => entry.unloaded(),
            None => entry,
        }))
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = LogStore;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, io::Error> {
        let bounds = self.log.bounds();
        let purged = bounds.purged.map(|(term, index)| log_id(term, index));
        let last = bounds.last.map(|(term, index)| log_id(term, index));
        Ok(LogState { last_purged_log_id: purged, last_log_id: last })
    }

    async fn get_log_reader(&mut self) -> LogStore {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        let vote = hansard_storage::Vote {
            term: vote.leader_id.term,
            node: vote.leader_id.voted_for,
            committed: vote.committed,
        };
        self.log.save_vote(vote).await?;
        failpoint::pass(Point::VoteSaved);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + Send,
        I::IntoIter: Send,
    {
        let mut fsync = Phase::default();
        let entries: Vec<LogEntry> = entries
            .into_iter()
            .map(|entry| {
                if let Some(proposal) = self.remember(&entry) {
                    fsync.absorb(proposal.spans.start("fsync"));
                }
                entry.to_stored()
            })
            .collect();
        if bug::is(Bug::AckOnAppend) {
            callback.io_completed(Ok(()));
            self.log.append(&entries, Box::new(|_| {}));
            return Ok(());
        }
        let flushed = move |result| {
            drop(fsync);
            failpoint::pass(Point::AppendFlushed);
            callback.io_completed(result);
        };
        self.log.append(&entries, Box::new(flushed));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<(), io::Error> {
        self.log.truncate_after(last.map(|id| id.index)).await?;
        failpoint::pass(Point::LogTruncated);
        Ok(())
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), io::Error> {
        self.log.purge(super::types::parts(&upto)).await?;
        failpoint::pass(Point::LogPurged);
        Ok(())
    }
}
