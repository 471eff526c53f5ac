//! Proposals to a Raft group, and their outcomes.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::meta::{MetaBatch, MetaOutcome};
use hansard_domain::{Batch, Outcome};
use hansard_runtime::telemetry::Parents;

/// A decoded batch, as the state machine applies it.
#[derive(Clone, Debug)]
pub enum Decoded {
    Room(Arc<Batch>),
    Meta(Arc<MetaBatch>),
}

/// The commands of one Raft entry. Only `payload` is stored in the log (see [`super::entry`]). The other fields exist
/// in memory on the proposing node, where they save decoding the payload again.
#[derive(Clone)]
pub struct Proposal {
    /// The log payload: its kind, then the encoded batch.
    pub payload: Bytes,
    /// The decoded batch, if this node proposed it.
    pub decoded: Option<Decoded>,
    /// The spans of the batch's traced commands. Each gets children for the fsync, the replication and the apply.
    pub spans: Parents,
}

impl Proposal {
    /// Creates a proposal from a payload that was read from the log or the wire.
    pub fn stored(payload: Bytes) -> Proposal {
        Proposal { payload, decoded: None, spans: Parents::default() }
    }
}

impl fmt::Debug for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Proposal({} bytes)", self.payload.len())
    }
}

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.payload.len())
    }
}

impl PartialEq for Proposal {
    fn eq(&self, other: &Proposal) -> bool {
        self.payload == other.payload
    }
}

/// The outcomes of one entry's commands, in their order.
#[derive(Clone, Debug)]
pub enum Outcomes {
    /// The entry had no commands, because it was blank or a membership change.
    None,
    Room(Vec<Outcome>),
    Meta(Vec<MetaOutcome>),
}
