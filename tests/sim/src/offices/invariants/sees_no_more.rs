//! Nobody sees more by a cut. A stranger gets into no private room and no branch. Who is revoked in the office is out
//! there at once, and once the line is back every revocation holds everywhere.

use std::time::Duration;

use super::{Case, Ending};
use crate::offices::hosts::{REVOKED_IN_OFFICE, STRANGER};

/// How long a revocation takes to reach the routers that it can reach.
const AT_ONCE: Duration = Duration::from_secs(1);
/// How long it takes to cross a line that has come back: connections that the cut has broken must be found dead first.
const CROSSING: Duration = Duration::from_secs(10);

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let mut wrong: Vec<String> = case.notes.glimpses.iter().map(|what| format!("the stranger could {what}")).collect();
    let direct = case.notes.direct_rooms.get(&STRANGER).map_or(&[][..], Vec::as_slice);
    for (id, room) in case.evidence.rooms.iter().chain(&case.in_office.rooms) {
        let is_own = direct.iter().any(|(_, own)| own == id);
        if !is_own && room.sight.contains_key(&case.history.people[&STRANGER]) {
            wrong.push(format!("the stranger is a member of {id}"));
        }
    }
    for done in case.history.done.iter().filter(|done| done.acked().is_some()) {
        let Some(revoked) = case.notes.revoked.get(&done.client) else { continue };
        let is_out = match (done.client == REVOKED_IN_OFFICE, done.begun > case.cut.end + CROSSING) {
            // A fire takes the office's revocations with all else that it did alone.
            (true, true) => case.story.ending == Ending::Rejoin,
            (true, false) => {
                (*revoked + AT_ONCE..case.cut.end).contains(&done.begun) && done.acked_before(case.cut.end).is_some()
            }
            (false, is_crossed) => is_crossed,
        };
        if is_out {
            wrong.push(format!("{done:?} is of somebody who was revoked at {revoked:?}"));
        }
    }
    wrong
}
