//! Every unary call, by whatever way it comes: as a `call` frame of a session, over plain gRPC, or over plain HTTP.

mod account;
mod audit;
mod audit_reads;
mod backlog;
mod changes;
mod checkpoints;
mod cluster;
mod collect;
mod erasure;
mod messages;
mod operators;
pub(crate) mod page;
mod people;
mod policy;
mod proofs;
mod quarantine;
mod rehearsal;
mod retention;
mod reviews;
mod rooms;
mod search;
mod talk;
mod views;

use bytes::Bytes;
pub use cluster::shown as shown_status;
use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_proto::any::{type_name, type_url};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::rpc::Status;
use hansard_proto::{convert, json, status, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::principal::{Principal, Scopes};
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field};
use hansard_router_base::requests::proposal::Proposal;
use prost::{Message, Name};
use prost_types::Any;
use tonic::Code;

use crate::edge::Edge;
use crate::notice;

/// Maximum bytes of a gRPC or HTTP request with a rule book: enough for 10,000 groups with 100-letter names.
const BOOK_TEXT_BYTES: usize = 1 << 20;

/// The method that operators may call even while the router admits no one else.
pub(crate) const STATUS: &str = "hansard.v1.ClusterService/GetClusterStatus";

/// The context of a call: the caller, and the router's parts that serve it.
struct Cx<'a> {
    edge: &'a Edge,
    who: &'a Principal,
    /// The session that calls; 0 without one.
    session: u64,
}

/// A request's body.
enum Body {
    /// Of a call frame: says what it holds.
    Any(Any),
    /// Of plain gRPC.
    Bytes(Bytes),
    /// Of plain HTTP: ProtoJSON.
    Json(Vec<u8>),
}

/// A response's bytes, and its type's name.
struct EncodedResponse {
    bytes: Vec<u8>,
    full_name: fn() -> String,
}

/// Answers a `call` frame. `method`: such as `hansard.v1.RoomService/CreateRoom`.
///
/// # Errors
/// The status of the call.
pub(crate) async fn call_any(
    edge: &Edge,
    who: &Principal,
    session: u64,
    method: &str,
    body: Option<Any>,
) -> Result<Any, Status> {
    let answer = call(Cx { edge, who, session }, method, Body::Any(body.unwrap_or_default())).await?;
    Ok(Any { type_url: type_url(&(answer.full_name)()), value: answer.bytes })
}

/// Answers a plain gRPC call.
///
/// # Errors
/// The status of the call.
pub(crate) async fn call_bytes(edge: &Edge, who: &Principal, method: &str, body: Bytes) -> Result<Bytes, Status> {
    let answer = call(Cx { edge, who, session: 0 }, method, Body::Bytes(body)).await?;
    Ok(answer.bytes.into())
}

/// Answers a plain HTTP call, whose request and answer are ProtoJSON.
///
/// # Errors
/// The status of the call.
pub(crate) async fn call_json(edge: &Edge, who: &Principal, method: &str, body: Vec<u8>) -> Result<String, Status> {
    let answer = call(Cx { edge, who, session: 0 }, method, Body::Json(body)).await?;
    json::encode_dynamic(&(answer.full_name)(), &answer.bytes).map_err(|error| {
        tracing::error!(%error, method, "an answer could not be written as JSON");
        status::new(Code::Internal, reason::INTERNAL, "the answer cannot be written as JSON by this router")
    })
}

/// How many bytes a request of this method may have. Rule books name thousands of groups.
pub(crate) fn request_bytes(path: &str) -> usize {
    match method(path) {
        Some(
            "hansard.v1.PolicyService/ProposePolicy"
            | "hansard.v1.PolicyService/CheckPolicy"
            | "hansard.v1.PolicyService/RehearsePolicy",
        ) => BOOK_TEXT_BYTES,
        _ => MAX_FRAME_BYTES,
    }
}

/// The path without its leading slash, if there is such a method.
pub(crate) fn method(path: &str) -> Option<&str> {
    let path = path.strip_prefix('/').unwrap_or(path);
    METHODS.contains(&path).then_some(path)
}

