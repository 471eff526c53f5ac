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
const RECORDED_A_MINUTE: u32 = 10;
/// The maximum number of users to track.
const MAX_PEOPLE: usize = 10_000;

/// For each auditor, the start of the current minute and the number of accesses refused since then.
#[derive(Default)]
pub(crate) struct RefusedLooks(Mutex<HashMap<PersonId, (Instant, u32)>>);

impl RefusedLooks {
    /// Whether this user has reached the per-minute limit, so that further refused accesses get no entry of their own.
    pub(crate) fn is_over_limit(&self, person: PersonId, now: Instant) -> bool {
        let looks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        looks.get(&person).is_some_and(|(since, count)| now < *since + MINUTE && *count >= RECORDED_A_MINUTE)
    }

    /// Counts a refused access.
    pub(crate) fn note(&self, person: PersonId, now: Instant) {
        let mut looks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if looks.len() >= MAX_PEOPLE && !looks.contains_key(&person) {
            looks.retain(|_, (since, _)| now < *since + MINUTE);
            if looks.len() >= MAX_PEOPLE {
                looks.clear();
            }
        }
        let (since, count) = looks.entry(person).or_insert((now, 0));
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
        let (looks, start, ann) = (RefusedLooks::default(), Instant::now(), PersonId::from_bytes([1; 16]));
        let mut vain = 0;
        while !looks.is_over_limit(ann, start) {
            looks.note(ann, start);
            vain += 1;
        }
        assert_eq!((vain, looks.is_over_limit(PersonId::from_bytes([2; 16]), start)), (RECORDED_A_MINUTE, false));
        assert!(!looks.is_over_limit(ann, start + MINUTE));
        looks.note(ann, start + MINUTE);
        assert!(!looks.is_over_limit(ann, start + MINUTE), "the count resets");
    }
}
