//! prost chooses a type's traits from its fields, so a new field can break programs that use the SDK. These lists hold
//! the types that had each trait in any release up to 0.5.0. Extend them at each release.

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
        AcceptNoticeResponse, ActState, AddEmojiResponse, AddShardsResponse, AllowContactResponse,
        AllowRoomAccessResponse, AskContactResponse, AskRoomAccessResponse, AskState, Availability, BelieveTime,
        CancelShardsResponse, ChangeCustomGroupMembersResponse, CommitState, ContentState, CredentialKind,
        DecommissionNodeResponse, DigestSettings, DoubtedTime, EndContactResponse, EndCredentialResponse,
        EndCustomGroupResponse, EndScopeResponse, FailedLink, FileState, FollowThreadResponse, GapReason,
        GetAccountRequest, GetBacklogRequest, GetCallSettingsRequest, GetClusterStatusRequest, GetNoticeRequest,
        GetPolicyRequest, HomeForm, HookFailure, HookFailureCode, HookKind, HookState, ImportItemKind, ImportState,
        JoinNodeResponse, ListBusiestRequest, ListPushSubscriptionsRequest, ListUnreachedOfficesRequest, LossCost,
        MarkMentionReadResponse, MarkReadResponse, MarkRepliesReadResponse, MarkUnreadResponse, MeasureClusterRequest,
        MeasureFilesRequest, MeasureFilesResponse, Meeting, MoveReplicaResponse, NodeState, OffboardingKind,
        OfficeAlone, OwnState, Ping, Pong, PutUpBook, RebalanceShardResponse, RecordSubtree, RefuseContactResponse,
        ReleaseFileResponse, ReleaseSendingResponse, RemindUnacknowledgedResponse, RemoveEmojiResponse,
        RenameCustomGroupResponse, Replica, ResumeHookResponse, ReviewBacklog, ReviewDecision, ReviewReason,
        RevokeHookResponse, Role, RoomFilter, RoomNotify, RotateHookResponse, SaveMessageResponse, ScopeState,
        SearchOrder, SendGuestInvitationResponse, SetDigestResponse, SetPresence, SetReachResponse,
        SetRoomNotifyResponse, SetSettingsResponse, SetShardWeightResponse, ShardArchive, TestPushResponse,
        TransferLeaderResponse, UnsubscribePushResponse, UpgradeClusterResponse, Visibility, Zone
    }
}

