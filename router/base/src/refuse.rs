//! Builds the statuses with which the router refuses requests.

use std::time::Duration;

use hansard_proto::fields::{self, InvalidField};
use hansard_proto::rpc::Status;
use hansard_proto::status;
use tonic::Code;

use crate::reason;

/// The message for an expired token, at admission and when it ends an open session.
pub const EXPIRED_TEXT: &str = "the token has expired; reconnect with a new token";
/// The message for a revoked token, at admission and when it ends an open session.
pub const REVOKED_TEXT: &str = "the token was revoked";

/// Why a request of an authenticated user failed.
#[derive(Debug, Clone, PartialEq)]
pub enum Fault {
    /// This router refused the request. The refusal is reported to the user's home shard.
    Router(Status),
    /// A node refused the request and records that itself, or the outcome is unknown.
    Node(Status),
}

impl Fault {
    pub fn into_status(self) -> Status {
        match self {
            Self::Router(status) | Self::Node(status) => status,
        }
    }

    pub fn has_reason(&self, reason: &str) -> bool {
        let (Self::Router(status) | Self::Node(status)) = self;
        status::has_reason(status, reason)
    }
}

impl From<InvalidField> for Fault {
    fn from(invalid: InvalidField) -> Self {
        Self::Router(invalid.into())
    }
}

pub fn field(reason: &str, field: &str, message: impl Into<String>) -> Fault {
    fields::field(reason, field, message).into()
}

/// Like [`field`], with the general reason `INVALID_ARGUMENT`.
pub fn invalid_argument(name: &str, message: impl Into<String>) -> Fault {
    field(reason::INVALID_ARGUMENT, name, message)
}

/// Refuses a request with a field that is longer than `limit`, measured in `unit`.
pub fn too_long(reason: &str, name: &str, found: usize, limit: usize, unit: &str) -> Fault {
    fields::too_long(reason, name, found, limit, unit).into()
}

/// Refuses a request that exceeds a concurrency limit. Nothing was done.
pub fn overloaded(what: &str, limit: usize) -> Status {
    let text = format!("too many concurrent {what} (at most {limit}); nothing was done, try again shortly");
    let full = status::with_metadata(Code::ResourceExhausted, reason::OVERLOADED, text, [("limit", limit.to_string())]);
    status::add_retry(full, status::DEFAULT_RETRY)
}

/// Refuses a request that exceeds a rate limit. Nothing was done.
pub fn rate_limited(wait: Duration) -> Status {
    let wait = wait.max(Duration::from_millis(1));
    status::retryable(Code::ResourceExhausted, reason::RATE_LIMITED, "too many requests; nothing was done", wait)
}

/// Refuses a request whose token is missing or invalid.
pub fn unauthenticated(reason: &str, message: &str) -> Status {
    status::new(Code::Unauthenticated, reason, message)
}

/// Reports that the router is temporarily unavailable, and suggests a retry after a second.
pub fn unavailable(reason: &str, message: impl Into<String>) -> Status {
    status::retryable(Code::Unavailable, reason, message, Duration::from_secs(1))
}

/// Returns whether a call failed because the isolated office cannot reach the shard that the call needs.
pub fn is_office_isolated(status: &Status) -> bool {
    status::has_reason(status, reason::OFFICE_ALONE)
}

/// Reports that a unary call timed out, so its outcome is unknown.
pub fn timed_out() -> Status {
    let text = "the request timed out; the outcome is unknown: retry with the same request id";
    status::retryable(Code::DeadlineExceeded, reason::DEADLINE_EXCEEDED, text, status::DEFAULT_RETRY)
}

pub fn body_too_slow(within: Duration) -> Status {
    let text = format!("the request body did not arrive within {} ms; nothing was done", within.as_millis());
    status::retryable(Code::ResourceExhausted, reason::BODY_TOO_SLOW, text, status::DEFAULT_RETRY)
}

pub fn unexpected_response() -> Fault {
    Fault::Node(status::new(Code::Internal, reason::INTERNAL, "unexpected response type from a node"))
}

/// Refuses an invalid client frame.
pub fn frame(reason: &str, message: impl Into<String>) -> Status {
    status::new(Code::InvalidArgument, reason, message)
}
