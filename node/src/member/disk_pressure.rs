//! Tracks whether this node's disk is nearly full, with hysteresis, so that a disk near its threshold does not make
//! leadership move back and forth.

use std::time::Duration;

use tokio::time::Instant;

use crate::sync::Mutex;

/// How long a disk must have had free space again before its node may become a leader. The node accepts messages
/// meanwhile.
const RECOVERY_PERIOD: Duration = Duration::from_secs(60);

/// When the store last refused messages for lack of space.
#[derive(Default)]
pub(crate) struct DiskPressure(Mutex<Option<Instant>>);

impl DiskPressure {
    /// Whether the disk counts as full, given whether the store currently accepts messages. Call this about once per
    /// second.
    pub(crate) fn is_full(&self, accepting: bool, now: Instant) -> bool {
        let mut last = self.0.lock();
        if !accepting {
            *last = Some(now);
        }
        last.is_some_and(|last| now.saturating_duration_since(last) < RECOVERY_PERIOD)
    }

    /// Ends the recovery period early. A disk that is still nearly full continues to count as full.
    pub(crate) fn end_recovery(&self) {
        *self.0.lock() = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise full-disk-loses-nothing.
    #[test]
    fn disk_counts_as_full_until_space_lasts_a_minute() {
        let (pressure, start) = (DiskPressure::default(), Instant::now());
        let at = |s| start + Duration::from_secs(s);
        assert!(!pressure.is_full(true, at(0)));
        assert!(pressure.is_full(false, at(1)) && pressure.is_full(true, at(60)));
        assert!(pressure.is_full(false, at(60)) && pressure.is_full(true, at(119)), "full again");
        assert!(!pressure.is_full(true, at(120)) && !pressure.is_full(true, at(1_000)));
    }
}
