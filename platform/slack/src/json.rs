//! Reads JSON values leniently, so that a wrong type or a null never fails a request.

use std::borrow::Cow;
use std::io::{self, Write};

use serde_json::Value;

use crate::document::Document;

/// The fields of Slack's and Mattermost's formats that say where or how to post, and have no content.
const OPTIONS: [&str; 19] = [
    "as_user",
    "channel",
    "color",
    "delete_original",
    "icon_emoji",
    "icon_url",
    "link_names",
    "mrkdwn",
    "mrkdwn_in",
    "parse",
    "replace_original",
    "reply_broadcast",
    "response_type",
    "thread_ts",
    "token",
    "ts",
    "unfurl_links",
    "unfurl_media",
    "username",
];

/// The most items of one array that are read. It is far more than a message can show.
const MAX_ITEMS: usize = 16_384;

pub(crate) fn is_option(name: &str) -> bool {
    OPTIONS.contains(&name)
}

/// Returns a string, number or boolean as text, unless it is blank.
pub(crate) fn text(value: &Value) -> Option<Cow<'_, str>> {
    match value {
        Value::String(text) if !is_blank(value) => Some(Cow::Borrowed(text)),
        Value::Number(_) | Value::Bool(_) => Some(Cow::Owned(value.to_string())),
        _ => None,
    }
}

/// Returns a string, or an empty one for any other type.
pub(crate) fn string(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the items of an array. Any other value but null counts as a single item.
pub(crate) fn items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => &items[..items.len().min(MAX_ITEMS)],
        Value::Null => &[],
        other => std::slice::from_ref(other),
    }
}

/// Returns the fields of an object. Other types have none.
pub(crate) fn fields(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// Whether a flag is explicitly off, in any of the spellings that senders use.
pub(crate) fn is_false(value: &Value) -> bool {
    matches!(text(value).as_deref(), Some("false" | "False" | "0"))
}

pub(crate) fn is_true(value: &Value) -> bool {
    matches!(text(value).as_deref(), Some("true" | "True" | "1"))
}

pub(crate) fn is_blank(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.trim().is_empty(),
        Value::Array(items) => items.iter().all(is_blank),
        Value::Object(fields) => fields.values().all(is_blank),
        Value::Bool(_) | Value::Number(_) => false,
    }
}

/// Adds a value as a code block, without its `token` field, which is a credential.
pub(crate) fn show(value: &Value, document: &mut Document<'_>) {
    let mut output = BoundedBuffer { bytes: Vec::new(), limit: document.max_source_bytes() };
    let result = if value.get("token").is_some() {
        let public: std::collections::BTreeMap<_, _> = fields(value).filter(|(name, _)| *name != "token").collect();
        serde_json::to_writer_pretty(&mut output, &public)
    } else {
        serde_json::to_writer_pretty(&mut output, value)
    };
    document.code("", "json", &String::from_utf8_lossy(&output.bytes));
    document.truncated |= result.is_err();
}

/// Stops a serialiser at a limit, as indentation can multiply the size of its input.
struct BoundedBuffer {
    bytes: Vec<u8>,
    limit: usize,
}

impl Write for BoundedBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = bytes.len().min(self.limit - self.bytes.len());
        self.bytes.extend_from_slice(&bytes[..length]);
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
