//! The messages that go over the wire.
//!
//! Programs build requests field by field, so the struct of a request keeps the fields that it had at the first release.
//! A request that has got new ones since stands here as it was, and the new ones are for the SDK's own methods.

use hansard_proto::v1 as whole;
pub use hansard_proto::v1::*;
use prost::{Message, Name};

/// Says something in a room.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct SendMessageRequest {
    /// The identity of this intent.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The room's id.
    #[prost(string, tag = "2")]
    pub room: String,
    /// What is said, UTF-8, 1 to 16,384 bytes.
    #[prost(string, tag = "3")]
    pub text: String,
}

/// Puts a new text in the place of an own message, which mentions nobody from then on.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct EditMessageRequest {
    /// The identity of this intent.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The room's id.
    #[prost(string, tag = "2")]
    pub room: String,
    /// The message to change.
    #[prost(uint64, tag = "3")]
    pub target_seq: u64,
    /// The new text, 1 to 16,384 bytes.
    #[prost(string, tag = "4")]
    pub text: String,
}

/// Asks for an office to be set, and keeps its strict mode as it is.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct SetOfficeRequest {
    /// The identity of this intent.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The settings.
    #[prost(message, optional, tag = "2")]
    pub office: Option<Office>,
}

/// Creates a room.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct CreateRoomRequest {
    /// The identity of this intent; its scope is the person.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// 1 to 128 bytes, no control characters.
    #[prost(string, tag = "2")]
    pub name: String,
    /// At most 1,024 bytes.
    #[prost(string, tag = "3")]
    pub topic: String,
    /// Public or private; private if not said.
    #[prost(enumeration = "Visibility", tag = "4")]
    pub visibility: i32,
}

/// Changes a room's topic.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct SetRoomTopicRequest {
    /// The identity of this intent; its scope is the room.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The room's id.
    #[prost(string, tag = "2")]
    pub room: String,
    /// At most 1,024 bytes.
    #[prost(string, tag = "3")]
    pub topic: String,
}

/// Lists where somebody has sent something.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct ListSentRequest {
    /// Who has sent it.
    #[prost(string, tag = "1")]
    pub person: String,
    /// Since when.
    #[prost(message, optional, tag = "2")]
    pub since: Option<prost_types::Timestamp>,
    /// From the page before; empty for the first.
    #[prost(string, tag = "3")]
    pub page_token: String,
}

/// Lets two people talk.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct AllowContactRequest {
    /// The identity of this intent; its scope is the person.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// One of the two.
    #[prost(string, tag = "2")]
    pub person: String,
    /// The other.
    #[prost(string, tag = "3")]
    pub other: String,
    /// Until when. Absent: for as many days as the rule book says.
    #[prost(message, optional, tag = "4")]
    pub until: Option<prost_types::Timestamp>,
    /// The question that this answers; empty if nobody asked.
    #[prost(string, tag = "5")]
    pub ask: String,
}

/// Asks for an auditor to get a scope.
#[derive(Clone, PartialEq, Eq, Hash, Message)]
pub struct AskScopeRequest {
    /// The identity of this intent; its scope is the person.
    #[prost(string, tag = "1")]
    pub request_id: String,
    /// The number of an open case.
    #[prost(string, tag = "2")]
    pub case: String,
    /// The id of who is to be the auditor: neither who asks nor who says yes.
    #[prost(string, tag = "3")]
    pub auditor: String,
    /// What may be read.
    #[prost(message, optional, tag = "4")]
    pub extent: Option<Extent>,
    /// Until when it holds: at most 400 days from now.
    #[prost(message, optional, tag = "5")]
    pub ends: Option<prost_types::Timestamp>,
    /// Direct talks may be exported too.
    #[prost(bool, tag = "6")]
    pub exports_direct: bool,
}

macro_rules! named_as_ever {
    ($($request:ident)*) => {
        $(impl Name for $request {
            const PACKAGE: &'static str = whole::$request::PACKAGE;
            const NAME: &'static str = whole::$request::NAME;

            fn full_name() -> String {
                whole::$request::full_name()
            }

            fn type_url() -> String {
                whole::$request::type_url()
            }
        })*
    };
}

named_as_ever! {
    SendMessageRequest EditMessageRequest CreateRoomRequest SetRoomTopicRequest ListSentRequest AllowContactRequest
    AskScopeRequest SetOfficeRequest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_that_grew_are_built_as_ever_and_mean_the_same() {
        let (request_id, room, text) = ("1".to_owned(), "2".to_owned(), "hello".to_owned());
        let send = SendMessageRequest { request_id: request_id.clone(), room: room.clone(), text: text.clone() };
        let read = whole::SendMessageRequest::decode(&*send.encode_to_vec()).unwrap();
        let grown = whole::SendMessageRequest::default();
        assert_eq!(read, whole::SendMessageRequest { request_id, room, text, ..grown });
        assert_eq!(SendMessageRequest::full_name(), "hansard.v1.SendMessageRequest");
        let edit = EditMessageRequest { request_id: read.request_id, room: read.room, target_seq: 3, text: read.text };
        let read = whole::EditMessageRequest::decode(&*edit.encode_to_vec()).unwrap();
        assert_eq!((read.target_seq, read.text, read.mentions.len()), (3, edit.text, 0));
    }
}
