//! Builds and inspects `google.rpc.Status`, the wire form of every refusal and failure.
//!
//! A status always has an `ErrorInfo` with the domain `hansard`. A retryable status also has a `RetryInfo`.

use std::time::Duration;

use prost::Message;
use tonic::Code;

use hansard_domain::{Refusal, RefusalKind};

pub use crate::any::{pack, unpack};
use crate::{
    any,
    rpc::{ErrorInfo, RetryInfo, Status},
};

/// The `domain` of every `ErrorInfo` that Hansard creates.
pub const DOMAIN: &str = "hansard";

/// The default time that a client should wait before a retry. Clients add jitter.
pub const DEFAULT_RETRY: Duration = Duration::from_millis(100);

/// The retry delay for archived history. A node does not fetch a page again sooner after a failure.
const HISTORY_RETRY: Duration = Duration::from_secs(1);

/// Builds a status with an `ErrorInfo`.
pub fn new(code: Code, reason: &str, message: impl Into<String>) -> Status {
    with_metadata(code, reason, message, [])
}

/// Builds a status whose `ErrorInfo` has metadata, such as `("room", id)` or `("limit", "16384")`.
pub fn with_metadata<const N: usize>(
    code: Code,
    reason: &str,
    message: impl Into<String>,
    metadata: [(&str, String); N],
) -> Status {
    let info = ErrorInfo {
        reason: reason.to_owned(),
        domain: DOMAIN.to_owned(),
        metadata: metadata.into_iter().map(|(key, value)| (key.to_owned(), value)).collect(),
    };
    Status { code: code as i32, message: message.into(), details: vec![any::pack(&info)] }
}

/// Builds a status with an `ErrorInfo` and a `RetryInfo`.
pub fn retryable(code: Code, reason: &str, message: impl Into<String>, after: Duration) -> Status {
    add_retry(new(code, reason, message), after)
}

/// Builds the status for a refusal by a room or by `meta`. Refusals that are not final get a `RetryInfo`.
pub fn from_refusal(refusal: Refusal) -> Status {
    let status = new(code_of_kind(refusal.kind()), refusal.reason(), refusal.to_string());
    if refusal == Refusal::HistoryUnavailable {
        return add_retry(status, HISTORY_RETRY);
    }
    if refusal.kind() == RefusalKind::Aborted || matches!(refusal, Refusal::RateLimited | Refusal::RoomClosed) {
        return add_retry(status, DEFAULT_RETRY);
    }
    status
}

/// Builds the status for a refusal by a rule of the company's policy. `note` is the rule's message to users, and may be
/// empty.
pub fn from_refusal_with(refusal: Refusal, note: &str) -> Status {
    let message = if note.is_empty() { refusal.to_string() } else { format!("{note} ({refusal})") };
    with_metadata(code_of_kind(refusal.kind()), refusal.reason(), message, [("note", note.to_owned())])
}

/// Returns the refusal from which a status was built, if any.
pub fn refusal_of(status: &Status) -> Option<Refusal> {
    let reason = reason_of(status)?;
    Refusal::ALL.iter().copied().find(|refusal| refusal.reason() == reason)
}

const fn code_of_kind(kind: RefusalKind) -> Code {
    match kind {
        RefusalKind::NotFound => Code::NotFound,
        RefusalKind::PermissionDenied => Code::PermissionDenied,
        RefusalKind::FailedPrecondition => Code::FailedPrecondition,
        RefusalKind::InvalidArgument => Code::InvalidArgument,
        RefusalKind::AlreadyExists => Code::AlreadyExists,
        RefusalKind::ResourceExhausted => Code::ResourceExhausted,
        RefusalKind::Aborted => Code::Aborted,
    }
}

/// Builds the status for a mutating request whose outcome is unknown. A retry with the same request id resolves it.
pub fn unknown_outcome(message: impl Into<String>) -> Status {
    retryable(Code::Unavailable, crate::reason::OUTCOME_UNKNOWN, message, DEFAULT_RETRY)
}

/// Adds a `RetryInfo`, replacing any existing `RetryInfo`.
pub fn add_retry(mut status: Status, after: Duration) -> Status {
    status.details.retain(|detail| !any::is::<RetryInfo>(detail));
    let retry_delay = prost_types::Duration::try_from(after).ok();
    status.details.push(any::pack(&RetryInfo { retry_delay }));
    status
}

/// Returns the status's gRPC code, or `Unknown` if the number is not a valid code.
pub fn code_of(status: &Status) -> Code {
    Code::from_i32(status.code)
}

/// Returns the status's `ErrorInfo` with the domain `hansard`, if any.
pub fn info_of(status: &Status) -> Option<ErrorInfo> {
    let mut infos = status.details.iter().filter_map(|detail| any::unpack::<ErrorInfo>(detail).ok());
    infos.find(|info| info.domain == DOMAIN)
}

/// Returns the reason from the status's `ErrorInfo` with the domain `hansard`, if any.
pub fn reason_of(status: &Status) -> Option<String> {
    info_of(status).map(|info| info.reason)
}

pub fn has_reason(status: &Status, reason: &str) -> bool {
    reason_of(status).is_some_and(|found| found == reason)
}

/// Returns how long to wait before a retry, or `None` if the status has no `RetryInfo`.
pub fn retry_after(status: &Status) -> Option<Duration> {
    let mut infos = status.details.iter().filter_map(|detail| any::unpack::<RetryInfo>(detail).ok());
    infos.next().map(|info| {
        let delay = info.retry_delay.unwrap_or_default();
        Duration::try_from(delay).unwrap_or(Duration::ZERO)
    })
}

