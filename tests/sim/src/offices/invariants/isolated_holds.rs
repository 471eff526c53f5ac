//! A legal hold protects messages that expire after it was placed, even if their isolated office does not know of the
//! hold.

use std::time::Duration;

use super::{Case, RoomKind};
use crate::offices::operators::BRIEF;

/// An upper bound on the clock error.
const SKEW: Duration = Duration::from_secs(1);

pub(super) fn check(case: &Case<'_>) -> Vec<String> {
    let Some(held_at) = case.notes.held_at else { return vec!["the hold was never placed".to_owned()] };
    let brief = &case.notes.rooms[&RoomKind::Brief];
    let mut violations = Vec::new();
    for done in case.history.done.iter().filter(|done| done.room == *brief && done.begun + BRIEF > held_at + SKEW) {
        let mut copies =
            [case.in_office, case.evidence].into_iter().flat_map(|held| held.entries_of_request(&done.request));
        // An edit is erased with its message, which may be older.
        if copies.any(|(_, entry)| entry.target.is_none() && entry.text != done.text) {
            violations.push(format!("{done:?} is erased, though there is a hold since {held_at:?}"));
        }
    }
    violations
}
