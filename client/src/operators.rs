//! Operator calls for dealing with abusive or compromised accounts.

use std::time::SystemTime;

use hansard_proto::v1::{
    CutPersonRequest, CutPersonResponse, ListBusiestRequest, ListBusiestResponse, ListSentRequest, ListSentResponse,
    ListStoppedRequest, ListStoppedResponse, Person, ReadmitPersonRequest, ReadmitPersonResponse, RedactSentRequest,
    RedactSentResponse, ReleaseSendingRequest, ReleaseSendingResponse, SetReachRequest, SetReachResponse,
};

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// Suspends a user. Within a second, all their sessions and tokens end, and they can no longer sign in.
    pub async fn cut_person(&self, person: &str, reason: &str) -> Result<Person, ClientError> {
        let request_id = self.request_id().to_string();
        let request = CutPersonRequest { request_id, person: person.to_owned(), reason: reason.to_owned() };
        let response: CutPersonResponse =
            self.call("hansard.v1.OperatorService/CutPerson", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Lifts a user's suspension.
    pub async fn readmit_person(&self, person: &str) -> Result<Person, ClientError> {
        let request = ReadmitPersonRequest { request_id: self.request_id().to_string(), person: person.to_owned() };
        let response: ReadmitPersonResponse =
            self.call("hansard.v1.OperatorService/ReadmitPerson", &request, Some(&request.request_id)).await?;
        required(response.person, "person")
    }

    /// Returns a page of the rooms in which a user has sent messages since `since`.
    pub async fn sent(
        &self,
        person: &str,
        since: SystemTime,
        page_token: &str,
    ) -> Result<ListSentResponse, ClientError> {
        self.sent_for(person, since, "", page_token).await
    }

    /// Like [`Client::sent`], with a reason for the access that is recorded in the audit log.
    pub async fn sent_for(
        &self,
        person: &str,
        since: SystemTime,
        reason: &str,
        page_token: &str,
    ) -> Result<ListSentResponse, ClientError> {
        let (person, reason, page_token) = (person.to_owned(), reason.to_owned(), page_token.to_owned());
        let request = ListSentRequest { person, since: Some(since.into()), page_token, reason };
        self.call("hansard.v1.OperatorService/ListSent", &request, None).await
    }

    /// Deletes the messages that a user has sent since `since`, one page of rooms per call. Returns what was deleted.
    pub async fn redact_sent(
        &self,
        person: &str,
        since: SystemTime,
        reason: &str,
        page_token: &str,
    ) -> Result<RedactSentResponse, ClientError> {
        let request = RedactSentRequest {
            person: person.to_owned(),
            since: Some(since.into()),
            reason: reason.to_owned(),
            page_token: page_token.to_owned(),
        };
        self.call("hansard.v1.OperatorService/RedactSent", &request, None).await
    }

    /// Returns up to `limit` users who have sent the most messages since `since`. A limit of 0 means 10.
    pub async fn busiest(&self, since: SystemTime, limit: u32) -> Result<ListBusiestResponse, ClientError> {
        let request = ListBusiestRequest { since: Some(since.into()), limit, rooms: false };
        self.call("hansard.v1.OperatorService/ListBusiest", &request, None).await
    }

    /// Like [`Client::busiest`], but ranks rooms. A router of release 0.4 or earlier returns users instead.
    pub async fn busiest_rooms(&self, since: SystemTime, limit: u32) -> Result<ListBusiestResponse, ClientError> {
        let request = ListBusiestRequest { since: Some(since.into()), limit, rooms: true };
        self.call("hansard.v1.OperatorService/ListBusiest", &request, None).await
    }

    /// Returns a page of the users that the spam throttle has blocked.
    pub async fn stopped(&self, page_token: &str) -> Result<ListStoppedResponse, ClientError> {
        let request = ListStoppedRequest { page_token: page_token.to_owned() };
        self.call("hansard.v1.OperatorService/ListStopped", &request, None).await
    }

    /// Lifts the spam throttle's block on a user.
    pub async fn release_sending(&self, person: &str) -> Result<(), ClientError> {
        let request = ReleaseSendingRequest { request_id: self.request_id().to_string(), person: person.to_owned() };
        let response: Result<ReleaseSendingResponse, _> =
            self.call("hansard.v1.OperatorService/ReleaseSending", &request, Some(&request.request_id)).await;
        response.map(drop)
    }

    /// Sets the number of conversations to which a user may send the same content within minutes. 0 restores the
    /// default.
    pub async fn set_reach(&self, person: &str, max_conversations: u32) -> Result<(), ClientError> {
        let request = SetReachRequest {
            request_id: self.request_id().to_string(),
            person: person.to_owned(),
            talks: max_conversations,
        };
        let response: Result<SetReachResponse, _> =
            self.call("hansard.v1.OperatorService/SetReach", &request, Some(&request.request_id)).await;
        response.map(drop)
    }
}
