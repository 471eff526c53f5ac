//! The recent entries of a room, without holes.

use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::sync::Arc;

use hansard_router_base::limits::{RING_BYTES, RING_ENTRIES};

use super::SharedEvent;
use super::budget::RingBytes;

/// The result of reading a ring from a follower's cursor.
#[derive(Debug)]
pub enum Read {
    /// The room's subscription is not confirmed yet. The follower must wait.
    NotReady,
    /// The ring no longer has the entry after the cursor. The follower must replay from storage.
    Behind,
    /// The entries after the cursor are joins, up to and including this seq. The follower must read again after them.
    Joins { to: u64 },
    /// The next entries, ascending and contiguous. The list is empty if the follower has caught up.
    Entries {
        entries: Vec<Arc<SharedEvent>>,
        /// Whether the ring has further entries after these.
        more: bool,
    },
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Pushed {
    Added,
    /// The entry was a duplicate, and was ignored.
    Duplicate,
    /// The entry was rejected because earlier entries are missing.
    Hole,
}

/// A bounded buffer of contiguous entries. The oldest entries are dropped when it is full.
#[derive(Debug, Default)]
pub(crate) struct Ring {
    after: Option<u64>,
    entries: VecDeque<Arc<SharedEvent>>,
    /// The runs of joins, as ascending ranges of seqs. The first may reach back beyond the oldest entry.
    joins: VecDeque<RangeInclusive<u64>>,
    bytes: usize,
    total_bytes: Arc<RingBytes>,
    /// The ring's position in the eviction order of its budget.
    pub(super) place: Option<u64>,
}

impl Ring {
    pub(super) fn counted_by(total_bytes: Arc<RingBytes>) -> Self {
        Self { total_bytes, ..Self::default() }
    }

    /// The newest seq that the ring covers, or `None` until its subscription is confirmed.
    pub(crate) fn head(&self) -> Option<u64> {
        self.after.map(|after| after + self.entries.len() as u64)
    }

    /// Records a confirmed subscription for entries after `after`. Existing entries are kept if that leaves no gap.
    pub(crate) fn on_subscribed(&mut self, after: u64) {
        if self.head().is_none_or(|head| after > head) {
            self.entries.clear();
            self.joins.clear();
            self.bytes = 0;
            self.after = Some(after);
        }
    }

    /// Appends the entry if it directly follows the ring's head.
    pub(crate) fn push(&mut self, mut entry: SharedEvent) -> Pushed {
        let Some(head) = self.head() else { return Pushed::Hole };
        if entry.seq <= head {
            return Pushed::Duplicate;
        }
        if entry.seq != head + 1 {
            return Pushed::Hole;
        }
        if entry.is_join {
            let run = self.joins.pop_back_if(|run| *run.end() == head);
            self.joins.push_back(run.map_or(entry.seq, |run| *run.start())..=entry.seq);
        }
        self.bytes += entry.cost();
        entry.count(&self.total_bytes);
        self.entries.push_back(Arc::new(entry));
        while self.entries.len() > RING_ENTRIES || (self.bytes > RING_BYTES && self.entries.len() > 1) {
            self.drop_oldest();
        }
        Pushed::Added
    }

    /// Returns at most `max` entries after `cursor`.
    pub(crate) fn read(&self, cursor: u64, max: usize) -> Read {
        let (Some(after), Some(head)) = (self.after, self.head()) else { return Read::NotReady };
        if cursor < after {
            return Read::Behind;
        }
        let skip = usize::try_from(cursor - after).unwrap_or(usize::MAX);
        let entries: Vec<_> = self.entries.iter().skip(skip).take(max).cloned().collect();
        let more = cursor + (entries.len() as u64) < head;
        Read::Entries { entries, more }
    }

    /// Like [`Ring::read`], but stops before a run of joins, or passes the run at the cursor.
    pub(crate) fn read_skipping_joins(&self, cursor: u64, max: usize) -> Read {
        match self.joins.get(self.joins.partition_point(|run| *run.end() <= cursor)) {
            Some(run) if *run.start() <= cursor + 1 => Read::Joins { to: *run.end() },
            Some(run) => self.read(cursor, max.min(usize::try_from(run.start() - cursor - 1).unwrap_or(max))),
            None => self.read(cursor, max),
        }
    }

    /// Drops the oldest entries until `bytes` bytes are freed or the ring is empty. Returns how much was freed.
    pub(crate) fn shed(&mut self, bytes: usize) -> usize {
        let mut freed = 0;
        while freed < bytes {
            let Some(oldest) = self.drop_oldest() else {
                self.entries = VecDeque::new();
                break;
            };
            freed += oldest.weight();
        }
        freed
    }

