//! Carries frames in WebSocket messages.

use std::mem::MaybeUninit;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_proto::{FrameIds, status};
use hansard_router_base::reason;
use hansard_router_session::codec::{ClientFrame, Codec, FrameFault};
use hansard_router_session::session::End;
use hansard_runtime::net::BoxIo;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_tungstenite::tungstenite::protocol::frame::coding::{CloseCode, Control, Data, OpCode};

use super::reader::{Message, Reader, Violation};
use super::writer::Writer;
use crate::connection::{Disconnected, Transport};

/// The maximum length of a close frame's reason, in bytes. RFC 6455 allows 125, including the code.
const MAX_CLOSE_REASON: usize = 120;
/// The size of the stack buffer for one socket read, in bytes. It fits one TLS record.
const READ_BYTES: usize = 16 << 10;
/// The most input that is discarded after a violation, in bytes. It is several times the largest message that is read.
const DISCARD_BYTES: u32 = 4 << 20;

/// The progress of closing a connection after a violation.
///
/// Closing a socket with unread input resets the connection, which can destroy the close frame before the client has
/// read it. The server therefore ends its own direction first, and discards input until the client closes too.
#[derive(Clone, Copy)]
enum Linger {
    No,
    ShutDown,
    Discard,
}

/// The server's end of a WebSocket. It holds no buffer while idle.
pub(super) struct WebSocket {
    socket: BoxIo,
    codec: Codec,
    reader: Reader,
    writer: Writer,
    /// Whether a pong still needs flushing. The session is unaware of pongs, and so would not flush it.
    owes_pong: bool,
    /// The violation that stopped the reader. It determines the close code.
    violation: Option<Violation>,
    linger: Linger,
    discarded: u32,
}

impl WebSocket {
    /// Takes over a connection after its handshake. `early` holds the bytes already read after the HTTP request.
    pub(super) fn new(socket: BoxIo, early: &[u8], codec: Codec) -> Self {
        let mut reader = Reader::default();
        reader.add(early);
        let writer = Writer::default();
        Self { socket, codec, reader, writer, owes_pong: false, violation: None, linger: Linger::No, discarded: 0 }
    }

