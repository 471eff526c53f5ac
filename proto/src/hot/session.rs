//! The fast encoding of a session's sends, acks, events and presences.

use hansard_domain::{PersonId, RequestId, RoomId};
use prost::Message;
use prost_types::Timestamp;

use super::fields::{FieldBuffer, bytes_len, delimited_len, id_of_digits, number_len, take, take_number};
use crate::convert::timestamp;
use crate::v1::{Availability, Event};

/// The field numbers of `ConnectRequest.send`, and of `ack`, `event` and `presence` in `ConnectResponse`.
const SEND: u32 = 2;
const ACK: u32 = 2;
const EVENT: u32 = 6;
const PRESENCE: u32 = 9;

/// A `ConnectRequest` that carries a `Send`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SendFrame<'a> {
    pub request: RequestId,
    pub room: RoomId,
    pub text: &'a str,
}

/// A `ConnectResponse` that carries an `Ack`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct AckFrame<'a> {
    pub request: RequestId,
    /// The room id, as hexadecimal digits.
    pub room: &'a str,
    pub seq: u64,
    pub time: Timestamp,
}

/// Encodes a send frame. `room` is not validated.
pub fn send(request: &[u8; 16], room: &str, text: &str) -> Vec<u8> {
    let body = 34 + bytes_len(room.len()) + bytes_len(text.len());
    let mut out = Vec::with_capacity(delimited_len(body));
    let mut buffer = FieldBuffer::new();
    buffer.head(SEND, body);
    buffer.digits(1, request);
    buffer.text_head(2, room.len());
    out.extend_from_slice(buffer.take());
    out.extend_from_slice(room.as_bytes());
    buffer.text_head(3, text.len());
    out.extend_from_slice(buffer.take());
    out.extend_from_slice(text.as_bytes());
    out
}

/// Decodes a send frame. Returns `None` unless its encoding and ids are canonical.
pub fn read_send(frame: &[u8]) -> Option<SendFrame<'_>> {
    let mut rest = frame;
    let mut send = take(&mut rest, SEND)?;
    let (request, room, text) = (take(&mut send, 1)?, take(&mut send, 2)?, take(&mut send, 3)?);
    if !rest.is_empty() || !send.is_empty() {
        return None;
    }
    Some(SendFrame {
        request: RequestId::from_bytes(id_of_digits(request)?),
        room: RoomId::from_bytes(id_of_digits(room)?),
        text: std::str::from_utf8(text).ok()?,
    })
}

pub fn ack(request: RequestId, room: RoomId, seq: u64, time_us: i64) -> Vec<u8> {
    let time = timestamp(time_us);
    let (seconds, nanos) = (time.seconds.cast_unsigned(), i64::from(time.nanos).cast_unsigned());
    let time = number_len(seconds) + number_len(nanos);
    let body = 34 + 34 + number_len(seq) + delimited_len(time);
    let mut buffer = FieldBuffer::new();
    buffer.head(ACK, body);
    buffer.digits(1, request.as_bytes());
    buffer.digits(2, room.as_bytes());
    buffer.number(3, seq);
    buffer.head(4, time);
    buffer.number(1, seconds);
    buffer.number(2, nanos);
    buffer.take().to_vec()
}

/// Encodes a `ConnectResponse` that carries a `Presence` without `answer_at`.
pub fn presence(person: PersonId, availability: Availability) -> Vec<u8> {
    let mut buffer = FieldBuffer::new();
    buffer.head(PRESENCE, 34 + number_len(availability as u64));
    buffer.digits(1, person.as_bytes());
    buffer.number(2, availability as u64);
    buffer.take().to_vec()
}

/// Decodes an ack frame. Returns `None` unless its encoding and ids are canonical.
pub fn read_ack(frame: &[u8]) -> Option<AckFrame<'_>> {
    let mut rest = frame;
    let mut ack = take(&mut rest, ACK)?;
    let (request, room) = (take(&mut ack, 1)?, take(&mut ack, 2)?);
    let seq = take_number(&mut ack, 3)?;
    let mut time = take(&mut ack, 4)?;
    let (seconds, nanos) = (take_number(&mut time, 1)?.cast_signed(), take_number(&mut time, 2)?);
    if !rest.is_empty() || !ack.is_empty() || !time.is_empty() {
        return None;
    }
    id_of_digits(room)?;
    Some(AckFrame {
        request: RequestId::from_bytes(id_of_digits(request)?),
        room: std::str::from_utf8(room).ok()?,
        seq,
        time: Timestamp { seconds, nanos: i32::try_from(nanos).ok()? },
    })
}

