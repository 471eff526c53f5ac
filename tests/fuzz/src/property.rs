//! The properties that most targets check. Each takes the parser as a `round_trip` function, which decodes and
//! re-encodes.

use std::fmt::Display;

use data_encoding::HEXLOWER;

use crate::target::{Handled, Verdict};

/// The maximum length of an error message, excluding one copy of the input with each byte escaped like `\u{1b}`.
const ERROR_BYTES: usize = 512;
const ESCAPED: usize = 6;

/// Checks that each value has exactly one encoding: accepted input re-encodes to the same bytes, and is refused without
/// its last byte or with an extra byte.
pub(crate) fn canonical<E: Display>(input: &[u8], round_trip: impl Fn(&[u8]) -> Result<Vec<u8>, E>) -> Verdict {
    let seen = round_trips_exactly(input, &round_trip)?;
    if seen == Handled::Accepted {
        if let Some((_, truncated)) = input.split_last()
            && round_trip(truncated).is_ok()
        {
            return Err("it is read without its last byte, too".to_owned());
        }
        if round_trip(&[input, &[0]].concat()).is_ok() {
            return Err("it is read with another byte at its end, too".to_owned());
        }
    }
    Ok(seen)
}

/// Like [`canonical`], for formats that extend to the end of their input, whatever its length.
pub(crate) fn round_trips_exactly<E: Display>(
    input: &[u8],
    round_trip: impl Fn(&[u8]) -> Result<Vec<u8>, E>,
) -> Verdict {
    match round_trip(input) {
        Err(error) => refused(input, &error),
        Ok(written) if written == input => Ok(Handled::Accepted),
        Ok(written) => Err(format!("it is read, and written as {}", HEXLOWER.encode(&written))),
    }
}

/// For formats with several encodings per value. Checks that the encoder's output is accepted and re-encodes unchanged.
pub(crate) fn reencodes_stably<E: Display>(input: &[u8], round_trip: impl Fn(&[u8]) -> Result<Vec<u8>, E>) -> Verdict {
    let written = match round_trip(input) {
        Err(error) => return refused(input, &error),
        Ok(written) => written,
    };
    match round_trip(&written) {
        Ok(settled) if settled == written => Ok(Handled::Accepted),
        Ok(settled) => {
            Err(format!("written as {}, and then as {}", HEXLOWER.encode(&written), HEXLOWER.encode(&settled)))
        }
        Err(error) => Err(format!("written as {}, which is refused: {error}", HEXLOWER.encode(&written))),
    }
}

/// Checks that the error of a refused input is neither empty nor too long.
pub(crate) fn refused(input: &[u8], error: &dyn Display) -> Verdict {
    let text = error.to_string();
    if text.is_empty() || text.len() > ERROR_BYTES + ESCAPED * input.len() {
        return Err(format!("the error has {} bytes", text.len()));
    }
    Ok(Handled::Refused)
}

/// Fails with the message from `describe` unless `holds` is true.
pub(crate) fn require(holds: bool, describe: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(describe()) }
}
