//! The table of all unary methods. It defines dispatch on routers and nodes, response size limits, required token
//! scopes, which methods are available before the user accepts the recording notice, and the method list in the manual.

use hansard_domain::limits::MAX_FRAME_BYTES;
use prost::{Message, Name};

use crate::v1;
use crate::weight::Weight;

/// Invokes the macro `$then` with the method table. A row is `request: scope, weight, placement, flags;`: see
/// [`Scope`], [`Weight`], [`Placement`] and [`Flags`]. After you add a row, a compile error names the handler that is
/// missing on the router or the node.
#[macro_export]
macro_rules! with_methods {
    ($then:ident) => {
        $then! {
            // RoomService
            CreateRoomRequest: Chat, Small, Router;
            OpenDirectRoomRequest: Chat, Small, Router;
            BranchRoomRequest: Chat, Small, Router;
            GetRoomRequest: Chat, Small, Room;
            ListRoomsRequest: Chat, List, ShardByShard(rooms: Room by id);
            JoinRoomRequest: Chat, Small, Router;
            LeaveRoomRequest: Chat, Small, Router;
            InviteMemberRequest: Chat, Small, Router;
            RemoveMemberRequest: Chat, Small, Router;
            SetMemberRoleRequest: Chat, Small, Router;
            SetRoomTopicRequest: Chat, Small, Router;
            ListMembersRequest: Chat, List, Room;
            CloseRoomRequest: ChatOrOperate, Small, Router;
            NameRoomOwnerRequest: ChatOrOperate, Small, Router;
            SetRoomNotifyRequest: Chat, Small, Router;
            OpenGroupTalkRequest: Chat, Small, Router;
            RenameRoomRequest: Chat, Small, Router;
            ArchiveRoomRequest: Chat, Small, Router;
            MakeRoomPrivateRequest: Chat, Small, Router;
            ShareRoomHistoryRequest: Chat, Small, Router;
            RestrictPostingRequest: Chat, Small, Router;
            SetRoomGroupRequest: Chat, Small, Router;
            GetRoomGroupRequest: Chat, Small, Room;

            // MessageService
            SendMessageRequest: Chat, Small, Router;
            EditMessageRequest: Chat, Small, Router;
            RedactMessageRequest: Chat, Small, Router;
            ReactRequest: Chat, Small, Router;
            ListHistoryRequest: Chat, Page, Router;
            MarkReadRequest: Chat, Small, Router;
            ListUnreadRequest: Chat, List, Shards;
            SyncRoomsRequest: Chat, List, ShardByShard(rooms: SyncedRoom by id);
            ListThreadRequest: Chat, Page, Room;
            PinMessageRequest: Chat, Small, Router;
            RemoveLinkPreviewsRequest: Chat, Small, Router;
            ListPinsRequest: Chat, Page, Room;
            ListMentionsRequest: Chat, Page, NewestFirst(mentions: Mention by time);
            SaveMessageRequest: Chat, Small, Router;
            ListSavedRequest: Chat, Page, NewestFirst(messages: SavedMessage by saved);
            ReadAsOfRequest: Chat, Page, Router;
            CheckCommitsRequest: Chat, Small, Room;
            ListReactionsRequest: Chat, Page, Room;
            MarkUnreadRequest: Chat, Small, Router;
            ListInboxRequest: Chat, Page, NewestFirst(mentions: Mention by time);
            MarkRepliesReadRequest: Chat, Small, Router;
            MarkMentionReadRequest: Chat, Small, Router;
            ListFilesRequest: Chat, Page, Room;
            ScheduleMessageRequest: Chat, Small, Router;
            CancelScheduledRequest: Chat, Small, Router;
            ListScheduledRequest: Chat, Page, NewestFirst(messages: ScheduledMessage by scheduled);
            SaveDraftRequest: Chat, Small, Router;
            ListDraftsRequest: Chat, Page, NewestFirst(drafts: SavedDraft by saved);
            AskAcknowledgementRequest: Chat, Small, Router;
            AcknowledgeRequest: Chat, Small, Router;
            ListAcknowledgementRequestsRequest: Chat, List, Room;
            ListAcknowledgementsRequest: Chat, List, Room;
            ListUnacknowledgedRequest: Chat, Page, NewestFirst(requests: AcknowledgementRequest by asked);
            RemindUnacknowledgedRequest: Chat, Small, Router;
            FollowThreadRequest: Chat, Small, Router;
            ListFollowedThreadsRequest: Chat, Page, NewestFirst(threads: FollowedThread by time);
            GetCallSettingsRequest: Chat, Small, Router;
            StartCallRequest: Chat, Small, Router;
            JoinCallRequest: Chat, Small, Router;

            // HookService
            CreateHookRequest: Chat, Small, Router;
            ListHooksRequest: Chat, List, Room;
            RotateHookRequest: Chat, Small, Router;
            ResumeHookRequest: Chat, Small, Router;
            RevokeHookRequest: Chat, Small, Router;

            // PersonService
            GetPeopleRequest: Any, LongList, Meta;
            ResolvePersonRequest: Chat, Small, Router;
            ListPeopleRequest: Chat, LongList, Meta;
            FindPeopleRequest: Chat, LongList, Meta;
            SetAbsenceRequest: Chat, Small, Router;
            SetStatusRequest: Chat, Small, Router;
            SetProfileRequest: Chat, Small, Router;
            ListGroupsRequest: Chat, List, Meta;
            ListGroupMembersRequest: Chat, LongList, Meta;
            ListDirectoryRequest: Chat, LongList, Meta;
            GetPicturesRequest: Chat, LongList, Meta;
            ListCustomGroupsRequest: Chat, List, Meta;
            ListEmojiRequest: Chat, List, Meta;
            SetFaceRequest: Chat, Small, Router, picture;
            RemoveFaceRequest: ChatOrOperate, Small, Router;
            CreateCustomGroupRequest: Chat, Small, Router;
            RenameCustomGroupRequest: Chat, Small, Router;
            ChangeCustomGroupMembersRequest: Chat, Small, Router;
            EndCustomGroupRequest: ChatOrOperate, Small, Router;
            AddEmojiRequest: Chat, Small, Router, picture;
            RemoveEmojiRequest: ChatOrOperate, Small, Router;

            // AccountService
            GetAccountRequest: Any, Small, Router, before_notice;
            SetSettingsRequest: Unrestricted, Small, Router;
            SetDigestRequest: Unrestricted, Small, Router;
            ListCredentialsRequest: Unrestricted, List, Meta;
            CreateTokenRequest: Unrestricted, Small, Router;
            EndCredentialRequest: Unrestricted, Small, Router;
            CreateBotRequest: Unrestricted, Small, Router;
            SetBotOwnerRequest: Unrestricted, Small, Router;
            CreateInvitationRequest: Unrestricted, Small, Router;
            SetPersonActiveRequest: Unrestricted, Small, Router;
            SetPersonZoneRequest: Unrestricted, Small, Router;
            AskActRequest: Unrestricted, Small, Router;
            ConfirmActRequest: Unrestricted, Small, Router;
            RefuseActRequest: Unrestricted, Small, Router;
            ListActsRequest: Any, List, Meta;
            ListPushSubscriptionsRequest: Unrestricted, List, Meta;
            SubscribePushRequest: Unrestricted, Small, Router;
            UnsubscribePushRequest: Unrestricted, Small, Router;
            TestPushRequest: Unrestricted, Small, Router;
            ListNotificationsRequest: Chat, Page, NewestFirst(notifications: Notification by time);
            GetQuietTimesRequest: Chat, Small, Room;

            // SearchService
            SearchMessagesRequest: Chat, Search, Router;

            // PolicyService
            GetPolicyRequest: Operate, LongList, Meta;
            ProposePolicyRequest: Operate, Small, Router, policy;
            CheckPolicyRequest: Operate, Small, Router, policy;
            RehearsePolicyRequest: Unrestricted, Small, Router, policy;
            ExplainPolicyRequest: Chat, Small, Router;
            AskContactRequest: Chat, Small, Router;
            ListContactsRequest: Chat, LongList, Meta;
            AllowContactRequest: Chat, Small, Router;
            RefuseContactRequest: Chat, Small, Router;
            EndContactRequest: Chat, Small, Router;
            AskRoomAccessRequest: Chat, Small, Router;
            AllowRoomAccessRequest: Chat, Small, Router;

            // GuestService
            CreateGuestRequest: Unrestricted, Small, Router;
            SendGuestInvitationRequest: Unrestricted, Small, Router;
            SetGuestEndRequest: Unrestricted, Small, Router;
            ListGuestsRequest: Chat, LongList, Meta;

            // ClusterService
            GetClusterStatusRequest: Any, Small, Router, before_notice;
            JoinNodeRequest: Any, Small, Router;
            DecommissionNodeRequest: Any, Small, Router;
            TransferLeaderRequest: Any, Small, Router;
            MoveReplicaRequest: Any, Small, Router;
            RebalanceShardRequest: Any, Small, Router;
            AddShardsRequest: Any, Small, Router;
            CancelShardsRequest: Any, Small, Router;
            SetShardRequest: Any, Small, Router;
            RemoveOfficeRequest: Any, Small, Router;
            PreviewLayoutRequest: Any, List, Meta;
            SetShardWeightRequest: Any, Small, Router;
            RescueOfficeRequest: Any, Small, Router;
            DeclareShardLostRequest: Any, Small, Router;
            SetOfficeRequest: Any, Small, Router;
            ListUnreachedOfficesRequest: Any, List, Meta;
            UpgradeClusterRequest: Any, Small, Router;
            RevokeTokenRequest: Any, Small, Router;
            MeasureClusterRequest: Any, Small, Router;
            GetCheckpointsRequest: Any, Small, Shards;
            MeasureFilesRequest: Any, Small, Router;
            GetBacklogRequest: Any, List, Shards;

            // AuditService
            SaveCaseRequest: Unrestricted, Small, Router;
            ListCasesRequest: Unrestricted, LongList, Meta;
            AskScopeRequest: Unrestricted, Small, Router;
            EndScopeRequest: Unrestricted, Small, Router;
            ListScopesRequest: Unrestricted, LongList, Meta;
            ListScopedRoomsRequest: Unrestricted, Page, Shards;
            ListTalkRequest: Unrestricted, Page, Room;
            ListVersionsRequest: Unrestricted, Page, Room;
            AuditAcknowledgementsRequest: Unrestricted, List, Room;
            ListDeedsRequest: Unrestricted, LongList, Meta;
            PlaceHoldRequest: Unrestricted, Small, Router;
            LiftHoldRequest: Unrestricted, Small, Router;
            ListHoldsRequest: Unrestricted, LongList, Meta;
            SetRetentionRequest: Unrestricted, Small, Router;
            SetLeastTimeRequest: Unrestricted, Small, Router;
            ListRetentionRequest: Unrestricted, LongList, Meta;
            EraseMessagesRequest: Unrestricted, Small, Router;
            ErasePersonRequest: Unrestricted, Small, Router;
            ListQuarantineRequest: Unrestricted, LongList, Shards;
            ListCutsRequest: Unrestricted, LongList, ShardByShard(cuts: Cut by alone_index);
            ReleaseFileRequest: Unrestricted, Small, Router;
            PublishNoticeRequest: Unrestricted, Small, Router;
            GetNoticeRequest: Any, Small, Meta, before_notice;
            AcceptNoticeRequest: Any, Small, Router, before_notice;
            ListAcceptancesRequest: Unrestricted, LongList, Meta;
            SearchRecordRequest: Unrestricted, Search, Router;
            ListAuthoredRequest: Unrestricted, List, Shards;
            SaveCollectionRequest: Unrestricted, Small, Router;
            ListCollectionsRequest: Unrestricted, LongList, Meta;
            CollectMessagesRequest: Unrestricted, Small, Router;
            ListCollectedRequest: Unrestricted, Page, Router;
            ExportMessagesRequest: Unrestricted, Page, Router;
            ListRecordHashesRequest: Unrestricted, List, Shards;
            ListSignersRequest: Unrestricted, List, Meta;
            ListNamesRequest: Unrestricted, LongList, Meta;
            ListReviewsRequest: Unrestricted, Page, Shards;
            DecideReviewRequest: Unrestricted, Small, Router;

            // OperatorService
            CutPersonRequest: Operate, Small, Router;
            ReadmitPersonRequest: Operate, Small, Router;
            ListSentRequest: Operate, LongList, Router;
            RedactSentRequest: Operate, Small, Router;
            ListStoppedRequest: Operate, List, Meta;
            ReleaseSendingRequest: Operate, Small, Router;
            SetReachRequest: Operate, Small, Router;
            ListBusiestRequest: Operate, List, Shards;
            SetAccountEndRequest: Operate, Small, Router;
            InviteGuestRequest: Operate, Small, Router;
            InviteByEmailRequest: Operate, Small, Router;
            OffboardPersonRequest: Operate, LongList, Shards;

            // ImportService
            RequestImportRequest: Operate, Small, Router;
            ListImportsRequest: Any, LongList, Meta;
            ImportUsersRequest: Operate, Small, Router;
            ImportRoomRequest: Operate, Small, Router;
            ImportItemsRequest: Operate, Small, Router;
            EndImportRequest: Operate, Small, Router;
            GetUserMatchesRequest: Operate, List, Meta;
            MatchUsersRequest: Operate, Small, Router;
            PreviewImportRoomRequest: Operate, LongList, Router;
            ListImportedMessagesRequest: Operate, LongList, Room;
            RequestWithdrawalRequest: Operate, Small, Router;
            WithdrawImportRequest: Operate, Small, Router;
        }
    };
}

