//! `/api/METHOD`: the part of Slack's Web API that notifiers and simple bots use. It takes an ordinary token, and
//! never a cookie. Each method makes Hansard's own calls as the caller, so it has no access rules of its own.

mod arguments;
mod conversations;
mod history;
mod messages;
mod uploads;
mod users;

use std::sync::Arc;

use ::http::header::{AUTHORIZATION, HOST};
use ::http::request::Parts;
use ::http::{HeaderMap, HeaderValue, Request};
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use futures_util::future::BoxFuture;
use hansard_domain::{Refusal, RequestId, RoomId};
use hansard_proto::rpc::Status;
use hansard_proto::{status, v1};
use hansard_router_base::http_util::{bearer, body, response};
use hansard_router_base::limits::{HOOK_TIMEOUT, SMALL_BODY_BYTES};
use hansard_router_base::{reason, refuse};
use hansard_runtime::net::PeerInfo;
use hansard_slack::Message;
use hyper::body::Body as _;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};
use tonic::Code;
use tracing::Instrument;

use self::arguments::Call;
use super::hooks::{delivery_id, read_body};
use super::slack_channels::find_room;
use super::slack_errors;
use crate::admission;
use crate::edge::Edge;
use crate::hooks::sender::{Dialect, Sender, bad_body, display_name, seq_of, ts_of};

pub(super) const PATH: &str = "/api/{method}";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Method {
    PostMessage,
    Update,
    GetPermalink,
    AuthTest,
    Delete,
    AddReaction,
    RemoveReaction,
    UserInfo,
    LookupByEmail,
    ListUsers,
    Open,
    ListRooms,
    RoomInfo,
    Join,
    Members,
    History,
    Replies,
    BeginUpload,
    CompleteUpload,
}

const METHODS: [(&str, Method); 19] = [
    ("chat.postMessage", Method::PostMessage),
    ("chat.update", Method::Update),
    ("chat.getPermalink", Method::GetPermalink),
    ("auth.test", Method::AuthTest),
    ("chat.delete", Method::Delete),
    ("reactions.add", Method::AddReaction),
    ("reactions.remove", Method::RemoveReaction),
    ("users.info", Method::UserInfo),
    ("users.lookupByEmail", Method::LookupByEmail),
    ("users.list", Method::ListUsers),
    ("conversations.open", Method::Open),
    ("conversations.list", Method::ListRooms),
    ("conversations.info", Method::RoomInfo),
    ("conversations.join", Method::Join),
    ("conversations.members", Method::Members),
    ("conversations.history", Method::History),
    ("conversations.replies", Method::Replies),
    ("files.getUploadURLExternal", Method::BeginUpload),
    ("files.completeUploadExternal", Method::CompleteUpload),
];

pub(super) async fn handle(
    State(edge): State<Arc<Edge>>,
    Extension(peer): Extension<PeerInfo>,
    request: Request<Body>,
) -> Response {
    let (head, body) = request.into_parts();
    let found = METHODS.into_iter().find(|(name, _)| head.uri.path().strip_prefix("/api/") == Some(*name));
    let span = tracing::info_span!("slack_api", method = found.map_or("unknown", |(name, _)| name));
    admission::link_trace(&span, &head.headers);
    let (method, deadline) = (found.map(|(_, method)| method), Instant::now() + HOOK_TIMEOUT);
    let result = timeout_at(deadline, Box::pin(call(&edge, &peer, method, &head, body, deadline)))
        .instrument(span.clone())
        .await;
    let (outcome, response) = match result.unwrap_or_else(|_| Err(refuse::timed_out())) {
        Ok(value) => ("ok", response::json(::http::StatusCode::OK, value.to_string())),
        Err(why) => {
            hansard_router_base::trace::fail(&span, &why);
            refused(method, &why)
        }
    };
    edge.metrics.hook_request("slack_api", outcome);
    response
}

fn refused(method: Option<Method>, why: &Status) -> (&'static str, Response) {
    let (code, word) = slack_errors::of_api(why);
    let word = method.filter(|_| code.is_success()).and_then(|method| own_word(method, why)).unwrap_or(word);
    let detail = slack_errors::detail(why);
    let value = json!({ "ok": false, "error": word, "response_metadata": { "messages": [detail] } });
    let mut response = response::json(code, value.to_string());
    slack_errors::add_retry_after(response.headers_mut(), code, why);
    (word, response)
}

/// Returns the error word if Slack has one that is particular to a method.
fn own_word(method: Method, why: &Status) -> Option<&'static str> {
    Some(match (method, status::refusal_of(why)?) {
        (Method::Update, Refusal::NotAllowed) => "cant_update_message",
        (Method::Delete, Refusal::NotAllowed) => "cant_delete_message",
        (Method::Replies, Refusal::TargetUnknown) => "thread_not_found",
        (Method::UserInfo | Method::Open, Refusal::PersonUnknown) => "user_not_found",
        (Method::LookupByEmail, Refusal::PersonUnknown) => "users_not_found",
        _ => return None,
    })
}

