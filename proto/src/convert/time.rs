//! Converts times, which are timestamps for clients and microseconds UTC everywhere else.

use std::ops::RangeInclusive;
use std::time::Duration;

use super::ConvertError;

const MICROS: i64 = 1_000_000;

/// The range of seconds that a timestamp and its JSON form can represent: the years 1 to 9999.
pub const SECONDS: RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;

/// Like [`timestamp`], but clamps to [`SECONDS`]. Use it for times that come from a client.
pub fn clamped_timestamp(time_us: i64) -> prost_types::Timestamp {
    timestamp(time_us.clamp(SECONDS.start() * MICROS, SECONDS.end() * MICROS))
}

pub fn timestamp(time_us: i64) -> prost_types::Timestamp {
    let micros = time_us.rem_euclid(MICROS);
    prost_types::Timestamp {
        seconds: time_us.div_euclid(MICROS),
        nanos: i32::try_from(micros * 1_000).expect("less than a second"),
    }
}

/// Converts seconds UTC into a timestamp, clamped to the valid range because tokens and clients may send any value.
pub fn timestamp_s(seconds: i64) -> prost_types::Timestamp {
    prost_types::Timestamp { seconds: seconds.clamp(*SECONDS.start(), *SECONDS.end()), nanos: 0 }
}

/// Like [`clamped_timestamp`], but returns `None` for 0.
pub fn optional_timestamp(time_us: i64) -> Option<prost_types::Timestamp> {
    (time_us != 0).then(|| clamped_timestamp(time_us))
}

/// Converts a timestamp into microseconds since 1970, rounded down.
pub fn micros(field: &'static str, time: &prost_types::Timestamp) -> Result<i64, ConvertError> {
    if !(0..1_000_000_000).contains(&time.nanos) {
        return Err(ConvertError::new(field, "nanos must be 0 to 999,999,999"));
    }
    let seconds = time.seconds.checked_mul(MICROS);
    let sum = seconds.and_then(|us| us.checked_add(i64::from(time.nanos) / 1_000));
    sum.ok_or_else(|| ConvertError::new(field, "the time is out of range"))
}

/// Converts a duration into its protobuf form, capped at 10,000 years.
pub fn duration(duration: Duration) -> prost_types::Duration {
    const MAX_SECONDS: u64 = 315_576_000_000;
    prost_types::Duration {
        seconds: duration.as_secs().min(MAX_SECONDS).cast_signed(),
        nanos: duration.subsec_nanos().cast_signed(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn micros_round_trip_through_timestamp(us: i64) {
            prop_assert_eq!(micros("time", &timestamp(us)), Ok(us));
        }

        #[test]
        fn converting_arbitrary_timestamps_never_panics(seconds: i64, nanos: i32) {
            let _ = micros("time", &prost_types::Timestamp { seconds, nanos });
        }
    }

    #[test]
    fn times_before_1970_have_positive_nanos() {
        assert_eq!(timestamp(-1), prost_types::Timestamp { seconds: -1, nanos: 999_999_000 });
    }

    #[test]
    fn duration_splits_into_seconds_and_nanos() {
        let message = duration(Duration::from_millis(1_500));
        assert_eq!((message.seconds, message.nanos), (1, 500_000_000));
    }
}
