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

use crate::codec::spelling::Spelling;
use crate::codec::{Tag, UserPresence};
use crate::hub::{Joins, People, Read, SharedEvent};

/// An action that the connection performs on behalf of its session.
#[derive(Debug)]
pub enum Effect {
    /// Authenticate this token, and pass the result to `on_admitted`.
    Admit(Secret),
    /// Commit this proposal, and pass the result to `on_committed`. The spelling is the client's format of the request
    /// id.
    Propose(Proposal, Spelling),
    /// Make this call, and pass the result to `on_reply`.
    Call(Call),
    /// Read a page of history, and pass the result to `on_page`.
    Page(PageRequest),
    /// Attach the session to the room's hub.
    Attach(RoomId, Joins),
    /// Detach the session from the room's hub.
    Detach(RoomId),
    /// Report to the hub that the user is a member at this seq, along with the members observed in the replayed
    /// history.
    ObservedMembers(RoomId, u64, People),
    /// Notify a room that the user is typing.
    Typing(RoomId),
    /// Publish the user's availability.
    Presence {
        /// A `hansard.v1.Availability` value.
        availability: i32,
        /// When the user expects to be able to reply, in seconds since 1970; 0 if not given.
        answer_at_s: i64,
    },
    /// Record a refusal that this router issued.
    Refused(Status),
    /// Send a keepalive probe to the client, if the transport supports probes.
    Probe,
    Send(Box<Frame>),
    Ack(Tag, Committed),
    SendPresence(UserPresence),
    Event(Arc<SharedEvent>),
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
    /// The reason, or `None` if the client disconnected.
    pub status: Option<Status>,
    /// How long the client should wait before reconnecting.
    pub after: Option<Duration>,
    /// Whether the session had been opened. Only then does the client expect a `reconnect` frame.
    pub welcomed: bool,
}

impl End {
    /// Whether the client should reconnect, to this router or another. False if it needs a new token first.
    pub fn should_reconnect(&self) -> bool {
        let rejected = self.status.as_ref().is_some_and(|status| code_of(status) == Code::Unauthenticated);
        self.after.is_some() && !rejected
    }

    /// Returns the final `reconnect` frame, or `None` if there is no status to report.
    pub fn reconnect_frame(&self) -> Option<Frame> {
        let status = self.status.clone()?;
        let after = Some(duration(self.after.unwrap_or_default()));
        Some(Frame::Reconnect(Reconnect { address: String::new(), after, status: Some(status) }))
    }
}

/// A request for a page of a room's history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageRequest {
    pub room: RoomId,
    /// Identifies the follow that made the request, so that responses for a replaced follow can be ignored.
    pub(crate) generation: u64,
    /// The page starts after this seq.
    pub after: u64,
    /// Whether to return an empty page at the room's head instead of reading from `after`.
    pub from_now: bool,
    /// Whether this is the follow's first page. Most follows have missed few entries or none, so a small page is
    /// enough.
    pub is_first: bool,
}

#[derive(Debug, Clone)]
pub struct Admission {
    pub principal: Arc<Principal>,
    /// The user's rate limiter, shared by all their sessions on this router.
    pub rate: Arc<Mutex<Pace>>,
    /// The session's id, for logs and support.
    pub session: String,
    /// Other routers that the client can fail over to.
    pub alternates: Alternates,
    /// Whether the cluster was bootstrapped for load tests.
    pub for_load_tests: bool,
    pub has_homes: bool,
}

/// The source of a session's live entries.
pub trait Rings {
    /// Returns at most `max` entries of a room after `cursor`.
    fn read(&self, room: RoomId, cursor: u64, max: usize) -> Read;
}

/// Whether an entry ends the membership of `person`.
pub(crate) fn ends_membership(entry: &SharedEvent, person: PersonId) -> bool {
    entry.ends == Some(person) && !bug::is(Bug::RemovedStillServed)
}
