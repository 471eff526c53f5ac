//! The trusted cluster time, which is used for irreversible decisions: erasing expired content, and approval requests
//! that take effect automatically.
//!
//! A wrong timestamp on an entry is a nuisance, but text that is erased because of a wrong clock is lost. These
//! decisions therefore use a time that a majority of all nodes have reached. Their clocks may still all be wrong,
//! because of a wrong time server or because there is only one node. After a clock jump, the new time is therefore
//! trusted only once the nodes have run with it for a day, or when two operators approve it. Until then the earlier
//! time advances with the machines' uptime, which cannot be set.

use hansard_domain::limits::BELIEVED_AFTER_US;
use hansard_domain::meta::accounts::audit::BelievedTime;
use hansard_proto::convert::timestamp;

/// The largest forward jump that is trusted immediately, since a cluster may have been switched off overnight.
const LEAP_US: i64 = 24 * 3_600 * 1_000_000;

/// Correct clocks drift by less than this in a day. It is also the interval at which the cluster stores the trusted
/// time.
const NEAR_US: i64 = 3_600 * 1_000_000;

/// One node's view of the trusted cluster time. Times are kept as microseconds minus the machine's uptime, so they
/// advance without updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimeBelief {
    /// The value that the cluster last stored, as far as this node knows.
    noted: BelievedTime,
    believed: i64,
    /// The time that most clocks report, if it is known.
    said: Option<i64>,
    /// The period during which most clocks have reported this time without a jump.
    since: Since,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Since {
    said: i64,
    uptime_us: i64,
    /// The value was stored by the cluster, possibly before this node started, so time may have passed that the uptime
    /// does not include.
    noted: bool,
}

/// A time that most clocks report, but that the cluster does not trust yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("most clocks report {}, which the cluster does not trust yet", timestamp(*.said_us))]
pub struct DoubtedTime {
    /// The time that most clocks report, in microseconds UTC.
    pub said_us: i64,
    /// The time that the cluster trusts instead, in microseconds UTC.
    pub believed_us: i64,
    /// The remaining running time until the reported time is trusted, in microseconds.
    pub left_us: i64,
}

impl TimeBelief {
    /// Returns the initial value for a cluster that has stored no trusted time yet: the time of its newest entry.
    pub(crate) fn since_entry(time_us: i64) -> BelievedTime {
        BelievedTime { revision: 0, believed_us: time_us, said_us: time_us, said_for_us: BELIEVED_AFTER_US }
    }

    /// Returns the value that the cluster last stored.
    pub(crate) fn noted(&self) -> BelievedTime {
        self.noted
    }

    /// Creates the state from only the value that the cluster stored.
    fn new(noted: BelievedTime, uptime_us: i64) -> Self {
        let said_for_us = noted.said_for_us.clamp(0, BELIEVED_AFTER_US);
        let since = Since { said: noted.said_us - uptime_us, uptime_us: uptime_us - said_for_us, noted: true };
        Self { noted, believed: noted.believed_us - uptime_us, said: None, since }
    }

    /// Returns the updated state. `reported` is the time that most clocks have reached, minus the uptime, or `None` if
    /// too few nodes are reachable.
    pub(crate) fn judge(before: Option<Self>, noted: BelievedTime, said: Option<i64>, uptime_us: i64) -> Self {
        let new = Self::new(noted, uptime_us);
        // Each node keeps its own observations, unless the cluster has stored a different trusted time.
        let mut now = match before {
            Some(before) if before.noted == noted || near(before.believed, new.believed) => Self { noted, ..before },
            _ => new,
        };
        now.said = said;
        let Some(said) = said else { return now };
        if noted.revision == 0 {
            // The initial value is only an entry's timestamp, and the clock that produced it may have been ahead.
            now.believed = now.believed.min(said);
        }
        let passed_us = said - now.since.said;
        let goes_on = match now.since.noted {
            true => (-NEAR_US..=LEAP_US).contains(&passed_us),
            false => near(said, now.since.said),
        };
        if !goes_on {
            now.since = Since { said, uptime_us, noted: false };
        } else if now.since.noted {
            now.since = Since { said, noted: false, ..now.since };
        }
        if uptime_us - now.since.uptime_us >= BELIEVED_AFTER_US {
            now.believed = said;
            now.since = Since { said, uptime_us, noted: false };
        }
        now
    }

