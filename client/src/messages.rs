//! Calls about messages and history.

use std::time::Duration;

use hansard_proto::v1::{
    Commit, EditMessageRequest, EditMessageResponse, ListFilesRequest, ListFilesResponse, ListHistoryRequest,
    ListHistoryResponse, ListReactionsRequest, ListReactionsResponse, ListUnreadRequest, ListUnreadResponse,
    MarkReadRequest, MarkReadResponse, MarkRepliesReadRequest, MarkRepliesReadResponse, MarkUnreadRequest,
    MarkUnreadResponse, ReactRequest, ReactResponse, RedactMessageRequest, RedactMessageResponse,
};

use crate::{Client, ClientError, Draft, rooms::required};

/// The longest duration that protobuf can represent.
const MAX_DURATION: prost_types::Duration = prost_types::Duration { seconds: i64::MAX, nanos: 0 };

impl Client {
    /// Returns a page of a room's events and gaps: the newest below `before_seq` or, if that is 0, the oldest above
    /// `after_seq`.
    pub async fn history(
        &self,
        room: &str,
        after_seq: u64,
        before_seq: u64,
        page_size: i32,
    ) -> Result<ListHistoryResponse, ClientError> {
        let request =
            ListHistoryRequest { room: room.to_owned(), after_seq, before_seq, page_size, max_staleness: None };
        self.list_history(&request).await
    }

    /// Like [`Client::history`], but may read from a replica near the router that is up to `max_staleness` behind (at
    /// most 60 s). The response's `staleness` is an upper bound on the page's age.
    pub async fn history_within(
        &self,
        max_staleness: Duration,
        room: &str,
        after_seq: u64,
        before_seq: u64,
        page_size: i32,
    ) -> Result<ListHistoryResponse, ClientError> {
        // A duration that overflows the protobuf type is far above the server's limit anyway.
        let max_staleness = Some(max_staleness.try_into().unwrap_or(MAX_DURATION));
        let request = ListHistoryRequest { room: room.to_owned(), after_seq, before_seq, page_size, max_staleness };
        self.list_history(&request).await
    }

    async fn list_history(&self, request: &ListHistoryRequest) -> Result<ListHistoryResponse, ClientError> {
        self.call("hansard.v1.MessageService/ListHistory", request, None).await
    }

    /// Replaces the text of one of the current user's messages, and removes its mentions.
    pub async fn edit(&self, room: &str, target_seq: u64, text: &str) -> Result<Commit, ClientError> {
        self.edit_draft(room, target_seq, &Draft::new(text)).await
    }

    /// Replaces the text and the mentions of one of the current user's messages. The message stays in its thread.
    pub async fn edit_draft(&self, room: &str, target_seq: u64, draft: &Draft) -> Result<Commit, ClientError> {
        let Draft { text, mentions, mention_all, mention_groups, confirmed, .. } = draft.clone();
        let (request_id, room) = (self.request_id().to_string(), room.to_owned());
        let request =
            EditMessageRequest { request_id, room, target_seq, text, mentions, mention_all, mention_groups, confirmed };
        let response: EditMessageResponse =
            self.call("hansard.v1.MessageService/EditMessage", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Deletes a message without erasing it. The reason is recorded in the audit log.
    pub async fn redact(&self, room: &str, target_seq: u64, reason: &str) -> Result<Commit, ClientError> {
        let request = RedactMessageRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            target_seq,
            reason: reason.to_owned(),
        };
        let response: RedactMessageResponse =
            self.call("hansard.v1.MessageService/RedactMessage", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Adds an emoji or a word as a reaction to a message, or removes that reaction if `take_away` is set.
    pub async fn react(
        &self,
        room: &str,
        target_seq: u64,
        reaction: &str,
        take_away: bool,
    ) -> Result<Commit, ClientError> {
        let request = ReactRequest {
            request_id: self.request_id().to_string(),
            room: room.to_owned(),
            target_seq,
            reaction: reaction.to_owned(),
            take_away,
        };
        let response: ReactResponse =
            self.call("hansard.v1.MessageService/React", &request, Some(&request.request_id)).await?;
        required(response.commit, "commit")
    }

    /// Returns a page of a message's reactions, with the users who added them.
    pub async fn reactions(
        &self,
        room: &str,
        seq: u64,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListReactionsResponse, ClientError> {
        let request = ListReactionsRequest { room: room.to_owned(), seq, page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.MessageService/ListReactions", &request, None).await
    }

    /// Returns a page of a room's messages that have files, newest first. A page may be empty even if more pages
    /// follow.
    pub async fn room_files(
        &self,
        room: &str,
        page_size: i32,
        page_token: &str,
    ) -> Result<ListFilesResponse, ClientError> {
        let request = ListFilesRequest { room: room.to_owned(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.MessageService/ListFiles", &request, None).await
    }

    /// Advances the current user's read mark, which never moves back. Returns its resulting position.
    pub async fn mark_read(&self, room: &str, seq: u64) -> Result<u64, ClientError> {
        Ok(self.mark_read_response(room, seq).await?.seq)
    }

    /// Like [`Client::mark_read`], and also returns whether the mark is provisional.
    pub async fn mark_read_response(&self, room: &str, seq: u64) -> Result<MarkReadResponse, ClientError> {
        let request = MarkReadRequest { request_id: self.request_id().to_string(), room: room.to_owned(), seq };
        self.call("hansard.v1.MessageService/MarkRead", &request, Some(&request.request_id)).await
    }

    /// Marks the replies in the current user's inbox as read up to `seq`, for one thread or, if `root_seq` is 0, for
    /// all.
    pub async fn mark_replies_read(&self, room: &str, root_seq: u64, seq: u64) -> Result<(), ClientError> {
        let request =
            MarkRepliesReadRequest { request_id: self.request_id().to_string(), room: room.to_owned(), root_seq, seq };
        let _: MarkRepliesReadResponse =
            self.call("hansard.v1.MessageService/MarkRepliesRead", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Marks a room as unread from message `seq` on, or clears that mark if `seq` is 0. The read mark does not move.
    pub async fn mark_unread(&self, room: &str, seq: u64) -> Result<(), ClientError> {
        let request = MarkUnreadRequest { request_id: self.request_id().to_string(), room: room.to_owned(), seq };
        let _: MarkUnreadResponse =
            self.call("hansard.v1.MessageService/MarkUnread", &request, Some(&request.request_id)).await?;
        Ok(())
    }

    /// Returns the unread state of `rooms` or, if that is empty, of a page of all the current user's rooms.
    pub async fn unread(
        &self,
        rooms: &[String],
        page_size: i32,
        page_token: &str,
    ) -> Result<ListUnreadResponse, ClientError> {
        let request = ListUnreadRequest { rooms: rooms.to_vec(), page_size, page_token: page_token.to_owned() };
        self.call("hansard.v1.MessageService/ListUnread", &request, None).await
    }
}
