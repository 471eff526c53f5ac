//! Targets for the bodies of incoming webhooks.

use hansard_slack::{MAX_MENTIONS, Options, parse, to_utf8};

use crate::property::{refused, require};
use crate::target::{Handled, Target, Verdict};

/// Small enough that many inputs are truncated.
const MAX_BYTES: usize = 256;

const MARKUP: &[&str] = &[
    "*", "**", "_", "~", "`", "```", "<", ">", "|", "[", "](", ")", "\\n", "\\", "&lt;", ":x:", "<!here>", "<@U1>",
    "https://", "\\ud83d", "\\u0091", "- ", "|--|", "é", "%", "&", "null", "[]", "{}",
];

// The base covers the table of emoji, which is loaded at its first use. A JSON object takes hundreds of bytes.
pub(super) const TARGETS: [Target; 6] = [
    Target::new("webhook/body", bodies, body).text(MARKUP).allowed(2 << 20, 256),
    Target::new("webhook/text", texts, text).text(MARKUP).allowed(2 << 20, 256),
    Target::new("webhook/slack", slack_bodies, long_body).text(MARKUP).allowed(2 << 20, 256),
    Target::new("webhook/mattermost", mattermost_bodies, long_body).text(MARKUP).allowed(2 << 20, 256),
    Target::new("webhook/alertmanager", alerts, long_body).text(MARKUP).allowed(2 << 20, 256),
    Target::new("webhook/github", github_events, github_event).text(MARKUP).allowed(2 << 20, 256),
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
        "--b\r\nContent-Disposition: form-data; name=\"text\"\r\n\r\na\r\n--b--\r\n",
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

fn slack_bodies() -> Vec<Vec<u8>> {
    [
        r#"{"blocks":[{"type":"header","text":{"type":"plain_text","text":"a"}},{"type":"divider"},
            {"type":"context","elements":[{"type":"mrkdwn","text":"<!here> <@U1|b> <#C1>"}]},
            {"type":"image","image_url":"https://a.example/c","alt_text":"d"},{"type":"markdown","text":"**e**"},
            {"type":"actions","elements":[{"type":"button","text":{"text":"f"},"url":"https://a.example"}]}]}"#,
        r#"{"blocks":[{"type":"rich_text","elements":[{"type":"rich_text_quote","elements":[
            {"type":"link","url":"https://a.example","text":"a","style":{"bold":true,"code":true}},
            {"type":"user","user_id":"U1"},{"type":"broadcast","range":"here"},{"type":"emoji","name":"fire"}]},
            {"type":"rich_text_preformatted","elements":[{"type":"text","text":"b"}]},
            {"type":"rich_text_list","style":"ordered","offset":2,"elements":[{"elements":[{"text":"c"}]}]}]}]}"#,
        r#"{"text":"a. @b","blocks":[{"type":"table","rows":[[{"type":"raw_text","text":"a"},null],["c"]]},
            {"type":"video","title":"d","video_url":"https://a.example"},{"type":"e","f":[{"g":"h"},1]}]}"#,
        r#"{"text":"<!date^1700000000^{date}|a> <!subteam^S1|b> <mailto:c@a.example>","mrkdwn":false,"ts":"1.2"}"#,
    ]
    .map(Into::into)
    .to_vec()
}

fn mattermost_bodies() -> Vec<Vec<u8>> {
    [
        r#"{"channel":"a","username":"b","text":"@all\n### C\n| d | e |\n|:-|-:|\n| ~~f~~ | ![g](https://a.example) |
            \n- [x] h\n  1. `i`\n> j\n```k\nl\n```"}"#,
        r#"{"response_type":"in_channel","attachments":[{"fallback":"a","pretext":"**b**","author_name":"c",
            "author_link":"https://a.example","color":"good","image_url":"https://a.example/d","mrkdwn_in":["text"],
            "fields":[{"short":true,"title":"e","value":1}],"actions":[{"name":"f","url":"https://a.example"}]}]}"#,
    ]
    .map(Into::into)
    .to_vec()
}

