//! Every entry of a room, except its creation, is the effect of a client's operation.

use std::collections::BTreeMap;

use hansard_domain::Kind;

use super::{Evidence, History, is_effect};

pub(super) fn check(history: &History, evidence: &Evidence) -> Vec<String> {
    let first = history.done.iter().filter(|done| done.reuses.is_none());
    let ops: BTreeMap<&str, _> = first.map(|done| (done.request.as_str(), done)).collect();
    let mut violations = Vec::new();
    for (room, held) in &evidence.rooms {
        for entry in held.entries.iter().filter(|entry| entry.kind != Kind::RoomCreated) {
            let op = ops.get(entry.request.as_str());
            if !op.is_some_and(|done| done.room == *room && is_effect(done, entry, history)) {
                violations.push(format!("no operation explains this entry of {room}: {entry:?}"));
            }
        }
    }
    violations
}
