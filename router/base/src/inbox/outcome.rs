//! How a call to a node ended.

use hansard_proto::cluster::v1::node_reply::Outcome;

use crate::requests::proposal::Committed;

/// Why a call over a link has no answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lost {
    /// It was never sent: too much waits already.
    Full,
    /// It was never sent: the link is gone.
    Down,
    /// The link broke, or the shard has another leader now: whether it was carried out is unknown.
    Unknown,
    /// The deadline passed: whether it was carried out is unknown.
    Late,
}

/// The result of one try of a call.
pub type CallResult = Result<Outcome, Lost>;

/// What became of a session's proposal.
#[derive(Debug)]
pub enum ProposalOutcome {
    /// It was committed.
    Committed(Committed),
    /// Anything else.
    Otherwise(Box<CallResult>),
}