    /// Polls for the next message. Returns `None` if the connection has ended or failed.
    fn poll_message(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Message, Violation>>> {
        loop {
            if let Some(message) = self.reader.take().transpose() {
                return Poll::Ready(Some(message));
            }
            let mut space = [const { MaybeUninit::uninit() }; READ_BYTES];
            let mut read = ReadBuf::uninit(&mut space);
            // The runtime knows whether the socket is readable, so this makes no system call if it is not.
            if ready!(Pin::new(&mut self.socket).poll_read(cx, &mut read)).is_err() || read.filled().is_empty() {
                return Poll::Ready(None);
            }
            self.reader.add(read.filled());
        }
    }

    /// Converts a WebSocket message to a session frame. Returns `None` if the client closes the connection.
    fn frame_of(&mut self, message: Message) -> Option<Result<ClientFrame, FrameFault>> {
        Some(match (message, self.codec) {
            (Message::Text(_), Codec::Proto) => Err(wrong_kind("binary messages")),
            (Message::Binary(_), Codec::Json) => Err(wrong_kind("text messages")),
            (Message::Text(bytes) | Message::Binary(bytes), _) if bytes.len() > MAX_FRAME_BYTES => {
                Err(FrameFault::TooLarge)
            }
            (Message::Text(bytes) | Message::Binary(bytes), codec) => codec.decode(&bytes),
            (Message::Ping(payload), _) => {
                self.writer.pong(&payload);
                self.owes_pong = true;
                Ok(ClientFrame::Keepalive)
            }
            (Message::Pong, _) => Ok(ClientFrame::Keepalive),
            (Message::Close(payload), _) => {
                self.echo_close(&payload);
                return None;
            }
        })
    }

    /// Echoes a close frame, unless its code is one that may not be sent.
    fn echo_close(&mut self, payload: &[u8]) {
        // The codes of RFC 6455, section 7.4, and of IANA's registry. The library's list lacks 1014.
        match payload.first_chunk().map(|code| u16::from_be_bytes(*code)) {
            None | Some(1000..=1003 | 1007..=1014 | 3000..=4999) => {
                self.writer.add(OpCode::Control(Control::Close), payload);
            }
            Some(_) => self.add_close(CloseCode::Protocol, "Protocol violation"),
        }
    }

    fn add_close(&mut self, code: CloseCode, reason: &str) {
        let payload = [&u16::from(code).to_be_bytes(), reason.as_bytes()].concat();
        self.writer.add(OpCode::Control(Control::Close), &payload);
    }

    /// Returns `Ready` once the socket may be dropped; see [`Linger`]. The driver limits how long this takes.
    #[cold]
    fn poll_linger(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        if matches!(self.linger, Linger::ShutDown) {
            ready!(Pin::new(&mut self.socket).poll_shutdown(cx)).map_err(|_| Disconnected)?;
            self.linger = Linger::Discard;
        }
        while self.discarded < DISCARD_BYTES {
            let mut space = [const { MaybeUninit::uninit() }; READ_BYTES];
            let mut read = ReadBuf::uninit(&mut space);
            if ready!(Pin::new(&mut self.socket).poll_read(cx, &mut read)).is_err() || read.filled().is_empty() {
                break;
            }
            self.discarded += read.filled().len() as u32;
        }
        Poll::Ready(Ok(()))
    }

    fn flush_pong(&mut self, cx: &mut Context<'_>) {
        // Write errors are ignored, because the next read reports a broken connection.
        self.owes_pong = self.owes_pong && self.poll_flush(cx).is_pending();
    }
}

impl Transport for WebSocket {
    fn poll_frame(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<ClientFrame, FrameFault>>> {
        self.flush_pong(cx);
        let frame = match ready!(self.poll_message(cx)) {
            Some(Ok(message)) => self.frame_of(message),
            Some(Err(violation)) => {
                self.violation = Some(violation);
                Some(Err(fault_of(violation)))
            }
            None => None,
        };
        self.flush_pong(cx);
        Poll::Ready(frame)
    }

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        if self.writer.is_full() { self.poll_flush(cx) } else { Poll::Ready(Ok(())) }
    }

    fn push(&mut self, frame: Bytes) -> Result<(), Disconnected> {
        let kind = match self.codec {
            Codec::Proto => Data::Binary,
            Codec::Json => Data::Text,
        };
        self.writer.add(OpCode::Data(kind), &frame).then_some(()).ok_or(Disconnected)
    }

    /// Sends a Ping. Browsers and libraries answer it automatically, even when a hidden page's timers are throttled.
    fn probe(&mut self) -> Result<(), Disconnected> {
        self.writer.add(OpCode::Control(Control::Ping), &[]).then_some(()).ok_or(Disconnected)
    }

    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        ready!(self.writer.poll_flush(cx, &mut self.socket)).map_err(|_| Disconnected)?;
        match self.linger {
            Linger::No => Poll::Ready(Ok(())),
            Linger::ShutDown | Linger::Discard => self.poll_linger(cx),
        }
    }

    fn close(&mut self, end: &End) {
        if let Some(frame) = end.reconnect_frame() {
            // An error only means that the client has already closed the connection.
            let _ = self.push(self.codec.encode(frame));
        }
        let reason = end.status.as_ref().and_then(status::reason_of).unwrap_or_default();
        let code = match reason.as_str() {
            "" => CloseCode::Normal,
            reason::FRAME_TOO_LARGE => CloseCode::Size,
            reason::FRAME_MALFORMED if self.violation == Some(Violation::Protocol) => CloseCode::Protocol,
            reason::FRAME_MALFORMED if self.violation == Some(Violation::NotUtf8) => CloseCode::Invalid,
            _ if end.should_reconnect() => CloseCode::Away,
            _ => CloseCode::Policy,
        };
        self.add_close(code, &reason.chars().take(MAX_CLOSE_REASON).collect::<String>());
        if self.violation.is_some() {
            self.linger = Linger::ShutDown;
        }
    }
}

fn wrong_kind(wanted: &str) -> FrameFault {
    FrameFault::Malformed(format!("this subprotocol accepts {wanted} only"), FrameIds::default())
}

