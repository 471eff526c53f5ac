//! The presence table of this router, and the rate limit for forwarding changes. Sans-IO, except for [`relay`].
//!
//! Presence is soft state: it lasts as long as the user's router repeats it ([`repeats`]), and expires otherwise. The
//! user's most recently set presence wins, whichever route it arrives by.

mod departures;
mod relay;
mod repeats;
mod snapshots;

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_proto::v1::Availability;
use hansard_router_base::limits::PRESENCE_INTERVAL;
use tokio::time::Instant;

use departures::{Departure, Departures};
pub(crate) use relay::PresenceRelay;

/// An availability, and when the user expects to be able to reply, in seconds since 1970.
pub(crate) type Presence = (i32, i64);

/// The presence of a user who has no session left.
const OFFLINE: Presence = (Availability::Offline as i32, 0);
/// Lifetime of a presence that its router announces once and never repeats. It is longer than a working day.
const UNREPEATED_TTL: Duration = Duration::from_secs(12 * 3_600);
/// The pause between sweeps for expired presences, per known presence: one second for 100,000. This keeps the sweep's
/// CPU share small and constant. With that many presences, each is valid for minutes anyway.
const SWEEP_PAUSE: Duration = Duration::from_micros(10);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Change {
    pub(crate) person: PersonId,
    pub(crate) presence: Presence,
    /// Whether to notify local followers of the rooms that the user is a member of.
    pub(crate) notify_local: bool,
    /// Whether to announce the change to the other routers.
    pub(crate) announce: bool,
}

/// A user's presence as announced by another router.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RemotePresence {
    pub(crate) presence: Presence,
    /// When the user set the presence, in milliseconds since 1970; 0 if unknown.
    pub(crate) set_at_ms: i64,
    /// How long the presence stays valid unless repeated; zero if its router never repeats it.
    pub(crate) ttl: Duration,
}

#[derive(Debug, Clone, Copy)]
struct PresenceEntry {
    presence: Presence,
    set_at_ms: i64,
    until: Instant,
}

#[derive(Debug)]
struct Throttle {
    /// When a change for this user was last forwarded.
    at: Instant,
    /// The newest change since then, held back by the rate limit.
    held: Option<Change>,
}

/// The presence of each user known to this router.
#[derive(Debug)]
pub(crate) struct Presences {
    capacity: usize,
    /// The earliest time of the next sweep for expired presences.
    next_sweep: Option<Instant>,
    known: HashMap<PersonId, PresenceEntry>,
    /// Rate limit state for the users whose presence changed recently.
    throttle: HashMap<PersonId, Throttle>,
    departures: Departures,
}

