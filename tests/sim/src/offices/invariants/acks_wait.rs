//! No ack is provisional while the office has a working link, direct or relayed, and none ever is in strict mode.

use super::Case;
use crate::history::Done;

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let was_connected = |done: &Done| {
        case.notes.connected.iter().any(|time| done.begun >= time.start && done.acked_before(time.end).is_some())
    };
    let provisional = case.history.done.iter().filter(|done| case.notes.provisional.contains(&done.request));
    let wrong = provisional.filter(|done| case.story.is_strict || was_connected(done));
    wrong.map(|done| format!("{done:?} got a provisional ack")).collect()
}
