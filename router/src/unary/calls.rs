//! Audio and video calls. A message invites a room to a meeting at the company's provider, and each join is recorded
//! (ADR 35).

use bytes::Bytes;
use hansard_domain::limits::MAX_CALL_LINK_BYTES;
use hansard_domain::{Action, Content, Refusal, RequestId, RoomId};
use hansard_proto::cluster::v1::FindOutcome;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::{convert, fields, status, v1};
use hansard_router_base::config::CallConfig;
use hansard_router_base::directory::Target;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, invalid_argument, too_long, unexpected_response};
use hansard_router_base::requests::proposal::Proposal;
use jsonwebtoken::{EncodingKey, Header};
use serde_json::json;
use tonic::Code;

use super::{Cx, Serve, rooms};

/// A meeting token's lifetime in seconds. Jitsi checks it only on connecting, so the meeting may last longer.
const TOKEN_SECONDS: i64 = 15 * 60;

impl Serve for v1::GetCallSettingsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let calls = &cx.edge.calls;
        Ok(v1::GetCallSettingsResponse {
            provider: calls.provider().unwrap_or_default(),
            link_hosts: calls.link_hosts.clone(),
            with_outsiders: calls.with_outsiders,
        })
    }
}

impl Serve for v1::StartCallRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, room) = (fields::request(&self.request_id)?, fields::room(&self.room)?);
        // Derive the meeting from these ids, so that a retry gets the same meeting, and no request gets another room's.
        let (ids, own_link) = ([room.as_bytes(), cx.who.person.as_bytes(), request.as_bytes()], self.link.trim());
        if own_link.len() > MAX_CALL_LINK_BYTES {
            return Err(too_long(reason::TEXT_TOO_LONG, "link", own_link.len(), MAX_CALL_LINK_BYTES, "bytes"));
        }
        let message = |text: String| invitation(request, room, text, self.confirmed);
        let started = async { cx.commit(message(allowed_link(cx, room, own_link, &ids).await?)).await };
        let commit = match started.await {
            Err(fault) if matches!(fault, Fault::Router(_)) || fault.has_reason(Refusal::RequestReused.reason()) => {
                let text = if own_link.is_empty() { CallConfig::meeting_name(&ids) } else { own_link.to_owned() };
                Some(first_commit(cx, message(text), own_link.is_empty()).await?.ok_or(fault)?)
            }
            commit => commit?,
        };
        Ok(v1::StartCallResponse { commit })
    }
}

fn invitation(request: RequestId, room: RoomId, link: String, confirmed: bool) -> Proposal {
    let content = Content { call: Some(String::new()), confirmed: confirmed.then(String::new), ..Content::text(link) };
    Proposal { request, room, action: Action::SendMessage { room }, content: content.encode() }
}

/// The link for a new call, if the settings and the room's members currently allow one.
async fn allowed_link(cx: &Cx<'_>, room: RoomId, own_link: &str, ids: &[&[u8; 16]]) -> Result<String, Fault> {
    let calls = &cx.edge.calls;
    if calls.url.is_none() && calls.link_hosts.is_empty() {
        return Err(barred("calls are not set up: ask an operator to set call_url or call_link_hosts"));
    }
    let link = match own_link {
        "" => calls.new_link(ids),
        link => calls.allows_custom_link(link).then(|| link.to_owned()),
    };
    let link = link.ok_or_else(|| {
        let wanted = match calls.link_hosts.join(", ") {
            hosts if hosts.is_empty() => "your company does not allow custom meeting links: omit `link`".to_owned(),
            hosts => format!("use an https meeting link on one of these hosts: {hosts}"),
        };
        invalid_argument("link", wanted)
    })?;
    refuse_outsiders(cx, room).await?;
    Ok(link)
}

/// Returns the commit of an earlier attempt, if any. The router must not refuse a request that is already committed.
async fn first_commit(cx: &Cx<'_>, retry: Proposal, generated_link: bool) -> Result<Option<v1::Commit>, Fault> {
    let (request_id, action) = (convert::bytes(retry.request), retry.action.encode().into());
    let find = FindOutcome { request_id, action, content: retry.content, generated_link, any_content: false };
    let call = Call::FindOutcome(find);
    match cx.call_node(Target::Room(retry.room), call).await {
        Ok(Outcome::Proposed(first)) => Ok(Some(v1::Commit {
            room: retry.room.to_string(),
            seq: first.seq,
            time: Some(convert::timestamp(first.time_us)),
            provisional: first.provisional,
        })),
        // Nodes before 0.4 do not know this call, and report it as invalid.
        Err(fault) if !fault.has_reason(reason::INVALID_ARGUMENT) => Err(fault),
        _ => Ok(None),
    }
}

