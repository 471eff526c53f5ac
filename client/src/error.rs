//! The errors that a call can return.

use std::collections::BTreeMap;

use hansard_proto::{rpc::Status, status};
use tonic::Code;

/// The server's description of a failure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Detail {
    /// A constant such as `ROOM_UNKNOWN`, or the gRPC code's name if the server gave no reason.
    pub reason: String,
    /// A human-readable message in English.
    pub message: String,
    /// Details of the failure, under keys such as `room` or `limit`.
    pub metadata: BTreeMap<String, String>,
    /// The gRPC code, such as `NOT_FOUND` = 5.
    pub code: i32,
}

/// The reason why a request failed, or why its outcome is unknown.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ClientError {
    /// The request had no effect. Sending it again gives the same result, unless the reason is temporary, such as
    /// `TOO_MANY_IN_FLIGHT` or `OFFICE_ALONE`.
    #[error("refused ({}): {}", .0.reason, .0.message)]
    Refused(Box<Detail>),
    /// The request may or may not have taken effect. Retry with the same request id to find out.
    #[error("the outcome is unknown ({}): {}", .detail.reason, describe_unknown(&.detail.message, .request_id.as_deref()))]
    Unknown {
        /// The most recent cause.
        detail: Box<Detail>,
        /// The request id to retry with, if the call has one.
        request_id: Option<String>,
    },
    /// The token is missing, invalid, expired or revoked. To find out whether an earlier attempt took effect, retry the
    /// request with a new token.
    #[error("authentication failed ({}): {}; get a new token", .0.reason, .0.message)]
    Unauthenticated(Box<Detail>),
    /// No router could be reached within the connect deadline.
    #[error("no router can be reached: {0}")]
    Unreachable(String),
    /// The client was closed before the response arrived.
    #[error("the client is closed")]
    Closed,
    /// The server sent something that this client does not understand.
    #[error("protocol error: {0}; check that the client and server versions are compatible")]
    Protocol(String),
    /// The request is invalid, and was not sent.
    #[error("invalid request: {0}")]
    Invalid(String),
}

impl ClientError {
    /// Returns the reason constant, if the server gave one.
    pub fn reason(&self) -> Option<&str> {
        match self {
            Self::Refused(detail) | Self::Unauthenticated(detail) | Self::Unknown { detail, .. } => {
                Some(&detail.reason)
            }
            _ => None,
        }
    }

    /// Converts a status to an error. `request_id` is the id with which an unknown outcome can be retried.
    pub(crate) fn from_status(status: &Status, request_id: Option<String>) -> Self {
        let detail = Box::new(Detail::from_status(status));
        if status::code_of(status) == Code::Unauthenticated {
            Self::Unauthenticated(detail)
        } else if status::is_unknown_outcome(status) {
            Self::Unknown { detail, request_id }
        } else {
            Self::Refused(detail)
        }
    }
}

impl Detail {
    pub(crate) fn from_status(status: &Status) -> Self {
        let info = status::info_of(status).unwrap_or_default();
        let code = status::code_of(status);
        let reason = if info.reason.is_empty() { code_name(code).to_owned() } else { info.reason };
        Self {
            reason,
            message: status.message.clone(),
            metadata: info.metadata.into_iter().collect(),
            code: status.code,
        }
    }

    pub(crate) fn local(reason: &str, message: impl Into<String>) -> Self {
        Self { reason: reason.to_owned(), message: message.into(), code: Code::Unavailable as i32, ..Self::default() }
    }
}

/// Formats the cause of an unknown outcome with the request id. Omits the server's own verdict and advice: they cover
/// only the last attempt, and an earlier attempt may have succeeded.
fn describe_unknown(message: &str, request_id: Option<&str>) -> String {
    const OMITTED: [&str; 5] =
        ["nothing was done", "this attempt had no effect", "the outcome is unknown", "try again", "retry with"];
    let is_cause = |clause: &&str| !OMITTED.iter().any(|start| clause.trim_start().starts_with(start));
    let cause: String = message.split_inclusive([':', ';']).filter(is_cause).collect();
    let cause = cause.trim_matches([':', ';', ' ']);
    request_id.map_or_else(|| cause.to_owned(), |id| format!("{cause}; request id {id}"))
}

fn code_name(code: Code) -> &'static str {
    match code {
        Code::Ok => "OK",
        Code::Cancelled => "CANCELLED",
        Code::Unknown => "UNKNOWN",
        Code::InvalidArgument => "INVALID_ARGUMENT",
        Code::DeadlineExceeded => "DEADLINE_EXCEEDED",
        Code::NotFound => "NOT_FOUND",
        Code::AlreadyExists => "ALREADY_EXISTS",
        Code::PermissionDenied => "PERMISSION_DENIED",
        Code::ResourceExhausted => "RESOURCE_EXHAUSTED",
        Code::FailedPrecondition => "FAILED_PRECONDITION",
        Code::Aborted => "ABORTED",
        Code::OutOfRange => "OUT_OF_RANGE",
        Code::Unimplemented => "UNIMPLEMENTED",
        Code::Internal => "INTERNAL",
        Code::Unavailable => "UNAVAILABLE",
        Code::DataLoss => "DATA_LOSS",
        Code::Unauthenticated => "UNAUTHENTICATED",
    }
}

/// Returns whether the request should be retried: its outcome is unknown, or the server gave a retry delay.
pub(crate) fn is_retryable(status: &Status) -> bool {
    status::is_unknown_outcome(status) || status::retry_after(status).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_maps_to_refused_unknown_or_unauthenticated() {
        let refused = ClientError::from_status(&status::new(Code::NotFound, "ROOM_UNKNOWN", "no such room"), None);
        assert!(matches!(&refused, ClientError::Refused(_)));
        assert_eq!(refused.reason(), Some("ROOM_UNKNOWN"));
        let unknown = ClientError::from_status(&status::unknown_outcome("leader gone"), Some("ab".into()));
        assert!(unknown.to_string().ends_with("; request id ab"), "{unknown}");
        let forged = ClientError::from_status(&status::new(Code::Unauthenticated, "TOKEN_INVALID", "forged"), None);
        assert!(matches!(forged, ClientError::Unauthenticated(_)));
    }

    #[test]
    fn an_unknown_outcome_omits_the_verdict_on_the_last_attempt() {
        let nested = "goa is unreachable: nothing was done, try again: no quorum; try again on this or another node";
        assert_eq!(describe_unknown(nested, Some("ab")), "goa is unreachable: no quorum; request id ab");
        let isolated = describe_unknown(&status::office_isolated("goa").message, None);
        assert_eq!(isolated, "the office goa is isolated, and this request needs another office");
    }

    #[test]
    fn bare_status_uses_code_name_as_reason() {
        let bare = Status { code: Code::PermissionDenied as i32, message: "no".into(), details: Vec::new() };
        assert_eq!(ClientError::from_status(&bare, None).reason(), Some("PERMISSION_DENIED"));
        assert!(!is_retryable(&bare));
    }
}
