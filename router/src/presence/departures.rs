//! Delays the announcement that users are offline while many of them disconnect at once.
//!
//! Each announcement concerns hundreds of sessions. When an office's link fails or a proxy restarts, most users are back
//! within seconds, and need none.

use std::collections::VecDeque;
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_runtime::bucket::Bucket;
use tokio::time::Instant;

/// The departures per second that are announced immediately. The same number may be announced at once.
const IMMEDIATE_PER_SECOND: u32 = 25;
/// How long further departures wait for their users to return.
const GRACE: Duration = Duration::from_secs(10);
/// The fewest delayed departures that a tick announces, which makes 100 a second.
const MIN_PER_TICK: usize = 25;
/// The ticks within which all delayed departures are announced after their grace period, which makes a minute.
const MAX_TICKS: usize = 240;

/// A user whose last session on this router has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Departure {
    pub(super) person: PersonId,
    /// When the user had last set their presence.
    pub(super) set_at_ms: i64,
}

#[derive(Debug)]
pub(super) struct Departures {
    capacity: usize,
    immediate: Bucket,
    delayed: VecDeque<(Instant, Departure)>,
    /// The greatest length of `delayed` since it was last empty.
    peak: usize,
}

impl Departures {
    pub(super) fn new(capacity: usize, now: Instant) -> Self {
        let immediate = Bucket::new(IMMEDIATE_PER_SECOND, IMMEDIATE_PER_SECOND, now);
        Self { capacity, immediate, delayed: VecDeque::new(), peak: 0 }
    }

    /// Returns the departure if it must be announced now.
    pub(super) fn add(&mut self, departure: Departure, now: Instant) -> Option<Departure> {
        if self.immediate.take(1, now).is_ok() || self.delayed.len() >= self.capacity {
            return Some(departure);
        }
        self.delayed.push_back((now + GRACE, departure));
        self.peak = self.peak.max(self.delayed.len());
        None
    }

    /// Returns the departures that this tick announces, unless their users have returned.
    pub(super) fn due(&mut self, now: Instant) -> Vec<Departure> {
        let limit = MIN_PER_TICK.max(self.peak.div_ceil(MAX_TICKS));
        let count = self.delayed.iter().take(limit).take_while(|(at, _)| *at <= now).count();
        let due = self.delayed.drain(..count).map(|(_, departure)| departure).collect();
        if self.delayed.is_empty() {
            (self.delayed, self.peak) = Default::default();
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lets `count` users leave at once. Returns how many are announced immediately.
    fn leave(departures: &mut Departures, count: u128, now: Instant) -> usize {
        let of = |number: u128| Departure { person: PersonId::from_bytes(number.to_be_bytes()), set_at_ms: 1 };
        (0..count).filter_map(|number| departures.add(of(number), now)).count()
    }

    // Promise presence-is-current.
    #[test]
    fn mass_departure_is_announced_gradually_after_a_grace_period() {
        for count in [1_000, 100_000] {
            let now = Instant::now();
            let mut departures = Departures::new(usize::MAX, now);
            assert_eq!(leave(&mut departures, count, now), 25);
            assert_eq!(departures.due(now + GRACE / 2), []);
            let ticks: Vec<usize> = (0..MAX_TICKS).map(|_| departures.due(now + GRACE).len()).collect();
            assert_eq!(ticks.iter().sum::<usize>(), count as usize - 25);
            assert!(ticks[0] <= count as usize / 40, "{}", ticks[0]);
        }
    }

    // Promise resources-are-bounded.
    #[test]
    fn departures_beyond_the_capacity_are_not_delayed() {
        let now = Instant::now();
        assert_eq!(leave(&mut Departures::new(10, now), 100, now), 90);
    }
}
