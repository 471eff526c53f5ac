//! Linearizable reads: one confirmation by a quorum for all that wait.

use std::sync::Arc;
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use openraft::ReadPolicy;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{LinearizableReadError, RaftError};
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::time::Instant;

use super::error::ReadError;
use super::leadership::Leadership;
use super::replica::Consensus;
use crate::raft::types::parts;

/// Reads that may wait for a confirmation; beyond it readers are refused.
pub(super) const QUEUED: usize = 8_192;
/// The most confirmation rounds in flight. With several, a reader that just misses a round need not wait for it to end.
const ROUNDS: usize = 4;

pub(super) type Reader = oneshot::Sender<Result<(), Unconfirmed>>;

/// Why a round of reads was not confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unconfirmed {
    NotLeader(Option<u64>),
    NoQuorum,
    Stopped,
}

impl From<Unconfirmed> for ReadError {
    fn from(why: Unconfirmed) -> ReadError {
        match why {
            Unconfirmed::NotLeader(leader) => ReadError::NotLeader { leader },
            Unconfirmed::NoQuorum => ReadError::NoQuorum,
            Unconfirmed::Stopped => ReadError::Stopped,
        }
    }
}

/// Confirms reads until all handles of the shard are gone; a quorum is waited for `within` that time.
#[expect(clippy::disallowed_methods, reason = "ends with one round of reads")]
pub(super) async fn confirm(
    consensus: Consensus,
    leadership: watch::Receiver<Leadership>,
    within: Duration,
    mut queue: mpsc::Receiver<Reader>,
) {
    let rounds = Arc::new(Semaphore::new(ROUNDS));
    let mut waiting = Vec::new();
    loop {
        let Ok(round) = rounds.clone().acquire_owned().await else { return };
        if queue.recv_many(&mut waiting, QUEUED).await == 0 {
            return;
        }
        let readers = std::mem::take(&mut waiting);
        let (consensus, leadership) = (consensus.clone(), leadership.clone());
        tokio::spawn(async move {
            let confirmed = one_round(&consensus, leadership, Instant::now() + within).await;
            drop(round);
            for reader in readers {
                // A reader may have given up.
                let _ = reader.send(confirmed);
            }
        });
    }
}

/// A read index that a quorum confirms, applied here.
async fn one_round(
    consensus: &Consensus,
    leadership: watch::Receiver<Leadership>,
    until: Instant,
) -> Result<(), Unconfirmed> {
    if bug::is(Bug::StaleReads) {
        return Ok(());
    }
    let Consensus { group, progress, heard, .. } = consensus;
    let asked = heard.ask();
    let linearizer = group.get_read_linearizer(ReadPolicy::ReadIndex).await.map_err(|error| match error {
        RaftError::APIError(LinearizableReadError::ForwardToLeader(to)) => Unconfirmed::NotLeader(to.leader_id),
        RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)) => Unconfirmed::NoQuorum,
        RaftError::Fatal(_) => Unconfirmed::Stopped,
    })?;
    let (term, index) = parts(linearizer.read_log_id().log_id());
    let voters = group.server_metrics().borrow_watched().membership_config.membership().get_joint_config().clone();
    in_term(term, leadership, until, heard.by_quorum(*group.node_id(), term, asked, &voters)).await?;
    let mut applied = progress.applied();
    applied.wait_for(|(_, applied)| *applied >= index).await.map_err(|_| Unconfirmed::Stopped)?;
    Ok(())
}

/// Waits for a quorum's responses to the leader of `term`. Gives up when a later term begins, as they may then never
/// come.
async fn in_term(
    term: u64,
    mut leadership: watch::Receiver<Leadership>,
    until: Instant,
    answers: impl Future<Output = ()>,
) -> Result<(), Unconfirmed> {
    tokio::select! {
        biased;
        () = answers => Ok(()),
        next = leadership.wait_for(|now| now.term > term) => {
            Err(next.map_or(Unconfirmed::Stopped, |now| Unconfirmed::NotLeader(now.leader)))
        }
        () = tokio::time::sleep_until(until) => Err(Unconfirmed::NoQuorum),
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    #[tokio::test]
    async fn whoever_waits_for_a_quorum_is_told_of_the_next_leader() {
        let leads = |term, leader| Leadership { term, leader: Some(leader), heard: true, serving: true };
        let (told, leadership) = watch::channel(leads(6, 2));
        let later = Instant::now() + Duration::from_secs(3_600);
        assert_eq!(in_term(7, leadership.clone(), later, ready(())).await, Ok(()), "the update for term 7 is late");
        assert_eq!(in_term(7, leadership.clone(), Instant::now(), pending()).await, Err(Unconfirmed::NoQuorum));
        let next = async { told.send_replace(leads(8, 3)) };
        let (answer, _) = tokio::join!(in_term(7, leadership.clone(), later, pending()), next);
        assert_eq!(answer, Err(Unconfirmed::NotLeader(Some(3))));
        drop(told);
        assert_eq!(in_term(9, leadership, later, pending()).await, Err(Unconfirmed::Stopped));
    }
}
