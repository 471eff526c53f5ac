//! The presence that this router knows of, and how often changes are passed on. Sans-IO, but for [`relay`].
//!
//! Presence is soft state: it lasts as long as the person's router repeats it ([`repeats`]), and expires otherwise. The
//! person's newest statement wins, whichever way it arrives.

mod relay;
mod repeats;

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_proto::v1::Availability;
use hansard_router_base::limits::PRESENCE_INTERVAL;
use tokio::time::Instant;

pub(crate) use relay::PresenceRelay;

/// An availability, and when the person expects to be able to reply, in seconds since 1970.
pub(crate) type Presence = (i32, i64);

/// No session is left.
const OFFLINE: Presence = (Availability::Offline as i32, 0);
/// Lifetime of a presence that its router announces once and never repeats. It is longer than a working day.
const SAID_ONCE: Duration = Duration::from_secs(12 * 3_600);
/// The pause between two searches for expired presences, for each that is known: a second for 100,000. It keeps their
/// share of a processor small and constant, and where there are so many, each holds for minutes.
const SWEEP_PAUSE: Duration = Duration::from_micros(10);

/// A change that is to be passed on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Change {
    /// The person whose presence changed.
    pub(crate) person: PersonId,
    /// What it is now.
    pub(crate) presence: Presence,
    /// Whether to notify local followers of the rooms that the person is a member of.
    pub(crate) tell: bool,
    /// Whether to announce the change to the other routers.
    pub(crate) announce: bool,
}

/// What another router said of a person.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RemotePresence {
    /// What it is.
    pub(crate) presence: Presence,
    /// When the person said so, milliseconds since 1970; 0 if that is not known.
    pub(crate) said_ms: i64,
    /// How long the presence stays valid unless repeated; zero if its router never repeats it.
    pub(crate) holds: Duration,
}

#[derive(Debug, Clone, Copy)]
struct PresenceEntry {
    presence: Presence,
    said_ms: i64,
    until: Instant,
}

#[derive(Debug)]
struct Passed {
    /// When a change of this person's was last passed on.
    at: Instant,
    /// The newest change since then, held back by the rate limit.
    held: Option<Change>,
}

/// The presence of each person that this router knows of.
#[derive(Debug)]
pub(crate) struct Presences {
    /// How many people are remembered.
    most: usize,
    /// Expired presences are not searched for before this.
    next_sweep: Option<Instant>,
    known: HashMap<PersonId, PresenceEntry>,
    /// Rate limit state for the people whose presence changed recently.
    passed: HashMap<PersonId, Passed>,
}

impl Presences {
    /// Creates an empty table for at most `most` people.
    pub(crate) fn new(most: usize) -> Self {
        Self { most, next_sweep: None, known: HashMap::new(), passed: HashMap::new() }
    }

    /// Whether nobody's presence is known.
    pub(crate) fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// What is known of a person, and when the person said so.
    pub(crate) fn get(&self, person: PersonId) -> Option<(Presence, i64)> {
        self.known.get(&person).map(|known| (known.presence, known.said_ms))
    }

    /// Records a presence that a person set on this router. Returns the change to pass on now, if any.
    pub(crate) fn say(&mut self, person: PersonId, presence: Presence, now_ms: i64, now: Instant) -> Option<Change> {
        // Order this after the previous presence, even if that came from a router whose clock is ahead.
        let said_ms = self.known.get(&person).map_or(now_ms, |known| now_ms.max(known.said_ms + 1));
        let tell = self.remember(person, PresenceEntry { presence, said_ms, until: now + SAID_ONCE });
        self.pace(Change { person, presence, tell, announce: true }, now)
    }

    /// Records a presence announced by another router. Returns the change to pass on now, if any.
    pub(crate) fn hear(&mut self, person: PersonId, heard: RemotePresence, now: Instant) -> Option<Change> {
        let RemotePresence { presence, said_ms, holds } = heard;
        let holds = if holds.is_zero() { SAID_ONCE } else { holds };
        let tell = self.remember(person, PresenceEntry { presence, said_ms, until: now + holds });
        if tell { self.pace(Change { person, presence, tell, announce: false }, now) } else { None }
    }

