//! How a call to a node ended.

use hansard_proto::cluster::v1::node_reply::Outcome;

use crate::requests::proposal::Committed;

/// Why a call over a link got no response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lost {
    /// The call was never sent, because the queue is full.
    Full,
    /// The call was never sent, because the link is down.
    Down,
    /// The link broke, or the shard's leader changed. The outcome is unknown.
    Unknown,
    /// The deadline passed. The outcome is unknown.
    Late,
}

/// The result of one attempt of a call.
pub type CallResult = Result<Outcome, Lost>;

#[derive(Debug)]
pub enum ProposalOutcome {
    Committed(Committed),
    /// Any result other than a commit.
    Other(Box<CallResult>),
}
