//! What a transport (gRPC, WebSocket or a trunk) implements, and the queue of frames for the client.

use std::collections::VecDeque;
use std::task::{Context, Poll};

use bytes::Bytes;
use hansard_router_session::codec::{ClientFrame, FrameFault};
use hansard_router_session::session::End;

/// The other side is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Disconnected;

/// Carries the frames of one session. It is polled, so that a session that waits keeps no future.
pub(crate) trait Transport {
    /// The next frame; `None` when the client is gone.
    fn poll_frame(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<ClientFrame, FrameFault>>>;
    /// Ready when a frame can be pushed.
    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>>;
    /// Takes a frame; only after `poll_ready`.
    fn push(&mut self, frame: Bytes) -> Result<(), Disconnected>;
    /// Sends a keepalive probe if the transport has one that clients answer automatically; only after `poll_ready`.
    fn probe(&mut self) -> Result<(), Disconnected>;
    /// Ready when all that was pushed has been handed on.
    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Disconnected>>;
    /// Queues the end of the stream and its reason, whether there is room or not. Only `poll_flush` follows.
    fn close(&mut self, end: &End);
}

/// Frames that wait for the client.
#[derive(Debug, Default)]
pub(crate) struct Outbound {
    frames: VecDeque<Bytes>,
    bytes: usize,
    /// The client is to be asked for a sign of life, once it has taken the frames.
    pub(crate) probe: bool,
}

impl Outbound {
    /// Adds a frame.
    pub(crate) fn push(&mut self, frame: Bytes) {
        self.bytes += frame.len();
        self.frames.push_back(frame);
    }

    /// Takes the oldest frame.
    pub(crate) fn pop(&mut self) -> Option<Bytes> {
        let frame = self.frames.pop_front()?;
        self.bytes -= frame.len();
        if self.frames.is_empty() {
            // Idle connections hold no buffers.
            self.frames = VecDeque::new();
        }
        Some(frame)
    }

    /// How many wait.
    pub(crate) fn len(&self) -> usize {
        self.frames.len()
    }

    /// Whether none waits.
    pub(crate) fn is_empty(&self) -> bool {
        self.frames.is_empty()
    }

    /// Their bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }
}