async fn call(
    edge: &Edge,
    peer: &PeerInfo,
    method: Option<Method>,
    head: &Parts,
    body: Body,
    deadline: Instant,
) -> Result<Value, Status> {
    let method = method.ok_or_else(|| {
        let text = format!("the supported methods are {}", METHODS.map(|(name, _)| name).join(", "));
        status::new(Code::Unimplemented, reason::METHOD_UNKNOWN, text)
    })?;
    let (who, _slots, _body_slots, body) = if bearer(&head.headers).is_some() {
        let (who, slots) = edge.admission.admit(&head.headers, Some(peer), false).await?;
        let body_slots = edge.hook_limits.body_slots(&who, body.size_hint().exact()).await?;
        let body = read_body(&head.headers, body).await.inspect_err(|why| edge.refusals().add(&who, why))?;
        (who, slots, body_slots, body)
    } else {
        let _slot = edge.hook_limits.anonymous_body_slot(peer.host()).await?;
        let body = body::read(body, SMALL_BODY_BYTES).await.map_err(suggest_header)?;
        let (who, slots) = edge.admission.admit(&token_as_header(&body), Some(peer), false).await?;
        (who, slots, None, body)
    };
    let sender = Sender { edge, who: &who, deadline };
    // The query string can hold the arguments, but not the token: proxies log it.
    let body = if body.is_empty() {
        head.uri.query().unwrap_or_default().into()
    } else {
        let content_type = head.headers.get(::http::header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        hansard_slack::to_utf8(body, content_type.unwrap_or_default())
            .map_err(|error| sender.refuse(bad_body(error)))?
    };
    let call =
        Call { sender: &sender, arguments: hansard_slack::arguments(&body), origin: origin(edge, &head.headers, peer) };
    let response: BoxFuture<'_, Result<Value, Status>> = match method {
        Method::PostMessage => Box::pin(post_message(&sender, &head.headers, &body)),
        Method::Update => Box::pin(update(&sender, &body)),
        Method::GetPermalink => Box::pin(permalink(&call)),
        Method::AuthTest => Box::pin(auth_test(&sender, &call.origin)),
        Method::Delete => Box::pin(messages::delete(&call)),
        Method::AddReaction => Box::pin(messages::react(&call, false)),
        Method::RemoveReaction => Box::pin(messages::react(&call, true)),
        Method::UserInfo => Box::pin(users::info(&call)),
        Method::LookupByEmail => Box::pin(users::lookup_by_email(&call)),
        Method::ListUsers => Box::pin(users::list(&call)),
        Method::Open => Box::pin(conversations::open(&call)),
        Method::ListRooms => Box::pin(conversations::list(&call)),
        Method::RoomInfo => Box::pin(conversations::info(&call)),
        Method::Join => Box::pin(conversations::join(&call)),
        Method::Members => Box::pin(conversations::members(&call)),
        Method::History => Box::pin(history::history(&call)),
        Method::Replies => Box::pin(history::replies(&call)),
        Method::BeginUpload => Box::pin(uploads::begin(&call)),
        Method::CompleteUpload => Box::pin(uploads::complete(&call)),
    };
    response.await
}

/// Turns the `token` argument, if there is one, into an `Authorization` header.
fn token_as_header(body: &[u8]) -> HeaderMap {
    let token = hansard_slack::arguments(body).get("token").filter(|token| !token.is_empty());
    let value = token.and_then(|token| HeaderValue::try_from(format!("Bearer {token}")).ok());
    value.map(|value| (AUTHORIZATION, value)).into_iter().collect()
}

fn suggest_header(mut why: Status) -> Status {
    if status::has_reason(&why, reason::FRAME_TOO_LARGE) {
        why.message.push_str(": for a larger body, send the token as `authorization: Bearer TOKEN`");
    }
    why
}

async fn post_message(sender: &Sender<'_>, headers: &HeaderMap, body: &[u8]) -> Result<Value, Status> {
    let (room, message) = read_message(sender, body).await?;
    let request = match delivery_id(headers) {
        Some(id) => RequestId::from_parts(&[b"slack api", sender.who.person.as_bytes(), id]),
        None => RequestId::from_bytes(sender.edge.entropy().id()),
    };
    let thread = sender.thread(room, message.thread_ts.as_deref().and_then(seq_of)).await?;
    let mut posted = json!({ "type": "message", "user": sender.who.person.to_string(), "text": message.text });
    let ts = ts_of(sender.post(request, room, thread, message).await?);
    posted["ts"] = json!(ts);
    if thread > 0 {
        posted["thread_ts"] = json!(ts_of(thread));
    }
    Ok(json!({ "ok": true, "channel": room.to_string(), "ts": ts, "message": posted }))
}

