//! An injectable interface to the machine's clocks. Only proposers stamp commands with the time; replicas never read it
//! to apply them.
//!
//! Timers use tokio's own clock, which stops while the machine is suspended. Use it to schedule checks, but never to
//! measure the age of something that other processes rely on: use a [`Moment`] for that.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// A machine's wall clock and uptime clock.
pub trait Clock: Send + Sync + 'static {
    /// Returns the wall-clock time in Unix microseconds. It can step backwards, so callers must enforce any ordering
    /// themselves.
    fn now_us(&self) -> i64;

    /// Returns the microseconds since boot, including time spent suspended. This clock cannot be set, and never steps
    /// backwards.
    fn uptime_us(&self) -> i64;
}

/// A point in time on both clocks, for measuring elapsed time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moment {
    now_us: i64,
    uptime_us: i64,
}

impl Moment {
    pub fn now(clock: &dyn Clock) -> Self {
        Self { now_us: clock.now_us(), uptime_us: clock.uptime_us() }
    }

    /// Returns an upper bound on the elapsed time: the larger of the differences in uptime and in wall-clock time.
    /// While a hypervisor pauses the machine, both clocks stop, and only the wall clock is corrected afterwards. If the
    /// wall clock was set forward for another reason, the result is too large.
    pub fn elapsed(&self, clock: &dyn Clock) -> Duration {
        let since = clock.now_us().saturating_sub(self.now_us);
        self.uptime_elapsed(clock).max(Duration::from_micros(u64::try_from(since).unwrap_or(0)))
    }

    /// Returns a lower bound on the elapsed time, which changes to the wall clock do not affect.
    pub fn uptime_elapsed(&self, clock: &dyn Clock) -> Duration {
        Duration::from_micros(u64::try_from(clock.uptime_us().saturating_sub(self.uptime_us)).unwrap_or(0))
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now_us(&self) -> i64 {
        match SystemTime::now().duration_since(UNIX_EPOCH) {
            Ok(since) => i64::try_from(since.as_micros()).unwrap_or(i64::MAX),
            Err(before) => -i64::try_from(before.duration().as_micros()).unwrap_or(i64::MAX),
        }
    }

    fn uptime_us(&self) -> i64 {
        hansard_os::clock::uptime_us()
    }
}

/// A clock that is advanced manually, for tests and simulations.
#[derive(Debug, Default)]
pub struct ManualClock {
    now_us: AtomicI64,
    uptime_us: AtomicI64,
}

impl ManualClock {
    /// Creates a clock at `now_us` (Unix microseconds), with an uptime of zero.
    pub fn new(now_us: i64) -> Self {
        Self { now_us: AtomicI64::new(now_us), uptime_us: AtomicI64::new(0) }
    }

    /// Sets the wall clock, possibly backwards. The uptime is unchanged.
    pub fn set(&self, now_us: i64) {
        self.now_us.store(now_us, Ordering::SeqCst);
    }

    /// Advances both clocks by `by_us` microseconds.
    pub fn advance(&self, by_us: i64) {
        self.now_us.fetch_add(by_us, Ordering::SeqCst);
        self.uptime_us.fetch_add(by_us, Ordering::SeqCst);
    }
}

impl Clock for ManualClock {
    fn now_us(&self) -> i64 {
        self.now_us.load(Ordering::SeqCst)
    }

    fn uptime_us(&self) -> i64 {
        self.uptime_us.load(Ordering::SeqCst)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn system_clock_counts_microseconds() {
        let year_2020 = 1_577_836_800_000_000;
        let year_2200 = 7_258_118_400_000_000;
        let now = SystemClock.now_us();
        assert!(now > year_2020 && now < year_2200, "{now} is not in microseconds");
    }

    #[test]
    fn setting_manual_clock_does_not_change_uptime() {
        let clock = ManualClock::new(10);
        clock.advance(5);
        assert_eq!(clock.now_us(), 15);
        clock.set(3);
        assert_eq!((clock.now_us(), clock.uptime_us()), (3, 5));
    }

    #[test]
    fn system_uptime_increases() {
        let before = SystemClock.uptime_us();
        assert!(before > 0);
        while SystemClock.uptime_us() == before {}
        assert!(SystemClock.uptime_us() > before);
    }

    #[test]
    fn elapsed_uses_the_clock_that_advanced_more() {
        let clock = ManualClock::new(1_000);
        let moment = Moment::now(&clock);
        clock.advance(20);
        assert_eq!(moment.elapsed(&clock), Duration::from_micros(20));
        clock.set(0);
        assert_eq!(moment.elapsed(&clock), Duration::from_micros(20), "the time of day was set back");
        clock.set(4_000);
        assert_eq!(moment.elapsed(&clock), Duration::from_micros(3_000), "the machine was paused by its hypervisor");
        assert_eq!(moment.uptime_elapsed(&clock), Duration::from_micros(20));
    }
}
