//! Checks that events and gaps cover a room's seqs without holes or duplicates.

/// How an item that covers `from..=to` relates to the cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The item is the next one. A gap that overlaps seqs already covered is trimmed to start at `from`.
    Next { from: u64 },
    /// All of the item's seqs were already covered.
    Duplicate,
    /// Seqs are missing before the item.
    Hole {
        /// The first missing seq.
        from: u64,
        /// The last missing seq.
        to: u64,
    },
}

/// A follow's cursor.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tracker {
    last: u64,
}

impl Tracker {
    pub(crate) fn new(after: u64) -> Self {
        Self { last: after }
    }

    /// Returns the last seq covered, which is the cursor to resume from.
    pub(crate) fn last(&self) -> u64 {
        self.last
    }

    /// Classifies an item without moving the cursor.
    pub(crate) fn classify(&self, from: u64, to: u64) -> Verdict {
        if to <= self.last {
            Verdict::Duplicate
        } else if from > self.last + 1 {
            Verdict::Hole { from: self.last + 1, to: from - 1 }
        } else {
            Verdict::Next { from: self.last + 1 }
        }
    }

    /// Marks all seqs up to `to` as covered.
    pub(crate) fn advance(&mut self, to: u64) {
        assert!(to >= self.last, "a cursor never moves back");
        self.last = to;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tracker_detects_duplicate_and_missing_seqs() {
        let mut tracker = Tracker::new(0);
        assert_eq!(tracker.classify(1, 1), Verdict::Next { from: 1 });
        tracker.advance(1);
        assert_eq!(tracker.classify(1, 1), Verdict::Duplicate);
        assert_eq!(tracker.classify(3, 3), Verdict::Hole { from: 2, to: 2 });
        assert_eq!(tracker.classify(2, 9), Verdict::Next { from: 2 });
        tracker.advance(9);
        assert_eq!(tracker.classify(5, 12), Verdict::Next { from: 10 });
        assert_eq!(tracker.classify(11, 12), Verdict::Hole { from: 10, to: 10 });
        assert_eq!(tracker.last(), 9);
    }
}
