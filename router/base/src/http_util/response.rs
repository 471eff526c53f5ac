//! JSON responses, with refusals as `google.rpc.Status`.

use ::http::header::{CACHE_CONTROL, CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use ::http::{HeaderValue, StatusCode};
use axum::body::Body;
use axum::response::{IntoResponse, Response};
use hansard_proto::rpc::Status;
use hansard_proto::{json, status};
use tonic::Code;

use crate::reason;

/// Builds a JSON response that must not be cached.
pub fn json(code: StatusCode, body: impl Into<Body>) -> Response {
    let mut response = Response::new(body.into());
    *response.status_mut() = code;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// Builds the JSON response for a refusal or failure.
pub fn refused(refused: &Status) -> Response {
    let text = json::encode(refused).unwrap_or_else(|_| {
        // The details have a type that only newer nodes know, so they are dropped.
        let bare = Status { details: vec![], ..refused.clone() };
        json::encode(&bare).expect("a status without details has a JSON form")
    });
    let code = code(refused);
    let mut response = json(code, text);
    let headers = response.headers_mut();
    if let Some(after) = status::retry_after(refused) {
        // Rounded up to whole seconds, so that the client never retries too early.
        headers.insert(RETRY_AFTER, HeaderValue::from(after.as_secs() + u64::from(after.subsec_nanos() > 0)));
    }
    if code == StatusCode::UNAUTHORIZED {
        headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    response
}

/// Maps a status to its HTTP code as google/rpc/code.proto does, except that an oversized body gives 413.
fn code(refused: &Status) -> StatusCode {
    if [reason::FRAME_TOO_LARGE, reason::FILE_TOO_LARGE].iter().any(|reason| status::has_reason(refused, reason)) {
        return StatusCode::PAYLOAD_TOO_LARGE;
    }
    match status::code_of(refused) {
        Code::Ok => StatusCode::OK,
        Code::InvalidArgument | Code::FailedPrecondition | Code::OutOfRange => StatusCode::BAD_REQUEST,
        Code::Unauthenticated => StatusCode::UNAUTHORIZED,
        Code::PermissionDenied => StatusCode::FORBIDDEN,
        Code::NotFound => StatusCode::NOT_FOUND,
        Code::Aborted | Code::AlreadyExists => StatusCode::CONFLICT,
        Code::ResourceExhausted => StatusCode::TOO_MANY_REQUESTS,
        Code::Unimplemented => StatusCode::NOT_IMPLEMENTED,
        Code::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        Code::DeadlineExceeded => StatusCode::GATEWAY_TIMEOUT,
        Code::Cancelled | Code::Unknown | Code::Internal | Code::DataLoss => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

pub async fn only_post() -> Response {
    (StatusCode::METHOD_NOT_ALLOWED, "This path accepts only POST requests with a JSON body.\n").into_response()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn refusal_sets_www_authenticate_and_retry_after_headers() {
        let missing = status::new(Code::Unauthenticated, reason::TOKEN_MISSING, "no token");
        assert_eq!(refused(&missing).headers()[WWW_AUTHENTICATE], "Bearer");
        for (wait, wanted) in [(Duration::from_millis(100), "1"), (Duration::from_secs(6), "6")] {
            let busy = refused(&status::retryable(Code::ResourceExhausted, reason::RATE_LIMITED, "slow down", wait));
            assert_eq!(
                (busy.status(), &busy.headers()[RETRY_AFTER]),
                (StatusCode::TOO_MANY_REQUESTS, &wanted.parse().unwrap())
            );
        }
    }

    #[tokio::test]
    async fn refusal_with_unknown_details_is_sent_without_them() {
        let detail = prost_types::Any { type_url: "type.googleapis.com/hansard.v9.New".into(), value: vec![] };
        let newer = Status { code: Code::NotFound as i32, message: "gone".into(), details: vec![detail] };
        let response = refused(&newer);
        assert_eq!(response.status(), StatusCode::NOT_FOUND);
        let body = axum::body::to_bytes(response.into_body(), 1 << 10).await.unwrap();
        assert_eq!(&body[..], br#"{"code":5,"message":"gone"}"#);
    }
}
