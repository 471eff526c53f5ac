//! A validated change to a room, ready to be proposed to its shard.

use bytes::Bytes;
use hansard_domain::{Action, RequestId, RoomId};
use hansard_proto::cluster::v1::Propose;
use hansard_proto::convert;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proposal {
    /// The request id, which stays the same across retries.
    pub request: RequestId,
    pub room: RoomId,
    pub action: Action,
    /// The content, encoded in the `domain` crate's format.
    pub content: Bytes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Committed {
    /// The entry's seq in the room, or the read mark.
    pub seq: u64,
    /// The entry's time, in microseconds UTC.
    pub time_us: i64,
    /// Whether the entry has yet to reach an off-site replica.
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

    pub(crate) fn into_wire(self) -> Propose {
        convert::propose_encoded(self.request, &self.action, self.content)
    }
}
