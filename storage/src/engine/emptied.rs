//! Decides when to compact a key range in which many single rows were deleted. RocksDB would keep the rows and their
//! tombstones until enough new rows arrive, and scans would have to step over them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use bytes::Bytes;

/// A range is compacted after this many deletions. Fewer do not justify rewriting its live rows.
const MIN_DELETIONS: usize = if cfg!(test) { 100 } else { 100_000 };
/// The deletions must have paused for this long, so that an archiving pass causes only one compaction.
const PAUSE: Duration = if cfg!(test) { Duration::from_millis(50) } else { Duration::from_secs(300) };

/// The number of deletions in each range, and the time of the latest. A restart loses them, which only delays the next
/// compaction.
#[derive(Default)]
pub(super) struct EmptiedRanges(BTreeMap<(Bytes, Bytes), (usize, Instant)>);

impl EmptiedRanges {
    pub(super) fn add(&mut self, range: (Bytes, Bytes), deletions: usize, now: Instant) {
        let (count, latest) = self.0.entry(range).or_insert((0, now));
        (*count, *latest) = (*count + deletions, now);
    }

    /// Removes and returns the ranges that should be compacted now.
    pub(super) fn take_due(&mut self, now: Instant) -> Vec<(Bytes, Bytes)> {
        let mut due = Vec::new();
        self.0.retain(|range, (count, latest)| {
            let is_due = *count >= MIN_DELETIONS && now >= *latest + PAUSE;
            due.extend(is_due.then(|| range.clone()));
            !is_due
        });
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_is_due_once_after_many_deletions_and_a_pause() {
        let (mut ranges, range, start) =
            (EmptiedRanges::default(), (Bytes::from("a"), Bytes::from("b")), Instant::now());
        ranges.add(range.clone(), MIN_DELETIONS - 1, start);
        assert_eq!(ranges.take_due(start + PAUSE), []);
        ranges.add(range.clone(), 1, start + PAUSE);
        assert_eq!(ranges.take_due(start + PAUSE), []);
        assert_eq!(ranges.take_due(start + 2 * PAUSE), [range]);
        assert_eq!(ranges.take_due(start + 3 * PAUSE), []);
    }
}
