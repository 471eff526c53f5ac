//! The durations, time offsets and shares used in scenario files.

use std::{str::FromStr, time::Duration};

use serde::Deserialize;

/// Microseconds in a second.
pub(crate) const SECOND: u64 = 1_000_000;
/// Microseconds in an hour.
const HOUR: u64 = 3_600 * SECOND;
/// The longest duration, which allows a week-long soak test.
const LONGEST: u64 = 7 * 24 * HOUR;

/// Requires a TOML string. The error shows an example, whereas the TOML parser's own would only name types.
fn quoted(value: toml::Value, what: &str, example: &str) -> Result<String, String> {
    match value {
        toml::Value::String(text) => Ok(text),
        _ => Err(format!("{what} must be a quoted string, such as {example}")),
    }
}

/// A positive duration in microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(crate) struct Span(pub(crate) u64);

impl Span {
    pub(crate) fn duration(self) -> Duration {
        Duration::from_micros(self.0)
    }

    pub(crate) fn hours(self) -> f64 {
        self.0 as f64 / HOUR as f64
    }
}

fn microseconds(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(|letter: char| letter.is_ascii_alphabetic())?);
    let (_, unit) =
        [("ms", 1_000), ("s", SECOND), ("m", 60 * SECOND), ("h", HOUR)].into_iter().find(|u| u.0 == unit)?;
    let span = number.trim().parse::<f64>().ok()? * unit as f64;
    (0.0..=LONGEST as f64).contains(&span).then_some(span as u64)
}

impl FromStr for Span {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let span = microseconds(text).filter(|span| *span >= 1_000).map(Self);
        span.ok_or_else(|| format!("invalid duration {text:?}: expected 1ms to 168h, such as 250ms, 90s, 1.5m or 8h"))
    }
}

impl TryFrom<toml::Value> for Span {
    type Error = String;

    fn try_from(value: toml::Value) -> Result<Self, String> {
        let text = quoted(value, "a duration", r#""90s" or "1.5m""#)?;
        text.parse()
    }
}

/// A time offset within the run. A percentage scales with `--duration`.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(crate) enum Moment {
    Microseconds(u64),
    Percent(f64),
}

impl Moment {
    /// Returns the offset in microseconds, for a run of this `duration`.
    pub(crate) fn within(self, duration: Span) -> u64 {
        match self {
            Self::Microseconds(at) => at,
            Self::Percent(percent) => (duration.0 as f64 * percent / 100.0) as u64,
        }
    }
}

impl TryFrom<toml::Value> for Moment {
    type Error = String;

    fn try_from(value: toml::Value) -> Result<Self, String> {
        let text = quoted(value, "a time offset", r#""30s" or "40%""#)?;
        let moment = match text.strip_suffix('%') {
            Some(number) => number.trim().parse().ok().filter(|n| (0.0..=100.0).contains(n)).map(Self::Percent),
            None => microseconds(&text).map(Self::Microseconds),
        };
        moment.ok_or_else(|| {
            format!("invalid time offset {text:?}: expected a duration or a percentage, such as 30s, 2m or 40%")
        })
    }
}

/// A time of day, in hours.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(crate) struct TimeOfDay(pub(crate) f64);

impl TryFrom<toml::Value> for TimeOfDay {
    type Error = String;

    fn try_from(value: toml::Value) -> Result<Self, String> {
        let text = quoted(value, "a time of day", r#""09:00""#)?;
        let read = text.split_once(':').and_then(|(hour, minute)| Some((hour.parse().ok()?, minute.parse().ok()?)));
        match read {
            Some((hour @ 0..24_u8, minute @ 0..60_u8)) => Ok(Self(f64::from(hour) + f64::from(minute) / 60.0)),
            _ => Err(format!("invalid time of day {text:?}: expected HH:MM, such as 09:00 or 17:30")),
        }
    }
}

/// A fraction from 0 to 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub(crate) struct Fraction(pub(crate) f64);

impl TryFrom<f64> for Fraction {
    type Error = String;

    fn try_from(number: f64) -> Result<Self, String> {
        let fraction = (0.0..=1.0).contains(&number).then_some(Self(number));
        fraction.ok_or_else(|| format!("{number} is not between 0 and 1; write 25% as 0.25"))
    }
}

/// A relative weight from 0 to 10^9.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub(crate) struct Weight(pub(crate) f64);

impl TryFrom<f64> for Weight {
    type Error = String;

    fn try_from(number: f64) -> Result<Self, String> {
        let weight = (0.0..=1e9).contains(&number).then_some(Self(number));
        weight.ok_or_else(|| format!("{number} is not between 0 and 1,000,000,000"))
    }
}
