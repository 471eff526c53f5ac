//! A validated change to a room, ready to be proposed to its shard.

use bytes::Bytes;
use hansard_domain::{Action, RequestId, RoomId};
use hansard_proto::cluster::v1::Propose;
use hansard_proto::convert;

/// A validated proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proposal {
    /// The request id, which stays the same across retries.
    pub request: RequestId,
    /// The room.
    pub room: RoomId,
    /// What to do in it.
    pub action: Action,
    /// `domain`'s content format.
    pub content: Bytes,
}

/// What was committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Committed {
    /// The entry's seq in the room, or the read mark.
    pub seq: u64,
    /// The entry's time, microseconds UTC.
    pub time_us: i64,
    /// The entry has no off-site copy yet.
    pub provisional: bool,
}

impl Proposal {
    /// The seq that the action is about, or 0.
    pub fn target_seq(&self) -> u64 {
        match self.action {
            Action::MarkRead { seq, .. } => seq,
            action => action.target().unwrap_or_default(),
        }
    }

    /// Converts to the wire form sent to nodes.
    pub(crate) fn into_wire(self) -> Propose {
        convert::propose_encoded(self.request, &self.action, self.content)
    }
}