fn alerts() -> Vec<Vec<u8>> {
    [
        r#"{"status":"resolved","externalURL":"https://a.example","alerts":[{"status":"resolved",
            "labels":{"alertname":"a"},"annotations":{"summary":"b"},"endsAt":"2026-01-02T03:04:05.6+01:00"}]}"#,
        r#"{"status":"firing","receiver":"a","truncatedAlerts":2,"commonLabels":{"severity":"warning"},
            "commonAnnotations":{"runbook_url":"https://a.example"},"alerts":[{"labels":{"alertname":"b","c":"d"},
            "startsAt":"2026-01-02T03:04:05Z","generatorURL":"https://a.example/e"},
            {"labels":{"severity":"info"},"annotations":{"description":"f"},"silenceURL":"https://a.example/g"}]}"#,
    ]
    .map(Into::into)
    .to_vec()
}

/// An input is the `X-GitHub-Event` header, which may be empty, and the body from the next line on.
fn github_events() -> Vec<Vec<u8>> {
    let common = r#""repository":{"full_name":"a/b","html_url":"https://a.example"},"sender":{"login":"c"}"#;
    [
        ("ping", r#""zen":"d","hook_id":1"#),
        ("push", r#""ref":"refs/tags/d","forced":true,"commits":[{"id":"e","message":"f\ng","author":{"name":"h"}}]"#),
        ("pull_request", r#""action":"closed","pull_request":{"number":1,"title":"d","merged":true}"#),
        ("", r#""action":"opened","issue":{"number":1,"title":"d","html_url":"https://a.example/1"}"#),
        ("issue_comment", r#""action":"created","issue":{"number":1,"title":"d"},"comment":{"body":"e\nf"}"#),
        ("release", r#""action":"published","release":{"tag_name":"d","prerelease":true}"#),
        ("workflow_run", r#""workflow_run":{"name":"d","run_number":1,"conclusion":"failure","head_branch":"e"}"#),
    ]
    .map(|(event, fields)| format!("{event}\n{{{common},{fields}}}").into())
    .to_vec()
}

/// The first byte selects the `Content-Type`.
fn body(input: &[u8]) -> Verdict {
    let content_type = match input {
        [b'-', ..] => "multipart/form-data; boundary=b",
        [b't', ..] => "application/x-www-form-urlencoded; charset=iso-8859-1",
        _ => "",
    };
    match to_utf8(input.to_vec(), content_type) {
        Ok(body) => check(&body, &Options { max_bytes: MAX_BYTES, ..Options::default() }),
        Err(error) => refused(input, &error),
    }
}

fn text(input: &[u8]) -> Verdict {
    check(input, &Options { max_bytes: MAX_BYTES, plain_text: true, ..Options::default() })
}

fn long_body(input: &[u8]) -> Verdict {
    check(input, &Options { mentions: true, ..Options::default() })
}

fn github_event(input: &[u8]) -> Verdict {
    let mut parts = input.splitn(2, |byte| *byte == b'\n');
    let github_event = parts.next().and_then(|event| str::from_utf8(event).ok()).filter(|event| !event.is_empty());
    check(parts.next().unwrap_or_default(), &Options { github_event, ..Options::default() })
}

/// The text is a valid message: not blank, within the limit, and free of control characters.
fn check(input: &[u8], options: &Options<'_>) -> Verdict {
    let message = match parse(input, options) {
        Ok(message) => message,
        Err(error) => return refused(input, &error),
    };
    let text = &message.text;
    require(!text.trim().is_empty() && text.len() <= options.max_bytes, || {
        format!("the text has {} bytes", text.len())
    })?;
    require(!text.contains(|c: char| c.is_control() && !"\n\t".contains(c)), || format!("a control is in {text:?}"))?;
    let has_mention = message.mentions_everyone || !message.mentioned.is_empty() || !message.references.is_empty();
    require(options.mentions || !has_mention, || "a mention is reported".to_owned())?;
    require(message.mentioned.len() <= MAX_MENTIONS, || format!("{} users are mentioned", message.mentioned.len()))?;
    Ok(Handled::Accepted)
}
