//! Decodes a request body into JSON, and repairs the mistakes that scripts commonly make.

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value, json};

use crate::{Error, encoding};

/// The deepest nesting that is kept. It bounds the recursion of everything that reads the value.
const MAX_DEPTH: usize = 32;
/// The most objects and arrays that are kept. An object takes hundreds of bytes of memory, however short its source.
const MAX_CONTAINERS: usize = 16_384;
/// The field with the names of the files in a multipart form, which a webhook cannot post.
pub(crate) const OMITTED_FILES: &str = "files_not_posted";

pub(crate) struct Body {
    pub(crate) value: Value,
    /// Whether values beyond the limits were left out.
    pub(crate) truncated: bool,
}

pub(crate) fn decode(bytes: &[u8], plain_text: bool) -> Result<Body, Error> {
    let text = encoding::characters(bytes, "")?;
    let text = text.trim_start_matches('\u{feff}').trim();
    if text.is_empty() {
        return Err(Error::Empty);
    }
    let mut body = match read_json(text) {
        Some(body) if body.value.is_object() || !plain_text => body,
        _ if plain_text => Body { value: json!({ "text": text }), truncated: false },
        _ => read_form(text).ok_or(Error::Unreadable)?,
    };
    // Forms carry these fields as JSON in a string, and some senders do the same in JSON.
    for name in ["attachments", "blocks", "props"] {
        if let Some(field) = body.value.get_mut(name)
            && let Some(inner) = field.as_str().and_then(read_json)
        {
            *field = inner.value;
            body.truncated |= inner.truncated;
        }
    }
    Ok(body)
}

fn read_form(text: &str) -> Option<Body> {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "_-.[]".contains(c));
    let mut fields = Map::new();
    for (name, value) in text.split('&').filter_map(|pair| pair.split_once('=')) {
        let name = form_value(name);
        if is_name(&name) {
            fields.insert(name, Value::String(form_value(value)));
        }
    }
    let Some(payload) = fields.remove("payload") else {
        let is_json = text.starts_with(['{', '[']);
        return (!fields.is_empty() && !is_json).then_some(Body { value: Value::Object(fields), truncated: false });
    };
    let payload = payload.as_str()?;
    if payload.trim().is_empty() {
        return Some(Body { value: Value::Null, truncated: false });
    }
    // `curl -d` does not encode its argument, so an ampersand in the JSON splits the field.
    let mut body = read_json(payload).or_else(|| read_json(text.strip_prefix("payload=")?))?;
    if let Some(object) = body.value.as_object_mut() {
        object.extend(fields.remove_entry(OMITTED_FILES));
    }
    Some(body)
}

fn form_value(encoded: &str) -> String {
    percent_decode_str(&encoded.replace('+', " ")).decode_utf8_lossy().into_owned()
}

fn read_json(text: &str) -> Option<Body> {
    let (repaired, truncated) = repair(text.trim_start_matches('\u{feff}'));
    Some(Body { value: serde_json::from_str(&repaired).ok()?, truncated })
}

/// Returns the JSON with its strings and numbers repaired, and whether containers beyond the limits were replaced.
fn repair(mut rest: &str) -> (String, bool) {
    let mut output = String::with_capacity(rest.len());
    let (mut depth, mut containers, mut truncated) = (0_usize, 0, false);
    // While a container is being left out, its depth and its position in the output.
    let mut omitted = None;
    while let Some(c) = rest.chars().next() {
        if c == '"' {
            rest = repair_string(&rest[1..], &mut output);
            continue;
        }
        let word = rest.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(byte)).count();
        let (token, after) = rest.split_at(word.max(c.len_utf8()));
        rest = after;
        if matches!(c, '{' | '[') {
            depth += 1;
            containers += 1;
            if omitted.is_none() && (depth > MAX_DEPTH || containers > MAX_CONTAINERS) {
                omitted = Some((depth, output.len()));
            }
        }
        // Python writes `NaN` and `Infinity`, which JSON does not have.
        if depth > 0 && token.parse::<f64>().is_ok_and(|number| !number.is_finite()) {
            output.extend(["\"", token, "\""]);
        } else {
            output.push_str(token);
        }
        if matches!(c, '}' | ']') {
            if let Some((_, start)) = omitted.take_if(|(level, _)| *level == depth) {
                output.truncate(start);
                output.push_str("\"…\"");
                truncated = true;
            }
            depth = depth.saturating_sub(1);
        }
    }
    (output, truncated)
}

/// Copies a string, given the text after its opening quote, and returns the text after its closing quote. Repairs raw
/// control characters, stray backslashes, and the half of a surrogate pair that a sender's own truncation leaves.
fn repair_string<'a>(mut rest: &'a str, output: &mut String) -> &'a str {
    output.push('"');
    while let Some(at) = rest.find(|c| matches!(c, '"' | '\\' | ..' ')) {
        output.push_str(&rest[..at]);
        rest = &rest[at..];
        let (length, replacement) = match (rest.as_bytes(), code_unit(rest)) {
            ([b'"', ..], _) => {
                output.push('"');
                return &rest[1..];
            }
            (_, Some(0xd800..0xdc00)) if matches!(code_unit(&rest[6..]), Some(0xdc00..0xe000)) => (12, &rest[..12]),
            (_, Some(0xd800..0xe000)) => (6, "\u{fffd}"),
            (_, Some(_)) => (6, &rest[..6]),
            ([b'\\', b'"' | b'\\' | b'/' | b'b' | b'f' | b'n' | b'r' | b't', ..], _) => (2, &rest[..2]),
            ([b'\\', ..], _) => (1, r"\\"),
            ([b'\n', ..], _) => (1, r"\n"),
            ([b'\r', ..], _) => (1, r"\r"),
            ([b'\t', ..], _) => (1, r"\t"),
            ([0x1b, ..], _) => (1, r"\u001b"),
            _ => (1, ""),
        };
        output.push_str(replacement);
        rest = &rest[length..];
    }
    ""
}

/// Returns the value of the `\uXXXX` that the text starts with.
fn code_unit(text: &str) -> Option<u32> {
    text.strip_prefix("\\u")?.get(..4)?.chars().try_fold(0, |unit, c| Some(unit * 16 + c.to_digit(16)?))
}
