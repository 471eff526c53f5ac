//! The trusted cluster time, which is used for irreversible decisions: erasing expired content, and approval requests
//! that take effect automatically.
//!
//! A wrong timestamp on an entry is a nuisance, but text that is erased because of a wrong clock is lost. These
//! decisions therefore use a time that a majority of all nodes have reached. Their clocks may still all be wrong,
//! because of a wrong time server or because there is only one node. After a clock jump, the new time is therefore
//! trusted only once the nodes have run with it for a day, or when two operators approve it. Until then the earlier
//! time advances with the machines' uptime, which cannot be set.

use hansard_domain::limits::TRUSTED_AFTER_US;
use hansard_domain::meta::compliance::audit::TrustedTime;
use hansard_proto::convert::timestamp;

/// The largest forward jump that is trusted immediately, since a cluster may have been switched off overnight.
const MAX_TRUSTED_JUMP_US: i64 = 24 * 3_600 * 1_000_000;

/// Correct clocks drift by less than this in a day. It is also the interval at which the cluster stores the trusted
/// time.
const MAX_DRIFT_US: i64 = 3_600 * 1_000_000;

/// One node's view of the trusted cluster time. Times are kept as microseconds minus the machine's uptime, so they
/// advance without updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TrustedTimeTracker {
    /// The value that the cluster last stored, as far as this node knows.
    stored: TrustedTime,
    trusted: i64,
    /// The time that most clocks report, if it is known.
    reported: Option<i64>,
    /// The period during which most clocks have reported this time without a jump.
    since: StablePeriod,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct StablePeriod {
    reported: i64,
    uptime_us: i64,
    /// The value was stored by the cluster, possibly before this node started, so time may have passed that the uptime
    /// does not include.
    stored: bool,
}

/// A time that most clocks report, but that the cluster does not trust yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("most clocks report {}, which the cluster does not trust yet", timestamp(*.reported_us))]
pub struct UntrustedTime {
    /// The time that most clocks report, in microseconds UTC.
    pub reported_us: i64,
    /// The time that the cluster trusts instead, in microseconds UTC.
    pub trusted_us: i64,
    /// The remaining running time until the reported time is trusted, in microseconds.
    pub remaining_us: i64,
}

impl TrustedTimeTracker {
    /// Returns the initial value for a cluster that has stored no trusted time yet: the time of its newest entry.
    pub(crate) fn since_entry(time_us: i64) -> TrustedTime {
        TrustedTime { revision: 0, trusted_us: time_us, clock_us: time_us, clock_agreed_for_us: TRUSTED_AFTER_US }
    }

    pub(crate) fn stored(&self) -> TrustedTime {
        self.stored
    }

    fn new(stored: TrustedTime, uptime_us: i64) -> Self {
        let stable_for_us = stored.clock_agreed_for_us.clamp(0, TRUSTED_AFTER_US);
        let since =
            StablePeriod { reported: stored.clock_us - uptime_us, uptime_us: uptime_us - stable_for_us, stored: true };
        Self { stored, trusted: stored.trusted_us - uptime_us, reported: None, since }
    }

    /// Returns the updated state. `reported` is the time that most clocks have reached, minus the uptime, or `None` if
    /// too few nodes are reachable.
    pub(crate) fn update(before: Option<Self>, stored: TrustedTime, reported: Option<i64>, uptime_us: i64) -> Self {
        let new = Self::new(stored, uptime_us);
        // Each node keeps its own observations, unless the cluster has stored a different trusted time.
        let mut now = match before {
            Some(before) if before.stored == stored || near(before.trusted, new.trusted) => Self { stored, ..before },
            _ => new,
        };
        now.reported = reported;
        let Some(reported) = reported else { return now };
        if stored.revision == 0 {
            // The initial value is only an entry's timestamp, and the clock that produced it may have been ahead.
            now.trusted = now.trusted.min(reported);
        }
        let passed_us = reported - now.since.reported;
        let is_continuous = match now.since.stored {
            true => (-MAX_DRIFT_US..=MAX_TRUSTED_JUMP_US).contains(&passed_us),
            false => near(reported, now.since.reported),
        };
        if !is_continuous {
            now.since = StablePeriod { reported, uptime_us, stored: false };
        } else if now.since.stored {
            now.since = StablePeriod { reported, stored: false, ..now.since };
        }
        if uptime_us - now.since.uptime_us >= TRUSTED_AFTER_US {
            now.trusted = reported;
            now.since = StablePeriod { reported, uptime_us, stored: false };
        }
        now
    }

