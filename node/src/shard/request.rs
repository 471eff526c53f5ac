//! The requests that a room shard accepts.

use bytes::Bytes;
use hansard_domain::{Action, Command, Envelope, PersonId, Refusal, RequestId, RoomId, Salt};

/// A user's request to a room shard.
#[derive(Clone, Debug)]
pub struct ProposeRequest {
    pub actor: PersonId,
    /// Whether the user's token has the role "operator".
    pub operator: bool,
    /// The client's id for this request. A retry with the same id always gets the same outcome.
    pub request: RequestId,
    pub action: Action,
    /// The encoded and validated `Content`: text, name, topic or reason.
    pub content: Bytes,
}

/// One user's refusals that were counted elsewhere, such as in a router.
#[derive(Clone, Copy, Debug)]
pub struct RefusalReport {
    pub person: PersonId,
    /// The room that the refusals concern, if there is exactly one.
    pub room: Option<RoomId>,
    pub reason: Refusal,
    pub count: u64,
    /// The time of the first refusal, in microseconds UTC.
    pub first_us: i64,
    /// The time of the last refusal, in microseconds UTC.
    pub last_us: i64,
}

/// Builds the command that a request would become, with only the fields that request deduplication compares.
pub(super) fn unstamped(request: &ProposeRequest) -> Command {
    Command {
        request: request.request,
        actor: request.actor,
        stamp_us: 0,
        level: 0,
        rule: 0,
        policy: 0,
        salt: Salt([0; 32]),
        content: Envelope::clear(request.content.clone()),
        action: request.action,
        mentioned: Vec::new(),
        review: None,
    }
}
