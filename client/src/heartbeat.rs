//! Decides when to ping the router, and when a silent session counts as dead.

use std::time::Duration;

use tokio::time::Instant;

use crate::dial::Session;

/// The ping interval if the server specifies none.
const INTERVAL: Duration = Duration::from_secs(10);
/// The number of silent ping intervals after which a session is dead.
const SILENT_INTERVALS: u32 = 3;
/// While requests are pending, this much silence triggers a ping. The session is dead after the same time again.
const PENDING_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub(crate) struct Heartbeat {
    interval: Duration,
    pub(crate) last_received: Instant,
    /// When the next regular ping is due.
    pub(crate) ping_at: Instant,
    /// When the last ping was sent.
    pinged: Option<Instant>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Wait,
    Ping,
    Dead,
}

impl Heartbeat {
    pub(crate) fn new(session: &Session) -> Self {
        let requested = session.welcome.ping_interval;
        let requested = requested.and_then(|interval| Duration::try_from(interval).ok());
        let interval = requested.unwrap_or(INTERVAL);
        Self::with_interval(interval.clamp(Duration::from_millis(100), Duration::from_secs(300)))
    }

    fn with_interval(interval: Duration) -> Self {
        let now = Instant::now();
        Self { interval, last_received: now, ping_at: now + interval, pinged: None }
    }

    /// Returns when to call [`Self::tick`] next. `watched` is true while requests are pending.
    pub(crate) fn wake_at(&self, watched: bool) -> Instant {
        if !watched {
            return self.ping_at;
        }
        let since = self.pinged.map_or(self.last_received, |pinged| pinged.max(self.last_received));
        self.ping_at.min(since + PENDING_TIMEOUT)
    }

    /// Returns the action to take now. Calls `watched` only if its result matters.
    pub(crate) fn tick(&mut self, now: Instant, watched: impl FnOnce() -> bool) -> Action {
        let silence = now.saturating_duration_since(self.last_received);
        if silence > self.interval * SILENT_INTERVALS {
            return Action::Dead;
        }
        if now >= self.ping_at {
            return self.ping(now);
        }
        if silence < PENDING_TIMEOUT || !watched() {
            return Action::Wait;
        }
        match self.pinged.filter(|pinged| *pinged > self.last_received) {
            Some(pinged) if now >= pinged + PENDING_TIMEOUT => Action::Dead,
            Some(_) => Action::Wait,
            None => self.ping(now),
        }
    }

    fn ping(&mut self, now: Instant) -> Action {
        self.ping_at = now + self.interval;
        self.pinged = Some(now);
        Action::Ping
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn idle_session_dies_after_three_silent_intervals() {
        let mut heartbeat = Heartbeat::with_interval(Duration::from_secs(10));
        let start = heartbeat.last_received;
        assert_eq!(heartbeat.tick(start + Duration::from_secs(9), || false), Action::Wait);
        assert_eq!(heartbeat.tick(start + Duration::from_secs(10), || false), Action::Ping);
        assert_eq!(heartbeat.tick(start + Duration::from_secs(20), || false), Action::Ping);
        assert_eq!(heartbeat.tick(start + Duration::from_secs(31), || false), Action::Dead);
    }

    #[test]
    fn silent_session_with_pending_requests_dies_early() {
        let mut heartbeat = Heartbeat::with_interval(Duration::from_secs(60));
        let start = heartbeat.last_received;
        assert_eq!(heartbeat.wake_at(true), start + PENDING_TIMEOUT);
        assert_eq!(heartbeat.tick(start + PENDING_TIMEOUT, || true), Action::Ping);
        let pinged = start + PENDING_TIMEOUT;
        assert_eq!(heartbeat.wake_at(true), pinged + PENDING_TIMEOUT);
        assert_eq!(heartbeat.tick(pinged + PENDING_TIMEOUT / 2, || true), Action::Wait);
        assert_eq!(heartbeat.tick(pinged + PENDING_TIMEOUT, || true), Action::Dead);
    }

    #[test]
    fn received_frame_keeps_session_alive() {
        let mut heartbeat = Heartbeat::with_interval(Duration::from_secs(60));
        let start = heartbeat.last_received;
        assert_eq!(heartbeat.tick(start + PENDING_TIMEOUT, || true), Action::Ping);
        heartbeat.last_received = start + PENDING_TIMEOUT + Duration::from_millis(1);
        assert_eq!(heartbeat.tick(heartbeat.last_received + PENDING_TIMEOUT / 2, || true), Action::Wait);
        assert_eq!(heartbeat.tick(heartbeat.last_received + PENDING_TIMEOUT, || true), Action::Ping);
    }
}
