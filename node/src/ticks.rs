//! Aligns a node's periodic work, so that it shares wake-ups and network writes (ADR 41).

use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep_until};

/// The unit of most periods. Work with multiples of this period runs in the same wake-up.
pub(crate) const TICK: Duration = Duration::from_millis(250);

/// The common origin of a node's periodic timers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ticks {
    origin: Instant,
}

impl Ticks {
    pub(crate) fn starting_now() -> Ticks {
        Ticks { origin: Instant::now() }
    }

    /// Returns the first multiple of `period` after `now`.
    pub(crate) fn after(self, now: Instant, period: Duration) -> Instant {
        let elapsed = now.duration_since(self.origin).as_nanos() % period.as_nanos().max(1);
        now + period - Duration::from_nanos(elapsed as u64)
    }

    /// Sleeps until the next multiple of `period`. This can be much sooner than `period`, so it is not a timeout.
    pub(crate) fn next(self, period: Duration) -> Sleep {
        sleep_until(self.after(Instant::now(), period))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_that_start_at_different_times_expire_together() {
        let ticks = Ticks::starting_now();
        let at = |millis| ticks.origin + Duration::from_millis(millis);
        for (now, period) in [(750, TICK), (999, TICK), (501, TICK * 2), (0, TICK * 4)] {
            assert_eq!(ticks.after(at(now), period), at(1_000));
        }
    }
}
