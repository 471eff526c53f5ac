//! The latest updates of users' own state. A session starts before its router's declaration reaches this node, so the
//! node sends the updates of that interval when the declaration arrives (ADR 43).

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use hansard_domain::{PersonId, RoomId};
use hansard_proto::{
    cluster::v1::{LateUpdate, OwnNews, Signal, own_news::What},
    convert::bytes,
};
use tokio::time::Instant;

/// How long an update is kept. A router whose link is slower than this also stops admitting clients.
const RETENTION: Duration = Duration::from_secs(10);

/// The maximum number of updates that are kept, at about 200 bytes each.
const CAPACITY: usize = 65_536;

/// A change to a user's own state.
#[derive(Clone, Copy)]
pub(crate) struct RecentUpdate {
    pub(crate) room: Option<RoomId>,
    pub(crate) what: What,
    pub(crate) origin: Origin,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Origin {
    /// The router of this link, which has notified its own sessions.
    Link(u64),
    Node,
    /// A change to a room list (ADR 40).
    RoomList,
}

#[derive(Default)]
pub(crate) struct RecentUpdates {
    /// The updates by user and serial number.
    updates: BTreeMap<(PersonId, u64), (Instant, RecentUpdate)>,
    /// The user and time of each update, oldest first. The last has the serial number `next - 1`.
    order: VecDeque<(PersonId, Instant)>,
    next: u64,
}

impl RecentUpdates {
    pub(crate) fn record(&mut self, person: PersonId, update: RecentUpdate, now: Instant) {
        while let Some(&(oldest, at)) = self.order.front()
            && (self.order.len() >= CAPACITY || at + RETENTION < now)
        {
            self.updates.remove(&(oldest, self.next - self.order.len() as u64));
            self.order.pop_front();
        }
        self.updates.insert((person, self.next), (now, update));
        self.order.push_back((person, now));
        self.next += 1;
    }

    /// Returns a user's updates that did not come from `link`, oldest first, each with its age.
    pub(crate) fn late_signals(&self, person: PersonId, link: u64, now: Instant) -> impl Iterator<Item = Signal> {
        self.updates.range((person, 0)..=(person, u64::MAX)).filter_map(move |(_, &(at, update))| {
            let (age, RecentUpdate { room, what, origin }) = (now.saturating_duration_since(at), update);
            (age <= RETENTION && origin != Origin::Link(link)).then(|| Signal {
                own: Some(OwnNews {
                    person: bytes(person),
                    room: room.map(bytes).unwrap_or_default(),
                    what: Some(what),
                }),
                late: Some(LateUpdate { age_us: age.as_micros() as u64, room_list: origin == Origin::RoomList }),
                ..Signal::default()
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: PersonId = PersonId::from_bytes([1; 16]);
    const BEN: PersonId = PersonId::from_bytes([2; 16]);

    fn mark(seq: u64, origin: Origin) -> RecentUpdate {
        RecentUpdate { room: None, what: What::ReadSeq(seq), origin }
    }

    #[test]
    fn late_signals_have_their_age_and_skip_the_links_own_updates() {
        let (mut recent, start) = (RecentUpdates::default(), Instant::now());
        let at = |ms| start + Duration::from_millis(ms);
        recent.record(ANN, mark(1, Origin::Link(1)), at(0));
        recent.record(BEN, mark(2, Origin::Node), at(1));
        recent.record(ANN, mark(3, Origin::Link(2)), at(2));
        recent.record(ANN, mark(4, Origin::RoomList), at(3));
        let late = recent.late_signals(ANN, 2, at(5)).map(|signal| (signal.own.unwrap().what, signal.late));
        let expected = |seq, age_us, room_list| (Some(What::ReadSeq(seq)), Some(LateUpdate { age_us, room_list }));
        assert_eq!(late.collect::<Vec<_>>(), [expected(1, 5_000, false), expected(4, 2_000, true)]);
        assert_eq!(recent.late_signals(ANN, 2, at(4) + RETENTION).count(), 0);
    }

    // Promise resources-are-bounded.
    #[test]
    fn recent_updates_are_bounded_in_number_and_age() {
        let (mut recent, now) = (RecentUpdates::default(), Instant::now());
        recent.record(BEN, mark(0, Origin::Node), now);
        (0..CAPACITY).for_each(|_| recent.record(ANN, mark(1, Origin::Node), now));
        assert_eq!((recent.updates.len(), recent.late_signals(BEN, 1, now).count()), (CAPACITY, 0));
        recent.record(BEN, mark(2, Origin::Node), now + 2 * RETENTION);
        assert_eq!((recent.updates.len(), recent.order.len()), (1, 1));
    }
}
