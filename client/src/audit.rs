//! Calls for records officers, auditors and reviewers. Request ids are filled in automatically.

use hansard_proto::v1::{
    self as full, AskScopeResponse, AuditAcknowledgementsRequest, AuditAcknowledgementsResponse,
    CollectMessagesRequest, CollectMessagesResponse, DecideReviewRequest, DecideReviewResponse, EndScopeRequest,
    EndScopeResponse, EraseMessagesRequest, EraseMessagesResponse, ErasePersonRequest, ErasePersonResponse,
    ExportMessagesRequest, ExportMessagesResponse, LiftHoldRequest, LiftHoldResponse, ListAcceptancesRequest,
    ListAcceptancesResponse, ListCasesRequest, ListCasesResponse, ListCollectedRequest, ListCollectedResponse,
    ListCollectionsRequest, ListCollectionsResponse, ListCutsRequest, ListCutsResponse, ListDeedsRequest,
    ListDeedsResponse, ListHoldsRequest, ListHoldsResponse, ListQuarantineRequest, ListQuarantineResponse,
    ListRecordHashesRequest, ListRecordHashesResponse, ListRetentionRequest, ListRetentionResponse, ListReviewsRequest,
    ListReviewsResponse, ListScopedRoomsRequest, ListScopedRoomsResponse, ListScopesRequest, ListScopesResponse,
    ListSignersRequest, ListSignersResponse, ListTalkRequest, ListTalkResponse, ListVersionsRequest,
    ListVersionsResponse, PlaceHoldRequest, PlaceHoldResponse, PublishNoticeRequest, PublishNoticeResponse,
    ReleaseFileRequest, ReleaseFileResponse, SaveCaseRequest, SaveCaseResponse, SaveCollectionRequest,
    SaveCollectionResponse, SearchRecordRequest, SearchRecordResponse, SetLeastTimeRequest, SetLeastTimeResponse,
    SetRetentionRequest, SetRetentionResponse,
};

use crate::v1::AskScopeRequest;
use crate::{Client, ClientError};

