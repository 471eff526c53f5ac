//! Encodes and decodes the frames of a session, as protobuf or ProtoJSON.

pub mod spelling;

use bytes::Bytes;
use hansard_domain::{PersonId, RequestId, RoomId};
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{Ack, Availability, ConnectRequest, ConnectResponse, Presence, Refusal, Reply, reply};
use hansard_proto::{FrameIds, hot, json, status};
use hansard_router_base::limits::REPLY_BYTES;
use hansard_router_base::requests::proposal::{Committed, Proposal};
use hansard_router_base::requests::proposals;
use hansard_router_base::{convert, reason};
use prost::Message;

use spelling::Spelling;

/// Why bytes could not be decoded as a frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FrameFault {
    /// The frame exceeds the size limit. The rest of the stream cannot be read reliably.
    TooLarge,
    /// The bytes are not a valid `ConnectRequest`. Holds the reason and the ids that the frame refers to.
    Malformed(String, FrameIds),
    /// The stream is broken: no further frame can be read from it.
    Broken(String),
}

/// Identifies the request that a response belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tag {
    pub request: RequestId,
    pub room: RoomId,
    /// How the client wrote the request's id.
    pub spelling: Spelling,
}

/// The content of a `presence` frame to a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UserPresence {
    pub person: PersonId,
    /// A `hansard.v1.Availability` value.
    pub availability: i32,
    /// When the user expects to be able to reply, in seconds since 1970; 0 if not given.
    pub answer_at_s: i64,
}

impl UserPresence {
    pub fn frame(self) -> Frame {
        let answer_at = (self.answer_at_s != 0).then(|| convert::timestamp_s(self.answer_at_s));
        Frame::Presence(Presence { person: self.person.to_string(), availability: self.availability, answer_at })
    }
}

#[derive(Debug, Clone, PartialEq)]
pub enum ClientFrame {
    /// A keepalive of the transport itself, which carries no request.
    Keepalive,
    /// A valid send, already converted to the proposal to commit.
    Send(Proposal),
    /// Any other frame, including a send that still needs validation.
    Frame(ConnectRequest),
}

impl From<ConnectRequest> for ClientFrame {
    fn from(frame: ConnectRequest) -> Self {
        Self::Frame(frame)
    }
}

/// The wire encoding of a session's frames.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Codec {
    Proto,
    /// ProtoJSON.
    Json,
}

impl Codec {
    pub fn encode(self, frame: Frame) -> Bytes {
        let call = if let Frame::Reply(reply) = &frame { Some(reply.id) } else { None };
        let message = ConnectResponse { frame: Some(frame) };
        match self {
            Self::Proto => message.encode_to_vec().into(),
            Self::Json => json::encode(&message).unwrap_or_else(|error| encoding_failure_frame(call, &error)).into(),
        }
    }

    /// Encodes a frame within the size that every transport accepts. An oversized reply is replaced by an error.
    pub fn encode_bounded(self, frame: Frame) -> Bytes {
        let call = if let Frame::Reply(reply) = &frame { Some(reply.id) } else { None };
        let bytes = self.encode(frame);
        match call {
            Some(id) if bytes.len() > REPLY_BYTES => self.encode(too_large(id, bytes.len())),
            _ => bytes,
        }
    }

    pub fn ack(self, tag: Tag, committed: Committed) -> Bytes {
        let (Tag { request, room, spelling }, Committed { seq, time_us, provisional }) = (tag, committed);
        if self == Self::Proto && spelling.is_canonical() && !provisional {
            return hot::ack(request, room, seq, time_us).into();
        }
        self.encode(Frame::Ack(Ack {
            request_id: request.to_string(),
            room: room.to_string(),
            seq,
            time: Some(convert::timestamp(time_us)),
            provisional,
            request_id_as_sent: spelling.format_if_noncanonical(request),
        }))
    }