    /// Re-announces a local person's presence because its audience has grown. Returns the change to pass on now, if
    /// any.
    pub(crate) fn say_again(&mut self, person: PersonId, now: Instant) -> Option<Change> {
        let (presence, _) = self.get(person)?;
        self.pace(Change { person, presence, tell: false, announce: true }, now)
    }

    /// Records that a person's last local session has ended. Returns the change to pass on now, if any.
    pub(crate) fn gone(&mut self, person: PersonId, now: Instant) -> Option<Change> {
        self.known.remove(&person)?;
        self.pace(Change { person, presence: OFFLINE, tell: true, announce: true }, now)
    }

    /// Returns the held-back changes whose delay has passed.
    pub(crate) fn due(&mut self, now: Instant) -> Vec<Change> {
        let mut due = Vec::new();
        self.passed.retain(|_, passed| {
            if is_recent(passed, now) {
                return true;
            }
            let change = passed.held.take();
            passed.at = now;
            due.extend(change);
            change.is_some()
        });
        due.sort_by_key(|change| change.person);
        due
    }

    /// Expires presences that no router has repeated in time, except those of people connected to this router.
    pub(crate) fn over(&mut self, is_here: impl Fn(PersonId) -> bool, now: Instant) -> Vec<Change> {
        if self.next_sweep.is_some_and(|at| now < at) {
            return Vec::new();
        }
        self.next_sweep = Some(now + SWEEP_PAUSE * u32::try_from(self.known.len()).unwrap_or(u32::MAX));
        let mut over = Vec::new();
        self.known.retain(|person, known| {
            if now < known.until {
                return true;
            }
            if is_here(*person) {
                known.until = now + SAID_ONCE;
                return true;
            }
            over.push(Change { person: *person, presence: OFFLINE, tell: true, announce: false });
            false
        });
        over.into_iter().filter_map(|change| self.pace(change, now)).collect()
    }

    /// Stores a presence. Returns whether it changed.
    fn remember(&mut self, person: PersonId, mut now: PresenceEntry) -> bool {
        if let Some(known) = self.known.get(&person) {
            match now.said_ms {
                0 => now.said_ms = known.said_ms,
                said if said < known.said_ms => return false,
                _ => {}
            }
        } else if self.known.len() >= self.most {
            return false;
        }
        if now.presence.0 == OFFLINE.0 {
            // Every node reports this, so only the first report counts as a change.
            return self.known.remove(&person).is_some();
        }
        self.known.insert(person, now).map(|before| before.presence) != Some(now.presence)
    }

    /// Holds a change back that comes too soon after the last; the newest wins.
    fn pace(&mut self, mut change: Change, now: Instant) -> Option<Change> {
        let Some(passed) = self.passed.get_mut(&change.person) else {
            if self.passed.len() < self.most {
                self.passed.insert(change.person, Passed { at: now, held: None });
            }
            return Some(change);
        };
        if let Some(held) = passed.held.take() {
            change.tell |= held.tell;
            change.announce |= held.announce;
        }
        if is_recent(passed, now) {
            passed.held = Some(change);
            return None;
        }
        passed.at = now;
        Some(change)
    }
}

fn is_recent(passed: &Passed, now: Instant) -> bool {
    now.saturating_duration_since(passed.at) < PRESENCE_INTERVAL
}

#[cfg(test)]
mod tests {
    use super::*;

    const ME: PersonId = PersonId::from_bytes([1; 16]);
    const BUSY: Presence = (2, 0);
    const LATER: Presence = (2, 1_900_000_000);
    const HOLDS: Duration = Duration::from_secs(15);

    fn heard(presence: Presence, said_ms: i64) -> RemotePresence {
        RemotePresence { presence, said_ms, holds: HOLDS }
    }