/// The link protocol version from which nodes serve public requests directly.
pub const PUBLIC_READS: u32 = 4;

/// The link protocol version from which a node reads several shards in one call.
pub const BATCHED_READS: u32 = 5;

/// The link protocol version from which a node reads the history of several rooms in one call.
pub const BATCHED_HISTORY: u32 = 6;

/// The maximum size of a gRPC or HTTP request that carries a picture or a policy. It is enough for 10,000 groups with
/// names of 100 characters.
const LARGE_REQUEST_BYTES: usize = 1 << 20;

/// The response header of a plain gRPC or HTTP call whose change is stored at only one site so far.
pub const PROVISIONAL_HEADER: &str = "hansard-provisional";

impl crate::cluster::v1::node_call::Call {
    /// Whether the call asks a shard or `meta` to commit something for a user.
    pub const fn is_change(&self) -> bool {
        match self {
            Self::LookAtSent(params) => params.redact,
            Self::ResolvePerson(params) => !params.only_known,
            Self::Propose(_)
            | Self::Claim(_)
            | Self::ChangeMeta(_)
            | Self::Operate(_)
            | Self::AskReview(_)
            | Self::EnterBranch(_)
            | Self::ReuseRoom(_)
            | Self::EraseContents(_)
            | Self::Quarantine(_)
            | Self::ClaimConversation(_)
            | Self::ImportRoom(_)
            | Self::ImportItems(_)
            | Self::WithdrawImport(_) => true,
            _ => false,
        }
    }
}

