//! The credentials in the URLs that routers serve. Both start with the room's id, which locates the shard.

use std::fmt;

use super::{Hook, SECOND_US};
use crate::base::ids::{PersonId, RoomId};
use crate::base::wire::{Reader, Write};
use crate::crypto::hash::sha256;

/// The last segment of an incoming webhook's path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct IncomingToken {
    pub room: RoomId,
    pub secret: [u8; 32],
}

impl IncomingToken {
    pub fn encode(&self) -> String {
        to_hex(&[self.room.as_bytes().as_slice(), self.secret.as_slice()].concat())
    }

    pub fn parse(text: &str) -> Option<Self> {
        let bytes: [u8; 48] = from_hex(text)?;
        Some(Self { room: RoomId::from_bytes(*bytes.first_chunk()?), secret: *bytes.last_chunk()? })
    }

    pub fn secret_hash(&self) -> [u8; 32] {
        sha256(&self.secret)
    }
}

impl fmt::Debug for IncomingToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("IncomingToken").field("room", &self.room).finish_non_exhaustive()
    }
}

/// The last segment of a response URL. It lets a receiver answer one event until it expires.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct ResponseToken {
    pub room: RoomId,
    pub hook: PersonId,
    /// The seq of the event.
    pub seq: u64,
    /// The expiry time, in seconds UTC.
    pub expires_s: i64,
    /// HMAC-SHA256 of the other fields.
    mac: [u8; 32],
}

impl ResponseToken {
    pub(super) fn sign(hook: &Hook, seq: u64, expires_s: i64) -> Self {
        let unsigned = Self { room: hook.room, hook: hook.id, seq, expires_s, mac: [0; 32] };
        Self { mac: hook.response_key.commit(&unsigned.signed_bytes()).0, ..unsigned }
    }

    pub(super) fn encode(&self) -> String {
        let mut bytes = self.signed_bytes();
        bytes.put_array(&self.mac);
        to_hex(&bytes)
    }

    /// Parses a token without verifying it.
    pub fn parse(text: &str) -> Option<Self> {
        let bytes: [u8; 80] = from_hex(text)?;
        let mut r = Reader::new(&bytes, "response token");
        let (room, hook) = (RoomId::from_bytes(r.array().ok()?), PersonId::from_bytes(r.array().ok()?));
        Some(Self { room, hook, seq: r.u64().ok()?, expires_s: r.i64().ok()?, mac: r.array().ok()? })
    }

    /// Whether the webhook issued this token under its current secret, and the token has not expired.
    pub(crate) fn is_valid(&self, hook: &Hook, now_us: i64) -> bool {
        let expected = Self::sign(hook, self.seq, self.expires_s).mac;
        // Compares all bytes, so that the time taken does not reveal how many are correct.
        let difference = expected.iter().zip(self.mac).fold(0, |all, (a, b)| std::hint::black_box(all | (a ^ b)));
        difference == 0 && hook.kind.is_outbound() && now_us.div_euclid(SECOND_US) < self.expires_s
    }

    fn signed_bytes(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(80);
        out.put_array(self.room.as_bytes());
        out.put_array(self.hook.as_bytes());
        out.put_u64(self.seq);
        out.put_i64(self.expires_s);
        out
    }
}

impl fmt::Debug for ResponseToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ResponseToken").field("hook", &self.hook).field("seq", &self.seq).finish_non_exhaustive()
    }
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Accepts only lower-case digits, so that a token has one spelling.
fn from_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    let digit = |byte: u8| match byte {
        b'0'..=b'9' => Some(byte - b'0'),
        b'a'..=b'f' => Some(byte - b'a' + 10),
        _ => None,
    };
    if text.len() != 2 * N {
        return None;
    }
    let mut bytes = [0; N];
    for (byte, [high, low]) in bytes.iter_mut().zip(text.as_bytes().as_chunks::<2>().0) {
        *byte = (digit(*high)? << 4) | digit(*low)?;
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn incoming_token_round_trips(room: [u8; 16], secret: [u8; 32]) {
            let token = IncomingToken { room: RoomId::from_bytes(room), secret };
            let text = token.encode();
            prop_assert!(text.starts_with(&token.room.to_string()));
            prop_assert_eq!(IncomingToken::parse(&text), Some(token));
            prop_assert_eq!(IncomingToken::parse(&text[1..]), None);
        }

        #[test]
        fn accepted_text_encodes_unchanged(text in "[0-9a-f]{96}|[0-9a-f]{160}|[0-9a-gA+]{96}|\\PC{0,160}") {
            prop_assert!(IncomingToken::parse(&text).is_none_or(|token| token.encode() == text));
            prop_assert!(ResponseToken::parse(&text).is_none_or(|token| token.encode() == text));
        }
    }
}
