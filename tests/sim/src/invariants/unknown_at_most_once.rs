//! An operation with an unknown outcome takes effect at most once, and unchanged. A refused operation never does.

use super::{Evidence, History, is_effect};
use crate::history::Outcome;

pub(super) fn check(history: &History, evidence: &Evidence) -> Vec<String> {
    let mut violations = Vec::new();
    for done in history.done.iter().filter(|done| done.reuses.is_none() && done.acked().is_none()) {
        let max_effects = match &done.ended {
            Some((_, Outcome::Refused(_))) => 0,
            _ => 1,
        };
        let found = evidence.entries_of_request(&done.request);
        let fits = found.iter().all(|(room, entry)| *room == done.room && is_effect(done, entry, history));
        if found.len() > max_effects || !fits {
            violations.push(format!("{done:?} is in the record: {found:?}"));
        }
    }
    violations
}