    /// Returns the time to use for expiry, in microseconds UTC.
    pub(crate) fn now_us(&self, uptime_us: i64) -> i64 {
        let reported = self.reported.filter(|reported| reported - self.trusted <= MAX_TRUSTED_JUMP_US);
        uptime_us + reported.unwrap_or(self.trusted)
    }

    /// Returns a lower bound of the current time, in microseconds UTC. It is for waiting periods of about a day, which
    /// an immediately trusted jump would shorten.
    pub(crate) fn lower_bound_us(&self, uptime_us: i64) -> i64 {
        uptime_us + self.reported.map_or(self.trusted, |reported| reported.min(self.trusted))
    }

    pub(crate) fn untrusted_time(&self, uptime_us: i64) -> Option<UntrustedTime> {
        let reported = self.reported.filter(|reported| reported - self.trusted > MAX_TRUSTED_JUMP_US)?;
        let remaining_us = (self.since.uptime_us + TRUSTED_AFTER_US - uptime_us).max(0);
        Some(UntrustedTime { reported_us: reported + uptime_us, trusted_us: self.trusted + uptime_us, remaining_us })
    }

    /// Returns the value that the cluster should store so that it survives restarts, or `None` if the stored value is
    /// current.
    pub(crate) fn to_store(self, uptime_us: i64) -> Option<TrustedTime> {
        let (trusted_us, reported) = (self.trusted + uptime_us, self.reported?);
        if self.stored.revision > 0 && near(trusted_us, self.stored.trusted_us) {
            return None;
        }
        let stable_for_us = match near(reported, self.trusted) {
            true => TRUSTED_AFTER_US,
            false => uptime_us - self.since.uptime_us,
        };
        Some(TrustedTime {
            revision: self.stored.revision + 1,
            trusted_us,
            clock_us: reported + uptime_us,
            clock_agreed_for_us: stable_for_us,
        })
    }
}

