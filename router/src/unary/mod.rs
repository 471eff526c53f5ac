//! Handles all unary calls, whether they arrive as a session's `call` frame, over plain gRPC, or over plain HTTP.

mod account;
mod as_of;
mod audit;
mod audit_reads;
mod backlog;
mod branches;
mod calls;
mod changes;
mod checkpoints;
mod cluster;
mod collect;
mod dispatch;
mod dry_run;
mod erasure;
mod failover;
mod group_dms;
mod guests;
mod hooks;
mod import_history;
mod import_requests;
mod legacy;
mod lists;
mod messages;
mod offboarding;
mod operators;
pub(crate) mod page;
mod people;
mod policy;
mod proofs;
mod push;
mod quarantine;
pub(crate) mod reachable_rooms;
mod retention;
mod reviews;
mod room_ids;
mod rooms;
mod search;
mod shards;
mod social;
mod timed;
mod views;
mod walk;

use hansard_router_base::upstream::marks;
use std::pin::pin;

use bytes::Bytes;
pub use cluster::shown as shown_status;
use hansard_domain::RoomId;
use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_proto::any::{type_name, type_url};
use hansard_proto::cluster::v1::Read;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::methods::{Method, Unary};
use hansard_proto::rpc::Status;
use hansard_proto::weight::Weight;
use hansard_proto::{convert, fields, json, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, invalid_argument, unexpected_response};
use hansard_router_base::requests::proposal::Proposal;
use hansard_runtime::telemetry::Parents;
use prost::{Message, Name};
use prost_types::Any;
use tonic::Code;

use crate::edge::Edge;
use crate::notice;

/// The method that operators may call even while the router admits no one else.
pub(crate) const STATUS: &str = v1::GetClusterStatusRequest::PATH;

/// The context of a call: the caller, and the router's parts that serve it.
struct Cx<'a> {
    edge: &'a Edge,
    who: &'a Principal,
    /// The calling session's number, or 0 for a call outside a session.
    session: u64,
    /// Present if the caller accepts stale data for unreachable rooms.
    as_of: Option<&'a as_of::Oldest>,
    /// For a message from the Slack API: how many bytes at its end come from attachments.
    attachment_bytes: usize,
}

/// A request that the router can serve. Every row of the method table needs an implementation. `dispatch` generates
/// those that only forward a read.
trait Serve: Unary {
    fn serve(self, cx: &Cx<'_>) -> impl Future<Output = Result<Self::Response, Fault>> + Send;
}

enum Body {
    /// The body of a `call` frame, which includes its type name.
    Any(Any),
    /// The protobuf body of a plain gRPC call.
    Bytes(Bytes),
    /// The ProtoJSON body of a plain HTTP call.
    Json(Vec<u8>),
}

struct EncodedResponse {
    bytes: Vec<u8>,
    full_name: fn() -> String,
}

/// Handles a `call` frame. `method` is a path such as `hansard.v1.RoomService/CreateRoom`.
pub(crate) async fn call_any(
    edge: &Edge,
    who: &Principal,
    session: u64,
    method: &str,
    body: Option<Any>,
) -> Result<(Any, bool), Status> {
    let (response, provisional) = call(edge, who, session, method, Body::Any(body.unwrap_or_default())).await?;
    Ok((Any { type_url: type_url(&(response.full_name)()), value: response.bytes }, provisional))
}

/// Handles a plain gRPC call.
pub(crate) async fn call_grpc(
    edge: &Edge,
    who: &Principal,
    method: &str,
    body: Bytes,
) -> Result<(Bytes, bool), Status> {
    let (response, provisional) = call(edge, who, 0, method, Body::Bytes(body)).await?;
    Ok((response.bytes.into(), provisional))
}

/// Calls a method on behalf of another HTTP endpoint.
pub(crate) async fn call_bytes(edge: &Edge, who: &Principal, method: &str, body: Bytes) -> Result<Bytes, Status> {
    Ok(call_grpc(edge, who, method, body).await?.0)
}

/// Like [`call_bytes`], for sending or editing a message that ends with converted Slack attachments.
pub(crate) async fn call_with_attachments(
    edge: &Edge,
    who: &Principal,
    (method, body): (&str, Bytes),
    attachment_bytes: usize,
) -> Result<Bytes, Status> {
    let cx = Cx { attachment_bytes, ..Cx::new(edge, who, 0) };
    Ok(call_in(cx, method, Body::Bytes(body)).await?.0.bytes.into())
}

/// Handles a plain HTTP call, whose request and response are ProtoJSON.
pub(crate) async fn call_json(edge: &Edge, who: &Principal, method: &str, body: Vec<u8>) -> Result<String, Status> {
    let (response, _) = call(edge, who, 0, method, Body::Json(body)).await?;
    json::encode_dynamic(&(response.full_name)(), &response.bytes).map_err(|error| {
        tracing::error!(%error, method, "failed to encode a response as JSON");
        status::new(Code::Internal, reason::INTERNAL, "this router cannot encode the response as JSON")
    })
}

pub(crate) fn request_bytes(path: &str) -> usize {
    Method::find(path).map_or(MAX_FRAME_BYTES, Method::max_request_bytes)
}

/// The path without its leading slash, if there is such a method.
pub(crate) fn method(path: &str) -> Option<&'static str> {
    Method::find(path).map(|method| method.path)
}

