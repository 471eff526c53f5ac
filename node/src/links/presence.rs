//! People's presence as this node's links reported it. It is kept in memory, ends with the link, and expires sooner
//! unless it is renewed.

use std::{collections::HashMap, time::Duration};

use bytes::Bytes;
use hansard_domain::RoomId;
use hansard_proto::cluster::v1::Signal;
use tokio::time::Instant;

/// People whose presence is kept for routers that link later.
const PRESENCES: usize = 131_072;

/// How often a full table is searched for presences that have expired.
const SWEEP_PAUSE: Duration = Duration::from_secs(1);

/// `hansard.v1.Availability`: the person is gone.
const OFFLINE: u32 = hansard_proto::v1::Availability::Offline as u32;

/// The latest presence reported for a person.
struct Presence {
    /// The link that told it.
    link: u64,
    /// When it expires unless it is refreshed. `None` for routers that report presence only once.
    until: Option<Instant>,
    signal: Signal,
}

impl Presence {
    fn holds(&self, now: Instant) -> bool {
        self.until.is_none_or(|until| now < until)
    }
}

/// The latest presence of each person.
#[derive(Default)]
pub(super) struct Presences {
    people: HashMap<Bytes, Presence>,
    /// A full table is not searched before this.
    next_sweep: Option<Instant>,
}

/// The room of typing or of a read mark, `Some(None)` for presence, `None` for a signal that is neither.
pub(super) fn check(signal: &Signal) -> Option<Option<RoomId>> {
    if signal.person.len() != 16 {
        return None;
    }
    if signal.room.is_empty() {
        // A read mark needs a room; one without a room must not pass as presence.
        return (signal.read_seq == 0).then_some(None);
    }
    let room: [u8; 16] = signal.room.as_ref().try_into().ok()?;
    Some(Some(RoomId::from_bytes(room)))
}

impl Presences {
    /// Stores a person's latest presence. Returns whether the signal is to be passed on.
    pub(super) fn note(&mut self, link: u64, signal: &Signal, now: Instant) -> bool {
        if signal.availability == OFFLINE {
            let told = self.people.get(&signal.person).filter(|told| told.holds(now)).map(|told| told.link);
            if told == Some(link) {
                self.people.remove(&signal.person);
            }
            return told.is_none_or(|owner| owner == link);
        }
        if !self.people.contains_key(&signal.person) && !self.make_room(now) {
            // Nobody would take this presence back when its link ends, so it passes only if it expires by itself.
            return signal.holds_s > 0;
        }
        // Copy the id so that the incoming frame is not kept alive. The rooms are left out: they are most of the signal
        // and are sent again soon.
        let person = Bytes::copy_from_slice(&signal.person);
        let Signal { availability, answer_at_s, holds_s, said_ms, .. } = *signal;
        let kept = Signal { person: person.clone(), availability, answer_at_s, holds_s, said_ms, ..Signal::default() };
        let until = (holds_s > 0).then(|| now + Duration::from_secs(holds_s.into()));
        self.people.insert(person, Presence { link, until, signal: kept });
        true
    }

    /// Whether one more person fits.
    fn make_room(&mut self, now: Instant) -> bool {
        if self.people.len() >= PRESENCES && self.next_sweep.is_none_or(|at| at <= now) {
            self.next_sweep = Some(now + SWEEP_PAUSE);
            self.people.retain(|_, told| told.holds(now));
        }
        self.people.len() < PRESENCES
    }

    /// Returns every presence that has not expired.
    pub(super) fn all(&self, now: Instant) -> impl Iterator<Item = Signal> + '_ {
        self.people.values().filter(move |told| told.holds(now)).map(|told| told.signal.clone())
    }

    /// Forgets the presence that a link reported, and returns signals for the people who are offline as a result.
    pub(super) fn drop_link(&mut self, link: u64, now: Instant) -> Vec<Signal> {
        let mut gone = Vec::new();
        self.people.retain(|person, told| {
            if told.link == link && told.holds(now) {
                gone.push(Signal { person: person.clone(), availability: OFFLINE, ..Signal::default() });
            }
            told.link != link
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
    fn presence_dies_with_the_link_that_told_it() {
        let (mut presences, now) = (Presences::default(), Instant::now());
        assert!(presences.note(1, &presence(7, 1), now));
        assert!(presences.note(2, &presence(8, 1), now));
        assert_eq!(presences.drop_link(1, now), [presence(7, OFFLINE)]);
        assert_eq!(presences.all(now).collect::<Vec<_>>(), [presence(8, 1)]);
    }

    // Promise presence-is-current.
    #[test]
    fn presence_that_is_not_told_again_is_told_to_nobody() {
        let (mut presences, now) = (Presences::default(), Instant::now());
        let rooms = vec![Bytes::copy_from_slice(&[2; 16])];
        let for_a_while = Signal { holds_s: 15, ..presence(7, 1) };
        assert!(presences.note(1, &Signal { rooms, ..for_a_while.clone() }, now));
        assert_eq!(presences.all(now).collect::<Vec<_>>(), [for_a_while], "without the rooms");
        let later = now + Duration::from_secs(15);
        assert_eq!((presences.all(later).count(), presences.drop_link(1, later)), (0, vec![]));
        assert!(presences.people.is_empty());
    }

    // Promise resources-are-bounded.
    #[test]
    fn a_full_table_passes_on_what_expires_and_is_searched_once_in_a_while() {
        let (mut presences, now) = (Presences::default(), Instant::now());
        let of = |number: usize, holds_s| Signal {
            person: (number as u128).to_be_bytes().to_vec().into(),
            holds_s,
            ..presence(0, 1)
        };
        assert!((0..PRESENCES).all(|number| presences.note(1, &of(number, 15), now)));
        let expired = now + Duration::from_secs(15);
        assert!(presences.note(1, &of(PRESENCES, 15), expired - SWEEP_PAUSE / 2));
        assert!(!presences.note(1, &of(PRESENCES, 0), expired), "it would hold for ever");
        assert_eq!(presences.people.len(), PRESENCES);
        assert!(presences.note(1, &of(PRESENCES, 0), expired + SWEEP_PAUSE));
        assert_eq!(presences.people.len(), 1);
    }

    #[test]
    fn a_router_that_lost_a_person_to_another_does_not_say_offline() {
        let (mut presences, now) = (Presences::default(), Instant::now());
        assert!(presences.note(1, &presence(7, 1), now));
        assert!(presences.note(2, &presence(7, 1), now));
        assert!(!presences.note(1, &presence(7, OFFLINE), now));
        assert!(presences.note(2, &presence(7, OFFLINE), now));
    }

    #[test]
    fn takes_typing_presence_and_nothing_else() {
        assert_eq!(check(&presence(1, 1)), Some(None));
        let typing = Signal { room: vec![2; 16].into(), ..presence(1, 0) };
        assert_eq!(check(&typing), Some(Some(RoomId::from_bytes([2; 16]))));
        assert_eq!(check(&Signal::default()), None);
        assert_eq!(check(&Signal { room: vec![2; 3].into(), ..presence(1, 0) }), None);
        assert_eq!(check(&Signal { read_seq: 7, ..presence(1, 1) }), None);
    }
}