macro_rules! changes {
    ($($(#[$doc:meta])* $name:ident, $method:literal, $request:ident => $response:ident;)*) => {
        impl Client {
            $($(#[$doc])*
            pub async fn $name(&self, request: $request) -> Result<$response, ClientError> {
                let request = $request { request_id: self.request_id().to_string(), ..request };
                self.call(concat!("hansard.v1.AuditService/", $method), &request, Some(&request.request_id)).await
            })*
        }
    };
}

macro_rules! reads {
    ($($(#[$doc:meta])* $name:ident, $method:literal, $request:ident => $response:ident;)*) => {
        impl Client {
            $($(#[$doc])*
            pub async fn $name(&self, request: &$request) -> Result<$response, ClientError> {
                self.call(concat!("hansard.v1.AuditService/", $method), request, None).await
            })*
        }
    };
}

changes! {
    /// For records officers: opens, renames or closes a case.
    save_case, "SaveCase", SaveCaseRequest => SaveCaseResponse;
    /// For records officers: requests a scope for an auditor. A second person must approve.
    ask_scope, "AskScope", AskScopeRequest => AskScopeResponse;
    /// For records officers: ends a scope.
    end_scope, "EndScope", EndScopeRequest => EndScopeResponse;
    /// For records officers: places a legal hold, which prevents erasure. It is in effect in all rooms when this
    /// returns.
    place_hold, "PlaceHold", PlaceHoldRequest => PlaceHoldResponse;
    /// For records officers: requests that a legal hold be lifted. A second person must approve.
    lift_hold, "LiftHold", LiftHoldRequest => LiftHoldResponse;
    /// For records officers: sets a retention period. A second person must approve a shorter period.
    set_retention, "SetRetention", SetRetentionRequest => SetRetentionResponse;
    /// For records officers: sets a minimum retention period.
    set_least_time, "SetLeastTime", SetLeastTimeRequest => SetLeastTimeResponse;
    /// For records officers: erases messages permanently.
    erase_messages, "EraseMessages", EraseMessagesRequest => EraseMessagesResponse;
    /// For records officers: performs one step of erasing all of a user's messages in all rooms.
    erase_person, "ErasePerson", ErasePersonRequest => ErasePersonResponse;
    /// For reviewers: releases or rejects a held item, or marks an item as seen.
    decide_review, "DecideReview", DecideReviewRequest => DecideReviewResponse;
    /// For records officers: releases a file that no scanner can inspect.
    release_file, "ReleaseFile", ReleaseFileRequest => ReleaseFileResponse;
    /// For records officers: publishes a notice that all users must then accept.
    publish_notice, "PublishNotice", PublishNoticeRequest => PublishNoticeResponse;
    /// For auditors: creates a collection in a case, or updates its description.
    save_collection, "SaveCollection", SaveCollectionRequest => SaveCollectionResponse;
    /// For auditors: adds messages within their scope to a collection, or removes them.
    collect_messages, "CollectMessages", CollectMessagesRequest => CollectMessagesResponse;
}

impl Client {
    /// For records officers: requests a scope that covers only the review queue. A second person must approve.
    pub async fn ask_review_scope(&self, request: AskScopeRequest) -> Result<AskScopeResponse, ClientError> {
        self.request_limited_scope(request, true).await
    }

    /// For records officers: requests a scope that lets a user see anonymous usage statistics. A second person must
    /// approve.
    pub async fn ask_figures_scope(&self, request: AskScopeRequest) -> Result<AskScopeResponse, ClientError> {
        self.request_limited_scope(request, false).await
    }

    async fn request_limited_scope(
        &self,
        request: AskScopeRequest,
        reviews_only: bool,
    ) -> Result<AskScopeResponse, ClientError> {
        let AskScopeRequest { case, auditor, extent, ends, .. } = request;
        let request = full::AskScopeRequest {
            request_id: self.request_id().to_string(),
            case,
            auditor,
            extent,
            ends,
            exports_direct: false,
            reviews_alone: reviews_only,
            figures_alone: !reviews_only,
        };
        self.call("hansard.v1.AuditService/AskScope", &request, Some(&request.request_id)).await
    }
}

reads! {
    /// Returns a page of cases.
    cases, "ListCases", ListCasesRequest => ListCasesResponse;
    /// Returns a page of scopes.
    scopes, "ListScopes", ListScopesRequest => ListScopesResponse;
    /// For auditors: returns a page of the rooms that have content within their scopes.
    scoped_rooms, "ListScopedRooms", ListScopedRoomsRequest => ListScopedRoomsResponse;
    /// For auditors: returns a page of a conversation's entries.
    talk, "ListTalk", ListTalkRequest => ListTalkResponse;
    /// For auditors: returns a message with all its versions.
    versions, "ListVersions", ListVersionsRequest => ListVersionsResponse;
    /// For auditors: lists the members who have confirmed a message and when, and the members who have not.
    audit_acknowledgements, "AuditAcknowledgements", AuditAcknowledgementsRequest => AuditAcknowledgementsResponse;
    /// For records officers: returns a page of audit events.
    record_deeds, "ListDeeds", ListDeedsRequest => ListDeedsResponse;
    /// For records officers: returns a page of legal holds.
    holds, "ListHolds", ListHoldsRequest => ListHoldsResponse;
    /// Returns a page of retention rules.
    retention, "ListRetention", ListRetentionRequest => ListRetentionResponse;
    /// For reviewers: returns a page of the review queue.
    reviews, "ListReviews", ListReviewsRequest => ListReviewsResponse;
    /// For records officers: returns a page of quarantined files, which no user can open.
    quarantine, "ListQuarantine", ListQuarantineRequest => ListQuarantineResponse;
    /// For records officers and auditors: returns a page of the periods in which shards ran in an isolated office.
    cuts, "ListCuts", ListCutsRequest => ListCutsResponse;
    /// For records officers: returns a page of the users who have accepted the notice.
    acceptances, "ListAcceptances", ListAcceptancesRequest => ListAcceptancesResponse;
    /// For auditors: searches the messages within their scope for words, and returns a page of results.
    search_record, "SearchRecord", SearchRecordRequest => SearchRecordResponse;
    /// Returns a page of collections.
    collections, "ListCollections", ListCollectionsRequest => ListCollectionsResponse;
    /// For auditors: returns a page of a collection's messages.
    collected, "ListCollected", ListCollectedRequest => ListCollectedResponse;
    /// For auditors: returns messages as they are stored in the audit log.
    export_messages, "ExportMessages", ExportMessagesRequest => ExportMessagesResponse;
    /// Returns hashes of an audit log's Merkle tree, from which proofs are built.
    record_hashes, "ListRecordHashes", ListRecordHashesRequest => ListRecordHashesResponse;
    /// For users who work on a case: returns a page of the entries that name the voters who sign checkpoints.
    signers, "ListSigners", ListSignersRequest => ListSignersResponse;
}
