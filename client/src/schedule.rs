//! Calls for scheduled messages.

use hansard_proto::v1::{
    CancelScheduledRequest, CancelScheduledResponse, Commit, Event, ListScheduledRequest, ListScheduledResponse,
    ScheduleMessageRequest, ScheduleMessageResponse, ScheduledMessage,
};
use prost_types::Timestamp;

use crate::{Client, ClientError, Draft, RequestId, rooms::required};

/// The upper half of the request id that confirms a held message. The lower half is the message's seq. The web client
/// uses the same id.
const CONFIRMATION: u128 = 0xc0f1 << 64;

impl Client {
    /// Schedules a message for `send_at`, subject to the rules in force then. The returned seq identifies it until it
    /// is sent.
    pub async fn schedule(&self, room: &str, draft: &Draft, send_at: Timestamp) -> Result<Commit, ClientError> {
        let Draft { text, thread_seq, mentions, mention_all, mention_groups, confirmed, files, automatic } =
            draft.clone();
        if automatic || !files.is_empty() {
            return Err(ClientError::Invalid(
                "automatic messages and messages with files cannot be scheduled; send it now instead".into(),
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

    /// Confirms a message that a failover put on hold (`SCHEDULE_UNCONFIRMED`). It is scheduled again for its original
    /// time, or sent now if that has passed. Repeating the call sends no second message.
    pub async fn confirm_scheduled(&self, held: &ScheduledMessage) -> Result<Commit, ClientError> {
        let erased = || ClientError::Invalid("the text of this message was erased; write it again".into());
        let Event { text, thread_seq, mentions, mention_all, mention_groups, .. } =
            held.event.clone().ok_or_else(erased)?;
        // The author already confirmed any content rule's warning when scheduling the message.
        let draft = Draft { thread_seq, mentions, mention_all, mention_groups, ..Draft::new(text).confirmed() };
        let id = RequestId::from_bytes(&(CONFIRMATION | u128::from(held.seq)).to_be_bytes());
        let commit = self.with_request_id(id).schedule(&held.room, &draft, held.send_at.unwrap_or_default()).await?;
        self.cancel_scheduled(&held.room, held.seq).await?;
        Ok(commit)
    }

    /// Cancels a scheduled message, or removes a refused one from the list.
    pub async fn cancel_scheduled(&self, room: &str, seq: u64) -> Result<Commit, ClientError> {
        let request = CancelScheduledRequest { request_id: self.request_id().to_string(), room: room.to_owned(), seq };
        let response: CancelScheduledResponse =
            self.call("hansard.v1.MessageService/CancelScheduled", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Returns a page of the current user's pending and refused scheduled messages, across all rooms.
    pub async fn scheduled(&self, page_size: i32, page_token: &str) -> Result<ListScheduledResponse, ClientError> {
        let request = ListScheduledRequest { page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.MessageService/ListScheduled", &request, None).await
    }
}
