//! A replica's Raft membership: bootstrap, membership changes and leadership transfer.
//!
//! Observers are members without a vote. Every node has a replica of `meta`, and offices have replicas of other shards.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ChangeMembershipError, ClientWriteError, InitializeError, RaftError};
use openraft::raft::ClientWriteResponse;
use openraft::{ChangeMembers, RaftMetrics};

use super::Replica;
use super::lag;
use super::leadership::Leadership;
use crate::raft::types::{Types, parts};
use crate::raft::{Member, NodeInfo};
use crate::shard::error::MembershipError;

/// How often `abort_reason` is polled while a new replica catches up.
const ABORT_POLL_INTERVAL: Duration = Duration::from_secs(1);

type WriteError = RaftError<Types, ClientWriteError<Types>>;

impl Replica {
    /// Bootstraps the group with these voters. Call it on exactly one of them; the caller must ensure that no other
    /// node bootstraps the group. Does nothing if the group exists, so it may be repeated.
    ///
    /// # Errors
    /// Fails if this node is not among the voters, or the shard has stopped.
    pub async fn initialize(&self, voters: Vec<NodeInfo>) -> Result<(), MembershipError> {
        let voters: BTreeMap<u64, Member> = voters.into_iter().map(|node| (node.id, node.into())).collect();
        match self.inner.group.initialize(voters).await {
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(()),
            Err(RaftError::APIError(error)) => Err(MembershipError::Refused(error.to_string())),
            Err(RaftError::Fatal(error)) => Err(MembershipError::Stopped(error.to_string())),
        }
    }

    /// Makes `voters` and `observers` the only members. Repeating the call resumes where it stopped.
    ///
    /// New voters, which must already host the shard, first catch up as learners. Then the voters change, in one or two
    /// steps, and the remaining members are removed. Observers are not waited for: see [`Self::catch_up`].
    /// `abort_reason` is polled during the catch-up and can abort the change: the placement may have changed meanwhile,
    /// or the new node may be lost.
    ///
    /// # Errors
    /// Fails if this node is not the leader, `abort_reason` returns an error, another change is in progress, or a
    /// learner does not catch up in time.
    pub async fn change_membership(
        &self,
        voters: Vec<NodeInfo>,
        observers: Vec<NodeInfo>,
        abort_reason: impl Fn() -> Option<MembershipError>,
    ) -> Result<(), MembershipError> {
        let check = || abort_reason().map_or(Ok(()), Err);
        let wanted: BTreeSet<u64> = voters.iter().map(|node| node.id).collect();
        if wanted.is_empty() {
            return Err(MembershipError::Refused("a shard needs at least one voter".to_owned()));
        }
        let (now, learners) = (self.voter_sets(), self.members().1);
        let current_voters: BTreeSet<u64> = now.iter().flatten().copied().collect();
        let mut present: BTreeSet<u64> = learners.iter().map(|node| node.id).collect();
        for node in voters.into_iter().filter(|node| !current_voters.contains(&node.id)) {
            self.catch_up(node, &abort_reason).await?;
        }
        let observer_ids: BTreeSet<u64> = observers.iter().map(|node| node.id).collect();
        for node in
            observers.into_iter().filter(|node| !current_voters.contains(&node.id) && !present.contains(&node.id))
        {
            check()?;
            self.add_observer(node).await?;
        }
        check()?;
        if now != [wanted.clone()] {
            if current_voters.is_disjoint(&observer_ids) {
                self.change("changing the voters", ChangeMembers::ReplaceAllVoters(wanted.clone())).await?;
            } else {
                // A voter that becomes an observer stays a member throughout, because it may be the only off-site
                // replica.
                self.set_voters(wanted.clone()).await?;
                present.extend(current_voters);
            }
        }
        let left_over = &(&present - &wanted) - &observer_ids;
        if !left_over.is_empty() {
            self.change("removing learners", ChangeMembers::RemoveNodes(left_over)).await?;
        }
        self.membership_committed().await?;
        // If the voters differ, another leader has interrupted the change.
        if self.voter_sets() == [wanted] { Ok(()) } else { Err(MembershipError::InProgress) }
    }

    /// Adds a node that already hosts the shard as a learner, and waits until it has nearly the whole log.
    ///
    /// # Errors
    /// Fails if this node is not the leader, `abort_reason` returns an error, another change is in progress, or the
    /// learner does not catch up in time.
    pub async fn catch_up(
        &self,
        node: NodeInfo,
        abort_reason: impl Fn() -> Option<MembershipError>,
    ) -> Result<(), MembershipError> {
        abort_reason().map_or(Ok(()), Err)?;
        tokio::select! {
            added = self.add_learner(node) => added,
            error = until_aborted(&abort_reason) => Err(error),
        }
    }

