//! Parses the value that turns archiving on or off.

use std::time::Duration;

use hansard_backup::archive::{DEFAULT_AGE, Mode};

use super::duration;

/// Parses `on`, `off`, or the age at which history is archived.
pub(crate) fn parse(text: &str) -> Result<Mode, String> {
    match text {
        "on" => Ok(Mode::After(DEFAULT_AGE)),
        "off" => Ok(Mode::Off),
        "0s" => Ok(Mode::After(Duration::ZERO)),
        age => duration::parse(age).map(Mode::After).map_err(|why| format!("{why}, or on or off")),
    }
}
