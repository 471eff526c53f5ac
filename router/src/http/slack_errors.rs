//! Maps refusals to the statuses and error words of Slack's webhooks and Web API, which senders already know.

use ::http::header::RETRY_AFTER;
use ::http::{HeaderMap, HeaderValue, StatusCode};
use hansard_domain::Refusal;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::reason;
use tonic::Code;

/// Returns the status and the body of a webhook's response.
pub(super) fn of_webhook(why: &Status) -> (StatusCode, &'static str) {
    if let Some(common) = common(why, "rate_limited") {
        return common;
    }
    match (status::refusal_of(why), status::code_of(why)) {
        (Some(Refusal::HookUnknown), _) => (StatusCode::NOT_FOUND, "no_service"),
        (Some(Refusal::RoomUnknown), _) => (StatusCode::NOT_FOUND, "channel_not_found"),
        (Some(Refusal::RoomArchived | Refusal::ClosedForGood), _) => (StatusCode::GONE, "channel_is_archived"),
        (Some(Refusal::OnlyOwnersPost), _) => (StatusCode::FORBIDDEN, "posting_to_general_channel_denied"),
        (Some(Refusal::WrongZone), _) => (StatusCode::FORBIDDEN, "wrong_zone"),
        (_, Code::Unauthenticated) => (StatusCode::FORBIDDEN, "invalid_token"),
        _ if status::has_reason(why, reason::TEXT_EMPTY) => (StatusCode::BAD_REQUEST, "no_text"),
        (_, Code::InvalidArgument) => (StatusCode::BAD_REQUEST, "invalid_payload"),
        _ => (StatusCode::FORBIDDEN, "action_prohibited"),
    }
}

/// Returns the status and the `error` field of a Web API response. Slack sends most errors with status 200.
pub(super) fn of_api(why: &Status) -> (StatusCode, &'static str) {
    if let Some(common) = common(why, "ratelimited") {
        return common;
    }
    let word = match status::refusal_of(why) {
        Some(Refusal::RoomUnknown) => "channel_not_found",
        Some(Refusal::NotMember | Refusal::Removed) => "not_in_channel",
        Some(Refusal::RoomArchived | Refusal::ClosedForGood) => "is_archived",
        Some(Refusal::TargetUnknown | Refusal::TargetRedacted) => "message_not_found",
        Some(Refusal::OnlyOwnersPost) => "restricted_action_read_only_channel",
        Some(Refusal::PersonInactive) => "account_inactive",
        Some(Refusal::HeldForReview) => "held_for_review",
        Some(Refusal::HasReacted) => "already_reacted",
        Some(Refusal::HasNotReacted) => "no_reaction",
        Some(Refusal::TooManyReactions) => "too_many_emoji",
        Some(Refusal::FileUnknown) => "file_not_found",
        _ => match (status::reason_of(why).unwrap_or_default().as_str(), status::code_of(why)) {
            (reason::TOKEN_MISSING, _) => "not_authed",
            (reason::TOKEN_EXPIRED, _) => "token_expired",
            (reason::TOKEN_REVOKED, _) => "token_revoked",
            (reason::SCOPE_MISSING, _) => "missing_scope",
            (reason::METHOD_UNKNOWN, _) => "unknown_method",
            (reason::TEXT_EMPTY, _) => "no_text",
            (reason::BAD_PAGE, _) => "invalid_cursor",
            (reason::BAD_REACTION, _) => "invalid_name",
            (reason::FILE_SENT | reason::UPLOAD_INCOMPLETE, _) => "file_not_found",
            (reason::FILE_TOO_LARGE, _) => "file_upload_size_restricted",
            (reason::FILES_OFF, _) => "file_uploads_disabled",
            (_, Code::Unauthenticated) => "invalid_auth",
            (_, Code::InvalidArgument) => "invalid_arguments",
            _ => "restricted_action",
        },
    };
    (StatusCode::OK, word)
}

/// Returns the explanation that accompanies an error word.
pub(super) fn detail(why: &Status) -> &str {
    match status::refusal_of(why) {
        // The usual text advises setting a field that these senders do not have.
        Some(Refusal::Confirm) => "a content rule requires a user to confirm this text: remove the restricted content",
        _ => &why.message,
    }
}

/// Only a flood gets 429, after which Alertmanager and others give up. They retry after 503.
fn common(why: &Status, rate_limited: &'static str) -> Option<(StatusCode, &'static str)> {
    let is_temporary = status::is_unknown_outcome(why)
        || status::has_reason(why, reason::PERSON_EPOCH_STALE)
        || (status::retry_after(why).is_some() && status::code_of(why) != Code::Unauthenticated);
    if status::has_reason(why, reason::RATE_LIMITED) {
        Some((StatusCode::TOO_MANY_REQUESTS, rate_limited))
    } else if status::has_reason(why, reason::FRAME_TOO_LARGE) {
        Some((StatusCode::PAYLOAD_TOO_LARGE, "payload_too_large"))
    } else {
        is_temporary.then_some((StatusCode::SERVICE_UNAVAILABLE, "service_unavailable"))
    }
}

/// Adds `Retry-After`, in whole seconds, to a response that the sender should retry.
pub(super) fn add_retry_after(headers: &mut HeaderMap, code: StatusCode, why: &Status) {
    if matches!(code, StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) {
        let after = status::retry_after(why).unwrap_or_default();
        headers.insert(RETRY_AFTER, HeaderValue::from(after.as_millis().div_ceil(1_000).max(1) as u64));
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use hansard_router_base::refuse;

    use super::*;

    #[test]
    fn busy_or_unreachable_cluster_gives_503_and_only_a_flood_gives_429() {
        let temporary = [
            refuse::overloaded("calls", 1),
            refuse::timed_out(),
            refuse::body_too_slow(Duration::from_secs(1)),
            status::office_isolated("paris"),
            status::from_refusal(Refusal::RoomClosed),
            status::from_refusal(Refusal::PolicyChanged),
            refuse::unauthenticated(reason::PERSON_EPOCH_STALE, "the bot's zone has changed"),
        ];
        for why in &temporary {
            assert_eq!([of_webhook(why).0, of_api(why).0], [StatusCode::SERVICE_UNAVAILABLE; 2], "{why:?}");
        }
        let flood = refuse::rate_limited(Duration::from_millis(1_200));
        assert_eq!([of_webhook(&flood).0, of_api(&flood).0], [StatusCode::TOO_MANY_REQUESTS; 2]);
        let mut headers = HeaderMap::new();
        add_retry_after(&mut headers, StatusCode::TOO_MANY_REQUESTS, &flood);
        assert_eq!(headers[RETRY_AFTER], "2");
    }

    #[test]
    fn no_refusal_looks_like_success_to_a_webhook() {
        for refusal in Refusal::ALL {
            assert!(!of_webhook(&status::from_refusal(*refusal)).0.is_success(), "{refusal:?}");
        }
    }
}
