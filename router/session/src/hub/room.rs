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
use super::followers::Followers;
use super::people::People;
use super::ring::{Pushed, Read, Ring};

/// People that a room remembers, for typing and presence.
const REMEMBERED: usize = 1_024;

/// Pause after a feed ended before it is asked for again: its leader is usually moving.
const ASK_PAUSE: Duration = Duration::from_millis(50);

/// Where the entries come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Feed {
    /// There is no feed; the room needs to subscribe.
    Wanted,
    /// Asked for, not yet confirmed.
    Asked(ConnId, Instant),
    /// The subscription is confirmed on this connection.
    Standing(ConnId),
}

#[derive(Debug)]
pub(super) struct Room {
    id: RoomId,
    pub(super) ring: Ring,
    pub(super) feed: Feed,
    /// A feed that ended is not asked for again before this.
    not_before: Option<Instant>,
    followers: Followers,
    pub(super) coalescer: Coalescer,
    /// The ring has changed since followers were last woken.
    has_news: bool,
    /// Presence is not told if there are more followers.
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
            has_news: false,
            presence_followers,
            typed: HashMap::new(),
            people: People::new(REMEMBERED),
        }
    }

    /// Adds a follower and notifies it at once. Entries that arrived between its last page and now were announced only
    /// to the other followers.
    pub(super) fn attach(&mut self, person: PersonId, inbox: Arc<Inbox>) {
        inbox.news(self.id);
        self.followers.add(person, inbox);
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
        self.followers.wait(session);
        self.ring.read(cursor, max)
    }

    /// The followers that the caller must tell of what [`Room::stand`] and [`Room::feed`] have brought.
    pub(super) fn take_woken(&mut self) -> Vec<Arc<Inbox>> {
        if std::mem::take(&mut self.has_news) { self.followers.take_waiting() } else { Vec::new() }
    }

    /// Where to subscribe from, if it is time to.
    pub(super) fn wants(&self, now: Instant) -> Option<Start> {
        match self.feed {
            Feed::Standing(_) => None,
            Feed::Wanted if self.not_before.is_some_and(|at| now < at) => None,
            Feed::Asked(_, at) if now.saturating_duration_since(at) < SUBSCRIBE_TIMEOUT => None,
            Feed::Asked(..) | Feed::Wanted if bug::is(Bug::ResubscribeSkips) => Some(Start::Now),
            Feed::Asked(..) | Feed::Wanted => Some(self.ring.head().map_or(Start::Now, Start::After)),
        }
    }

    /// A subscription was confirmed. Returns whether it is the one in use. For `changed` see [`Room::feed`].
    pub(super) fn stand(&mut self, conn: ConnId, after: u64, changed: &mut Vec<PersonId>) -> bool {
        let ours = self.comes_from() == Some(conn);
        if ours {
            self.feed = Feed::Standing(conn);
            if self.ring.head().is_none_or(|head| after > head) {
                self.people.passed_over(after, changed);
            }
            self.ring.stand(after);
            self.has_news = true;
        }
        ours
    }

    /// Takes in entries from the feed. People whose known membership changes are added to `changed`. Returns false if
    /// the entries leave a gap.
    pub(super) fn feed(
        &mut self,
        conn: ConnId,
        entries: impl Iterator<Item = SharedEvent>,
        changed: &mut Vec<PersonId>,
    ) -> bool {
        if self.feed != Feed::Standing(conn) {
            return true;
        }
        let mut whole = true;
        for entry in entries {
            self.people.saw(entry.seq, entry.actor, entry.ends, changed);
            if entry.erases {
                // Cached entries may still hold the erased content, so drop them. Followers re-read them from storage.
                self.ring.shed(usize::MAX);
            }
            match self.ring.push(entry) {
                Pushed::Added => self.has_news = true,
                Pushed::Known => {}
                Pushed::Hole => {
                    whole = false;
                    break;
                }
            }
        }
        if !whole {
            self.feed = Feed::Wanted;
        }
        whole
    }

    /// The feed over this connection ended. Returns whether it was the one in use.
    pub(super) fn ended(&mut self, conn: ConnId, now: Instant) -> bool {
        let ours = self.comes_from() == Some(conn);
        if ours {
            self.feed = Feed::Wanted;
            self.not_before = Some(now + ASK_PAUSE);
        }
        ours
    }

    /// The connection that the feed comes or will come over.
    pub(super) fn comes_from(&self) -> Option<ConnId> {
        match self.feed {
            Feed::Wanted => None,
            Feed::Asked(conn, _) | Feed::Standing(conn) => Some(conn),
        }
    }

    /// Who is to hear that a person types; `None` if it is not passed on, as when it comes too often.
    pub(super) fn typing(&mut self, person: PersonId, now: Instant) -> Option<Vec<Arc<Inbox>>> {
        let recent = |last: &Instant| now.saturating_duration_since(*last) < TYPING_INTERVAL;
        if self.typed.get(&person).is_some_and(recent) || self.people.has_lost(person) {
            return None;
        }
        if self.followers.len() > CROWD_FOLLOWERS {
            self.typed.retain(|_, last| recent(last));
            if self.typed.len() >= CROWD_TYPISTS {
                return None;
            }
        }
        if self.typed.len() >= REMEMBERED {
            // Clearing the whole map is harmless: each person's next typing signal is simply forwarded again.
            self.typed.clear();
        }
        self.typed.insert(person, now);
        Some(self.members().cloned().collect())
    }

    /// Whether members receive each other's presence. It is turned off in rooms with too many of them.
    pub(super) fn tells_presence(&self) -> bool {
        self.followers.len() <= self.presence_followers
    }

    /// Who hears of the presence of members.
    pub(super) fn audience(&self) -> impl Iterator<Item = &Arc<Inbox>> + '_ {
        self.tells_presence().then(|| self.members()).into_iter().flatten()
    }

    /// The followers' inboxes, except those of former members that have not yet read up to their removal.
    fn members(&self) -> impl Iterator<Item = &Arc<Inbox>> + '_ {
        self.followers.iter().filter(|(person, _)| !self.people.has_lost(*person)).map(|(_, inbox)| inbox)
    }
}

