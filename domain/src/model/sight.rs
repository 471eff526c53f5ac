//! Which entries of a room a person may see. Every path that shows entries checks here: pages of history, replays and
//! live events.

use crate::model::entry::{Entry, GapReason};
use crate::model::member::{Interval, Member, within};

/// The stretches of a room that a person may see.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Sight {
    intervals: Vec<Interval>,
}

impl Sight {
    /// Of these stretches.
    pub fn new(intervals: Vec<Interval>) -> Self {
        Self { intervals }
    }

    /// Of the whole room.
    pub fn whole() -> Self {
        Self::new(vec![Interval { from: 1, to: None }])
    }

    /// The stretches, ascending.
    pub fn intervals(&self) -> &[Interval] {
        &self.intervals
    }

    /// Why a person does not get an entry; none if it is shown. An edit says anew what its message said, a pin and a
    /// reaction that there is one, so they are for those who may see that: `told` is the message's seq.
    pub fn withholds(&self, seq: u64, told: Option<u64>) -> Option<GapReason> {
        if !self.covers(seq) {
            return Some(GapReason::BeforeMembership);
        }
        told.filter(|message| !self.covers(*message)).map(|_| GapReason::Withheld)
    }

    /// An entry as the person gets it, or why not. What changed it is told to those who may see the change.
    pub fn show(&self, mut entry: Entry) -> Result<Entry, GapReason> {
        if let Some(reason) = self.withholds(entry.seq, told(&entry)) {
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

    /// Whether the person may see all entries from one to another.
    pub fn covers_all(&self, from: u64, to: u64) -> bool {
        within(&self.intervals, from, to)
    }

    fn covers(&self, seq: u64) -> bool {
        self.covers_all(seq, seq)
    }
}

impl From<&Member> for Sight {
    fn from(member: &Member) -> Self {
        Self::new(member.intervals.clone())
    }
}

/// The message that an entry tells of anew.
fn told(entry: &Entry) -> Option<u64> {
    entry.target.filter(|_| entry.kind.tells_of_target())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_is_for_those_who_may_see_its_message() {
        let sight = Sight::new(vec![Interval { from: 3, to: Some(5) }, Interval { from: 9, to: None }]);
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
        assert_eq!(Sight::whole().withholds(7, Some(1)), None);
    }
}