/// Whether the method's response may be large, because it is a list or grows with the request.
pub(crate) fn answers_at_length(path: &str) -> bool {
    let name = method(path).and_then(|path| path.split_once('/')).map(|(_, name)| name);
    name.is_some_and(|name| {
        name.starts_with("List") || matches!(name, "GetPeople" | "SearchMessages" | "SearchRecord" | "ExportMessages")
    })
}

async fn call(cx: Cx<'_>, method: &str, body: Body) -> Result<EncodedResponse, Status> {
    let called = match self::method(method) {
        Some(method) => match is_for(&cx.who.scopes, method) {
            true => match notice::OPEN.contains(&method) {
                true => dispatch(&cx, method, body).await,
                false => match notice::check(&cx.edge.directory, &cx.edge.upstream, cx.who).await {
                    Ok(()) => dispatch(&cx, method, body).await,
                    Err(unaccepted) => Err(Fault::Here(unaccepted)),
                },
            },
            false => {
                let text = format!("this token may not be used for {method}: make one with another scope, or sign in");
                Err(Fault::Here(status::new(Code::PermissionDenied, reason::SCOPE_MISSING, text)))
            }
        },
        None => {
            let known = "see docs/protocol.md for those that exist";
            let text = format!("there is no method {:?}; {known}", method.chars().take(128).collect::<String>());
            Err(Fault::Here(status::new(Code::Unimplemented, reason::METHOD_UNKNOWN, text)))
        }
    };
    called.map_err(|fault| {
        if let Fault::Here(refused) = &fault {
            cx.edge.refusals.add(cx.who, refused);
        }
        fault.into_status()
    })
}

/// Whether a token's scopes allow a method. The person's own permissions are checked elsewhere.
fn is_for(scopes: &Scopes, method: &str) -> bool {
    match method.strip_prefix("hansard.v1.").unwrap_or(method) {
        // Any token may identify its caller and read what is visible to everyone.
        "AccountService/GetAccount" | "AccountService/ListActs" | "PersonService/GetPeople" => true,
        "RoomService/CloseRoom" | "RoomService/NameRoomOwner" => scopes.chat || scopes.operate,
        "PolicyService/GetPolicy" | "PolicyService/ProposePolicy" | "PolicyService/CheckPolicy" => scopes.operate,
        "PolicyService/RehearsePolicy" => scopes.operate && scopes.account,
        cluster if cluster.starts_with("ClusterService/") => true,
        operator if operator.starts_with("OperatorService/") => scopes.operate,
        "AuditService/GetNotice" | "AuditService/AcceptNotice" => true,
        account if account.starts_with("AccountService/") || account.starts_with("AuditService/") => scopes.account,
        _ => scopes.chat,
    }
}

/// Produces a method's response: its handler's result or, for a change to a room, the position of the commit.
macro_rules! answered {
    ($cx:ident, $body:ident, $handler:path) => {
        answer(&Box::pin($handler($cx, read($body)?)).await?)
    };
    ($cx:ident, $body:ident, $change:path, $response:ident) => {
        answer(&v1::$response { commit: Box::pin($cx.commit($change(read($body)?)?)).await? })
    };
}

macro_rules! methods {
    ($($path:literal => $handler:path $(as $response:ident)?,)*) => {
        const METHODS: &[&str] = &[$($path,)*];

        async fn dispatch(cx: &Cx<'_>, method: &str, body: Body) -> Result<EncodedResponse, Fault> {
            match method {
                $($path => Ok(answered!(cx, body, $handler $(, $response)?)),)*
                _ => unreachable!("only methods of the list are dispatched"),
            }
        }
    };
}

