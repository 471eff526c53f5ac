//! The two traits that a transport (gRPC or WebSocket) implements, and the queue of frames for the client.

use std::collections::VecDeque;
use std::future::Future;

use bytes::Bytes;
use hansard_router_session::codec::{ClientFrame, FrameFault};
use hansard_router_session::session::End;

/// The other side is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Disconnected;

/// Where frames come from.
pub(crate) trait FrameSource: Send {
    /// The next frame; `None` when the client is gone. Cancel safe.
    fn next(&mut self) -> impl Future<Output = Option<Result<ClientFrame, FrameFault>>> + Send;
}

/// Where frames go.
pub(crate) trait FrameSink: Send {
    /// Returns when a frame can be pushed. Cancel safe.
    fn ready(&mut self) -> impl Future<Output = Result<(), Disconnected>> + Send;
    /// Takes a frame; only after `ready`.
    fn push(&mut self, frame: Bytes) -> Result<(), Disconnected>;
    /// Sends a keepalive probe if the transport has one that clients answer automatically. Call only after `ready`.
    fn probe(&mut self) -> Result<(), Disconnected>;
    /// Returns when all that was pushed has been handed on. Cancel safe.
    fn flush(&mut self) -> impl Future<Output = Result<(), Disconnected>> + Send;
    /// Ends the stream and says why.
    fn close(&mut self, end: &End) -> impl Future<Output = ()> + Send;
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
