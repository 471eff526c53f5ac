//! The effects that a session asks its connection to perform.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::{PersonId, RoomId};
use hansard_proto::convert::duration;
use hansard_proto::rpc::Status;
use hansard_proto::status::code_of;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{Call, Reconnect};
use hansard_router_base::directory::Alternates;
use hansard_router_base::pace::Pace;
use hansard_router_base::principal::Principal;
use hansard_router_base::requests::proposal::{Committed, Proposal};
use tonic::Code;

use crate::codec::Tag;
use crate::codec::spelling::Spelling;
use crate::hub::{People, Read, SharedEvent};

/// Something to do for a session.
#[derive(Debug)]
pub enum Effect {
    /// Find out who holds this token; answer with `on_admitted`.
    Admit(Secret),
    /// Commit this proposal, whose request id the client wrote with this spelling; answer with `on_committed`.
    Propose(Proposal, Spelling),
    /// Make this call; answer with `on_reply`.
    Call(Call),
    /// Read a page of history; answer with `on_page`.
    Page(PageRequest),
    /// Follow the room's hub.
    Attach(RoomId),
    /// Follow it no more.
    Detach(RoomId),
    /// Tell the hub that the person is a member at this seq, and what the replayed pages showed of other members.
    Saw(RoomId, u64, People),
    /// Tell a room that the person is typing.
    Typing(RoomId),
    /// Tell others of the person's availability.
    Presence {
        /// As `hansard.v1.Availability`.
        availability: i32,
        /// When the person expects to be able to reply, in seconds since 1970; 0 if not given.
        answer_at_s: i64,
    },
    /// Account for a refusal by this router.
    Refused(Status),
    /// Ask the client for a sign of life, if the carrier can.
    Probe,
    /// Send a frame.
    Send(Box<Frame>),
    /// Say that this was committed.
    Ack(Tag, Committed),
    /// Send a room's entry.
    Event(Arc<SharedEvent>),
    /// Close the connection.
    End(End),
}

/// A token that awaits verification, wrapped so that it is never printed.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(pub String);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(..)")
    }
}

/// How a session ends.
#[derive(Debug, Clone, PartialEq)]
pub struct End {
    /// Why; `None` when the client went.
    pub status: Option<Status>,
    /// How long the client should wait before it comes back.
    pub after: Option<Duration>,
    /// The session had been opened, so that the client knows what a `reconnect` frame is.
    pub welcomed: bool,
}

impl End {
    /// Whether the client should reconnect, to this router or another. False if it needs a new token first.
    pub fn invites_back(&self) -> bool {
        let rejected = self.status.as_ref().is_some_and(|status| code_of(status) == Code::Unauthenticated);
        self.after.is_some() && !rejected
    }

    /// The last frame, if there is something to say.
    pub fn farewell(&self) -> Option<Frame> {
        let status = self.status.clone()?;
        let after = Some(duration(self.after.unwrap_or_default()));
        Some(Frame::Reconnect(Reconnect { address: String::new(), after, status: Some(status) }))
    }
}

/// Which page of history is wanted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageRequest {
    /// The room.
    pub room: RoomId,
    /// Comes back with the answer.
    pub(crate) generation: u64,
    /// Entries after this seq.
    pub after: u64,
    /// An empty page at the head instead.
    pub from_now: bool,
    /// The follow does not stand yet. Most have missed little or nothing, so a small page will do.
    pub is_first: bool,
}

/// An admitted person.
#[derive(Debug, Clone)]
pub struct Admission {
    /// Who.
    pub principal: Arc<Principal>,
    /// The person's rate limiter, shared by all their sessions on this router.
    pub rate: Arc<Mutex<Pace>>,
    /// The session's id, for logs and support.
    pub session: String,
    /// Other routers.
    pub alternates: Alternates,
    /// Whether the cluster was founded for load tests.
    pub for_load_tests: bool,
    /// Whether any shard has a home.
    pub has_homes: bool,
}

/// Where a session reads live entries.
pub trait Rings {
    /// At most `max` entries of a room after `cursor`.
    fn read(&self, room: RoomId, cursor: u64, max: usize) -> Read;
}

/// Whether an entry ends the membership of `person`.
pub(crate) fn ends(entry: &SharedEvent, person: PersonId) -> bool {
    entry.ends == Some(person) && !bug::is(Bug::RemovedStillServed)
}