methods! {
    "hansard.v1.RoomService/CreateRoom" => rooms::create,
    "hansard.v1.RoomService/OpenDirectRoom" => rooms::open_direct,
    "hansard.v1.RoomService/GetRoom" => rooms::get,
    "hansard.v1.RoomService/ListRooms" => rooms::list,
    "hansard.v1.RoomService/JoinRoom" => changes::join as JoinRoomResponse,
    "hansard.v1.RoomService/LeaveRoom" => rooms::leave,
    "hansard.v1.RoomService/InviteMember" => rooms::invite,
    "hansard.v1.RoomService/RemoveMember" => changes::remove as RemoveMemberResponse,
    "hansard.v1.RoomService/SetMemberRole" => changes::set_role as SetMemberRoleResponse,
    "hansard.v1.RoomService/SetRoomTopic" => changes::set_topic as SetRoomTopicResponse,
    "hansard.v1.RoomService/ListMembers" => rooms::list_members,
    "hansard.v1.RoomService/CloseRoom" => changes::close as CloseRoomResponse,
    "hansard.v1.RoomService/NameRoomOwner" => changes::name_owner as NameRoomOwnerResponse,
    "hansard.v1.RoomService/SetRoomNotify" => rooms::set_notify,
    "hansard.v1.MessageService/SendMessage" => messages::send,
    "hansard.v1.MessageService/EditMessage" => changes::edit as EditMessageResponse,
    "hansard.v1.MessageService/RedactMessage" => changes::redact as RedactMessageResponse,
    "hansard.v1.MessageService/React" => changes::react as ReactResponse,
    "hansard.v1.MessageService/ListHistory" => messages::list_history,
    "hansard.v1.MessageService/MarkRead" => messages::mark_read,
    "hansard.v1.MessageService/ListUnread" => messages::list_unread,
    "hansard.v1.MessageService/ListThread" => talk::list_thread,
    "hansard.v1.MessageService/PinMessage" => changes::pin as PinMessageResponse,
    "hansard.v1.MessageService/ListPins" => talk::list_pins,
    "hansard.v1.MessageService/ListMentions" => talk::list_mentions,
    "hansard.v1.PersonService/GetPeople" => people::get,
    "hansard.v1.PersonService/ResolvePerson" => people::resolve,
    "hansard.v1.PersonService/ListPeople" => people::list,
    "hansard.v1.PersonService/FindPeople" => people::find,
    "hansard.v1.PersonService/SetAbsence" => people::set_absence,
    "hansard.v1.PersonService/SetProfile" => people::set_profile,
    "hansard.v1.PersonService/ListGroups" => people::list_groups,
    "hansard.v1.PersonService/ListGroupMembers" => people::list_group_members,
    "hansard.v1.AccountService/GetAccount" => account::get,
    "hansard.v1.AccountService/SetSettings" => account::set_settings,
    "hansard.v1.AccountService/SetDigest" => account::set_digest,
    "hansard.v1.AccountService/ListCredentials" => account::list_credentials,
    "hansard.v1.AccountService/CreateToken" => account::create_token,
    "hansard.v1.AccountService/EndCredential" => account::end_credential,
    "hansard.v1.AccountService/CreateBot" => account::create_bot,
    "hansard.v1.AccountService/SetBotOwner" => account::set_bot_owner,
    "hansard.v1.AccountService/CreateInvitation" => account::create_invitation,
    "hansard.v1.AccountService/SetPersonActive" => account::set_person_active,
    "hansard.v1.AccountService/SetPersonZone" => account::set_person_zone,
    "hansard.v1.AccountService/AskAct" => account::ask_act,
    "hansard.v1.AccountService/ConfirmAct" => account::confirm_act,
    "hansard.v1.AccountService/RefuseAct" => account::refuse_act,
    "hansard.v1.AccountService/ListActs" => account::list_acts,
    "hansard.v1.SearchService/SearchMessages" => search::messages,
    "hansard.v1.PolicyService/GetPolicy" => policy::get,
    "hansard.v1.PolicyService/ProposePolicy" => policy::propose,
    "hansard.v1.PolicyService/CheckPolicy" => policy::check,
    "hansard.v1.PolicyService/RehearsePolicy" => rehearsal::page,
    "hansard.v1.PolicyService/ExplainPolicy" => policy::explain,
    "hansard.v1.PolicyService/AskContact" => policy::ask_contact,
    "hansard.v1.PolicyService/ListContacts" => policy::list_contacts,
    "hansard.v1.PolicyService/AllowContact" => policy::allow_contact,
    "hansard.v1.PolicyService/RefuseContact" => policy::refuse_contact,
    "hansard.v1.PolicyService/EndContact" => policy::end_contact,
    "hansard.v1.ClusterService/GetClusterStatus" => cluster::status,
    "hansard.v1.ClusterService/JoinNode" => cluster::join_node,
    "hansard.v1.ClusterService/DecommissionNode" => cluster::decommission_node,
    "hansard.v1.ClusterService/TransferLeader" => cluster::transfer_leader,
    "hansard.v1.ClusterService/MoveReplica" => cluster::move_replica,
    "hansard.v1.ClusterService/RebalanceShard" => cluster::rebalance,
    "hansard.v1.ClusterService/UpgradeCluster" => cluster::upgrade,
    "hansard.v1.ClusterService/RevokeToken" => cluster::revoke_token,
    "hansard.v1.ClusterService/MeasureCluster" => cluster::measure,
    "hansard.v1.ClusterService/GetCheckpoints" => checkpoints::get,
    "hansard.v1.ClusterService/MeasureFiles" => cluster::measure_files,
    "hansard.v1.ClusterService/GetBacklog" => backlog::get,
    "hansard.v1.AuditService/SaveCase" => audit::save_case,
    "hansard.v1.AuditService/ListCases" => audit::list_cases,
    "hansard.v1.AuditService/AskScope" => audit::ask_scope,
    "hansard.v1.AuditService/EndScope" => audit::end_scope,
    "hansard.v1.AuditService/ListScopes" => audit::list_scopes,
    "hansard.v1.AuditService/ListScopedRooms" => audit_reads::list_rooms,
    "hansard.v1.AuditService/ListTalk" => audit_reads::list_talk,
    "hansard.v1.AuditService/ListVersions" => audit_reads::list_versions,
    "hansard.v1.AuditService/ListDeeds" => audit::list_deeds,
    "hansard.v1.AuditService/PlaceHold" => audit::place_hold,
    "hansard.v1.AuditService/LiftHold" => audit::lift_hold,
    "hansard.v1.AuditService/ListHolds" => audit::list_holds,
    "hansard.v1.AuditService/SetRetention" => retention::set_retention,
    "hansard.v1.AuditService/SetLeastTime" => retention::set_least_time,
    "hansard.v1.AuditService/ListRetention" => retention::list_retention,
    "hansard.v1.AuditService/EraseMessages" => audit::erase_messages,
    "hansard.v1.AuditService/ErasePerson" => erasure::step,
    "hansard.v1.AuditService/ListQuarantine" => quarantine::list,
    "hansard.v1.AuditService/ReleaseFile" => quarantine::release,
    "hansard.v1.AuditService/PublishNotice" => audit::publish_notice,
    "hansard.v1.AuditService/GetNotice" => audit::get_notice,
    "hansard.v1.AuditService/AcceptNotice" => audit::accept_notice,
    "hansard.v1.AuditService/ListAcceptances" => audit::list_acceptances,
    "hansard.v1.AuditService/SearchRecord" => audit_reads::search,
    "hansard.v1.AuditService/SaveCollection" => collect::save,
    "hansard.v1.AuditService/ListCollections" => collect::list,
    "hansard.v1.AuditService/CollectMessages" => collect::collect,
    "hansard.v1.AuditService/ListCollected" => collect::list_collected,
    "hansard.v1.AuditService/ExportMessages" => collect::export,
    "hansard.v1.AuditService/ListRecordHashes" => proofs::hashes,
    "hansard.v1.AuditService/ListSigners" => proofs::signers,
    "hansard.v1.AuditService/ListNames" => proofs::names,
    "hansard.v1.AuditService/ListReviews" => reviews::list,
    "hansard.v1.AuditService/DecideReview" => reviews::decide,
    "hansard.v1.OperatorService/CutPerson" => operators::cut,
    "hansard.v1.OperatorService/ReadmitPerson" => operators::readmit,
    "hansard.v1.OperatorService/ListSent" => operators::list_sent,
    "hansard.v1.OperatorService/RedactSent" => operators::redact_sent,
    "hansard.v1.OperatorService/ListStopped" => operators::list_stopped,
    "hansard.v1.OperatorService/ReleaseSending" => operators::release,
    "hansard.v1.OperatorService/SetReach" => operators::set_reach,
    "hansard.v1.OperatorService/ListBusiest" => operators::list_busiest,
    "hansard.v1.OperatorService/SetAccountEnd" => account::set_end,
    "hansard.v1.OperatorService/InviteGuest" => account::invite_guest,
}

