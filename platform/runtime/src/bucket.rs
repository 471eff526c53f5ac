//! A token bucket.

use std::time::Duration;

use tokio::time::Instant;

/// A token bucket that refills at `per_second` tokens per second, and holds up to `burst` tokens.
#[derive(Debug)]
pub struct Bucket {
    level: f64,
    per_second: f64,
    burst: f64,
    updated_at: Instant,
}

impl Bucket {
    /// Creates a full bucket.
    pub fn new(per_second: u32, burst: u32, now: Instant) -> Self {
        let burst = f64::from(burst.max(1));
        Self { level: burst, per_second: f64::from(per_second.max(1)), burst, updated_at: now }
    }

    /// Takes `cost` tokens, capped at the burst size. If too few are available, takes none and returns the time to wait
    /// for them.
    pub fn take(&mut self, cost: u32, now: Instant) -> Result<(), Duration> {
        let cost = f64::from(cost).min(self.burst);
        let elapsed = now.saturating_duration_since(self.updated_at).as_secs_f64();
        self.level = (self.level + elapsed * self.per_second).min(self.burst);
        self.updated_at = now;
        if self.level < cost {
            return Err(Duration::from_secs_f64((cost - self.level) / self.per_second));
        }
        self.level -= cost;
        Ok(())
    }

    /// Takes `cost` tokens even if that leaves a debt, and returns the time until the debt is repaid. The debt is
    /// capped at `max_wait`.
    pub fn take_on_credit(&mut self, cost: u32, max_wait: Duration, now: Instant) -> Duration {
        let elapsed = now.saturating_duration_since(self.updated_at).as_secs_f64();
        let min_level = -max_wait.as_secs_f64() * self.per_second;
        self.level = ((self.level + elapsed * self.per_second).min(self.burst) - f64::from(cost)).max(min_level);
        self.updated_at = now;
        Duration::from_secs_f64((-self.level).max(0.0) / self.per_second).min(max_wait)
    }

    /// Returns the number of whole tokens that were taken and have not been refilled.
    pub fn used(&self, now: Instant) -> u32 {
        let elapsed = now.saturating_duration_since(self.updated_at).as_secs_f64();
        (self.burst - self.level - elapsed * self.per_second) as u32
    }

    /// Returns tokens that were taken for an operation that did not happen.
    pub fn refund(&mut self, cost: u32) {
        self.level = (self.level + f64::from(cost)).min(self.burst);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_limit_applies_after_burst() {
        let start = Instant::now();
        let mut bucket = Bucket::new(10, 3, start);
        for _ in 0..3 {
            bucket.take(1, start).unwrap();
        }
        let wait = bucket.take(1, start).unwrap_err();
        assert!(wait > Duration::from_millis(90) && wait <= Duration::from_millis(100), "{wait:?}");
        bucket.take(1, start + Duration::from_millis(101)).unwrap();
        bucket.take(1, start + Duration::from_millis(102)).unwrap_err();
    }

    #[test]
    fn debt_is_capped_and_repaid_over_time() {
        let (start, max_wait) = (Instant::now(), Duration::from_secs(1));
        let mut bucket = Bucket::new(10, 2, start);
        assert_eq!([(); 3].map(|()| bucket.take_on_credit(1, max_wait, start).as_millis()), [0, 0, 100]);
        assert_eq!(bucket.take_on_credit(1_000, max_wait, start), max_wait);
        assert_eq!(bucket.take_on_credit(1, max_wait, start + max_wait * 2), Duration::ZERO);
    }

    #[test]
    fn refunded_tokens_can_be_taken_again() {
        let start = Instant::now();
        let mut bucket = Bucket::new(1, 3, start);
        bucket.take(3, start).unwrap();
        bucket.refund(2);
        bucket.take(2, start).unwrap();
        bucket.refund(9);
        bucket.take(3, start).unwrap();
        bucket.take(1, start).unwrap_err();
    }

    #[test]
    fn cost_is_charged_in_full_up_to_burst_size() {
        let start = Instant::now();
        let mut bucket = Bucket::new(10, 12, start);
        bucket.take(10, start).unwrap();
        let wait = bucket.take(10, start).unwrap_err();
        assert!(wait > Duration::from_millis(790) && wait <= Duration::from_millis(800), "{wait:?}");
        bucket.take(2, start).unwrap();
        let mut small = Bucket::new(10, 3, start);
        small.take(10, start).unwrap();
        small.take(1, start).unwrap_err();
    }
}
