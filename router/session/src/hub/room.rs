//! One followed room: its ring, its followers, and the state of its feed. Sans-IO.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::bug::{self, Bug};
use hansard_domain::{PersonId, RoomId};
use hansard_router_base::conn_id::ConnId;
use hansard_router_base::inbox::Inbox;
use hansard_router_base::limits::{CROWD_FOLLOWERS, CROWD_TYPISTS, SUBSCRIBE_TIMEOUT, TYPING_INTERVAL};
use hansard_router_base::upstream::Start;
use tokio::time::Instant;

use super::SharedEvent;
use super::coalesce::Coalescer;
use super::followers::{Followers, Joins};
use super::people::People;
use super::ring::{Pushed, Read, Ring};

/// The maximum number of users that a room tracks for typing and presence.
const MAX_TRACKED_PEOPLE: usize = 1_024;

/// The delay before subscribing again after a feed ends, which usually means that the leader is changing.
const RESUBSCRIBE_DELAY: Duration = Duration::from_millis(50);

/// The state of a room's subscription to its leader's feed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Feed {
    /// There is no feed; the room needs to subscribe.
    Wanted,
    /// The subscription was requested on this connection at this time, and is not confirmed yet.
    Requested(ConnId, Instant),
    /// The subscription is confirmed on this connection.
    Confirmed(ConnId),
}

#[derive(Debug)]
pub(super) struct Room {
    id: RoomId,
    pub(super) ring: Ring,
    pub(super) feed: Feed,
    /// The earliest time to subscribe again after a feed ended.
    not_before: Option<Instant>,
    followers: Followers,
    pub(super) coalescer: Coalescer,
    /// The ring has changed since followers were last woken.
    has_updates: bool,
    /// Some of those changes are not joins.
    has_other_updates: bool,
    /// Presence is disabled if the room has more followers than this.
    presence_followers: usize,
    typed: HashMap<PersonId, Instant>,
    /// The known current and former members.
    pub(super) people: People,
}

impl Room {
    pub(super) fn new(id: RoomId, presence_followers: usize) -> Self {
        Self {
            id,
            ring: Ring::default(),
            feed: Feed::Wanted,
            not_before: None,
            followers: Followers::new(),
            coalescer: Coalescer::default(),
            has_updates: false,
            has_other_updates: false,
            presence_followers,
            typed: HashMap::new(),
            people: People::new(MAX_TRACKED_PEOPLE),
        }
    }

    /// Adds a follower and notifies it at once. Entries that arrived between its last page and now were announced only
    /// to the other followers.
    pub(super) fn attach(&mut self, person: PersonId, inbox: Arc<Inbox>, joins: Joins) {
        inbox.push_room_update(self.id);
        self.followers.add(person, inbox, joins);
    }

    /// Removes a follower. Returns whether the room has no followers left.
    pub(super) fn detach(&mut self, session: u64) -> bool {
        self.followers.remove(session);
        self.followers.len() == 0
    }

    pub(super) fn follower_count(&self) -> usize {
        self.followers.len()
    }

    /// Reads entries for a follower and re-arms its notification for later ones.
    pub(super) fn read(&mut self, session: u64, cursor: u64, max: usize) -> Read {
        match self.followers.wait(session) {
            Joins::Delivered => self.ring.read(cursor, max),
            Joins::Skipped => self.ring.read_skipping_joins(cursor, max),
        }
    }

    /// Returns the followers that the caller must notify of changes made by [`Room::on_subscribed`] and [`Room::feed`].
    pub(super) fn take_woken(&mut self) -> Vec<Arc<Inbox>> {
        let only_joins = !std::mem::take(&mut self.has_other_updates);
        if std::mem::take(&mut self.has_updates) { self.followers.take_waiting(only_joins) } else { Vec::new() }
    }

    /// Returns the position to subscribe from, or `None` if no subscription is due.
    pub(super) fn subscription_due(&self, now: Instant) -> Option<Start> {
        match self.feed {
            Feed::Confirmed(_) => None,
            Feed::Wanted if self.not_before.is_some_and(|at| now < at) => None,
            Feed::Requested(_, at) if now.saturating_duration_since(at) < SUBSCRIBE_TIMEOUT => None,
            Feed::Requested(..) | Feed::Wanted if bug::is(Bug::ResubscribeSkips) => Some(Start::Now),
            Feed::Requested(..) | Feed::Wanted => Some(self.ring.head().map_or(Start::Now, Start::After)),
        }
    }

