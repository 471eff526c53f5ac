//! Frames from a router, with zero-copy views of the frequent kinds.

use std::str::from_utf8;

use hansard_proto::v1::{ConnectResponse, connect_response};
use prost::{Message, bytes::Bytes, encoding::decode_varint};

use crate::ClientError;

/// The field numbers of these frames in a `ConnectResponse`.
const ACK: u64 = 2;
const EVENT: u64 = 6;
/// The number of this field in an `Event`.
const THREAD_SEQ: u64 = 16;

/// An undecoded `ConnectResponse`. It shares a buffer with the frames that arrived with it, so do not keep it for long.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame(pub Bytes);

/// A frame, read without allocating.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum View<'a> {
    /// An event in a followed room.
    Event(EventView<'a>),
    /// A send or a read mark was committed.
    Ack(AckView<'a>),
    /// Any other frame. Use [`Frame::decode`] to read it.
    Other,
}

/// The first fields of an `Event`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct EventView<'a> {
    /// The room's id.
    pub room: &'a str,
    /// The event's seq in the room.
    pub seq: u64,
    /// The event's timestamp in the audit log, in microseconds since 1970.
    pub time_us: i64,
    /// The kind of event, such as `message`.
    pub kind: &'a str,
    /// The id of the user who caused the event.
    pub sender: &'a str,
    /// The text of a message or an edit.
    pub text: &'a str,
}

/// The fields of an `Ack`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct AckView<'a> {
    /// The id of the committed request.
    pub request: u128,
    /// The room's id.
    pub room: &'a str,
    /// The entry's seq or, for a read mark, the mark's position.
    pub seq: u64,
    /// The entry's timestamp in the audit log, in microseconds since 1970.
    pub time_us: i64,
}

impl Frame {
    /// Reads an event or an ack in place.
    pub fn view(&self) -> View<'_> {
        let mut rest = &self.0[..];
        let view = match take_field(&mut rest) {
            Some((EVENT, Value::Bytes(body))) if rest.is_empty() => event(body).map(View::Event),
            Some((ACK, Value::Bytes(body))) if rest.is_empty() => ack(body).map(View::Ack),
            _ => None,
        };
        view.unwrap_or(View::Other)
    }

    /// Returns the seq of the thread's root message if the frame is a reply's event, and otherwise 0.
    pub fn thread_seq(&self) -> u64 {
        let Some((EVENT, Value::Bytes(mut body))) = take_field(&mut &self.0[..]) else { return 0 };
        match std::iter::from_fn(|| take_field(&mut body)).find(|(number, _)| *number == THREAD_SEQ) {
            Some((_, Value::Number(root))) => root,
            _ => 0,
        }
    }

    /// Decodes the whole frame. Returns `None` for a kind of frame that this SDK does not know, which callers should
    /// ignore.
    pub fn decode(&self) -> Result<Option<connect_response::Frame>, ClientError> {
        let response = ConnectResponse::decode(&self.0[..]);
        Ok(response.map_err(|error| ClientError::Protocol(error.to_string()))?.frame)
    }
}

fn event(mut body: &[u8]) -> Option<EventView<'_>> {
    let mut event = EventView::default();
    while !body.is_empty() {
        match take_field(&mut body)? {
            (1, Value::Bytes(room)) => event.room = from_utf8(room).ok()?,
            (2, Value::Number(seq)) => event.seq = seq,
            (3, Value::Bytes(time)) => event.time_us = micros(time)?,
            (4, Value::Bytes(kind)) => event.kind = from_utf8(kind).ok()?,
            (5, Value::Bytes(sender)) => event.sender = from_utf8(sender).ok()?,
            (6, Value::Bytes(text)) => event.text = from_utf8(text).ok()?,
            _ => {}
        }
    }
    Some(event)
}

fn ack(mut body: &[u8]) -> Option<AckView<'_>> {
    let mut ack = AckView::default();
    while !body.is_empty() {
        match take_field(&mut body)? {
            (1, Value::Bytes(id)) => ack.request = u128::from_str_radix(from_utf8(id).ok()?, 16).ok()?,
            (2, Value::Bytes(room)) => ack.room = from_utf8(room).ok()?,
            (3, Value::Number(seq)) => ack.seq = seq,
            (4, Value::Bytes(time)) => ack.time_us = micros(time)?,
            _ => {}
        }
    }
    Some(ack)
}

fn micros(mut body: &[u8]) -> Option<i64> {
    let (mut seconds, mut nanos) = (0, 0);
    while !body.is_empty() {
        match take_field(&mut body)? {
            (1, Value::Number(value)) => seconds = value.cast_signed(),
            (2, Value::Number(value)) => nanos = value.cast_signed(),
            _ => {}
        }
    }
    seconds.checked_mul(1_000_000)?.checked_add(nanos / 1_000)
}

pub(super) enum Value<'a> {
    Number(u64),
    Bytes(&'a [u8]),
    /// A fixed-width value. None of the fields read here has that type.
    Fixed,
}

/// Consumes the first field, and returns its number and value. Returns `None` if the field is malformed.
pub(super) fn take_field<'a>(from: &mut &'a [u8]) -> Option<(u64, Value<'a>)> {
    let key = decode_varint(from).ok()?;
    let value = match key & 7 {
        0 => Value::Number(decode_varint(from).ok()?),
        1 => from.split_off(..8).map(|_| Value::Fixed)?,
        2 => {
            let len = usize::try_from(decode_varint(from).ok()?).ok()?;
            Value::Bytes(from.split_off(..len)?)
        }
        5 => from.split_off(..4).map(|_| Value::Fixed)?,
        _ => return None,
    };
    Some((key >> 3, value))
}