#[cfg(test)]
mod tests {
    use hansard_proto::v1::Event;

    use super::*;

    const CONN: ConnId = ConnId { node: 1, generation: 1 };
    const BOB: PersonId = PersonId::from_bytes([2; 16]);

    fn entries(range: std::ops::RangeInclusive<u64>) -> impl Iterator<Item = SharedEvent> {
        range.map(|seq| SharedEvent::new(Event { seq, ..Event::default() }, None, None))
    }

    fn sessions(inboxes: Vec<Arc<Inbox>>) -> Vec<u64> {
        inboxes.iter().map(|inbox| inbox.session).collect()
    }

    fn standing() -> (Room, Arc<Inbox>) {
        let mut room = Room::new(RoomId::from_bytes([7; 16]), 9);
        let inbox = Arc::new(Inbox::new(1));
        room.attach(BOB, inbox.clone());
        room.feed = Feed::Asked(CONN, Instant::now());
        assert!(room.stand(CONN, 0, &mut Vec::new()));
        (room, inbox)
    }

    #[test]
    fn a_follower_is_told_once_until_it_reads() {
        let (mut room, inbox) = standing();
        assert_eq!(inbox.take().news.len(), 1);
        assert!(room.feed(CONN, entries(1..=2), &mut Vec::new()));
        assert!(room.take_woken().is_empty(), "it was notified on joining and has not read yet");
        room.read(1, 0, 9);
        assert!(room.take_woken().is_empty(), "nothing is new");
        assert!(room.feed(CONN, entries(3..=3), &mut Vec::new()));
        assert_eq!(sessions(room.take_woken()), [1]);
    }

    // Promise delivered-once.
    #[test]
    fn what_came_between_the_page_and_the_attach_is_told() {
        let (mut room, _other) = standing();
        assert!(room.feed(CONN, entries(1..=1), &mut Vec::new()));
        // The session has read a page up to 1, and looks at the ring before it is attached.
        let late = Arc::new(Inbox::new(2));
        assert!(matches!(room.read(2, 1, 9), Read::Entries { entries, more: false } if entries.is_empty()));
        assert!(room.feed(CONN, entries(2..=2), &mut Vec::new()));
        room.attach(BOB, late.clone());
        assert_eq!(late.take().news, [room.id], "its only notification of 2");
        assert!(matches!(room.read(2, 1, 9), Read::Entries { entries, .. } if entries.len() == 1));
        assert!(room.feed(CONN, entries(3..=3), &mut Vec::new()));
        assert_eq!(sessions(room.take_woken()), [2]);
    }

    #[test]
    fn a_hole_asks_again_after_the_last_good_entry() {
        let (mut room, _inbox) = standing();
        assert!(room.feed(CONN, entries(1..=2), &mut Vec::new()));
        assert!(!room.feed(CONN, entries(4..=4), &mut Vec::new()));
        assert_eq!(room.wants(Instant::now()), Some(Start::After(2)));
    }

    #[test]
    fn feeds_of_former_connections_are_ignored() {
        let (mut room, _inbox) = standing();
        let former = ConnId { node: 2, generation: 9 };
        assert!(room.feed(former, entries(5..=5), &mut Vec::new()));
        assert!(!room.stand(former, 99, &mut Vec::new()));
        assert!(!room.ended(former, Instant::now()));
        assert_eq!(room.comes_from(), Some(CONN));
    }

    #[test]
    fn an_unanswered_subscription_is_made_again() {
        let mut room = Room::new(RoomId::from_bytes([7; 16]), 9);
        let now = Instant::now();
        room.feed = Feed::Asked(CONN, now);
        assert_eq!(room.wants(now), None);
        assert_eq!(room.wants(now + SUBSCRIBE_TIMEOUT), Some(Start::Now));
    }

    #[test]
    fn typing_is_passed_on_once() {
        let (mut room, _inbox) = standing();
        let (person, now) = (PersonId::from_bytes([1; 16]), Instant::now());
        assert_eq!(room.typing(person, now).map(sessions), Some(vec![1]));
        assert!(room.typing(person, now + Duration::from_millis(10)).is_none());
        assert_eq!(room.typing(person, now + TYPING_INTERVAL).map(sessions), Some(vec![1]));
    }

    // Promise presence-is-current.
    #[test]
    fn who_is_out_neither_hears_nor_is_heard_however_slowly_they_read() {
        let (mut room, _of_bob) = standing();
        let (ann, of_ann) = (PersonId::from_bytes([1; 16]), Arc::new(Inbox::new(2)));
        room.attach(ann, of_ann);
        room.people.is_in(BOB, 0);
        let removal = SharedEvent::new(Event { seq: 1, ..Event::default() }, Some(ann), Some(BOB));
        let mut changed = Vec::new();
        assert!(room.feed(CONN, std::iter::once(removal), &mut changed));
        assert_eq!(changed, [BOB, ann]);
        assert_eq!(room.typing(ann, Instant::now()).map(sessions), Some(vec![2]));
        assert!(room.typing(BOB, Instant::now()).is_none());
        assert_eq!(room.audience().count(), 1);
    }
}
