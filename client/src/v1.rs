//! The protocol's messages.
//!
//! Programs build requests with struct literals, so adding a field would break them. A request that has gained fields
//! since the first release is therefore redefined here with only its original fields. The SDK's own methods use the new
//! fields.

use hansard_proto::v1 as full;
pub use hansard_proto::v1::*;
use prost::{Message, Name};

/// Sends a message to a room.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct SendMessageRequest {
    /// The idempotency key. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The room's id.
    #[prost(string, tag = "2")]
    pub room: String,
    /// The message text: 1 to 16,384 bytes of UTF-8.
    #[prost(string, tag = "3")]
    pub text: String,
}

/// Replaces the text of one of the caller's messages, and removes its mentions.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct EditMessageRequest {
    /// The idempotency key. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The room's id.
    #[prost(string, tag = "2")]
    pub room: String,
    /// The seq of the message to edit.
    #[prost(uint64, tag = "3")]
    pub target_seq: u64,
    /// The new text, 1 to 16,384 bytes.
    #[prost(string, tag = "4")]
    pub text: String,
}

/// Requests that an office's settings be set, leaving its strict mode unchanged.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct SetOfficeRequest {
    /// The idempotency key. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The office's settings.
    #[prost(message, optional, tag = "2")]
    pub office: Option<Office>,
}

/// Creates a room.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct CreateRoomRequest {
    /// The idempotency key, unique per user. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The room's name: 1 to 128 bytes, without control characters.
    #[prost(string, tag = "2")]
    pub name: String,
    /// The room's topic, at most 1,024 bytes.
    #[prost(string, tag = "3")]
    pub topic: String,
    /// Public or private. The default is private.
    #[prost(enumeration = "Visibility", tag = "4")]
    pub visibility: i32,
}

/// Changes a room's topic.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct SetRoomTopicRequest {
    /// The idempotency key, unique per room. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The room's id.
    #[prost(string, tag = "2")]
    pub room: String,
    /// The new topic, at most 1,024 bytes.
    #[prost(string, tag = "3")]
    pub topic: String,
}

/// Lists the rooms in which a user has sent messages.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct ListSentRequest {
    /// The sender's id.
    #[prost(string, tag = "1")]
    pub person: String,
    /// The start of the period.
    #[prost(message, optional, tag = "2")]
    pub since: Option<prost_types::Timestamp>,
    /// The token from the previous page, or empty for the first page.
    #[prost(string, tag = "3")]
    pub page_token: String,
}

/// Allows two users to communicate.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct AllowContactRequest {
    /// The idempotency key, unique per user. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The first user's id.
    #[prost(string, tag = "2")]
    pub person: String,
    /// The second user's id.
    #[prost(string, tag = "3")]
    pub other: String,
    /// When the contact expires. If absent, the policy determines the number of days.
    #[prost(message, optional, tag = "4")]
    pub until: Option<prost_types::Timestamp>,
    /// The contact request that this approves, or empty if there is none.
    #[prost(string, tag = "5")]
    pub ask: String,
}

/// Requests a scope for an auditor.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct AskScopeRequest {
    /// The idempotency key, unique per user. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The number of an open case.
    #[prost(string, tag = "2")]
    pub case: String,
    /// The auditor's id. The auditor can be neither the requester nor the approver.
    #[prost(string, tag = "3")]
    pub auditor: String,
    /// The messages that the auditor may read.
    #[prost(message, optional, tag = "4")]
    pub extent: Option<Extent>,
    /// When the scope expires, at most 400 days from now.
    #[prost(message, optional, tag = "5")]
    pub ends: Option<prost_types::Timestamp>,
    /// Whether DMs may also be exported.
    #[prost(bool, tag = "6")]
    pub exports_direct: bool,
}

/// Schedules a message without attachments.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct ScheduleMessageRequest {
    /// The idempotency key, unique per room. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The room's id.
    #[prost(string, tag = "2")]
    pub room: String,
    /// The message text, 1 to 16,384 bytes.
    #[prost(string, tag = "3")]
    pub text: String,
    /// The send time, at most a year ahead.
    #[prost(message, optional, tag = "4")]
    pub send_at: Option<prost_types::Timestamp>,
    /// The seq of the message to reply to.
    #[prost(uint64, tag = "5")]
    pub thread_seq: u64,
    /// The ids of the mentioned users.
    #[prost(string, repeated, tag = "6")]
    pub mentions: Vec<String>,
    /// Mentions all members of the room.
    #[prost(bool, tag = "7")]
    pub mention_all: bool,
    /// The ids of the mentioned groups.
    #[prost(string, repeated, tag = "8")]
    pub mention_groups: Vec<String>,
    /// Set after a content rule returned CONFIRM and the user chose to send the message anyway.
    #[prost(bool, tag = "9")]
    pub confirmed: bool,
}

/// Raises the feature level, unless routers or workers of earlier releases are in use.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct UpgradeClusterRequest {
    /// The idempotency key. Reuse it for every retry.
    #[prost(string, tag = "1")]
    pub request_id: String,
}

macro_rules! impl_proto_name {
    ($($request:ident)*) => {
        $(impl Name for $request {
            const PACKAGE: &'static str = full::$request::PACKAGE;
            const NAME: &'static str = full::$request::NAME;

            fn full_name() -> String {
                full::$request::full_name()
            }

            fn type_url() -> String {
                full::$request::type_url()
            }
        })*
    };
}

impl_proto_name! {
    UpgradeClusterRequest
    SendMessageRequest EditMessageRequest CreateRoomRequest SetRoomTopicRequest ListSentRequest AllowContactRequest
    AskScopeRequest SetOfficeRequest ScheduleMessageRequest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn original_request_structs_decode_as_current_messages() {
        let (request_id, room, text) = ("1".to_owned(), "2".to_owned(), "hello".to_owned());
        let send = SendMessageRequest { request_id: request_id.clone(), room: room.clone(), text: text.clone() };
        let read = full::SendMessageRequest::decode(&*send.encode_to_vec()).unwrap();
        let grown = full::SendMessageRequest::default();
        assert_eq!(read, full::SendMessageRequest { request_id, room, text, ..grown });
        assert_eq!(SendMessageRequest::full_name(), "hansard.v1.SendMessageRequest");
        let edit = EditMessageRequest { request_id: read.request_id, room: read.room, target_seq: 3, text: read.text };
        let read = full::EditMessageRequest::decode(&*edit.encode_to_vec()).unwrap();
        assert_eq!((read.target_seq, read.text, read.mentions.len()), (3, edit.text, 0));
    }
}
