// This file is @generated from the .proto files.
impl Unary for v1::CreateRoomRequest {
    type Response = v1::CreateRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/CreateRoom";
}
impl Unary for v1::OpenDirectRoomRequest {
    type Response = v1::OpenDirectRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/OpenDirectRoom";
}
impl Unary for v1::BranchRoomRequest {
    type Response = v1::BranchRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/BranchRoom";
}
impl Unary for v1::GetRoomRequest {
    type Response = v1::GetRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/GetRoom";
}
impl Unary for v1::ListRoomsRequest {
    type Response = v1::ListRoomsResponse;
    const PATH: &'static str = "hansard.v1.RoomService/ListRooms";
}
impl Unary for v1::JoinRoomRequest {
    type Response = v1::JoinRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/JoinRoom";
}
impl Unary for v1::LeaveRoomRequest {
    type Response = v1::LeaveRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/LeaveRoom";
}
impl Unary for v1::InviteMemberRequest {
    type Response = v1::InviteMemberResponse;
    const PATH: &'static str = "hansard.v1.RoomService/InviteMember";
}
impl Unary for v1::RemoveMemberRequest {
    type Response = v1::RemoveMemberResponse;
    const PATH: &'static str = "hansard.v1.RoomService/RemoveMember";
}
impl Unary for v1::SetMemberRoleRequest {
    type Response = v1::SetMemberRoleResponse;
    const PATH: &'static str = "hansard.v1.RoomService/SetMemberRole";
}
impl Unary for v1::SetRoomTopicRequest {
    type Response = v1::SetRoomTopicResponse;
    const PATH: &'static str = "hansard.v1.RoomService/SetRoomTopic";
}
impl Unary for v1::ListMembersRequest {
    type Response = v1::ListMembersResponse;
    const PATH: &'static str = "hansard.v1.RoomService/ListMembers";
}
impl Unary for v1::CloseRoomRequest {
    type Response = v1::CloseRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/CloseRoom";
}
impl Unary for v1::NameRoomOwnerRequest {
    type Response = v1::NameRoomOwnerResponse;
    const PATH: &'static str = "hansard.v1.RoomService/NameRoomOwner";
}
impl Unary for v1::SetRoomNotifyRequest {
    type Response = v1::SetRoomNotifyResponse;
    const PATH: &'static str = "hansard.v1.RoomService/SetRoomNotify";
}
impl Unary for v1::OpenGroupTalkRequest {
    type Response = v1::OpenGroupTalkResponse;
    const PATH: &'static str = "hansard.v1.RoomService/OpenGroupTalk";
}
impl Unary for v1::RenameRoomRequest {
    type Response = v1::RenameRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/RenameRoom";
}
impl Unary for v1::ArchiveRoomRequest {
    type Response = v1::ArchiveRoomResponse;
    const PATH: &'static str = "hansard.v1.RoomService/ArchiveRoom";
}
impl Unary for v1::MakeRoomPrivateRequest {
    type Response = v1::MakeRoomPrivateResponse;
    const PATH: &'static str = "hansard.v1.RoomService/MakeRoomPrivate";
}
impl Unary for v1::ShareRoomHistoryRequest {
    type Response = v1::ShareRoomHistoryResponse;
    const PATH: &'static str = "hansard.v1.RoomService/ShareRoomHistory";
}
impl Unary for v1::RestrictPostingRequest {
    type Response = v1::RestrictPostingResponse;
    const PATH: &'static str = "hansard.v1.RoomService/RestrictPosting";
}
impl Unary for v1::SendMessageRequest {
    type Response = v1::SendMessageResponse;
    const PATH: &'static str = "hansard.v1.MessageService/SendMessage";
}
impl Unary for v1::EditMessageRequest {
    type Response = v1::EditMessageResponse;
    const PATH: &'static str = "hansard.v1.MessageService/EditMessage";
}
impl Unary for v1::RedactMessageRequest {
    type Response = v1::RedactMessageResponse;
    const PATH: &'static str = "hansard.v1.MessageService/RedactMessage";
}
impl Unary for v1::ReactRequest {
    type Response = v1::ReactResponse;
    const PATH: &'static str = "hansard.v1.MessageService/React";
}
impl Unary for v1::ListHistoryRequest {
    type Response = v1::ListHistoryResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListHistory";
}
impl Unary for v1::MarkReadRequest {
    type Response = v1::MarkReadResponse;
    const PATH: &'static str = "hansard.v1.MessageService/MarkRead";
}
impl Unary for v1::ListUnreadRequest {
    type Response = v1::ListUnreadResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListUnread";
}
impl Unary for v1::SyncRoomsRequest {
    type Response = v1::SyncRoomsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/SyncRooms";
}
impl Unary for v1::ListThreadRequest {
    type Response = v1::ListThreadResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListThread";
}
impl Unary for v1::PinMessageRequest {
    type Response = v1::PinMessageResponse;
    const PATH: &'static str = "hansard.v1.MessageService/PinMessage";
}
impl Unary for v1::RemoveLinkPreviewsRequest {
    type Response = v1::RemoveLinkPreviewsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/RemoveLinkPreviews";
}
impl Unary for v1::ListPinsRequest {
    type Response = v1::ListPinsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListPins";
}
impl Unary for v1::ListMentionsRequest {
    type Response = v1::ListMentionsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListMentions";
}
impl Unary for v1::SaveMessageRequest {
    type Response = v1::SaveMessageResponse;
    const PATH: &'static str = "hansard.v1.MessageService/SaveMessage";
}
impl Unary for v1::ListSavedRequest {
    type Response = v1::ListSavedResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListSaved";
}
impl Unary for v1::ReadAsOfRequest {
    type Response = v1::ReadAsOfResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ReadAsOf";
}
impl Unary for v1::CheckCommitsRequest {
    type Response = v1::CheckCommitsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/CheckCommits";
}
impl Unary for v1::ListReactionsRequest {
    type Response = v1::ListReactionsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListReactions";
}
impl Unary for v1::MarkUnreadRequest {
    type Response = v1::MarkUnreadResponse;
    const PATH: &'static str = "hansard.v1.MessageService/MarkUnread";
}
impl Unary for v1::ListInboxRequest {
    type Response = v1::ListInboxResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListInbox";
}
impl Unary for v1::MarkRepliesReadRequest {
    type Response = v1::MarkRepliesReadResponse;
    const PATH: &'static str = "hansard.v1.MessageService/MarkRepliesRead";
}
impl Unary for v1::MarkMentionReadRequest {
    type Response = v1::MarkMentionReadResponse;
    const PATH: &'static str = "hansard.v1.MessageService/MarkMentionRead";
}
impl Unary for v1::ListFilesRequest {
    type Response = v1::ListFilesResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListFiles";
}
impl Unary for v1::ScheduleMessageRequest {
    type Response = v1::ScheduleMessageResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ScheduleMessage";
}
impl Unary for v1::CancelScheduledRequest {
    type Response = v1::CancelScheduledResponse;
    const PATH: &'static str = "hansard.v1.MessageService/CancelScheduled";
}
impl Unary for v1::ListScheduledRequest {
    type Response = v1::ListScheduledResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListScheduled";
}
impl Unary for v1::SaveDraftRequest {
    type Response = v1::SaveDraftResponse;
    const PATH: &'static str = "hansard.v1.MessageService/SaveDraft";
}
impl Unary for v1::ListDraftsRequest {
    type Response = v1::ListDraftsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListDrafts";
}
impl Unary for v1::AskAcknowledgementRequest {
    type Response = v1::AskAcknowledgementResponse;
    const PATH: &'static str = "hansard.v1.MessageService/AskAcknowledgement";
}
impl Unary for v1::AcknowledgeRequest {
    type Response = v1::AcknowledgeResponse;
    const PATH: &'static str = "hansard.v1.MessageService/Acknowledge";
}
impl Unary for v1::ListAcknowledgementRequestsRequest {
    type Response = v1::ListAcknowledgementRequestsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListAcknowledgementRequests";
}
impl Unary for v1::ListAcknowledgementsRequest {
    type Response = v1::ListAcknowledgementsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListAcknowledgements";
}
impl Unary for v1::ListUnacknowledgedRequest {
    type Response = v1::ListUnacknowledgedResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListUnacknowledged";
}
impl Unary for v1::RemindUnacknowledgedRequest {
    type Response = v1::RemindUnacknowledgedResponse;
    const PATH: &'static str = "hansard.v1.MessageService/RemindUnacknowledged";
}
impl Unary for v1::FollowThreadRequest {
    type Response = v1::FollowThreadResponse;
    const PATH: &'static str = "hansard.v1.MessageService/FollowThread";
}
impl Unary for v1::ListFollowedThreadsRequest {
    type Response = v1::ListFollowedThreadsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/ListFollowedThreads";
}
impl Unary for v1::GetCallSettingsRequest {
    type Response = v1::GetCallSettingsResponse;
    const PATH: &'static str = "hansard.v1.MessageService/GetCallSettings";
}
impl Unary for v1::StartCallRequest {
    type Response = v1::StartCallResponse;
    const PATH: &'static str = "hansard.v1.MessageService/StartCall";
}
impl Unary for v1::JoinCallRequest {
    type Response = v1::JoinCallResponse;
    const PATH: &'static str = "hansard.v1.MessageService/JoinCall";
}
impl Unary for v1::GetPeopleRequest {
    type Response = v1::GetPeopleResponse;
    const PATH: &'static str = "hansard.v1.PersonService/GetPeople";
}
impl Unary for v1::ResolvePersonRequest {
    type Response = v1::ResolvePersonResponse;
    const PATH: &'static str = "hansard.v1.PersonService/ResolvePerson";
}
impl Unary for v1::ListPeopleRequest {
    type Response = v1::ListPeopleResponse;
    const PATH: &'static str = "hansard.v1.PersonService/ListPeople";
}
impl Unary for v1::FindPeopleRequest {
    type Response = v1::FindPeopleResponse;
    const PATH: &'static str = "hansard.v1.PersonService/FindPeople";
}
impl Unary for v1::SetAbsenceRequest {
    type Response = v1::SetAbsenceResponse;
    const PATH: &'static str = "hansard.v1.PersonService/SetAbsence";
}
impl Unary for v1::SetStatusRequest {
    type Response = v1::SetStatusResponse;
    const PATH: &'static str = "hansard.v1.PersonService/SetStatus";
}
impl Unary for v1::SetProfileRequest {
    type Response = v1::SetProfileResponse;
    const PATH: &'static str = "hansard.v1.PersonService/SetProfile";
}
impl Unary for v1::ListGroupsRequest {
    type Response = v1::ListGroupsResponse;
    const PATH: &'static str = "hansard.v1.PersonService/ListGroups";
}
impl Unary for v1::ListGroupMembersRequest {
    type Response = v1::ListGroupMembersResponse;
    const PATH: &'static str = "hansard.v1.PersonService/ListGroupMembers";
}
impl Unary for v1::ListDirectoryRequest {
    type Response = v1::ListDirectoryResponse;
    const PATH: &'static str = "hansard.v1.PersonService/ListDirectory";
}
impl Unary for v1::SetFaceRequest {
    type Response = v1::SetFaceResponse;
    const PATH: &'static str = "hansard.v1.PersonService/SetFace";
}
impl Unary for v1::RemoveFaceRequest {
    type Response = v1::RemoveFaceResponse;
    const PATH: &'static str = "hansard.v1.PersonService/RemoveFace";
}
impl Unary for v1::GetPicturesRequest {
    type Response = v1::GetPicturesResponse;
    const PATH: &'static str = "hansard.v1.PersonService/GetPictures";
}
impl Unary for v1::CreateCustomGroupRequest {
    type Response = v1::CreateCustomGroupResponse;
    const PATH: &'static str = "hansard.v1.PersonService/CreateCustomGroup";
}
impl Unary for v1::RenameCustomGroupRequest {
    type Response = v1::RenameCustomGroupResponse;
    const PATH: &'static str = "hansard.v1.PersonService/RenameCustomGroup";
}
impl Unary for v1::ChangeCustomGroupMembersRequest {
    type Response = v1::ChangeCustomGroupMembersResponse;
    const PATH: &'static str = "hansard.v1.PersonService/ChangeCustomGroupMembers";
}
impl Unary for v1::EndCustomGroupRequest {
    type Response = v1::EndCustomGroupResponse;
    const PATH: &'static str = "hansard.v1.PersonService/EndCustomGroup";
}
impl Unary for v1::ListCustomGroupsRequest {
    type Response = v1::ListCustomGroupsResponse;
    const PATH: &'static str = "hansard.v1.PersonService/ListCustomGroups";
}
impl Unary for v1::AddEmojiRequest {
    type Response = v1::AddEmojiResponse;
    const PATH: &'static str = "hansard.v1.PersonService/AddEmoji";
}
impl Unary for v1::RemoveEmojiRequest {
    type Response = v1::RemoveEmojiResponse;
    const PATH: &'static str = "hansard.v1.PersonService/RemoveEmoji";
}
impl Unary for v1::ListEmojiRequest {
    type Response = v1::ListEmojiResponse;
    const PATH: &'static str = "hansard.v1.PersonService/ListEmoji";
}
impl Unary for v1::RequestImportRequest {
    type Response = v1::RequestImportResponse;
    const PATH: &'static str = "hansard.v1.ImportService/RequestImport";
}
impl Unary for v1::ListImportsRequest {
    type Response = v1::ListImportsResponse;
    const PATH: &'static str = "hansard.v1.ImportService/ListImports";
}
impl Unary for v1::ImportUsersRequest {
    type Response = v1::ImportUsersResponse;
    const PATH: &'static str = "hansard.v1.ImportService/ImportUsers";
}
impl Unary for v1::ImportRoomRequest {
    type Response = v1::ImportRoomResponse;
    const PATH: &'static str = "hansard.v1.ImportService/ImportRoom";
}
impl Unary for v1::ImportItemsRequest {
    type Response = v1::ImportItemsResponse;
    const PATH: &'static str = "hansard.v1.ImportService/ImportItems";
}
impl Unary for v1::EndImportRequest {
    type Response = v1::EndImportResponse;
    const PATH: &'static str = "hansard.v1.ImportService/EndImport";
}
impl Unary for v1::GetAccountRequest {
    type Response = v1::GetAccountResponse;
    const PATH: &'static str = "hansard.v1.AccountService/GetAccount";
}
impl Unary for v1::SetSettingsRequest {
    type Response = v1::SetSettingsResponse;
    const PATH: &'static str = "hansard.v1.AccountService/SetSettings";
}
impl Unary for v1::SetDigestRequest {
    type Response = v1::SetDigestResponse;
    const PATH: &'static str = "hansard.v1.AccountService/SetDigest";
}
impl Unary for v1::ListCredentialsRequest {
    type Response = v1::ListCredentialsResponse;
    const PATH: &'static str = "hansard.v1.AccountService/ListCredentials";
}
impl Unary for v1::CreateTokenRequest {
    type Response = v1::CreateTokenResponse;
    const PATH: &'static str = "hansard.v1.AccountService/CreateToken";
}
impl Unary for v1::EndCredentialRequest {
    type Response = v1::EndCredentialResponse;
    const PATH: &'static str = "hansard.v1.AccountService/EndCredential";
}
impl Unary for v1::CreateBotRequest {
    type Response = v1::CreateBotResponse;
    const PATH: &'static str = "hansard.v1.AccountService/CreateBot";
}
impl Unary for v1::SetBotOwnerRequest {
    type Response = v1::SetBotOwnerResponse;
    const PATH: &'static str = "hansard.v1.AccountService/SetBotOwner";
}
impl Unary for v1::CreateInvitationRequest {
    type Response = v1::CreateInvitationResponse;
    const PATH: &'static str = "hansard.v1.AccountService/CreateInvitation";
}
impl Unary for v1::SetPersonActiveRequest {
    type Response = v1::SetPersonActiveResponse;
    const PATH: &'static str = "hansard.v1.AccountService/SetPersonActive";
}
impl Unary for v1::SetPersonZoneRequest {
    type Response = v1::SetPersonZoneResponse;
    const PATH: &'static str = "hansard.v1.AccountService/SetPersonZone";
}
impl Unary for v1::AskActRequest {
    type Response = v1::AskActResponse;
    const PATH: &'static str = "hansard.v1.AccountService/AskAct";
}
impl Unary for v1::ConfirmActRequest {
    type Response = v1::ConfirmActResponse;
    const PATH: &'static str = "hansard.v1.AccountService/ConfirmAct";
}
impl Unary for v1::RefuseActRequest {
    type Response = v1::RefuseActResponse;
    const PATH: &'static str = "hansard.v1.AccountService/RefuseAct";
}
impl Unary for v1::ListActsRequest {
    type Response = v1::ListActsResponse;
    const PATH: &'static str = "hansard.v1.AccountService/ListActs";
}
impl Unary for v1::ListPushSubscriptionsRequest {
    type Response = v1::ListPushSubscriptionsResponse;
    const PATH: &'static str = "hansard.v1.AccountService/ListPushSubscriptions";
}
impl Unary for v1::SubscribePushRequest {
    type Response = v1::SubscribePushResponse;
    const PATH: &'static str = "hansard.v1.AccountService/SubscribePush";
}
impl Unary for v1::UnsubscribePushRequest {
    type Response = v1::UnsubscribePushResponse;
    const PATH: &'static str = "hansard.v1.AccountService/UnsubscribePush";
}
impl Unary for v1::TestPushRequest {
    type Response = v1::TestPushResponse;
    const PATH: &'static str = "hansard.v1.AccountService/TestPush";
}
impl Unary for v1::ListNotificationsRequest {
    type Response = v1::ListNotificationsResponse;
    const PATH: &'static str = "hansard.v1.AccountService/ListNotifications";
}
impl Unary for v1::GetQuietTimesRequest {
    type Response = v1::GetQuietTimesResponse;
    const PATH: &'static str = "hansard.v1.AccountService/GetQuietTimes";
}
impl Unary for v1::SearchMessagesRequest {
    type Response = v1::SearchMessagesResponse;
    const PATH: &'static str = "hansard.v1.SearchService/SearchMessages";
}
impl Unary for v1::SaveCaseRequest {
    type Response = v1::SaveCaseResponse;
    const PATH: &'static str = "hansard.v1.AuditService/SaveCase";
}
impl Unary for v1::ListCasesRequest {
    type Response = v1::ListCasesResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListCases";
}
impl Unary for v1::AskScopeRequest {
    type Response = v1::AskScopeResponse;
    const PATH: &'static str = "hansard.v1.AuditService/AskScope";
}
impl Unary for v1::EndScopeRequest {
    type Response = v1::EndScopeResponse;
    const PATH: &'static str = "hansard.v1.AuditService/EndScope";
}
impl Unary for v1::ListScopesRequest {
    type Response = v1::ListScopesResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListScopes";
}
impl Unary for v1::ListScopedRoomsRequest {
    type Response = v1::ListScopedRoomsResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListScopedRooms";
}
impl Unary for v1::ListTalkRequest {
    type Response = v1::ListTalkResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListTalk";
}
impl Unary for v1::ListVersionsRequest {
    type Response = v1::ListVersionsResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListVersions";
}
impl Unary for v1::AuditAcknowledgementsRequest {
    type Response = v1::AuditAcknowledgementsResponse;
    const PATH: &'static str = "hansard.v1.AuditService/AuditAcknowledgements";
}
impl Unary for v1::ListDeedsRequest {
    type Response = v1::ListDeedsResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListDeeds";
}
impl Unary for v1::PlaceHoldRequest {
    type Response = v1::PlaceHoldResponse;
    const PATH: &'static str = "hansard.v1.AuditService/PlaceHold";
}
impl Unary for v1::LiftHoldRequest {
    type Response = v1::LiftHoldResponse;
    const PATH: &'static str = "hansard.v1.AuditService/LiftHold";
}
impl Unary for v1::ListHoldsRequest {
    type Response = v1::ListHoldsResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListHolds";
}
impl Unary for v1::SetRetentionRequest {
    type Response = v1::SetRetentionResponse;
    const PATH: &'static str = "hansard.v1.AuditService/SetRetention";
}
impl Unary for v1::SetLeastTimeRequest {
    type Response = v1::SetLeastTimeResponse;
    const PATH: &'static str = "hansard.v1.AuditService/SetLeastTime";
}
impl Unary for v1::ListRetentionRequest {
    type Response = v1::ListRetentionResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListRetention";
}
impl Unary for v1::EraseMessagesRequest {
    type Response = v1::EraseMessagesResponse;
    const PATH: &'static str = "hansard.v1.AuditService/EraseMessages";
}
impl Unary for v1::ErasePersonRequest {
    type Response = v1::ErasePersonResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ErasePerson";
}
impl Unary for v1::ListQuarantineRequest {
    type Response = v1::ListQuarantineResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListQuarantine";
}
impl Unary for v1::ListCutsRequest {
    type Response = v1::ListCutsResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListCuts";
}
impl Unary for v1::ReleaseFileRequest {
    type Response = v1::ReleaseFileResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ReleaseFile";
}
impl Unary for v1::PublishNoticeRequest {
    type Response = v1::PublishNoticeResponse;
    const PATH: &'static str = "hansard.v1.AuditService/PublishNotice";
}
impl Unary for v1::GetNoticeRequest {
    type Response = v1::GetNoticeResponse;
    const PATH: &'static str = "hansard.v1.AuditService/GetNotice";
}
impl Unary for v1::AcceptNoticeRequest {
    type Response = v1::AcceptNoticeResponse;
    const PATH: &'static str = "hansard.v1.AuditService/AcceptNotice";
}
impl Unary for v1::ListAcceptancesRequest {
    type Response = v1::ListAcceptancesResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListAcceptances";
}
impl Unary for v1::SearchRecordRequest {
    type Response = v1::SearchRecordResponse;
    const PATH: &'static str = "hansard.v1.AuditService/SearchRecord";
}
impl Unary for v1::SaveCollectionRequest {
    type Response = v1::SaveCollectionResponse;
    const PATH: &'static str = "hansard.v1.AuditService/SaveCollection";
}
impl Unary for v1::ListCollectionsRequest {
    type Response = v1::ListCollectionsResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListCollections";
}
impl Unary for v1::CollectMessagesRequest {
    type Response = v1::CollectMessagesResponse;
    const PATH: &'static str = "hansard.v1.AuditService/CollectMessages";
}
impl Unary for v1::ListCollectedRequest {
    type Response = v1::ListCollectedResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListCollected";
}
impl Unary for v1::ExportMessagesRequest {
    type Response = v1::ExportMessagesResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ExportMessages";
}
impl Unary for v1::ListRecordHashesRequest {
    type Response = v1::ListRecordHashesResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListRecordHashes";
}
impl Unary for v1::ListSignersRequest {
    type Response = v1::ListSignersResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListSigners";
}
impl Unary for v1::ListNamesRequest {
    type Response = v1::ListNamesResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListNames";
}
impl Unary for v1::ListReviewsRequest {
    type Response = v1::ListReviewsResponse;
    const PATH: &'static str = "hansard.v1.AuditService/ListReviews";
}
impl Unary for v1::DecideReviewRequest {
    type Response = v1::DecideReviewResponse;
    const PATH: &'static str = "hansard.v1.AuditService/DecideReview";
}
impl Unary for v1::GetPolicyRequest {
    type Response = v1::GetPolicyResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/GetPolicy";
}
impl Unary for v1::ProposePolicyRequest {
    type Response = v1::ProposePolicyResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/ProposePolicy";
}
impl Unary for v1::CheckPolicyRequest {
    type Response = v1::CheckPolicyResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/CheckPolicy";
}
impl Unary for v1::RehearsePolicyRequest {
    type Response = v1::RehearsePolicyResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/RehearsePolicy";
}
impl Unary for v1::ExplainPolicyRequest {
    type Response = v1::ExplainPolicyResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/ExplainPolicy";
}
impl Unary for v1::AskContactRequest {
    type Response = v1::AskContactResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/AskContact";
}
impl Unary for v1::ListContactsRequest {
    type Response = v1::ListContactsResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/ListContacts";
}
impl Unary for v1::AllowContactRequest {
    type Response = v1::AllowContactResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/AllowContact";
}
impl Unary for v1::RefuseContactRequest {
    type Response = v1::RefuseContactResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/RefuseContact";
}
impl Unary for v1::EndContactRequest {
    type Response = v1::EndContactResponse;
    const PATH: &'static str = "hansard.v1.PolicyService/EndContact";
}
impl Unary for v1::GetClusterStatusRequest {
    type Response = v1::GetClusterStatusResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/GetClusterStatus";
}
impl Unary for v1::JoinNodeRequest {
    type Response = v1::JoinNodeResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/JoinNode";
}
impl Unary for v1::DecommissionNodeRequest {
    type Response = v1::DecommissionNodeResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/DecommissionNode";
}
impl Unary for v1::TransferLeaderRequest {
    type Response = v1::TransferLeaderResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/TransferLeader";
}
impl Unary for v1::MoveReplicaRequest {
    type Response = v1::MoveReplicaResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/MoveReplica";
}
impl Unary for v1::RebalanceShardRequest {
    type Response = v1::RebalanceShardResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/RebalanceShard";
}
impl Unary for v1::AddShardsRequest {
    type Response = v1::AddShardsResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/AddShards";
}
impl Unary for v1::SetShardWeightRequest {
    type Response = v1::SetShardWeightResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/SetShardWeight";
}
impl Unary for v1::CancelShardsRequest {
    type Response = v1::CancelShardsResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/CancelShards";
}
impl Unary for v1::SetShardRequest {
    type Response = v1::SetShardResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/SetShard";
}
impl Unary for v1::RemoveOfficeRequest {
    type Response = v1::RemoveOfficeResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/RemoveOffice";
}
impl Unary for v1::PreviewLayoutRequest {
    type Response = v1::PreviewLayoutResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/PreviewLayout";
}
impl Unary for v1::SetOfficeRequest {
    type Response = v1::SetOfficeResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/SetOffice";
}
impl Unary for v1::UpgradeClusterRequest {
    type Response = v1::UpgradeClusterResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/UpgradeCluster";
}
impl Unary for v1::RevokeTokenRequest {
    type Response = v1::RevokeTokenResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/RevokeToken";
}
impl Unary for v1::RescueOfficeRequest {
    type Response = v1::RescueOfficeResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/RescueOffice";
}
impl Unary for v1::DeclareShardLostRequest {
    type Response = v1::DeclareShardLostResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/DeclareShardLost";
}
impl Unary for v1::ListUnreachedOfficesRequest {
    type Response = v1::ListUnreachedOfficesResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/ListUnreachedOffices";
}
impl Unary for v1::MeasureClusterRequest {
    type Response = v1::MeasureClusterResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/MeasureCluster";
}
impl Unary for v1::GetCheckpointsRequest {
    type Response = v1::GetCheckpointsResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/GetCheckpoints";
}
impl Unary for v1::MeasureFilesRequest {
    type Response = v1::MeasureFilesResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/MeasureFiles";
}
impl Unary for v1::GetBacklogRequest {
    type Response = v1::GetBacklogResponse;
    const PATH: &'static str = "hansard.v1.ClusterService/GetBacklog";
}
impl Unary for v1::CutPersonRequest {
    type Response = v1::CutPersonResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/CutPerson";
}
impl Unary for v1::ReadmitPersonRequest {
    type Response = v1::ReadmitPersonResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/ReadmitPerson";
}
impl Unary for v1::ListSentRequest {
    type Response = v1::ListSentResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/ListSent";
}
impl Unary for v1::RedactSentRequest {
    type Response = v1::RedactSentResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/RedactSent";
}
impl Unary for v1::ListStoppedRequest {
    type Response = v1::ListStoppedResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/ListStopped";
}
impl Unary for v1::ReleaseSendingRequest {
    type Response = v1::ReleaseSendingResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/ReleaseSending";
}
impl Unary for v1::SetReachRequest {
    type Response = v1::SetReachResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/SetReach";
}
impl Unary for v1::ListBusiestRequest {
    type Response = v1::ListBusiestResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/ListBusiest";
}
impl Unary for v1::SetAccountEndRequest {
    type Response = v1::SetAccountEndResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/SetAccountEnd";
}
impl Unary for v1::InviteGuestRequest {
    type Response = v1::InviteGuestResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/InviteGuest";
}
impl Unary for v1::OffboardPersonRequest {
    type Response = v1::OffboardPersonResponse;
    const PATH: &'static str = "hansard.v1.OperatorService/OffboardPerson";
}
impl Unary for v1::CreateHookRequest {
    type Response = v1::CreateHookResponse;
    const PATH: &'static str = "hansard.v1.HookService/CreateHook";
}
impl Unary for v1::ListHooksRequest {
    type Response = v1::ListHooksResponse;
    const PATH: &'static str = "hansard.v1.HookService/ListHooks";
}
impl Unary for v1::RotateHookRequest {
    type Response = v1::RotateHookResponse;
    const PATH: &'static str = "hansard.v1.HookService/RotateHook";
}
impl Unary for v1::ResumeHookRequest {
    type Response = v1::ResumeHookResponse;
    const PATH: &'static str = "hansard.v1.HookService/ResumeHook";
}
impl Unary for v1::RevokeHookRequest {
    type Response = v1::RevokeHookResponse;
    const PATH: &'static str = "hansard.v1.HookService/RevokeHook";
}
