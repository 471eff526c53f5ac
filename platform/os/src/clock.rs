//! The clock that keeps running while the machine is suspended.

use rustix::time::{ClockId, clock_gettime};

#[cfg(target_os = "linux")]
const UPTIME: ClockId = ClockId::Boottime;
/// Unlike on Linux, the monotonic clock of macOS includes the time spent asleep.
#[cfg(target_os = "macos")]
const UPTIME: ClockId = ClockId::Monotonic;

/// Returns the microseconds since boot, including time spent suspended.
#[inline]
pub fn uptime_us() -> i64 {
    let since = clock_gettime(UPTIME);
    since.tv_sec * 1_000_000 + since.tv_nsec / 1_000
}