    /// Returns the time to use for expiry, in microseconds UTC.
    pub(crate) fn now_us(&self, uptime_us: i64) -> i64 {
        let said = self.said.filter(|said| said - self.believed <= LEAP_US);
        uptime_us + said.unwrap_or(self.believed)
    }

    /// Returns a lower bound of the current time, in microseconds UTC. It is for waiting periods of about a day, which
    /// an immediately trusted jump would shorten.
    pub(crate) fn surely_us(&self, uptime_us: i64) -> i64 {
        uptime_us + self.said.map_or(self.believed, |said| said.min(self.believed))
    }

    /// Returns the time that most clocks report, if that time is not trusted yet.
    pub(crate) fn disbelieved(&self, uptime_us: i64) -> Option<DoubtedTime> {
        let said = self.said.filter(|said| said - self.believed > LEAP_US)?;
        let left_us = (self.since.uptime_us + BELIEVED_AFTER_US - uptime_us).max(0);
        Some(DoubtedTime { said_us: said + uptime_us, believed_us: self.believed + uptime_us, left_us })
    }

    /// Returns the value that the cluster should store so that it survives restarts, or `None` if the stored value is
    /// current.
    pub(crate) fn to_note(self, uptime_us: i64) -> Option<BelievedTime> {
        let (believed_us, said) = (self.believed + uptime_us, self.said?);
        if self.noted.revision > 0 && near(believed_us, self.noted.believed_us) {
            return None;
        }
        let said_for_us = match near(said, self.believed) {
            true => BELIEVED_AFTER_US,
            false => uptime_us - self.since.uptime_us,
        };
        Some(BelievedTime { revision: self.noted.revision + 1, believed_us, said_us: said + uptime_us, said_for_us })
    }
}

