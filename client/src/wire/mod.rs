//! Low-level sessions for load generators that hold very many. They only carry frames: there is no reconnecting and no
//! request tracking.
//!
//! [`Trunk::connect`] and [`Sockets::connect`] both return [`Sessions`] and [`Events`]. The first opens numbered
//! sessions at one router and sends on them, and the second delivers the router's frames. Each `open` always leads to
//! exactly one [`Event::Closed`], after which the session's number can be reused.

mod frame;
mod issuer;
mod socket;
mod sockets;
mod tickets;
mod trunk;
mod trunk_state;

#[cfg(test)]
mod tests;

use std::sync::Arc;

pub use frame::{AckView, EventView, Frame, View};
use hansard_proto::{
    hot, status,
    v1::{ConnectRequest, Hello, connect_request},
};
pub use hansard_proto::{
    rpc::Status,
    status::{is_unknown_outcome, reason_of, retry_after},
};
pub use issuer::Issuer;
use prost::Message;
pub use prost_types::{Any, Timestamp};
pub use sockets::Sockets;
use tonic::Code;
pub use trunk::Trunk;

/// The close reason of sessions that [`Sessions::abort`] ended.
pub const ABORTED: &str = "ABORTED_BY_CLIENT";
/// The close reason of sessions whose connection could not be established.
pub const CONNECT_FAILED: &str = "CONNECT_FAILED";
/// The close reason of sessions whose connection ended without a status from the router.
pub const CONNECTION_LOST: &str = "CONNECTION_LOST";

/// The maximum size of an outgoing frame, in bytes. Routers refuse far smaller frames, which affects only the frame's
/// session. A frame too large for a trunk message would end all sessions.
const MAX_FRAME_BYTES: usize = 512 << 10;
/// The maximum number of events in a batch, unless a single message from the router contains more.
const BATCH: usize = 4_096;

/// An event on a session.
#[derive(Debug, Clone, PartialEq)]
pub enum Event {
    /// The router sent a frame.
    Frame(Frame),
    /// The session has ended, and its number can be reused. There is no status if [`Sessions::close`] ended it.
    Closed(Option<Status>),
}

/// The reason why a frame was not queued. The failed call has no effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// The send queue is full. It holds 4 MiB on a trunk, or 256 frames on a socket.
    #[error("the send queue is full because the router is not keeping up; try again later")]
    Full,
    /// A session with this number is open.
    #[error("the session number is in use; wait for its Closed event before reusing it")]
    InUse,
    /// No session with this number is open, or the session is closing.
    #[error("no session with this number is open")]
    NotOpen,
    /// The frame is larger than 512 KiB.
    #[error("the frame is too large; the limit is 512 KiB")]
    TooLarge,
    /// The trunk has ended, or [`Sessions::abort`] was called.
    #[error("the connection is closed; reconnect")]
    Ended,
}

/// The operations that trunks and sockets both implement. Frames are already encoded.
trait Transport: Send + Sync {
    fn open(&self, number: u32, hello: Vec<u8>) -> Result<(), WireError>;
    fn send(&self, number: u32, frame: Vec<u8>) -> Result<(), WireError>;
    fn close(&self, number: u32);
    fn set_paused(&self, number: u32, paused: bool);
    fn abort(&self);
}

/// Numbered sessions at one router. No method blocks, and clones refer to the same sessions.
#[derive(Clone)]
pub struct Sessions(Arc<dyn Transport>);

impl Sessions {
    /// Opens a session. If the router admits it, its first event is the `welcome` frame.
    pub fn open(&self, number: u32, hello: Hello) -> Result<(), WireError> {
        self.0.open(number, check_size(encode(connect_request::Frame::Hello(hello)))?)
    }

    /// Sends a frame.
    pub fn send(&self, number: u32, frame: connect_request::Frame) -> Result<(), WireError> {
        self.0.send(number, check_size(encode(frame))?)
    }

    /// Sends a `send` frame with plain text, without allocating strings. Ascending request ids are much cheaper for the
    /// nodes than random ones.
    pub fn send_text(&self, number: u32, request: u128, room: &str, text: &str) -> Result<(), WireError> {
        self.0.send(number, check_size(hot::send(&request.to_be_bytes(), room, text))?)
    }

    /// Closes a session, if it is open. Frames may still arrive before its [`Event::Closed`].
    pub fn close(&self, number: u32) {
        self.0.close(number);
    }

    /// Stops reading from a session, to simulate a slow reader. Frames already in transit still arrive, up to 256 on a
    /// trunk.
    ///
    /// Routers close a session that has left frames unread for 30 s. A socket notices that only after it is resumed.
    pub fn pause(&self, number: u32) {
        self.0.set_paused(number, true);
    }

    /// Lets a paused session read again.
    pub fn resume(&self, number: u32) {
        self.0.set_paused(number, false);
    }

    /// Drops all connections without notifying the router. Every session is closed with the reason [`ABORTED`], and
    /// then [`Events`] ends. Connect again to continue.
    pub fn abort(&self) {
        self.0.abort();
    }
}

/// The events of all sessions. Not reading them applies backpressure to the router. Dropping this aborts all sessions.
pub struct Events {
    source: Source,
    sessions: Sessions,
}

enum Source {
    Trunk(Box<trunk::Reader>),
    Sockets(sockets::Reader),
}

impl Events {
    /// Waits for events, and appends at least one to `batch`, each with its session's number. A session's events stay
    /// in order. Cancel-safe.
    ///
    /// # Errors
    /// Fails when the trunk has ended or was aborted, after every session has received its [`Event::Closed`].
    pub async fn next(&mut self, batch: &mut Vec<(u32, Event)>) -> Result<(), Status> {
        match &mut self.source {
            Source::Trunk(reader) => reader.next(batch).await,
            Source::Sockets(reader) => reader.next(batch).await,
        }
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        self.sessions.abort();
    }
}

fn halves(transport: Arc<dyn Transport>, source: Source) -> (Sessions, Events) {
    let sessions = Sessions(transport);
    (sessions.clone(), Events { source, sessions })
}

/// The status that ended all sessions, and the sessions that have not received their [`Event::Closed`] yet.
struct Shutdown {
    status: Status,
    numbers: Vec<u32>,
}

impl Shutdown {
    fn drain_into(&mut self, batch: &mut Vec<(u32, Event)>) -> Result<(), Status> {
        if self.numbers.is_empty() {
            return Err(self.status.clone());
        }
        let numbers = self.numbers.drain(self.numbers.len().saturating_sub(BATCH)..);
        batch.extend(numbers.map(|number| (number, Event::Closed(Some(self.status.clone())))));
        Ok(())
    }
}

fn encode(frame: connect_request::Frame) -> Vec<u8> {
    ConnectRequest { frame: Some(frame) }.encode_to_vec()
}

fn check_size(frame: Vec<u8>) -> Result<Vec<u8>, WireError> {
    if frame.len() > MAX_FRAME_BYTES { Err(WireError::TooLarge) } else { Ok(frame) }
}

fn aborted() -> Status {
    status::new(Code::Cancelled, ABORTED, "the client aborted the connection")
}

fn lost(message: impl Into<String>) -> Status {
    status::new(Code::Unavailable, CONNECTION_LOST, message)
}
