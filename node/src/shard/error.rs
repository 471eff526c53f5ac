//! Shard errors, classified by what the caller may conclude from them.

use std::time::Duration;

use hansard_domain::archive::PageId;
use hansard_domain::{Refusal, ShardId};
use hansard_storage::StoreError;

use crate::clocks::WrongClock;
use crate::raft::StartError;

/// Why a proposal has no ordinary outcome.
#[derive(Clone, Debug, thiserror::Error, PartialEq, Eq)]
pub enum ProposeError {
    /// Not proposed, because this replica is not the leader. Retry at the leader.
    #[error("this node does not lead the shard; the leader is {}", describe_leader(.leader))]
    NotLeader { leader: Option<u64> },
    /// Not proposed, because too many requests are queued. Retry later.
    #[error("the shard is overloaded; try again in {retry_after:?}")]
    Overloaded {
        /// The estimated time until the shard has capacity again.
        retry_after: Duration,
    },
    /// Not proposed, because the leader's disk is nearly full. Retry once space has been freed.
    #[error("the shard leader's disk is nearly full; messages are refused until space is freed")]
    StorageFull,
    /// Not proposed, because the leader's clock would give entries wrong timestamps. Another node is about to take
    /// over.
    #[error("{0}; another node will take over the shard")]
    WrongClock(WrongClock),
    /// Not proposed, because the shard's office has had no contact with `meta` for the length of its lease. Retry once
    /// the office reconnects.
    #[error(
        "the room's home office is isolated and its lease has expired; the room accepts no changes until the office \
         reconnects"
    )]
    LeaseExpired,
    /// Not proposed, because the shard's office is in strict mode and cannot replicate to another site.
    #[error(
        "the office {office} is in strict mode, and cannot store this room at a second site: its link, or the nodes \
         with the off-site replicas, must return first"
    )]
    NoOffSiteCopy {
        /// The office's site.
        office: String,
    },
    /// Not proposed, because this node cannot reach `meta` and may have missed a new legal hold. Retry once `meta` is
    /// reachable.
    #[error(
        "erasure is unavailable while the room's home office is isolated, because a legal hold may have been placed \
         elsewhere"
    )]
    MetaUnreachable,
    /// Not proposed, because the shard has too few voters after a forced failover: losing one more node would lose new
    /// entries. Retry once it has enough voters.
    #[error("the room is being failed over from a lost office; it accepts no changes until it has enough replicas")]
    AwaitsVoters,
    /// Permanently rejected, because a forced failover may have lost a room with this id. Retry with the next id.
    #[error(
        "this router cannot create rooms in a failed-over shard; use another router, and ask an operator to upgrade \
         this one"
    )]
    RoomIdRetired,
    /// Not applied, because the command needs archived history that is not available yet. Retry later.
    #[error("{}", Refusal::HistoryUnavailable)]
    HistoryUnavailable {
        /// The missing page, if it is worth waiting for.
        fetching: Option<PageId>,
    },
    /// A rule refused the command permanently, with a note for the requester.
    #[error("{refusal}: {note}")]
    RefusedWithNote { refusal: Refusal, note: String },
    /// The command may have been committed, or may still be. Retry with the same request id to get the definitive
    /// outcome.
    #[error("the outcome is unknown: {reason}; retry with the same request id")]
    Unknown { reason: &'static str },
}

fn describe_leader(leader: &Option<u64>) -> String {
    leader.map_or_else(|| "unknown".to_owned(), |node| format!("node {node}"))
}

/// Why a read was not served.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// This replica is not the leader. Retry at the leader.
    #[error("this node does not lead the shard; the leader is {}", describe_leader(.leader))]
    NotLeader { leader: Option<u64> },
    /// No quorum has confirmed this replica's leadership within the election timeout, so another node may lead by now.
    #[error("the leader cannot reach a quorum; try again on this or another node")]
    NoQuorum,
    /// Too many reads are queued.
    #[error("the shard is overloaded; try again later")]
    Overloaded,
    #[error("the shard is stopping on this node")]
    Stopped,
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<ReadError> for ProposeError {
    /// For a read that precedes a proposal. Unless history is missing, the caller should try another node.
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Store(StoreError::NeedsPage(_)) => Self::HistoryUnavailable { fetching: None },
            ReadError::NotLeader { leader } => Self::NotLeader { leader },
            _ => Self::NotLeader { leader: None },
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum MembershipError {
    /// Only the leader changes its shard's membership.
    #[error("this node does not lead the shard; the leader is {}", describe_leader(.leader))]
    NotLeader { leader: Option<u64> },
    #[error("another membership change is in progress for the shard; try again later")]
    InProgress,
    /// The shard's placement has changed since this change began.
    #[error("the shard's placement changed during the operation; check the current placement")]
    Outdated,
    #[error(
        "cannot add a replica on node {node}, which has been unreachable for {after:?}; start it, or decommission it"
    )]
    Silent { node: u64, after: Duration },
    /// The voter that should take over the leadership lacks entries or is unreachable.
    #[error(
        "node {node} is unreachable or lacks entries of the shard; try again when it has caught up, or choose another node"
    )]
    Behind { node: u64 },
    /// The operation timed out. A retry resumes where it stopped.
    #[error("{what} took longer than {after:?}; try again")]
    TimedOut { what: &'static str, after: Duration },
    #[error("invalid membership change: {0}")]
    Refused(String),
    #[error("the shard has stopped on this node: {0}")]
    Stopped(String),
}

#[derive(Debug, thiserror::Error)]
pub enum HostError {
    /// The shard's store cannot be opened or removed.
    #[error("shard {shard}: {source}")]
    Store { shard: ShardId, source: StoreError },
    #[error("shard {shard}: {source}")]
    State { shard: ShardId, source: StartError },
    #[error("shard {shard} cannot start its Raft group: {reason}")]
    Group { shard: ShardId, reason: String },
    /// A forced failover of the shard is in progress, and this replica cannot run yet.
    #[error("shard {shard} is being failed over: {why}")]
    Failover {
        shard: ShardId,
        /// The condition that the replica is waiting for.
        why: String,
    },
    #[error("shard {shard} is confined to {sites}, and this node is at {site}")]
    Confined { shard: ShardId, sites: String, site: String },
    #[error("invalid consensus timing: {0}; the election timeout must exceed twice the heartbeat")]
    Tuning(String),
    #[error("the node is shutting down")]
    ShuttingDown,
}

pub(super) const UNREADABLE: ProposeError = ProposeError::Unknown { reason: "cannot read from storage" };

/// Logs a failed read of the rows, and reports the outcome as unknown. A missing page is not such a failure.
pub(crate) fn unreadable(error: StoreError) -> ProposeError {
    if let StoreError::NeedsPage(page) = error {
        return ProposeError::HistoryUnavailable { fetching: Some(page) };
    }
    tracing::error!(%error, "cannot read from storage");
    UNREADABLE
}
