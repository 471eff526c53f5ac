//! Reassembles a client's bytes into WebSocket messages (RFC 6455, section 5). Only incomplete data is buffered.

use std::io::Cursor;

use bytes::{Buf, Bytes, BytesMut};
use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{Control, Data, OpCode};

/// Maximum message size that is read, in bytes. Smaller messages that exceed the frame limit get an error that states
/// that limit.
pub(super) const READ_BOUND: usize = 1 << 20;
/// The maximum payload of a control frame, in bytes.
const CONTROL_BYTES: u64 = 125;

/// A complete WebSocket message.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Message {
    /// The payload is valid UTF-8.
    Text(Bytes),
    Binary(Bytes),
    Ping(Bytes),
    Pong,
    /// The payload is either empty, or a two-byte code followed by a UTF-8 reason.
    Close(Bytes),
}

/// An error in the client's bytes, after which nothing more can be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Violation {
    TooLarge,
    NotUtf8,
    /// Any other breach of the RFC.
    Protocol,
}

/// Buffers a client's bytes until they form a complete message. It holds no memory while empty.
#[derive(Debug, Default)]
pub(crate) struct Reader {
    unread: BytesMut,
    /// The kind of a fragmented message, and its payload so far.
    fragments: Option<(Data, Vec<u8>)>,
}

impl Reader {
    /// Appends bytes from the socket. The caller must take all complete messages first, which bounds the buffer.
    pub(crate) fn add(&mut self, bytes: &[u8]) {
        self.unread.extend_from_slice(bytes);
    }

    /// Returns the next message, if it has arrived completely.
    pub(crate) fn take(&mut self) -> Result<Option<Message>, Violation> {
        while let Some((header, payload)) = self.frame()? {
            let message = match header.opcode {
                OpCode::Control(kind) => Some(control(kind, payload)?),
                OpCode::Data(kind) => self.data(kind, header.is_final, payload)?,
            };
            if message.is_some() {
                return Ok(message);
            }
        }
        Ok(None)
    }

    /// Returns the next frame with its payload unmasked, if it has arrived completely.
    fn frame(&mut self) -> Result<Option<(FrameHeader, Bytes)>, Violation> {
        if self.unread.is_empty() {
            return Ok(None);
        }
        let mut cursor = Cursor::new(&self.unread[..]);
        let Some((header, length)) = FrameHeader::parse(&mut cursor).map_err(|_| Violation::Protocol)? else {
            return Ok(None);
        };
        if matches!(header.opcode, OpCode::Control(_)) && (length > CONTROL_BYTES || !header.is_final) {
            return Err(Violation::Protocol);
        }
        let length = usize::try_from(length).ok().filter(|length| *length <= READ_BOUND).ok_or(Violation::TooLarge)?;
        // The reserved bits must be zero, because no extension is ever negotiated.
        let mask = header.mask.filter(|_| !(header.rsv1 || header.rsv2 || header.rsv3)).ok_or(Violation::Protocol)?;
        let header_bytes = cursor.position() as usize;
        if self.unread.len() < header_bytes + length {
            return Ok(None);
        }
        self.unread.advance(header_bytes);
        let mut payload = match self.unread.len() == length {
            true => std::mem::take(&mut self.unread),
            false => self.unread.split_to(length),
        };
        unmask(&mut payload, mask);
        Ok(Some((header, payload.freeze())))
    }

    fn data(&mut self, kind: Data, is_final: bool, payload: Bytes) -> Result<Option<Message>, Violation> {
        let (kind, mut so_far) = match (kind, self.fragments.take()) {
            (Data::Text | Data::Binary, None) if is_final => return complete_message(kind, payload).map(Some),
            (Data::Text | Data::Binary, None) => (kind, Vec::new()),
            (Data::Continue, Some(begun)) => begun,
            _ => return Err(Violation::Protocol),
        };
        if so_far.len() + payload.len() > READ_BOUND {
            return Err(Violation::TooLarge);
        }
        let checked = so_far.len();
        so_far.extend_from_slice(&payload);
        if is_final {
            return complete_message(kind, so_far.into()).map(Some);
        }
        if kind == Data::Text {
            check_utf8_prefix(&so_far, checked)?;
        }
        self.fragments = Some((kind, so_far));
        Ok(None)
    }
}

fn complete_message(kind: Data, payload: Bytes) -> Result<Message, Violation> {
    match kind {
        Data::Text => check_utf8(&payload).map(|()| Message::Text(payload)),
        _ => Ok(Message::Binary(payload)),
    }
}

fn control(kind: Control, payload: Bytes) -> Result<Message, Violation> {
    match (kind, payload.len()) {
        (Control::Ping, _) => Ok(Message::Ping(payload)),
        (Control::Pong, _) => Ok(Message::Pong),
        (Control::Close, 0) => Ok(Message::Close(payload)),
        (Control::Close, 2..) => check_utf8(&payload[2..]).map(|()| Message::Close(payload)),
        _ => Err(Violation::Protocol),
    }
}

fn check_utf8(text: &[u8]) -> Result<(), Violation> {
    str::from_utf8(text).map(drop).map_err(|_| Violation::NotUtf8)
}

/// Checks a text whose last character may be incomplete. Its first `checked` bytes have passed this check before.
fn check_utf8_prefix(text: &[u8], checked: usize) -> Result<(), Violation> {
    let is_continuation = |byte: &u8| byte & 0xc0 == 0x80;
    let last_character = text[..checked].iter().rposition(|byte| !is_continuation(byte)).unwrap_or(0);
    match str::from_utf8(&text[last_character..]) {
        Err(error) if error.error_len().is_some() => Err(Violation::NotUtf8),
        _ => Ok(()),
    }
}

