//! The time up to which a user's tokens are revoked.

use hansard_runtime::{Clock, Moment};

use crate::limits::TOKEN_LEEWAY_S;

/// The latest known revocation of one user's tokens.
#[derive(Debug, Clone, Copy)]
pub(super) struct Revoked {
    not_before_s: i64,
    epoch: u64,
    received_at: Moment,
}

impl Revoked {
    pub(super) fn new(not_before_s: i64, epoch: u64, clock: &dyn Clock) -> Self {
        Self { not_before_s, epoch, received_at: Moment::now(clock) }
    }

    /// Merges a revocation that was just received. Returns false if it adds nothing.
    pub(super) fn merge(&mut self, newer: Self) -> bool {
        let is_newer = newer.not_before_s > self.not_before_s || newer.epoch > self.epoch;
        if is_newer {
            self.not_before_s = self.not_before_s.max(newer.not_before_s);
            (self.epoch, self.received_at) = (self.epoch.max(newer.epoch), newer.received_at);
        }
        is_newer
    }

    /// Returns how many times the user's tokens have been revoked.
    pub(super) fn epoch(&self) -> u64 {
        self.epoch
    }

    /// The cutoff as it was received, without the cap that [`Self::not_before_s`] applies.
    pub(super) fn raw_not_before_s(&self) -> i64 {
        self.not_before_s
    }

    /// Tokens issued before this second are revoked.
    ///
    /// The cutoff is capped at the time the revocation was received, plus leeway for clock skew. A later cutoff comes
    /// from a clock that was ahead, and must not revoke tokens issued since.
    pub(super) fn not_before_s(&self, clock: &dyn Clock) -> i64 {
        let since_us = i64::try_from(self.received_at.uptime_elapsed(clock).as_micros()).unwrap_or(i64::MAX);
        let received_s = clock.now_us().saturating_sub(since_us).div_euclid(1_000_000);
        self.not_before_s.min(received_s.saturating_add(TOKEN_LEEWAY_S + 1))
    }
}
