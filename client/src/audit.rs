//! Calls of who answers for the record, of auditors, and about the notice. Request ids are filled in.

use hansard_proto::v1::{
    self as whole, AskScopeResponse, AuditAcknowledgementsRequest, AuditAcknowledgementsResponse,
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
    /// For records officers: opens a case, gives it another title, or closes it.
    save_case, "SaveCase", SaveCaseRequest => SaveCaseResponse;
    /// For records officers: asks for an auditor to get a scope, which waits for a second person.
    ask_scope, "AskScope", AskScopeRequest => AskScopeResponse;
    /// For records officers: ends a scope.
    end_scope, "EndScope", EndScopeRequest => EndScopeResponse;
    /// For records officers: keeps contents from being erased, in all rooms once this returns.
    place_hold, "PlaceHold", PlaceHoldRequest => PlaceHoldResponse;
    /// For records officers: asks for a hold to be lifted, which waits for a second person.
    lift_hold, "LiftHold", LiftHoldRequest => LiftHoldResponse;
    /// For records officers: says how long contents are kept. Less time than now waits for a second person.
    set_retention, "SetRetention", SetRetentionRequest => SetRetentionResponse;
    /// For records officers: says for how long contents must be kept at least.
    set_least_time, "SetLeastTime", SetLeastTimeRequest => SetLeastTimeResponse;
    /// For records officers: erases messages for good.
    erase_messages, "EraseMessages", EraseMessagesRequest => EraseMessagesResponse;
    /// For records officers: a step of erasing all that somebody has said, in all rooms.
    erase_person, "ErasePerson", ErasePersonRequest => ErasePersonResponse;
    /// For reviewers: lets something pass that was held, rejects it, or notes that it was seen.
    decide_review, "DecideReview", DecideReviewRequest => DecideReviewResponse;
    /// For records officers: releases a file that no scanner can look into.
    release_file, "ReleaseFile", ReleaseFileRequest => ReleaseFileResponse;
    /// For records officers: publishes a notice, which all must accept from then on.
    publish_notice, "PublishNotice", PublishNoticeRequest => PublishNoticeResponse;
    /// For auditors: makes a collection in a case, or says anew what it is for.
    save_collection, "SaveCollection", SaveCollectionRequest => SaveCollectionResponse;
    /// For auditors: puts messages that are in scope into a collection, or takes them out.
    collect_messages, "CollectMessages", CollectMessagesRequest => CollectMessagesResponse;
}

impl Client {
    /// For records officers: asks for somebody to get a scope that is good for the review queue alone, which waits for a second person.
    pub async fn ask_review_scope(&self, request: AskScopeRequest) -> Result<AskScopeResponse, ClientError> {
        self.ask_scope_alone(request, true).await
    }

    /// For records officers: asks for it to be counted how much is said, without names, and for somebody to be told. It waits for a second person.
    pub async fn ask_figures_scope(&self, request: AskScopeRequest) -> Result<AskScopeResponse, ClientError> {
        self.ask_scope_alone(request, false).await
    }

    async fn ask_scope_alone(
        &self,
        request: AskScopeRequest,
        reviews_alone: bool,
    ) -> Result<AskScopeResponse, ClientError> {
        let AskScopeRequest { case, auditor, extent, ends, .. } = request;
        let request = whole::AskScopeRequest {
            request_id: self.request_id().to_string(),
            case,
            auditor,
            extent,
            ends,
            exports_direct: false,
            reviews_alone,
            figures_alone: !reviews_alone,
        };
        self.call("hansard.v1.AuditService/AskScope", &request, Some(&request.request_id)).await
    }
}

reads! {
    /// A page of cases.
    cases, "ListCases", ListCasesRequest => ListCasesResponse;
    /// A page of scopes.
    scopes, "ListScopes", ListScopesRequest => ListScopesResponse;
    /// For auditors: a page of rooms in which their scopes show something.
    scoped_rooms, "ListScopedRooms", ListScopedRoomsRequest => ListScopedRoomsResponse;
    /// For auditors: a page of a talk.
    talk, "ListTalk", ListTalkRequest => ListTalkResponse;
    /// For auditors: a message with its versions.
    versions, "ListVersions", ListVersionsRequest => ListVersionsResponse;
    /// For auditors: who has confirmed a message since when, and which members have not.
    audit_acknowledgements, "AuditAcknowledgements", AuditAcknowledgementsRequest => AuditAcknowledgementsResponse;
    /// For records officers: a page of what was done with the record.
    record_deeds, "ListDeeds", ListDeedsRequest => ListDeedsResponse;
    /// For records officers: a page of holds.
    holds, "ListHolds", ListHoldsRequest => ListHoldsResponse;
    /// A page of rules that say how long contents are kept.
    retention, "ListRetention", ListRetentionRequest => ListRetentionResponse;
    /// For reviewers: a page of the review queue.
    reviews, "ListReviews", ListReviewsRequest => ListReviewsResponse;
    /// For records officers: a page of files that nobody can open.
    quarantine, "ListQuarantine", ListQuarantineRequest => ListQuarantineResponse;
    /// For records officers and auditors: a page of the times in which shards went on alone in their offices.
    cuts, "ListCuts", ListCutsRequest => ListCutsResponse;
    /// For records officers: a page of who has accepted the notice.
    acceptances, "ListAcceptances", ListAcceptancesRequest => ListAcceptancesResponse;
    /// For auditors: a page of what was said in scope, by words.
    search_record, "SearchRecord", SearchRecordRequest => SearchRecordResponse;
    /// A page of collections.
    collections, "ListCollections", ListCollectionsRequest => ListCollectionsResponse;
    /// For auditors: a page of a collection.
    collected, "ListCollected", ListCollectedRequest => ListCollectedResponse;
    /// For auditors: messages as the record has them.
    export_messages, "ExportMessages", ExportMessagesRequest => ExportMessagesResponse;
    /// Hashes of a record's tree, of which proofs are made.
    record_hashes, "ListRecordHashes", ListRecordHashesRequest => ListRecordHashesResponse;
    /// For whoever works on a case: a page of the entries that say who votes and signs.
    signers, "ListSigners", ListSignersRequest => ListSignersResponse;
}
