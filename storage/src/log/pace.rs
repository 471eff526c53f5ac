//! Paces the log writer: the more it has just written, the longer it waits before the next sync.
//!
//! A sync costs the same for one record as for a thousand, and on a fast disk a busy writer would sync after every few.
//! So each write earns a delay in which more records can arrive: under light load each record is synced at once, and
//! under heavy load many are synced together.

use std::time::{Duration, Instant};

/// The delay earned per byte written. One message's record earns less than 0.1 ms, which is too short for its sender to
/// send another. A log that grows by less than 4 MB per second is written without delay.
const DELAY_PER_BYTE: Duration = Duration::from_nanos(250);
/// The maximum delay from the start of one write to the next. Users do not notice it in the ack latency under full
/// load.
pub(super) const MAX_DELAY: Duration = Duration::from_millis(8);

/// The earliest time at which the next write may begin.
#[derive(Default)]
pub(super) struct Pace(Option<Instant>);

impl Pace {
    /// Returns the earliest start of the next write, or `None` if it may start immediately.
    pub(super) fn next(&self) -> Option<Instant> {
        self.0
    }

    /// Records that a write of `bytes` begins at `now`.
    pub(super) fn begin(&mut self, now: Instant, bytes: usize) {
        let delay = DELAY_PER_BYTE.saturating_mul(u32::try_from(bytes).unwrap_or(u32::MAX));
        self.0 = Some(now + delay.min(MAX_DELAY));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delay_grows_with_write_size_up_to_maximum() {
        let mut pace = Pace::default();
        assert_eq!(pace.next(), None);
        let now = Instant::now();
        let mut gap = |bytes| {
            pace.begin(now, bytes);
            pace.next().map(|next| next - now)
        };
        assert_eq!(gap(0), Some(Duration::ZERO));
        assert_eq!(gap(400), Some(Duration::from_micros(100)));
        assert_eq!(gap(usize::MAX), Some(MAX_DELAY));
    }
}