impl Presences {
    pub(crate) fn new(capacity: usize) -> Self {
        let departures = Departures::new(capacity, Instant::now());
        Self { capacity, next_sweep: None, known: HashMap::new(), throttle: HashMap::new(), departures }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// Returns a user's presence, and when it was set.
    pub(crate) fn get(&self, person: PersonId) -> Option<(Presence, i64)> {
        self.known.get(&person).map(|known| (known.presence, known.set_at_ms))
    }

    /// Records a presence that a user set on this router. Returns the change to forward now, if any.
    pub(crate) fn set_local(
        &mut self,
        person: PersonId,
        presence: Presence,
        now_ms: i64,
        now: Instant,
    ) -> Option<Change> {
        // Order this after the previous presence, even if that came from a router whose clock is ahead.
        let set_at_ms = self.known.get(&person).map_or(now_ms, |known| now_ms.max(known.set_at_ms + 1));
        let notify_local = self.remember(person, PresenceEntry { presence, set_at_ms, until: now + UNREPEATED_TTL });
        self.rate_limit(Change { person, presence, notify_local, announce: true }, now)
    }

    /// Records a presence announced by another router. Returns the change to forward now, if any.
    pub(crate) fn set_remote(&mut self, person: PersonId, remote: RemotePresence, now: Instant) -> Option<Change> {
        let RemotePresence { presence, set_at_ms, ttl } = remote;
        let ttl = if ttl.is_zero() { UNREPEATED_TTL } else { ttl };
        let notify_local = self.remember(person, PresenceEntry { presence, set_at_ms, until: now + ttl });
        if notify_local {
            self.rate_limit(Change { person, presence, notify_local, announce: false }, now)
        } else {
            None
        }
    }

    /// Re-announces a local user's presence because its audience has grown. Returns the change to forward now, if any.
    pub(crate) fn reannounce(&mut self, person: PersonId, now: Instant) -> Option<Change> {
        let (presence, _) = self.get(person)?;
        self.rate_limit(Change { person, presence, notify_local: false, announce: true }, now)
    }

    /// Records that a user's last local session has ended. Returns the change to forward now, if any.
    pub(crate) fn set_offline(&mut self, person: PersonId, now: Instant) -> Option<Change> {
        let (_, set_at_ms) = self.get(person)?;
        let departure = self.departures.add(Departure { person, set_at_ms }, now)?;
        self.depart(departure, now)
    }

    /// Marks a user as offline, unless they have set their presence again since they left.
    fn depart(&mut self, Departure { person, set_at_ms }: Departure, now: Instant) -> Option<Change> {
        if self.get(person).is_some_and(|(_, latest)| latest != set_at_ms) {
            return None;
        }
        self.known.remove(&person);
        self.rate_limit(Change { person, presence: OFFLINE, notify_local: true, announce: true }, now)
    }

    /// Drops a presence that would become stale, because this router no longer receives its changes.
    pub(crate) fn forget(&mut self, person: PersonId) {
        self.known.remove(&person);
    }

    /// Returns the held-back changes and departures whose delay has passed.
    pub(crate) fn due(&mut self, now: Instant) -> Vec<Change> {
        let mut due = Vec::new();
        self.throttle.retain(|_, throttle| {
            if is_recent(throttle, now) {
                return true;
            }
            let change = throttle.held.take();
            throttle.at = now;
            due.extend(change);
            change.is_some()
        });
        due.sort_by_key(|change| change.person);
        due.extend(self.departures.due(now).into_iter().filter_map(|departure| self.depart(departure, now)));
        due
    }

    /// Expires presences that no router has repeated in time, except those of users connected to this router.
    pub(crate) fn expire(&mut self, is_connected: impl Fn(PersonId) -> bool, now: Instant) -> Vec<Change> {
        if self.next_sweep.is_some_and(|at| now < at) {
            return Vec::new();
        }
        self.next_sweep = Some(now + SWEEP_PAUSE * u32::try_from(self.known.len()).unwrap_or(u32::MAX));
        let mut expired = Vec::new();
        self.known.retain(|person, known| {
            if now < known.until {
                return true;
            }
            if is_connected(*person) {
                known.until = now + UNREPEATED_TTL;
                return true;
            }
            expired.push(Change { person: *person, presence: OFFLINE, notify_local: true, announce: false });
            false
        });
        expired.into_iter().filter_map(|change| self.rate_limit(change, now)).collect()
    }

    /// Stores a presence. Returns whether it changed.
    fn remember(&mut self, person: PersonId, mut now: PresenceEntry) -> bool {
        if let Some(known) = self.known.get(&person) {
            match now.set_at_ms {
                0 => now.set_at_ms = known.set_at_ms,
                set_at if set_at < known.set_at_ms => return false,
                _ => {}
            }
        } else if self.known.len() >= self.capacity {
            return false;
        }
        if now.presence.0 == OFFLINE.0 {
            // Every node reports this, so only the first report counts as a change.
            return self.known.remove(&person).is_some();
        }
        self.known.insert(person, now).map(|before| before.presence) != Some(now.presence)
    }

    /// Applies the per-user rate limit. A change that comes too soon is held back, and replaces any earlier held
    /// change.
    fn rate_limit(&mut self, mut change: Change, now: Instant) -> Option<Change> {
        let Some(throttle) = self.throttle.get_mut(&change.person) else {
            if self.throttle.len() < self.capacity {
                self.throttle.insert(change.person, Throttle { at: now, held: None });
            }
            return Some(change);
        };
        if let Some(held) = throttle.held.take() {
            change.notify_local |= held.notify_local;
            change.announce |= held.announce;
        }
        if is_recent(throttle, now) {
            throttle.held = Some(change);
            return None;
        }
        throttle.at = now;
        Some(change)
    }
}

fn is_recent(throttle: &Throttle, now: Instant) -> bool {
    now.saturating_duration_since(throttle.at) < PRESENCE_INTERVAL
}

#[cfg(test)]
mod tests {
    use super::*;

    const ME: PersonId = PersonId::from_bytes([1; 16]);
    const BUSY: Presence = (2, 0);
    const LATER: Presence = (2, 1_900_000_000);
    const TTL: Duration = Duration::from_secs(15);

    fn remote(presence: Presence, set_at_ms: i64) -> RemotePresence {
        RemotePresence { presence, set_at_ms, ttl: TTL }
    }

    // Promise presence-is-current: A user's presence is forwarded at most once a second, ending with the newest value,
    // and never beyond the buffer space of a slow reader.
    #[test]
    fn one_presence_change_per_second_is_forwarded_and_newest_wins() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        let first = presences.set_local(ME, BUSY, 1, now);
        assert_eq!(first, Some(Change { person: ME, presence: BUSY, notify_local: true, announce: true }));
        for n in 0..100 {
            assert_eq!(presences.set_local(ME, (2, n), 1, now + Duration::from_millis(5)), None);
        }
        assert_eq!(presences.set_remote(ME, remote(LATER, 1_000), now + Duration::from_millis(9)), None);
        assert_eq!(presences.get(ME), Some((LATER, 1_000)), "a new follower receives the newest");
        assert_eq!(presences.due(now + PRESENCE_INTERVAL / 2), []);
        let held = Change { person: ME, presence: LATER, notify_local: true, announce: true };
        let then = now + PRESENCE_INTERVAL;
        assert_eq!(presences.due(then), [held]);
        assert_eq!(
            presences.set_local(ME, BUSY, 1, then + Duration::from_millis(1)),
            None,
            "releasing a held change restarts the interval"
        );
        // `due` was not called in between, so the new change replaces the held one.
        let newest = presences.set_local(ME, LATER, 1, then + PRESENCE_INTERVAL);
        assert_eq!(newest, Some(held));
        assert_eq!(presences.due(then + PRESENCE_INTERVAL * 2), []);
        assert!(presences.throttle.is_empty(), "an idle user has no rate limit state");
    }

