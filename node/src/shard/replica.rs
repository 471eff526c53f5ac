//! What every replica of a shard has, whatever its state machine: reads, leadership, membership, status.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_runtime::Clock;
use hansard_storage::{ShardRows, ShardStore, StoreError};
use openraft::RaftState;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::{OwnedRwLockWriteGuard, RwLock, mpsc, oneshot, watch};

use super::error::ReadError;
use super::freshness::Freshness;
use super::heartbeats;
use super::lag::{self, Lag};
use super::leadership::{self, Leadership};
use super::names::Names;
use super::readers::Readers;
use super::reads::{self, Reader, Unconfirmed};
use super::succession::Succession;
use crate::raft::types::{Group, Types};
use crate::raft::{Admission, CLOSE, Detector, NodeInfo, Progress, RecordHead, Tuning};
use crate::ticks::Ticks;

/// How long a stale read waits for apply to reach the leader's index. Beyond that, asking the leader is faster.
const CATCHING_UP: Duration = Duration::from_millis(500);

/// This node's part in a shard's group.
#[derive(Clone)]
pub(super) struct Consensus {
    pub(super) group: Group,
    pub(super) progress: Arc<Progress>,
    pub(super) admission: Admission,
    pub(super) names: Names,
    pub(super) ticks: Ticks,
}

/// This node's replica of a shard. Clones are handles to the same replica.
#[derive(Clone)]
pub struct Replica {
    pub(super) inner: Arc<Inner>,
}

pub(super) struct Inner {
    pub(super) id: ShardId,
    pub(super) group: Group,
    pub(super) store: ShardStore,
    pub(super) progress: Arc<Progress>,
    pub(super) tuning: Tuning,
    pub(super) ticks: Ticks,
    pub(super) detector: Arc<Detector>,
    leadership: watch::Receiver<Leadership>,
    reads: mpsc::Sender<Reader>,
    readers: Arc<Readers>,
    freshness: Freshness,
    admission: Admission,
    /// See [`Replica::stand_still`].
    pub(super) gate: Arc<RwLock<()>>,
}

/// A replica at a moment.
#[derive(Clone, Debug)]
pub struct ReplicaStatus {
    /// The shard.
    pub shard: ShardId,
    /// Voters of the effective membership; of both halves while it is joint.
    pub voters: Vec<NodeInfo>,
    /// Members without a vote.
    pub learners: Vec<NodeInfo>,
    /// Who leads.
    pub leadership: Leadership,
    /// Index of the last entry in the log; 0 if there is none.
    pub last_index: u64,
    /// Index of the last applied entry; 0 if there is none.
    pub applied_index: u64,
    /// The record after it.
    pub record: RecordHead,
}

impl Replica {
    #[expect(clippy::disallowed_methods, reason = "they end with the replica")]
    pub(super) fn start(
        id: ShardId,
        consensus: Consensus,
        store: ShardStore,
        detector: Arc<Detector>,
        readers: Arc<Readers>,
        clock: Arc<dyn Clock>,
        tuning: Tuning,
    ) -> Replica {
        let Consensus { group, progress, admission, names, ticks, .. } = consensus.clone();
        let (told, leadership) = watch::channel(Leadership::default());
        let (reads, queue) = mpsc::channel(reads::QUEUED);
        let watch = leadership::Watch {
            shard: id,
            names,
            group: group.clone(),
            progress: progress.clone(),
            detector: detector.clone(),
            ticks,
            tick: tuning.heartbeat,
            patience: tuning.election_max,
        };
        tokio::spawn(leadership::keep(watch, told));
        let succession =
            Succession { shard: id, group: group.clone(), detector: detector.clone(), turn: tuning.heartbeat };
        tokio::spawn(succession.keep(leadership.clone()));
        tokio::spawn(heartbeats::run(group.clone(), leadership.clone(), ticks));
        tokio::spawn(reads::confirm(consensus, queue));
        Replica {
            inner: Arc::new(Inner {
                id,
                group,
                store,
                progress,
                tuning,
                ticks,
                detector,
                leadership,
                reads,
                readers,
                freshness: Freshness::new(clock),
                admission,
                gate: Arc::default(),
            }),
        }
    }

    /// The shard.
    pub fn id(&self) -> ShardId {
        self.inner.id
    }

    /// This node.
    pub fn node(&self) -> u64 {
        *self.inner.group.node_id()
    }

