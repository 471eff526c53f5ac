//! Users' presence, as reported over this node's links. A presence is kept in memory until its link closes, or until it
//! expires without being renewed.

use std::{collections::HashMap, time::Duration};

use bytes::Bytes;
use hansard_domain::RoomId;
use hansard_proto::cluster::v1::Signal;
use tokio::time::Instant;

/// The maximum number of users whose presence is kept for routers that link later.
const MAX_PRESENCES: usize = 131_072;

/// The minimum interval between scans of a full table for expired presences.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

pub(super) const OFFLINE: u32 = hansard_proto::v1::Availability::Offline as u32;

struct Presence {
    /// The link that reported the presence.
    link: u64,
    /// When the presence expires unless it is refreshed. `None` for routers that report presence only once.
    until: Option<Instant>,
    signal: Signal,
    /// The links that were sent the presence only because of its rooms. They may not have declared the user yet when
    /// the user goes offline, and that signal lists no rooms.
    undeclared: Vec<u64>,
}

impl Presence {
    fn is_valid(&self, now: Instant) -> bool {
        self.until.is_none_or(|until| now < until)
    }
}

#[derive(Default)]
pub(super) struct Presences {
    people: HashMap<Bytes, Presence>,
    /// The earliest time at which a full table is scanned again.
    next_sweep: Option<Instant>,
}

/// Classifies a signal. Returns the room of a typing indicator or read mark, `Some(None)` for presence, and `None` for
/// an invalid signal.
pub(super) fn classify(signal: &Signal) -> Option<Option<RoomId>> {
    if signal.person.len() != 16 {
        return None;
    }
    if signal.room.is_empty() {
        // A read mark without a room is invalid, and must not be mistaken for presence.
        return (signal.read_seq == 0).then_some(None);
    }
    let room: [u8; 16] = signal.room.as_ref().try_into().ok()?;
    Some(Some(RoomId::from_bytes(room)))
}

impl Presences {
    /// Stores a user's latest presence. Returns whether the signal should be relayed.
    pub(super) fn record(&mut self, link: u64, signal: &Signal, now: Instant) -> bool {
        if signal.availability == OFFLINE {
            let stored =
                self.people.get(&signal.person).filter(|stored| stored.is_valid(now)).map(|stored| stored.link);
            if stored == Some(link) {
                self.people.remove(&signal.person);
            }
            return stored.is_none_or(|owner| owner == link);
        }
        if !self.people.contains_key(&signal.person) && !self.make_room(now) {
            // An untracked presence cannot be withdrawn when its link closes, so relay it only if it expires by itself.
            return signal.holds_s > 0;
        }
        // Copy the id so that the incoming frame is not kept alive. Omit the rooms, which make up most of the signal
        // and are sent again soon.
        let person = Bytes::copy_from_slice(&signal.person);
        let Signal { availability, answer_at_s, holds_s, said_ms, .. } = *signal;
        let kept = Signal { person: person.clone(), availability, answer_at_s, holds_s, said_ms, ..Signal::default() };
        let until = (holds_s > 0).then(|| now + Duration::from_secs(holds_s.into()));
        self.people.insert(person, Presence { link, until, signal: kept, undeclared: Vec::new() });
        true
    }

    /// Evicts expired presences if the table is full, and returns whether another user fits.
    fn make_room(&mut self, now: Instant) -> bool {
        if self.people.len() >= MAX_PRESENCES && self.next_sweep.is_none_or(|at| at <= now) {
            self.next_sweep = Some(now + SWEEP_INTERVAL);
            self.people.retain(|_, stored| stored.is_valid(now));
        }
        self.people.len() < MAX_PRESENCES
    }

    /// Returns a user's presence with its remaining time to live, unless the link `except` reported it.
    pub(super) fn get(&self, person: &[u8], except: u64, now: Instant) -> Option<Signal> {
        let stored = self.people.get(person).filter(|stored| stored.link != except && stored.is_valid(now))?;
        let holds_s = stored.until.map_or(0, |until| (until - now).as_secs_f64().ceil() as u32);
        Some(Signal { holds_s, ..stored.signal.clone() })
    }

    /// Returns the links that were last passed to [`Self::set_undeclared`] for a user.
    pub(super) fn undeclared(&self, person: &[u8]) -> Vec<u64> {
        self.people.get(person).map(|stored| stored.undeclared.clone()).unwrap_or_default()
    }

