//! Turns a request to a webhook's URL into a message from its bot. The HTTP adapter is in `http::hooks`.
//!
//! A URL's token is a secret: it must not reach a log, a span, a metric or an error.

mod mentions;
mod resolve;
pub(crate) mod sender;

use hansard_domain::{Refusal, RequestId, RoomId};
use hansard_proto::rpc::Status;
use hansard_proto::{fields, status, v1};
use hansard_router_base::limits::HOOK_TIMEOUT;
use hansard_router_base::refuse;
use hansard_router_identity::accounts::sha256;
use hansard_slack::Message;
use tokio::time::{Instant, timeout_at};

use crate::edge::Edge;
pub(crate) use resolve::Token;
use resolve::{Admitted, admit};
use sender::{Dialect, Sender, bad_body, is_reused, no_text, seq_of};

const HELD_NOTICE: &str = "A message from this webhook is held for review. It will appear if a reviewer releases it.";
const BLOCKED_NOTICE: &str =
    "A message from this webhook was not posted, because it matches a content rule. Check the system that sent it.";

/// The first feature level at which all routers tell events with one id apart by their bodies. Before that, a retry
/// could reach a router that knows only the id.
const BODY_BOUND_IDS: u64 = 5;

/// The sender's id for a delivery, which it repeats in a redelivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeliveryId<'a> {
    /// An idempotency key, by which the sender declares a request to be a retry, whatever its body.
    Key(&'a [u8]),
    /// An id that different events can share. A redelivery also has the same body.
    Event(&'a [u8]),
}

/// A request to a webhook's URL, without its body.
pub(crate) struct Delivery<'a> {
    pub(crate) token: Token<'a>,
    pub(crate) id: Option<DeliveryId<'a>>,
    pub(crate) content_type: &'a str,
    /// The event type of a body in GitHub's format.
    pub(crate) github_event: Option<&'a str>,
    /// The client's address.
    pub(crate) host: &'a str,
    /// The declared length of the body.
    pub(crate) length: Option<u64>,
}

/// The outcome of a delivery that the sender must not repeat.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Accepted {
    Posted,
    /// An earlier message was posted with this id, and this one differs from it.
    Repeated,
    /// The message is stored for a reviewer.
    Held,
}

/// Posts a delivery, and returns once it is committed. `body` is polled only if the token is valid.
pub(crate) async fn deliver(
    edge: &Edge,
    delivery: &Delivery<'_>,
    body: impl Future<Output = Result<Vec<u8>, Status>>,
) -> Result<Accepted, Status> {
    let deadline = Instant::now() + HOOK_TIMEOUT;
    let delivered = async {
        let hook = admit(edge, delivery.token, delivery.host, deadline).await?;
        let sender = Sender { edge, who: &hook.bot, deadline };
        let (message, digest) = read(&sender, &hook, delivery, body).await?;
        let (request, other) = request_ids(edge, &hook, delivery.id, &digest);
        let (room, thread) = destination(&sender, &hook, request, &message).await?;
        if let Some(other) = other
            && let Some(accepted) = earlier_outcome(&sender, other, room).await?
        {
            return Ok(accepted);
        }
        post(&sender, request, (room, thread), message).await
    };
    timeout_at(deadline, delivered).await.unwrap_or_else(|_| Err(refuse::timed_out()))
}

/// Returns the message, and the digest of its body.
async fn read(
    sender: &Sender<'_>,
    hook: &Admitted,
    delivery: &Delivery<'_>,
    body: impl Future<Output = Result<Vec<u8>, Status>>,
) -> Result<(Message, [u8; 32]), Status> {
    let limits = &sender.edge.hook_limits;
    let _slots = limits.body_slots(sender.who, delivery.length).await?;
    let body = body.await.map_err(|refusal| sender.refuse(refusal))?;
    limits.charge_bytes(sender.who.person, body.len());
    let dialect = Dialect {
        github_event: delivery.github_event,
        plain_text: hook.kind == v1::HookKind::Command,
        mentions: hook.allow_mentions,
    };
    let body = hansard_slack::to_utf8(body, delivery.content_type).map_err(|error| sender.refuse(bad_body(error)))?;
    let body = without_secret(body, delivery.token.secret());
    let rendered = sender.render(&body, dialect).await.map(|message| (message, sha256(&[&body])));
    if hook.trigger.is_none() {
        return rendered.map_err(|refusal| sender.refuse(refusal));
    }
    // An alert in an unknown format is posted as it is. A receiver's `{"ok":true}` is only an acknowledgement, which is
    // neither posted nor recorded as a refusal.
    rendered.and_then(|(message, digest)| if message.raw { Err(no_text()) } else { Ok((message, digest)) })
}