/// The request of a unary method, as the `.proto` files declare it.
pub trait Unary: Message + Name + Default + Clone + 'static {
    type Response: Message + Name + Default + 'static;
    /// The gRPC path without its leading slash, such as `hansard.v1.RoomService/GetRoom`.
    const PATH: &'static str;
}

include!(concat!(env!("OUT_DIR"), "/unary.rs"));

/// A row of the method table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Method {
    /// See [`Unary::PATH`].
    pub path: &'static str,
    pub scope: Scope,
    pub weight: Weight,
    pub placement: Placement,
    pub flags: Flags,
}

/// The scope that a token needs for a method. The user's own permissions are checked later, by the node that stores the
/// data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// Any token is accepted.
    Any,
    Chat,
    ChatOrOperate,
    Operate,
    /// Requires a token that is not restricted to scopes.
    Unrestricted,
}

/// Where a method is served. Except with [`Placement::Router`], a node receives the public request and returns the
/// public response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Placement {
    /// A router handler makes proposals, or several calls that depend on each other.
    Router,
    /// The shard of the request's `room`.
    Room,
    /// The leader of `meta`.
    Meta,
    /// The lists of all shards, concatenated. The row names the list field, its item type, and the item field that
    /// serves as the pagination token.
    ShardByShard,
    /// The lists of all shards, merged by time. The row names the list, its item type, and the item's time field.
    NewestFirst,
    /// A router handler chooses the shards, and combines their responses.
    Shards,
}

