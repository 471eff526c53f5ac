//! Calls for read confirmations.

use hansard_proto::v1::{
    AcknowledgeRequest, AcknowledgeResponse, AskAcknowledgementRequest, AskAcknowledgementResponse, Commit,
    ListAcknowledgementRequestsRequest, ListAcknowledgementRequestsResponse, ListAcknowledgementsRequest,
    ListAcknowledgementsResponse, ListUnacknowledgedRequest, ListUnacknowledgedResponse, RemindUnacknowledgedRequest,
    RemindUnacknowledgedResponse,
};
use prost_types::Timestamp;

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// Asks the members who can see one of the current user's messages to confirm it by `due`. The message can no
    /// longer be edited.
    pub async fn ask_acknowledgement(&self, room: &str, seq: u64, due: Timestamp) -> Result<Commit, ClientError> {
        let request = AskAcknowledgementRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            seq,
            due: Some(due),
        };
        let response: AskAcknowledgementResponse =
            self.call("hansard.v1.MessageService/AskAcknowledgement", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Immediately reminds the members who have not confirmed one of the current user's messages. Allowed once an hour.
    pub async fn remind_unacknowledged(&self, room: &str, seq: u64) -> Result<(), ClientError> {
        let request =
            RemindUnacknowledgedRequest { request_id: self.request_id().to_string(), room: room.to_owned(), seq };
        let _: RemindUnacknowledgedResponse =
            self.call("hansard.v1.MessageService/RemindUnacknowledged", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Confirms that the current user has read a message. A confirmation cannot be withdrawn.
    pub async fn acknowledge(&self, room: &str, seq: u64) -> Result<Commit, ClientError> {
        let request = AcknowledgeRequest { request_id: self.request_id().to_string(), room: room.to_owned(), seq };
        let response: AcknowledgeResponse =
            self.call("hansard.v1.MessageService/Acknowledge", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Returns a page of a room's messages that request a read confirmation, newest first.
    pub async fn acknowledgement_requests(
        &self,
        room: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListAcknowledgementRequestsResponse, ClientError> {
        let request =
            ListAcknowledgementRequestsRequest { room: room.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.MessageService/ListAcknowledgementRequests", &request, None).await
    }

    /// For a message's author and the room's owners: returns a page of members, with whether and when each confirmed
    /// it.
    pub async fn acknowledgements(
        &self,
        room: &str,
        seq: u64,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListAcknowledgementsResponse, ClientError> {
        let request =
            ListAcknowledgementsRequest { room: room.to_owned(), seq, page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.MessageService/ListAcknowledgements", &request, None).await
    }

    /// Returns a page of the messages in all rooms that the current user has yet to confirm, newest first.
    pub async fn unacknowledged(
        &self,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListUnacknowledgedResponse, ClientError> {
        let request = ListUnacknowledgedRequest { page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.MessageService/ListUnacknowledged", &request, None).await
    }
}