impl Serve for v1::JoinCallRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, room) = (fields::request(&self.request_id)?, fields::room(&self.room)?);
        let (target, calls) = (fields::seq("seq", self.seq)?, &cx.edge.calls);
        let read = v1::ListThreadRequest { room: self.room, root_seq: target, page_size: 1, ..Default::default() };
        let (link, mut allowed) = match Box::pin(read.serve(cx)).await.map(|mut page| page.events.pop()) {
            Ok(Some(message)) if message.call => (message.text, Ok(())),
            Ok(_) => (String::new(), Err(Fault::Router(status::from_refusal(Refusal::NoCall)))),
            Err(Fault::Node(why)) if status::refusal_of(&why).is_some() => (String::new(), Err(Fault::Node(why))),
            Err(fault) => return Err(fault),
        };
        let meeting = calls.meeting_of(&link);
        if allowed.is_ok() {
            allowed = match meeting.is_some() || calls.allows_custom_link(&link) {
                true => refuse_outsiders(cx, room).await,
                false => Err(barred("your company no longer uses this call's provider: start a new call")),
            };
        }
        // Do everything that can fail before the commit, so that a refusal means that nothing was recorded.
        let signed = match meeting.filter(|_| !calls.jitsi_secret.0.is_empty()) {
            Some(meeting) => Some((meeting, own_name(cx).await?)),
            None => None,
        };
        let proposal = Proposal { request, room, action: Action::JoinCall { room, target }, content: Bytes::new() };
        let commit = match allowed {
            Ok(()) => cx.commit(proposal).await?,
            Err(fault) => Some(first_commit(cx, proposal, false).await?.ok_or(fault)?),
        };
        // The token's lifetime starts at the entry's time. Otherwise a former member could retry an old request for a
        // new token.
        let joined_s = commit.as_ref().and_then(|commit| commit.time).ok_or_else(unexpected_response)?.seconds;
        let url = match signed {
            Some((meeting, name)) => {
                with_parameter(&link, &format!("jwt={}", jitsi_token(cx, meeting, &name, joined_s)))
            }
            None => link,
        };
        Ok(v1::JoinCallResponse { commit, url })
    }
}

/// Refuses a call in a room with external users, unless the company allows it. Content rules cannot check calls.
async fn refuse_outsiders(cx: &Cx<'_>, room: RoomId) -> Result<(), Fault> {
    if cx.edge.calls.with_outsiders {
        return Ok(());
    }
    match rooms::view(cx, room).await {
        Ok(Some(room)) if room.outside => Err(barred("your company does not allow calls in rooms with external users")),
        // Leave non-members to the shard, which refuses them unless it has already committed their request.
        Err(fault) if !fault.has_reason(Refusal::RoomUnknown.reason()) => Err(fault),
        _ => Ok(()),
    }
}

fn barred(why: &str) -> Fault {
    Fault::Router(status::new(Code::FailedPrecondition, Refusal::CallBarred.reason(), why))
}

async fn own_name(cx: &Cx<'_>) -> Result<String, Fault> {
    let person =
        Box::pin(v1::GetPeopleRequest::default().serve(cx)).await?.people.pop().ok_or_else(unexpected_response)?;
    Ok([person.name, person.user_name].into_iter().find(|name| !name.is_empty()).unwrap_or(person.subject))
}

/// Signs a Jitsi token with the claims from `doc/tokens.md` in lib-jitsi-meet. `sub` is a wildcard, since a Jitsi
/// server's XMPP domain may differ from its host name: the Jitsi containers use `meet.jitsi`.
fn jitsi_token(cx: &Cx<'_>, meeting: &str, name: &str, joined_s: i64) -> String {
    let calls = &cx.edge.calls;
    let claims = json!({
        "iss": calls.jitsi_app_id,
        "aud": calls.jitsi_app_id,
        "sub": "*",
        "room": meeting,
        "exp": joined_s + TOKEN_SECONDS,
        "context": { "user": { "id": cx.who.person.to_string(), "name": name } },
    });
    let key = EncodingKey::from_secret(calls.jitsi_secret.0.as_bytes()).expect("the settings require a secret");
    jsonwebtoken::encode(&Header::default(), &claims, &key).expect("HS256 takes any secret")
}

fn with_parameter(link: &str, parameter: &str) -> String {
    let (address, fragment) = link.split_at(link.find('#').unwrap_or(link.len()));
    format!("{address}{}{parameter}{fragment}", if address.contains('?') { '&' } else { '?' })
}
