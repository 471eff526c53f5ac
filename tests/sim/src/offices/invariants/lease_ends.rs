//! An isolated office commits nothing after its lease expires, and its audit log records the isolation.

use super::Case;
use crate::offices::story::{LEASE, TROUBLE};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    // The extra tenth allows for clock drift. A forced failover waits for it too.
    let over = case.cut.start + LEASE + LEASE / 10;
    let deeds = case.history.done.iter().map(|done| (done.begun, &done.request));
    let creations = case.notes.creations.iter().map(|creation| (creation.begun, &creation.request));
    let mut wrong = Vec::new();
    for (begun, request) in deeds.chain(creations).filter(|(begun, _)| *begun > over) {
        if let Some((room, entry)) = case.in_office.places(request).pop() {
            wrong.push(format!("seq {} of {room} was begun {:?} into the partition", entry.seq, begun - case.cut.start));
        }
    }
    if case.story.length > TROUBLE && case.notes.alone_at.is_none_or(|at| at > case.cut.start + TROUBLE) {
        wrong.push(format!("partitioned at {:?}, but the audit log records it at {:?}", case.cut.start, case.notes.alone_at));
    }
    wrong
}
