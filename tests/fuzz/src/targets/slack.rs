//! Targets for the bodies of incoming webhooks.

use hansard_slack::{Options, parse};

use crate::property::{refused, require};
use crate::target::{Handled, Target, Verdict};

/// Small enough that many inputs are truncated.
const MAX_BYTES: usize = 256;

const MARKUP: &[&str] = &[
    "*", "**", "_", "~", "`", "```", "<", ">", "|", "[", "](", ")", "\\n", "\\", "&lt;", ":x:", "<!here>", "<@U1>",
    "https://", "\\ud83d", "\\u0091", "- ", "|--|", "é", "%", "&", "null", "[]", "{}",
];

// The base covers the table of emoji, which is loaded at its first use. A JSON object takes hundreds of bytes.
pub(super) const TARGETS: [Target; 2] = [
    Target::new("webhook/body", bodies, body).text(MARKUP).allowed(2 << 20, 256),
    Target::new("webhook/text", texts, text).text(MARKUP).allowed(2 << 20, 256),
];

fn bodies() -> Vec<Vec<u8>> {
    [
        r##"{"text":"*a* <https://a.example|b>","username":"c","attachments":[{"color":"#d00","title":"d",
            "title_link":"https://a.example","fields":[{"title":"e","value":"f"}],"footer":"g"}]}"##,
        r#"{"blocks":[{"type":"section","text":{"type":"mrkdwn","text":"_a_"},"fields":["*b*\nc"]},{"type":"rich_text",
            "elements":[{"type":"rich_text_list","indent":1,
            "elements":[{"elements":[{"type":"text","text":"d"}]}]}]}]}"#,
        r#"{"status":"firing","alerts":[{"labels":{"a":"b"},"annotations":{"c":"https://a.example"},
            "startsAt":"2026-01-02T03:04:05Z"},{"status":"resolved"}]}"#,
        r#"{"ref":"refs/heads/a","pusher":{},"repository":{"full_name":"b"},"commits":[{"id":"c","message":"d"}]}"#,
        "payload=%7B%22text%22%3A%22a%22%7D",
        "text=a&attachments=[{\"text\":\"b\"}]",
    ]
    .map(Into::into)
    .to_vec()
}

fn texts() -> Vec<Vec<u8>> {
    [
        "*a* _b_ ~c~ `d` <https://a.example|e> <@U1> :fire:\n&gt; f\n```g```",
        "## A\n**b** [c](https://a.example)\n| d | e |\n|--|--|\n| f | g |\n1. h",
        "",
    ]
    .map(Into::into)
    .to_vec()
}

fn body(input: &[u8]) -> Verdict {
    check(input, false)
}

fn text(input: &[u8]) -> Verdict {
    check(input, true)
}

/// The text is a valid message: not blank, within the limit, and free of control characters.
fn check(input: &[u8], plain_text: bool) -> Verdict {
    let message = match parse(input, &Options { max_bytes: MAX_BYTES, plain_text, ..Options::default() }) {
        Ok(message) => message,
        Err(error) => return refused(input, &error),
    };
    let text = &message.text;
    require(!text.trim().is_empty() && text.len() <= MAX_BYTES, || format!("the text has {} bytes", text.len()))?;
    require(!text.contains(|c: char| c.is_control() && !"\n\t".contains(c)), || format!("a control is in {text:?}"))?;
    require(!message.mentions_everyone && message.mentioned.is_empty(), || "a mention is reported".to_owned())?;
    Ok(Handled::Accepted)
}
