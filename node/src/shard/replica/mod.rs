//! The parts common to every replica, whatever its state machine: reads, leadership, membership and status.

mod freshness;
mod heartbeats;
mod history;
pub(super) mod lag;
pub(super) mod leadership;
pub(super) mod log_reader;
mod membership;
pub(super) mod names;
mod pages;
mod read_index;
pub(super) mod readers;
mod reading;
mod reads;
mod succession;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use hansard_domain::ShardId;
use hansard_domain::archive::{self, PageId, PageRows};
use hansard_runtime::Clock;
use hansard_storage::{ShardRows, ShardStore, StoreError};
use openraft::RaftState;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::{OwnedRwLockWriteGuard, RwLock, mpsc, watch};

use self::freshness::Freshness;
use super::error::{ProposeError, ReadError, unreadable};

use self::lag::Lag;
use self::leadership::Leadership;
use self::names::Names;
use self::pages::Pages;
use self::readers::Readers;
use self::reading::{AnyQuery, AnyValue, Reading};
use self::reads::Reader;
use self::succession::Succession;
use crate::archive::Consumer;
use crate::raft::types::{Group, Types};
use crate::raft::{Admission, CATCH_UP_LAG, Detector, NodeInfo, Peers, Progress, RecordHead, Tuning};
use crate::ticks::Ticks;

/// How long a stale read waits for apply to reach the leader's index. Beyond that, asking the leader is faster.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(500);

/// This node's membership in a shard's Raft group, and the state that its tasks share.
pub(super) struct Consensus {
    pub(super) group: Group,
    pub(super) progress: Arc<Progress>,
    pub(super) admission: Admission,
    pub(super) names: Names,
    pub(super) peers: Arc<Peers>,
}

/// This node's replica of a shard. Clones are handles to the same replica.
#[derive(Clone)]
pub struct Replica {
    pub(super) inner: Arc<Inner>,
}

pub(super) struct Inner {
    id: ShardId,
    pub(super) group: Group,
    pub(super) store: ShardStore,
    progress: Arc<Progress>,
    pub(super) tuning: Tuning,
    pub(super) ticks: Ticks,
    detector: Arc<Detector>,
    peers: Arc<Peers>,
    leadership: watch::Receiver<Leadership>,
    reads: mpsc::Sender<Reader>,
    readers: Arc<Readers>,
    pub(super) pages: Pages,
    freshness: Freshness,
    admission: Admission,
    /// The index after the last log entry whose purge was requested.
    purge_requested_before: AtomicU64,
    /// See [`Replica::quiesce`].
    pub(super) gate: Arc<RwLock<()>>,
}

#[derive(Clone, Debug)]
pub struct ReplicaStatus {
    pub shard: ShardId,
    /// The voters of the effective membership, including both halves of a joint membership.
    pub voters: Vec<NodeInfo>,
    /// Members without a vote.
    pub learners: Vec<NodeInfo>,
    pub leadership: Leadership,
    /// Index of the last entry in the log; 0 if there is none.
    pub last_index: u64,
    /// Index of the last applied entry; 0 if there is none.
    pub applied_index: u64,
    /// The audit log's size and root as of the last applied entry.
    pub record: RecordHead,
}

impl Replica {
    #[expect(clippy::disallowed_methods, reason = "they end with the replica")]
    pub(super) fn start(
        id: ShardId,
        consensus: Consensus,
        store: ShardStore,
        readers: Arc<Readers>,
        clock: Arc<dyn Clock>,
        tuning: Tuning,
    ) -> Replica {
        let Consensus { group, progress, admission, names, peers } = consensus;
        let (detector, ticks) = (peers.detector().clone(), peers.ticks);
        let (leadership_tx, leadership) = watch::channel(Leadership::default());
        let (reads, queue) = mpsc::channel(reads::MAX_QUEUED);
        let watch = leadership::Watch {
            shard: id,
            names,
            group: group.clone(),
            progress: progress.clone(),
            detector: detector.clone(),
            ticks,
            tick: tuning.heartbeat,
            quorum_timeout: tuning.election_max,
        };
        tokio::spawn(leadership::track(watch, leadership_tx));
        let succession =
            Succession { shard: id, group: group.clone(), detector: detector.clone(), turn: tuning.heartbeat };
        tokio::spawn(succession.run(leadership.clone()));
        tokio::spawn(heartbeats::run(group.clone(), leadership.clone(), ticks));
        tokio::spawn(reads::confirm(group.clone(), progress.clone(), queue));
        Replica {
            inner: Arc::new(Inner {
                id,
                group,
                store,
                progress,
                tuning,
                ticks,
                detector,
                peers,
                leadership,
                reads,
                pages: Pages::new(readers.pages.clone(), id),
                readers,
                freshness: Freshness::new(clock),
                admission,
                purge_requested_before: AtomicU64::new(0),
                gate: Arc::default(),
            }),
        }
    }

    pub fn id(&self) -> ShardId {
        self.inner.id
    }

