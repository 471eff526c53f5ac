//! Gets read indexes from a Raft group. All waiting readers share one confirmation by a quorum.

use std::sync::Arc;

use openraft::ReadPolicy;
use openraft::errors::{LinearizableReadError, RaftError};
use tokio::sync::{Semaphore, mpsc, oneshot};

use crate::raft::Progress;
use crate::raft::types::Group;
use crate::shard::error::ReadError;

/// The maximum number of reads that wait for a confirmation. Further reads are rejected.
pub(super) const MAX_QUEUED: usize = 8_192;
/// The maximum number of confirmation rounds in flight. With several, a reader that just misses a round need not wait
/// for it to end.
const MAX_ROUNDS: usize = 4;

pub(super) type Reader = oneshot::Sender<Result<(), Unconfirmed>>;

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

/// Confirms reads until all handles of the shard are dropped. openraft waits for a quorum for at most one lease.
#[expect(clippy::disallowed_methods, reason = "ends with one round of reads")]
pub(super) async fn confirm(group: Group, progress: Arc<Progress>, mut queue: mpsc::Receiver<Reader>) {
    let rounds = Arc::new(Semaphore::new(MAX_ROUNDS));
    let mut waiting = Vec::new();
    loop {
        let Ok(round) = rounds.clone().acquire_owned().await else { return };
        if queue.recv_many(&mut waiting, MAX_QUEUED).await == 0 {
            return;
        }
        let readers = std::mem::take(&mut waiting);
        let (group, progress) = (group.clone(), progress.clone());
        tokio::spawn(async move {
            let confirmed = one_round(&group, &progress).await;
            drop(round);
            for reader in readers {
                // A reader may have given up.
                let _ = reader.send(confirmed);
            }
        });
    }
}

/// Gets a read index confirmed by a quorum, and waits until this replica has applied it.
async fn one_round(group: &Group, progress: &Progress) -> Result<(), Unconfirmed> {
    let linearizer = group.get_read_linearizer(ReadPolicy::ReadIndex).await.map_err(|error| match error {
        RaftError::APIError(LinearizableReadError::ForwardToLeader(to)) => Unconfirmed::NotLeader(to.leader_id),
        RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)) => Unconfirmed::NoQuorum,
        RaftError::Fatal(_) => Unconfirmed::Stopped,
    })?;
    let index = linearizer.read_log_id().log_id().index;
    let mut applied = progress.applied();
    applied.wait_for(|(_, applied)| *applied >= index).await.map_err(|_| Unconfirmed::Stopped)?;
    Ok(())
}
