//! Bare sessions, for load generators that hold very many: only frames, no reconnecting and no tracking.
//!
//! [`Trunk::connect`] and [`Sockets::connect`] both give [`Sessions`], by which numbered sessions at one router are
//! opened and spoken on, and [`Events`], which hands out what the router says. Each `open` is answered by exactly one
//! [`Event::Closed`], whatever happens, and from then on its number is free.

mod frame;
mod issuer;
mod socket;
mod sockets;
mod tickets;
mod trunk;
mod trunk_state;

#[cfg(test)]
mod tests;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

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

/// The reason of sessions that [`Sessions::abort`] has ended.
pub const ABORTED: &str = "ABORTED_BY_CLIENT";
/// The reason of sessions whose connection could not be made.
pub const CONNECT_FAILED: &str = "CONNECT_FAILED";
/// The reason of sessions whose connection ended without a word of the router's.
pub const CONNECTION_LOST: &str = "CONNECTION_LOST";

/// The largest frame that is passed on, bytes. Routers refuse far smaller ones, each on its own session; one that does
/// not fit into a trunk's message would end all sessions.
const MAX_FRAME_BYTES: usize = 512 << 10;
/// How many events a batch has at most, unless the router has put more into one message.
const BATCH: usize = 4_096;

/// What happens to a session.
#[derive(Debug, Clone, PartialEq)]
pub enum Event {
    /// The router says something.
    Frame(Frame),
    /// The session has ended, and its number is free. Without a status if [`Sessions::close`] has ended it.
    Closed(Option<Status>),
}

/// Why something was not passed on. Nothing has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// Too much waits to be written: 4 MiB on a trunk, or 256 frames on a socket.
    #[error("the send queue is full because the router is not keeping up; try again later")]
    Full,
    /// A session with this number is open.
    #[error("the session number is in use; wait for its Closed event before reusing it")]
    InUse,
    /// No session with this number is open, or it is being closed.
    #[error("no session with this number is open")]
    NotOpen,
    /// The frame has more than 512 KiB.
    #[error("the frame is too large; the limit is 64 KiB")]
    TooLarge,
    /// The trunk has ended, or all was aborted.
    #[error("the connection is closed; reconnect")]
    Ended,
}

/// What a trunk and sockets do, each in their own way. Frames are encoded.
trait Carrier: Send + Sync {
    fn open(&self, number: u32, hello: Vec<u8>) -> Result<(), WireError>;
    fn send(&self, number: u32, frame: Vec<u8>) -> Result<(), WireError>;
    fn close(&self, number: u32);
    fn set_paused(&self, number: u32, paused: bool);
    fn abort(&self);
}

/// Numbered sessions at one router. No method waits. Clones speak for the same sessions.
#[derive(Clone)]
pub struct Sessions(Arc<dyn Carrier>);

impl Sessions {
    /// Opens a session. Its first event is the frame `welcome`, if it is admitted.
    pub fn open(&self, number: u32, hello: Hello) -> Result<(), WireError> {
        self.0.open(number, bounded(encode(connect_request::Frame::Hello(hello)))?)
    }

    /// Sends a frame.
    pub fn send(&self, number: u32, frame: connect_request::Frame) -> Result<(), WireError> {
        self.0.send(number, bounded(encode(frame))?)
    }

    /// Sends the frame `send` with a plain text, without making strings for it. Request ids that ascend cost the nodes
    /// far less than ids from all over the range.
    pub fn send_text(&self, number: u32, request: u128, room: &str, text: &str) -> Result<(), WireError> {
        self.0.send(number, bounded(hot::send(&request.to_be_bytes(), room, text))?)
    }

    /// Ends a session, if it is open. Frames may still come before its [`Event::Closed`].
    pub fn close(&self, number: u32) {
        self.0.close(number);
    }

    /// Makes a session a slow reader: the router can't send more to it. What is under way still comes, on a trunk up to
    /// 256 frames. Routers close a session that has not taken what waits for it for 30 s; a socket learns of that only
    /// once it is resumed.
    pub fn pause(&self, number: u32) {
        self.0.set_paused(number, true);
    }

    /// Lets a paused session read again.
    pub fn resume(&self, number: u32) {
        self.0.set_paused(number, false);
    }

    /// Drops all connections without a word to the router. Every session is closed with the reason [`ABORTED`], and
    /// then [`Events`] ends. To go on, connect again.
    pub fn abort(&self) {
        self.0.abort();
    }
}

/// What happens to the sessions. While it is not read, the router is held up. Dropping it aborts all sessions.
pub struct Events {
    source: Source,
    sessions: Sessions,
}

enum Source {
    Trunk(Box<trunk::Reader>),
    Sockets(sockets::Reader),
}

impl Events {
    /// Waits for events, and appends at least one to `batch`, each with its session's number and in that session's
    /// order. Nothing is lost if the future is dropped.
    ///
    /// # Errors
    /// Why the trunk has ended, or that all was aborted. Every session has had its [`Event::Closed`] before.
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

fn halves(carrier: Arc<dyn Carrier>, source: Source) -> (Sessions, Events) {
    let sessions = Sessions(carrier);
    (sessions.clone(), Events { source, sessions })
}

/// The end of all sessions, and those that have yet to be told of it.
struct Ending {
    status: Status,
    numbers: Vec<u32>,
}

impl Ending {
    fn tell(&mut self, batch: &mut Vec<(u32, Event)>) -> Result<(), Status> {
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

fn bounded(frame: Vec<u8>) -> Result<Vec<u8>, WireError> {
    if frame.len() > MAX_FRAME_BYTES { Err(WireError::TooLarge) } else { Ok(frame) }
}

fn aborted() -> Status {
    status::new(Code::Cancelled, ABORTED, "the client aborted the connection")
}

fn lost(why: impl Into<String>) -> Status {
    status::new(Code::Unavailable, CONNECTION_LOST, why)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
