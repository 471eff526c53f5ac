//! Remembers the parts of a room that a hold or a longer period keeps, so that expiry does not read them every day.
//! This is only a cache: a stale range could delay an expiry, but never cause one.

use std::collections::BTreeMap;

use super::retention::Due;
use crate::base::ids::PersonId;

/// The preferred length of a range. A whole range is read again when one of its entries is due.
const RANGE_ENTRIES: u64 = 1_024;

#[derive(Clone, Copy, Debug)]
struct Range {
    last: u64,
    /// See [`Due::kept_until_us`].
    until_us: Option<i64>,
}

/// The scanned ranges of one room. Discard them when the retention rules or the holds change.
#[derive(Debug, Default)]
pub struct KeptRanges {
    /// By the seq before the range.
    ranges: BTreeMap<u64, Range>,
    /// For each author and period, the time of the newest entry that had this period. Both are in microseconds.
    periods: BTreeMap<(PersonId, i64), i64>,
}

impl KeptRanges {
    pub fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }

    /// Records a period that a scan has relied on.
    pub fn note_period(&mut self, author: PersonId, time_us: i64, keep_us: i64) {
        let newest_us = self.periods.entry((author, keep_us)).or_insert(time_us);
        *newest_us = time_us.max(*newest_us);
    }

    /// Prepares a pass over a room in which nothing is left up to the seq `done`. Forgets everything if an author's
    /// period has become shorter.
    pub fn start_pass(&mut self, done: u64, mut keep_us: impl FnMut(PersonId, i64) -> i64) {
        if self.periods.iter().any(|((author, period_us), time_us)| keep_us(*author, *time_us) < *period_us) {
            *self = Self::default();
        }
        // An empty range is scanned once more when it comes first, so that `done` moves past it.
        self.ranges.retain(|after, range| range.last > done && (*after > done || range.until_us.is_some()));
    }

    /// Returns the bounds of the next scan after the seq `after`, and when the first of the skipped entries expires.
    pub fn next_scan(&mut self, mut after: u64, now_us: i64) -> ((u64, u64), i64) {
        let (mut last, mut wake_us) = (u64::MAX, i64::MAX);
        while let Some((start, range)) = self.range_at(after).filter(|(_, range)| range.last > after) {
            let until_us = range.until_us.unwrap_or(i64::MAX);
            if until_us > now_us {
                (after, wake_us) = (range.last, wake_us.min(until_us));
                continue;
            }
            self.ranges.remove(&start);
            last = range.last.min(after + RANGE_ENTRIES);
            break;
        }
        let next = self.ranges.range(after..).next().map_or(u64::MAX, |(start, _)| *start);
        ((after, last.min(next)), wake_us)
    }

    /// Records a scan that began after the seq `after`, once the entries that it found due are erased.
    pub fn record(&mut self, mut after: u64, due: &Due) {
        if due.scanned <= after {
            return;
        }
        let mut until_us = due.kept_until_us;
        if let Some((start, earlier)) = self.range_at(after).filter(|(_, range)| range.last == after) {
            let both_us = until_us.into_iter().chain(earlier.until_us).min();
            if due.scanned - start <= RANGE_ENTRIES || both_us.is_none_or(|both_us| both_us == i64::MAX) {
                (after, until_us) = (start, both_us);
            }
        }
        self.ranges.insert(after, Range { last: due.scanned, until_us });
    }

    fn range_at(&self, seq: u64) -> Option<(u64, Range)> {
        self.ranges.range(..=seq).next_back().map(|(after, range)| (*after, *range))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testkit::ANN;

    fn scanned(last: u64, kept_until_us: Option<i64>) -> Due {
        Due { scanned: last, kept_until_us, ..Due::default() }
    }

    #[test]
    fn a_shorter_period_discards_the_ranges() {
        let mut kept = KeptRanges::default();
        kept.note_period(ANN, 5, 100);
        kept.record(0, &scanned(50, Some(105)));
        for (period_us, after) in [(100, 50), (200, 50), (99, 0)] {
            kept.start_pass(0, |_, _| period_us);
            assert_eq!(kept.next_scan(0, 10).0, (after, u64::MAX), "{period_us}");
        }
    }

    proptest! {
        #[test]
        fn no_due_entry_is_skipped(
            mut ends in prop::collection::btree_map(1..6_000u64, prop_oneof![1..40i64, Just(i64::MAX)], 0..30),
            step in 100..4_000u64,
        ) {
            let mut kept = KeptRanges::default();
            for now_us in 1..40 {
                let (head, mut at, mut wake_us) = (now_us as u64 * 700, 0, i64::MAX);
                kept.start_pass(0, |_, _| 0);
                while at < head {
                    let ((after, last), skipped_us) = kept.next_scan(at, now_us);
                    at = last.min(after + step).min(head);
                    prop_assert!(at > after);
                    ends.retain(|seq, ends_us| *seq <= after || *seq > at || *ends_us > now_us);
                    let until_us = ends.range(after + 1..=at).map(|(_, ends_us)| *ends_us).min();
                    kept.record(after, &scanned(at, until_us));
                    wake_us = wake_us.min(skipped_us).min(until_us.unwrap_or(i64::MAX));
                }
                prop_assert!(wake_us > now_us && ends.range(..=head).all(|(_, ends_us)| *ends_us >= wake_us));
            }
        }
    }
}