/// Returns whether the request's outcome is unknown, so that it must be retried with the same request id. Any other
/// status is a refusal: the request had no effect and never will.
///
/// Hansard reports an unknown outcome as `UNAVAILABLE`, `DEADLINE_EXCEEDED` or `ABORTED`. The other codes come from
/// proxies and broken streams.
pub fn is_unknown_outcome(status: &Status) -> bool {
    matches!(
        code_of(status),
        Code::Unavailable | Code::DeadlineExceeded | Code::Aborted | Code::Cancelled | Code::Unknown | Code::Internal
    )
}

/// Returns whether the status is a refusal that shards do not store by request id. It covers only one attempt: an
/// earlier attempt with an unknown outcome may still be committed.
pub fn is_unstored_refusal(status: &Status) -> bool {
    // A reused id is taken by another request, so no attempt of this request can be committed.
    refusal_of(status).is_some_and(|refusal| !refusal.is_final() && refusal != Refusal::RequestReused)
}

/// Converts a status for gRPC, which sends the details in `grpc-status-details-bin`.
pub fn to_tonic(status: &Status) -> tonic::Status {
    tonic::Status::with_details(code_of(status), status.message.clone(), status.encode_to_vec().into())
}

/// Converts a status from gRPC. If the details are malformed or missing (as from a proxy), only the code and the
/// message are kept.
pub fn from_tonic(status: &tonic::Status) -> Status {
    let mut read = Status::decode(status.details()).unwrap_or_default();
    read.code = status.code() as i32;
    read.message = status.message().to_owned();
    read
}

impl From<Refusal> for Status {
    fn from(refusal: Refusal) -> Self {
        from_refusal(refusal)
    }
}

impl From<Status> for tonic::Status {
    fn from(status: Status) -> Self {
        to_tonic(&status)
    }
}

impl From<tonic::Status> for Status {
    fn from(status: tonic::Status) -> Self {
        from_tonic(&status)
    }
}

/// Builds the status for a call that an isolated office cannot serve. An earlier attempt may still have taken effect.
pub fn office_isolated(site: &str) -> Status {
    let text = format!(
        "the office {site} is isolated, and this request needs another office; this attempt had no effect, so try \
         again when the WAN link is restored"
    );
    retryable(Code::Unavailable, crate::reason::OFFICE_ALONE, text, Duration::from_secs(1))
}

/// Builds the status for a sign-in at an office that has been isolated for longer than its sign-in period.
pub fn sign_in_period_over() -> Status {
    let text = "sign-in is unavailable because this office has been isolated for too long; \
                try again when the WAN link is restored";
    retryable(Code::Unavailable, crate::reason::OFFICE_ALONE, text, Duration::from_secs(5))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reason;

    #[test]
    fn retryable_status_has_reason_and_delay() {
        let after = Duration::from_millis(250);
        let status = retryable(Code::ResourceExhausted, reason::RATE_LIMITED, "slow down", after);
        assert_eq!(reason_of(&status).as_deref(), Some("RATE_LIMITED"));
        assert_eq!(retry_after(&status), Some(after));
        assert!(!is_unknown_outcome(&status));
        assert_eq!(retry_after(&add_retry(status, Duration::from_secs(9))), Some(Duration::from_secs(9)));
    }

    #[test]
    fn plain_status_has_no_retry_info() {
        let status = with_metadata(Code::NotFound, "ROOM_UNKNOWN", "no such room", [("room", "00".into())]);
        assert_eq!(retry_after(&status), None);
        assert_eq!(info_of(&status).unwrap().metadata["room"], "00");
        assert!(has_reason(&status, "ROOM_UNKNOWN"));
    }

    #[test]
    fn every_refusal_round_trips_through_status() {
        for refusal in Refusal::ALL.iter().copied() {
            let status = from_refusal(refusal);
            assert_eq!(refusal_of(&status), Some(refusal));
            assert_eq!(status.message, refusal.to_string());
            let again = refusal.kind() == RefusalKind::Aborted;
            assert_eq!(is_unknown_outcome(&status), again, "{refusal:?}");
            assert!(!again || retry_after(&status).is_some(), "{refusal:?}");
        }
    }

    #[test]
    fn status_round_trips_through_grpc() {
        let status = unknown_outcome("the leader went away");
        let carried = to_tonic(&status);
        assert_eq!(carried.code(), Code::Unavailable);
        let back = from_tonic(&carried);
        assert_eq!(back, status);
        assert!(is_unknown_outcome(&back));
    }

    #[test]
    fn status_without_valid_details_keeps_its_code() {
        let bare = tonic::Status::unavailable("connection reset");
        let status = from_tonic(&bare);
        assert_eq!(reason_of(&status), None);
        assert!(is_unknown_outcome(&status));
        let broken = tonic::Status::with_details(Code::NotFound, "x", vec![0xff, 0xff].into());
        assert_eq!(from_tonic(&broken).code, Code::NotFound as i32);
    }

    #[test]
    fn error_info_of_other_domain_is_ignored() {
        let foreign = ErrorInfo { reason: "QUOTA".into(), domain: "example.com".into(), ..ErrorInfo::default() };
        let status = Status { code: 8, message: String::new(), details: vec![any::pack(&foreign)] };
        assert_eq!(reason_of(&status), None);
    }
}
