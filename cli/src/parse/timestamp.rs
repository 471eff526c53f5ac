//! Parses human-readable dates and times.

use std::time::SystemTime;

use chrono::{DateTime, Local, NaiveDate, NaiveDateTime, TimeZone};
use prost_types::Timestamp;

use super::duration;

/// Parses a date, a date with a time, or an RFC 3339 timestamp. A value without an offset is in local time.
pub(crate) fn time(text: &str) -> Result<Timestamp, String> {
    let invalid = || {
        format!("invalid time {text:?}; use a format such as 2026-03-01, \"2026-03-01 12:30\" or 2026-03-01T12:30:00Z")
    };
    let local_to_utc = |time: NaiveDateTime| Local.from_local_datetime(&time).earliest().map(|time| time.to_utc());
    let day = || {
        NaiveDate::parse_from_str(text, "%Y-%m-%d").ok().and_then(|day| day.and_hms_opt(0, 0, 0)).and_then(local_to_utc)
    };
    let minute = || {
        let forms = ["%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%S"];
        forms.iter().find_map(|form| NaiveDateTime::parse_from_str(text, form).ok()).and_then(local_to_utc)
    };
    let exact = DateTime::parse_from_rfc3339(text).ok().map(|time| time.to_utc());
    let time = exact.or_else(day).or_else(minute).ok_or_else(invalid)?;
    Ok(Timestamp { seconds: time.timestamp(), nanos: time.timestamp_subsec_nanos() as i32 })
}

/// Parses a future time, given as a time or as a duration from now.
pub(crate) fn future(text: &str) -> Result<Timestamp, String> {
    let now = SystemTime::now();
    let at = match duration::parse(text) {
        Ok(after) => now.checked_add(after).ok_or("the time is too far in the future")?.into(),
        Err(_) => time(text).map_err(|error| format!("{error}, or a duration such as 90m or 2d"))?,
    };
    if at.seconds < Timestamp::from(now).seconds {
        return Err(format!("{text} is in the past; specify a future time"));
    }
    Ok(at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_times_parse_and_invalid_ones_fail() {
        assert_eq!(time("1970-01-02T00:00:00Z").map(|time| time.seconds), Ok(86_400));
        assert!(time("2026-03-01").is_ok() && time("2026-03-01 12:30").is_ok());
        for invalid in ["", "March", "2026-13-01", "12:30"] {
            assert!(time(invalid).is_err(), "{invalid:?} was accepted");
        }
    }
}