    /// Returns this node's id.
    pub fn node(&self) -> u64 {
        *self.inner.group.node_id()
    }

    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.inner.leadership.clone()
    }

    /// Whether this node leads and a quorum has responded recently. A partitioned leader does not qualify.
    pub fn is_leader(&self) -> bool {
        let now = self.leads();
        now.leader == Some(self.node()) && now.in_contact
    }

    pub(crate) fn leads(&self) -> Leadership {
        *self.inner.leadership.borrow()
    }

    /// Fails unless this replica is the serving leader.
    pub(super) fn require_serving(&self) -> Result<(), ProposeError> {
        let now = self.leads();
        if now.serving {
            Ok(())
        } else {
            Err(ProposeError::NotLeader { leader: now.leader.filter(|&leader| leader != self.node()) })
        }
    }

    /// Quiesces the shard: waits until all entries proposed here have finished, and blocks new ones until the guard is
    /// dropped.
    pub(crate) async fn quiesce(&self) -> OwnedRwLockWriteGuard<()> {
        self.inner.gate.clone().write_owned().await
    }

    pub(crate) fn store(&self) -> &ShardStore {
        &self.inner.store
    }

    /// Returns the locally applied rows. A failed read makes the node give up its leaderships.
    ///
    /// A read of archived rows waits for their page only within [`Replica::read`] or [`Replica::read_applied`].
    /// Elsewhere it fails with [`StoreError::NeedsPage`] unless the page is cached, and the page is fetched for a retry.
    pub fn rows(&self) -> ShardRows {
        self.inner.store.rows().for_reader().with_pages(self.inner.pages.waiting.clone())
    }

    /// Like [`Replica::rows`], but a read of a page that is not cached fails at once, even on a reader thread. The page
    /// is fetched for a retry. Use this where other requests would wait behind the read.
    pub(crate) fn rows_without_waiting(&self) -> ShardRows {
        self.inner.store.rows().for_reader().with_pages(self.inner.pages.immediate.clone())
    }

    /// Whether the history stores have just failed. Work that can do without a page should then not wait for it.
    pub(crate) fn is_archive_failing(&self) -> bool {
        self.inner.pages.cache.is_failing()
    }

    /// Returns the rows of a page, from the cache or from a store. Returns `None` if the page is no longer archived.
    pub(in crate::shard) async fn load_page(&self, id: PageId) -> Result<Option<PageRows>, ProposeError> {
        let Some((page, object)) = archive::locate(&self.rows(), id).map_err(unreadable)? else { return Ok(None) };
        let fetch = self.inner.pages.cache.get(self.id(), Consumer::User, &page, &object);
        let fetched = tokio::time::timeout(readers::MAX_WAIT, fetch);
        fetched.await.ok().flatten().map(Some).ok_or(ProposeError::HistoryUnavailable { fetching: None })
    }

    pub fn progress(&self) -> &Progress {
        &self.inner.progress
    }

    /// Performs a linearizable read of the rows.
    pub fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
    ) -> Reading<'_, T> {
        Reading::new(read, |query| self.run_query(query, true))
    }

    /// Returns an upper bound on the staleness of the local rows, on a leader or a follower, if it is within `max`.
    ///
    /// The rows hold every write acknowledged at least that long ago. If needed, this awaits `leader_index`, the
    /// applied index of a leader that a quorum has just confirmed, and then waits for local apply to reach it.
    ///
    /// # Errors
    /// Fails if the rows are not known to be that fresh.
    pub async fn age_within(
        &self,
        max: Duration,
        leader_index: impl Future<Output = Option<u64>>,
    ) -> Result<Duration, ReadError> {
        let confirm = async {
            let Some(index) = leader_index.await else { return false };
            self.inner.freshness.record_confirmation();
            let mut applied = self.inner.progress.applied();
            let reached = applied.wait_for(|(_, applied)| *applied >= index);
            matches!(tokio::time::timeout(CATCH_UP_TIMEOUT, reached).await, Ok(Ok(_)))
        };
        let leader = self.leads().leader.filter(|leader| *leader != self.node());
        self.inner.freshness.within(max, confirm).await.ok_or(ReadError::NotLeader { leader })
    }

    /// Returns the cached upper bound on the staleness of the local rows, or `None` if no leader has confirmed one
    /// since the replica started.
    pub(crate) fn known_age(&self) -> Option<Duration> {
        self.inner.freshness.age(Duration::MAX)
    }

    /// Returns the time since a leader last responded to a request made by [`Replica::age_within`].
    pub(crate) fn time_since_confirmation(&self) -> Duration {
        self.inner.freshness.time_since_confirmation()
    }

    /// Reads the locally applied rows, whether or not this replica leads. May wait for a reader thread and for the
    /// disk.
    pub fn read_applied<T: Send + 'static>(
        &self,
        read: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
    ) -> Reading<'_, T> {
        Reading::new(read, |query| self.run_query(query, false))
    }

    #[inline(never)]
    fn run_query(&self, query: AnyQuery, is_linearizable: bool) -> BoxFuture<'_, Result<AnyValue, ReadError>> {
        Box::pin(async move {
            if is_linearizable {
                self.read_index().await?;
            }
            let rows = self.rows();
            Ok(self.inner.readers.run(move || query(&rows)).await.ok_or(ReadError::Stopped)??)
        })
    }

    pub fn status(&self) -> ReplicaStatus {
        let (voters, learners) = self.members();
        ReplicaStatus {
            shard: self.id(),
            voters,
            learners,
            leadership: self.leads(),
            last_index: lag::last_index(&self.inner.group),
            applied_index: self.inner.progress.applied().borrow().1,
            record: self.inner.progress.record(),
        }
    }

    /// Whether apply lags the shard's commit index by more than `entries`, or that index is not known yet. The local
    /// log cannot show this, since it is short during a catch-up.
    pub fn is_behind(&self, entries: u64) -> bool {
        lag::is_behind(&self.inner.group, self.inner.progress.applied().borrow().1, entries)
    }

    /// Whether a follower of this leader has all but the last few entries, so that it may vote and take over the
    /// leadership.
    pub fn keeps_up(&self, follower: u64) -> bool {
        lag::missing(&self.inner.group, follower).is_some_and(|missing| missing <= CATCH_UP_LAG)
    }

    /// Returns the state that controls whether this replica may take part in consensus.
    pub(crate) fn admission(&self) -> &Admission {
        &self.inner.admission
    }

    /// Whether a majority of the voters satisfies `counts`, in both halves of a joint membership. `None` if no voters
    /// are known.
    pub(crate) async fn is_majority(&self, counts: impl Fn(u64) -> bool) -> Option<bool> {
        // The Raft state is queried directly, because the metrics may date from before the log was read.
        let group = &self.inner.group;
        let voters =
            |state: &RaftState<Types>| state.membership_state.effective().membership().get_joint_config().clone();
        let Ok(halves) = group.with_raft_state(voters).await else { return Some(false) };
        let has_majority = |voters: &BTreeSet<u64>| voters.iter().filter(|id| counts(**id)).count() > voters.len() / 2;
        halves.iter().filter(|voters| !voters.is_empty()).map(has_majority).reduce(|one, other| one && other)
    }

    /// Returns the index of the last membership change in the log, or 0 if there is none or the group has stopped.
    pub(crate) async fn membership_index(&self) -> u64 {
        let changed_at = |state: &RaftState<Types>| state.membership_state.effective().log_id().map(|id| id.index);
        self.inner.group.with_raft_state(changed_at).await.ok().flatten().unwrap_or(0)
    }

    pub fn lag(&self) -> Lag {
        lag::of(&self.inner.group, self.inner.progress.applied().borrow().1)
    }

    /// Returns how many entries a follower is not known to have, or `None` if this replica is not the leader.
    pub fn lag_of(&self, follower: u64) -> Option<u64> {
        lag::missing(&self.inner.group, follower).map(|missing| missing.min(lag::last_index(&self.inner.group)))
    }

    fn members(&self) -> (Vec<NodeInfo>, Vec<NodeInfo>) {
        let server = self.inner.group.server_metrics();
        let members = server.borrow_watched().membership_config.clone();
        let voters: Vec<u64> = members.voter_ids().collect();
        let nodes = members.nodes().map(|(id, member)| member.node(*id));
        nodes.partition(|node| voters.binary_search(&node.id).is_ok())
    }

    /// Waits until the leadership satisfies `wanted`.
    ///
    /// # Errors
    /// Fails after `timeout`, or when the shard stops.
    pub async fn wait_leadership(
        &self,
        timeout: Duration,
        wanted: impl FnMut(&Leadership) -> bool,
    ) -> Result<Leadership, ReadError> {
        let mut leadership = self.leadership();
        match tokio::time::timeout(timeout, leadership.wait_for(wanted)).await {
            Ok(Ok(seen)) => Ok(*seen),
            Ok(Err(_)) => Err(ReadError::Stopped),
            Err(_) => Err(ReadError::NoQuorum),
        }
    }

    /// Purges the log up to `index`. If no snapshot covers it yet, triggers one instead, and a later check purges.
    ///
    /// A leader postpones a purge while it sends those entries. If it steps down meanwhile, openraft neither runs that
    /// purge nor accepts it again. A newer snapshot resumes it, so a follower answers a repeated request with one.
    pub(super) async fn purge_log_to(&self, index: u64) {
        let group = &self.inner.group;
        let snapshot = group.data_metrics().borrow_watched().snapshot;
        let is_new = || self.inner.purge_requested_before.fetch_max(index + 1, Ordering::Relaxed) <= index;
        let done = if snapshot.is_some_and(|snapshot| snapshot.index >= index) && (is_new() || self.is_leader()) {
            group.trigger().purge_log(index).await
        } else {
            group.trigger().snapshot().await
        };
        if let Err(error) = done {
            tracing::debug!(shard = %self.id(), %error, "cannot purge the log: the Raft group has stopped");
        }
    }
}
