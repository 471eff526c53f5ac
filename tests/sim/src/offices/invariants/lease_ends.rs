//! An isolated office commits nothing after its lease expires, and its audit log records the isolation.

use super::Case;
use crate::offices::story::{FAULT_DELAY, LEASE};

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    // The extra tenth allows for clock drift. A forced failover waits for it too.
    let over = case.partition.start + LEASE + LEASE / 10;
    let ops = case.history.done.iter().map(|done| (done.begun, &done.request));
    let creations = case.notes.creations.iter().map(|creation| (creation.begun, &creation.request));
    let mut violations = Vec::new();
    for (begun, request) in ops.chain(creations).filter(|(begun, _)| *begun > over) {
        if let Some((room, entry)) = case.in_office.entries_of_request(request).pop() {
            violations.push(format!(
                "seq {} of {room} was begun {:?} into the partition",
                entry.seq,
                begun - case.partition.start
            ));
        }
    }
    if case.story.length > FAULT_DELAY
        && case.notes.isolated_at.is_none_or(|at| at > case.partition.start + FAULT_DELAY)
    {
        violations.push(format!(
            "partitioned at {:?}, but the audit log records it at {:?}",
            case.partition.start, case.notes.isolated_at
        ));
    }
    violations
}
