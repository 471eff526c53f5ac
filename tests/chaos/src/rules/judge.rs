//! Checks that policy changes were enforced. Each change bans something new, and lifts the previous ban. So a refusal
//! shows that the policy has reached a conversation. From then on nothing banned may pass there, whichever node leads
//! and whatever its clock says.

use std::collections::BTreeMap;

/// The time in which all reachable leaders must enforce an acked policy, in nanoseconds.
const ENFORCEMENT_LIMIT: u64 = 1_000_000_000;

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
pub(super) struct Attempt {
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
pub(super) struct Findings {
    pub(super) violations: Vec<String>,
    /// The number of attempts whose outcome was determined by a change acked at least a second earlier.
    pub(super) in_time: usize,
    /// The longest time after a ban's ack at which an attempt still passed, in nanoseconds. It includes times with
    /// faults.
    pub(super) latest: u64,
}

/// Checks all attempts. `undisturbed` returns whether no fault was active between two times.
pub(super) fn judge(changes: &[Change], attempts: &[Attempt], undisturbed: impl Fn(u64, u64) -> bool) -> Findings {
    let mut places: BTreeMap<(usize, usize), Vec<Attempt>> = BTreeMap::new();
    attempts.iter().for_each(|one| places.entry((one.ban, one.place)).or_default().push(*one));
    let mut found = Findings::default();
    let change = |number: usize| changes.get(number).copied().unwrap_or(Change { begun: NEVER, acked: NEVER });
    for ((ban, place), attempts) in places {
        let (banned, allowed) = (change(ban), change(ban + 1));
        let first = |attempts: &mut dyn Iterator<Item = &Attempt>| attempts.map(|one| one.ended).min().unwrap_or(NEVER);
        // The times by which this conversation had seen the ban, and then the end of the ban.
        let ban_seen = first(&mut attempts.iter().filter(|one| !one.passed));
        let lift_seen = first(&mut attempts.iter().filter(|one| one.passed && one.begun > ban_seen));
        for one in attempts {
            // The next change had not been approved yet.
            let in_force = one.ended <= allowed.begun;
            let since = |change: Change| {
                let due =
                    change.acked.saturating_add(ENFORCEMENT_LIMIT) <= one.begun && undisturbed(change.acked, one.ended);
                due.then(|| one.begun - change.acked)
            };
            let late = if in_force { since(banned) } else { since(allowed) };
            found.in_time += usize::from(late.is_some());
            if one.passed && in_force {
                found.latest = found.latest.max(one.begun.saturating_sub(banned.acked));
            }
            let why = match (one.passed, late) {
                (true, _) if in_force && ban_seen < one.begun => "passed after it had been refused there".to_owned(),
                (true, Some(late)) if in_force => format!("passed {} ms after the ban was acked", late / 1_000_000),
                (false, _) if one.ended <= banned.begun => "was refused before anybody banned it".to_owned(),
                (false, _) if lift_seen < one.begun => "was refused after it had passed there again".to_owned(),
                (false, Some(late)) if !in_force => {
                    format!("was refused {} ms after its end was acked", late / 1_000_000)
                }
                _ => continue,
            };
            found
                .violations
                .push(format!("what change {ban} bans {why}, at place {place}, {} ms", one.begun / 1_000_000));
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
    fn found(attempts: &[(u64, u64, bool)], undisturbed: bool) -> Findings {
        let one = |(begun, ended, passed): &(u64, u64, bool)| Attempt {
            ban: 0,
            place: 0,
            begun: begun * S / 10,
            ended: ended * S / 10,
            passed: *passed,
        };
        judge(&CHANGES, &attempts.iter().map(one).collect::<Vec<Attempt>>(), |_, _| undisturbed)
    }

    fn violations(attempts: &[(u64, u64, bool)], undisturbed: bool) -> Vec<String> {
        found(attempts, undisturbed).violations
    }

    #[test]
    fn outcomes_that_match_the_policy_are_accepted() {
        let all =
            [(5, 6, true), (101, 102, false), (99, 125, true), (130, 131, false), (205, 206, true), (230, 231, true)];
        let found = found(&all, true);
        assert!(found.violations.is_empty(), "{:?}", found.violations);
        assert_eq!(found.in_time, 2);
        assert!(
            violations(&[(115, 116, true), (215, 216, false)], true).is_empty(),
            "leaders have a second to apply a change"
        );
        assert!(
            violations(&[(190, 201, true), (190, 201, false)], true).is_empty(),
            "an attempt that overlaps a change may go either way"
        );
    }

    #[test]
    fn banned_message_that_passes_is_a_violation() {
        assert_eq!(violations(&[(120, 121, true)], true).len(), 1);
        let excused = found(&[(130, 131, true)], false);
        assert!(
            excused.violations.is_empty() && excused.latest == 2 * S,
            "a fault may have kept the change from the leader"
        );
        let again = violations(&[(105, 106, false), (107, 108, true)], false);
        assert!(again.len() == 1 && again[0].contains("after it had been refused"), "no fault excuses it: {again:?}");
    }

    #[test]
    fn allowed_message_that_is_refused_is_a_violation() {
        for (attempts, why) in [
            (&[(5, 6, false)][..], "before anybody banned it"),
            (&[(105, 106, false), (202, 203, true), (204, 205, false)], "after it had passed there again"),
        ] {
            let violations = violations(attempts, false);
            assert!(violations.len() == 1 && violations[0].contains(why), "{violations:?}");
        }
        assert_eq!(violations(&[(230, 231, false)], true).len(), 1);
        assert!(violations(&[(230, 231, false)], false).is_empty());
    }

    #[test]
    fn conversations_and_bans_are_checked_independently() {
        let one =
            |ban, place, begun: u64, passed| Attempt { ban, place, begun: begun * S, ended: begun * S + 1, passed };
        let attempts = [one(0, 0, 12, false), one(0, 1, 13, true), one(1, 0, 14, true), one(2, 0, 99, true)];
        assert!(judge(&CHANGES, &attempts, |_, _| false).violations.is_empty());
    }
}
