//! The router's parts, and how what comes from the nodes reaches them.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::{Action, PersonId, RoomId};
use hansard_proto::cluster::v1::{Directory as DirectoryMessage, RoomFeed, Signal};
use hansard_proto::convert::bytes;
use hansard_runtime::{Clock, Entropy};
use tokio::time::Instant;

use crate::admission::Places;
use crate::auth::Auth;
use crate::directory::{Directory, Target};
use crate::hub::Hubs;
use crate::inbox::{Order, Soft};
use crate::ldap::Ldap;
use crate::metrics::Metrics;
use crate::pace::{self, Pace};
use crate::presence::{Presences, Repeats};
use crate::principal::Principal;
use crate::refusals::Refusals;
use crate::sessions::Sessions;
use crate::sign_in::SignIn;
use crate::upstream::{ConnId, LinkEvents, Upstream};
use crate::{convert, files, reason, refuse};

/// Everything that connections and calls share.
pub(crate) struct Edge {
    /// The URL that clients reach this router by over gRPC.
    pub(crate) advertise: String,
    /// The same over WebSocket.
    pub(crate) advertise_ws: String,
    /// Where rooms are.
    pub(crate) directory: Arc<Directory>,
    /// The way to the nodes.
    pub(crate) upstream: Arc<Upstream>,
    /// Followed rooms.
    pub(crate) hubs: Hubs,
    /// Tokens.
    pub(crate) auth: Auth,
    /// How people sign in by a browser.
    pub(crate) sign_in: SignIn,
    /// Where pages of people begin for directories that speak SCIM.
    pub(crate) scim_places: crate::page_starts::Places,
    /// The company's directory, if it is one that speaks LDAP.
    pub(crate) ldap: Option<Ldap>,
    /// Where files are, if there is a store for them.
    pub(crate) store: Option<files::Store>,
    /// Unary calls under way.
    pub(crate) places: Places,
    /// Open sessions.
    pub(crate) sessions: Sessions,
    /// Refusals on their way to the record.
    pub(crate) refusals: Refusals,
    /// Metrics.
    pub(crate) metrics: Arc<Metrics>,
    /// The clock.
    pub(crate) clock: Arc<dyn Clock>,
    /// Randomness.
    pub(crate) entropy: Arc<dyn Entropy>,
    /// Presence that is known. Interest in it: see [`Hubs::tell_of`].
    pub(crate) presences: Mutex<Presences>,
    /// Whose presence is told to the other routers again.
    pub(crate) repeats: Mutex<Repeats>,
}

impl Edge {
    /// Somebody writes something. Says how long they wait for it, if it is more than they may.
    pub(crate) fn paced(&self, who: &Principal, pace: &Mutex<Pace>, action: &Action) -> Option<Duration> {
        if !pace::is_typed(action) {
            return None;
        }
        let paced = pace.lock().unwrap_or_else(PoisonError::into_inner).write(who.program, Instant::now());
        if paced.is_flood {
            self.metrics.flood_messages.inc();
        }
        Some(paced.wait).filter(|wait| !wait.is_zero())
    }

    /// A person of this router types in a followed room.
    pub(crate) fn typing(&self, room: RoomId, person: PersonId) {
        if self.heard_typing(room, person) {
            let signal = Signal { person: bytes(person), room: bytes(room), ..Signal::default() };
            self.upstream.signal(Target::Room(room), signal);
        }
    }

    /// A person of this router has read a room so far: told to the person's sessions everywhere, but for the one that knows.
    pub(crate) fn read(&self, session: u64, person: PersonId, room: RoomId, seq: u64) {
        self.sessions.tell(person, Some(session), &Soft::ReadMark { room, seq });
        let signal = Signal { person: bytes(person), room: bytes(room), read_seq: seq, ..Signal::default() };
        self.upstream.signal(Target::Room(room), signal);
    }

    /// Somebody has put a person into a room, or writes to them for the first time: the person's sessions everywhere learn of the room by a read
    /// mark at its creation.
    pub(crate) fn added(&self, person: PersonId, room: RoomId) {
        self.read(0, person, room, 1);
    }

    /// A person has left a room that stays theirs, whose newest seq this is: the person's sessions follow it no more.
    pub(crate) fn left(&self, person: PersonId, room: RoomId, seq: u64) {
        self.sessions.tell(person, None, &Soft::Left { room });
        let signal =
            Signal { person: bytes(person), room: bytes(room), read_seq: seq, left: true, ..Signal::default() };
        self.upstream.signal(Target::Room(room), signal);
    }

    /// Returns whether it was passed on.
    fn heard_typing(&self, room: RoomId, person: PersonId) -> bool {
        self.hubs.typing(room, person, Instant::now())
    }

    /// Closes all sessions when the directory has been stale for too long.
    pub(crate) fn check_dead(&self) {
        if self.directory.is_dead() {
            let text = "this router has had no sure news of revocations for 30 s; go on at another router";
            let order = Order {
                status: refuse::unavailable(reason::DIRECTORY_STALE, text),
                after: Some(Duration::from_millis(500 + self.entropy.below(1_500))),
            };
            self.sessions.inboxes().iter().for_each(|inbox| inbox.order(order.clone()));
        }
    }
}

/// The edge as links see it.
pub(crate) struct FromNodes(pub(crate) Arc<Edge>);

impl LinkEvents for FromNodes {
    fn up(&self, _conn: ConnId) {
        self.0.renew_presences();
    }

    fn down(&self, conn: ConnId) {
        self.0.directory.unlinked(conn);
        self.0.hubs.on_disconnect(conn);
    }

    fn directory(&self, conn: ConnId, message: DirectoryMessage) {
        let edge = &self.0;
        edge.directory.heard(conn, &message);
        let changes = edge.directory.merge(message);
        for token in &changes.tokens {
            edge.sessions.revoke_token(token);
        }
        for (person, epoch) in &changes.people {
            edge.sessions.revoke_person(*person, *epoch);
        }
        for (person, epoch) in &changes.renewed {
            edge.sessions.renew_person(*person, *epoch);
        }
        for (shard, leader) in &changes.leaders {
            edge.upstream.leader_changed(*shard, *leader);
        }
        if changes.notice {
            edge.notice_published();
        }
        if changes.placement {
            edge.upstream.placement_changed();
        }
        if changes.placement || !changes.leaders.is_empty() {
            edge.hubs.on_leaders(edge.upstream.as_ref());
        }
    }

    fn feed(&self, conn: ConnId, feed: RoomFeed) {
        let Some(room) = convert::room(&feed.room) else { return };
        let fed = self.0.hubs.on_feed(conn, room, feed, self.0.upstream.as_ref());
        if fed.hole {
            self.0.metrics.feed_holes.inc();
        }
        self.0.joined(room, fed.members);
    }

    fn signal(&self, signal: Signal) {
        let edge = &self.0;
        let Some(person) = convert::person(&signal.person) else { return };
        match (convert::room(&signal.room), signal.read_seq) {
            (Some(room), 0) => {
                edge.heard_typing(room, person);
            }
            (Some(room), _) if signal.left => edge.sessions.tell(person, None, &Soft::Left { room }),
            (Some(room), seq) => edge.sessions.tell(person, None, &Soft::ReadMark { room, seq }),
            (None, 0) => edge.heard_presence(person, &signal),
            (None, _) => {}
        }
    }
}
