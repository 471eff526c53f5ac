//! Packs and unpacks `google.protobuf.Any`, which identifies a message by its type name.

use prost::{Message, Name};
use prost_types::Any;

/// The prefix of the type URLs that Hansard writes. Readers ignore everything up to the last slash.
const PREFIX: &str = "type.googleapis.com/";

#[derive(Debug, thiserror::Error)]
pub enum AnyError {
    #[error("wrong body type {found:?}: expected {expected}")]
    OtherType {
        /// The full name of the type that was sent.
        found: String,
        /// The full name of the expected type.
        expected: String,
    },
    #[error("the body is not a valid {expected}: {source}")]
    Malformed {
        /// The full name of the expected type.
        expected: String,
        source: prost::DecodeError,
    },
}

pub fn pack<M: Message + Name>(message: &M) -> Any {
    Any { type_url: type_url(&M::full_name()), value: message.encode_to_vec() }
}

/// Returns the type URL for a full type name such as `hansard.v1.Room`.
pub fn type_url(full_name: &str) -> String {
    format!("{PREFIX}{full_name}")
}

/// Returns the full type name that an `Any` declares.
pub fn type_name(any: &Any) -> &str {
    any.type_url.rsplit('/').next().unwrap_or_default()
}

pub fn is<M: Name>(any: &Any) -> bool {
    type_name(any) == M::full_name()
}

pub fn unpack<M: Message + Name + Default>(any: &Any) -> Result<M, AnyError> {
    if !is::<M>(any) {
        return Err(AnyError::OtherType { found: type_name(any).to_owned(), expected: M::full_name() });
    }
    M::decode(any.value.as_slice()).map_err(|source| AnyError::Malformed { expected: M::full_name(), source })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::v1::{GetRoomRequest, Ping};

    #[test]
    fn pack_and_unpack_round_trip() {
        let any = pack(&Ping { nonce: 7 });
        assert_eq!(any.type_url, "type.googleapis.com/hansard.v1.Ping");
        assert_eq!(unpack::<Ping>(&any).unwrap(), Ping { nonce: 7 });
    }

    #[test]
    fn unpack_accepts_any_type_url_prefix() {
        let mut any = pack(&Ping { nonce: 7 });
        any.type_url = "/hansard.v1.Ping".into();
        assert!(unpack::<Ping>(&any).is_ok());
    }

    #[test]
    fn unpack_error_names_actual_and_expected_type() {
        let error = unpack::<GetRoomRequest>(&pack(&Ping { nonce: 7 })).unwrap_err();
        assert_eq!(error.to_string(), "wrong body type \"hansard.v1.Ping\": expected hansard.v1.GetRoomRequest");
        let mut broken = pack(&Ping { nonce: 7 });
        broken.value = vec![0xff];
        assert!(matches!(unpack::<Ping>(&broken), Err(AnyError::Malformed { .. })));
    }
}