    #[test]
    fn presence_changes_from_reconnects_are_rate_limited() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        assert_eq!(presences.set_offline(ME, now), None, "nothing was known");
        assert!(presences.set_local(ME, BUSY, 1, now).is_some());
        for _ in 0..10 {
            assert_eq!(presences.set_offline(ME, now), None);
            assert_eq!(presences.set_local(ME, BUSY, 1, now), None);
        }
        assert_eq!(presences.set_offline(ME, now), None);
        let offline = Change { person: ME, presence: OFFLINE, notify_local: true, announce: true };
        assert_eq!(presences.due(now + PRESENCE_INTERVAL), [offline]);
        assert_eq!(presences.get(ME), None);
    }

    // Promise presence-is-current.
    #[test]
    fn users_who_return_after_a_mass_disconnect_are_never_offline() {
        let (mut presences, now) = (Presences::new(1_000), Instant::now());
        let users: Vec<_> = (0..29_u128).map(|number| PersonId::from_bytes(number.to_be_bytes())).collect();
        users.iter().for_each(|user| assert!(presences.set_local(*user, BUSY, 1, now).is_some()));
        let left = now + TTL;
        assert_eq!(users.iter().filter_map(|user| presences.set_offline(*user, left)).count(), 25);
        let [here, elsewhere, gone, forgotten] = users[25..] else { unreachable!() };
        assert!(presences.set_local(here, BUSY, 2, left).is_some_and(|change| !change.notify_local));
        assert_eq!(presences.set_remote(elsewhere, remote(BUSY, 2), left), None);
        presences.forget(forgotten);
        let offline = |person| Change { person, presence: OFFLINE, notify_local: true, announce: true };
        assert_eq!(presences.due(left + TTL), [offline(gone), offline(forgotten)]);
    }

    #[test]
    fn repeated_presence_extends_ttl_without_a_change() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        assert!(
            presences
                .set_remote(ME, remote(BUSY, 5), now)
                .is_some_and(|change| change.notify_local && !change.announce)
        );
        let later = now + TTL - PRESENCE_INTERVAL;
        assert_eq!(presences.set_remote(ME, remote(BUSY, 5), later), None);
        assert_eq!(presences.expire(|_| false, now + TTL), []);
        let here = presences.set_local(ME, BUSY, 6, later);
        assert!(
            here.is_some_and(|change| !change.notify_local && change.announce),
            "another router may have missed it"
        );
    }

    // Promise presence-is-current.
    #[test]
    fn unrepeated_presence_expires_unless_user_is_local() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        presences.set_remote(ME, remote(BUSY, 5), now);
        assert_eq!(presences.expire(|_| true, now + TTL), []);
        assert_eq!(presences.expire(|_| false, now + TTL), [], "the TTL restarts");
        let offline = Change { person: ME, presence: OFFLINE, notify_local: true, announce: false };
        assert_eq!(presences.expire(|_| false, now + TTL + UNREPEATED_TTL), [offline]);
        assert_eq!(presences.get(ME), None);
    }

    // Promise resources-are-bounded.
    #[test]
    fn presence_table_is_bounded_and_sweep_interval_grows_with_size() {
        let (mut presences, now) = (Presences::new(1_000), Instant::now());
        for number in 0..2_000_u128 {
            presences.set_remote(PersonId::from_bytes(number.to_be_bytes()), remote(BUSY, 5), now);
        }
        let searched = now + TTL - SWEEP_PAUSE;
        assert_eq!(presences.expire(|_| false, searched), []);
        assert_eq!(presences.expire(|_| false, now + TTL), []);
        assert_eq!(presences.expire(|_| false, searched + SWEEP_PAUSE * 1_000).len(), 1_000);
    }

    #[test]
    fn newest_presence_wins_regardless_of_source() {
        let (mut presences, now) = (Presences::new(9), Instant::now());
        presences.set_remote(ME, remote(BUSY, 50), now);
        assert_eq!(
            presences.set_remote(ME, remote(LATER, 49), now + PRESENCE_INTERVAL),
            None,
            "from a router that lags"
        );
        assert_eq!(presences.get(ME), Some((BUSY, 50)));
        presences.set_local(ME, LATER, 20, now + PRESENCE_INTERVAL);
        assert_eq!(presences.get(ME), Some((LATER, 51)), "this router's clock is behind");
        let offline = RemotePresence { presence: OFFLINE, set_at_ms: 0, ttl: Duration::ZERO };
        assert!(presences.set_remote(ME, offline, now + PRESENCE_INTERVAL * 2).is_some());
        assert_eq!(presences.get(ME), None, "a node reports that the user's router is gone");
        assert_eq!(
            presences.set_remote(ME, offline, now + PRESENCE_INTERVAL * 4),
            None,
            "a second node's report is not a change"
        );
    }
}