    /// Encodes a user's presence. One sign-in causes hundreds of these frames, so the usual ones are written directly.
    pub fn presence(self, presence: UserPresence) -> Bytes {
        let UserPresence { person, availability, answer_at_s } = presence;
        let named = Availability::try_from(availability).ok().filter(|named| *named != Availability::Unspecified);
        match (self, named.filter(|_| answer_at_s == 0)) {
            (Self::Proto, Some(named)) => hot::presence(person, named).into(),
            (Self::Json, Some(named)) => {
                format!(r#"{{"presence":{{"person":"{person}","availability":"{}"}}}}"#, named.as_str_name()).into()
            }
            (_, None) => self.encode(presence.frame()),
        }
    }

    pub fn decode(self, bytes: &[u8]) -> Result<ClientFrame, FrameFault> {
        let frame = match self {
            Self::Proto => {
                if let Some(proposal) = hot::read_send(bytes).and_then(|send| proposals::plain_send(&send)) {
                    return Ok(ClientFrame::Send(proposal));
                }
                let malformed = |error| {
                    FrameFault::Malformed(format!("invalid protobuf frame: {error}"), FrameIds::of_proto(bytes))
                };
                ConnectRequest::decode(bytes).map_err(malformed)
            }
            Self::Json => {
                let text = std::str::from_utf8(bytes)
                    .map_err(|error| FrameFault::Malformed(format!("not UTF-8: {error}"), FrameIds::default()))?;
                json::decode(text).map_err(|error| FrameFault::Malformed(error.to_string(), FrameIds::of_json(text)))
            }
        };
        frame.map(ClientFrame::Frame)
    }
}

/// Builds the replacement for a frame that JSON cannot encode because it has details of a type that only newer nodes
/// know. If the frame answered a `call`, the client still gets a reply to it.
fn encoding_failure_frame(call: Option<u64>, error: &json::JsonError) -> String {
    tracing::error!(%error, "failed to encode a frame as JSON");
    let text = "this router cannot encode the response as JSON";
    let status = Some(status::new(tonic::Code::Internal, reason::INTERNAL, text));
    let frame = match call {
        Some(id) => Frame::Reply(Reply { id, provisional: false, outcome: status.map(reply::Outcome::Status) }),
        None => Frame::Refusal(Refusal { status, ..Refusal::default() }),
    };
    json::encode(&ConnectResponse { frame: Some(frame) }).expect("the router's own refusal can be encoded as JSON")
}

fn too_large(id: u64, found: usize) -> Frame {
    let text = format!("the response has {found} bytes, but the limit is {REPLY_BYTES}; request a smaller page");
    let limit = [("limit", REPLY_BYTES.to_string())];
    let status = status::with_metadata(tonic::Code::ResourceExhausted, reason::REPLY_TOO_LARGE, text, limit);
    Frame::Reply(Reply { id, provisional: false, outcome: Some(reply::Outcome::Status(status)) })
}

#[cfg(test)]
mod tests {
    use hansard_domain::limits::{MAX_NAME_BYTES, MAX_PAGE, MAX_PAGE_BYTES, MAX_TEXT_BYTES, MAX_TOPIC_BYTES};
    use hansard_proto::any::pack;
    use hansard_proto::v1::{Event, ListHistoryResponse, ListRoomsResponse, Room};

    use super::*;

    /// Returns text of control characters, which need the longest escapes in JSON.
    fn text(bytes: usize) -> String {
        "\u{1}".repeat(bytes)
    }

    fn json_round_trip(body: prost_types::Any) -> ConnectResponse {
        let reply = Reply { id: 7, provisional: false, outcome: Some(reply::Outcome::Body(body)) };
        let bytes = Codec::Json.encode_bounded(Frame::Reply(reply));
        assert!(bytes.len() <= REPLY_BYTES, "{} bytes", bytes.len());
        json::decode(std::str::from_utf8(&bytes).unwrap()).unwrap()
    }

    #[test]
    fn presence_has_the_same_bytes_as_the_general_encoding() {
        for codec in [Codec::Proto, Codec::Json] {
            for (availability, answer_at_s) in (0..9).flat_map(|number| [(number, 0), (number, 1_900_000_000)]) {
                let presence = UserPresence { person: PersonId::from_bytes([0xa7; 16]), availability, answer_at_s };
                assert_eq!(codec.presence(presence), codec.encode(presence.frame()));
            }
        }
    }

    // Promise bad-input-is-refused.
    #[test]
    fn largest_pages_fit_and_oversized_reply_is_refused() {
        let id = || "ab".repeat(16);
        let event = |bytes| Event {
            room: id(),
            sender: id(),
            seq: u64::MAX,
            time: Some(convert::timestamp(1_900_000_000_123_456)),
            kind: "message".into(),
            text: text(bytes),
            ..Event::default()
        };
        let history = |events| pack(&ListHistoryResponse { events, ..ListHistoryResponse::default() });
        let few = MAX_PAGE_BYTES / MAX_TEXT_BYTES + 1;
        let room = || Room { id: id(), name: text(MAX_NAME_BYTES), topic: text(MAX_TOPIC_BYTES), ..Room::default() };
        let rooms = (0..MAX_PAGE).map(|_| room()).collect();
        for body in [
            history((0..few).map(|_| event(MAX_TEXT_BYTES)).collect()),
            history((0..MAX_PAGE).map(|_| event(MAX_PAGE_BYTES / MAX_PAGE)).collect()),
            pack(&ListRoomsResponse { rooms, ..ListRoomsResponse::default() }),
        ] {
            let Some(Frame::Reply(Reply { id: 7, provisional: false, outcome })) = json_round_trip(body.clone()).frame
            else {
                panic!()
            };
            assert!(matches!(outcome, Some(reply::Outcome::Body(read)) if read.value.len() == body.value.len()));
        }
        let huge = history((0..few * 2).map(|_| event(MAX_TEXT_BYTES)).collect());
        let Some(Frame::Reply(Reply { id: 7, provisional: false, outcome: Some(reply::Outcome::Status(status)) })) =
            json_round_trip(huge).frame
        else {
            panic!("expected an error reply with the call's id");
        };
        assert!(status::has_reason(&status, reason::REPLY_TOO_LARGE));
    }
}
