//! Forwards a user's presence to local sessions that share a room with the user, and to the other routers.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hansard_domain::{PersonId, RoomId};
use hansard_proto::cluster::v1::Signal;
use hansard_proto::convert::bytes;
use hansard_router_base::convert;
use hansard_router_base::directory::Target;
use hansard_router_base::inbox::SoftEvent;
use hansard_router_base::limits::PRESENCE_ROOMS;
use hansard_router_base::sessions::Sessions;
use hansard_router_base::upstream::Upstream;
use hansard_router_session::codec::UserPresence;
use hansard_router_session::hub::{Hubs, People};
use hansard_runtime::Clock;
use prost::Message;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::repeats::Repeats;
use super::snapshots::SnapshotQueue;
use super::{Change, OFFLINE, Presence, Presences, RemotePresence};

/// The maximum number of room members whose presence is sent to a new follower.
const MAX_INITIAL_PRESENCES: usize = 64;

/// Holds this router's presence table, and forwards changes to local followers and to the nodes.
pub(crate) struct PresenceRelay {
    /// Whether the presence and typing indicators of this router's clients are ignored.
    pub(crate) is_disabled: bool,
    presences: Mutex<Presences>,
    repeats: Mutex<Repeats>,
    snapshots: Mutex<SnapshotQueue>,
    hubs: Arc<Hubs>,
    sessions: Arc<Sessions>,
    upstream: Arc<Upstream>,
    clock: Arc<dyn Clock>,
}

impl PresenceRelay {
    pub(crate) fn new(
        is_disabled: bool,
        capacity: usize,
        hubs: Arc<Hubs>,
        sessions: Arc<Sessions>,
        upstream: Arc<Upstream>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        let presences = Mutex::new(Presences::new(capacity));
        let repeats = Mutex::new(Repeats::new(Instant::now()));
        Self { is_disabled, presences, repeats, snapshots: Mutex::default(), hubs, sessions, upstream, clock }
    }

    /// Sets the availability of a user connected to this router.
    pub(crate) fn set(&self, person: PersonId, availability: i32, answer_at_s: i64) {
        let change = self.presences().set_local(person, (availability, answer_at_s), self.now_ms(), Instant::now());
        self.forward(change);
    }

    /// Marks a user as offline once their last session on this router has ended.
    pub(crate) fn on_last_session_closed(&self, person: PersonId) {
        let change = self.presences().set_offline(person, Instant::now());
        self.forward(change);
    }

    /// Returns the current presence of a room's members, for a new follower.
    pub(crate) fn of_members(&self, room: RoomId) -> Vec<UserPresence> {
        if self.presences().is_empty() {
            return Vec::new();
        }
        let (members, presences) = (self.hubs.members(room), self.presences());
        let presence_of = |person| {
            let ((availability, answer_at_s), _) = presences.get(person)?;
            Some(UserPresence { person, availability, answer_at_s })
        };
        members.into_iter().filter_map(presence_of).take(MAX_INITIAL_PRESENCES).collect()
    }

    /// Lets a new session wait for its turn to call [`Self::of_members`]. Returns `None` if it need not wait.
    pub(crate) fn queue_for_snapshot(&self) -> Option<oneshot::Receiver<()>> {
        if self.presences().is_empty() { None } else { self.snapshots().join() }
    }

    /// Records that a follower was a member at this seq, along with the other members seen in its replayed history.
    pub(crate) fn observe_members(&self, room: RoomId, person: PersonId, seq: u64, mut people: People) {
        people.record_member(person, seq);
        let members = self.hubs.observe_members(room, &people);
        self.joined(room, members);
    }

    /// Handles users newly known to be members of a room. Presence is sent only when it changes, so theirs is sent now,
    /// to the room's followers and to its other routers.
    pub(crate) fn joined(&self, room: RoomId, members: Vec<PersonId>) {
        if members.is_empty() || self.presences().is_empty() {
            return;
        }
        for person in members.iter().filter(|person| self.sessions.has(**person)) {
            let change = self.presences().reannounce(*person, Instant::now());
            self.forward(change);
        }
        self.presence_events(members).into_iter().for_each(|soft| self.hubs.broadcast(room, &soft));
    }

