//! Counts each auditor's refused looks, so that only the first few of a minute become entries of their own.

use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use hansard_domain::PersonId;
use tokio::time::Instant;

const MINUTE: Duration = Duration::from_secs(60);
/// How many refused accesses of one auditor per minute get a record entry of their own.
const RECORDED_A_MINUTE: u32 = 10;
/// People whose refused looks are counted.
const MAX_PEOPLE: usize = 10_000;

/// For each auditor, when the current minute began and how many looks were refused in it.
#[derive(Default)]
pub(crate) struct RefusedLooks(Mutex<HashMap<PersonId, (Instant, u32)>>);

impl RefusedLooks {
    /// Whether this person was refused too often within a minute for each look to be an entry of its own.
    pub(crate) fn is_over_limit(&self, person: PersonId, now: Instant) -> bool {
        let looks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        looks.get(&person).is_some_and(|(since, count)| now < *since + MINUTE && *count >= RECORDED_A_MINUTE)
    }

    /// Counts a refused look.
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
    fn looks_in_vain_are_entries_of_their_own_ten_times_a_minute() {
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
