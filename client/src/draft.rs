//! What is to be said, besides its text.

use hansard_proto::v1::{ConnectRequest, Send, SendMessageRequest, connect_request::Frame};
use prost::{Message, bytes::Bytes};

use crate::{Attachment, RequestId};

/// A message that is to be sent, or the new form of one. Ids are those of people, groups and messages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Draft {
    pub(crate) text: String,
    pub(crate) thread_seq: u64,
    pub(crate) mentions: Vec<String>,
    pub(crate) mention_all: bool,
    pub(crate) mention_groups: Vec<String>,
    pub(crate) automatic: bool,
    pub(crate) files: Vec<String>,
    pub(crate) confirmed: bool,
}

impl Draft {
    /// A message with this text, and nothing besides.
    pub fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), ..Self::default() }
    }

    /// The same with another text.
    #[must_use]
    pub fn with_text(self, text: impl Into<String>) -> Self {
        Self { text: text.into(), ..self }
    }

    /// In reply to the message with this seq: in its thread.
    #[must_use]
    pub fn in_reply_to(self, seq: u64) -> Self {
        Self { thread_seq: seq, ..self }
    }

    /// Mentions a person, who finds it among what was said to them. At most 50.
    #[must_use]
    pub fn mentioning(mut self, person: impl Into<String>) -> Self {
        self.mentions.push(person.into());
        self
    }

    /// Mentions everybody in the room.
    #[must_use]
    pub fn mentioning_all(self) -> Self {
        Self { mention_all: true, ..self }
    }

    /// Mentions those members of a group who are in the room. At most 10 groups.
    #[must_use]
    pub fn mentioning_group(mut self, group: impl Into<String>) -> Self {
        self.mention_groups.push(group.into());
        self
    }

    /// Says that a program writes, not a person: nobody's absence answers it.
    #[must_use]
    pub fn automatic(self) -> Self {
        Self { automatic: true, ..self }
    }

    /// With a file that this person has uploaded, for this message alone. At most 10. The text may be empty then.
    #[must_use]
    pub fn attaching(mut self, file: Attachment) -> Self {
        self.files.push(file.0);
        self
    }

    /// Says yes to a content rule that has asked by `CONFIRM` whether it is meant so. It is sent as a new intent.
    #[must_use]
    pub fn confirmed(self) -> Self {
        Self { confirmed: true, ..self }
    }

    /// Builds the unary request, which unlike the `send` frame supports files.
    pub(crate) fn into_request(self, request_id: String, room: String) -> SendMessageRequest {
        let Self { text, thread_seq, mentions, mention_all, mention_groups, automatic, files, confirmed } = self;
        SendMessageRequest {
            request_id,
            room,
            text,
            thread_seq,
            mentions,
            mention_all,
            mention_groups,
            automatic,
            files,
            confirmed,
        }
    }

    pub(crate) fn frame(&self, id: RequestId, room: &str) -> Bytes {
        let Self { text, thread_seq, mentions, mention_all, mention_groups, automatic, confirmed, .. } = self.clone();
        let (request_id, room) = (id.to_string(), room.to_owned());
        let send =
            Send { request_id, room, text, thread_seq, mentions, mention_all, mention_groups, automatic, confirmed };
        ConnectRequest { frame: Some(Frame::Send(send)) }.encode_to_vec().into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_draft_says_all_that_was_put_into_it() {
        let draft = Draft::new("hey").in_reply_to(3).mentioning("a").mentioning("b").mentioning_group("g").automatic();
        let frame = draft.mentioning_all().confirmed().frame(RequestId::fresh(), "room");
        let Some(Frame::Send(sent)) = ConnectRequest::decode(frame).unwrap().frame else { panic!("a send") };
        assert_eq!((sent.text.as_str(), sent.room.as_str(), sent.thread_seq), ("hey", "room", 3));
        assert_eq!((sent.mentions, sent.mention_groups), (vec!["a".to_owned(), "b".into()], vec!["g".to_owned()]));
        assert!(sent.mention_all && sent.automatic && sent.confirmed);
    }
}
