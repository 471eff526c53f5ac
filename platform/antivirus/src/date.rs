//! Parses the date of clamd's signature database.

const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Parses a date such as `Mon Dec 21 08:00:00 2026` into Unix seconds. clamd reports local time without a time zone.
/// The date is treated as UTC, since an error of a few hours does not matter here.
pub(crate) fn parse_unix_seconds(text: &str) -> Option<i64> {
    let mut parts = text.split_ascii_whitespace().skip(1);
    let month = parts.next()?;
    let month = MONTHS.iter().position(|name| *name == month)? as i64;
    let day: i64 = parts.next()?.parse().ok()?;
    let mut clock = parts.next()?.splitn(3, ':').map(|part| part.parse::<i64>().ok());
    let (hour, minute, second) = (clock.next()??, clock.next()??, clock.next()??);
    let year: i64 = parts.next()?.parse().ok()?;
    if !(1970..10_000).contains(&year) || !(1..=31).contains(&day) {
        return None;
    }
    // Counting years from March puts the leap day at the end of the year.
    let (years, months) = if month < 2 { (year - 1, month + 10) } else { (year, month - 2) };
    let days = 365 * years + years / 4 - years / 100 + years / 400 + (153 * months + 2) / 5 + day - 1 - 719_468;
    Some(((days * 24 + hour) * 60 + minute) * 60 + second)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_parse_to_unix_seconds() {
        assert_eq!(parse_unix_seconds("Thu Jan  1 00:00:00 1970"), Some(0));
        assert_eq!(parse_unix_seconds("Thu Feb 29 23:59:59 2024"), Some(1_709_251_199));
        assert_eq!(parse_unix_seconds("Mon Dec 21 08:00:00 2026"), Some(1_797_840_000));
        for text in ["", "Mon Dec", "Mon Foo 21 08:00:00 2026", "Mon Dec 21 08:00 2026", "Mon Dec 21 08:00:00 -1"] {
            assert_eq!(parse_unix_seconds(text), None, "{text}");
        }
    }
}
