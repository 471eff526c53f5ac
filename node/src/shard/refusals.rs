//! Rate-limits the recording of users' refusals in the audit log.
//!
//! A user's first ten refusals in a minute are recorded individually. The rest of that minute's refusals are recorded
//! as one count per reason.

use std::collections::HashMap;
use std::time::Duration;

use hansard_domain::{PersonId, Refusal, RoomId};

use super::request::RefusalReport;

/// The number of refusals per user and minute that are recorded individually.
pub const MAX_RECORDED_PER_MINUTE: u32 = 10;
/// The interval between sweeps. A refusal count is recorded at most this long after its minute ends.
pub(crate) const SWEEP_PERIOD: Duration = Duration::from_secs(5);
pub const MINUTE_US: i64 = 60_000_000;
/// The maximum number of users tracked at a time. The refusals of further users are counted together under the system
/// user.
pub const MAX_TRACKED_PEOPLE: usize = 10_000;

/// How one refusal is to be recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Record,
    /// The refusal was counted, and will be recorded later as part of a count.
    Counted,
}

#[derive(Default)]
struct Minute {
    started_us: i64,
    recorded: u32,
    counts: Vec<Count>,
}

struct Count {
    reason: Refusal,
    room: Option<RoomId>,
    count: u64,
    first_us: i64,
    last_us: i64,
}

/// Counts one shard's refusals per user.
#[derive(Default)]
pub struct Refusals {
    people: HashMap<PersonId, Minute>,
}

impl Refusals {
    /// Registers a refusal at `now_us`, and decides whether to record it individually.
    pub fn note(&mut self, person: PersonId, room: Option<RoomId>, reason: Refusal, now_us: i64) -> Verdict {
        let is_full = self.people.len() >= MAX_TRACKED_PEOPLE && !self.people.contains_key(&person);
        let minute = self.people.entry(if is_full { PersonId::SYSTEM } else { person }).or_default();
        if minute.recorded == 0 && minute.counts.is_empty() {
            minute.started_us = now_us;
        }
        if !is_full && minute.recorded < MAX_RECORDED_PER_MINUTE {
            minute.recorded += 1;
            return Verdict::Record;
        }
        match minute.counts.iter_mut().find(|count| count.reason == reason) {
            Some(count) => {
                count.count += 1;
                count.last_us = now_us;
                // A count that spans several rooms names none.
                if count.room != room {
                    count.room = None;
                }
            }
            None => minute.counts.push(Count { reason, room, count: 1, first_us: now_us, last_us: now_us }),
        }
        Verdict::Counted
    }

    /// Takes all counts. A user who has had ten refusals recorded in this minute continues to be counted.
    pub fn take(&mut self) -> Vec<RefusalReport> {
        let counted = |(&person, minute): (&PersonId, &mut Minute)| {
            let counts = std::mem::take(&mut minute.counts);
            counts.into_iter().map(move |count| report(person, &count)).collect::<Vec<_>>()
        };
        sorted(self.people.iter_mut().flat_map(counted).collect())
    }

    /// Takes the counts of the minutes that have ended by `now_us`, and resets those users' limits.
    pub fn due(&mut self, now_us: i64) -> Vec<RefusalReport> {
        let mut due = Vec::new();
        self.people.retain(|&person, minute| {
            // The minute also ends if the clock was set back; otherwise it would last until the clock caught up.
            if (0..MINUTE_US).contains(&now_us.saturating_sub(minute.started_us)) {
                return true;
            }
            due.extend(minute.counts.iter().map(|count| report(person, count)));
            false
        });
        sorted(due)
    }
}

fn report(person: PersonId, counted: &Count) -> RefusalReport {
    let &Count { room, reason, count, first_us, last_us } = counted;
    RefusalReport { person, room, reason, count, first_us, last_us }
}

fn sorted(mut reports: Vec<RefusalReport>) -> Vec<RefusalReport> {
    reports.sort_by_key(|report| (report.person, report.reason.number()));
    reports
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: PersonId = PersonId::from_bytes([1; 16]);
    const BEN: PersonId = PersonId::from_bytes([2; 16]);

    #[test]
    fn refusals_above_ten_per_minute_are_only_counted() {
        let mut refusals = Refusals::default();
        for at in 0..25 {
            let verdict = refusals.note(ANN, None, Refusal::RoomUnknown, at);
            assert_eq!(verdict == Verdict::Record, at < 10, "refusal {at}");
        }
        assert_eq!(refusals.note(BEN, None, Refusal::RoomUnknown, 30), Verdict::Record);
        assert!(refusals.due(MINUTE_US - 1).is_empty());
        let due = refusals.due(MINUTE_US);
        assert_eq!(due.len(), 1);
        assert_eq!((due[0].person, due[0].count, due[0].first_us, due[0].last_us), (ANN, 15, 10, 24));
        assert_eq!(refusals.note(ANN, None, Refusal::RoomUnknown, MINUTE_US + 1), Verdict::Record);
    }

    #[test]
    fn setting_the_clock_back_resets_the_refusal_rate_limit() {
        let mut refusals = Refusals::default();
        for _ in 0..12 {
            refusals.note(ANN, None, Refusal::RoomUnknown, 120 * MINUTE_US);
        }
        assert_eq!(refusals.due(MINUTE_US)[0].count, 2);
        assert_eq!(refusals.note(ANN, None, Refusal::RoomUnknown, MINUTE_US), Verdict::Record);
    }

    #[test]
    fn taking_refusal_counts_does_not_reset_the_rate_limit() {
        let mut refusals = Refusals::default();
        for at in 0..12 {
            refusals.note(ANN, None, Refusal::RoomUnknown, at);
        }
        let taken = refusals.take();
        assert_eq!(taken.iter().map(|report| (report.person, report.count)).collect::<Vec<_>>(), [(ANN, 2)]);
        assert!(refusals.take().is_empty());
        assert_eq!(refusals.note(ANN, None, Refusal::RoomUnknown, 13), Verdict::Counted);
        assert_eq!(refusals.due(MINUTE_US)[0].count, 1);
    }

    #[test]
    fn refusal_counts_are_per_reason_and_name_a_room_only_if_all_share_it() {
        let mut refusals = Refusals::default();
        let room = |n| Some(RoomId::from_bytes([n; 16]));
        for at in 0..10 {
            refusals.note(ANN, None, Refusal::NotAllowed, at);
        }
        refusals.note(ANN, room(1), Refusal::NotAllowed, 11);
        refusals.note(ANN, room(1), Refusal::NotAllowed, 12);
        refusals.note(ANN, room(1), Refusal::NotMember, 13);
        refusals.note(ANN, room(2), Refusal::NotMember, 14);
        let due = refusals.due(2 * MINUTE_US);
        let mut counted: Vec<_> = due.iter().map(|r| (r.reason, r.room, r.count)).collect();
        counted.sort_by_key(|(reason, ..)| reason.number());
        assert_eq!(counted, [(Refusal::NotMember, None, 2), (Refusal::NotAllowed, room(1), 2)]);
    }

    #[test]
    fn users_above_the_tracking_limit_share_one_refusal_count() {
        let mut refusals = Refusals::default();
        for n in 0..MAX_TRACKED_PEOPLE as u128 {
            refusals.note(PersonId::from_bytes((n + 1).to_be_bytes()), None, Refusal::NotMember, 0);
        }
        let stranger = PersonId::from_bytes([0xff; 16]);
        assert_eq!(refusals.note(stranger, None, Refusal::NotMember, 1), Verdict::Counted);
        assert_eq!(refusals.due(MINUTE_US + 1)[0].person, PersonId::SYSTEM);
    }
}
