//! Calls about messages that are sent later.

use hansard_proto::v1::{
    CancelScheduledRequest, CancelScheduledResponse, Commit, ListScheduledRequest, ListScheduledResponse,
    ScheduleMessageRequest, ScheduleMessageResponse,
};
use prost_types::Timestamp;

use crate::{Client, ClientError, Draft, rooms::required};

impl Client {
    /// Has a message sent later, by the rules of that moment. The seq of the answer names it until then.
    pub async fn schedule(&self, room: &str, draft: &Draft, send_at: Timestamp) -> Result<Commit, ClientError> {
        let Draft { text, thread_seq, mentions, mention_all, mention_groups, confirmed, files, automatic } =
            draft.clone();
        if automatic || !files.is_empty() {
            return Err(ClientError::Invalid(
                "a message that has files or is automatic can't be scheduled: send it now".into(),
            ));
        }
        let request = ScheduleMessageRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            send_at: Some(send_at),
            text,
            thread_seq,
            mentions,
            mention_all,
            mention_groups,
            confirmed,
        };
        let response: ScheduleMessageResponse =
            self.call("hansard.v1.MessageService/ScheduleMessage", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Takes a scheduled message back, or takes one off the list that was refused.
    pub async fn cancel_scheduled(&self, room: &str, seq: u64) -> Result<Commit, ClientError> {
        let request = CancelScheduledRequest { request_id: self.request_id().to_string(), room: room.to_owned(), seq };
        let response: CancelScheduledResponse =
            self.call("hansard.v1.MessageService/CancelScheduled", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// A page of this person's messages that are not sent yet or were refused, over all rooms.
    pub async fn scheduled(&self, page_size: i32, page_token: &str) -> Result<ListScheduledResponse, ClientError> {
        let request = ListScheduledRequest { page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.MessageService/ListScheduled", &request, None).await
    }
}
