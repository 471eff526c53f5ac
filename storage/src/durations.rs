//! A histogram of durations, made of plain atomics that a metrics registry reads.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The upper bound of the first bucket, in microseconds. Each further bound is twice the previous bound.
const FIRST_US: u64 = 250;

/// The number of bounded buckets. Durations above the last bound, about 4 s, go into an overflow bucket.
const BUCKETS: usize = 15;

/// A histogram of durations that can be updated through a shared reference.
#[derive(Debug, Default)]
pub struct DurationHistogram {
    counts: [AtomicU64; BUCKETS + 1],
    sum_us: AtomicU64,
}

impl DurationHistogram {
    pub fn observe(&self, duration: Duration) {
        let us = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        let bucket = us.div_ceil(FIRST_US).max(1).next_power_of_two().trailing_zeros() as usize;
        self.counts[bucket.min(BUCKETS)].fetch_add(1, Ordering::Relaxed);
        self.sum_us.fetch_add(us, Ordering::Relaxed);
    }

    /// Returns the sum in seconds, and each bucket's upper bound and non-cumulative count. The values are not read
    /// atomically as a group.
    pub fn view(&self) -> (f64, Vec<(f64, u64)>) {
        let end = |bucket: usize| match bucket {
            BUCKETS => f64::INFINITY,
            bucket => (FIRST_US << bucket) as f64 / 1e6,
        };
        let counts = self.counts.iter().enumerate();
        let buckets = counts.map(|(bucket, count)| (end(bucket), count.load(Ordering::Relaxed)));
        (self.sum_us.load(Ordering::Relaxed) as f64 / 1e6, buckets.collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_fall_into_bucket_with_next_upper_bound() {
        let durations = DurationHistogram::default();
        for us in [0, 250, 251, 500, 501, 4_096_000, 4_096_001, 60_000_000] {
            durations.observe(Duration::from_micros(us));
        }
        let (sum, buckets) = durations.view();
        assert_eq!(sum, 68.193_503);
        let counted: Vec<(f64, u64)> = buckets.into_iter().filter(|(_, count)| *count > 0).collect();
        assert_eq!(counted, [(0.000_25, 2), (0.000_5, 2), (0.001, 1), (4.096, 1), (f64::INFINITY, 2)]);
    }
}
