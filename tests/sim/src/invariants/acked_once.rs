//! An acked operation is in the audit log exactly once, unchanged, and at the seq in its ack.

use super::{Evidence, History, is_effect};

pub(super) fn check(history: &History, evidence: &Evidence) -> Vec<String> {
    let mut violations = Vec::new();
    for done in history.done.iter().filter(|done| done.reuses.is_none()) {
        let Some(seq) = done.acked() else { continue };
        let found = evidence.entries_of_request(&done.request);
        let [(room, entry)] = found[..] else {
            violations.push(format!("{done:?} is in the record {} times: {found:?}", found.len()));
            continue;
        };
        if (room, entry.seq) != (&done.room, seq) || !is_effect(done, entry, history) {
            violations.push(format!("{done:?} is in the record as {entry:?} of {room}"));
        }
    }
    violations
}