    /// Handles a confirmed subscription. Returns whether `conn` is the room's current feed connection. For `changed`,
    /// see [`Room::feed`].
    pub(super) fn on_subscribed(&mut self, conn: ConnId, after: u64, changed: &mut Vec<PersonId>) -> bool {
        let is_current = self.feed_connection() == Some(conn);
        if is_current {
            self.feed = Feed::Confirmed(conn);
            if self.ring.head().is_none_or(|head| after > head) {
                self.people.skip_to(after, changed);
            }
            self.ring.on_subscribed(after);
            (self.has_updates, self.has_other_updates) = (true, true);
        }
        is_current
    }

    /// Appends entries from the feed. Users whose known membership changes are added to `changed`. Returns false if the
    /// entries leave a gap.
    pub(super) fn feed(
        &mut self,
        conn: ConnId,
        entries: impl Iterator<Item = SharedEvent>,
        changed: &mut Vec<PersonId>,
    ) -> bool {
        if self.feed != Feed::Confirmed(conn) {
            return true;
        }
        let mut is_contiguous = true;
        for entry in entries {
            self.people.observe_entry(entry.seq, entry.actor, entry.ends, changed);
            if entry.erases {
                // Cached entries may still hold the erased content, so drop them. Followers re-read them from storage.
                self.ring.shed(usize::MAX);
            }
            let is_join = entry.is_join;
            match self.ring.push(entry) {
                Pushed::Added => {
                    self.has_updates = true;
                    self.has_other_updates |= !is_join;
                }
                Pushed::Duplicate => {}
                Pushed::Hole => {
                    is_contiguous = false;
                    break;
                }
            }
        }
        if !is_contiguous {
            self.feed = Feed::Wanted;
        }
        is_contiguous
    }

    /// Handles the end of the feed on `conn`. Returns whether that was the room's current feed connection.
    pub(super) fn on_feed_ended(&mut self, conn: ConnId, now: Instant) -> bool {
        let is_current = self.feed_connection() == Some(conn);
        if is_current {
            self.feed = Feed::Wanted;
            self.not_before = Some(now + RESUBSCRIBE_DELAY);
        }
        is_current
    }

    pub(super) fn feed_connection(&self) -> Option<ConnId> {
        match self.feed {
            Feed::Wanted => None,
            Feed::Requested(conn, _) | Feed::Confirmed(conn) => Some(conn),
        }
    }

    /// Returns the recipients of a user's typing signal, or `None` if the signal is dropped, for example as too
    /// frequent.
    pub(super) fn typing(&mut self, person: PersonId, now: Instant) -> Option<Vec<Arc<Inbox>>> {
        let recent = |last: &Instant| now.saturating_duration_since(*last) < TYPING_INTERVAL;
        if self.typed.get(&person).is_some_and(recent) || self.people.is_former_member(person) {
            return None;
        }
        if self.followers.len() > CROWD_FOLLOWERS {
            self.typed.retain(|_, last| recent(last));
            if self.typed.len() >= CROWD_TYPISTS {
                return None;
            }
        }
        if self.typed.len() >= MAX_TRACKED_PEOPLE {
            // Clearing the whole map is harmless: each user's next typing signal is simply forwarded again.
            self.typed.clear();
        }
        self.typed.insert(person, now);
        Some(self.members().cloned().collect())
    }

    /// Whether members receive each other's presence. It is disabled in rooms with too many followers.
    pub(super) fn is_presence_enabled(&self) -> bool {
        self.followers.len() <= self.presence_followers
    }

    /// Returns the inboxes that receive the presence of the room's members.
    pub(super) fn audience(&self) -> impl Iterator<Item = &Arc<Inbox>> + '_ {
        self.is_presence_enabled().then(|| self.members()).into_iter().flatten()
    }

    /// The followers' inboxes, except those of former members that have not yet read up to their removal.
    fn members(&self) -> impl Iterator<Item = &Arc<Inbox>> + '_ {
        self.followers.iter().filter(|(person, _)| !self.people.is_former_member(*person)).map(|(_, inbox)| inbox)
    }
}

#[cfg(test)]
mod tests {
    use hansard_proto::v1::Event;

    use super::*;

    const CONN: ConnId = ConnId { node: 1, generation: 1 };
    const BOB: PersonId = PersonId::from_bytes([2; 16]);

    fn entries(range: std::ops::RangeInclusive<u64>) -> impl Iterator<Item = SharedEvent> {
        range.map(|seq| SharedEvent::new(&Event { seq, ..Event::default() }, None, None))
    }

    fn sessions(inboxes: Vec<Arc<Inbox>>) -> Vec<u64> {
        inboxes.iter().map(|inbox| inbox.session).collect()
    }

