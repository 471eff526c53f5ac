//! A partition gives no user more access. A stranger enters no private room or branch. A revocation in the office
//! applies there at once, and after the WAN link is repaired every revocation applies everywhere.

use std::time::Duration;

use super::{Case, Ending};
use crate::offices::hosts::{REVOKED_IN_OFFICE, STRANGER};

/// The time allowed for a revocation to take effect at the reachable routers.
const AT_ONCE: Duration = Duration::from_secs(1);
/// The time allowed for a revocation to cross a repaired link. Connections that the partition broke must be detected
/// first.
const CROSSING: Duration = Duration::from_secs(10);

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let mut violations: Vec<String> =
        case.notes.stranger_accesses.iter().map(|what| format!("the stranger could {what}")).collect();
    let direct = case.notes.direct_rooms.get(&STRANGER).map_or(&[][..], Vec::as_slice);
    for (id, room) in case.evidence.rooms.iter().chain(&case.in_office.rooms) {
        let is_own = direct.iter().any(|(_, own)| own == id);
        if !is_own && room.visible.contains_key(&case.history.people[&STRANGER]) {
            violations.push(format!("the stranger is a member of {id}"));
        }
    }
    for done in case.history.done.iter().filter(|done| done.acked().is_some()) {
        let Some(revoked) = case.notes.revoked.get(&done.client) else { continue };
        let is_out = match (done.client == REVOKED_IN_OFFICE, done.begun > case.partition.end + CROSSING) {
            // Destroying the office loses its revocations, like its other changes during the isolation.
            (true, true) => case.story.ending == Ending::Rejoin,
            (true, false) => {
                (*revoked + AT_ONCE..case.partition.end).contains(&done.begun)
                    && done.acked_before(case.partition.end).is_some()
            }
            (false, is_crossed) => is_crossed,
        };
        if is_out {
            violations.push(format!("{done:?} is from a user who was revoked at {revoked:?}"));
        }
    }
    violations
}