fn near(one_us: i64, other_us: i64) -> bool {
    one_us.abs_diff(other_us) < NEAR_US as u64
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
        trusted: Option<TimeBelief>,
        noted: BelievedTime,
        uptime_us: i64,
        /// The time that most clocks report, minus the uptime.
        said: i64,
    }

    impl Node {
        fn new() -> Self {
            let mut node = Self { trusted: None, noted: TimeBelief::since_entry(NOW), uptime_us: 0, said: NOW };
            node.run(2 * DAY);
            assert_eq!((node.now_us(), node.disbelieved()), (NOW + 2 * DAY, None));
            node
        }

        fn run(&mut self, for_us: i64) {
            let until_us = self.uptime_us + for_us;
            while self.uptime_us < until_us {
                self.uptime_us += HOUR / 60;
                let trusted = TimeBelief::judge(self.trusted, self.noted, Some(self.said), self.uptime_us);
                self.trusted = Some(trusted);
                self.noted = trusted.to_note(self.uptime_us).unwrap_or(self.noted);
            }
        }

        /// Simulates a reboot, which resets the uptime, after a downtime of `after_us` and a clock jump of `jump_us`.
        fn restart(&mut self, after_us: i64, leap_us: i64) {
            let now_us = self.said + self.uptime_us + after_us + leap_us;
            *self = Self { trusted: None, noted: self.noted, uptime_us: 0, said: now_us };
            self.run(HOUR / 60);
        }

        fn now_us(&self) -> i64 {
            self.trusted.expect("time is evaluated").now_us(self.uptime_us)
        }

        fn surely_us(&self) -> i64 {
            self.trusted.expect("time is evaluated").surely_us(self.uptime_us)
        }

        fn disbelieved(&self) -> Option<DoubtedTime> {
            self.trusted.expect("time is evaluated").disbelieved(self.uptime_us)
        }
    }

    // Promise holds-keep.
    #[test]
    fn clock_jump_is_trusted_only_after_a_day() {
        let mut node = Node::new();
        node.said += YEARS;
        node.run(DAY - HOUR);
        assert_eq!((node.now_us(), node.surely_us()), (NOW + 3 * DAY - HOUR, NOW + 3 * DAY - HOUR));
        let found = node.disbelieved().expect("the clock has jumped");
        assert_eq!(found.said_us - found.believed_us, YEARS);
        assert_eq!(found.left_us, HOUR + HOUR / 60);
        node.run(HOUR + HOUR / 60);
        assert_eq!((node.now_us() - YEARS, node.disbelieved()), (NOW + 3 * DAY + HOUR / 60, None));
    }

    // Promise holds-keep.
    #[test]
    fn restarts_neither_skip_nor_reset_wait_after_clock_jump() {
        let mut node = Node::new();
        node.restart(HOUR, YEARS);
        for _ in 0..4 {
            assert_eq!(node.disbelieved().map(|found| (found.said_us - found.believed_us) / YEARS), Some(1));
            node.run(5 * HOUR);
            node.restart(HOUR, 0);
        }
        assert!(node.disbelieved().is_some_and(|found| found.left_us < 8 * HOUR), "{:?}", node.disbelieved());
        node.run(8 * HOUR);
        assert_eq!(node.disbelieved(), None);
    }

    #[test]
    fn clocks_are_trusted_after_overnight_but_not_longer_shutdown() {
        let mut node = Node::new();
        for night in 1..=5 {
            node.restart(14 * HOUR, 0);
            assert_eq!(node.surely_us(), node.said + node.uptime_us, "after night {night}");
            node.run(10 * HOUR);
        }
        node.restart(3 * DAY, 0);
        assert!(node.disbelieved().is_some());
    }

    #[test]
    fn fast_running_clock_is_never_trusted() {
        let mut node = Node::new();
        for _ in 0..60 * 72 {
            node.run(HOUR / 60);
            node.said += HOUR;
        }
        assert_eq!(node.surely_us(), NOW + 5 * DAY);
        assert!(node.disbelieved().is_some());
    }

    #[test]
    fn jump_of_hours_does_not_advance_lower_bound() {
        let mut node = Node::new();
        node.said += 23 * HOUR;
        node.run(HOUR);
        assert_eq!((node.now_us(), node.surely_us()), (NOW + 3 * DAY, NOW + 2 * DAY + HOUR));
        assert_eq!(node.disbelieved(), None);
        node.run(DAY);
        assert_eq!(node.surely_us(), node.now_us());
    }

    #[test]
    fn time_approved_by_two_operators_is_trusted_immediately() {
        let mut node = Node::new();
        node.said += YEARS;
        node.run(HOUR);
        let (revision, time_us) = (node.noted.revision + 1, node.said + node.uptime_us);
        node.noted = BelievedTime { revision, believed_us: time_us, said_us: time_us, said_for_us: BELIEVED_AFTER_US };
        node.run(HOUR / 60);
        assert_eq!((node.now_us(), node.disbelieved()), (node.said + node.uptime_us, None));
    }

    #[test]
    fn trusted_time_advances_with_uptime_without_majority() {
        let mut node = Node::new();
        let alone = TimeBelief::judge(node.trusted, node.noted, None, node.uptime_us + 30 * DAY);
        assert_eq!(alone.now_us(node.uptime_us + 30 * DAY), NOW + 32 * DAY);
        node.said -= YEARS;
        node.run(HOUR);
        assert_eq!(node.now_us(), NOW + 2 * DAY + HOUR - YEARS, "slow clocks expire nothing early");
    }
}
