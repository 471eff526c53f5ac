//! ProtoJSON encoding for all of Hansard's messages, including `Any`.
//!
//! 64-bit integers are strings, bytes are base64, and field names are lowerCamelCase (the `.proto` spelling is also
//! accepted). Fields with default values are omitted, and unknown fields are rejected.

use prost::{Message, Name, bytes::Bytes};
use prost_reflect::{DeserializeOptions, DynamicMessage, ReflectMessage, SerializeOptions, Value};

use crate::{any, pool};

/// The maximum nesting depth of braces and brackets, including messages inside an `Any`. Hansard's deepest message, a
/// reply with a status whose details have metadata, has depth 6.
pub const MAX_DEPTH: usize = 16;

#[derive(Debug, thiserror::Error)]
pub enum JsonError {
    /// The text is not JSON, or does not match the message type.
    #[error("invalid JSON for {message}: {source}")]
    Text {
        /// The message's full name.
        message: String,
        source: serde_json::Error,
    },
    #[error(
        "a string contains half of a character (an unpaired surrogate, \\ud800 to \\udfff); truncate text at \
         character boundaries, because JavaScript's string length can split an emoji ({0})"
    )]
    HalfCharacter(serde_json::Error),
    #[error("the message is nested deeper than {MAX_DEPTH} levels")]
    TooDeep,
    /// An `Any` has an unknown type, or bytes that are not valid for its type.
    #[error("an Any field does not contain a valid {0:?}")]
    Any(String),
    #[error("unknown message type {0}")]
    UnknownMessage(String),
    #[error("invalid protobuf encoding of {message}: {source}")]
    Binary {
        /// The message's full name.
        message: String,
        source: prost::DecodeError,
    },
}

/// Encodes a message as one line of JSON, omitting fields with default values.
pub fn encode<M: Message + Name>(message: &M) -> Result<String, JsonError> {
    encode_with(message, &SerializeOptions::new())
}

/// Encodes a message as one line of JSON, including fields with default values.
pub fn encode_all_fields<M: Message + Name>(message: &M) -> Result<String, JsonError> {
    encode_with(message, &SerializeOptions::new().skip_default_fields(false))
}

pub fn decode<M: Message + Name + Default>(text: &str) -> Result<M, JsonError> {
    M::decode(to_binary(&M::full_name(), text)?).map_err(|source| binary(M::full_name(), source))
}

/// Converts a message's JSON to its protobuf encoding.
///
/// It returns `Bytes`, as the network does, because each further buffer type compiles every message's decoder again.
pub fn to_binary(full_name: &str, text: &str) -> Result<Bytes, JsonError> {
    Ok(decode_dynamic(full_name, text)?.encode_to_vec().into())
}

/// Decodes a message from JSON, given only the full name of its type.
pub fn decode_dynamic(full_name: &str, text: &str) -> Result<DynamicMessage, JsonError> {
    let descriptor = pool::message(full_name).ok_or_else(|| JsonError::UnknownMessage(full_name.to_owned()))?;
    if text_depth(text) > MAX_DEPTH {
        return Err(JsonError::TooDeep);
    }
    let mut reader = serde_json::Deserializer::from_str(text);
    DynamicMessage::deserialize_with_options(descriptor, &mut reader, &DeserializeOptions::new())
        .and_then(|message| reader.end().map(|()| message))
        .map_err(|source| match is_surrogate_error(&source) {
            true => JsonError::HalfCharacter(source),
            false => JsonError::Text { message: full_name.to_owned(), source },
        })
}

/// Returns whether the error is about an unpaired surrogate. serde_json reveals that only in the error's text.
fn is_surrogate_error(error: &serde_json::Error) -> bool {
    let text = error.to_string();
    text.contains("surrogate") || text.contains("end of hex escape")
}

/// Converts a message's protobuf encoding to JSON, given only the full name of its type.
pub fn encode_dynamic(full_name: &str, bytes: &[u8]) -> Result<String, JsonError> {
    write(full_name, bytes, &SerializeOptions::new())
}

fn encode_with<M: Message + Name>(message: &M, options: &SerializeOptions) -> Result<String, JsonError> {
    write(&M::full_name(), &message.encode_to_vec(), options)
}

fn write(full_name: &str, bytes: &[u8], options: &SerializeOptions) -> Result<String, JsonError> {
    let descriptor = pool::message(full_name).ok_or_else(|| JsonError::UnknownMessage(full_name.to_owned()))?;
    let dynamic = DynamicMessage::decode(descriptor, bytes).map_err(|source| binary(full_name.to_owned(), source))?;
    check_message(&dynamic, 1)?;
    let mut out = serde_json::Serializer::new(Vec::with_capacity(bytes.len() * 2 + 64));
    dynamic
        .serialize_with_options(&mut out, options)
        .map_err(|source| JsonError::Text { message: full_name.to_owned(), source })?;
    Ok(String::from_utf8(out.into_inner()).expect("serde_json writes UTF-8"))
}

fn binary(message: String, source: prost::DecodeError) -> JsonError {
    JsonError::Binary { message, source }
}

/// Rejects messages that would make the serialiser recurse without bound. An `Any` inside an `Any` is opaque bytes, so
/// prost's own recursion limit does not cover it.
fn check_message(message: &DynamicMessage, depth: usize) -> Result<(), JsonError> {
    if depth > MAX_DEPTH {
        return Err(JsonError::TooDeep);
    }
    if message.descriptor().full_name() == "google.protobuf.Any" {
        return check_any(message, depth);
    }
    for (_, value) in message.fields() {
        check_value(value, depth + 1)?;
    }
    Ok(())
}

fn check_value(value: &Value, depth: usize) -> Result<(), JsonError> {
    match value {
        Value::Message(inner) => check_message(inner, depth),
        Value::List(items) => items.iter().try_for_each(|item| check_value(item, depth + 1)),
        Value::Map(entries) => entries.values().try_for_each(|item| check_value(item, depth + 1)),
        _ => Ok(()),
    }
}

fn check_any(message: &DynamicMessage, depth: usize) -> Result<(), JsonError> {
    let packed: prost_types::Any =
        message.transcode_to().map_err(|source| binary("google.protobuf.Any".into(), source))?;
    let name = any::type_name(&packed);
    let unreadable = || JsonError::Any(name.to_owned());
    let descriptor = pool::message(name).ok_or_else(unreadable)?;
    let inner = DynamicMessage::decode(descriptor, packed.value.as_slice()).map_err(|_| unreadable())?;
    check_message(&inner, depth + 1)
}

/// Returns the maximum nesting depth of braces and brackets outside strings. The result for invalid JSON is arbitrary,
/// since the parser reports that error.
fn text_depth(text: &str) -> usize {
    let (mut depth, mut deepest) = (0_usize, 0_usize);
    let (mut in_string, mut escaped) = (false, false);
    for byte in text.bytes() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' if in_string => escaped = true,
            b'"' => in_string = !in_string,
            _ if in_string => {}
            b'{' | b'[' => {
                depth += 1;
                deepest = deepest.max(depth);
            }
            b'}' | b']' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    deepest
}
