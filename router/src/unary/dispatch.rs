//! Implements each row of the method table. Plain reads are forwarded to the shard that has the data, and all other
//! methods go to a handler in the router.

use hansard_proto::methods::{Method, Unary};
use hansard_proto::{fields, v1, with_methods};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;

use super::{Body, Cx, EncodedResponse, Serve, encode_response, read};
use super::{
    account, as_of, audit, audit_reads, backlog, branches, calls, changes, checkpoints, cluster, collect, dry_run,
    erasure, failover, group_dms, lists, messages, operators, people, policy, proofs, push, quarantine, retention,
    reviews, rooms, search, social, timed,
};

macro_rules! serve {
    ($request:ident, |$req:ident, $cx:ident| $body:expr) => {
        impl Serve for v1::$request {
            async fn serve(self, $cx: &Cx<'_>) -> Result<Self::Response, Fault> {
                let $req = self;
                $body
            }
        }
    };
}

/// Implements a method according to its placement. Methods placed on the router are left to `handlers!`.
macro_rules! placed {
    ($request:ident, Router) => {};
    ($request:ident, Shards) => {};
    ($request:ident, Room) => {
        serve!($request, |req, cx| cx.read(Target::Room(fields::room(&req.room)?), &req).await);
    };
    ($request:ident, Meta) => {
        serve!($request, |req, cx| cx.read(Target::Meta, &req).await);
    };
    ($request:ident, $order:ident($($list:tt)*)) => {
        serve!($request, |req, cx| lists::serve(cx, &req).await);
    };
}

macro_rules! dispatch {
    ($($request:ident: $scope:ident, $weight:ident, $place:ident $(($($list:tt)*))? $(, $flag:ident)*;)*) => {
        $(placed!($request, $place $(($($list)*))?);)*

        pub(super) async fn dispatch(cx: &Cx<'_>, method: &Method, body: Body) -> Result<EncodedResponse, Fault> {
            match method.path {
                $(v1::$request::PATH => Ok(encode_response(&Box::pin(read::<v1::$request>(body)?.serve(cx)).await?)),)*
                _ => unreachable!("every method has a row in the table"),
            }
        }
    };
}

with_methods!(dispatch);

/// Maps request types to handlers. A handler normally returns the response. With `as Response`, it returns a proposal
/// instead, and the response holds that proposal's commit.
macro_rules! handlers {
    (@ $request:ident => $handler:path) => {
        serve!($request, |req, cx| $handler(cx, req).await);
    };
    (@ $request:ident => $change:path as $response:ident) => {
        serve!($request, |req, cx| Ok(v1::$response { commit: cx.commit($change(req)?).await? }));
    };
    ($($request:ident => $handler:path $(as $response:ident)?,)*) => {
        $(handlers!(@ $request => $handler $(as $response)?);)*
    };
}

