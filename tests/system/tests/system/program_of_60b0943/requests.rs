//! Builds every request of the SDK of release 60b0943, with all its fields. Never change these expressions. If a
//! request has gained a field since, `client/src/v1.rs` keeps its original form.

use hansard_client::v1;

fn d<T: Default>() -> T {
    T::default()
}

#[rustfmt::skip]
#[test]
fn old_request_literals_still_compile() {
    let _ = v1::Absence { availability: d(), until: d(), note: d(), answer: d(), from: d() };
    let _ = v1::AcceptNoticeRequest { request_id: d(), version: d() };
    let _ = v1::AllowContactRequest { request_id: d(), person: d(), other: d(), until: d(), ask: d() };
    let _ = v1::AskActRequest { request_id: d(), what: d() };
    let _ = v1::AskContactRequest { request_id: d(), name: d(), reason: d() };
    let _ = v1::AskScopeRequest { request_id: d(), case: d(), auditor: d(), extent: d(), ends: d(), exports_direct: d() };
    let _ = v1::CheckPolicyRequest { text: d(), page_token: d() };
    let _ = v1::CloseRoomRequest { request_id: d(), room: d(), reason: d() };
    let _ = v1::CollectMessagesRequest { request_id: d(), look: d(), collection: d(), messages: d(), note: d(), tags: d(), remove: d() };
    let _ = v1::ConfirmActRequest { request_id: d(), id: d() };
    let _ = v1::ConnectRequest { frame: d() };
    let _ = v1::CreateBotRequest { request_id: d(), name: d() };
    let _ = v1::CreateInvitationRequest { request_id: d(), secret_hash: d(), name: d(), email: d(), operator: d(), expires: d(), person: d(), zone: d() };
    let _ = v1::CreateRoomRequest { request_id: d(), name: d(), topic: d(), visibility: d() };
    let _ = v1::CreateTokenRequest { request_id: d(), secret_hash: d(), label: d(), expires: d(), scopes: d(), person: d() };
    let _ = v1::CutPersonRequest { request_id: d(), person: d(), reason: d() };
    let _ = v1::DecideReviewRequest { request_id: d(), case: d(), id: d(), decision: d(), note: d() };
    let _ = v1::DecommissionNodeRequest { request_id: d(), node: d() };
    let _ = v1::Deed { deed: d() };
    let _ = v1::DigestSettings { off: d(), after_hours: d(), quiet_from: d(), quiet_until: d() };
    let _ = v1::EditMessageRequest { request_id: d(), room: d(), target_seq: d(), text: d() };
    let _ = v1::EndContactRequest { request_id: d(), person: d(), other: d() };
    let _ = v1::EndCredentialRequest { request_id: d(), id: d() };
    let _ = v1::EndScopeRequest { request_id: d(), id: d() };
    let _ = v1::EraseMessagesRequest { request_id: d(), room: d(), seqs: d(), person: d(), ground: d(), case: d(), after_seq: d() };
    let _ = v1::ExplainPolicyRequest { person: d(), other: d(), at: d() };
    let _ = v1::ExportMessagesRequest { look: d(), collection: d(), messages: d(), page_token: d() };
    let _ = v1::Extent { people: d(), groups: d(), rooms: d(), from: d(), until: d(), words: d() };
    let _ = v1::FindPeopleRequest { query: d(), page_size: d(), page_token: d() };
    let _ = v1::GetAccountRequest {};
    let _ = v1::GetCheckpointsRequest { known: d() };
    let _ = v1::GetClusterStatusRequest {};
    let _ = v1::GetNoticeRequest {};
    let _ = v1::GetPeopleRequest { ids: d() };
    let _ = v1::GetPolicyRequest { version: d() };
    let _ = v1::GetRoomRequest { room: d() };
    let _ = v1::InviteMemberRequest { request_id: d(), room: d(), person: d(), role: d() };
    let _ = v1::JoinNodeRequest { request_id: d(), node: d() };
    let _ = v1::JoinRoomRequest { request_id: d(), room: d() };
    let _ = v1::KnownCheckpoint { shard: d(), size: d() };
    let _ = v1::LeaveRoomRequest { request_id: d(), room: d() };
    let _ = v1::LiftHoldRequest { request_id: d(), id: d() };
    let _ = v1::ListAcceptancesRequest { page_size: d(), page_token: d() };
    let _ = v1::ListActsRequest { only_open: d(), page_size: d(), page_token: d() };
    let _ = v1::ListCasesRequest { page_size: d(), page_token: d() };
    let _ = v1::ListCollectedRequest { look: d(), collection: d(), page_size: d(), page_token: d() };
    let _ = v1::ListCollectionsRequest { case: d(), page_size: d(), page_token: d() };
    let _ = v1::ListContactsRequest { all: d(), page_token: d() };
    let _ = v1::ListCredentialsRequest { person: d() };
    let _ = v1::ListDeedsRequest { case: d(), person: d(), kind: d(), page_size: d(), page_token: d() };
    let _ = v1::ListGroupMembersRequest { group: d(), page_size: d(), page_token: d() };
    let _ = v1::ListGroupsRequest { page_size: d(), page_token: d(), query: d() };
    let _ = v1::ListHistoryRequest { room: d(), after_seq: d(), before_seq: d(), page_size: d(), max_staleness: d() };
    let _ = v1::ListHoldsRequest { lifted: d(), page_size: d(), page_token: d() };
    let _ = v1::ListMembersRequest { room: d(), page_size: d(), page_token: d() };
    let _ = v1::ListMentionsRequest { page_size: d(), page_token: d() };
    let _ = v1::ListPeopleRequest { page_size: d(), page_token: d() };
    let _ = v1::ListPinsRequest { room: d() };
    let _ = v1::ListQuarantineRequest { page_size: d(), page_token: d() };
    let _ = v1::ListRecordHashesRequest { shard: d(), subtrees: d() };
    let _ = v1::ListRetentionRequest { page_size: d(), page_token: d() };
    let _ = v1::ListReviewsRequest { look: d(), decided: d(), page_size: d(), page_token: d() };
    let _ = v1::ListRoomsRequest { filter: d(), page_size: d(), page_token: d() };
    let _ = v1::ListScopedRoomsRequest { look: d(), page_size: d(), page_token: d() };
    let _ = v1::ListScopesRequest { case: d(), page_size: d(), page_token: d() };
    let _ = v1::ListSentRequest { person: d(), since: d(), page_token: d() };
    let _ = v1::ListSignersRequest { page_token: d() };
    let _ = v1::ListStoppedRequest { page_token: d() };
    let _ = v1::ListTalkRequest { look: d(), room: d(), after_seq: d(), before_seq: d(), page_size: d(), at: d(), as_written: d(), with_people: d() };
    let _ = v1::ListThreadRequest { room: d(), root_seq: d(), after_seq: d(), before_seq: d(), page_size: d() };
    let _ = v1::ListUnreadRequest { rooms: d(), page_size: d(), page_token: d() };
    let _ = v1::ListVersionsRequest { look: d(), room: d(), seq: d() };
    let _ = v1::Look { case: d(), reason: d() };
    let _ = v1::MarkReadRequest { request_id: d(), room: d(), seq: d() };
    let _ = v1::MeasureClusterRequest {};
    let _ = v1::MessagePlace { room: d(), seq: d() };
    let _ = v1::MoveReplicaRequest { request_id: d(), shard: d(), from_node: d(), to_node: d() };
    let _ = v1::NameRoomOwnerRequest { request_id: d(), room: d(), person: d(), reason: d() };
    let _ = v1::OpenDirectRoomRequest { request_id: d(), person: d() };
    let _ = v1::PinMessageRequest { request_id: d(), room: d(), target_seq: d(), take_away: d() };
    let _ = v1::PlaceHoldRequest { request_id: d(), case: d(), reason: d(), extent: d() };
    let _ = v1::ProposePolicyRequest { request_id: d(), text: d() };
    let _ = v1::PublishNoticeRequest { request_id: d(), text: d(), address: d(), programs_until: d() };
    let _ = v1::ReactRequest { request_id: d(), room: d(), target_seq: d(), reaction: d(), take_away: d() };
    let _ = v1::ReadmitPersonRequest { request_id: d(), person: d() };
    let _ = v1::RecordSubtree { height: d(), index: d() };
    let _ = v1::RedactMessageRequest { request_id: d(), room: d(), target_seq: d(), reason: d() };
    let _ = v1::RedactSentRequest { person: d(), since: d(), reason: d(), page_token: d() };
    let _ = v1::RefuseActRequest { request_id: d(), id: d() };
    let _ = v1::RefuseContactRequest { request_id: d(), ask: d() };
    let _ = v1::ReleaseFileRequest { request_id: d(), room: d(), seq: d(), file: d(), reason: d() };
    let _ = v1::ReleaseSendingRequest { request_id: d(), person: d() };
    let _ = v1::RemoveMemberRequest { request_id: d(), room: d(), person: d(), reason: d() };
    let _ = v1::ResolvePersonRequest { request_id: d(), subject: d(), only_known: d() };
    let _ = v1::Retention { keep: d(), of: d() };
    let _ = v1::RevokeTokenRequest { request_id: d(), target: d() };
    let _ = v1::SaveCaseRequest { request_id: d(), number: d(), title: d(), closed: d() };
    let _ = v1::SaveCollectionRequest { request_id: d(), case: d(), name: d(), note: d() };
    let _ = v1::SearchMessagesRequest { text: d(), rooms: d(), senders: d(), after: d(), before: d(), mentions_me: d(), order: d(), utc_offset_minutes: d(), page_size: d(), page_token: d() };
    let _ = v1::SearchRecordRequest { look: d(), search: d() };
    let _ = v1::SendMessageRequest { request_id: d(), room: d(), text: d() };
    let _ = v1::SetAbsenceRequest { request_id: d(), absence: d() };
    let _ = v1::SetDigestRequest { request_id: d(), digest: d() };
    let _ = v1::SetMemberRoleRequest { request_id: d(), room: d(), person: d(), role: d() };
    let _ = v1::SetPersonActiveRequest { request_id: d(), person: d(), active: d() };
    let _ = v1::SetPersonZoneRequest { request_id: d(), person: d(), zone: d() };
    let _ = v1::SetProfileRequest { request_id: d(), office: d(), time_zone: d(), title: d(), name: d() };
    let _ = v1::SetReachRequest { request_id: d(), person: d(), talks: d() };
    let _ = v1::SetRetentionRequest { request_id: d(), retention: d(), clear: d() };
    let _ = v1::SetRoomNotifyRequest { request_id: d(), room: d(), notify: d() };
    let _ = v1::SetRoomTopicRequest { request_id: d(), room: d(), topic: d() };
    let _ = v1::SetSettingsRequest { request_id: d(), settings: d(), revision: d() };
    let _ = v1::TransferLeaderRequest { request_id: d(), shard: d(), to_node: d() };
    let _ = v1::UpgradeClusterRequest { request_id: d() };
}
