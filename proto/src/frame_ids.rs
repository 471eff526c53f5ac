//! Recovers as many ids as possible from a malformed client frame, so that the client can match the error to its
//! request.

use std::fmt;

use prost::Message;
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, Visitor};
use serde_json::{Deserializer, Value};

/// The maximum length of an id that is echoed to the client, in bytes. A UUID's text form has 36.
const MAX_ID_BYTES: usize = 64;

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct FrameIds {
    /// The request id, as it was sent. For a call whose id is not a number, this holds that invalid id.
    pub request_id: String,
    /// The room id, as it was sent.
    pub room: String,
    pub call: Option<u64>,
}

impl FrameIds {
    /// Recovers the ids from text that is not a valid JSON frame. Finds all ids before the first syntax error.
    pub fn of_json(text: &str) -> Self {
        let mut ids = Self::default();
        // Ignore the error: the ids found before it are kept.
        let _ = FrameVisitor(&mut ids).deserialize(&mut Deserializer::from_str(text));
        ids
    }

    /// Recovers the ids from bytes that are not a valid binary frame.
    pub fn of_proto(bytes: &[u8]) -> Self {
        let mut frame = OnlyIds::default();
        // Ignore the error: the ids found before it are kept.
        let _ = frame.merge(bytes);
        let mut ids = Self::default();
        if let Some(request) = frame.send.or(frame.read_mark) {
            (ids.request_id, ids.room) = (text_of(request.request_id), text_of(request.room));
        }
        if let Some(of_room) = frame.follow.or(frame.unfollow).or(frame.typing) {
            ids.room = text_of(of_room.room);
        }
        ids.call = frame.call.map(|call| call.id);
        ids
    }

    fn set_field(&mut self, call: bool, field: &str, value: &Value) {
        let text = || value.as_str().map(str::to_owned).unwrap_or_else(|| value.to_string());
        match field {
            "id" if call => {
                self.call = value.as_u64().or_else(|| value.as_str()?.parse().ok());
                if self.call.is_none() {
                    self.request_id = empty_if_too_long(text());
                }
            }
            "room" if !call => self.room = empty_if_too_long(text()),
            _ if !call => self.request_id = empty_if_too_long(text()),
            _ => {}
        }
    }
}

fn empty_if_too_long(text: String) -> String {
    if text.len() <= MAX_ID_BYTES { text } else { String::new() }
}

fn text_of(bytes: Vec<u8>) -> String {
    String::from_utf8(bytes).map(empty_if_too_long).unwrap_or_default()
}

/// Visits a frame's outer object, whose only key is the frame's kind.
struct FrameVisitor<'a>(&'a mut FrameIds);

impl<'de> DeserializeSeed<'de> for FrameVisitor<'_> {
    type Value = ();

    fn deserialize<D: serde::Deserializer<'de>>(self, from: D) -> Result<(), D::Error> {
        from.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for FrameVisitor<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a frame")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(kind) = map.next_key::<String>()? {
            map.next_value_seed(BodyVisitor { ids: &mut *self.0, call: kind == "call" })?;
        }
        Ok(())
    }
}

/// Visits the fields of a frame's body.
struct BodyVisitor<'a> {
    ids: &'a mut FrameIds,
    call: bool,
}

impl<'de> DeserializeSeed<'de> for BodyVisitor<'_> {
    type Value = ();

    fn deserialize<D: serde::Deserializer<'de>>(self, from: D) -> Result<(), D::Error> {
        from.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for BodyVisitor<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a frame's fields")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(field) = map.next_key::<String>()? {
            match field.as_str() {
                "requestId" | "request_id" | "room" | "id" => self.ids.set_field(self.call, &field, &map.next_value()?),
                // Skip without decoding, because the string may contain an unpaired surrogate.
                _ => drop(map.next_value::<IgnoredAny>()?),
            }
        }
        Ok(())
    }
}

