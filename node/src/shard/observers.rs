//! Observers, the members without a vote. Every node has a replica of `meta`, and offices have replicas of other
//! shards.

use std::collections::BTreeSet;

use openraft::ChangeMembers;

use super::error::MembershipError;
use super::members::membership_error;
use super::replica::Replica;
use crate::raft::{Member, NodeInfo};

impl Replica {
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
