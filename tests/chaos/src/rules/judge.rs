//! Checks that policy changes were enforced. Each change bans something new, and lifts the previous ban. So a refusal
//! shows that the policy has reached a conversation. From then on nothing banned may pass there, whichever node leads
//! and whatever its clock says.

use std::collections::BTreeMap;

/// The time in which all reachable leaders must enforce an acked policy, in nanoseconds.
const SOON: u64 = 1_000_000_000;

/// A policy change. Times are on the clock of the histories.
#[derive(Debug, Clone, Copy)]
pub(super) struct Change {
    /// When the second operator's approval was sent.
    pub(super) begun: u64,
    /// When the approval was acked, or [`NEVER`] until then.
    pub(super) acked: u64,
}

pub(super) const NEVER: u64 = u64::MAX;

/// An attempt to do what a change bans.
#[derive(Debug, Clone, Copy)]
pub(super) struct Try {
    /// The index of the change.
    pub(super) ban: usize,
    /// Identifies the room or DM.
    pub(super) place: usize,
    pub(super) begun: u64,
    pub(super) ended: u64,
    /// Whether the message was committed. Otherwise the policy refused it.
    pub(super) passed: bool,
}

/// The result of checking all attempts.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) wrong: Vec<String>,
    /// The number of attempts whose outcome was determined by a change acked at least a second earlier.
    pub(super) in_time: usize,
    /// The longest time after a ban's ack at which an attempt still passed, in nanoseconds. It includes times with
    /// faults.
    pub(super) latest: u64,
}

/// Checks all attempts. `undisturbed` returns whether no fault was active between two times.
pub(super) fn judge(changes: &[Change], tries: &[Try], calm: impl Fn(u64, u64) -> bool) -> Found {
    let mut places: BTreeMap<(usize, usize), Vec<Try>> = BTreeMap::new();
    tries.iter().for_each(|one| places.entry((one.ban, one.place)).or_default().push(*one));
    let mut found = Found::default();
    let change = |number: usize| changes.get(number).copied().unwrap_or(Change { begun: NEVER, acked: NEVER });
    for ((ban, place), tries) in places {
        let (banned, allowed) = (change(ban), change(ban + 1));
        let first = |tries: &mut dyn Iterator<Item = &Try>| tries.map(|one| one.ended).min().unwrap_or(NEVER);
        // The times by which this conversation had seen the ban, and then the end of the ban.
        let heard = first(&mut tries.iter().filter(|one| !one.passed));
        let over = first(&mut tries.iter().filter(|one| one.passed && one.begun > heard));
        for one in tries {
            // The next change had not been approved yet.
            let still = one.ended <= allowed.begun;
            let since = |change: Change| {
                let due = change.acked.saturating_add(SOON) <= one.begun && calm(change.acked, one.ended);
                due.then(|| one.begun - change.acked)
            };
            let late = if still { since(banned) } else { since(allowed) };
            found.in_time += usize::from(late.is_some());
            if one.passed && still {
                found.latest = found.latest.max(one.begun.saturating_sub(banned.acked));
            }
            let why = match (one.passed, late) {
                (true, _) if still && heard < one.begun => "passed after it had been refused there".to_owned(),
                (true, Some(late)) if still => format!("passed {} ms after the ban was acked", late / 1_000_000),
                (false, _) if one.ended <= banned.begun => "was refused before anybody banned it".to_owned(),
                (false, _) if over < one.begun => "was refused after it had passed there again".to_owned(),
                (false, Some(late)) if !still => format!("was refused {} ms after its end was acked", late / 1_000_000),
                _ => continue,
            };
            found.wrong.push(format!("what change {ban} bans {why}, at place {place}, {} ms", one.begun / 1_000_000));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: u64 = 1_000_000_000;

    /// The first ban is approved at 10 s and acked at 11 s. The second follows 10 s later.
    const CHANGES: [Change; 2] = [Change { begun: 10 * S, acked: 11 * S }, Change { begun: 20 * S, acked: 21 * S }];

    /// Checks attempts against the first ban, given as start and end in tenths of a second, and whether they passed.
    fn found(tries: &[(u64, u64, bool)], calm: bool) -> Found {
        let one = |(begun, ended, passed): &(u64, u64, bool)| Try {
            ban: 0,
            place: 0,
            begun: begun * S / 10,
            ended: ended * S / 10,
            passed: *passed,
        };
        judge(&CHANGES, &tries.iter().map(one).collect::<Vec<Try>>(), |_, _| calm)
    }

    fn wrong(tries: &[(u64, u64, bool)], calm: bool) -> Vec<String> {
        found(tries, calm).wrong
    }

    #[test]
    fn outcomes_that_match_the_policy_are_accepted() {
        let all =
            [(5, 6, true), (101, 102, false), (99, 125, true), (130, 131, false), (205, 206, true), (230, 231, true)];
        let found = found(&all, true);
        assert!(found.wrong.is_empty(), "{:?}", found.wrong);
        assert_eq!(found.in_time, 2);
        assert!(wrong(&[(115, 116, true), (215, 216, false)], true).is_empty(), "leaders have a second to apply a change");
        assert!(wrong(&[(190, 201, true), (190, 201, false)], true).is_empty(), "an attempt that overlaps a change may go either way");
    }

    #[test]
    fn banned_message_that_passes_is_a_violation() {
        assert_eq!(wrong(&[(120, 121, true)], true).len(), 1);
        let excused = found(&[(130, 131, true)], false);
        assert!(excused.wrong.is_empty() && excused.latest == 2 * S, "a fault may have kept the change from the leader");
        let again = wrong(&[(105, 106, false), (107, 108, true)], false);
        assert!(again.len() == 1 && again[0].contains("after it had been refused"), "no fault excuses it: {again:?}");
    }

    #[test]
    fn allowed_message_that_is_refused_is_a_violation() {
        for (tries, why) in [
            (&[(5, 6, false)][..], "before anybody banned it"),
            (&[(105, 106, false), (202, 203, true), (204, 205, false)], "after it had passed there again"),
        ] {
            let wrong = wrong(tries, false);
            assert!(wrong.len() == 1 && wrong[0].contains(why), "{wrong:?}");
        }
        assert_eq!(wrong(&[(230, 231, false)], true).len(), 1);
        assert!(wrong(&[(230, 231, false)], false).is_empty());
    }

    #[test]
    fn conversations_and_bans_are_checked_independently() {
        let one = |ban, place, begun: u64, passed| Try { ban, place, begun: begun * S, ended: begun * S + 1, passed };
        let tries = [one(0, 0, 12, false), one(0, 1, 13, true), one(1, 0, 14, true), one(2, 0, 99, true)];
        assert!(judge(&CHANGES, &tries, |_, _| false).wrong.is_empty());
    }
}