    pub(super) fn set_undeclared(&mut self, person: &[u8], links: Vec<u64>) {
        if let Some(stored) = self.people.get_mut(person) {
            stored.undeclared = links;
        }
    }

    pub(super) fn all(&self, now: Instant) -> impl Iterator<Item = Signal> + '_ {
        self.people.values().filter(move |stored| stored.is_valid(now)).map(|stored| stored.signal.clone())
    }

    /// Removes the presences that a link reported, and returns signals for the users who are offline as a result.
    pub(super) fn drop_link(&mut self, link: u64, now: Instant) -> Vec<Signal> {
        let mut gone = Vec::new();
        self.people.retain(|person, stored| {
            if stored.link == link && stored.is_valid(now) {
                gone.push(Signal { person: person.clone(), availability: OFFLINE, ..Signal::default() });
            }
            stored.link != link
        });
        gone
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn presence(person: u8, availability: u32) -> Signal {
        Signal { person: vec![person; 16].into(), availability, ..Signal::default() }
    }

    #[test]
    fn presence_is_removed_when_its_link_closes() {
        let (mut presences, now) = (Presences::default(), Instant::now());
        assert!(presences.record(1, &presence(7, 1), now));
        assert!(presences.record(2, &presence(8, 1), now));
        assert_eq!(presences.drop_link(1, now), [presence(7, OFFLINE)]);
        assert_eq!(presences.all(now).collect::<Vec<_>>(), [presence(8, 1)]);
    }

    // Promise presence-is-current.
    #[test]
    fn presence_expires_unless_refreshed() {
        let (mut presences, now) = (Presences::default(), Instant::now());
        let rooms = vec![Bytes::copy_from_slice(&[2; 16])];
        let expiring = Signal { holds_s: 15, ..presence(7, 1) };
        assert!(presences.record(1, &Signal { rooms, ..expiring.clone() }, now));
        assert_eq!(presences.all(now).collect::<Vec<_>>(), [expiring], "without the rooms");
        let later = now + Duration::from_secs(15);
        assert_eq!((presences.all(later).count(), presences.drop_link(1, later)), (0, vec![]));
        assert!(presences.people.is_empty());
    }

    // Promise resources-are-bounded.
    #[test]
    fn full_presence_table_relays_only_expiring_presence_until_next_sweep() {
        let (mut presences, now) = (Presences::default(), Instant::now());
        let of = |number: usize, holds_s| Signal {
            person: (number as u128).to_be_bytes().to_vec().into(),
            holds_s,
            ..presence(0, 1)
        };
        assert!((0..MAX_PRESENCES).all(|number| presences.record(1, &of(number, 15), now)));
        let expired = now + Duration::from_secs(15);
        assert!(presences.record(1, &of(MAX_PRESENCES, 15), expired - SWEEP_INTERVAL / 2));
        assert!(!presences.record(1, &of(MAX_PRESENCES, 0), expired), "it would never expire");
        assert_eq!(presences.people.len(), MAX_PRESENCES);
        assert!(presences.record(1, &of(MAX_PRESENCES, 0), expired + SWEEP_INTERVAL));
        assert_eq!(presences.people.len(), 1);
    }

    #[test]
    fn offline_signal_from_previous_router_is_ignored() {
        let (mut presences, now) = (Presences::default(), Instant::now());
        assert!(presences.record(1, &presence(7, 1), now));
        assert!(presences.record(2, &presence(7, 1), now));
        assert!(!presences.record(1, &presence(7, OFFLINE), now));
        assert!(presences.record(2, &presence(7, OFFLINE), now));
    }

    #[test]
    fn only_valid_typing_and_presence_signals_are_accepted() {
        assert_eq!(classify(&presence(1, 1)), Some(None));
        let typing = Signal { room: vec![2; 16].into(), ..presence(1, 0) };
        assert_eq!(classify(&typing), Some(Some(RoomId::from_bytes([2; 16]))));
        assert_eq!(classify(&Signal::default()), None);
        assert_eq!(classify(&Signal { room: vec![2; 3].into(), ..presence(1, 0) }), None);
        assert_eq!(classify(&Signal { read_seq: 7, ..presence(1, 1) }), None);
    }
}