    /// Who leads, now and from now on.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.inner.leadership.clone()
    }

    /// Whether this node leads and a quorum has responded recently. A partitioned leader does not qualify.
    pub fn is_leader(&self) -> bool {
        let now = self.leads();
        now.leader == Some(self.node()) && now.heard
    }

    pub(crate) fn leads(&self) -> Leadership {
        *self.inner.leadership.borrow()
    }

    /// Quiesces the shard: waits until all entries proposed here have finished, and blocks new ones until the guard is
    /// dropped.
    pub(crate) async fn stand_still(&self) -> OwnedRwLockWriteGuard<()> {
        self.inner.gate.clone().write_owned().await
    }

    /// What the replica has on the disk.
    pub(crate) fn store(&self) -> &ShardStore {
        &self.inner.store
    }

    /// The rows, as far as they are applied here.
    pub fn rows(&self) -> ShardRows {
        self.inner.store.rows()
    }

    /// How far apply has come.
    pub fn progress(&self) -> &Progress {
        &self.inner.progress
    }

    /// Waits until every write that was acknowledged before the call is in the rows here, a quorum having confirmed
    /// that this replica leads. Many readers share one confirmation.
    ///
    /// # Errors
    /// Not the leader, no quorum within the election timeout, too many readers, or stopped. Nothing was read.
    pub async fn read_index(&self) -> Result<(), ReadError> {
        let (confirmed, wait) = oneshot::channel();
        self.inner.reads.try_send(confirmed).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => ReadError::Overloaded,
            mpsc::error::TrySendError::Closed(_) => ReadError::Stopped,
        })?;
        wait.await.unwrap_or(Err(Unconfirmed::Stopped)).map_err(ReadError::from)
    }

    /// Reads the rows, linearizably.
    ///
    /// # Errors
    /// Those of [`Replica::read_index`], and what `read` says.
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, ReadError> {
        self.read_index().await?;
        self.read_applied(read).await
    }

    /// Returns an upper bound on the staleness of the local rows, on a leader or a follower, if it is within `max`.
    ///
    /// The rows hold every write acknowledged at least that long ago. If needed, this awaits `ask` for the applied
    /// index of a leader that a quorum has just confirmed, and then waits for local apply to reach it.
    ///
    /// # Errors
    /// The rows are not known to be that fresh.
    pub async fn age_within(
        &self,
        max: Duration,
        ask: impl Future<Output = Option<u64>>,
    ) -> Result<Duration, ReadError> {
        let confirm = async {
            let Some(index) = ask.await else { return false };
            self.inner.freshness.note_reached();
            let mut applied = self.inner.progress.applied();
            let reached = applied.wait_for(|(_, applied)| *applied >= index);
            matches!(tokio::time::timeout(CATCHING_UP, reached).await, Ok(Ok(_)))
        };
        let leader = self.leads().leader.filter(|leader| *leader != self.node());
        self.inner.freshness.within(max, confirm).await.ok_or(ReadError::NotLeader { leader })
    }

    /// An upper bound on the staleness of the local rows, without asking. `None` if none was confirmed since the start.
    pub(crate) fn known_age(&self) -> Option<Duration> {
        self.inner.freshness.age(Duration::MAX)
    }

    /// For how long no leader has answered the questions of [`Replica::age_within`].
    pub(crate) fn unreached_for(&self) -> Duration {
        self.inner.freshness.unreached_for()
    }

    /// Reads the rows as they are applied here, leader or not. Waits for the node's other readers, and maybe for the
    /// disk.
    ///
    /// # Errors
    /// What `read` says.
    pub async fn read_applied<T: Send + 'static>(
        &self,
        read: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, ReadError> {
        let rows = self.rows();
        let read = self.inner.readers.run(move || read(&rows)).await;
        Ok(read.ok_or(ReadError::Stopped)??)
    }

    /// The replica now.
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

    /// Whether a follower of this leader has all but the last few entries: it may vote, and take the leadership over.
    pub fn keeps_up(&self, follower: u64) -> bool {
        lag::missing(&self.inner.group, follower).is_some_and(|missing| missing <= CLOSE)
    }

    /// Whether it may take part in its group.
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
        let decides = |voters: &BTreeSet<u64>| voters.iter().filter(|id| counts(**id)).count() > voters.len() / 2;
        halves.iter().filter(|voters| !voters.is_empty()).map(decides).reduce(|one, other| one && other)
    }

    /// The index of the last change of voters in its log; 0 where there is none, or the group has stopped.
    pub(crate) async fn membership_index(&self) -> u64 {
        let changed_at = |state: &RaftState<Types>| state.membership_state.effective().log_id().map(|id| id.index);
        self.inner.group.with_raft_state(changed_at).await.ok().flatten().unwrap_or(0)
    }

    /// How far it is behind, and its followers behind it.
    pub fn lag(&self) -> Lag {
        lag::of(&self.inner.group, self.inner.progress.applied().borrow().1)
    }

    pub(super) fn members(&self) -> (Vec<NodeInfo>, Vec<NodeInfo>) {
        let server = self.inner.group.server_metrics();
        let members = server.borrow_watched().membership_config.clone();
        let voters: Vec<u64> = members.voter_ids().collect();
        let nodes = members.nodes().map(|(id, member)| member.node(*id));
        nodes.partition(|node| voters.binary_search(&node.id).is_ok())
    }

    /// Waits until the leadership is as wanted.
    ///
    /// # Errors
    /// `Err` after `within`, or when the shard stops.
    pub async fn wait_leadership(
        &self,
        within: Duration,
        wanted: impl FnMut(&Leadership) -> bool,
    ) -> Result<Leadership, ReadError> {
        let mut leadership = self.leadership();
        match tokio::time::timeout(within, leadership.wait_for(wanted)).await {
            Ok(Ok(seen)) => Ok(*seen),
            Ok(Err(_)) => Err(ReadError::Stopped),
            Err(_) => Err(ReadError::NoQuorum),
        }
    }
}
