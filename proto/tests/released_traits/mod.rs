//! prost chooses a type's traits from its fields, so a new field can break programs that use the SDK. These lists hold
//! the types that had each trait in any release up to 0.3.0. Extend them at each release.

use std::hash::Hash;

use hansard_proto::v1;

macro_rules! check {
    ($check:ident: $($($segment:ident)::+),*) => {
        $($check::<v1::$($segment)::+>(None);)*
    };
}

fn is_copy<T: Copy>(_: Option<T>) {}

fn is_hashable<T: Eq + Hash>(_: Option<T>) {}

// `RevokeTokenResponse` is the documented exception.
#[test]
fn released_types_keep_copy() {
    check! {
        is_copy:
        AcceptNoticeResponse, ActState, AddEmojiResponse, AllowContactResponse, AskContactResponse, AskState,
        Availability, BelieveTime, ChangeCustomGroupMembersResponse, ContentState, CredentialKind,
        DecommissionNodeResponse, DigestSettings, DoubtedTime, EndContactResponse, EndCredentialResponse,
        EndCustomGroupResponse, EndScopeResponse, FileState, FollowThreadResponse, GapReason, GetAccountRequest,
        GetBacklogRequest, GetCallSettingsRequest, GetClusterStatusRequest, GetNoticeRequest, GetPolicyRequest,
        HomeForm, JoinNodeResponse, ListBusiestRequest, ListPushSubscriptionsRequest, MarkMentionReadResponse,
        MarkReadResponse, MarkRepliesReadResponse, MarkUnreadResponse, MeasureClusterRequest, MeasureFilesRequest,
        MeasureFilesResponse, Meeting, MoveReplicaResponse, NodeState, OfficeAlone, OwnState, Ping, Pong, PutUpBook,
        RebalanceShardResponse, RecordSubtree, RefuseContactResponse, ReleaseFileResponse, ReleaseSendingResponse,
        RemindUnacknowledgedResponse, RemoveEmojiResponse, RenameCustomGroupResponse, Replica, ReviewBacklog,
        ReviewDecision, ReviewReason, Role, RoomFilter, RoomNotify, SaveMessageResponse, ScopeState, SearchOrder,
        SetDigestResponse, SetPresence, SetReachResponse, SetRoomNotifyResponse, SetSettingsResponse, TestPushResponse,
        TransferLeaderResponse, UnsubscribePushResponse, UpgradeClusterResponse, Visibility, Zone
    }
}