/// A `ConnectRequest` reduced to its id fields, so that other malformed fields do not make decoding fail.
#[derive(Clone, PartialEq, Message)]
struct OnlyIds {
    #[prost(message, optional, tag = "2")]
    send: Option<RequestFields>,
    #[prost(message, optional, tag = "3")]
    follow: Option<RoomFields>,
    #[prost(message, optional, tag = "4")]
    unfollow: Option<RoomFields>,
    #[prost(message, optional, tag = "5")]
    typing: Option<RoomFields>,
    #[prost(message, optional, tag = "7")]
    read_mark: Option<RequestFields>,
    #[prost(message, optional, tag = "9")]
    call: Option<CallFields>,
}

#[derive(Clone, PartialEq, Message)]
struct RequestFields {
    #[prost(bytes = "vec", tag = "1")]
    request_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    room: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
struct RoomFields {
    #[prost(bytes = "vec", tag = "1")]
    room: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
struct CallFields {
    #[prost(uint64, tag = "1")]
    id: u64,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::v1::{Call, ConnectRequest, Follow, Send, SetReadMark, connect_request::Frame};

    fn ids(request_id: &str, room: &str, call: Option<u64>) -> FrameIds {
        FrameIds { request_id: request_id.to_owned(), room: room.to_owned(), call }
    }

    // Promise protocol-is-enough.
    #[test]
    fn ids_are_recovered_from_malformed_json_frame() {
        for (text, expected) in [
            (r#"{"send":{"requestId":"a","room":"b","text":"half of a character: \ud83d"}}"#, ids("a", "b", None)),
            (r#"{"send":{"text":"\udc4d","room":"b","request_id":"a"}}"#, ids("a", "b", None)),
            (r#"{"readMark":{"requestId":"a","room":"b","seq":"x"}}"#, ids("a", "b", None)),
            (r#"{"follow":{"room":"b","afterSeq":-1}}"#, ids("", "b", None)),
            (r#"{"call":{"id":"7","method":"m","body":{"requestId":"a","room":"b"}}}"#, ids("", "", Some(7))),
            (r#"{"call":{"id":8,"metod":"m"}}"#, ids("", "", Some(8))),
            (r#"{"call":{"id":"6f1c","method":"m"}}"#, ids("6f1c", "", None)),
            (r#"{"send":{"requestId":"a","room":"b","text":no text}}"#, ids("a", "b", None)),
            (r#"{"send":{"requestId":5}}"#, ids("5", "", None)),
            (r#"{"send":"hello"}"#, ids("", "", None)),
            ("hello", ids("", "", None)),
        ] {
            assert_eq!(FrameIds::of_json(text), expected, "{text}");
        }
        let long = format!(r#"{{"send":{{"requestId":"{}"}}}}"#, "a".repeat(MAX_ID_BYTES + 1));
        assert_eq!(FrameIds::of_json(&long), FrameIds::default());
    }

    // Promise protocol-is-enough.
    #[test]
    fn ids_are_recovered_from_malformed_binary_frame() {
        let bytes = |frame| ConnectRequest { frame: Some(frame) }.encode_to_vec();
        let (request_id, room) = ("a".to_owned(), "b".to_owned());
        let mut truncated = bytes(Frame::Send(Send {
            request_id: request_id.clone(),
            room: room.clone(),
            text: "👍".into(),
            ..Send::default()
        }));
        // Simulates a text that was truncated in the middle of a UTF-8 character.
        *truncated.last_mut().unwrap() = b'x';
        assert!(ConnectRequest::decode(&truncated[..]).is_err());
        assert_eq!(FrameIds::of_proto(&truncated), ids("a", "b", None));
        let mark = bytes(Frame::ReadMark(SetReadMark { request_id, room: room.clone(), seq: 1 }));
        assert_eq!(FrameIds::of_proto(&mark), ids("a", "b", None));
        let follow = bytes(Frame::Follow(Follow { room, ..Follow::default() }));
        assert_eq!(FrameIds::of_proto(&follow), ids("", "b", None));
        let call = bytes(Frame::Call(Call { id: 7, ..Call::default() }));
        assert_eq!(FrameIds::of_proto(&call), ids("", "", Some(7)));
        assert_eq!(FrameIds::of_proto(b"hello"), FrameIds::default());
    }
}