/// Converts a violation to the fault that ends the session.
fn fault_of(violation: Violation) -> FrameFault {
    match violation {
        Violation::TooLarge => FrameFault::TooLarge,
        Violation::NotUtf8 => FrameFault::Broken("a text message or a close reason is not UTF-8".to_owned()),
        Violation::Protocol => FrameFault::Broken(
            "a WebSocket frame violates RFC 6455; check its mask, opcode, reserved bits, length and fragment order"
                .to_owned(),
        ),
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use futures_util::{FutureExt, StreamExt};
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
    use tokio_tungstenite::WebSocketStream;
    use tokio_tungstenite::tungstenite::Message;
    use tokio_tungstenite::tungstenite::protocol::Role;

    use super::*;
    use crate::websocket::reader::tests::frame;
    use crate::websocket::writer::BATCH_BYTES;

    /// Returns the server's end, which has already received `early`, and the client's end. The pipe buffers 100 bytes.
    fn pair(early: &[u8]) -> (WebSocket, DuplexStream) {
        let (near, far) = tokio::io::duplex(100);
        (WebSocket::new(Box::new(near), early, Codec::Proto), far)
    }

    #[tokio::test]
    async fn slow_client_gets_every_frame_and_buffer_is_freed() {
        let (mut server, far) = pair(&[]);
        let sent = [0, 125, 126, 65_535, 65_536, 1].map(|length| Bytes::from(vec![length as u8; length]));
        let writing = async {
            for payload in &sent {
                poll_fn(|cx| server.poll_ready(cx)).await.unwrap();
                server.push(payload.clone()).unwrap();
            }
            poll_fn(|cx| server.poll_flush(cx)).await.unwrap();
        };
        let client = WebSocketStream::from_raw_socket(far, Role::Client, None).await;
        let ((), received) = tokio::join!(writing, client.take(sent.len()).map(Result::unwrap).collect::<Vec<_>>());
        assert!(received == sent.map(Message::Binary));
        assert_eq!(server.writer.capacity(), 0);
    }

    #[tokio::test]
    async fn ping_flood_is_bounded_and_last_ping_is_answered() {
        let mut pings = frame(0x89, &[1; 125]).repeat(4 * BATCH_BYTES / 125);
        pings.extend(frame(0x89, b"last"));
        let (mut server, far) = pair(&pings);
        while let Some(frame) = poll_fn(|cx| server.poll_frame(cx)).now_or_never() {
            assert!(matches!(frame, Some(Ok(ClientFrame::Keepalive))));
        }
        assert!(server.writer.capacity() <= 2 * BATCH_BYTES);
        let mut client = WebSocketStream::from_raw_socket(far, Role::Client, None).await;
        let answered = async { while client.next().await.unwrap().unwrap() != Message::Pong("last".into()) {} };
        tokio::select! {
            () = answered => {}
            _ = poll_fn(|cx| server.poll_frame(cx)) => panic!("nothing more was sent"),
        }
    }

    #[tokio::test]
    async fn close_is_echoed_and_nothing_is_sent_afterwards() {
        let cases: [(&[u8], &[u8]); 5] = [
            (b"", b"\x88\x00"),
            (b"\x03\xe9bye", b"\x88\x05\x03\xe9bye"),
            (b"\x03\xf6", b"\x88\x02\x03\xf6"),
            (b"\x03\xf7", b"\x88\x14\x03\xeaProtocol violation"),
            (b"\x03\xed", b"\x88\x14\x03\xeaProtocol violation"),
        ];
        for (payload, expected) in cases {
            let (mut server, mut far) = pair(&[]);
            far.write_all(&[frame(0x88, payload), frame(0x89, b"")].concat()).await.unwrap();
            assert!(poll_fn(|cx| server.poll_frame(cx)).await.is_none());
            assert_eq!(server.push(Bytes::new()), Err(Disconnected));
            poll_fn(|cx| server.poll_flush(cx)).await.unwrap();
            drop(server);
            let mut response = Vec::new();
            far.read_to_end(&mut response).await.unwrap();
            assert_eq!(response, expected);
        }
    }
}