    // Promise presence-is-current: One person's presence is passed on at most once a second, the newest at last, and
    // never beyond what a slow reader has room for.
    #[test]
    fn one_change_in_a_second_is_passed_on_and_the_newest_wins() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        let first = presences.say(ME, BUSY, 1, now);
        assert_eq!(first, Some(Change { person: ME, presence: BUSY, tell: true, announce: true }));
        for n in 0..100 {
            assert_eq!(presences.say(ME, (2, n), 1, now + Duration::from_millis(5)), None);
        }
        assert_eq!(presences.hear(ME, heard(LATER, 1_000), now + Duration::from_millis(9)), None);
        assert_eq!(presences.get(ME), Some((LATER, 1_000)), "a new follower receives the newest");
        assert_eq!(presences.due(now + PRESENCE_INTERVAL / 2), []);
        let held = Change { person: ME, presence: LATER, tell: true, announce: true };
        let then = now + PRESENCE_INTERVAL;
        assert_eq!(presences.due(then), [held]);
        assert_eq!(presences.say(ME, BUSY, 1, then + Duration::from_millis(1)), None, "that counts too");
        // Nobody has looked for what is due.
        let newest = presences.say(ME, LATER, 1, then + PRESENCE_INTERVAL);
        assert_eq!(newest, Some(held));
        assert_eq!(presences.due(then + PRESENCE_INTERVAL * 2), []);
        assert!(presences.passed.is_empty(), "who is quiet costs nothing");
    }

    #[test]
    fn who_comes_and_goes_is_told_of_once_in_a_second_too() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        assert_eq!(presences.gone(ME, now), None, "nothing was known");
        assert!(presences.say(ME, BUSY, 1, now).is_some());
        for _ in 0..10 {
            assert_eq!(presences.gone(ME, now), None);
            assert_eq!(presences.say(ME, BUSY, 1, now), None);
        }
        assert_eq!(presences.gone(ME, now), None);
        let gone = Change { person: ME, presence: OFFLINE, tell: true, announce: true };
        assert_eq!(presences.due(now + PRESENCE_INTERVAL), [gone]);
        assert_eq!(presences.get(ME), None);
    }

    #[test]
    fn what_others_say_again_is_no_change_and_holds_longer() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        assert!(presences.hear(ME, heard(BUSY, 5), now).is_some_and(|change| change.tell && !change.announce));
        let later = now + HOLDS - PRESENCE_INTERVAL;
        assert_eq!(presences.hear(ME, heard(BUSY, 5), later), None);
        assert_eq!(presences.over(|_| false, now + HOLDS), []);
        let here = presences.say(ME, BUSY, 6, later);
        assert!(here.is_some_and(|change| !change.tell && change.announce), "another router may have missed it");
    }

    // Promise presence-is-current.
    #[test]
    fn presence_that_no_router_says_again_ends_but_for_those_who_are_here() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        presences.hear(ME, heard(BUSY, 5), now);
        assert_eq!(presences.over(|_| true, now + HOLDS), []);
        assert_eq!(presences.over(|_| false, now + HOLDS), [], "the hold restarts");
        let gone = Change { person: ME, presence: OFFLINE, tell: true, announce: false };
        assert_eq!(presences.over(|_| false, now + HOLDS + SAID_ONCE), [gone]);
        assert_eq!(presences.get(ME), None);
    }

    // Promise resources-are-bounded.
    #[test]
    fn presences_are_bounded_and_the_more_there_are_the_more_seldom_they_are_searched() {
        let (mut presences, now) = (Presences::new(1_000), Instant::now());
        for number in 0..2_000_u128 {
            presences.hear(PersonId::from_bytes(number.to_be_bytes()), heard(BUSY, 5), now);
        }
        let searched = now + HOLDS - SWEEP_PAUSE;
        assert_eq!(presences.over(|_| false, searched), []);
        assert_eq!(presences.over(|_| false, now + HOLDS), []);
        assert_eq!(presences.over(|_| false, searched + SWEEP_PAUSE * 1_000).len(), 1_000);
    }

    #[test]
    fn the_newest_that_a_person_said_holds_whichever_way_it_comes() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        presences.hear(ME, heard(BUSY, 50), now);
        assert_eq!(presences.hear(ME, heard(LATER, 49), now + PRESENCE_INTERVAL), None, "from a router that lags");
        assert_eq!(presences.get(ME), Some((BUSY, 50)));
        presences.say(ME, LATER, 20, now + PRESENCE_INTERVAL);
        assert_eq!(presences.get(ME), Some((LATER, 51)), "this router's clock is behind");
        let gone = RemotePresence { presence: OFFLINE, said_ms: 0, holds: Duration::ZERO };
        assert!(presences.hear(ME, gone, now + PRESENCE_INTERVAL * 2).is_some());
        assert_eq!(presences.get(ME), None, "a node says that the person's router is gone");
        assert_eq!(presences.hear(ME, gone, now + PRESENCE_INTERVAL * 4), None, "so does the next one");
    }
}
