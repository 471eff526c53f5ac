//! A user's membership of a room: the role, and the ranges of seqs that the user may see.

use crate::base::ids::RequestId;
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::MAX_INTERVALS;
use crate::model::field::Field;
use crate::model::room::{Notify, Role};

const VERSION: u8 = 1;

/// The bits of a row's flags byte.
mod state {
    pub(super) const REMOVED: u8 = 1;
    /// This and the following flags exist since feature level 2.
    pub(super) const HIDDEN: u8 = 1 << 1;
    /// The row contains the offered role.
    pub(super) const INVITED: u8 = 1 << 2;
    /// The row contains the user's notification setting.
    pub(super) const NOTIFY: u8 = 1 << 3;
    /// The row contains the requests that changed that setting. Since feature level 3.
    pub(super) const NOTIFIED_BY: u8 = 1 << 4;
    pub(super) const ALL: u8 = REMOVED | HIDDEN | INVITED | NOTIFY | NOTIFIED_BY;
}

/// The number of recent requests to change the notification setting that a membership remembers. Four suffice, because
/// a router retries a call only for seconds, and users do not change the setting more often in that time.
const NOTIFIED_BY: usize = 4;

/// An inclusive range of seqs that a user may see.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Interval {
    pub from: u64,
    /// `None` while the membership lasts.
    pub to: Option<u64>,
}

/// A user's current or former membership.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Member {
    /// The current role, or a former member's last role.
    pub role: Role,
    /// The seq of the entry that made the user a member.
    pub since: u64,
    /// Whether the user was removed and has not been invited since.
    pub removed: bool,
    /// Whether the member has hidden the room from all lists, and muted it.
    pub hidden: bool,
    /// The role with which a user who left voluntarily is invited to rejoin.
    pub invited: Option<Role>,
    pub notify: Option<Notify>,
    /// The latest requests that changed `notify`, oldest first, with their values. They stop a retry from undoing a
    /// later change.
    pub notified_by: Vec<(RequestId, Option<Notify>)>,
    /// The seqs that the user may see: at most 64 ascending, disjoint intervals. Only the last may be open-ended.
    pub intervals: Vec<Interval>,
}

impl Member {
    /// Creates a member who sees all seqs starting at `from`.
    pub fn new(role: Role, since: u64, from: u64) -> Self {
        let intervals = vec![Interval { from, to: None }];
        Self {
            role,
            since,
            removed: false,
            hidden: false,
            invited: None,
            notify: None,
            notified_by: Vec::new(),
            intervals,
        }
    }

    /// Returns the row of an author of imported history who is not a member, and sees nothing.
    pub(crate) fn without_access(since: u64) -> Self {
        Self { intervals: Vec::new(), ..Self::new(Role::Member, since, since) }
    }

    /// Whether the user is or was a member in Hansard, and not only an author of imported history.
    pub fn was_admitted(&self) -> bool {
        !self.intervals.is_empty()
    }

    pub fn is_current(&self) -> bool {
        self.intervals.last().is_some_and(|i| i.to.is_none())
    }

    /// Whether the user left voluntarily. Such a user rejoins only by their own choice.
    pub fn has_left(&self) -> bool {
        self.was_admitted() && !self.is_current() && !self.removed
    }

    pub fn sees(&self, seq: u64) -> bool {
        within(&self.intervals, seq, seq)
    }

    /// Returns the newest seq that the user may know of, given the room's `head`.
    pub fn visible_head(&self, head: u64) -> u64 {
        self.intervals.last().map_or(0, |i| i.to.unwrap_or(head))
    }

    /// Readmits a former member, who sees all seqs starting at `from` as well as those visible before.
    pub(crate) fn rejoin(&mut self, role: Role, since: u64, from: u64) {
        assert!(!self.is_current(), "a member cannot join twice");
        self.role = role;
        self.since = since;
        self.removed = false;
        self.invited = None;
        self.intervals.retain(|i| i.from < from);
        // Shared history may begin inside an earlier interval.
        let overlapping = self.intervals.pop_if(|i| i.to.is_some_and(|to| to >= from));
        let from = overlapping.map_or(from, |i| i.from);
        if self.intervals.len() == MAX_INTERVALS {
            self.intervals.remove(0);
        }
        self.intervals.push(Interval { from, to: None });
    }

    /// Also lets the user see the seqs up to `last`.
    pub(crate) fn grant_first(&mut self, last: u64) {
        let overlapping = self.intervals.iter().take_while(|interval| interval.from <= last + 1).count();
        let to = self.intervals[..overlapping].last().map_or(Some(last), |interval| interval.to.map(|to| to.max(last)));
        let replaced = overlapping.max(usize::from(self.intervals.len() == MAX_INTERVALS));
        self.intervals.splice(..replaced, [Interval { from: 1, to }]);
    }

