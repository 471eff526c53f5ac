//! Decides how many reads a link may have in flight, from the round-trip time of pings (ADR 60).
//!
//! A ping passes through the same run queues and sockets as a proposal, and through the node's queue of row reads. It
//! waits for no quorum. A late ping therefore shows that reads delay proposals or each other. Reads that only wait for a
//! distant node or a stalled shard do not delay it.

use std::time::Duration;

use tokio::time::Instant;

use crate::limits::WINDOW_READS;

/// The pause between pings while the limit is being adjusted.
pub(super) const PING_PAUSE: Duration = Duration::from_millis(10);
/// How much slower than the fastest ping a timely ping may be. A quarter of the fastest is added for jitter.
const MAX_QUEUE_DELAY: Duration = Duration::from_millis(5);
/// The limit grows by one in this time, which adds 1,600 reads a second. Reads that wait for a quorum load the node
/// only later, so faster growth would overshoot.
const GROWTH_INTERVAL: Duration = Duration::from_micros(625);
/// The limit is at most this multiple of the reads in flight, so that an unused limit does not admit a burst.
const MAX_HEADROOM: usize = 3;
/// How long the fastest ping is remembered. A route can become longer.
const FASTEST_TTL: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct ReadLimit {
    limit: usize,
    /// The shortest recent round-trip time, and when it was measured.
    fastest: Option<(Duration, Instant)>,
}

impl Default for ReadLimit {
    fn default() -> Self {
        Self { limit: WINDOW_READS.0, fastest: None }
    }
}

impl ReadLimit {
    pub(super) fn get(&self) -> usize {
        self.limit
    }

    /// Raises the limit after a timely ping, and halves it otherwise. `round_trip` is `None` if the ping failed.
    pub(super) fn adjust(&mut self, round_trip: Option<Duration>, in_flight: usize, now: Instant) {
        let limit = match round_trip {
            Some(round_trip) if self.is_timely(round_trip, now) => {
                let growth = (round_trip + PING_PAUSE).as_micros() / GROWTH_INTERVAL.as_micros();
                // Starting from the reads in flight frees capacity even if a stalled shard holds more than the limit.
                self.limit.max(in_flight) + growth as usize
            }
            _ => self.limit / 2,
        };
        self.limit = limit.min(MAX_HEADROOM * in_flight).clamp(WINDOW_READS.0, WINDOW_READS.1);
    }

    /// Whether the limit is at its minimum, and holds back no read.
    pub(super) fn is_settled(&self, in_flight: usize) -> bool {
        self.limit == WINDOW_READS.0 && in_flight < self.limit
    }

    fn is_timely(&mut self, round_trip: Duration, now: Instant) -> bool {
        self.fastest.take_if(|(fastest, at)| round_trip <= *fastest || now >= *at + FASTEST_TTL);
        let (fastest, _) = *self.fastest.get_or_insert((round_trip, now));
        round_trip <= fastest + fastest / 4 + MAX_QUEUE_DELAY
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adjusts a limit that is fully used, and returns the new limit.
    fn ping(limit: &mut ReadLimit, round_trip_ms: u64, now: Instant) -> usize {
        limit.adjust(Some(Duration::from_millis(round_trip_ms)), limit.get(), now);
        limit.get()
    }

    #[test]
    fn limit_grows_with_timely_pings_and_halves_with_late_ones() {
        let (mut limit, now) = (ReadLimit::default(), Instant::now());
        assert_eq!([0, 0, 0, 5, 6, 6, 6].map(|ms| ping(&mut limit, ms, now)), [48, 64, 80, 104, 52, 32, 32]);
    }

    #[test]
    fn limit_returns_to_minimum_when_unused() {
        let (mut limit, now) = (ReadLimit::default(), Instant::now());
        assert_eq!((0..200).map(|_| ping(&mut limit, 0, now)).last(), Some(WINDOW_READS.1));
        limit.adjust(Some(Duration::ZERO), 5, now);
        assert!(limit.is_settled(5));
    }

    #[test]
    fn limit_recovers_after_route_becomes_longer() {
        let (mut limit, now) = (ReadLimit::default(), Instant::now());
        ping(&mut limit, 40, now);
        assert_eq!([200, 200].map(|ms| ping(&mut limit, ms, now))[1], WINDOW_READS.0);
        assert!(ping(&mut limit, 200, now + FASTEST_TTL) > WINDOW_READS.0);
    }
}