/// Encodes an event frame. The generated code would measure the event's many fields twice.
pub fn event(event: &Event) -> Vec<u8> {
    let body = event.encoded_len();
    let mut out = Vec::with_capacity(delimited_len(body));
    let mut buffer = FieldBuffer::new();
    buffer.head(EVENT, body);
    out.extend_from_slice(buffer.take());
    event.encode_raw(&mut out);
    out
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::v1::{Ack, ConnectRequest, ConnectResponse, Ping, Send, connect_request, connect_response};

    fn send(request_id: String, room: String, text: String) -> Vec<u8> {
        let frame = Some(connect_request::Frame::Send(Send { request_id, room, text, ..Send::default() }));
        ConnectRequest { frame }.encode_to_vec()
    }

    proptest! {
        #[test]
        fn read_send_decodes_generated_encoding(request: [u8; 16], room: [u8; 16], text in "\\PC{1,80}") {
            let (request, room) = (RequestId::from_bytes(request), RoomId::from_bytes(room));
            let frame = send(request.to_string(), room.to_string(), text.clone());
            prop_assert_eq!(read_send(&frame), Some(SendFrame { request, room, text: &text }));
        }

        #[test]
        fn send_matches_generated_encoder(request: [u8; 16], room in "\\PC{0,200}", text in "\\PC{0,200}") {
            let frame = super::send(&request, &room, &text);
            prop_assert_eq!(frame, send(RequestId::from_bytes(request).to_string(), room, text));
        }

        #[test]
        fn ack_matches_generated_encoder(request: [u8; 16], room: [u8; 16], seq: u64, time_us: i64) {
            let (request, room) = (RequestId::from_bytes(request), RoomId::from_bytes(room));
            let time = timestamp(time_us);
            let (request_id, time_of) = (request.to_string(), Some(time));
            let message = Ack { request_id, room: room.to_string(), seq, time: time_of, ..Ack::default() };
            let frame = Some(connect_response::Frame::Ack(message));
            let bytes = ack(request, room, seq, time_us);
            prop_assert_eq!(&bytes, &ConnectResponse { frame }.encode_to_vec());
            prop_assert_eq!(read_ack(&bytes), Some(AckFrame { request, room: &room.to_string(), seq, time }));
        }

        #[test]
        fn event_matches_generated_encoder(seq: u64, text in "\\PC{0,200}", also_in_room: bool) {
            for message in [Event { seq, text, also_in_room, ..Event::default() }, Event::default()] {
                let bytes = event(&message);
                let frame = Some(connect_response::Frame::Event(message));
                prop_assert_eq!(bytes, ConnectResponse { frame }.encode_to_vec());
            }
        }

        #[test]
        fn corrupted_frames_decode_like_generated_code_or_are_rejected(
            request: [u8; 16], text in "\\PC{0,20}", at: prop::sample::Index, byte: u8, cut: prop::sample::Index,
        ) {
            let request = RequestId::from_bytes(request).to_string();
            let mut frame = send(request.clone(), request, text);
            let at = at.index(frame.len());
            frame[at] = byte;
            frame.truncate(frame.len() - cut.index(3));
            if let Some(SendFrame { request, room, text }) = read_send(&frame) {
                let (request_id, room) = (request.to_string(), room.to_string());
                let message = Send { request_id, room, text: text.to_owned(), ..Send::default() };
                let same = ConnectRequest { frame: Some(connect_request::Frame::Send(message)) };
                prop_assert_eq!(ConnectRequest::decode(frame.as_slice()), Ok(same));
            }
            let mut frame = ack(RequestId::from_bytes([3; 16]), RoomId::from_bytes([4; 16]), 5, 6_000_007);
            let at = at % frame.len();
            frame[at] = byte;
            if let Some(AckFrame { request, room, seq, time }) = read_ack(&frame) {
                let (request_id, room) = (request.to_string(), room.to_owned());
                let message = Ack { request_id, room, seq, time: Some(time), ..Ack::default() };
                let same = ConnectResponse { frame: Some(connect_response::Frame::Ack(message)) };
                prop_assert_eq!(ConnectResponse::decode(frame.as_slice()), Ok(same));
            }
        }
    }

    #[test]
    fn non_canonical_frames_fall_back_to_generated_code() {
        let id = "0a".repeat(16);
        let plain = send(id.clone(), id.clone(), "x".into());
        assert!(read_send(&plain).is_some());
        assert!(
            read_send(&[plain.clone(), plain].concat()).is_none(),
            "in protobuf, the last occurrence of a field wins"
        );
        assert!(read_send(&send(id.to_uppercase(), id.clone(), "x".into())).is_none());
        assert!(read_send(&send(id.clone(), id, String::new())).is_none());
        let ping = ConnectRequest { frame: Some(connect_request::Frame::Ping(Ping { nonce: 1 })) };
        assert!(read_send(&ping.encode_to_vec()).is_none());
        assert!(read_send(&[]).is_none() && read_ack(&[]).is_none());
    }
}