    /// Returns the sets of voters: normally one, and both the old and the new during joint consensus, when each entry
    /// needs a majority of both. The leader that began the change completes it. If that leader is lost, the membership
    /// stays joint until a new leader is asked to finish.
    fn voter_sets(&self) -> Vec<BTreeSet<u64>> {
        let server = self.inner.group.server_metrics();
        server.borrow_watched().membership_config.membership().get_joint_config().clone()
    }

    /// Whether the membership is in joint consensus, half way through a change of voters.
    pub fn is_joint(&self) -> bool {
        self.voter_sets().len() > 1
    }

    /// Returns all members, voting or not, once the membership is committed and a quorum has confirmed this leader.
    ///
    /// # Errors
    /// Fails if this node is not the leader, or no quorum responds in time.
    pub async fn committed_members(&self) -> Result<BTreeSet<u64>, MembershipError> {
        self.membership_committed().await?;
        self.read_index().await.map_err(|error| MembershipError::Refused(error.to_string()))?;
        let server = self.inner.group.server_metrics();
        let server = server.borrow_watched();
        let members = &server.membership_config;
        // Another change may have begun since the wait above.
        if server.committed_membership_config.log_id() != members.log_id() {
            return Err(MembershipError::InProgress);
        }
        Ok(members.nodes().map(|(id, _)| *id).collect())
    }

    /// Waits until the effective membership is also committed. A membership takes effect when it is appended, perhaps
    /// by an earlier attempt. While only the leader has it, a new leader may discard it, and would then need a former
    /// voter that has been switched off.
    pub(in crate::shard) async fn membership_committed(&self) -> Result<(), MembershipError> {
        let appended = {
            let server = self.inner.group.server_metrics();
            let server = server.borrow_watched();
            server.membership_config.log_id().as_ref().map_or(0, |id| parts(id).1)
        };
        let timeout = self.inner.tuning.propose_timeout;
        let mut applied = self.inner.progress.applied();
        let timed_out = |_| MembershipError::TimedOut { what: "committing the voters", after: timeout };
        let applied = tokio::time::timeout(timeout, applied.wait_for(|(_, applied)| *applied >= appended)).await;
        applied
            .map_err(timed_out)?
            .map(drop)
            .map_err(|_| MembershipError::Stopped("the state machine has stopped".to_owned()))
    }

    async fn add_learner(&self, node: NodeInfo) -> Result<(), MembershipError> {
        let timeout = self.inner.tuning.snapshot_timeout;
        let (id, group) = (node.id, &self.inner.group);
        let caught_up = async {
            group.add_learner(id, node.into(), true).await.map_err(membership_error)?;
            // openraft's own threshold for a learner that has caught up is too loose: it may still lack half of the
            // log.
            let close = |now: &RaftMetrics<Types>| lag::is_close(now, id);
            group.wait(None).metrics(close, "a learner").await.map_err(|e| MembershipError::Stopped(e.to_string()))
        };
        let timed_out = |_| MembershipError::TimedOut { what: "catching up a new replica", after: timeout };
        tokio::time::timeout(timeout, caught_up).await.map_err(timed_out)?.map(drop)
    }

    async fn change(&self, what: &'static str, change: ChangeMembers<u64, Member>) -> Result<(), MembershipError> {
        self.wait_until_published(what, self.inner.group.change_membership(change, false)).await
    }

    /// Waits for a membership change, and then until the metrics show it. openraft responds before it updates its
    /// metrics, so a caller that read them immediately could see the old or the joint voters.
    pub(in crate::shard) async fn wait_until_published(
        &self,
        what: &'static str,
        change: impl Future<Output = Result<ClientWriteResponse<Types>, WriteError>>,
    ) -> Result<(), MembershipError> {
        let shown = async {
            let committed = Some(change.await.map_err(membership_error)?.log_id);
            let mut server = self.inner.group.server_metrics();
            while *server.borrow_watched().membership_config.log_id() < committed {
                server.changed().await.map_err(|error| MembershipError::Stopped(error.to_string()))?;
            }
            Ok(())
        };
        let timeout = self.inner.tuning.propose_timeout;
        tokio::time::timeout(timeout, shown).await.map_err(|_| MembershipError::TimedOut { what, after: timeout })?
    }