fn near(one_us: i64, other_us: i64) -> bool {
    one_us.abs_diff(other_us) < MAX_DRIFT_US as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600 * 1_000_000;
    const DAY: i64 = 24 * HOUR;
    const YEARS: i64 = 730 * DAY;
    const NOW: i64 = 1_700_000_000 * 1_000_000;

    /// A simulated node that evaluates the clocks every minute and stores the trusted time.
    struct Node {
        trusted: Option<TrustedTimeTracker>,
        stored: TrustedTime,
        uptime_us: i64,
        /// The time that most clocks report, minus the uptime.
        reported: i64,
    }

    impl Node {
        fn new() -> Self {
            let mut node =
                Self { trusted: None, stored: TrustedTimeTracker::since_entry(NOW), uptime_us: 0, reported: NOW };
            node.run(2 * DAY);
            assert_eq!((node.now_us(), node.untrusted_time()), (NOW + 2 * DAY, None));
            node
        }

        fn run(&mut self, for_us: i64) {
            let until_us = self.uptime_us + for_us;
            while self.uptime_us < until_us {
                self.uptime_us += HOUR / 60;
                let trusted =
                    TrustedTimeTracker::update(self.trusted, self.stored, Some(self.reported), self.uptime_us);
                self.trusted = Some(trusted);
                self.stored = trusted.to_store(self.uptime_us).unwrap_or(self.stored);
            }
        }

        /// Simulates a reboot, which resets the uptime, after a downtime of `after_us` and a clock jump of `jump_us`.
        fn restart(&mut self, after_us: i64, jump_us: i64) {
            let now_us = self.reported + self.uptime_us + after_us + jump_us;
            *self = Self { trusted: None, stored: self.stored, uptime_us: 0, reported: now_us };
            self.run(HOUR / 60);
        }

        fn now_us(&self) -> i64 {
            self.trusted.expect("time is evaluated").now_us(self.uptime_us)
        }

        fn lower_bound_us(&self) -> i64 {
            self.trusted.expect("time is evaluated").lower_bound_us(self.uptime_us)
        }

        fn untrusted_time(&self) -> Option<UntrustedTime> {
            self.trusted.expect("time is evaluated").untrusted_time(self.uptime_us)
        }
    }

    // Promise holds-preserve.
    #[test]
    fn clock_jump_is_trusted_only_after_a_day() {
        let mut node = Node::new();
        node.reported += YEARS;
        node.run(DAY - HOUR);
        assert_eq!((node.now_us(), node.lower_bound_us()), (NOW + 3 * DAY - HOUR, NOW + 3 * DAY - HOUR));
        let found = node.untrusted_time().expect("the clock has jumped");
        assert_eq!(found.reported_us - found.trusted_us, YEARS);
        assert_eq!(found.remaining_us, HOUR + HOUR / 60);
        node.run(HOUR + HOUR / 60);
        assert_eq!((node.now_us() - YEARS, node.untrusted_time()), (NOW + 3 * DAY + HOUR / 60, None));
    }

    // Promise holds-preserve.
    #[test]
    fn restarts_neither_skip_nor_reset_wait_after_clock_jump() {
        let mut node = Node::new();
        node.restart(HOUR, YEARS);
        for _ in 0..4 {
            assert_eq!(node.untrusted_time().map(|found| (found.reported_us - found.trusted_us) / YEARS), Some(1));
            node.run(5 * HOUR);
            node.restart(HOUR, 0);
        }
        assert!(
            node.untrusted_time().is_some_and(|found| found.remaining_us < 8 * HOUR),
            "{:?}",
            node.untrusted_time()
        );
        node.run(8 * HOUR);
        assert_eq!(node.untrusted_time(), None);
    }

    #[test]
    fn clocks_are_trusted_after_overnight_but_not_longer_shutdown() {
        let mut node = Node::new();
        for night in 1..=5 {
            node.restart(14 * HOUR, 0);
            assert_eq!(node.lower_bound_us(), node.reported + node.uptime_us, "after night {night}");
            node.run(10 * HOUR);
        }
        node.restart(3 * DAY, 0);
        assert!(node.untrusted_time().is_some());
    }

    #[test]
    fn fast_running_clock_is_never_trusted() {
        let mut node = Node::new();
        for _ in 0..60 * 72 {
            node.run(HOUR / 60);
            node.reported += HOUR;
        }
        assert_eq!(node.lower_bound_us(), NOW + 5 * DAY);
        assert!(node.untrusted_time().is_some());
    }

    #[test]
    fn jump_of_hours_does_not_advance_lower_bound() {
        let mut node = Node::new();
        node.reported += 23 * HOUR;
        node.run(HOUR);
        assert_eq!((node.now_us(), node.lower_bound_us()), (NOW + 3 * DAY, NOW + 2 * DAY + HOUR));
        assert_eq!(node.untrusted_time(), None);
        node.run(DAY);
        assert_eq!(node.lower_bound_us(), node.now_us());
    }

    #[test]
    fn time_approved_by_two_operators_is_trusted_immediately() {
        let mut node = Node::new();
        node.reported += YEARS;
        node.run(HOUR);
        let (revision, time_us) = (node.stored.revision + 1, node.reported + node.uptime_us);
        node.stored =
            TrustedTime { revision, trusted_us: time_us, clock_us: time_us, clock_agreed_for_us: TRUSTED_AFTER_US };
        node.run(HOUR / 60);
        assert_eq!((node.now_us(), node.untrusted_time()), (node.reported + node.uptime_us, None));
    }

    #[test]
    fn trusted_time_advances_with_uptime_without_majority() {
        let mut node = Node::new();
        let isolated = TrustedTimeTracker::update(node.trusted, node.stored, None, node.uptime_us + 30 * DAY);
        assert_eq!(isolated.now_us(node.uptime_us + 30 * DAY), NOW + 32 * DAY);
        node.reported -= YEARS;
        node.run(HOUR);
        assert_eq!(node.now_us(), NOW + 2 * DAY + HOUR - YEARS, "slow clocks expire nothing early");
    }
}