/// Unmasks a payload in four-byte words, which the compiler turns into vector instructions.
fn unmask(payload: &mut [u8], mask: [u8; 4]) {
    let (words, rest) = payload.as_chunks_mut::<4>();
    for word in words {
        *word = (u32::from_ne_bytes(*word) ^ u32::from_ne_bytes(mask)).to_ne_bytes();
    }
    rest.iter_mut().zip(mask).for_each(|(byte, mask)| *byte ^= mask);
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Builds a masked client frame. `first` is its first byte: the final bit, the reserved bits and the opcode.
    pub(in crate::websocket) fn frame(first: u8, payload: &[u8]) -> Vec<u8> {
        let (mask, mut bytes) = ([0x37, 0xfa, 0x21, 0x3d], Vec::new());
        FrameHeader { mask: Some(mask), ..FrameHeader::default() }.format(payload.len() as u64, &mut bytes).unwrap();
        bytes[0] = first;
        bytes.extend(payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask));
        bytes
    }

    fn read(bytes: &[u8], chunk_size: usize) -> Result<Vec<Message>, Violation> {
        let (mut reader, mut messages) = (Reader::default(), Vec::new());
        for piece in bytes.chunks(chunk_size) {
            reader.add(piece);
            while let Some(message) = reader.take()? {
                messages.push(message);
            }
        }
        assert!(reader.unread.capacity() == 0 && reader.fragments.is_none(), "an idle reader holds nothing");
        Ok(messages)
    }

    #[test]
    fn parsed_messages_do_not_depend_on_socket_read_size() {
        let (middle, long) = (vec![7; 126], vec![9; 65_537]);
        let frames = [
            // The example of the RFC's section 5.7.
            vec![0x81, 0x85, 0x37, 0xfa, 0x21, 0x3d, 0x7f, 0x9f, 0x4d, 0x51, 0x58],
            // A character may be split across fragments, and control frames may appear between fragments.
            frame(0x01, b"gr\xc3"),
            frame(0x89, b"there?"),
            frame(0x00, b""),
            frame(0x8a, b""),
            frame(0x80, b"\xbcn"),
            frame(0x82, &middle),
            frame(0x82, &long),
            frame(0x88, b"\x03\xe8bye"),
            frame(0x88, b""),
        ];
        let expected = [
            Message::Text("Hello".into()),
            Message::Ping("there?".into()),
            Message::Pong,
            Message::Text("grün".into()),
            Message::Binary(middle.into()),
            Message::Binary(long.into()),
            Message::Close(Bytes::from_static(b"\x03\xe8bye")),
            Message::Close(Bytes::new()),
        ];
        for chunk_size in [1, 3, 13, 4_096, usize::MAX] {
            assert!(read(&frames.concat(), chunk_size).unwrap() == expected, "{chunk_size} bytes at once");
        }
    }

    #[test]
    fn text_may_be_fragmented_at_every_byte() {
        let text = "a\u{fc}\u{20ac}\u{1f600}";
        let middle: Vec<u8> = text.bytes().flat_map(|byte| frame(0x00, &[byte])).collect();
        let bytes = [frame(0x01, b""), middle, frame(0x80, b"")].concat();
        assert_eq!(read(&bytes, 4_096), Ok(vec![Message::Text(text.into())]));
    }

    #[test]
    fn frames_that_violate_the_rfc_are_rejected() {
        use Violation::{NotUtf8, Protocol, TooLarge};
        let half = vec![0; READ_BOUND / 2 + 1];
        for (what, bytes, expected) in [
            ("no mask", vec![0x82, 0x01, 0x00], Protocol),
            ("the first reserved bit", frame(0xc2, b""), Protocol),
            ("the second", frame(0xa2, b""), Protocol),
            ("the third", frame(0x92, b""), Protocol),
            ("a reserved kind of data", frame(0x83, b""), Protocol),
            ("a reserved kind of control", frame(0x8b, b""), Protocol),
            ("a fragment of a ping", frame(0x09, b""), Protocol),
            ("a continuation of nothing", frame(0x80, b""), Protocol),
            ("a message inside another", [frame(0x01, b"a"), frame(0x81, b"b")].concat(), Protocol),
            ("half a close code", frame(0x88, b"\x03"), Protocol),
            ("a text", frame(0x81, b"\xff"), NotUtf8),
            ("a text in fragments", [frame(0x01, b"a"), frame(0x80, b"\xc3")].concat(), NotUtf8),
            ("a close reason", frame(0x88, b"\x03\xe8\xff"), NotUtf8),
            ("an unfinished text", frame(0x01, b"a\xff"), NotUtf8),
            ("a character across unfinished fragments", [frame(0x01, b"a\xc3"), frame(0x00, b"b")].concat(), NotUtf8),
            ("a long ping", frame(0x89, &[0; 126]), Protocol),
            ("the header of a huge ping", [&[0x89][..], &[0xff; 13]].concat(), Protocol),
            ("only a header", [&[0x82][..], &[0xff; 13]].concat(), TooLarge),
            ("fragments together", [frame(0x02, &half), frame(0x00, &half)].concat(), TooLarge),
        ] {
            assert_eq!(read(&bytes, 4_096), Err(expected), "{what}");
        }
    }
}