    /// Checks that leadership can be transferred to `to`, or that this node is `to` and already leads.
    ///
    /// # Errors
    /// Fails if this node is not the leader, or if `to` is not a voter, lacks entries or is unreachable.
    pub fn may_hand_over(&self, to: u64) -> Result<(), MembershipError> {
        let leadership = self.leads();
        if leadership.leader != Some(self.node()) {
            return Err(MembershipError::NotLeader { leader: leadership.leader });
        }
        if !self.members().0.iter().any(|node| node.id == to) {
            return Err(MembershipError::Refused(format!("node {to} is not a voter of the shard")));
        }
        let keeps_up = to == self.node() || (self.keeps_up(to) && self.inner.detector.can_reach(to));
        keeps_up.then_some(()).ok_or(MembershipError::Behind { node: to })
    }

    /// Transfers the leadership to an up-to-date voter, and waits until another node leads. The shard accepts no
    /// requests meanwhile, so a voter that would have to catch up first is rejected.
    ///
    /// # Errors
    /// Fails like [`may_hand_over`](Self::may_hand_over), or if no voter took over within three election timeouts (this
    /// node may then lead again).
    pub(in crate::shard) async fn transfer_leader(&self, to: u64) -> Result<(), MembershipError> {
        self.may_hand_over(to)?;
        let me = self.node();
        if to == me {
            return Ok(());
        }
        let group = &self.inner.group;
        group.trigger().transfer_leader(to).await.map_err(|e| MembershipError::Stopped(e.to_string()))?;
        let timeout: Duration = self.inner.tuning.election_max * 3;
        let other = |now: &Leadership| now.leader.is_some_and(|leader| leader != me);
        let timed_out = |_| MembershipError::TimedOut { what: "transferring leadership", after: timeout };
        self.wait_leadership(timeout, other).await.map(drop).map_err(timed_out)
    }

    /// Adds an observer without waiting for it to catch up. Idempotent.
    ///
    /// # Errors
    /// Fails if this node is not the leader, or another change is in progress.
    pub async fn add_observer(&self, node: NodeInfo) -> Result<(), MembershipError> {
        let timeout = self.inner.tuning.propose_timeout;
        let added = tokio::time::timeout(timeout, self.inner.group.add_learner(node.id, node.into(), false)).await;
        let timed_out = |_| MembershipError::TimedOut { what: "adding an observer", after: timeout };
        added.map_err(timed_out)?.map(drop).map_err(membership_error)
    }

    /// Removes an observer.
    ///
    /// # Errors
    /// Fails if this node is not the leader, or another change is in progress.
    pub async fn remove_observer(&self, node: u64) -> Result<(), MembershipError> {
        self.change("removing an observer", ChangeMembers::RemoveNodes(BTreeSet::from([node]))).await
    }

    /// Changes which members vote. Former voters stay as observers.
    ///
    /// # Errors
    /// Fails if this node is not the leader, a new voter is not a member, or another change is in progress.
    pub async fn set_voters(&self, voters: BTreeSet<u64>) -> Result<(), MembershipError> {
        self.change_votes(ChangeMembers::ReplaceAllVoters(voters)).await
    }

    /// Completes a change that is in [joint consensus](Replica::is_joint). Does nothing if there is none.
    ///
    /// # Errors
    /// Fails if this node is not the leader, or the change's first step is not committed.
    pub async fn finish_change(&self) -> Result<(), MembershipError> {
        match self.is_joint() {
            true => self.change_votes(ChangeMembers::AddVoterIds(BTreeSet::new())).await,
            false => Ok(()),
        }
    }

    async fn change_votes(&self, change: ChangeMembers<u64, Member>) -> Result<(), MembershipError> {
        self.wait_until_published("changing the voters", self.inner.group.change_membership(change, true)).await
    }
}

/// Polls `abort_reason` until it returns an error, which may be never.
async fn until_aborted(abort_reason: impl Fn() -> Option<MembershipError>) -> MembershipError {
    loop {
        tokio::time::sleep(ABORT_POLL_INTERVAL).await;
        if let Some(error) = abort_reason() {
            return error;
        }
    }
}

fn membership_error(error: WriteError) -> MembershipError {
    match error {
        RaftError::Fatal(error) => MembershipError::Stopped(error.to_string()),
        RaftError::APIError(ClientWriteError::ForwardToLeader(to) | ClientWriteError::LogEntryDiscarded(to)) => {
            MembershipError::NotLeader { leader: to.leader_id }
        }
        RaftError::APIError(ClientWriteError::ChangeMembershipError(
            ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_),
        )) => MembershipError::InProgress,
        RaftError::APIError(ClientWriteError::PreconditionFailed(_)) => MembershipError::NotLeader { leader: None },
        RaftError::APIError(other) => MembershipError::Refused(other.to_string()),
    }
}