async fn update(sender: &Sender<'_>, body: &[u8]) -> Result<Value, Status> {
    let (room, mut message) = read_message(sender, body).await?;
    let target_seq = message_seq(sender, "ts", message.ts.as_deref())?;
    sender.resolve_mentions(room, &mut message).await;
    keep_omitted_parts(sender, room, target_seq, &mut message).await?;
    let edit = v1::EditMessageRequest {
        request_id: RequestId::from_bytes(sender.edge.entropy().id()).to_string(),
        room: room.to_string(),
        target_seq,
        text: message.text,
        mentions: message.mentioned,
        mention_all: message.mentions_everyone,
        mention_groups: message.mentioned_groups,
        ..Default::default()
    };
    sender.call_with_attachments(&edit, message.attachment_bytes.unwrap_or(0)).await?;
    let updated = json!({ "type": "message", "user": sender.who.person.to_string(), "text": edit.text });
    Ok(json!({ "ok": true, "channel": edit.room, "ts": ts_of(target_seq), "text": edit.text, "message": updated }))
}

/// Completes an update as Slack does. Without `attachments`, the message keeps its attachments. With only
/// `attachments`, it keeps its text or blocks.
async fn keep_omitted_parts(sender: &Sender<'_>, room: RoomId, seq: u64, update: &mut Message) -> Result<(), Status> {
    if update.attachment_bytes.is_some_and(|count| count < update.text.len()) {
        return Ok(());
    }
    let Some(mut old) = read_event(sender, room, seq).await? else { return Ok(()) };
    if old.changed_by_seq > 0 {
        old = read_event(sender, room, old.changed_by_seq).await?.unwrap_or_default();
    }
    let start = old.text.len().saturating_sub(old.attachment_bytes as usize);
    let Some((head, attachments)) = old.text.split_at_checked(start) else { return Ok(()) };
    let (head, attachments) = match update.attachment_bytes {
        Some(_) => (head.trim_end_matches('\n'), update.text.as_str()),
        None => (update.text.as_str(), attachments),
    };
    if head.is_empty() || attachments.is_empty() {
        return Ok(());
    }
    (update.attachment_bytes, update.text) = (Some(attachments.len()), format!("{head}\n{attachments}"));
    Ok(())
}

async fn read_event(sender: &Sender<'_>, room: RoomId, seq: u64) -> Result<Option<v1::Event>, Status> {
    let read =
        v1::ListHistoryRequest { room: room.to_string(), after_seq: seq - 1, page_size: 1, ..Default::default() };
    Ok(sender.call(&read).await?.events.into_iter().find(|event| event.seq == seq))
}

async fn permalink(call: &Call<'_>) -> Result<Value, Status> {
    let Call { sender, arguments, origin } = call;
    let [channel, ts] = ["channel", "message_ts"].map(|name| arguments.get(name));
    let room = find_room(sender, channel.as_deref()).await?.to_string();
    let root_seq = message_seq(sender, "message_ts", ts.as_deref())?;
    sender.call(&v1::ListThreadRequest { room: room.clone(), root_seq, page_size: 1, ..Default::default() }).await?;
    Ok(json!({ "ok": true, "permalink": format!("{origin}/rooms/{room}/{root_seq}"), "channel": room }))
}

async fn auth_test(sender: &Sender<'_>, origin: &str) -> Result<Value, Status> {
    let person = sender.call(&v1::GetPeopleRequest::default()).await?.people.pop().unwrap_or_default();
    let (cluster, _) = sender.edge.directory().cluster()?;
    let mut identity = json!({
        "ok": true,
        "url": format!("{origin}/"),
        "team": "Hansard",
        "team_id": cluster.to_string(),
        "user": display_name(&person),
        "user_id": person.id,
    });
    if person.bot {
        identity["bot_id"] = json!(person.id);
    }
    Ok(identity)
}

async fn read_message(sender: &Sender<'_>, body: &[u8]) -> Result<(RoomId, Message), Status> {
    let dialect = Dialect { mentions: true, ..Dialect::default() };
    let message = sender.render(body, dialect).await.map_err(|refusal| sender.refuse(refusal))?;
    // The raw arguments of a call can include its token.
    if message.raw {
        let text = "the message has no content: send `text`, `attachments` or `blocks`";
        return Err(sender.refuse(refuse::frame(reason::TEXT_EMPTY, text)));
    }
    Ok((find_room(sender, message.channel.as_deref()).await?, message))
}

fn message_seq(sender: &Sender<'_>, name: &str, ts: Option<&str>) -> Result<u64, Status> {
    ts.and_then(seq_of).ok_or_else(|| {
        let text = format!("`{name}` must be a message's `ts`, such as the one that chat.postMessage returned");
        sender.refuse(status::new(Code::NotFound, Refusal::TargetUnknown.reason(), text))
    })
}

/// Returns the address of the web client: the configured one, or else the one that the caller used.
fn origin(edge: &Edge, headers: &HeaderMap, peer: &PeerInfo) -> String {
    match &edge.identity.public_url {
        Some(url) => url.trim_end_matches('/').to_owned(),
        None => {
            let host = headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
            format!("http{}://{host}", if peer.encrypted { "s" } else { "" })
        }
    }
}
