//! A user's rate limits on this router, across all sessions and calls. Frames over the limit are refused. Messages over
//! the limit are only delayed, so that existing programs keep working as documented.

use std::time::Duration;

use hansard_runtime::bucket::Bucket;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::limits::Rates;

/// The burst allowed after a pause, in seconds' worth of the message rate.
const BURST_S: u32 = 20;
/// The longest delay imposed on a message; shorter than clients' call timeout.
const MAX_DELAY: Duration = Duration::from_secs(10);

/// The average number of messages per second that one account may send on this router. 0 means unlimited.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct MessageRates {
    /// The limit for browser sessions, in which humans type.
    pub browsers: u32,
    /// The limit for programs, which means all other tokens.
    pub programs: u32,
}

impl Default for MessageRates {
    fn default() -> Self {
        Self { browsers: 20, programs: 0 }
    }
}

/// The message rate limit for one kind of client.
#[derive(Debug)]
struct MessageLimiter {
    bucket: Bucket,
    is_enforced: bool,
}

impl MessageLimiter {
    fn new(per_second: u32, now: Instant) -> Self {
        // Without a limit, floods are still detected against the default rate for browsers.
        let pace = if per_second > 0 { per_second } else { MessageRates::default().browsers };
        Self { bucket: Bucket::new(pace, pace.saturating_mul(BURST_S), now), is_enforced: per_second > 0 }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Paced {
    /// Whether the account sends faster than a human types.
    pub is_flood: bool,
    pub wait: Duration,
}

/// One user's token buckets: for frames, and for messages from browsers and from programs.
#[derive(Debug)]
pub struct Pace {
    frames: Bucket,
    browsers: MessageLimiter,
    programs: MessageLimiter,
}

impl Pace {
    pub fn new(rates: &Rates, messages: &MessageRates, now: Instant) -> Self {
        Self {
            frames: Bucket::new(rates.person_per_second, rates.person_burst, now),
            browsers: MessageLimiter::new(messages.browsers, now),
            programs: MessageLimiter::new(messages.programs, now),
        }
    }

    /// Takes `cost` tokens from the frame bucket; an error says how long to wait for them.
    pub fn take(&mut self, cost: u32, now: Instant) -> Result<(), Duration> {
        self.frames.take(cost, now)
    }

    /// Charges one message to the bucket for browsers or for programs.
    pub fn charge_message(&mut self, by_program: bool, now: Instant) -> Paced {
        let limiter = if by_program { &mut self.programs } else { &mut self.browsers };
        let owed = limiter.bucket.take_on_credit(1, MAX_DELAY, now);
        Paced { is_flood: !owed.is_zero(), wait: if limiter.is_enforced { owed } else { Duration::ZERO } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAST: u32 = 5_000;

    // Promise throttle-stops-spam.
    #[test]
    fn floods_delay_browsers_by_default_and_programs_if_configured() {
        let now = Instant::now();
        let (rates, standard) = (Rates::default(), MessageRates::default());
        let burst = standard.browsers * BURST_S;
        let mut pace = Pace::new(&rates, &standard, now);
        let passes = Paced { is_flood: false, wait: Duration::ZERO };
        assert!(
            (0..burst).all(|_| pace.charge_message(false, now) == passes && pace.charge_message(true, now) == passes)
        );
        let browser = pace.charge_message(false, now);
        assert!(browser.is_flood && browser.wait > Duration::ZERO && browser.wait <= Duration::from_millis(50));
        assert_eq!(pace.charge_message(true, now), Paced { is_flood: true, wait: Duration::ZERO });
        // The delay is capped, however many sessions the user sends from.
        assert!((0..FAST).all(|_| pace.charge_message(false, now).wait <= MAX_DELAY));
        assert_eq!(
            pace.charge_message(false, now + Duration::from_secs(60)),
            passes,
            "the bucket refills after a pause"
        );

        let bound = MessageRates { browsers: 0, programs: 100 };
        let mut pace = Pace::new(&rates, &bound, now);
        assert!((0..FAST).all(|_| pace.charge_message(false, now).wait.is_zero()));
        assert!((0..100 * BURST_S).all(|_| pace.charge_message(true, now) == passes));
        assert!(pace.charge_message(true, now).wait > Duration::ZERO);
        assert!(pace.take(1, now).is_ok(), "frames have a separate bucket");
    }
}