handlers! {
    CreateRoomRequest => rooms::create,
    OpenDirectRoomRequest => rooms::open_direct,
    BranchRoomRequest => branches::enter,
    JoinRoomRequest => changes::join as JoinRoomResponse,
    LeaveRoomRequest => rooms::leave,
    InviteMemberRequest => rooms::invite,
    RemoveMemberRequest => changes::remove as RemoveMemberResponse,
    SetMemberRoleRequest => changes::set_role as SetMemberRoleResponse,
    SetRoomTopicRequest => changes::set_topic as SetRoomTopicResponse,
    CloseRoomRequest => changes::close as CloseRoomResponse,
    NameRoomOwnerRequest => changes::name_owner as NameRoomOwnerResponse,
    SetRoomNotifyRequest => rooms::set_notify,
    OpenGroupTalkRequest => group_dms::open,
    RenameRoomRequest => changes::rename as RenameRoomResponse,
    ArchiveRoomRequest => changes::archive as ArchiveRoomResponse,
    MakeRoomPrivateRequest => changes::make_private as MakeRoomPrivateResponse,
    ShareRoomHistoryRequest => changes::share_history as ShareRoomHistoryResponse,
    RestrictPostingRequest => changes::restrict_posting as RestrictPostingResponse,
    SendMessageRequest => messages::send,
    EditMessageRequest => changes::edit as EditMessageResponse,
    RedactMessageRequest => changes::redact as RedactMessageResponse,
    ReactRequest => changes::react as ReactResponse,
    ListHistoryRequest => messages::list_history,
    MarkReadRequest => messages::mark_read,
    ListUnreadRequest => messages::list_unread,
    PinMessageRequest => changes::pin as PinMessageResponse,
    SaveMessageRequest => messages::save,
    MarkUnreadRequest => messages::mark_unread,
    MarkRepliesReadRequest => messages::mark_replies_read,
    MarkMentionReadRequest => messages::mark_mention_read,
    ScheduleMessageRequest => timed::schedule,
    CancelScheduledRequest => timed::cancel,
    AskAcknowledgementRequest => timed::request_acknowledgement,
    AcknowledgeRequest => timed::acknowledge,
    RemindUnacknowledgedRequest => timed::remind,
    FollowThreadRequest => messages::follow_thread,
    GetCallSettingsRequest => calls::settings,
    StartCallRequest => calls::start,
    JoinCallRequest => calls::join,
    ReadAsOfRequest => as_of::read,
    ResolvePersonRequest => people::resolve,
    SetAbsenceRequest => people::set_absence,
    SetProfileRequest => people::set_profile,
    SetFaceRequest => social::set_avatar,
    RemoveFaceRequest => social::remove_avatar,
    CreateCustomGroupRequest => social::create_group,
    RenameCustomGroupRequest => social::rename_group,
    ChangeCustomGroupMembersRequest => social::change_members,
    EndCustomGroupRequest => social::end_group,
    AddEmojiRequest => social::add_emoji,
    RemoveEmojiRequest => social::remove_emoji,
    GetAccountRequest => account::get,
    SetSettingsRequest => account::set_settings,
    SetDigestRequest => account::set_digest,
    SubscribePushRequest => push::subscribe,
    UnsubscribePushRequest => push::unsubscribe,
    TestPushRequest => push::test,
    CreateTokenRequest => account::create_token,
    EndCredentialRequest => account::end_credential,
    CreateBotRequest => account::create_bot,
    SetBotOwnerRequest => account::set_bot_owner,
    CreateInvitationRequest => account::create_invitation,
    SetPersonActiveRequest => account::set_person_active,
    SetPersonZoneRequest => account::set_person_zone,
    AskActRequest => account::request_approval,
    ConfirmActRequest => account::approve,
    RefuseActRequest => account::reject,
    SearchMessagesRequest => search::messages,
    ProposePolicyRequest => policy::propose,
    CheckPolicyRequest => policy::check,
    RehearsePolicyRequest => dry_run::page,
    ExplainPolicyRequest => policy::explain,
    AskContactRequest => policy::request_contact,
    AllowContactRequest => policy::allow_contact,
    RefuseContactRequest => policy::refuse_contact,
    EndContactRequest => policy::end_contact,
    GetClusterStatusRequest => cluster::status,
    JoinNodeRequest => cluster::join_node,
    DecommissionNodeRequest => cluster::decommission_node,
    TransferLeaderRequest => cluster::transfer_leader,
    MoveReplicaRequest => cluster::move_replica,
    RebalanceShardRequest => cluster::rebalance,
    RescueOfficeRequest => failover::request_failover,
    SetOfficeRequest => cluster::set_office,
    UpgradeClusterRequest => cluster::upgrade,
    RevokeTokenRequest => cluster::revoke_token,
    MeasureClusterRequest => cluster::measure,
    GetCheckpointsRequest => checkpoints::get,
    MeasureFilesRequest => cluster::measure_files,
    GetBacklogRequest => backlog::get,
    SaveCaseRequest => audit::save_case,
    AskScopeRequest => audit::request_scope,
    EndScopeRequest => audit::end_scope,
    ListScopedRoomsRequest => audit_reads::list_rooms,
    PlaceHoldRequest => audit::place_hold,
    LiftHoldRequest => audit::lift_hold,
    SetRetentionRequest => retention::set_retention,
    SetLeastTimeRequest => retention::set_min_retention,
    EraseMessagesRequest => erasure::erase_messages,
    ErasePersonRequest => erasure::step,
    ListQuarantineRequest => quarantine::list,
    ReleaseFileRequest => quarantine::release,
    PublishNoticeRequest => audit::publish_notice,
    AcceptNoticeRequest => audit::accept_notice,
    SearchRecordRequest => audit_reads::search,
    SaveCollectionRequest => collect::save,
    CollectMessagesRequest => collect::collect,
    ListCollectedRequest => collect::list_collected,
    ExportMessagesRequest => collect::export,
    ListRecordHashesRequest => proofs::hashes,
    ListReviewsRequest => reviews::list,
    DecideReviewRequest => reviews::decide,
    CutPersonRequest => operators::suspend,
    ReadmitPersonRequest => operators::readmit,
    ListSentRequest => operators::list_sent,
    RedactSentRequest => operators::redact_sent,
    ReleaseSendingRequest => operators::release,
    SetReachRequest => operators::set_reach,
    ListBusiestRequest => operators::list_busiest,
    SetAccountEndRequest => account::set_end,
    InviteGuestRequest => account::invite_guest,
}
