//! Keeps the texts, numbers and addresses of a block or an element that has no conversion of its own.

use serde_json::Value;

use crate::document::{Document, Span, flattened, safe_url};
use crate::{blocks, json, rich_text};

/// The fields that are shown first, in this order. The others follow by name.
const LEADING: [&str; 8] = ["title", "subtitle", "label", "placeholder", "text", "body", "description", "details"];
/// The fields that readers never see: layout, and data for the sender's own server, which can be secret.
const HIDDEN: [&str; 18] = [
    "accessibility_label",
    "align",
    "column_settings",
    "confirm",
    "cookie",
    "customizable_input_parameters",
    "data_source",
    "dispatch_action_config",
    "filter",
    "height",
    "id",
    "integration",
    "private_metadata",
    "size",
    "style",
    "token",
    "type",
    "width",
];
const HIDDEN_SUFFIXES: [&str; 5] = ["_id", "_bytes", "_height", "_length", "_width"];
/// The fields that repeat the content for readers who cannot see it.
const ALTERNATIVES: [&str; 2] = ["alt_text", "fallback"];

/// Adds the fields of an object, except those in `skipped`.
pub(crate) fn add_fields(object: &Value, skipped: &[&str], document: &mut Document<'_>) {
    // An option's `value` is what the sender's server receives, and its `text` is what readers see.
    let is_choice = |field: &str, value: &Value| field == "value" && value.is_string() && object["text"].is_object();
    let title = blocks::text_of(&object["title"]);
    let is_shown = |(name, value): &(&str, &Value)| {
        let is_repeated = ALTERNATIVES.contains(name) && value.as_str() == Some(title);
        let is_hidden = HIDDEN.contains(name) || HIDDEN_SUFFIXES.iter().any(|suffix| name.ends_with(suffix));
        !(is_hidden || is_repeated || skipped.contains(name) || is_choice(name, value))
    };
    let leading = LEADING.into_iter().map(|name| (name, &object[name]));
    let others = json::fields(object).map(|(name, value)| (name.as_str(), value));
    for (name, value) in leading.chain(others.filter(|(name, _)| !LEADING.contains(name))).filter(is_shown) {
        add(name, value, document);
    }
}

fn add(name: &str, value: &Value, document: &mut Document<'_>) {
    match value {
        Value::String(url) if !url.trim().contains(char::is_whitespace) && safe_url(url).is_some() => {
            document.line(vec![Span::link("", url)]);
        }
        Value::String(text) => document.literal(text),
        Value::Number(number) => document.line(vec![Span::text(&format!("{name:.64}: {number}"))]),
        Value::Array(items) => items.iter().for_each(|item| add(name, item, document)),
        Value::Object(_) if blocks::add_known(value, document) => {}
        Value::Object(_) => match rich_text::reference(value, document) {
            Some(span) => document.line(vec![span]),
            None => add_fields(value, &[], document),
        },
        Value::Bool(_) | Value::Null => {}
    }
}

/// Returns the fields of an element as one line.
pub(crate) fn spans(element: &Value, skipped: &[&str], document: &mut Document<'_>) -> Vec<Span> {
    flattened(document.capture(|document| add_fields(element, skipped, document)), " · ")
}