impl Cx<'_> {
    /// Asks a node.
    async fn ask(&self, target: Target, call: Call) -> Result<Outcome, Fault> {
        self.edge.upstream.call(Some(self.who), target, call).await.map_err(Fault::There)
    }

    /// Has a proposal committed.
    async fn commit(&self, proposal: Proposal) -> Result<Option<v1::Commit>, Fault> {
        if let Some(wait) = self.edge.paced(self.who, &self.edge.sessions.rate(self.who.person), &proposal.action) {
            tokio::time::sleep(wait).await;
        }
        let room = proposal.room.to_string();
        let committed = self.edge.upstream.propose(self.who, proposal).await.map_err(Fault::There)?;
        Ok(Some(v1::Commit { room, seq: committed.seq, time: Some(convert::timestamp(committed.time_us)) }))
    }
}

fn read<M: Message + Name + Default>(body: Body) -> Result<M, Fault> {
    let bytes = match body {
        Body::Bytes(bytes) => bytes,
        // A call without a body asks with all fields at their defaults.
        Body::Any(any) if any == Any::default() => Bytes::new(),
        Body::Json(json) if json.is_empty() => Bytes::new(),
        Body::Json(json) => return read_json(&json),
        Body::Any(any) if type_name(&any) == M::full_name() => any.value.into(),
        Body::Any(any) => {
            let found: String = type_name(&any).chars().take(128).collect();
            let text = format!("this method takes a {}, and the body is a {found:?}", M::full_name());
            return Err(field(reason::INVALID_ARGUMENT, "body", text));
        }
    };
    M::decode(bytes)
        .map_err(|error| field(reason::INVALID_ARGUMENT, "body", format!("the body is no {}: {error}", M::full_name())))
}

