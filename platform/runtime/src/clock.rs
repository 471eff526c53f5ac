//! The machine's clocks as a seam. Only proposers stamp time; replicas never ask for it.
//!
//! Timers use a third clock, tokio's, which stops while the machine is suspended. It may decide when to check something
//! again, but never how old something is that other processes rely on: use a [`Moment`] for that.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use rustix::time::{ClockId, clock_gettime};

/// The clocks of a machine.
pub trait Clock: Send + Sync + 'static {
    /// Microseconds since the Unix epoch, UTC. May step backwards: whoever needs order must enforce it.
    fn now_us(&self) -> i64;

    /// Microseconds since the machine began, sleep included. Nobody can set it, and it never steps back.
    fn uptime_us(&self) -> i64;
}

/// A moment, to tell later how long ago it was.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moment {
    now_us: i64,
    uptime_us: i64,
}

impl Moment {
    /// This one.
    pub fn now(clock: &dyn Clock) -> Self {
        Self { now_us: clock.now_us(), uptime_us: clock.uptime_us() }
    }

    /// How long ago it was, at most: by the uptime, or by the wall clock if that went further. While a hypervisor has the machine
    /// paused, both stand still, and only the wall clock is set right afterwards. If it was set forward for another reason, the
    /// moment seems older than it is.
    pub fn elapsed(&self, clock: &dyn Clock) -> Duration {
        let since = clock.now_us().saturating_sub(self.now_us);
        self.uptime_elapsed(clock).max(Duration::from_micros(u64::try_from(since).unwrap_or(0)))
    }

    /// How long ago it was, at least: nobody's setting of the clock has a part in it.
    pub fn uptime_elapsed(&self, clock: &dyn Clock) -> Duration {
        Duration::from_micros(u64::try_from(clock.uptime_us().saturating_sub(self.uptime_us)).unwrap_or(0))
    }
}

/// The operating system's clock.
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
        let since = clock_gettime(ClockId::Boottime);
        since.tv_sec * 1_000_000 + since.tv_nsec / 1_000
    }
}

/// A clock that moves only when told to; for tests and simulations.
#[derive(Debug, Default)]
pub struct ManualClock {
    now_us: AtomicI64,
    uptime_us: AtomicI64,
}

impl ManualClock {
    /// Starts at `now_us` microseconds since the Unix epoch, on a machine that has just begun.
    pub fn new(now_us: i64) -> Self {
        Self { now_us: AtomicI64::new(now_us), uptime_us: AtomicI64::new(0) }
    }

    /// Sets the time of day, backwards too.
    pub fn set(&self, now_us: i64) {
        self.now_us.store(now_us, Ordering::SeqCst);
    }

    /// Time goes on by `by_us` microseconds.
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
    fn manual_clock_moves_only_when_told() {
        let clock = ManualClock::new(10);
        clock.advance(5);
        assert_eq!(clock.now_us(), 15);
        clock.set(3);
        assert_eq!((clock.now_us(), clock.uptime_us()), (3, 5));
    }

    #[test]
    fn the_uptime_goes_on() {
        let before = SystemClock.uptime_us();
        assert!(before > 0);
        while SystemClock.uptime_us() == before {}
        assert!(SystemClock.uptime_us() > before);
    }

    #[test]
    fn a_moment_is_as_old_as_the_clock_says_that_went_further() {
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
