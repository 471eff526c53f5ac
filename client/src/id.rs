//! Request ids.

use std::{
    fmt,
    str::FromStr,
    sync::{
        OnceLock,
        atomic::{AtomicU64, Ordering},
    },
};

use sha2::{Digest, Sha256};

use crate::rng;

/// The number of low bits that hold a counter. The higher bits are random, and chosen once per process.
const COUNTER_BITS: u32 = 48;

/// The maximum number of characters of an invalid id that an error shows. It exceeds the length of any valid id.
const MAX_SHOWN_CHARS: usize = 48;

/// The 128-bit idempotency key of a request. It is generated once, and sent unchanged with every retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct RequestId(u128);

/// The error for text that is not a valid id.
#[derive(Debug, thiserror::Error)]
#[error("{0:?} is not a valid id: expected 32 hexadecimal digits or a UUID")]
pub struct BadId(String);

impl RequestId {
    /// Generates an id from 80 random bits per process and a counter. Nodes store ascending ids next to each other,
    /// which is much cheaper than storing fully random ids.
    pub fn fresh() -> Self {
        static PROCESS: OnceLock<u128> = OnceLock::new();
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let process = PROCESS.get_or_init(|| rng::random::<u128>() >> COUNTER_BITS);
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        assert!(count >> COUNTER_BITS == 0, "a process never exhausts its request id counter");
        Self(process << COUNTER_BITS | u128::from(count))
    }

    /// Derives the id of a bot's reply number `n` (from 0) to message `seq`. `room` must be in canonical form. All SDKs
    /// use this derivation, and it must never change: a restarted bot would reply again.
    pub fn for_reply(room: &str, seq: u64, n: u32) -> Self {
        let digest: [u8; 32] = Sha256::digest(format!("hansard.reply.v1:{room}:{seq}:{n}")).into();
        Self::from_bytes(digest.first_chunk().expect("a digest is longer than an id"))
    }

    /// Returns the id's bytes in big-endian order, as in its text form.
    pub(crate) fn bytes(self) -> [u8; 16] {
        self.0.to_be_bytes()
    }

    pub(crate) fn from_bytes(bytes: &[u8; 16]) -> Self {
        Self(u128::from_be_bytes(*bytes))
    }
}

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const DIGITS: &[u8; 16] = b"0123456789abcdef";
        let mut text = [0; 32];
        for (digits, byte) in text.as_chunks_mut::<2>().0.iter_mut().zip(self.bytes()) {
            (digits[0], digits[1]) = (DIGITS[usize::from(byte >> 4)], DIGITS[usize::from(byte & 15)]);
        }
        f.write_str(std::str::from_utf8(&text).expect("digits are ASCII"))
    }
}

impl FromStr for RequestId {
    type Err = BadId;

    fn from_str(text: &str) -> Result<Self, BadId> {
        canonical(text)
            .and_then(|digits| u128::from_str_radix(&digits, 16).ok())
            .map(Self)
            .ok_or_else(|| BadId(text.chars().take(MAX_SHOWN_CHARS).collect()))
    }
}

/// Converts an id or a UUID to the canonical form of 32 lower-case hexadecimal digits.
pub(crate) fn canonical(text: &str) -> Option<String> {
    let digits = match text.len() {
        32 => text.to_ascii_lowercase(),
        36 => uuid_digits(text)?,
        _ => return None,
    };
    let valid = digits.len() == 32 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    valid.then_some(digits)
}

fn uuid_digits(text: &str) -> Option<String> {
    let dashes = [8, 13, 18, 23].iter().all(|&at| text.as_bytes()[at] == b'-');
    dashes.then(|| text.replace('-', "").to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_round_trips_and_accepts_uuid_form() {
        let id = RequestId::fresh();
        assert_eq!(id.to_string().parse::<RequestId>().unwrap(), id);
        assert_eq!(RequestId::from_bytes(&id.bytes()), id);
        assert_eq!(RequestId(0x0a0b).to_string(), format!("{:032x}", 0x0a0b));
        let uuid = "0A0b0c0d-0000-1111-2222-333344445555";
        assert_eq!(canonical(uuid).unwrap(), "0a0b0c0d000011112222333344445555");
    }

    #[test]
    fn reply_id_matches_the_other_sdks() {
        assert_eq!(RequestId::for_reply(&"1".repeat(32), 42, 1).to_string(), "a08cd798bc40aa534de14f65db93b361");
    }

    #[test]
    fn fresh_request_ids_ascend() {
        let ids: Vec<_> = (0..3).map(|_| RequestId::fresh()).collect();
        assert!(ids.is_sorted() && ids[0] != ids[1]);
    }

    #[test]
    fn malformed_ids_are_rejected() {
        for text in ["", "abc", "zz0b0c0d000011112222333344445555", "0a0b0c0d+0000+1111+2222+333344445555"] {
            assert!(text.parse::<RequestId>().is_err(), "{text}");
        }
        assert!("x".repeat(1 << 20).parse::<RequestId>().unwrap_err().to_string().len() < 200);
        assert!(canonical("+a0b0c0d000011112222333344445555").is_none());
    }
}
