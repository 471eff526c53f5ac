//! Carries frames in WebSocket messages.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use axum::extract::ws::{CloseFrame, Message, Utf8Bytes, WebSocket, close_code};
use bytes::Bytes;
use futures_util::{Sink as _, StreamExt};
use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_proto::{FrameIds, status};
use hansard_router_base::reason;
use hansard_router_session::codec::{ClientFrame, Codec, FrameFault};
use hansard_router_session::session::End;

use crate::connection::{Disconnected, Transport};

/// Longest reason in a close frame, bytes (RFC 6455: 125 with the code).
const MAX_CLOSE_REASON: usize = 120;

pub(super) struct Socket {
    socket: WebSocket,
    codec: Codec,
    farewell: VecDeque<Message>,
}

impl Socket {
    pub(super) fn new(socket: WebSocket, codec: Codec) -> Self {
        Self { socket, codec, farewell: VecDeque::new() }
    }

    fn decode(&self, message: Result<Message, axum::Error>) -> Option<Result<ClientFrame, FrameFault>> {
        let bytes = match (message, self.codec) {
            (Ok(Message::Text(text)), Codec::Json) => Bytes::from(text),
            (Ok(Message::Binary(bytes)), Codec::Proto) => bytes,
            (Ok(Message::Text(_)), Codec::Proto) => return Some(Err(wrong_kind("binary messages"))),
            (Ok(Message::Binary(_)), Codec::Json) => return Some(Err(wrong_kind("text messages"))),
            (Ok(Message::Ping(_) | Message::Pong(_)), _) => return Some(Ok(ClientFrame::Nothing)),
            (Ok(Message::Close(_)), _) => return None,
            (Err(error), _) => return fault(&error.to_string()).map(Err),
        };
        if bytes.len() > MAX_FRAME_BYTES {
            return Some(Err(FrameFault::TooLarge));
        }
        Some(self.codec.decode(&bytes))
    }

    fn message(&self, frame: Bytes) -> Result<Message, Disconnected> {
        Ok(match self.codec {
            Codec::Proto => Message::Binary(frame),
            Codec::Json => Message::Text(Utf8Bytes::try_from(frame).map_err(|_| Disconnected)?),
        })
    }

    fn start(&mut self, message: Message) -> Result<(), Disconnected> {
        Pin::new(&mut self.socket).start_send(message).map_err(|_| Disconnected)
    }
}

impl Transport for Socket {
    fn poll_frame(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<ClientFrame, FrameFault>>> {
        self.socket.poll_next_unpin(cx).map(|message| self.decode(message?))
    }

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        Pin::new(&mut self.socket).poll_ready(cx).map_err(|_| Disconnected)
    }

    fn push(&mut self, frame: Bytes) -> Result<(), Disconnected> {
        self.start(self.message(frame)?)
    }

    /// Sends a Ping. Browsers and libraries answer it automatically, even when a hidden page's timers are throttled.
    fn probe(&mut self) -> Result<(), Disconnected> {
        self.start(Message::Ping(Bytes::new()))
    }

    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>> {
        while !self.farewell.is_empty() {
            ready!(self.poll_ready(cx))?;
            self.farewell.pop_front().map_or(Ok(()), |message| self.start(message))?;
        }
        Pin::new(&mut self.socket).poll_flush(cx).map_err(|_| Disconnected)
    }

    fn close(&mut self, end: &End) {
        let last = end.farewell().and_then(|frame| self.message(self.codec.encode(frame)).ok());
        self.farewell.extend(last.into_iter().chain([Message::Close(Some(close_frame(end)))]));
    }
}

fn wrong_kind(wanted: &str) -> FrameFault {
    FrameFault::Malformed(format!("this subprotocol has {wanted} only"), FrameIds::default())
}

/// Maps a read error of the WebSocket library to a fault. The library reads nothing after such an error.
fn fault(error: &str) -> Option<FrameFault> {
    let error = error.to_ascii_lowercase();
    if error.contains("too long") || error.contains("too large") || error.contains("too big") {
        Some(FrameFault::TooLarge)
    } else if error.contains("utf-8") || error.contains("utf8") {
        Some(FrameFault::Broken("a text message is not UTF-8".to_owned()))
    } else {
        None
    }
}

fn close_frame(end: &End) -> CloseFrame {
    let reason = end.status.as_ref().and_then(status::reason_of).unwrap_or_default();
    let code = match reason.as_str() {
        "" => close_code::NORMAL,
        reason::FRAME_TOO_LARGE => close_code::SIZE,
        _ if end.invites_back() => close_code::AWAY,
        _ => close_code::POLICY,
    };
    let reason: String = reason.chars().take(MAX_CLOSE_REASON).collect();
    CloseFrame { code, reason: reason.into() }
}
