//! Schedules the repetition of local users' presence to the other routers, round robin, at a byte rate that does not
//! grow with the number of users. With more users a round takes longer, and each announcement is valid for longer.

use std::collections::{HashSet, VecDeque};
use std::time::Duration;

use hansard_domain::PersonId;
use hansard_router_base::limits::{PRESENCE_CHANGE_BYTES, PRESENCE_REPEAT, PRESENCE_REPEAT_BYTES};
use hansard_runtime::bucket::Bucket;
use tokio::time::Instant;

/// How many repetitions may be missed before an announced presence expires.
const MAX_MISSED: u32 = 3;

#[derive(Debug)]
struct Turn {
    due: Instant,
    person: PersonId,
    /// The size of the announcement, in bytes.
    bytes: usize,
}

#[derive(Debug)]
pub(crate) struct Repeats {
    /// Local users who have set a presence, in the order of their next repetition.
    turns: VecDeque<Turn>,
    people: HashSet<PersonId>,
    /// Total bytes of one round of repetitions.
    bytes: usize,
    repeats: Bucket,
    changes: Bucket,
}

impl Repeats {
    pub(crate) fn new(now: Instant) -> Self {
        let bucket = |per_second| Bucket::new(per_second, per_second, now);
        Self {
            turns: VecDeque::new(),
            people: HashSet::new(),
            bytes: 0,
            repeats: bucket(PRESENCE_REPEAT_BYTES),
            changes: bucket(PRESENCE_CHANGE_BYTES),
        }
    }

    /// Whether the rate limit allows announcing a change now. If not, the user's next repetition carries it, or the old
    /// presence expires on the other routers.
    pub(crate) fn may_announce(&mut self, bytes: usize, now: Instant) -> bool {
        self.changes.take(cost(bytes), now).is_ok()
    }

    /// Schedules a repetition for a user whose announcement has the size `bytes`.
    pub(crate) fn add(&mut self, person: PersonId, bytes: usize, now: Instant) {
        if self.people.insert(person) {
            self.bytes += bytes;
            self.turns.push_back(Turn { due: now + PRESENCE_REPEAT, person, bytes });
        }
    }

    /// Makes every repetition due now, because a receiver may have no presence state yet.
    pub(crate) fn renew(&mut self, now: Instant) {
        self.turns.iter_mut().for_each(|turn| turn.due = turn.due.min(now));
    }

    /// Removes and returns the next user who is due. The user is not repeated again unless added back.
    pub(crate) fn next(&mut self, now: Instant) -> Option<PersonId> {
        let next = self.turns.front().filter(|turn| turn.due <= now)?;
        self.repeats.take(cost(next.bytes), now).ok()?;
        let Turn { person, bytes, .. } = self.turns.pop_front()?;
        self.people.remove(&person);
        self.bytes -= bytes;
        Some(person)
    }

    /// How long a presence announced now stays valid. Users added later are queued behind it, so they do not delay it.
    pub(crate) fn ttl(&self) -> Duration {
        let round = Duration::from_secs_f64(self.bytes as f64 / f64::from(PRESENCE_REPEAT_BYTES));
        PRESENCE_REPEAT.max(round) * MAX_MISSED
    }
}

fn cost(bytes: usize) -> u32 {
    u32::try_from(bytes).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BYTES: usize = 256;

    fn person(number: usize) -> PersonId {
        PersonId::from_bytes((number as u128).to_be_bytes())
    }

    /// Polls at the router's interval for `time`. Returns the users that were announced, and the total bytes.
    fn run(repeats: &mut Repeats, from: Instant, time: Duration) -> (Vec<PersonId>, usize) {
        let (mut announced, mut now) = (Vec::new(), from);
        while now < from + time {
            while let Some(person) = repeats.next(now) {
                announced.push(person);
                repeats.add(person, BYTES, now);
            }
            now += Duration::from_millis(250);
        }
        let bytes = announced.len() * BYTES;
        (announced, bytes)
    }

    // Promise resources-are-bounded: Presence traffic between routers is limited in bytes per second, regardless of the
    // number of users.
    #[test]
    fn every_presence_is_repeated_before_expiry_within_byte_rate() {
        for people in [1, 100, 10_000] {
            let start = Instant::now();
            let mut repeats = Repeats::new(start);
            (0..people).for_each(|number| repeats.add(person(number), BYTES, start));
            let ttl = repeats.ttl();
            let (announced, bytes) = run(&mut repeats, start, ttl);
            let bound = f64::from(PRESENCE_REPEAT_BYTES) * (ttl.as_secs_f64() + 1.0);
            assert!(bytes as f64 <= bound, "{people} people: {bytes} bytes in {ttl:?}");
            let each: HashSet<_> = announced.iter().collect();
            assert_eq!(each.len(), people, "within {ttl:?}");
        }
    }

    #[test]
    fn renew_makes_repetitions_due_immediately() {
        let now = Instant::now();
        let mut repeats = Repeats::new(now);
        repeats.add(person(1), BYTES, now);
        assert_eq!(repeats.next(now), None);
        repeats.renew(now);
        assert_eq!(repeats.next(now), Some(person(1)));
        assert_eq!(repeats.next(now + PRESENCE_REPEAT), None, "a user who was not added back is not repeated");
        assert_eq!(repeats.bytes, 0);
    }
}
