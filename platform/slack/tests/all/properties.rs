//! Over generated messages: every word and address appears exactly once, and code is unchanged.

use hansard_slack::history::{Markup, Parts};
use hansard_slack::{Options, convert};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use pulldown_cmark::{Event, Parser, Tag, TagEnd};
use serde_json::{Value, json};

use crate::history::import;

/// Stands for a word that occurs nowhere else in the message.
const WORD: &str = "WORD";

/// Gives each [`WORD`] a number, and returns the words.
fn numbered(template: &str) -> (String, Vec<String>) {
    let mut pieces = template.split(WORD);
    let (mut text, mut words) = (pieces.next().unwrap().to_owned(), Vec::new());
    for (number, piece) in pieces.enumerate() {
        words.push(format!("w{number}q"));
        text.extend([&words[number], piece]);
    }
    (text, words)
}

/// An address that is its own label is written twice, and shown once.
fn appears_once(word: &str, text: &str) -> bool {
    let is_own_label = text.split("](").any(|before| {
        before.rsplit_once("https://").is_some_and(|(_, label)| label.contains(word) && !label.contains(' '))
    });
    let count = text.matches(word).count();
    count == 1 || (count == 2 && is_own_label)
}

fn of_text(markup: Markup, text: &str, blocks: &[Value]) -> String {
    import(&Parts { markup, text, blocks, attachments: &[], sender: None, notes: &[] }).text
}

fn rich_text(parts: Value) -> Value {
    json!({ "type": "rich_text", "elements": parts })
}

fn element() -> impl Strategy<Value = Value> {
    let (url, plain) = ("https://a.example/WORD", json!({ "type": "plain_text", "text": WORD }));
    select(vec![
        json!({ "type": "mrkdwn", "text": "*WORD* <https://a.example/WORD|WORD>\n`WORD`" }),
        json!({ "type": "image", "alt_text": WORD, "image_url": url }),
        json!({ "type": "button", "text": plain, "url": url }),
        json!({ "type": "button", "text": plain, "url": "app://WORD" }),
        json!({ "type": "button", "text": plain, "value": "hidden" }),
        json!({ "type": "overflow", "options": [{ "text": plain, "url": url, "value": "hidden" }] }),
        json!({ "type": "static_select", "placeholder": plain, "options": [{ "text": plain, "value": "hidden" }] }),
        json!({ "type": "future_element", "caption": WORD, "target": { "href": url } }),
    ])
}

fn rich_text_block() -> impl Strategy<Value = Value> {
    let url = "https://a.example/WORD";
    let inline = select(vec![
        json!({ "type": "text", "text": "WORD\nWORD " }),
        json!({ "type": "text", "text": WORD, "style": { "bold": true } }),
        json!({ "type": "text", "text": WORD, "style": { "code": true } }),
        json!({ "type": "link", "text": WORD, "url": url }),
        json!({ "type": "link", "text": WORD, "url": url, "style": { "code": true } }),
        json!({ "type": "date", "timestamp": 1, "fallback": WORD, "url": url }),
        json!({ "type": "message_mention", "text": WORD, "url": url, "channel_id": "hidden" }),
        json!({ "type": "future_inline", "label": WORD, "elements": [{ "type": "text", "text": WORD }] }),
    ]);
    let kinds = select(vec!["rich_text_section", "rich_text_quote", "rich_text_preformatted", "future_part"]);
    let part = (kinds, vec(inline, 1..4)).prop_map(|(kind, elements)| json!({ "type": kind, "elements": elements }));
    (vec(part, 1..3), any::<bool>()).prop_map(|(parts, is_list)| match is_list {
        true => rich_text(json!([{ "type": "rich_text_list", "elements": parts }])),
        false => rich_text(parts.into()),
    })
}

fn block() -> impl Strategy<Value = Value> {
    let (url, plain) = ("https://a.example/WORD", json!({ "type": "plain_text", "text": WORD }));
    let cell = prop_oneof![
        Just(json!({ "type": "raw_text", "text": "WORD | WORD\nWORD" })),
        Just(Value::Null),
        rich_text_block()
    ];
    let leaf = prop_oneof![
        select(vec![
            json!({ "type": "header", "text": plain }),
            json!({ "type": "markdown", "text": "# WORD\n[WORD](https://a.example/WORD \"WORD\")" }),
            json!({ "type": "image", "title": plain, "alt_text": WORD, "image_url": url }),
            json!({ "type": "video", "title": plain, "description": plain, "alt_text": WORD, "author_name": WORD,
                "title_url": url, "video_url": url, "thumbnail_url": url, "block_id": "hidden" }),
        ]),
        element().prop_map(
            |each| json!({ "type": "section", "text": WORD, "fields": [WORD], "accessory": each, "future": WORD })
        ),
        (select(vec!["context", "actions", "input"]), vec(element(), 1..3))
            .prop_map(|(kind, elements)| json!({ "type": kind, "elements": elements })),
        vec(vec(cell, 0..3), 1..3).prop_map(|rows| json!({ "type": "table", "rows": rows })),
        rich_text_block(),
    ];
    leaf.prop_recursive(2, 6, 2, |inner| {
        vec(inner, 1..3).prop_map(|blocks| json!({ "type": "future_block", "title": WORD, "children": blocks }))
    })
}

