//! Evaluates a user's quiet hours, for the workers that notify users.

use chrono::{DateTime, NaiveDateTime, Timelike};

use crate::time_zone::TimeZone;

const MINUTES_PER_DAY: u32 = 24 * 60;

/// Returns the time in the IANA time zone `zone`. See [`TimeZone::find_or_warn`] for unknown zones.
pub fn local_time(zone: &str, now_us: i64) -> NaiveDateTime {
    TimeZone::find_or_warn(zone).local(DateTime::from_timestamp_micros(now_us).unwrap_or_default())
}

/// Returns the number of whole minutes since midnight.
pub fn minute_of_day(time: impl Timelike) -> u32 {
    time.num_seconds_from_midnight() / 60
}

/// Returns the minutes until the quiet hours end, or 0 outside them. `from` and `until` are minutes of the local day.
pub fn minutes_left(from: u32, until: u32, now: NaiveDateTime) -> u32 {
    // Measure from the start of the quiet hours, which may span midnight.
    let since_start = |minute| (minute + MINUTES_PER_DAY - from) % MINUTES_PER_DAY;
    since_start(until).saturating_sub(since_start(minute_of_day(now)))
}
