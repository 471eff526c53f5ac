//! Evaluates the quiet hours that the web client stores in the account's settings.

use chrono::{Datelike, NaiveTime, Weekday};
use hansard_record::quiet::{local_time, minute_of_day, minutes_left};
use serde_json::Value;

/// Returns whether the user's quiet hours apply at `now_us`, for a browser in `time_zone`.
pub(crate) fn is_quiet(settings: &str, time_zone: &str, now_us: i64) -> bool {
    let settings: Value = serde_json::from_str(settings).unwrap_or_default();
    let now = local_time(time_zone, now_us);
    if settings["web"]["quietWeekends"] == true && matches!(now.weekday(), Weekday::Sat | Weekday::Sun) {
        return true;
    }
    let time = |name| NaiveTime::parse_from_str(settings["web"][name].as_str()?, "%H:%M").ok();
    let (Some(from), Some(to)) = (time("quietFrom"), time("quietTo")) else { return false };
    minutes_left(minute_of_day(from), minute_of_day(to), now) > 0
}

/// Returns whether urgent messages override quiet hours. They do unless the user has opted out.
pub(crate) fn takes_urgent(settings: &str) -> bool {
    serde_json::from_str::<Value>(settings).unwrap_or_default()["web"]["takesUrgent"] != false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quiet_hours_use_browser_time_zone_and_span_midnight() {
        let hours = |from: &str, to: &str| format!(r#"{{"web":{{"quietFrom":"{from}","quietTo":"{to}"}}}}"#);
        let at_18_us = 18 * 3_600 * 1_000_000;
        assert!(is_quiet(&hours("19:00", "08:00"), "Europe/Berlin", at_18_us));
        assert!(is_quiet(&hours("12:00", "14:00"), "America/New_York", at_18_us));
        let (weekends, friday_20_us) = (r#"{"web":{"quietWeekends":true}}"#, 44 * 3_600 * 1_000_000);
        assert!(
            is_quiet(weekends, "Asia/Kolkata", friday_20_us) && !is_quiet(weekends, "America/Denver", friday_20_us)
        );
        for settings in
            [hours("19:00", "08:00"), hours("12:00", "18:00"), hours("18:00", "18:00"), hours("", "19:00"), "[".into()]
        {
            assert!(!is_quiet(&settings, "", at_18_us), "{settings}");
        }
    }
}
