//! An operation that began after another was acked comes after it in the room.

use std::collections::BTreeMap;

use super::{Evidence, History};
use crate::history::Operation;

pub(super) fn check(history: &History, _: &Evidence) -> Vec<String> {
    let mut rooms: BTreeMap<&str, Vec<(&Operation, u64)>> = BTreeMap::new();
    for done in history.done.iter().filter(|done| done.reuses.is_none()) {
        if let Some(seq) = done.acked() {
            rooms.entry(&done.room).or_default().push((done, seq));
        }
    }
    let mut violations = Vec::new();
    for ops in rooms.values() {
        for (later, seq) in ops {
            let before = ops.iter().filter(|(done, _)| done.acked_before(later.begun).is_some());
            if let Some((earlier, _)) = before.into_iter().find(|(_, other)| other >= seq) {
                violations.push(format!("{later:?} was begun after the ack of {earlier:?}"));
            }
        }
    }
    violations
}
