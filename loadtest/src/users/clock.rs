//! The controller's clock, which every worker keeps a copy of: a message's latency spans two processes.

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

/// Microseconds since 1970, as the controller counts them. It never jumps.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    origin: Instant,
    at_origin: u64,
}

/// How a worker's machine's clock stands to the controller's, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Offset {
    /// What has to be added to it.
    pub(super) behind: i64,
    /// By how much that may be wrong.
    pub(super) uncertainty: u64,
}

impl Offset {
    /// From a question that was asked and answered at these times of the worker's clock.
    pub(super) fn measure(asked: u64, controller: u64, answered: u64) -> Self {
        let uncertainty = answered.saturating_sub(asked).div_ceil(2);
        let behind = controller as i64 - asked.midpoint(answered) as i64;
        // Clocks that agree as far as can be told, as on one machine, are closer than the estimate would be.
        Self { behind: if behind.unsigned_abs() <= uncertainty { 0 } else { behind }, uncertainty }
    }
}

impl Clock {
    /// This machine's.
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

/// From one time to a later one; nothing if it is earlier.
pub(super) fn between(from: u64, to: u64) -> Duration {
    Duration::from_micros(to.saturating_sub(from))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corrects_only_what_it_can_tell() {
        assert_eq!(Offset::measure(1_000, 1_150, 1_200), Offset { behind: 0, uncertainty: 100 });
        assert_eq!(Offset::measure(1_000, 6_100, 1_200), Offset { behind: 5_000, uncertainty: 100 });
        assert_eq!(Offset::measure(1_000, 100, 1_200).behind, -1_000);
    }
}
