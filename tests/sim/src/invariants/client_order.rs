//! A user's operation that began after an earlier one was acked comes later in the room, even if an operation between
//! them has an unknown outcome.

use std::collections::BTreeMap;

use super::{Evidence, History};

pub(super) fn check(history: &History, evidence: &Evidence) -> Vec<String> {
    let mut last: BTreeMap<(usize, &str), (std::time::Duration, u64)> = BTreeMap::new();
    let mut violations = Vec::new();
    for done in history.done.iter().filter(|done| done.reuses.is_none()) {
        let Some((ended, _)) = done.ended.as_ref().filter(|_| done.acked().is_some()) else { continue };
        let places = evidence.entries_of_request(&done.request);
        let Some((_, entry)) = places.first() else { continue };
        let before = last.get(&(done.client, done.room.as_str()));
        if before.is_some_and(|(acked, seq)| *acked < done.begun && entry.seq <= *seq) {
            violations.push(format!("{done:?} came before an earlier operation of the same user, at {before:?}"));
        }
        last.insert((done.client, &done.room), (*ended, entry.seq));
    }
    violations
}
