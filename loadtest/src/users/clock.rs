//! The controller's clock. Every worker keeps a copy, because a message's latency spans two processes.

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

/// A monotonic clock that gives the controller's time in microseconds since 1970.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    origin: Instant,
    at_origin: u64,
}

/// The offset of a worker's clock from the controller's clock, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Offset {
    /// The amount to add to the worker's clock.
    pub(super) behind: i64,
    /// The maximum error of `behind`.
    pub(super) uncertainty: u64,
}

impl Offset {
    /// Estimates the offset from one round trip. `sent` and `received` are on the worker's clock.
    pub(super) fn measure(sent: u64, controller: u64, received: u64) -> Self {
        let uncertainty = received.saturating_sub(sent).div_ceil(2);
        let behind = controller as i64 - sent.midpoint(received) as i64;
        // Use 0 if the offset is within the uncertainty: such clocks, as on one machine, agree better than the
        // estimate.
        Self { behind: if behind.unsigned_abs() <= uncertainty { 0 } else { behind }, uncertainty }
    }
}

impl Clock {
    pub(super) fn new() -> Self {
        let since_1970 = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        Self { origin: Instant::now(), at_origin: since_1970.as_micros() as u64 }
    }

    pub(super) fn corrected(self, offset: Offset) -> Self {
        Self { at_origin: self.at_origin.saturating_add_signed(offset.behind), ..self }
    }

    pub(super) fn now(&self) -> u64 {
        self.at_origin + self.origin.elapsed().as_micros() as u64
    }

    pub(super) fn instant(&self, time: u64) -> Instant {
        self.origin + between(self.at_origin, time)
    }
}

/// Returns the duration from `from` to `to`, or zero if `to` is earlier.
pub(super) fn between(from: u64, to: u64) -> Duration {
    Duration::from_micros(to.saturating_sub(from))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_offset_within_uncertainty_is_treated_as_zero() {
        assert_eq!(Offset::measure(1_000, 1_150, 1_200), Offset { behind: 0, uncertainty: 100 });
        assert_eq!(Offset::measure(1_000, 6_100, 1_200), Offset { behind: 5_000, uncertainty: 100 });
        assert_eq!(Offset::measure(1_000, 100, 1_200).behind, -1_000);
    }
}
