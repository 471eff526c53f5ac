//! What can go wrong with a shard, in terms of what the caller may conclude.

use std::time::Duration;

use hansard_domain::{Refusal, ShardId};
use hansard_storage::StoreError;

use crate::clocks::WrongClock;
use crate::raft::StartError;

/// A proposal without an outcome.
#[derive(Clone, Debug, thiserror::Error, PartialEq, Eq)]
pub enum ProposeError {
    /// Nothing was done: this replica does not lead. Ask the leader.
    #[error("this node does not lead the shard; the leader is {}", known(.leader))]
    NotLeader {
        /// The leader, as far as is known here.
        leader: Option<u64>,
    },
    /// Nothing was done: too much waits already. Come back later.
    #[error("the shard is overloaded; try again in {retry_after:?}")]
    Overloaded {
        /// When it may have room again.
        retry_after: Duration,
    },
    /// Nothing was done: the disk of this node, which leads, is nearly full. Come back when it has room.
    #[error("the shard leader's disk is nearly full; messages are refused until space is freed")]
    StorageFull,
    /// Nothing was done: the clock of this node, which leads, would date the shard's entries wrongly. Another one is
    /// about to lead.
    #[error("{0}; another node will take over the shard")]
    WrongClock(WrongClock),
    /// Nothing was done: the shard's office has not heard `meta` for as long as its lease runs. Come back when it does.
    #[error(
        "the room's home office is isolated and its lease has expired; the room accepts no changes until the office \
         reconnects"
    )]
    LeaseOver,
    /// Nothing was done: the shard's office is isolated and in strict mode.
    #[error(
        "the office {office} is isolated and in strict mode, so its rooms accept no changes until the link is back"
    )]
    NoOffSiteCopy {
        /// The office's site.
        office: String,
    },
    /// Nothing was done: a hold may have been placed that this node has not heard of. Come back when it hears `meta`.
    #[error(
        "erasure is unavailable while the room's home office is isolated, because a legal hold may have been placed \
         elsewhere"
    )]
    MetaUnheard,
    /// Nothing was done: the shard was rescued, and the loss of one more node would lose what it takes. Come back when
    /// it has its voters.
    #[error("the room is being failed over from a lost office; it accepts no changes until it has enough replicas")]
    AwaitsVoters,
    /// Nothing was done, or ever will be: a rescue may have given up a room of this id. Ask with the next one.
    #[error(
        "this router cannot create rooms in a failed-over shard; use another router, and ask an operator to upgrade \
         this one"
    )]
    RoomIdRetired,
    /// A rule refused the command for good, and has a note for the requester.
    #[error("{refusal}: {note}")]
    Told {
        /// The reason for the refusal.
        refusal: Refusal,
        /// The rule's note for the requester.
        note: String,
    },
    /// It may have been done, or may yet be. Retry with the same request id, which gives the one true answer.
    #[error("the outcome is unknown: {reason}; retry with the same request id")]
    Unknown {
        /// What happened.
        reason: &'static str,
    },
}

fn known(leader: &Option<u64>) -> String {
    leader.map_or_else(|| "unknown".to_owned(), |node| format!("node {node}"))
}

/// A read that was not served.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// This replica does not lead. Ask the leader.
    #[error("this node does not lead the shard; the leader is {}", known(.leader))]
    NotLeader {
        /// The leader, as far as is known here.
        leader: Option<u64>,
    },
    /// This replica leads, but no quorum has confirmed it within the election timeout: another may lead by now.
    #[error("the leader cannot reach a quorum; try again on this or another node")]
    NoQuorum,
    /// Too many reads wait.
    #[error("the shard is overloaded; try again later")]
    Overloaded,
    /// The shard is stopping.
    #[error("the shard is stopping on this node")]
    Stopped,
    /// The rows could not be read.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// A membership change or a hand-over that did not happen, or not entirely.
#[derive(Debug, thiserror::Error)]
pub enum MembershipError {
    /// Only the leader changes its shard's membership.
    #[error("this node does not lead the shard; the leader is {}", known(.leader))]
    NotLeader {
        /// The leader, as far as is known here.
        leader: Option<u64>,
    },
    /// Another change is under way.
    #[error("another membership change is in progress for the shard; try again later")]
    InProgress,
    /// The shard's placement has changed since this change began.
    #[error("the shard's placement changed during the operation; check the current placement")]
    Outdated,
    /// The node of a new replica has been silent for too long.
    #[error(
        "cannot add a replica on node {node}, which has been unreachable for {after:?}; start it, or decommission it"
    )]
    Silent {
        /// The new replica's node.
        node: u64,
        /// For how long.
        after: Duration,
    },
    /// A voter that is to lead lacks entries or is unreachable.
    #[error(
        "node {node} is unreachable or lacks entries of the shard; try again when it has caught up, or choose another node"
    )]
    Behind {
        /// The voter's node id.
        node: u64,
    },
    /// It took too long. Repeating it continues where it stopped.
    #[error("{what} took longer than {after:?}; try again")]
    Late {
        /// The step that timed out.
        what: &'static str,
        /// The timeout that passed.
        after: Duration,
    },
    /// The change is invalid.
    #[error("invalid membership change: {0}")]
    Refused(String),
    /// The shard has stopped on this node.
    #[error("the shard has stopped on this node: {0}")]
    Stopped(String),
}

/// A shard that cannot be hosted.
#[derive(Debug, thiserror::Error)]
pub enum HostError {
    /// The shard's store cannot be opened or removed.
    #[error("shard {shard}: {source}")]
    Store {
        /// The shard.
        shard: ShardId,
        /// What storage says.
        source: StoreError,
    },
    /// The stored state cannot be loaded.
    #[error("shard {shard}: {source}")]
    State {
        /// The shard.
        shard: ShardId,
        /// What is wrong.
        source: StartError,
    },
    /// The shard's Raft group cannot be started.
    #[error("shard {shard} cannot start its Raft group: {reason}")]
    Group {
        /// The shard.
        shard: ShardId,
        /// What is wrong.
        reason: String,
    },
    /// The shard is being rescued, and its replica can't run yet.
    #[error("shard {shard} is being failed over: {why}")]
    Rescue {
        /// The shard.
        shard: ShardId,
        /// What it waits for.
        why: String,
    },
    /// The configured consensus timing is invalid.
    #[error("invalid consensus timing: {0}; the election timeout must exceed twice the heartbeat")]
    Tuning(String),
    /// The node is shutting down.
    #[error("the node is shutting down")]
    ShuttingDown,
}
