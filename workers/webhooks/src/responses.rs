//! Posts to response URLs: the immediate answers of receivers, and notices of undelivered commands. Each has an
//! idempotency key, so that it appears once however often it is posted.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use hansard_domain::RoomId;
use hansard_domain::hook::FailureCode;
use hansard_proto::cluster::v1::{HookDelivery, HookNotice};
use hansard_proto::v1::HookKind;
use hansard_runtime::Moment;
use serde_json::json;

use crate::deliver::Sender;
use crate::network::{Destination, Post, Reply};

/// How long an answer is retried. After that, the event is delivered again.
const ANSWER_TIME: Duration = Duration::from_secs(10);
/// How long a notice is retried. After that, it is dropped.
const NOTICE_TIME: Duration = Duration::from_secs(60);
/// How long one router has to respond, before the next one is tried.
const ROUTER_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_DELAY: Duration = Duration::from_millis(500);

const NOTICE: &str = "Your command is delayed, because its service is unavailable. It will be delivered when the \
    service is available again, unless you delete your message. The room's owners can see the cause.";

pub(crate) fn response_url(origin: &str, token: &str) -> String {
    format!("{origin}/hooks/responses/{token}")
}

impl Sender {
    /// Posts the body of a receiver's successful response, if it is an answer. Fails only if a retry may succeed.
    pub(crate) async fn forward_answer(
        &self,
        hook: &str,
        kind: HookKind,
        delivery: &HookDelivery,
        body: Option<Bytes>,
        lease_left: Duration,
    ) -> Result<(), FailureCode> {
        let seq = delivery.event.as_ref().map_or(0, |event| event.seq);
        let Some(body) = body else {
            self.counters.answers_dropped.inc();
            tracing::warn!(hook, seq, "dropped the answer of a webhook's receiver: it is too large or incomplete");
            return Ok(());
        };
        // Many receivers of outgoing webhooks respond with a text such as "OK", which is not meant for the room.
        if body.trim_ascii().is_empty() || (kind != HookKind::Command && !is_json_object(&body)) {
            return Ok(());
        }
        let key = format!("answer-{seq}");
        let reply = self.respond(&delivery.response_token, key, body, lease_left.min(ANSWER_TIME)).await;
        let Reply { status, body, .. } = reply.ok_or(FailureCode::AnswerNotPosted)?;
        // `no_text` means that the body was only an acknowledgement, such as `{"ok":true}`.
        if status >= 400 && body.is_none_or(|word| word != "no_text") {
            self.counters.answers_dropped.inc();
            tracing::warn!(hook, seq, status, "a router refused the answer of a webhook's receiver");
        }
        Ok(())
    }

    /// Sends a direct message to the author of a command that cannot be delivered now.
    pub(crate) async fn notify(&self, notice: &HookNotice) {
        let Ok(room) = RoomId::from_slice(&notice.room) else { return };
        let text = format!("{NOTICE} <{}/rooms/{room}/{}|Show the command>", self.config.public_url, notice.seq);
        let (key, body) = (format!("notice-{}", notice.seq), json!({ "text": text }).to_string());
        let status =
            self.respond(&notice.response_token, key, body.into(), NOTICE_TIME).await.map(|reply| reply.status);
        if status.is_none_or(|status| status >= 400) {
            tracing::warn!(status, "cannot notify a user of an undelivered command");
        }
    }

    /// Tries the routers in turn until one accepts or refuses the body, and returns its reply. Returns `None` if none
    /// has done so within `time`.
    async fn respond(&self, token: &str, key: String, body: Bytes, time: Duration) -> Option<Reply> {
        let (clock, routers) = (&*self.seams.clock, &self.config.router_urls);
        let start = Moment::now(clock);
        let content_type = if is_json_object(&body) { "application/json" } else { "text/plain" };
        let mut wrong_zone = BTreeSet::new();
        for (attempt, router) in routers.iter().cycle().enumerate() {
            if attempt >= routers.len() {
                tokio::time::sleep(RETRY_DELAY).await;
            }
            let time_left = time.checked_sub(start.elapsed(clock)).filter(|left| !left.is_zero())?;
            let post = Post {
                destination: Destination::Router,
                url: response_url(router, token),
                headers: vec![("content-type", content_type.to_owned()), ("idempotency-key", key.clone())],
                body: body.clone(),
                timeout: time_left.min(ROUTER_TIMEOUT),
            };
            match self.seams.http.post(post).await {
                // Only DMZ routers accept the bot of an external user, so this refusal is final once all have sent it.
                Ok(reply) if reply.body.as_ref().is_some_and(|word| word == "wrong_zone") => {
                    wrong_zone.insert(router);
                    if routers.iter().all(|router| wrong_zone.contains(router)) {
                        return Some(reply);
                    }
                }
                Ok(reply) if is_final(&reply) => return Some(reply),
                Ok(Reply { status, .. }) => tracing::warn!(router, status, "a router did not accept a response"),
                Err(cause) => tracing::debug!(router, ?cause, "cannot reach a router"),
            }
        }
        None
    }
}

/// Whether a router has accepted or refused a response. Its body is then one word. Any other body comes from a proxy,
/// or from a router of a release without webhooks.
fn is_final(reply: &Reply) -> bool {
    let body = reply.body.as_deref().unwrap_or_default();
    let is_word = !body.is_empty() && body.iter().all(|byte| byte.is_ascii_lowercase() || *byte == b'_');
    is_word && matches!(reply.status, 200 | 400..500) && reply.status != 429
}

fn is_json_object(body: &[u8]) -> bool {
    body.trim_ascii_start().starts_with(b"{")
}
