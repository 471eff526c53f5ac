//! The requests that a shard of rooms takes.

use bytes::Bytes;
use hansard_domain::{Action, PersonId, Refusal, RequestId, RoomId};

/// A person's request to a shard of rooms.
#[derive(Clone, Debug)]
pub struct ProposeRequest {
    /// The requester.
    pub actor: PersonId,
    /// The person's token has the role "operator".
    pub operator: bool,
    /// The client's id for it: the same id gives the same answer for ever.
    pub request: RequestId,
    /// The requested action.
    pub action: Action,
    /// Text, name, topic, reason: the bytes of domain's `Content`, checked.
    pub content: Bytes,
}

/// One person's refusals that were counted elsewhere, such as in a router.
#[derive(Clone, Copy, Debug)]
pub struct RefusalReport {
    /// Who was refused.
    pub person: PersonId,
    /// The room, if it was about one.
    pub room: Option<RoomId>,
    /// The reason for the refusals.
    pub reason: Refusal,
    /// The number of refusals.
    pub count: u64,
    /// When the first was, microseconds UTC.
    pub first_us: i64,
    /// When the last was, microseconds UTC.
    pub last_us: i64,
}