    fn drop_oldest(&mut self) -> Option<Arc<SharedEvent>> {
        let oldest = self.entries.pop_front()?;
        self.bytes -= oldest.cost();
        self.after = Some(oldest.seq);
        self.joins.pop_front_if(|run| *run.end() < oldest.seq);
        Some(oldest)
    }
}

#[cfg(test)]
mod tests {
    use hansard_proto::v1::Event;

    use super::*;

    fn entry(seq: u64) -> SharedEvent {
        SharedEvent::new(&Event { seq, ..Event::default() }, None, None)
    }

    fn seqs(read: Read) -> Vec<u64> {
        match read {
            Read::Entries { entries, .. } => entries.iter().map(|entry| entry.seq).collect(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn read_returns_entries_after_cursor() {
        let mut ring = Ring::default();
        assert!(matches!(ring.read(0, 9), Read::NotReady));
        ring.on_subscribed(10);
        for seq in 11..=15 {
            assert_eq!(ring.push(entry(seq)), Pushed::Added);
        }
        assert!(matches!(ring.read(9, 9), Read::Behind));
        assert_eq!(seqs(ring.read(10, 9)), [11, 12, 13, 14, 15]);
        assert_eq!(seqs(ring.read(13, 1)), [14]);
        assert_eq!(seqs(ring.read(15, 9)), [0; 0]);
        assert_eq!(seqs(ring.read(99, 9)), [0; 0], "a cursor from a fresher page waits for the feed to catch up");
    }

    #[test]
    fn skipping_read_passes_only_joins() {
        let mut ring = Ring::default();
        ring.on_subscribed(0);
        for (seq, kind) in (1..).zip(["message", "joined", "invited", "left", "message", "joined"]) {
            ring.push(SharedEvent::new(&Event { seq, kind: kind.to_owned(), ..Event::default() }, None, None));
        }
        assert_eq!(seqs(ring.read_skipping_joins(0, 9)), [1]);
        assert!(matches!(ring.read_skipping_joins(1, 9), Read::Joins { to: 3 }));
        assert_eq!(seqs(ring.read_skipping_joins(3, 9)), [4, 5]);
        ring.shed(usize::MAX);
        assert!(matches!(ring.read_skipping_joins(1, 9), Read::Behind));
        assert!(matches!(ring.read_skipping_joins(5, 9), Read::Joins { to: 6 }));
        assert_eq!(seqs(ring.read_skipping_joins(6, 9)), [0; 0]);
    }

    #[test]
    fn push_detects_duplicates_and_holes() {
        let mut ring = Ring::default();
        assert_eq!(ring.push(entry(1)), Pushed::Hole);
        ring.on_subscribed(0);
        assert_eq!(ring.push(entry(1)), Pushed::Added);
        assert_eq!(ring.push(entry(1)), Pushed::Duplicate);
        assert_eq!(ring.push(entry(3)), Pushed::Hole);
        assert_eq!(ring.head(), Some(1));
    }

    #[test]
    fn resubscription_keeps_entries_unless_it_leaves_a_gap() {
        let mut ring = Ring::default();
        ring.on_subscribed(0);
        ring.push(entry(1));
        ring.push(entry(2));
        ring.on_subscribed(2);
        assert_eq!(seqs(ring.read(0, 9)), [1, 2]);
        ring.on_subscribed(5);
        assert!(matches!(ring.read(2, 9), Read::Behind));
        assert_eq!(ring.head(), Some(5));
    }

    #[test]
    fn shedding_drops_oldest_entries_and_stays_contiguous() {
        let mut ring = Ring::default();
        ring.on_subscribed(0);
        (1..=4).for_each(|seq| assert_eq!(ring.push(entry(seq)), Pushed::Added));
        assert!(ring.shed(1) > 0);
        assert!(matches!(ring.read(0, 9), Read::Behind));
        assert_eq!(seqs(ring.read(1, 9)), [2, 3, 4]);
        ring.shed(usize::MAX);
        assert_eq!((ring.head(), ring.shed(1)), (Some(4), 0));
        assert!(matches!(ring.read(3, 9), Read::Behind));
        assert_eq!(ring.push(entry(5)), Pushed::Added);
        assert_eq!(seqs(ring.read(4, 9)), [5]);
    }

    #[test]
    fn ring_keeps_at_most_its_entry_limit() {
        let mut ring = Ring::default();
        ring.on_subscribed(0);
        for seq in 1..=(RING_ENTRIES as u64 + 10) {
            ring.push(entry(seq));
        }
        assert_eq!(ring.entries.len(), RING_ENTRIES);
        assert!(matches!(ring.read(9, 1), Read::Behind));
        assert_eq!(seqs(ring.read(10, 1)), [11]);
    }
}