    /// Changes the notification setting, and remembers the request `by` among the latest ones.
    pub(crate) fn set_notify(&mut self, notify: Option<Notify>, by: Option<RequestId>) {
        self.notify = notify;
        if let Some(by) = by {
            if self.notified_by.len() == NOTIFIED_BY {
                self.notified_by.remove(0);
            }
            self.notified_by.push((by, notify));
        }
    }

    /// Ends the membership; its last visible seq is `seq`.
    pub(crate) fn end(&mut self, seq: u64, removed: bool) {
        let last = self.intervals.last_mut().expect("a member has an interval");
        assert!(last.to.is_none() && last.from <= seq, "only a current membership can end");
        last.to = Some(seq);
        self.removed = removed;
    }

    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_u8(VERSION);
        out.put_u8(self.role.number());
        let bit = |is: bool, bit: u8| if is { bit } else { 0 };
        let invited = bit(self.invited.is_some(), state::INVITED);
        let notify = bit(self.notify.is_some(), state::NOTIFY);
        let notified_by = bit(!self.notified_by.is_empty(), state::NOTIFIED_BY);
        out.put_u8(
            bit(self.removed, state::REMOVED) | bit(self.hidden, state::HIDDEN) | invited | notify | notified_by,
        );
        if let Some(role) = self.invited {
            out.put_u8(role.number());
        }
        if let Some(notify) = self.notify {
            out.put_u8(notify.number());
        }
        if !self.notified_by.is_empty() {
            out.put_varint(self.notified_by.len() as u64);
            for (request, notify) in &self.notified_by {
                out.put_array(request.as_bytes());
                notify.put(out);
            }
        }
        out.put_varint(self.since);
        out.put_varint(self.intervals.len() as u64);
        for interval in &self.intervals {
            out.put_varint(interval.from);
            out.put_varint(interval.to.unwrap_or(0));
        }
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "member row");
        r.version(VERSION)?;
        let role = Role::from_number(r.u8()?).ok_or(r.malformed())?;
        let bits = r.u8()?;
        if bits & !state::ALL != 0 {
            return Err(r.malformed());
        }
        let (removed, hidden) = (bits & state::REMOVED != 0, bits & state::HIDDEN != 0);
        let invited = match bits & state::INVITED {
            0 => None,
            _ => Some(Role::from_number(r.u8()?).ok_or(r.malformed())?),
        };
        let notify = match bits & state::NOTIFY {
            0 => None,
            _ => Some(Notify::from_number(r.u8()?).ok_or(r.malformed())?),
        };
        let mut notified_by = Vec::new();
        if bits & state::NOTIFIED_BY != 0 {
            for _ in 0..r.count(NOTIFIED_BY)? {
                notified_by.push((RequestId::from_bytes(r.array()?), Field::read(&mut r)?));
            }
            if notified_by.is_empty() {
                return Err(r.malformed());
            }
        }
        let since = r.varint()?;
        let count = r.count(MAX_INTERVALS)?;
        let mut intervals = Vec::with_capacity(count);
        for _ in 0..count {
            let from = r.varint()?;
            let to = Some(r.varint()?).filter(|to| *to != 0);
            intervals.push(Interval { from, to });
        }
        r.end()?;
        Ok(Self { role, since, removed, hidden, invited, notify, notified_by, intervals })
    }
}

/// Whether the seqs `from..=to` lie within one interval of a membership. This is the only visibility rule.
pub(crate) fn within(intervals: &[Interval], from: u64, to: u64) -> bool {
    intervals.iter().any(|i| i.from <= from && i.to.is_none_or(|last| to <= last))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejoined_member_sees_only_periods_of_membership() {
        let mut member = Member::new(Role::Member, 3, 3);
        member.end(7, true);
        assert!(!member.sees(2) && member.sees(3) && member.sees(7) && !member.sees(8));
        assert_eq!(member.visible_head(20), 7);
        member.rejoin(Role::Guest, 12, 12);
        assert!(member.sees(5) && !member.sees(9) && member.sees(12) && !member.removed);
        let states = [(false, None, None), (true, None, Some(Notify::Nothing)), (false, Some(Role::Owner), None)];
        for (hidden, invited, notify) in states {
            let (member, mut row) = (Member { hidden, invited, notify, ..member.clone() }, Vec::new());
            member.encode_to(&mut row);
            assert_eq!(Member::decode(&row), Ok(member));
        }
    }

    #[test]
    fn rejoining_with_full_history_merges_intervals() {
        let mut member = Member::new(Role::Member, 3, 1);
        member.end(7, false);
        member.rejoin(Role::Member, 9, 1);
        assert_eq!(member.intervals, [Interval { from: 1, to: None }]);
    }

    #[test]
    fn oldest_intervals_are_dropped_at_limit() {
        let mut member = Member::new(Role::Member, 1, 1);
        for round in 1..200 {
            member.end(round * 10 + 1, false);
            member.rejoin(Role::Member, round * 10 + 5, round * 10 + 5);
            assert!(member.intervals.len() <= MAX_INTERVALS && member.is_current());
        }
        assert!(!member.sees(1));
    }
}
