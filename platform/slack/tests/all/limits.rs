use hansard_slack::{Options, convert};
use serde_json::json;

use crate::message;

const NOTE: &str = "_… (truncated: the message is too long)_";
const BODY_BYTES: usize = 1 << 20;

#[test]
fn text_that_fits_exactly_is_not_truncated() {
    let exact = message(json!({ "text": "a".repeat(16_384) }).to_string());
    assert_eq!((exact.text.len(), exact.truncated), (16_384, false));
    let longer = message(json!({ "text": "a".repeat(16_385) }).to_string());
    assert_eq!((longer.text.len(), longer.truncated), (16_384, true));
    assert!(longer.text.ends_with(NOTE));
}

#[test]
fn truncation_leaves_no_markup_open() {
    let body =
        json!({ "text": "*größer als je* <https://example.com/a|the link> `c d`\n```ü ü\nü ü ü```\n".repeat(4) });
    let whole = convert(&body, &Options::default()).unwrap().text;
    for max_bytes in 0..whole.len() {
        let message = convert(&body, &Options { max_bytes, ..Options::default() }).unwrap();
        let text = message.text;
        assert!(message.truncated && text.len() <= max_bytes, "{text}");
        assert!(max_bytes < NOTE.len() || text.ends_with(NOTE), "{text}");
        assert!(["**", "```", "`"].iter().all(|mark| text.matches(mark).count().is_multiple_of(2)), "{text}");
        assert_eq!(text.matches('[').count(), text.matches("](https://example.com/a)").count(), "{text}");
    }
}

#[test]
fn deep_nesting_keeps_the_alert() {
    let depth = BODY_BYTES / 2;
    let message = message(format!(r#"{{"extra":{}{},"text":"alert"}}"#, "[".repeat(depth), "]".repeat(depth)));
    assert_eq!(message.text, format!("alert\n\n{NOTE}"));
}

/// The limit is lifted so that the whole text is parsed. At this size, a quadratic search would never finish.
#[test]
fn repeated_markup_is_converted_in_linear_time() {
    let options = Options { max_bytes: usize::MAX, ..Options::default() };
    for unit in ["*a _b ~c ", "<http://a|", "[", "[a](http://", "` `` ", ":a", "|<http", "```a", "@all-", "&"] {
        let text = unit.repeat(BODY_BYTES / 4 / unit.len());
        let message = convert(&json!({ "text": text }), &options).unwrap();
        assert!(!message.truncated && message.text.len() >= text.trim().len(), "for {unit:?}");
    }
}

#[test]
fn repeated_markdown_is_converted_in_linear_time() {
    let options = Options { max_bytes: usize::MAX, ..Options::default() };
    for unit in [">", "- ", "*a _b ", "![a](b)", "![", "[a]: b\n", "http://", "a|b\n-|-\n", "`a`b"] {
        let text = unit.repeat(BODY_BYTES / 16 / unit.len()) + "z";
        assert!(convert(&json!({ "markdown_text": text }), &options).unwrap().text.contains('z'), "for {unit:?}");
    }
    let nested_images = "![".repeat(8_000) + &"](a)".repeat(8_000);
    let sparse_table = format!("{}\n{}\n{}", "a|".repeat(500), "-|".repeat(500), "b\n".repeat(500));
    let references = format!("[a]: https://{}\n\n{}", "b".repeat(300), "[a] ".repeat(300));
    for text in [nested_images, sparse_table, references] {
        assert!(convert(&json!({ "markdown_text": text }), &options).unwrap().text.len() < 8 * text.len());
    }
}

#[test]
fn largest_bodies_are_truncated() {
    let list = |item: &str| vec![item; BODY_BYTES / (item.len() + 1)].join(",");
    let bodies = [
        format!("[{}]", list(r#"{"":0}"#)),
        format!(r#"{{"attachments":[{}]}}"#, list(r#"{"text":"a"}"#)),
        format!(r#"{{"blocks":[{{"type":"context","elements":[{}]}}]}}"#, list("1")),
        format!(r#"{{"blocks":[{{"type":"table","rows":[{}]}}]}}"#, list(&format!("[{}1]", "1,".repeat(50)))),
        format!(r#"{{"text":"{}"}}"#, list("*a*")),
    ];
    for body in bodies {
        let text = message(&body).text;
        assert!((8_000..=16_384).contains(&text.len()) && text.ends_with(NOTE), "for {}", &body[..40]);
    }
}
