//! Decides which entries of a room a user may see. Every path that shows entries uses this check: history pages,
//! replays and live events.

use crate::model::entry::{Entry, GapReason};
use crate::model::member::{Interval, Member, within};

/// The ranges of a room's seqs that a user may see.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct VisibleRanges {
    intervals: Vec<Interval>,
    is_author_span: bool,
}

impl VisibleRanges {
    pub fn new(intervals: Vec<Interval>) -> Self {
        Self { intervals, is_author_span: false }
    }

    /// Returns the range from an author's first imported entry to their last. It grants no access: only holds and audit
    /// scopes use it, and only for the imported entries in it.
    pub(crate) fn author_span((from, to): (u64, u64)) -> Self {
        Self { intervals: vec![Interval { from, to: Some(to) }], is_author_span: true }
    }

    pub(crate) fn is_author_span(&self) -> bool {
        self.is_author_span
    }

    pub fn all() -> Self {
        Self::new(vec![Interval { from: 1, to: None }])
    }

    /// Returns the ranges in ascending order.
    pub fn intervals(&self) -> &[Interval] {
        &self.intervals
    }

    /// Returns why the entry at `seq` is hidden from the user, or `None` if it is shown. An edit reveals its message's
    /// text, and a pin or reaction reveals that the message exists. For such an entry, `revealed` is the message's seq,
    /// which must also be visible.
    pub fn withholds(&self, seq: u64, revealed: Option<u64>) -> Option<GapReason> {
        if !self.covers(seq) {
            return Some(GapReason::BeforeMembership);
        }
        revealed.filter(|message| !self.covers(*message)).map(|_| GapReason::Withheld)
    }

    /// Returns an entry as the user may see it, or the reason why it is hidden. `changed_by` is cleared unless the user
    /// may see that change.
    pub fn show(&self, mut entry: Entry) -> Result<Entry, GapReason> {
        if let Some(reason) = self.withholds(entry.seq, revealed_seq(&entry)) {
            return Err(reason);
        }
        if entry.kind.is_concealed() {
            return Err(GapReason::Withheld);
        }
        if !self.covers(entry.changed_by) {
            entry.changed_by = 0;
        }
        Ok(entry)
    }

    /// Whether the user may see all entries in `from..=to`.
    pub fn covers_all(&self, from: u64, to: u64) -> bool {
        within(&self.intervals, from, to)
    }

    fn covers(&self, seq: u64) -> bool {
        self.covers_all(seq, seq)
    }
}

impl From<&Member> for VisibleRanges {
    fn from(member: &Member) -> Self {
        Self::new(member.intervals.clone())
    }
}

/// Returns the seq of the message that an entry reveals something about.
fn revealed_seq(entry: &Entry) -> Option<u64> {
    entry.target.filter(|_| entry.kind.reveals_target())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edit_is_withheld_if_its_message_is_hidden() {
        let sight = VisibleRanges::new(vec![Interval { from: 3, to: Some(5) }, Interval { from: 9, to: None }]);
        let cases = [
            (2, None, Some(GapReason::BeforeMembership)),
            (4, None, None),
            (7, Some(4), Some(GapReason::BeforeMembership)),
            (10, Some(4), None),
            (10, Some(7), Some(GapReason::Withheld)),
            (10, Some(9), None),
        ];
        for (seq, edited, expected) in cases {
            assert_eq!(sight.withholds(seq, edited), expected, "{seq} {edited:?}");
        }
        assert_eq!(VisibleRanges::all().withholds(7, Some(1)), None);
    }
}
