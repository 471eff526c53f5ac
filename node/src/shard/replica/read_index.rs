//! Linearizable reads.
//!
//! A leader that has applied its whole log only has to know that it still leads. It asks the other voters for their
//! terms, in a request that all its shards and readers share. Any other leader asks its Raft group for a read index,
//! which the shard's waiting readers share (ADR 61).

use futures_util::future::join_all;
use hansard_domain::bug::{self, Bug};
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::{mpsc, oneshot};

use super::Replica;
use super::reads::Unconfirmed;
use crate::raft::{Claim, Verdict, check_claims};
use crate::shard::error::ReadError;

impl Replica {
    /// Waits until the local rows contain every write that was acknowledged before the call, after a quorum has
    /// confirmed that this replica leads. Concurrent readers share one confirmation.
    ///
    /// # Errors
    /// Fails if this replica is not the leader, no quorum responds within the election timeout, too many reads are
    /// queued, or the shard has stopped.
    pub async fn read_index(&self) -> Result<(), ReadError> {
        Box::pin(Replica::read_indexes(&[self])).await.pop().expect("there is one result per replica")
    }

    /// Like [`Replica::read_index`], for several of this node's replicas at once.
    pub(crate) async fn read_indexes(replicas: &[&Replica]) -> Vec<Result<(), ReadError>> {
        let mut results: Vec<_> = replicas.iter().map(|_| Ok(())).collect();
        let Some(first) = replicas.first().filter(|_| !bug::is(Bug::StaleReads)) else { return results };
        let (mut claims, mut claimants, mut others) = (Vec::new(), Vec::new(), Vec::new());
        for (index, replica) in replicas.iter().enumerate() {
            let claim = replica.claim();
            if claim.is_some() { &mut claimants } else { &mut others }.push(index);
            claims.extend(claim);
        }
        let ask_groups = |indices: Vec<usize>| {
            join_all(indices.into_iter().map(|index| async move { (index, replicas[index].ask_group().await) }))
        };
        let check = async {
            let verdicts = check_claims(&first.inner.peers, &claims, first.inner.tuning.election_max).await;
            let mut undecided = Vec::new();
            for (index, verdict) in claimants.into_iter().zip(verdicts) {
                match verdict {
                    Verdict::Confirmed => {}
                    Verdict::NoQuorum => results[index] = Err(ReadError::NoQuorum),
                    Verdict::Undecided => undecided.push(index),
                }
            }
            ask_groups(undecided).await
        };
        let (asked_later, asked) = futures_util::future::join(check, ask_groups(others)).await;
        for (index, result) in asked.into_iter().chain(asked_later) {
            results[index] = result;
        }
        results
    }

    /// Returns this replica's claim to lead, if it has applied its whole log. Its rows then have all that it has
    /// committed, and no change of voters is in progress.
    fn claim(&self) -> Option<Claim> {
        let (me, leadership) = (self.node(), self.leads());
        let last = self.inner.store.log().bounds().last?;
        let is_idle = last == self.inner.progress.last_applied() && last.0 == leadership.term;
        if !(leadership.serving && is_idle && self.inner.admission.term() == Some(leadership.term)) {
            return None;
        }
        let server = self.inner.group.server_metrics();
        let server = server.borrow_watched();
        let [voters] = server.membership_config.membership().get_joint_config().as_slice() else { return None };
        let other_voters = voters.iter().copied().filter(|voter| *voter != me).collect();
        voters.contains(&me).then_some(Claim { shard: self.id(), term: leadership.term, other_voters })
    }

    /// Waits for the next read index of the Raft group.
    async fn ask_group(&self) -> Result<(), ReadError> {
        let (confirmed, wait) = oneshot::channel();
        self.inner.reads.try_send(confirmed).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => ReadError::Overloaded,
            mpsc::error::TrySendError::Closed(_) => ReadError::Stopped,
        })?;
        wait.await.unwrap_or(Err(Unconfirmed::Stopped)).map_err(ReadError::from)
    }
}