    fn subscribed_room() -> (Room, Arc<Inbox>) {
        let mut room = Room::new(RoomId::from_bytes([7; 16]), 9);
        let inbox = Arc::new(Inbox::new(1));
        room.attach(BOB, inbox.clone(), Joins::Delivered);
        room.feed = Feed::Requested(CONN, Instant::now());
        assert!(room.on_subscribed(CONN, 0, &mut Vec::new()));
        (room, inbox)
    }

    #[test]
    fn follower_is_notified_once_until_it_reads() {
        let (mut room, inbox) = subscribed_room();
        assert_eq!(inbox.take().updated_rooms.len(), 1);
        assert!(room.feed(CONN, entries(1..=2), &mut Vec::new()));
        assert!(room.take_woken().is_empty(), "it was notified on joining and has not read yet");
        room.read(1, 0, 9);
        assert!(room.take_woken().is_empty(), "nothing is new");
        assert!(room.feed(CONN, entries(3..=3), &mut Vec::new()));
        assert_eq!(sessions(room.take_woken()), [1]);
    }

    // Promise delivered-once.
    #[test]
    fn new_follower_is_notified_of_entries_since_its_last_history_read() {
        let (mut room, _other) = subscribed_room();
        assert!(room.feed(CONN, entries(1..=1), &mut Vec::new()));
        // The session has read a page up to seq 1, and reads the ring before it is attached.
        let late = Arc::new(Inbox::new(2));
        assert!(matches!(room.read(2, 1, 9), Read::Entries { entries, more: false } if entries.is_empty()));
        assert!(room.feed(CONN, entries(2..=2), &mut Vec::new()));
        room.attach(BOB, late.clone(), Joins::Delivered);
        assert_eq!(late.take().updated_rooms, [room.id], "its only notification of 2");
        assert!(matches!(room.read(2, 1, 9), Read::Entries { entries, .. } if entries.len() == 1));
        assert!(room.feed(CONN, entries(3..=3), &mut Vec::new()));
        assert_eq!(sessions(room.take_woken()), [2]);
    }

    #[test]
    fn hole_causes_resubscription_after_last_contiguous_entry() {
        let (mut room, _inbox) = subscribed_room();
        assert!(room.feed(CONN, entries(1..=2), &mut Vec::new()));
        assert!(!room.feed(CONN, entries(4..=4), &mut Vec::new()));
        assert_eq!(room.subscription_due(Instant::now()), Some(Start::After(2)));
    }

    #[test]
    fn feeds_of_former_connections_are_ignored() {
        let (mut room, _inbox) = subscribed_room();
        let former = ConnId { node: 2, generation: 9 };
        assert!(room.feed(former, entries(5..=5), &mut Vec::new()));
        assert!(!room.on_subscribed(former, 99, &mut Vec::new()));
        assert!(!room.on_feed_ended(former, Instant::now()));
        assert_eq!(room.feed_connection(), Some(CONN));
    }

    #[test]
    fn unconfirmed_subscription_is_retried_after_timeout() {
        let mut room = Room::new(RoomId::from_bytes([7; 16]), 9);
        let now = Instant::now();
        room.feed = Feed::Requested(CONN, now);
        assert_eq!(room.subscription_due(now), None);
        assert_eq!(room.subscription_due(now + SUBSCRIBE_TIMEOUT), Some(Start::Now));
    }

    #[test]
    fn typing_is_forwarded_once_per_interval() {
        let (mut room, _inbox) = subscribed_room();
        let (person, now) = (PersonId::from_bytes([1; 16]), Instant::now());
        assert_eq!(room.typing(person, now).map(sessions), Some(vec![1]));
        assert!(room.typing(person, now + Duration::from_millis(10)).is_none());
        assert_eq!(room.typing(person, now + TYPING_INTERVAL).map(sessions), Some(vec![1]));
    }

    // Promise presence-is-current.
    #[test]
    fn removed_member_neither_sends_nor_receives_typing() {
        let (mut room, _of_bob) = subscribed_room();
        let (ann, of_ann) = (PersonId::from_bytes([1; 16]), Arc::new(Inbox::new(2)));
        room.attach(ann, of_ann, Joins::Delivered);
        room.people.record_member(BOB, 0);
        let removal = SharedEvent::new(&Event { seq: 1, ..Event::default() }, Some(ann), Some(BOB));
        let mut changed = Vec::new();
        assert!(room.feed(CONN, std::iter::once(removal), &mut changed));
        assert_eq!(changed, [BOB, ann]);
        assert_eq!(room.typing(ann, Instant::now()).map(sessions), Some(vec![2]));
        assert!(room.typing(BOB, Instant::now()).is_none());
        assert_eq!(room.audience().count(), 1);
    }
}