fn attachment() -> impl Strategy<Value = Value> {
    let url = "https://a.example/WORD";
    vec(block(), 0..2).prop_map(move |blocks| {
        json!({ "title": WORD, "title_link": url, "text": WORD, "blocks": blocks, "thumb_url": url,
            "files": [{ "name": WORD, "permalink": url }],
            "actions": [{ "name": WORD, "options": [{ "text": WORD }], "integration": { "url": "https://hidden" } }] })
    })
}

/// Lines of code that look like markup.
fn code_lines() -> impl Strategy<Value = Vec<String>> {
    let pieces = vec![
        "*a*",
        "**b**",
        "_c_",
        "~d~",
        ":x:",
        "<b>",
        "&lt;",
        "&",
        ">>> ",
        "> ",
        "# ",
        "- ",
        "| ",
        "\\",
        "\\\\",
        "\t",
        "  ",
        "`",
        "@here",
        "<@U1>",
        "[e](https://a.example)",
        "https://a.example/_f_",
    ];
    vec(vec(select(pieces), 0..5).prop_map(|pieces| format!("x{}", pieces.join("x"))), 1..4)
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Returns the code blocks of a text, as another parser reads them.
fn code_blocks(text: &str) -> Vec<String> {
    let (mut blocks, mut open) = (Vec::new(), None);
    for event in Parser::new(text) {
        match event {
            Event::Start(Tag::CodeBlock(_)) => open = Some(String::new()),
            Event::Text(code) => open.iter_mut().for_each(|block| block.push_str(&code)),
            Event::End(TagEnd::CodeBlock) => blocks.extend(open.take()),
            _ => {}
        }
    }
    blocks
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_text_and_address_of_blocks_appears_once(
        blocks in vec(block(), 0..3),
        attachments in vec(attachment(), 0..2),
    ) {
        let template = json!({ "text": WORD, "blocks": blocks, "attachments": attachments });
        let (body, words) = numbered(&template.to_string());
        let body: Value = serde_json::from_str(&body).unwrap();
        let [blocks, attachments] = ["blocks", "attachments"].map(|name| body[name].as_array().unwrap());
        let text = body["text"].as_str().unwrap();
        let imported = import(&Parts { markup: Markup::Mrkdwn, text, blocks, attachments, sender: None, notes: &[] });
        for result in [imported.text, convert(&body, &Options::default()).unwrap().text] {
            prop_assert!(!result.contains("hidden"), "{result}");
            for word in &words {
                prop_assert!(appears_once(word, &result), "{word} in {result}");
            }
        }
    }

    #[test]
    fn every_word_of_markup_appears_once(pieces in vec(select(vec![
        WORD, WORD, WORD, " ", "\n", "\n", "\n\n", "    ", "> ", "- ", "1. ", "# ", "*", "**", "_", "~~", "`",
        "```", "~~~",
        "[", "]", "](", ")", "]: ", "![", " \"", "\"", "<", ">", "<!--", "|", "\n|--|--|\n", "\\", "https://a.example/",
        "[WORD]: WORD\n", "[WORD](WORD \"WORD\")", "---", "===",
    ]), 1..16)) {
        let (text, words) = numbered(&pieces.concat());
        for markup in [Markup::Markdown, Markup::Mrkdwn] {
            let result = of_text(markup, &text, &[]);
            for word in &words {
                prop_assert!(appears_once(word, &result), "{markup:?}: {word} of {text:?} in {result:?}");
            }
        }
    }

    #[test]
    fn markdown_code_is_unchanged(
        lines in code_lines(),
        (fence, indent) in select(vec![("```", ""), ("~~~", ""), ("", "    ")]),
        (first, next) in select(vec![("", ""), ("> ", "> "), ("- ", "  "), ("> 1. ", ">    ")]),
    ) {
        let code: String = lines.iter().map(|line| format!("{next}{indent}{line}\n")).collect();
        let text = format!("{first}Run:\n{next}{fence}\n{code}{next}{fence}\n\nDone");
        let result = of_text(Markup::Markdown, &text, &[]);
        prop_assert_eq!(code_blocks(&result), [lines.join("\n") + "\n"], "{}", result);
    }

    #[test]
    fn slack_code_is_unchanged_and_appears_once(lines in code_lines(), is_quoted: bool, has_blocks: bool) {
        let (code, mark) = (lines.join("\n"), if is_quoted { "&gt; " } else { "" });
        let source = escaped(&code).replace('\n', &format!("\n{mark}"));
        let text = format!("Run:\n{mark}```{source} <http://db.example|db.example>```");
        let link = json!({ "type": "link", "url": "http://db.example", "text": "db.example" });
        let blocks = has_blocks.then(|| rich_text(json!([
            { "type": "rich_text_section", "elements": [{ "type": "text", "text": "Run:\n" }] },
            { "type": "rich_text_preformatted", "border": u8::from(is_quoted),
                "elements": [{ "type": "text", "text": format!("{code} ") }, link] },
        ])));
        let result = of_text(Markup::Mrkdwn, &text, blocks.as_slice());
        prop_assert_eq!(code_blocks(&result), [code + " db.example\n"], "{}", result);
        prop_assert_eq!(result.matches("Run").count(), 1);
    }
}
