//! Exponential backoff with full jitter, so that one router's failure does not cause a reconnect storm on the others.

use std::time::Duration;

use crate::rng;

/// The maximum delay after the first failure.
const INITIAL_DELAY: Duration = Duration::from_millis(50);
const MAX_DELAY: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
pub(crate) struct Backoff {
    failures: u32,
}

impl Backoff {
    pub(crate) fn reset(&mut self) {
        self.failures = 0;
    }

    /// Counts a failure and returns the delay before the next attempt.
    pub(crate) fn next(&mut self) -> Duration {
        let max_delay = ceiling(self.failures);
        self.failures = self.failures.saturating_add(1);
        max_delay.mul_f64(rng::random::<f64>())
    }
}

/// Returns the delay before a request's retry number `attempt` (from 1). The delay is jittered, and at least
/// `min_delay`.
pub(crate) fn retry_delay(attempt: u32, min_delay: Duration) -> Duration {
    let max_delay = ceiling(attempt.saturating_sub(1)).min(Duration::from_secs(1)).max(min_delay);
    min_delay.max(max_delay / 2) + (max_delay / 2).mul_f64(rng::random::<f64>())
}

fn ceiling(failures: u32) -> Duration {
    INITIAL_DELAY.saturating_mul(1 << failures.min(16)).min(MAX_DELAY)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delay_is_capped_and_resets_after_success() {
        let mut backoff = Backoff::default();
        assert!(backoff.next() <= INITIAL_DELAY);
        for _ in 0..100 {
            assert!(backoff.next() <= MAX_DELAY);
        }
        backoff.reset();
        assert!(backoff.next() <= INITIAL_DELAY);
    }

    #[test]
    fn retry_delay_respects_server_minimum() {
        let min_delay = Duration::from_millis(250);
        for attempt in 1..50 {
            let delay = retry_delay(attempt, min_delay);
            assert!(delay >= min_delay && delay <= Duration::from_millis(1_500), "{delay:?}");
        }
    }
}
