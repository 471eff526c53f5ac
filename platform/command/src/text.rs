//! Formats times, and prepares text from other users for display and comparison.

use chrono::{DateTime, Local, TimeZone};
use unicode_normalization::UnicodeNormalization;

/// Normalises a name to NFC, because Unicode can encode ë as one character or as an e and a combining mark.
pub fn normalized(name: &str) -> String {
    name.nfc().collect()
}

/// Replaces control characters and bidirectional overrides with spaces, so that other users' text cannot manipulate the
/// terminal.
pub fn printable(text: &str) -> String {
    let tricky = |c: char| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.chars().map(|c| if tricky(c) { ' ' } else { c }).collect()
}

/// Formats seconds since the Unix epoch as a date and time in the local time zone.
pub fn local_time(seconds: i64) -> String {
    time_at(seconds, &Local)
}

/// Formats microseconds since the Unix epoch as UTC, for readers in other time zones.
pub fn utc_time(time_us: i64) -> String {
    let time = DateTime::from_timestamp_micros(time_us);
    time.map_or_else(|| format!("{time_us} us"), |time| time.format("%Y-%m-%d %H:%M:%S UTC").to_string())
}

fn time_at<Z: TimeZone<Offset: std::fmt::Display>>(seconds: i64, zone: &Z) -> String {
    let time = DateTime::from_timestamp(seconds, 0).map(|time| time.with_timezone(zone));
    time.map_or_else(|| format!("{seconds} s"), |time| time.format("%Y-%m-%d %H:%M:%S").to_string())
}

/// Formats seconds since the Unix epoch as local time with its offset, so that it can be compared across zones.
pub fn zoned_time(seconds: i64) -> String {
    let time = DateTime::from_timestamp(seconds, 0).map(|time| time.with_timezone(&Local));
    time.map_or_else(|| format!("{seconds} s"), |time| time.format("%Y-%m-%d %H:%M:%S %:z").to_string())
}

/// Returns the sentence with which every command reports the possible data loss of a failover.
pub fn may_be_lost(office: &str, since: &str, until: &str) -> String {
    let subject = printable(&hansard_domain::restored::failover_subject(office));
    format!("messages written in {subject} between {since} and {until} may be lost")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_is_formatted_in_given_time_zone() {
        let india = chrono::FixedOffset::east_opt(5 * 3_600 + 1_800).unwrap();
        assert_eq!(time_at(86_400 + 20 * 3_600 + 4, &india), "1970-01-03 01:30:04");
        assert_eq!(time_at(i64::MAX, &india), "9223372036854775807 s");
    }
}
