//! The trait that each transport (gRPC, WebSocket or trunk) implements, and the queue of outbound frames.

use std::collections::VecDeque;
use std::task::{Context, Poll};

use bytes::Bytes;
use hansard_router_session::codec::{ClientFrame, FrameFault};
use hansard_router_session::session::End;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Disconnected;

/// Carries the frames of one session. The interface is poll-based, so that a waiting session stores no future.
pub(crate) trait Transport {
    /// Polls for the next frame. Returns `None` once the client has disconnected.
    fn poll_frame(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<ClientFrame, FrameFault>>>;
    /// Ready when a frame can be pushed.
    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>>;
    /// Buffers a frame for sending. Call it only after `poll_ready` has returned `Ready`.
    fn push(&mut self, frame: Bytes) -> Result<(), Disconnected>;
    /// Sends a keepalive probe if the transport has one that clients answer automatically; only after `poll_ready`.
    fn probe(&mut self) -> Result<(), Disconnected>;
    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>>;
    /// Queues the end of the stream and its reason, even if the buffer is full. Only `poll_flush` may be called
    /// afterwards.
    fn close(&mut self, end: &End);
}

#[derive(Debug, Default)]
pub(crate) struct Outbound {
    frames: VecDeque<Bytes>,
    bytes: usize,
    /// Whether to send a keepalive probe after the queued frames.
    pub(crate) probe: bool,
}

impl Outbound {
    pub(crate) fn push(&mut self, frame: Bytes) {
        self.bytes += frame.len();
        self.frames.push_back(frame);
    }

    pub(crate) fn pop(&mut self) -> Option<Bytes> {
        let frame = self.frames.pop_front()?;
        self.bytes -= frame.len();
        if self.frames.is_empty() {
            // Idle connections hold no buffers.
            self.frames = VecDeque::new();
        }
        Some(frame)
    }

    pub(crate) fn len(&self) -> usize {
        self.frames.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.frames.is_empty()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }
}