fn read_json<M: Message + Name + Default>(bytes: &[u8]) -> Result<M, Fault> {
    let wrong = |why: String| field(reason::INVALID_ARGUMENT, "body", why);
    let text = std::str::from_utf8(bytes).map_err(|error| wrong(format!("the body is not UTF-8: {error}")))?;
    json::decode(text).map_err(|error| wrong(error.to_string()))
}

fn answer<M: Message + Name>(message: &M) -> EncodedResponse {
    EncodedResponse { bytes: message.encode_to_vec(), full_name: M::full_name }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_unary_method_of_the_contract_is_served() {
        let services = [
            "RoomService",
            "MessageService",
            "PersonService",
            "AccountService",
            "SearchService",
            "PolicyService",
            "ClusterService",
            "AuditService",
            "OperatorService",
        ];
        let pool = hansard_proto::pool::pool();
        let mut declared: Vec<String> = Vec::new();
        for service in services {
            let service = pool.get_service_by_name(&format!("hansard.v1.{service}")).unwrap();
            declared.extend(service.methods().map(|method| format!("{}/{}", service.full_name(), method.name())));
        }
        assert_eq!(declared, METHODS);
        assert_eq!(method("/hansard.v1.RoomService/GetRoom"), Some("hansard.v1.RoomService/GetRoom"));
        assert_eq!(method("hansard.v1.SessionService/Connect"), None);
        assert!(
            answers_at_length("hansard.v1.MessageService/ListHistory")
                && !answers_at_length("hansard.v1.RoomService/GetRoom")
        );
    }

    #[test]
    fn bodies_must_be_of_their_type() {
        let right = hansard_proto::any::pack(&v1::GetRoomRequest { room: "r".into() });
        assert_eq!(read::<v1::GetRoomRequest>(Body::Any(right.clone())).unwrap().room, "r");
        let wrong = read::<v1::JoinRoomRequest>(Body::Any(right)).unwrap_err().into_status();
        assert!(wrong.message.contains("hansard.v1.JoinRoomRequest"), "{}", wrong.message);
        assert!(read::<v1::GetRoomRequest>(Body::Any(Any::default())).is_ok());
        assert!(read::<v1::GetRoomRequest>(Body::Bytes(Bytes::from_static(&[0xff]))).is_err());
    }
}
