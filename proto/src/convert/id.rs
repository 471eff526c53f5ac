//! Converts ids, which are 32 hexadecimal digits for clients and 16 bytes inside the cluster.

use bytes::Bytes;
use hansard_domain::{ClusterId, CredentialId, GroupId, PersonId, RequestId, RoomId, ShardId};

use super::ConvertError;

/// A 128-bit id type of the domain crate.
pub trait WireId: Copy {
    fn of(bytes: [u8; 16]) -> Self;
    fn raw(&self) -> &[u8; 16];
    /// Parses 32 hexadecimal digits or a UUID.
    fn parse(text: &str) -> Option<Self>;
}

macro_rules! wire_ids {
    ($($name:ident),*) => {
        $(impl WireId for $name {
            fn of(bytes: [u8; 16]) -> Self {
                Self::from_bytes(bytes)
            }

            fn raw(&self) -> &[u8; 16] {
                self.as_bytes()
            }

            fn parse(text: &str) -> Option<Self> {
                text.parse().ok()
            }
        })*
    };
}

wire_ids!(ClusterId, CredentialId, GroupId, PersonId, RequestId, RoomId, ShardId);

/// Formats an id for clients. Equivalent to `to_string` but several times faster, because every event has two ids.
pub fn text<T: WireId>(id: T) -> String {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let mut out = String::with_capacity(32);
    for byte in id.raw() {
        out.push(DIGITS[usize::from(byte >> 4)].into());
        out.push(DIGITS[usize::from(byte & 15)].into());
    }
    out
}

/// Encodes an id for messages between nodes and routers.
pub fn bytes<T: WireId>(id: T) -> Bytes {
    Bytes::copy_from_slice(id.raw())
}

/// Parses an id that a client sent in `field`.
pub fn id_of_text<T: WireId>(field: &'static str, text: &str) -> Result<T, ConvertError> {
    T::parse(text).ok_or_else(|| ConvertError::new(field, "expected 32 hexadecimal digits or a UUID"))
}

/// Decodes an id that a node or router sent in `field`.
pub fn id_of_bytes<T: WireId>(field: &'static str, bytes: &[u8]) -> Result<T, ConvertError> {
    let raw = <[u8; 16]>::try_from(bytes);
    raw.map(T::of).map_err(|_| ConvertError::new(field, format!("expected 16 bytes, found {}", bytes.len())))
}

/// Decodes an optional id. Empty bytes mean `None`.
pub fn optional_id_of_bytes<T: WireId>(field: &'static str, bytes: &[u8]) -> Result<Option<T>, ConvertError> {
    if bytes.is_empty() {
        return Ok(None);
    }
    id_of_bytes(field, bytes).map(Some)
}

/// Formats a user's id, or returns an empty string for the cluster itself.
pub fn person_text(person: PersonId) -> String {
    if person == PersonId::SYSTEM { String::new() } else { person.to_string() }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn id_round_trips_as_text_and_bytes(raw: [u8; 16]) {
            let room = RoomId::from_bytes(raw);
            prop_assert_eq!(text(room), room.to_string());
            prop_assert_eq!(id_of_text("room", &text(room)), Ok(room));
            prop_assert_eq!(id_of_bytes("room", &bytes(room)), Ok(room));
        }

        #[test]
        fn id_of_wrong_length_is_rejected(bytes: Vec<u8>, text: String) {
            let read: Result<RoomId, _> = id_of_bytes("room", &bytes);
            prop_assert_eq!(read.is_ok(), bytes.len() == 16);
            let _: Result<RoomId, _> = id_of_text("room", &text);
            let optional = optional_id_of_bytes::<PersonId>("person", &bytes);
            prop_assert_eq!(optional.is_ok(), bytes.len() == 16 || bytes.is_empty());
        }
    }
}
