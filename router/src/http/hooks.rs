//! `POST /hooks/TOKEN` and `POST /hooks/responses/TOKEN`: webhooks that answer as Slack's do.

use std::sync::Arc;

use ::http::header::{CACHE_CONTROL, CONTENT_TYPE, EXPECT};
use ::http::{HeaderMap, HeaderValue, Request, StatusCode};
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use hansard_proto::rpc::Status;
use hansard_router_base::http_util::body;
use hansard_router_base::limits::{HOOK_BODY_BYTES, HOOK_BODY_TIMEOUT};
use hansard_runtime::net::PeerInfo;
use hyper::body::Body as _;
use tracing::Instrument;

use super::slack_errors;
use crate::admission;
use crate::edge::Edge;
use crate::hooks::{self, Accepted, Delivery, DeliveryId, Token};

pub(super) const PATH: &str = "/hooks/{*token}";
const IDEMPOTENCY_KEY: &str = "idempotency-key";
/// The headers that carry a sender's delivery id, in order of preference. GitLab's event id comes last, because an
/// event that a webhook has caused inherits it.
const DELIVERY_IDS: [&str; 5] =
    [IDEMPOTENCY_KEY, "webhook-id", "x-github-delivery", "x-gitea-delivery", "x-gitlab-event-uuid"];
/// The header that explains an outcome, since senders compare the body with Slack's words.
const DETAIL: &str = "hansard-detail";
const REPEATED: &str = "nothing new was posted, because this id was used before: use a new id for each message";

pub(super) async fn handle(
    State(edge): State<Arc<Edge>>,
    Extension(peer): Extension<PeerInfo>,
    request: Request<Body>,
) -> Response {
    let (head, body) = request.into_parts();
    let (endpoint, token) = token(head.uri.path());
    let span = tracing::info_span!("hook", endpoint);
    admission::link_trace(&span, &head.headers);
    let host = peer.host();
    let has_key = head.headers.get(IDEMPOTENCY_KEY).is_some_and(|key| !key.is_empty());
    let delivery = Delivery {
        token,
        id: delivery_id(&head.headers).map(if has_key { DeliveryId::Key } else { DeliveryId::Event }),
        content_type: header(&head.headers, "content-type").unwrap_or_default(),
        github_event: header(&head.headers, "x-github-event"),
        host: &host,
        length: body.size_hint().exact(),
    };
    let delivered =
        Box::pin(hooks::deliver(&edge, &delivery, read_body(&head.headers, body))).instrument(span.clone()).await;
    let (outcome, response) = match delivered {
        Ok(Accepted::Posted) => ("ok", text(StatusCode::OK, "ok", "")),
        Ok(Accepted::Repeated) => ("ok", text(StatusCode::OK, "ok", REPEATED)),
        // Any other answer would make the sender repeat the message, and fill the review queue.
        Ok(Accepted::Held) => ("held_for_review", text(StatusCode::OK, "ok", "the message is held for review")),
        Err(why) => {
            hansard_router_base::trace::fail(&span, &why);
            let (code, word) = slack_errors::of_webhook(&why);
            let mut response = text(code, word, slack_errors::detail(&why));
            slack_errors::add_retry_after(response.headers_mut(), code, &why);
            (word, response)
        }
    };
    if response.status().is_success() {
        peer.admittance.admit();
    }
    edge.metrics.hook_request(endpoint, outcome);
    response
}

/// Returns the endpoint's name in metrics and traces, and the token.
fn token(path: &str) -> (&'static str, Token<'_>) {
    let rest = path.strip_prefix("/hooks/").unwrap_or_default().trim_end_matches('/');
    match rest.strip_prefix("responses/") {
        Some(token) => ("response", Token::Response(token)),
        None => ("incoming", Token::Incoming(rest)),
    }
}

fn header<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    headers.get(name)?.to_str().ok()
}

pub(super) fn delivery_id(headers: &HeaderMap) -> Option<&[u8]> {
    DELIVERY_IDS.iter().filter_map(|name| headers.get(*name)).map(HeaderValue::as_bytes).find(|id| !id.is_empty())
}

/// Reads a body of at most [`HOOK_BODY_BYTES`]. A client that asks before sending a larger one is refused at once.
pub(super) async fn read_body(headers: &HeaderMap, body: Body) -> Result<Vec<u8>, Status> {
    if headers.contains_key(EXPECT) && body.size_hint().lower() > HOOK_BODY_BYTES as u64 {
        return Err(body::too_large(HOOK_BODY_BYTES));
    }
    // Most senders finish writing before they read, so they see the refusal only if their whole body is discarded.
    body::read_within(body, HOOK_BODY_BYTES, 8 * HOOK_BODY_BYTES, HOOK_BODY_TIMEOUT).await
}

fn text(code: StatusCode, word: &'static str, detail: &str) -> Response {
    let mut response = (code, [(CONTENT_TYPE, "text/plain"), (CACHE_CONTROL, "no-store")], word).into_response();
    // A content rule's note can be any text.
    let detail: String = detail.chars().map(|c| if c.is_ascii_graphic() || c == ' ' { c } else { '?' }).collect();
    if let Some(detail) = HeaderValue::try_from(detail).ok().filter(|detail| !detail.is_empty()) {
        response.headers_mut().insert(DETAIL, detail);
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delivery_id_is_the_preferred_header_that_is_not_empty() {
        let mut headers = HeaderMap::new();
        assert_eq!(delivery_id(&headers), None);
        headers.insert("x-gitlab-event-uuid", HeaderValue::from_static("event"));
        headers.insert("idempotency-key", HeaderValue::from_static(""));
        assert_eq!(delivery_id(&headers), Some(&b"event"[..]));
        headers.insert("idempotency-key", HeaderValue::from_static("key"));
        assert_eq!(delivery_id(&headers), Some(&b"key"[..]));
    }

    #[test]
    fn detail_header_is_printable_ascii() {
        let response = text(StatusCode::FORBIDDEN, "action_prohibited", "Gr\u{fc}n\r\nx: y");
        assert_eq!(response.headers()[DETAIL], "Gr?n??x: y");
    }
}
