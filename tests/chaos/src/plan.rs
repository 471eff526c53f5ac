//! The order of faults. A deck of all kinds is shuffled by the seed and dealt, so that each kind occurs once before any
//! occurs twice.

use anyhow::{Result, ensure};
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use crate::faults::{Fault, KINDS, Kind, Lane};

/// A fault that is about to be injected.
pub(crate) struct Planned {
    pub(crate) kind: &'static Kind,
    pub(crate) seconds: u64,
    /// The index at which the search for a free target starts.
    pub(crate) first: usize,
    pub(crate) fault: Box<dyn Fault>,
}

/// The endless sequence of a lane's faults.
pub(crate) struct Plan {
    rng: StdRng,
    kinds: Vec<&'static Kind>,
    deck: Vec<&'static Kind>,
    decks: u32,
}

impl Plan {
    /// Creates the plan of a lane. A non-empty `only` restricts it to those kinds, and fails if one is unknown.
    pub(crate) fn new(lane: Lane, seed: u64, only: &[String]) -> Result<Self> {
        for name in only {
            ensure!(KINDS.iter().any(|kind| kind.name == name), "there is no kind of fault called {name:?}");
        }
        static ALL: [Kind; KINDS.len()] = KINDS;
        let wanted = |kind: &&Kind| kind.lane == lane && (only.is_empty() || only.iter().any(|name| name == kind.name));
        let rng = StdRng::seed_from_u64(seed ^ lane as u64);
        Ok(Self { rng, kinds: ALL.iter().filter(wanted).collect(), deck: vec![], decks: 0 })
    }

    /// Whether each kind has been dealt at least once.
    pub(crate) fn has_dealt_all_kinds(&self) -> bool {
        self.kinds.is_empty() || (self.decks > 0 && self.deck.is_empty()) || self.decks > 1
    }

    /// Returns the next fault, or `None` if the lane has no kinds.
    pub(crate) fn next(&mut self) -> Option<Planned> {
        if self.deck.is_empty() {
            self.deck.clone_from(&self.kinds);
            self.deck.shuffle(&mut self.rng);
            self.decks += 1;
        }
        let kind = self.deck.pop()?;
        let seconds = self.rng.random_range(kind.seconds.clone());
        let first = self.rng.random_range(0..1_000);
        Some(Planned { kind, seconds, first, fault: (kind.draw)(&mut self.rng, seconds) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn seeded_plan_deals_every_kind_before_repeating() {
        for lane in [Lane::Disturb, Lane::Displace] {
            let mut plan = Plan::new(lane, 7, &[]).unwrap();
            let mut again = Plan::new(lane, 7, &[]).unwrap();
            let kinds = KINDS.iter().filter(|kind| kind.lane == lane).count();
            let mut seen = BTreeSet::new();
            for _ in 0..kinds {
                assert!(!plan.has_dealt_all_kinds());
                let planned = plan.next().unwrap();
                let same = again.next().unwrap();
                assert_eq!((planned.kind.name, planned.seconds), (same.kind.name, same.seconds));
                seen.insert(planned.kind.name);
            }
            assert!(plan.has_dealt_all_kinds() && seen.len() == kinds);
        }
        assert!(Plan::new(Lane::Disturb, 7, &["flood".to_owned()]).is_err());
    }
}