/// Whether the method's response may be large, because it is a list or grows with the request.
pub(crate) fn has_large_response(path: &str) -> bool {
    Method::find(path).is_some_and(|method| method.weight != Weight::Small)
}

/// Whether the method is a list, a search or a getter.
pub(crate) fn is_read(path: &str) -> bool {
    Method::find(path).is_some_and(|method| method.weight != Weight::Small || method.path.contains("/Get"))
}

/// Returns the response, and whether the call made a provisional change.
async fn call(
    edge: &Edge,
    who: &Principal,
    session: u64,
    path: &str,
    body: Body,
) -> Result<(EncodedResponse, bool), Status> {
    call_in(Cx::new(edge, who, session), path, body).await
}

async fn call_in(cx: Cx<'_>, path: &str, body: Body) -> Result<(EncodedResponse, bool), Status> {
    let handler = pin!(async {
        let method = authorize(&cx, path).await.map_err(Fault::Router)?;
        if method.path == v1::SyncRoomsRequest::PATH {
            // Subscribing before the read leaves no gap between the two.
            cx.edge.sessions.start_room_sync(cx.session);
        }
        dispatch::dispatch(&cx, method, body).await
    });
    cx.edge.refusals().dispatch(cx.who, handler).await
}

/// Returns the method if it exists, the token's scopes allow it, and the caller has accepted any notice that it
/// requires.
async fn authorize(cx: &Cx<'_>, path: &str) -> Result<&'static Method, Status> {
    let Some(method) = Method::find(path) else {
        let known = "see docs/integrate/protocol-reference.md for the available methods";
        let text = format!("unknown method {:?}; {known}", path.chars().take(128).collect::<String>());
        return Err(status::new(Code::Unimplemented, reason::METHOD_UNKNOWN, text));
    };
    if !cx.who.scopes.allow(method.scope) {
        let text =
            format!("this token's scopes do not allow {}: create a token with another scope, or sign in", method.path);
        return Err(status::new(Code::PermissionDenied, reason::SCOPE_MISSING, text));
    }
    if !method.flags.before_notice {
        notice::check(cx.edge.directory(), &cx.edge.upstream, cx.who).await?;
    }
    Ok(method)
}

impl<'a> Cx<'a> {
    fn new(edge: &'a Edge, who: &'a Principal, session: u64) -> Self {
        Self { edge, who, session, as_of: None, attachment_bytes: 0 }
    }

    /// Returns the content value that marks a message's Slack attachments, if it has any and the level allows it.
    fn attachment_mark(&self) -> Option<String> {
        let has_level = || self.edge.directory().feature_level() >= hansard_domain::level::SLACK_ATTACHMENTS;
        (self.attachment_bytes > 0 && has_level()).then(|| self.attachment_bytes.to_string())
    }

    /// Forwards a public read request to a node.
    async fn read<M: Unary>(&self, target: Target, request: &M) -> Result<M::Response, Fault> {
        let response = self.read_encoded(target, M::PATH, request.encode_to_vec()).await?;
        M::Response::decode(response).map_err(|_| unexpected_response())
    }

    /// The part of [`Cx::read`] that does not depend on the request type, so that it is compiled only once.
    async fn read_encoded(&self, target: Target, method: &str, request: Vec<u8>) -> Result<Bytes, Fault> {
        let request_id = Bytes::copy_from_slice(&self.edge.entropy().id());
        let read = Read { method: method.to_owned(), request: request.into(), request_id };
        match self.call_node(target, Call::Read(read.clone())).await {
            Ok(Outcome::Response(response)) => Ok(response),
            Ok(_) => Err(unexpected_response()),
            Err(fault) if fault.has_reason(reason::METHOD_UNKNOWN) => legacy::read(self, target, read).await,
            // Nodes do not record refused reads, and a list queries many nodes, so the router records the refusal once.
            Err(Fault::Node(status)) if fields::is_invalid_field(&status) => Err(Fault::Router(status)),
            Err(fault) => Err(fault),
        }
    }

    /// Notifies the caller's other devices that they should reload part of the user's own state.
    fn notify_changed(&self, state: v1::OwnState, room: Option<RoomId>) {
        self.edge.notify_own_sessions(self.who.person, Some(self.session), OwnUpdate::Changed { state, room });
    }

    /// Makes an internal call to the node that serves `target`.
    async fn call_node(&self, target: Target, call: Call) -> Result<Outcome, Fault> {
        match self.as_of {
            Some(oldest) => Box::pin(oldest.call_node(self, target, call)).await,
            None => self.edge.upstream.call(Some(self.who), target, call).await.map_err(Fault::Node),
        }
    }

    fn is_provisional(&self) -> bool {
        marks::current().provisional
    }

    /// Commits a proposal, after waiting for the caller's message rate limit if necessary.
    async fn commit(&self, proposal: Proposal) -> Result<Option<v1::Commit>, Fault> {
        if let Some(wait) = self.edge.paced(self.who, &self.edge.sessions.rate(self.who.person), &proposal.action) {
            let _span = Parents::current().start("rate_limit_wait");
            tokio::time::sleep(wait).await;
        }
        let room = proposal.room.to_string();
        let committed = self.edge.upstream.propose(self.who, proposal, None).await.map_err(Fault::Node)?;

        Ok(Some(v1::Commit {
            room,
            seq: committed.seq,
            time: Some(convert::timestamp(committed.time_us)),
            provisional: committed.provisional,
        }))
    }
}

fn read<M: Message + Name + Default>(body: Body) -> Result<M, Fault> {
    M::decode(encoded(body, M::full_name)?)
        .map_err(|error| invalid_argument("body", format!("the body is not a valid {}: {error}", M::full_name())))
}

/// Returns the protobuf encoding of a body. This is not generic, so that it is compiled once for all methods.
fn encoded(body: Body, full_name: fn() -> String) -> Result<Bytes, Fault> {
    match body {
        Body::Bytes(bytes) => Ok(bytes),
        // A call without a body is a request with all fields at their defaults.
        Body::Any(any) if any == Any::default() => Ok(Bytes::new()),
        Body::Json(json) if json.is_empty() => Ok(Bytes::new()),
        Body::Json(json) => {
            let text = str::from_utf8(&json)
                .map_err(|error| invalid_argument("body", format!("the body is not UTF-8: {error}")))?;
            json::to_binary(&full_name(), text).map_err(|error| invalid_argument("body", error.to_string()))
        }
        Body::Any(any) if type_name(&any) == full_name() => Ok(any.value.into()),
        Body::Any(any) => {
            let found: String = type_name(&any).chars().take(128).collect();
            Err(invalid_argument("body", format!("this method expects a {}, but the body is a {found:?}", full_name())))
        }
    }
}

fn encode_response<M: Message + Name>(message: &M) -> EncodedResponse {
    EncodedResponse { bytes: message.encode_to_vec(), full_name: M::full_name }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn body_of_wrong_type_is_refused() {
        let right = hansard_proto::any::pack(&v1::GetRoomRequest { room: "r".into() });
        assert_eq!(read::<v1::GetRoomRequest>(Body::Any(right.clone())).unwrap().room, "r");
        let wrong = read::<v1::JoinRoomRequest>(Body::Any(right)).unwrap_err().into_status();
        assert!(wrong.message.contains("hansard.v1.JoinRoomRequest"), "{}", wrong.message);
        assert!(read::<v1::GetRoomRequest>(Body::Any(Any::default())).is_ok());
        assert!(read::<v1::GetRoomRequest>(Body::Bytes(Bytes::from_static(&[0xff]))).is_err());
    }
}
