//! Parses human-readable durations.

use std::time::Duration;

/// Parses `90s`, `15m`, `12h`, `30d`, or a combination such as `1h30m`.
pub(crate) fn parse(text: &str) -> Result<Duration, String> {
    let invalid = || format!("invalid duration {text:?}; use a format such as 90s, 15m, 12h or 30d");
    let mut seconds = 0_u64;
    let mut rest = text.trim();
    while !rest.is_empty() {
        let digits = rest.find(|c: char| !c.is_ascii_digit()).ok_or_else(invalid)?;
        let count: u64 = rest[..digits].parse().map_err(|_| invalid())?;
        let unit = match rest[digits..].chars().next().ok_or_else(invalid)? {
            's' => 1,
            'm' => 60,
            'h' => 3_600,
            'd' => 86_400,
            _ => return Err(invalid()),
        };
        seconds = count.checked_mul(unit).and_then(|more| seconds.checked_add(more)).ok_or_else(invalid)?;
        rest = &rest[digits + 1..];
    }
    if seconds == 0 { Err(invalid()) } else { Ok(Duration::from_secs(seconds)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_durations_parse_and_invalid_ones_fail() {
        let seconds = |text| parse(text).map(|span| span.as_secs());
        assert_eq!(seconds("90s"), Ok(90));
        assert_eq!(seconds("30d"), Ok(2_592_000));
        assert_eq!(seconds("1h30m"), Ok(5_400));
        for invalid in ["", "0s", "h", "5", "5y", "-1s", "1.5h", "999999999999999999d", "5é"] {
            assert!(seconds(invalid).is_err(), "{invalid:?} was accepted");
        }
    }
}
