//! HDR histograms of durations from a microsecond to an hour, accurate to 1%.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Longer durations are clamped to this many microseconds.
const MAX_US: u64 = 3_600_000_000;
/// The number of significant digits. A third digit would make every interval and timeline step eight times as large.
const DIGITS: u8 = 2;

/// A histogram for recording. All buckets are preallocated, so recording a value is only an addition.
pub(super) struct Recording {
    buckets: hdrhistogram::Histogram<u64>,
    sum_us: u64,
    max_us: u64,
}

impl Default for Recording {
    fn default() -> Self {
        let buckets = hdrhistogram::Histogram::new_with_bounds(1, MAX_US, DIGITS).expect("the bounds are in order");
        Self { buckets, sum_us: 0, max_us: 0 }
    }
}

impl Recording {
    pub(super) fn record(&mut self, time: Duration) {
        let us = time.as_micros().min(u128::from(MAX_US)) as u64;
        self.buckets.saturating_record(us);
        self.sum_us = self.sum_us.saturating_add(us);
        self.max_us = self.max_us.max(us);
    }

    /// Returns the recorded values and resets the recording.
    pub(super) fn take(&mut self) -> Histogram {
        if self.buckets.is_empty() {
            return Histogram::default();
        }
        let buckets = self.buckets.iter_recorded().map(|at| (at.value_iterated_to(), at.count_at_value())).collect();
        self.buckets.reset();
        Histogram { buckets, sum_us: std::mem::take(&mut self.sum_us), max_us: std::mem::take(&mut self.max_us) }
    }
}

/// A sparse histogram for transfer and storage, with only the non-empty buckets. Merging is lossless.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Histogram {
    /// Each bucket's upper bound in microseconds and its count, in ascending order.
    buckets: Vec<(u64, u64)>,
    sum_us: u64,
    max_us: u64,
}

impl Histogram {
    pub(super) fn merge(&mut self, other: &Self) {
        self.buckets.extend(&other.buckets);
        // The stable sort finds the two sorted runs, and merges them in linear time.
        self.buckets.sort_by_key(|(us, _)| *us);
        self.buckets.dedup_by(|later, earlier| {
            let same = later.0 == earlier.0;
            if same {
                earlier.1 = earlier.1.saturating_add(later.1);
            }
            same
        });
        self.buckets.shrink_to_fit();
        self.sum_us = self.sum_us.saturating_add(other.sum_us);
        self.max_us = self.max_us.max(other.max_us);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.buckets.is_empty()
    }

    pub(super) fn count(&self) -> u64 {
        self.count_up_to(u64::MAX)
    }

    pub(super) fn count_up_to(&self, limit_us: u64) -> u64 {
        self.buckets.iter().take_while(|(us, _)| *us <= limit_us).fold(0, |sum, (_, count)| sum.saturating_add(*count))
    }

    /// Returns a percentile in milliseconds. It is rounded up to the bucket's bound, but never exceeds the maximum.
    pub(super) fn percentile_ms(&self, percent: f64) -> f64 {
        // Without the epsilon, floating-point error would round 99.9% of 1,000 up to rank 1,000.
        let rank = (self.count() as f64 * percent / 100.0 - 1e-6).ceil() as u64;
        let mut so_far = 0_u64;
        let bucket = self.buckets.iter().find(|(_, count)| {
            so_far = so_far.saturating_add(*count);
            so_far >= rank
        });
        bucket.map_or(self.max_us, |(us, _)| self.max_us.min(*us)) as f64 / 1e3
    }

    pub(super) fn sum_ms(&self) -> f64 {
        self.sum_us as f64 / 1e3
    }

    pub(super) fn mean_ms(&self) -> f64 {
        self.sum_ms() / self.count().max(1) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(times_ms: impl Iterator<Item = u64>) -> Histogram {
        let mut recording = Recording::default();
        times_ms.for_each(|ms| recording.record(Duration::from_millis(ms)));
        let histogram = recording.take();
        assert_eq!(recording.take(), Histogram::default());
        histogram
    }

    #[test]
    fn percentiles_are_at_most_one_percent_too_high() {
        let histogram = of(1..=1_000);
        for (percent, exact) in [(0.0, 1.0), (50.0, 500.0), (99.0, 990.0), (99.9, 999.0)] {
            let ms = histogram.percentile_ms(percent);
            assert!((exact..=exact * 1.01).contains(&ms), "p{percent} is {ms}");
        }
        assert_eq!((histogram.percentile_ms(100.0), histogram.mean_ms()), (1_000.0, 500.5));
        let one_slow = of((0..999).map(|_| 1).chain([5_000]));
        assert!(one_slow.percentile_ms(99.9) < 2.0 && one_slow.percentile_ms(99.99) == 5_000.0);
    }

    #[test]
    fn merged_histograms_equal_a_single_recording() {
        let mut merged = of((0..3_000).filter(|ms| ms % 3 == 0));
        merged.merge(&of((0..3_000).filter(|ms| ms % 3 != 0)));
        assert_eq!(merged, of(0..3_000));
    }

    #[test]
    fn outliers_are_clamped_to_maximum() {
        assert_eq!(of([u64::MAX].into_iter()).percentile_ms(50.0), 3_600_000.0);
    }
}
