//! Counts each auditor's refused accesses, so that only the first few per minute get their own audit log entry.

use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use hansard_domain::PersonId;
use tokio::time::Instant;

const MINUTE: Duration = Duration::from_secs(60);
/// The maximum number of one auditor's refused accesses per minute that get their own audit log entry.
const MAX_RECORDED_PER_MINUTE: u32 = 10;
const MAX_PEOPLE: usize = 10_000;

/// For each auditor, the start of the current minute and the number of accesses refused since then.
#[derive(Default)]
pub(crate) struct RefusedAccesses(Mutex<HashMap<PersonId, (Instant, u32)>>);

impl RefusedAccesses {
    /// Whether this user has reached the per-minute limit, so that further refused accesses get no entry of their own.
    pub(crate) fn is_over_limit(&self, person: PersonId, now: Instant) -> bool {
        let accesses = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        accesses.get(&person).is_some_and(|(since, count)| now < *since + MINUTE && *count >= MAX_RECORDED_PER_MINUTE)
    }

    pub(crate) fn record(&self, person: PersonId, now: Instant) {
        let mut accesses = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if accesses.len() >= MAX_PEOPLE && !accesses.contains_key(&person) {
            accesses.retain(|_, (since, _)| now < *since + MINUTE);
            if accesses.len() >= MAX_PEOPLE {
                accesses.clear();
            }
        }
        let (since, count) = accesses.entry(person).or_insert((now, 0));
        if now >= *since + MINUTE {
            (*since, *count) = (now, 0);
        }
        *count += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ten_refused_accesses_per_minute_are_recorded_individually() {
        let (accesses, start, ann) = (RefusedAccesses::default(), Instant::now(), PersonId::from_bytes([1; 16]));
        let mut refused = 0;
        while !accesses.is_over_limit(ann, start) {
            accesses.record(ann, start);
            refused += 1;
        }
        assert_eq!(
            (refused, accesses.is_over_limit(PersonId::from_bytes([2; 16]), start)),
            (MAX_RECORDED_PER_MINUTE, false)
        );
        assert!(!accesses.is_over_limit(ann, start + MINUTE));
        accesses.record(ann, start + MINUTE);
        assert!(!accesses.is_over_limit(ann, start + MINUTE), "the count resets");
    }
}