/// Removes a URL's secret from its body. Some senders include their own settings, which all members would then see.
fn without_secret(body: Vec<u8>, secret: &[u8]) -> Vec<u8> {
    let find = |bytes: &[u8]| bytes.windows(secret.len()).position(|window| window.eq_ignore_ascii_case(secret));
    let (mut cleaned, mut rest) = (Vec::with_capacity(body.len()), &body[..]);
    while let Some(at) = find(rest) {
        cleaned.extend_from_slice(&rest[..at]);
        cleaned.extend_from_slice(b"REDACTED");
        rest = &rest[at + secret.len()..];
    }
    cleaned.extend_from_slice(rest);
    cleaned
}

/// Returns a delivery's request id, and the one that it would have had at another feature level. They derive from the
/// webhook rather than its token, which changes with each rotation or claim.
fn request_ids(
    edge: &Edge,
    hook: &Admitted,
    id: Option<DeliveryId<'_>>,
    digest: &[u8],
) -> (RequestId, Option<RequestId>) {
    let seq = hook.trigger.map_or(0, |trigger| trigger.seq).to_be_bytes();
    let of_id = |id: &[u8]| RequestId::from_parts(&[b"webhook delivery", hook.bot.person.as_bytes(), &seq, id]);
    match id {
        None => (RequestId::from_bytes(edge.entropy().id()), None),
        Some(DeliveryId::Key(key)) => (of_id(key), None),
        Some(DeliveryId::Event(id)) => {
            let (unbound, bound) =
                (of_id(id), RequestId::from_parts(&[b"webhook event", of_id(id).as_bytes(), digest]));
            let binds_body = edge.directory().feature_level() >= BODY_BOUND_IDS;
            if binds_body { (bound, Some(unbound)) } else { (unbound, Some(bound)) }
        }
    }
}

/// Returns the outcome of a delivery that was accepted under this request id.
async fn earlier_outcome(sender: &Sender<'_>, request: RequestId, room: RoomId) -> Result<Option<Accepted>, Status> {
    match sender.stored_outcome(request, room).await {
        Ok(seq) => Ok(seq.map(|_| Accepted::Posted)),
        Err(why) if status::refusal_of(&why) == Some(Refusal::HeldForReview) => Ok(Some(Accepted::Held)),
        Err(why) if status::is_unknown_outcome(&why) => Err(why),
        Err(_) => Ok(None),
    }
}

/// Returns the room and the thread for a message. The `channel` in a body never decides the room.
async fn destination(
    sender: &Sender<'_>,
    hook: &Admitted,
    request: RequestId,
    message: &Message,
) -> Result<(RoomId, u64), Status> {
    let is_private = hook.kind == v1::HookKind::Command && message.response_type.as_deref() != Some("in_channel");
    if let Some(trigger) = hook.trigger.filter(|_| is_private) {
        // Nothing is shown that is not recorded, so Slack's ephemeral answer becomes a direct message.
        let request_id = RequestId::from_parts(&[b"webhook direct message", request.as_bytes()]).to_string();
        let opened = sender.call(&v1::OpenDirectRoomRequest { request_id, person: trigger.author.to_string() }).await?;
        return Ok((fields::room(&opened.room.unwrap_or_default().id)?, 0));
    }
    let thread = hook.trigger.and_then(|trigger| trigger.thread);
    let thread = thread.or_else(|| message.thread_ts.as_deref().and_then(seq_of));
    Ok((hook.room, sender.thread(hook.room, thread).await?))
}

/// Posts a message. If a content rule stops it, the readers get a notice instead, because no user reads a webhook's
/// responses. A rule that asks for confirmation counts as a refusal: no user has seen its warning.
async fn post(
    sender: &Sender<'_>,
    request: RequestId,
    (room, thread): (RoomId, u64),
    message: Message,
) -> Result<Accepted, Status> {
    let why = match sender.send(request, room, thread, message).await {
        Ok(_) => return Ok(Accepted::Posted),
        Err(why) if is_reused(&why) => match sender.first_outcome(request, room).await {
            Ok(_) => return Ok(Accepted::Repeated),
            Err(first) => first,
        },
        Err(why) => why,
    };
    let (notice, outcome) = match status::refusal_of(&why) {
        Some(Refusal::HeldForReview) => (HELD_NOTICE, Ok(Accepted::Held)),
        Some(Refusal::Confirm | Refusal::ContentRefused) => (BLOCKED_NOTICE, Err(why)),
        _ => return Err(why),
    };
    let request = RequestId::from_parts(&[b"webhook notice", request.as_bytes()]);
    // The delivery's outcome stands even if the notice cannot be posted.
    let notice = sender.post(request, room, thread, Message { text: notice.to_owned(), ..Message::default() });
    drop(timeout_at(sender.deadline, notice).await);
    outcome
}
