//! The time up to which a person's tokens are revoked.

use hansard_runtime::{Clock, Moment};

use crate::limits::TOKEN_LEEWAY_S;

/// What was told of one person.
#[derive(Debug, Clone, Copy)]
pub(super) struct Revoked {
    not_before_s: i64,
    epoch: u64,
    told: Moment,
}

impl Revoked {
    /// Told now.
    pub(super) fn new(not_before_s: i64, epoch: u64, clock: &dyn Clock) -> Self {
        Self { not_before_s, epoch, told: Moment::now(clock) }
    }

    /// Takes in what is told now. False: it is nothing new.
    pub(super) fn merge(&mut self, newer: Self) -> bool {
        let news = newer.not_before_s > self.not_before_s || newer.epoch > self.epoch;
        if news {
            self.not_before_s = self.not_before_s.max(newer.not_before_s);
            (self.epoch, self.told) = (self.epoch.max(newer.epoch), newer.told);
        }
        news
    }

    /// How often the person's tokens were revoked.
    pub(super) fn epoch(&self) -> u64 {
        self.epoch
    }

    /// What was told as the second before which tokens are revoked.
    pub(super) fn told_not_before_s(&self) -> i64 {
        self.not_before_s
    }

    /// Tokens issued before this second are revoked. All that were issued when it was told are of that time at most, as clocks go: a
    /// revocation that speaks of a later one was dated by a clock that was ahead, and ends none that were issued since.
    pub(super) fn not_before_s(&self, clock: &dyn Clock) -> i64 {
        let since_us = i64::try_from(self.told.uptime_elapsed(clock).as_micros()).unwrap_or(i64::MAX);
        let told_s = clock.now_us().saturating_sub(since_us).div_euclid(1_000_000);
        self.not_before_s.min(told_s.saturating_add(TOKEN_LEEWAY_S + 1))
    }
}