    /// Handles a presence signal from another router, or from a node on behalf of a router that is gone.
    pub(crate) fn on_signal(&self, person: PersonId, signal: &Signal) {
        let presence = (i32::try_from(signal.availability).unwrap_or(0), signal.answer_at_s);
        if presence.0 == OFFLINE.0 && self.sessions.has(person) {
            // The user went offline elsewhere but is still connected here. Re-announce them with a later timestamp.
            let Some((here, _)) = self.presences().get(person) else { return };
            let now_ms = self.now_ms().max(signal.said_ms.saturating_add(1));
            let change = self.presences().set_local(person, here, now_ms, Instant::now());
            return self.forward(change);
        }
        let rooms = signal.rooms.iter().zip(&signal.member_seqs).take(PRESENCE_ROOMS);
        let rooms = rooms.filter_map(|(room, seq)| Some((convert::room(room)?, *seq)));
        let new: Vec<_> = rooms.filter(|(room, seq)| self.hubs.observe_member(*room, person, *seq)).collect();
        if !self.sessions.interest.covers_presence_of(person) {
            // No session here would see the presence, and nodes would not report its end.
            return;
        }
        let holds = Duration::from_secs(signal.holds_s.into());
        let change = self.presences().set_remote(
            person,
            RemotePresence { presence, set_at_ms: signal.said_ms, ttl: holds },
            Instant::now(),
        );
        if change.is_none() {
            let known = self.presence_events(vec![person]);
            new.iter().for_each(|(room, _)| known.iter().for_each(|soft| self.hubs.broadcast(*room, soft)));
        }
        self.forward(change);
    }

    /// Forwards held-back changes that are due, expires presences that were not repeated, and repeats local ones.
    /// `is_busy` says whether many sessions wait to sync.
    pub(crate) fn tick(&self, is_busy: bool) {
        self.snapshots().tick(is_busy);
        self.withdraw_unused_interest();
        self.hubs.flush_presence();
        let now = Instant::now();
        let due = self.presences().due(now);
        self.forward(due);
        let expired = self.presences().expire(|person| self.sessions.has(person), now);
        self.forward(expired);
        while let Some(person) = self.next_repeat(now) {
            let here = self.presences().get(person).filter(|_| self.sessions.has(person));
            let Some((presence, _)) = here else { continue };
            let signal = self.signal_of(person, presence);
            self.repeats().add(person, signal.encoded_len(), now);
            self.upstream.signal(Target::Home(person), signal);
        }
    }

    /// Schedules all local presences for repetition, because a node may not know any of them yet.
    pub(crate) fn renew(&self) {
        self.repeats().renew(Instant::now());
    }

    fn withdraw_unused_interest(&self) {
        // Hold the lock, so that a presence that arrives for a renewed declaration is not dropped.
        let mut presences = self.presences();
        self.sessions.interest.sweep().into_iter().for_each(|person| presences.forget(person));
    }

    fn next_repeat(&self, now: Instant) -> Option<PersonId> {
        self.repeats().next(now)
    }

    /// Returns the known presences of these users as events.
    fn presence_events(&self, people: Vec<PersonId>) -> Vec<SoftEvent> {
        let presences = self.presences();
        people.into_iter().filter_map(|person| Some(presence_of(person, presences.get(person)?.0))).collect()
    }

    fn forward(&self, changes: impl IntoIterator<Item = Change>) {
        for Change { person, presence, notify_local: tell, announce } in changes {
            if tell {
                self.hubs.broadcast_about(person, &presence_of(person, presence));
            }
            if announce {
                self.announce(person, presence);
            }
        }
    }

    /// Sends a presence to the user's home node, which relays it to the other routers. Going offline is sent to every
    /// node.
    fn announce(&self, person: PersonId, presence: Presence) {
        let (signal, now) = (self.signal_of(person, presence), Instant::now());
        let (bytes, is_offline) = (signal.encoded_len(), presence.0 == OFFLINE.0);
        let may_send = {
            let mut repeats = self.repeats();
            if !is_offline {
                repeats.add(person, bytes, now);
            }
            repeats.may_announce(bytes, now)
        };
        match is_offline {
            _ if !may_send => {}
            true => self.upstream.signal_all(&signal),
            false => self.upstream.signal(Target::Home(person), signal),
        }
    }

    /// Builds a presence signal. It lists the rooms that receive the presence, unless the user is going offline.
    fn signal_of(&self, person: PersonId, (availability, answer_at_s): Presence) -> Signal {
        let said_ms = self.presences().get(person).map_or_else(|| self.now_ms(), |(_, said_ms)| said_ms);
        let rooms = if availability == OFFLINE.0 { Vec::new() } else { self.hubs.presence_rooms(person) };
        Signal {
            person: bytes(person),
            availability: u32::try_from(availability).unwrap_or(0),
            answer_at_s,
            member_seqs: rooms.iter().map(|(_, seq)| *seq).collect(),
            rooms: rooms.into_iter().map(|(room, _)| bytes(room)).collect(),
            holds_s: u32::try_from(self.repeats().ttl().as_secs()).unwrap_or(u32::MAX),
            said_ms,
            ..Signal::default()
        }
    }

    fn now_ms(&self) -> i64 {
        self.clock.now_us() / 1_000
    }

    fn presences(&self) -> MutexGuard<'_, Presences> {
        self.presences.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn snapshots(&self) -> MutexGuard<'_, SnapshotQueue> {
        self.snapshots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn repeats(&self) -> MutexGuard<'_, Repeats> {
        self.repeats.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn presence_of(person: PersonId, (availability, answer_at_s): Presence) -> SoftEvent {
    SoftEvent::Presence { person, availability, answer_at_s }
}
