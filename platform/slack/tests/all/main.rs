//! Tests the conversion through the public API, with bodies written after each sender's format.

mod adapters;
mod bodies;
mod history;
mod layout;
mod limits;
mod properties;
mod text;

use hansard_slack::{Message, Options, parse};
use serde_json::{Value, json};

fn message(body: impl AsRef<[u8]>) -> Message {
    parse(body.as_ref(), &Options::default()).expect("the body is accepted")
}

fn render(body: Value) -> String {
    message(body.to_string()).text
}

/// Checks the Markdown for each value of the `text` field.
fn assert_texts(cases: &[(&str, &str)]) {
    for (source, expected) in cases {
        assert_eq!(render(json!({ "text": source })), *expected, "for {source:?}");
    }
}
