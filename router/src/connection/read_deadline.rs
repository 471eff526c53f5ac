//! Deadlines for a client to read its queued frames.

use hansard_router_base::limits::{BACKLOG_BYTES, BACKLOG_TIMEOUT, STALLED_TIMEOUT};
use tokio::time::Instant;

/// Detects clients that read too slowly. A client must read something within [`STALLED_TIMEOUT`]. While more than
/// [`BACKLOG_BYTES`] are queued, it must also read, within [`BACKLOG_TIMEOUT`], all that was queued when that period
/// began. Otherwise an occasional small read would pin the backlog for ever.
#[derive(Debug, Default)]
pub(super) struct ReadDeadline {
    /// When the current stall began: data is pending, but the client has read none of it.
    stalled: Option<Instant>,
    /// When the current backlog period began, and how many of the frames queued at that time are still queued.
    backlog: Option<(Instant, usize)>,
}

impl ReadDeadline {
    /// Records that the transport accepted the oldest frame.
    pub(super) fn taken(&mut self) {
        self.stalled = None;
        if let Some((_, left)) = &mut self.backlog {
            *left = left.saturating_sub(1);
        }
    }

    /// Records that the transport has flushed all frames that it accepted.
    pub(super) fn flushed(&mut self) {
        self.stalled = None;
    }

    /// Records what is still queued after writing as much as possible. `unflushed` means that the transport still
    /// buffers data. `now` is called only when the time is needed.
    pub(super) fn record_pending(&mut self, frames: usize, bytes: usize, unflushed: bool, now: impl Fn() -> Instant) {
        let is_pending = frames > 0 || unflushed;
        self.stalled = is_pending.then(|| self.stalled.unwrap_or_else(&now));
        self.backlog = match self.backlog {
            _ if bytes <= BACKLOG_BYTES => None,
            Some((since, left)) if left > 0 => Some((since, left)),
            _ => Some((now(), frames)),
        };
    }

    /// The reason to disconnect the client, if a deadline has passed.
    pub(super) fn violation(&self, now: Instant) -> Option<&'static str> {
        if self.stalled.is_some_and(|since| now >= since + STALLED_TIMEOUT) {
            return Some("the client has read nothing for 30 s");
        }
        let late = self.backlog.is_some_and(|(since, _)| now >= since + BACKLOG_TIMEOUT);
        late.then_some("the client did not read its backlog within 90 s")
    }

    /// The next time at which `violation` may report a missed deadline.
    pub(super) fn next_tick(&self) -> Option<Instant> {
        let stalled = self.stalled.map(|since| since + STALLED_TIMEOUT);
        let backlog = self.backlog.map(|(since, _)| since + BACKLOG_TIMEOUT);
        stalled.into_iter().chain(backlog).min()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// An interval between reads that is just below the stall timeout.
    const SLOW_READ_INTERVAL: Duration = Duration::from_secs(29);

    #[test]
    fn client_that_reads_nothing_misses_deadline() {
        let (mut deadline, now) = (ReadDeadline::default(), Instant::now());
        deadline.record_pending(1, 1, false, || now);
        let due = deadline.next_tick().unwrap();
        assert_eq!(due, now + STALLED_TIMEOUT);
        assert!(deadline.violation(due - Duration::from_millis(1)).is_none() && deadline.violation(due).is_some());
        deadline.taken();
        deadline.record_pending(0, 0, true, || now);
        assert!(deadline.next_tick().is_some(), "the transport has not flushed the frame");
        deadline.flushed();
        deadline.record_pending(0, 0, false, || now);
        assert!(deadline.next_tick().is_none());
    }

    // Promise clients-are-isolated: A client with a large backlog is disconnected if it only reads a little at long
    // intervals.
    #[test]
    fn slow_reader_with_large_backlog_misses_deadline() {
        let (mut deadline, began) = (ReadDeadline::default(), Instant::now());
        let mut now = began;
        // Each frame that is read is replaced by a new one, so the backlog stays the same.
        while deadline.violation(now).is_none() {
            assert!(now < began + BACKLOG_TIMEOUT * 2);
            deadline.taken();
            deadline.record_pending(4, BACKLOG_BYTES * 2, false, || now);
            now += SLOW_READ_INTERVAL;
        }
        assert!(now >= began + BACKLOG_TIMEOUT);
    }

    // Promise clients-are-isolated.
    #[test]
    fn slow_reader_is_tolerated_if_backlog_is_small_or_drains() {
        for (frames, bytes) in [(256, BACKLOG_BYTES), (3, BACKLOG_BYTES * 2)] {
            let (mut deadline, mut now) = (ReadDeadline::default(), Instant::now());
            for _ in 0..100 {
                deadline.record_pending(frames, bytes, true, || now);
                now += SLOW_READ_INTERVAL;
                assert!(deadline.violation(now).is_none(), "{frames} frames of {bytes} bytes");
                deadline.taken();
            }
        }
    }
}
