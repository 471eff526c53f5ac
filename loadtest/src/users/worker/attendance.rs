//! Tracks when each user was waiting for messages. A wait continues after an absence, but excludes the absence.

use std::{collections::HashMap, ops::Range, time::Duration};

use crate::users::clock::between;

/// The maximum number of past periods kept per user. Beyond that, the oldest two are merged, which can only lengthen a
/// wait.
const MAX_PERIODS: usize = 8;
/// The value of `present_since` for an absent user.
const ABSENT: u64 = u64::MAX;

/// A user is present while the scenario has them online and reading, whether or not their connection works.
pub(super) struct Attendance {
    first_user: u32,
    present_since: Vec<u64>,
    past: HashMap<u32, Vec<Range<u64>>>,
}

impl Attendance {
    pub(super) fn new(users: Range<u32>, starts_present: impl Fn(u32) -> bool) -> Self {
        Self {
            first_user: users.start,
            present_since: users.map(|user| if starts_present(user) { 0 } else { ABSENT }).collect(),
            past: HashMap::new(),
        }
    }

    pub(super) fn set(&mut self, user: u32, is_present: bool, time: u64) {
        let since = &mut self.present_since[(user - self.first_user) as usize];
        if is_present && *since == ABSENT {
            // A timer that fires late carries a time in the past, but periods must not overlap.
            let last = self.past.get(&user).and_then(|periods| periods.last());
            *since = last.map_or(time, |last| last.end.max(time));
        } else if !is_present && *since != ABSENT {
            let periods = self.past.entry(user).or_default();
            if periods.len() == MAX_PERIODS {
                let oldest = periods.remove(0);
                periods[0].start = oldest.start;
            }
            let start = std::mem::replace(since, ABSENT);
            periods.push(start..time.max(start));
        }
    }

    pub(super) fn was_present(&self, user: u32, time: u64) -> bool {
        self.periods(user, time).any(|period| period.contains(&time))
    }

    /// Returns how long the user was present between two times.
    pub(super) fn wait(&self, user: u32, from: u64, to: u64) -> Duration {
        self.periods(user, from).map(|period| between(period.start.max(from), period.end.min(to))).sum()
    }

    /// Returns at least the periods that end after `from`. A timely delivery needs no hash lookup.
    fn periods(&self, user: u32, from: u64) -> impl Iterator<Item = Range<u64>> {
        let since = self.present_since[(user - self.first_user) as usize];
        let past = if from < since { self.past.get(&user) } else { None };
        past.into_iter().flatten().cloned().chain(std::iter::once(since..u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wait_for_a_message_spans_the_readers_absences_but_excludes_them() {
        let mut attendance = Attendance::new(5..7, |user| user == 5);
        for (is_present, time) in [(true, 3), (false, 12), (false, 15), (true, 20), (false, 25), (true, 40)] {
            attendance.set(5, is_present, time);
        }
        for (sent, was_present, wait) in [(2, true, 17), (13, false, 7), (21, true, 6), (41, true, 1)] {
            assert_eq!(attendance.was_present(5, sent), was_present, "{sent}");
            assert_eq!(attendance.wait(5, sent, 42), Duration::from_micros(wait), "{sent}");
        }
        attendance.set(5, false, 50);
        assert_eq!(attendance.wait(5, 41, 900), Duration::from_micros(9));
        assert!(!attendance.was_present(6, 2) && attendance.wait(6, 2, 900).is_zero());
    }

    #[test]
    fn churn_uses_bounded_memory_and_never_shortens_a_wait() {
        let mut attendance = Attendance::new(0..1, |_| true);
        for round in 0..100 {
            attendance.set(0, true, round * 10);
            attendance.set(0, false, round * 10 + 5);
        }
        assert_eq!(attendance.past[&0].len(), MAX_PERIODS);
        assert!(attendance.was_present(0, 1) && attendance.wait(0, 0, 1_000) >= Duration::from_micros(500));
        assert_eq!(attendance.wait(0, 980, 1_000), Duration::from_micros(10));
    }
}
