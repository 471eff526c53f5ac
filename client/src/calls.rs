//! Starts and joins meetings at the company's provider.

use hansard_proto::v1::{Commit, JoinCallRequest, JoinCallResponse, StartCallRequest, StartCallResponse};

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// Invites a room to the meeting at `link`, or to a new meeting if `link` is empty. `confirmed` overrides a content
    /// rule's warning.
    pub async fn start_call(&self, room: &str, link: &str, confirmed: bool) -> Result<Commit, ClientError> {
        let (request_id, room) = (self.request_id().to_string(), room.to_owned());
        let request = StartCallRequest { request_id, room, link: link.to_owned(), confirmed };
        let response: StartCallResponse =
            self.call("hansard.v1.MessageService/StartCall", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Records that the current user joins the call that message `seq` started, and returns the link to open.
    pub async fn join_call(&self, room: &str, seq: u64) -> Result<JoinCallResponse, ClientError> {
        let request = JoinCallRequest { request_id: self.request_id().to_string(), room: room.to_owned(), seq };
        self.call("hansard.v1.MessageService/JoinCall", &request, Some(&request.request_id)).await
    }
}