// `restore_eq_and_hash` in src/generated.rs gives these traits back to a type that loses them.
#[test]
fn released_types_keep_eq_and_hash() {
    check! {
        is_hashable:
        Absence, AcceptNoticeRequest, AcceptNoticeResponse, Acceptance, Ack, AcknowledgeRequest, AcknowledgeResponse,
        Acknowledgement, Act, ActState, AddEmojiRequest, AddEmojiResponse, AddShardsRequest, AddShardsResponse,
        AllowContactRequest, AllowContactResponse, AllowRoomAccessRequest, AllowRoomAccessResponse, ArchiveRoomRequest,
        ArchiveRoomResponse, AskAcknowledgementRequest, AskAcknowledgementResponse, AskActRequest, AskActResponse,
        AskContactRequest, AskContactResponse, AskRoomAccessRequest, AskRoomAccessResponse, AskScopeRequest,
        AskScopeResponse, AskState, AuditAcknowledgementsRequest, AuditScope, Availability, BelieveTime, BlockedHook,
        BranchRoomRequest, BranchRoomResponse, BusyPerson, BusyRoom, Call, CancelScheduledRequest,
        CancelScheduledResponse, CancelShardsRequest, CancelShardsResponse, Case, ChangeCustomGroupMembersRequest,
        ChangeCustomGroupMembersResponse, CheckCommitsRequest, CheckCommitsResponse, CheckPolicyRequest,
        CloseRoomRequest, CloseRoomResponse, CollectMessagesResponse, Collection, Commit, CommitState,
        ConfirmActRequest, ConfirmActResponse, Contact, ContactAsk, ContentRuleNote, ContentState, CreateBotRequest,
        CreateBotResponse, CreateCustomGroupRequest, CreateCustomGroupResponse, CreateGuestRequest, CreateGuestResponse,
        CreateHookRequest, CreateHookResponse, CreateInvitationRequest, CreateInvitationResponse, CreateRoomRequest,
        CreateRoomResponse, CreateTokenRequest, CreateTokenResponse, Credential, CredentialKind, Cursor, CustomEmoji,
        CustomGroup, Cut, CutOffice, CutPersonRequest, CutPersonResponse, DecideReviewRequest, DecideReviewResponse,
        DeclareShardLostRequest, DeclareShardLostResponse, DecommissionNodeRequest, DecommissionNodeResponse, Deed,
        DigestSettings, DoubtedTime, EditMessageRequest, EditMessageResponse, EndContactRequest, EndContactResponse,
        EndCredentialRequest, EndCredentialResponse, EndCustomGroupRequest, EndCustomGroupResponse, EndScopeRequest,
        EndScopeResponse, EndingRule, EraseMessagesRequest, EraseMessagesResponse, ErasePersonRequest,
        ErasePersonResponse, Event, ExplainPolicyRequest, Extent, FailedLink, File, FileState, FileVerdict,
        FindPeopleRequest, Follow, FollowThreadRequest, FollowThreadResponse, Followed, FormingShard, Gap, GapReason,
        GetAccountRequest, GetAccountResponse, GetBacklogRequest, GetCallSettingsRequest, GetCallSettingsResponse,
        GetClusterStatusRequest, GetNoticeRequest, GetNoticeResponse, GetPeopleRequest, GetPicturesRequest,
        GetPolicyRequest, GetPolicyResponse, GetQuietTimesRequest, GetQuietTimesResponse, GetRoomGroupRequest,
        GetRoomGroupResponse, GetRoomRequest, GetRoomResponse, GetUserMatchesRequest, Group, Guest, Hold, HomeForm,
        Hook, HookFailure, HookFailureCode, HookKind, HookState, ImportCount, ImportItem, ImportItemKind,
        ImportManifest, ImportRefusal, ImportState, ImportUsersResponse, Imported, ImportedAuthor, ImportedMember,
        ImportedMessage, ImportedRoomMember, ImportedTopic, ImportedUser, InviteByEmailRequest, InviteByEmailResponse,
        InviteGuestRequest, InviteGuestResponse, InviteMemberRequest, InviteMemberResponse, JoinCallRequest,
        JoinCallResponse, JoinNodeRequest, JoinNodeResponse, JoinRoomRequest, JoinRoomResponse, KeepAtLeast, KeepLess,
        KnownCheckpoint, LaterReader, LeastTime, LeaveRoomRequest, LeaveRoomResponse, LeftOut, LiftHoldRequest,
        LiftHoldResponse, LinkPreview, ListAcceptancesRequest, ListAcknowledgementRequestsRequest,
        ListAcknowledgementsRequest, ListActsRequest, ListAuthoredRequest, ListBusiestRequest, ListCasesRequest,
        ListCollectedRequest, ListCollectionsRequest, ListContactsRequest, ListCredentialsRequest,
        ListCustomGroupsRequest, ListCutsRequest, ListDeedsRequest, ListDirectoryRequest, ListDraftsRequest,
        ListEmojiRequest, ListFilesRequest, ListFollowedThreadsRequest, ListGroupMembersRequest, ListGroupsRequest,
        ListGuestsRequest, ListHistoryRequest, ListHoldsRequest, ListHooksRequest, ListImportedMessagesRequest,
        ListImportsRequest, ListInboxRequest, ListMembersRequest, ListMentionsRequest, ListNamesRequest,
        ListNotificationsRequest, ListPeopleRequest, ListPinsRequest, ListPushSubscriptionsRequest,
        ListQuarantineRequest, ListReactionsRequest, ListRecordHashesResponse, ListRetentionRequest, ListReviewsRequest,
        ListRoomsRequest, ListSavedRequest, ListScheduledRequest, ListScopedRoomsRequest, ListScopesRequest,
        ListSentRequest, ListSignersRequest, ListSignersResponse, ListStoppedRequest, ListTalkRequest,
        ListThreadRequest, ListUnacknowledgedRequest, ListUnreachedOfficesRequest, ListUnreadRequest,
        ListVersionsRequest, Look, LossCost, LostShard, MakeRoomPrivateRequest, MakeRoomPrivateResponse,
        MarkMentionReadRequest, MarkMentionReadResponse, MarkReadRequest, MarkReadResponse, MarkRepliesReadRequest,
        MarkRepliesReadResponse, MarkUnreadRequest, MarkUnreadResponse, MatchUsersResponse, MatchedUser,
        MeasureClusterRequest, MeasureFilesRequest, MeasureFilesResponse, Meeting, Member, MessagePlace,
        MoveReplicaRequest, MoveReplicaResponse, NameChange, NameRoomOwnerRequest, NameRoomOwnerResponse, Node,
        NodeChanges, NodeState, Notice, OffboardPersonRequest, OffboardingItem, OffboardingKind, Office, OfficeAlone,
        OpenDirectRoomRequest, OpenDirectRoomResponse, OpenGroupTalkRequest, OwnChange, OwnState, Participant, Person,
        PersonReactions, PersonStatus, Picture, PinMessageRequest, PinMessageResponse, Ping, PlaceHoldRequest,
        PlaceHoldResponse, Pong, Presence, PreviewLayoutRequest, ProposePolicyRequest, ProposePolicyResponse,
        PublishNoticeRequest, PublishNoticeResponse, PushSubscription, PushTestResult, PutUpBook, QuarantinedFile,
        ReactRequest, ReactResponse, ReactionCount, ReadAsOfRequest, ReadMark, ReadmitPersonRequest,
        ReadmitPersonResponse, RebalanceShardRequest, RebalanceShardResponse, RecordCheckpoint, RecordDeed,
        RecordSubtree, RedactMessageRequest, RedactMessageResponse, RedactSentRequest, RefuseActRequest,
        RefuseActResponse, RefuseContactRequest, RefuseContactResponse, RehearsePolicyRequest, RehearsedRoom,
        RehearsedRule, ReleaseFileRequest, ReleaseFileResponse, ReleaseSendingRequest, ReleaseSendingResponse,
        RemindUnacknowledgedRequest, RemindUnacknowledgedResponse, RemoveEmojiRequest, RemoveEmojiResponse,
        RemoveFaceRequest, RemoveFaceResponse, RemoveLinkPreviewsRequest, RemoveLinkPreviewsResponse,
        RemoveMemberRequest, RemoveMemberResponse, RemoveOfficeRequest, RemoveOfficeResponse, RenameCustomGroupRequest,
        RenameCustomGroupResponse, RenameRoomRequest, RenameRoomResponse, Replica, RequestImportRequest,
        RequestWithdrawalRequest, RequestWithdrawalResponse, Rescue, RescueOfficeRequest, RescueOfficeResponse,
        RescueStatus, ResolvePersonRequest, ResolvePersonResponse, RestrictPostingRequest, RestrictPostingResponse,
        ResumeHookRequest, ResumeHookResponse, Retention, ReviewBacklog, ReviewDecision, ReviewReason,
        RevokeHookRequest, RevokeHookResponse, RevokeTokenRequest, RevokeTokenResponse, RevokedToken, Role, Room,
        RoomFilter, RoomNotify, RotateHookRequest, RotateHookResponse, RouterAddress, SaveCaseRequest, SaveCaseResponse,
        SaveCollectionRequest, SaveCollectionResponse, SaveDraftRequest, SaveDraftResponse, SaveMessageRequest,
        SaveMessageResponse, SavedDraft, ScheduleMessageRequest, ScheduleMessageResponse, ScopeState, ScopedRoom,
        SearchMessagesRequest, SearchOrder, SearchPiece, SearchRecordRequest, Send, SendGuestInvitationRequest,
        SendGuestInvitationResponse, SendMessageRequest, SendMessageResponse, SentInRoom, SetAbsenceRequest,
        SetAbsenceResponse, SetAccountEndRequest, SetAccountEndResponse, SetBotOwnerRequest, SetBotOwnerResponse,
        SetDigestRequest, SetDigestResponse, SetFaceRequest, SetFaceResponse, SetGuestEndRequest, SetGuestEndResponse,
        SetLeastTimeRequest, SetLeastTimeResponse, SetMemberRoleRequest, SetMemberRoleResponse, SetOfficeRequest,
        SetOfficeResponse, SetOfficer, SetOperator, SetPersonActiveRequest, SetPersonActiveResponse,
        SetPersonZoneRequest, SetPersonZoneResponse, SetPresence, SetProfileRequest, SetProfileResponse,
        SetReachRequest, SetReachResponse, SetReadMark, SetRetentionRequest, SetRetentionResponse, SetRoomGroupRequest,
        SetRoomGroupResponse, SetRoomNotifyRequest, SetRoomNotifyResponse, SetRoomTopicRequest, SetRoomTopicResponse,
        SetSettingsRequest, SetSettingsResponse, SetShardRequest, SetShardResponse, SetShardWeightRequest,
        SetShardWeightResponse, SetStatusRequest, SetStatusResponse, SetTyping, Shard, ShardArchive, ShardChange,
        ShardMeasures, ShardSurvival, ShareRoomHistoryRequest, ShareRoomHistoryResponse, SplitRoom, StartCallRequest,
        StartCallResponse, StoppedSending, SubscribePushRequest, SubscribePushResponse, SyncRoomsRequest, SyncedRoom,
        TestPushRequest, TestPushResponse, Thread, TransferLeaderRequest, TransferLeaderResponse, Typing, Unfollow,
        UnreachedOffice, Unread, UnsubscribePushRequest, UnsubscribePushResponse, UpgradeClusterRequest,
        UpgradeClusterResponse, UserMatch, Visibility, Welcome, WithdrawImportRequest, WithdrawImportResponse,
        WorkerBacklog, Zone, deed::Deed, least_time::Of, preview_layout_request::Change, read_as_of_request::Read,
        retention::Of, revoke_token_request::Target, shard_change::Change
    }
}