/// Optional properties of a method.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Flags {
    /// Users who have not accepted the recording notice may call the method.
    pub before_notice: bool,
    /// The request carries a policy, and may be larger than a frame.
    pub policy: bool,
    /// The request carries a picture, and may be larger than a frame.
    pub picture: bool,
}

const NO_FLAGS: Flags = Flags { before_notice: false, policy: false, picture: false };

macro_rules! rows {
    ($($request:ident: $scope:ident, $weight:ident, $place:ident $(($($list:tt)*))? $(, $flag:ident)*;)*) => {
        /// All unary methods.
        pub const METHODS: &[Method] = &[$(Method {
            path: <v1::$request as Unary>::PATH,
            scope: Scope::$scope,
            weight: Weight::$weight,
            placement: Placement::$place,
            flags: Flags { $($flag: true,)* ..NO_FLAGS },
        },)*];
    };
}

with_methods!(rows);

impl Method {
    /// Finds a method by its path, which may begin with a slash.
    pub fn find(path: &str) -> Option<&'static Self> {
        let path = path.strip_prefix('/').unwrap_or(path);
        METHODS.iter().find(|method| method.path == path)
    }

    pub const fn max_request_bytes(&self) -> usize {
        if self.flags.policy || self.flags.picture { LARGE_REQUEST_BYTES } else { MAX_FRAME_BYTES }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_unary_method_has_one_table_row() {
        let services = crate::pool::pool().services().filter(|service| service.package_name() == "hansard.v1");
        let methods = services.flat_map(|service| service.methods().collect::<Vec<_>>());
        let unary = methods.filter(|method| !method.is_client_streaming());
        let mut declared: Vec<_> =
            unary.map(|method| format!("{}/{}", method.parent_service().full_name(), method.name())).collect();
        let mut rows: Vec<_> = METHODS.iter().map(|method| method.path).collect();
        declared.sort();
        rows.sort_unstable();
        assert_eq!(declared, rows);
        assert_eq!(Method::find("/hansard.v1.RoomService/GetRoom").unwrap().path, "hansard.v1.RoomService/GetRoom");
        assert_eq!(Method::find("hansard.v1.SessionService/Connect"), None);
    }

    // Promise resources-are-bounded: No list method is budgeted as a small response.
    #[test]
    fn list_methods_never_have_small_weight() {
        for method in METHODS.iter().filter(|method| method.path.contains("/List")) {
            assert_ne!(method.weight, Weight::Small, "{}", method.path);
        }
    }
}
