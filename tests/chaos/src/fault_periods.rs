//! Tracks when faults were active. Time guarantees apply only while the nodes can reach each other.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// The time that the cluster may need after a fault to elect leaders and reconnect links, in nanoseconds.
const SETTLE: u64 = 3_000_000_000;

/// The start and end of each fault, on the clock of the histories.
#[derive(Debug, Default)]
pub(crate) struct FaultPeriods(Mutex<Vec<(u64, u64)>>);

impl FaultPeriods {
    fn faults(&self) -> MutexGuard<'_, Vec<(u64, u64)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the start of a fault, and returns its index.
    pub(crate) fn begin(&self, now: u64) -> usize {
        let mut faults = self.faults();
        faults.push((now, u64::MAX));
        faults.len() - 1
    }

    pub(crate) fn end(&self, fault: usize, now: u64) {
        self.faults()[fault].1 = now;
    }

    /// Whether the cluster was undisturbed for the entire period.
    pub(crate) fn is_undisturbed(&self, from: u64, to: u64) -> bool {
        let disturbed = |(begun, healed): &(u64, u64)| *begun <= to && healed.saturating_add(SETTLE) >= from;
        !self.faults().iter().any(disturbed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fault_period_lasts_until_cluster_has_settled() {
        let periods = FaultPeriods::default();
        assert!(periods.is_undisturbed(0, u64::MAX));
        let fault = periods.begin(50);
        assert!(
            periods.is_undisturbed(0, 49)
                && !periods.is_undisturbed(0, 50)
                && !periods.is_undisturbed(SETTLE * 9, SETTLE * 10)
        );
        periods.end(fault, 60);
        assert!(!periods.is_undisturbed(SETTLE + 60, SETTLE * 2) && periods.is_undisturbed(SETTLE + 61, SETTLE * 2));
    }
}
