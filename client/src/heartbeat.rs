//! Decides when to ping the router, and when a silent session counts as dead.

use std::time::Duration;

use tokio::time::Instant;

use crate::dial::Session;

/// The ping interval if the server specifies none.
const INTERVAL: Duration = Duration::from_secs(10);
/// The number of silent ping intervals after which a session is dead.
const SILENT_INTERVALS: u32 = 3;
/// While requests are pending, this much silence triggers a ping. The session is dead after the same time again.
const IMPATIENCE: Duration = Duration::from_secs(3);

/// Tracks a session's liveness.
#[derive(Debug)]
pub(crate) struct Pulse {
    interval: Duration,
    /// When the last frame was received.
    pub(crate) heard: Instant,
    /// When the next regular ping is due.
    pub(crate) ping_at: Instant,
    /// When the last ping was sent.
    pinged: Option<Instant>,
}

/// The action that the driver should take now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Beat {
    Quiet,
    Ping,
    Dead,
}

impl Pulse {
    pub(crate) fn new(session: &Session) -> Self {
        let asked = session.welcome.ping_interval;
        let asked = asked.and_then(|interval| Duration::try_from(interval).ok());
        let interval = asked.unwrap_or(INTERVAL);
        Self::with(interval.clamp(Duration::from_millis(100), Duration::from_secs(300)))
    }

    fn with(interval: Duration) -> Self {
        let now = Instant::now();
        Self { interval, heard: now, ping_at: now + interval, pinged: None }
    }

    /// Returns when to call [`Self::tick`] next. `watched` is true while requests are pending.
    pub(crate) fn wake_at(&self, watched: bool) -> Instant {
        if !watched {
            return self.ping_at;
        }
        let since = self.pinged.map_or(self.heard, |pinged| pinged.max(self.heard));
        self.ping_at.min(since + IMPATIENCE)
    }

    /// Returns the action to take now. Calls `watched` only if its result matters.
    pub(crate) fn beat(&mut self, now: Instant, watched: impl FnOnce() -> bool) -> Beat {
        let silence = now.saturating_duration_since(self.heard);
        if silence > self.interval * SILENT_INTERVALS {
            return Beat::Dead;
        }
        if now >= self.ping_at {
            return self.ping(now);
        }
        if silence < IMPATIENCE || !watched() {
            return Beat::Quiet;
        }
        match self.pinged.filter(|pinged| *pinged > self.heard) {
            Some(pinged) if now >= pinged + IMPATIENCE => Beat::Dead,
            Some(_) => Beat::Quiet,
            None => self.ping(now),
        }
    }

    fn ping(&mut self, now: Instant) -> Beat {
        self.ping_at = now + self.interval;
        self.pinged = Some(now);
        Beat::Ping
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn idle_session_dies_after_three_silent_intervals() {
        let mut pulse = Pulse::with(Duration::from_secs(10));
        let start = pulse.heard;
        assert_eq!(pulse.beat(start + Duration::from_secs(9), || false), Beat::Quiet);
        assert_eq!(pulse.beat(start + Duration::from_secs(10), || false), Beat::Ping);
        assert_eq!(pulse.beat(start + Duration::from_secs(20), || false), Beat::Ping);
        assert_eq!(pulse.beat(start + Duration::from_secs(31), || false), Beat::Dead);
    }

    #[test]
    fn silent_session_with_pending_requests_dies_early() {
        let mut pulse = Pulse::with(Duration::from_secs(60));
        let start = pulse.heard;
        assert_eq!(pulse.wake_at(true), start + IMPATIENCE);
        assert_eq!(pulse.beat(start + IMPATIENCE, || true), Beat::Ping);
        let pinged = start + IMPATIENCE;
        assert_eq!(pulse.wake_at(true), pinged + IMPATIENCE);
        assert_eq!(pulse.beat(pinged + IMPATIENCE / 2, || true), Beat::Quiet);
        assert_eq!(pulse.beat(pinged + IMPATIENCE, || true), Beat::Dead);
    }

    #[test]
    fn received_frame_keeps_session_alive() {
        let mut pulse = Pulse::with(Duration::from_secs(60));
        let start = pulse.heard;
        assert_eq!(pulse.beat(start + IMPATIENCE, || true), Beat::Ping);
        pulse.heard = start + IMPATIENCE + Duration::from_millis(1);
        assert_eq!(pulse.beat(pulse.heard + IMPATIENCE / 2, || true), Beat::Quiet);
        assert_eq!(pulse.beat(pulse.heard + IMPATIENCE, || true), Beat::Ping);
    }
}