// `restore_eq_and_hash` in src/generated.rs gives these traits back to a type that loses them.
#[test]
fn released_types_keep_eq_and_hash() {
    check! {
        is_hashable:
        Absence, AcceptNoticeRequest, AcceptNoticeResponse, Acceptance, Ack, AcknowledgeRequest, AcknowledgeResponse,
        Acknowledgement, Act, ActState, AddEmojiRequest, AddEmojiResponse, AllowContactRequest, AllowContactResponse,
        ArchiveRoomRequest, ArchiveRoomResponse, AskAcknowledgementRequest, AskAcknowledgementResponse, AskActRequest,
        AskActResponse, AskContactRequest, AskContactResponse, AskScopeRequest, AskScopeResponse, AskState,
        AuditAcknowledgementsRequest, AuditScope, Availability, BelieveTime, BranchRoomRequest, BranchRoomResponse,
        BusyPerson, Call, CancelScheduledRequest, CancelScheduledResponse, Case, ChangeCustomGroupMembersRequest,
        ChangeCustomGroupMembersResponse, CheckPolicyRequest, CloseRoomRequest, CloseRoomResponse,
        CollectMessagesResponse, Collection, Commit, ConfirmActRequest, ConfirmActResponse, Contact, ContactAsk,
        ContentRuleNote, ContentState, CreateBotRequest, CreateBotResponse, CreateCustomGroupRequest,
        CreateCustomGroupResponse, CreateInvitationRequest, CreateInvitationResponse, CreateRoomRequest,
        CreateRoomResponse, CreateTokenRequest, CreateTokenResponse, Credential, CredentialKind, Cursor, CustomEmoji,
        CustomGroup, Cut, CutOffice, CutPersonRequest, CutPersonResponse, DecideReviewRequest, DecideReviewResponse,
        DecommissionNodeRequest, DecommissionNodeResponse, Deed, DigestSettings, DoubtedTime, EditMessageRequest,
        EditMessageResponse, EndContactRequest, EndContactResponse, EndCredentialRequest, EndCredentialResponse,
        EndCustomGroupRequest, EndCustomGroupResponse, EndScopeRequest, EndScopeResponse, EndingRule,
        EraseMessagesRequest, EraseMessagesResponse, ErasePersonRequest, ErasePersonResponse, Event,
        ExplainPolicyRequest, Extent, File, FileState, FileVerdict, FindPeopleRequest, Follow, FollowThreadRequest,
        FollowThreadResponse, Followed, Gap, GapReason, GetAccountRequest, GetAccountResponse, GetBacklogRequest,
        GetCallSettingsRequest, GetCallSettingsResponse, GetClusterStatusRequest, GetNoticeRequest, GetNoticeResponse,
        GetPeopleRequest, GetPicturesRequest, GetPolicyRequest, GetPolicyResponse, GetQuietTimesRequest,
        GetQuietTimesResponse, GetRoomRequest, GetRoomResponse, Group, Hold, HomeForm, InviteGuestRequest,
        InviteGuestResponse, InviteMemberRequest, InviteMemberResponse, JoinCallRequest, JoinCallResponse,
        JoinNodeRequest, JoinNodeResponse, JoinRoomRequest, JoinRoomResponse, KeepAtLeast, KeepLess, KnownCheckpoint,
        LeastTime, LeaveRoomRequest, LeaveRoomResponse, LeftOut, LiftHoldRequest, LiftHoldResponse,
        ListAcceptancesRequest, ListAcknowledgementRequestsRequest, ListAcknowledgementsRequest, ListActsRequest,
        ListBusiestRequest, ListCasesRequest, ListCollectedRequest, ListCollectionsRequest, ListContactsRequest,
        ListCredentialsRequest, ListCustomGroupsRequest, ListCutsRequest, ListDeedsRequest, ListDirectoryRequest,
        ListEmojiRequest, ListFilesRequest, ListFollowedThreadsRequest, ListGroupMembersRequest, ListGroupsRequest,
        ListHistoryRequest, ListHoldsRequest, ListInboxRequest, ListMembersRequest, ListMentionsRequest,
        ListNamesRequest, ListNotificationsRequest, ListPeopleRequest, ListPinsRequest, ListPushSubscriptionsRequest,
        ListQuarantineRequest, ListReactionsRequest, ListRecordHashesResponse, ListRetentionRequest, ListReviewsRequest,
        ListRoomsRequest, ListSavedRequest, ListScheduledRequest, ListScopedRoomsRequest, ListScopesRequest,
        ListSentRequest, ListSignersRequest, ListSignersResponse, ListStoppedRequest, ListTalkRequest,
        ListThreadRequest, ListUnacknowledgedRequest, ListUnreadRequest, ListVersionsRequest, Look,
        MakeRoomPrivateRequest, MakeRoomPrivateResponse, MarkMentionReadRequest, MarkMentionReadResponse,
        MarkReadRequest, MarkReadResponse, MarkRepliesReadRequest, MarkRepliesReadResponse, MarkUnreadRequest,
        MarkUnreadResponse, MeasureClusterRequest, MeasureFilesRequest, MeasureFilesResponse, Meeting, Member,
        MessagePlace, MoveReplicaRequest, MoveReplicaResponse, NameChange, NameRoomOwnerRequest, NameRoomOwnerResponse,
        Node, NodeState, Notice, Office, OfficeAlone, OpenDirectRoomRequest, OpenDirectRoomResponse,
        OpenGroupTalkRequest, OwnChange, OwnState, Participant, Person, PersonReactions, Picture, PinMessageRequest,
        PinMessageResponse, Ping, PlaceHoldRequest, PlaceHoldResponse, Pong, Presence, ProposePolicyRequest,
        ProposePolicyResponse, PublishNoticeRequest, PublishNoticeResponse, PushSubscription, PutUpBook,
        QuarantinedFile, ReactRequest, ReactResponse, ReactionCount, ReadAsOfRequest, ReadMark, ReadmitPersonRequest,
        ReadmitPersonResponse, RebalanceShardRequest, RebalanceShardResponse, RecordCheckpoint, RecordDeed,
        RecordSubtree, RedactMessageRequest, RedactMessageResponse, RedactSentRequest, RefuseActRequest,
        RefuseActResponse, RefuseContactRequest, RefuseContactResponse, RehearsePolicyRequest, RehearsedRoom,
        RehearsedRule, ReleaseFileRequest, ReleaseFileResponse, ReleaseSendingRequest, ReleaseSendingResponse,
        RemindUnacknowledgedRequest, RemindUnacknowledgedResponse, RemoveEmojiRequest, RemoveEmojiResponse,
        RemoveFaceRequest, RemoveFaceResponse, RemoveMemberRequest, RemoveMemberResponse, RenameCustomGroupRequest,
        RenameCustomGroupResponse, RenameRoomRequest, RenameRoomResponse, Replica, Rescue, RescueOfficeRequest,
        RescueOfficeResponse, RescueStatus, ResolvePersonRequest, ResolvePersonResponse, RestrictPostingRequest,
        RestrictPostingResponse, Retention, ReviewBacklog, ReviewDecision, ReviewReason, RevokeTokenRequest,
        RevokeTokenResponse, RevokedToken, Role, Room, RoomFilter, RoomNotify, RouterAddress, SaveCaseRequest,
        SaveCaseResponse, SaveCollectionRequest, SaveCollectionResponse, SaveMessageRequest, SaveMessageResponse,
        ScheduleMessageRequest, ScheduleMessageResponse, ScopeState, ScopedRoom, SearchMessagesRequest, SearchOrder,
        SearchPiece, SearchRecordRequest, Send, SendMessageRequest, SendMessageResponse, SentInRoom, SetAbsenceRequest,
        SetAbsenceResponse, SetAccountEndRequest, SetAccountEndResponse, SetBotOwnerRequest, SetBotOwnerResponse,
        SetDigestRequest, SetDigestResponse, SetFaceRequest, SetFaceResponse, SetLeastTimeRequest, SetLeastTimeResponse,
        SetMemberRoleRequest, SetMemberRoleResponse, SetOfficeRequest, SetOfficeResponse, SetOfficer, SetOperator,
        SetPersonActiveRequest, SetPersonActiveResponse, SetPersonZoneRequest, SetPersonZoneResponse, SetPresence,
        SetProfileRequest, SetProfileResponse, SetReachRequest, SetReachResponse, SetReadMark, SetRetentionRequest,
        SetRetentionResponse, SetRoomNotifyRequest, SetRoomNotifyResponse, SetRoomTopicRequest, SetRoomTopicResponse,
        SetSettingsRequest, SetSettingsResponse, SetTyping, Shard, ShardMeasures, ShareRoomHistoryRequest,
        ShareRoomHistoryResponse, SplitRoom, StartCallRequest, StartCallResponse, StoppedSending, SubscribePushRequest,
        SubscribePushResponse, TestPushRequest, TestPushResponse, Thread, TransferLeaderRequest, TransferLeaderResponse,
        Typing, Unfollow, Unread, UnsubscribePushRequest, UnsubscribePushResponse, UpgradeClusterRequest,
        UpgradeClusterResponse, Visibility, Welcome, WorkerBacklog, Zone, deed::Deed, least_time::Of,
        read_as_of_request::Read, retention::Of, revoke_token_request::Target
    }
}
