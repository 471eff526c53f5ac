use hansard_slack::Names;
use hansard_slack::history::{self, Converted, Markup, Note, Parts};
use serde_json::json;

struct Directory;

impl Names for Directory {
    fn user(&self, id: &str) -> Option<String> {
        (id == "U1").then(|| "Mia Roth".to_owned())
    }

    fn channel(&self, _id: &str) -> Option<String> {
        None
    }
}

pub(crate) fn import(parts: &Parts<'_>) -> Converted {
    history::convert(parts, &Directory, 1 << 16)
}

fn convert(markup: Markup, text: &str, notes: &[Note]) -> String {
    import(&Parts { markup, text, blocks: &[], attachments: &[], sender: None, notes }).text
}

#[test]
fn markdown_keeps_what_commonmark_would_hide() {
    for text in [
        "2*3*4 in __init__.py",
        "<div>\n**a** <firing>\n</div>",
        "https://a.example/_a_/?q=(*b*)&c=:x:",
        r"\\server\share",
        "[error]: timeout",
        "42.",
        ">>> import os",
        "> a\n>\n> b",
        "- a\n  - [x] b\n- c\n\n24. December",
        "| a | b |\n|---|--:|\n| `c` | d |",
    ] {
        assert_eq!(convert(Markup::Markdown, text, &[]), text);
    }
    let table = convert(Markup::Markdown, "|a|\n|-|\n|b|c|", &[]);
    assert_eq!(table, "| a |  |\n|---|---|\n| b | c |");
}

#[test]
fn code_in_slacks_text_is_what_was_typed() {
    for (text, expected) in [
        ("`ssh <mailto:a@b.example|a@b.example> &lt;in`", "`ssh a@b.example <in`"),
        ("`<https://a.example/?b&amp;c> <@U1>`", "`https://a.example/?b&c @Mia Roth`"),
        ("`<https://a.example|run>`", "`run`\nhttps://a.example"),
        ("```go\nbuild ```", "```\ngo\nbuild \n```"),
        ("a=`b`/`c`s", "a=\u{200b}`b`/\u{200b}`c`\u{200b}s"),
    ] {
        assert_eq!(convert(Markup::Mrkdwn, text, &[]), expected);
    }
}

#[test]
fn rich_text_replaces_the_text_but_takes_its_labels() {
    let elements = json!([
        { "type": "text", "text": ">>> import os\nThanks" }, { "type": "emoji", "name": "tada" },
        { "type": "text", "text": " " }, { "type": "usergroup", "usergroup_id": "S1" },
    ]);
    let item = json!({ "type": "rich_text_section", "elements": [{ "type": "text", "text": "one" }] });
    let list = json!({ "type": "rich_text_list", "style": "ordered", "indent": 1, "elements": [item] });
    let blocks = [json!({ "type": "rich_text", "elements": [{ "elements": elements }, list] })];
    let text = "&gt;&gt;&gt; import os\nThanks:tada: <!subteam^S1|@dba>\n    a. one";
    let parts = Parts { markup: Markup::Mrkdwn, text, blocks: &blocks, attachments: &[], sender: None, notes: &[] };
    assert_eq!(import(&parts).text, "\\>>> import os\nThanks🎉 @dba\n   1. one");
}

#[test]
fn syntax_is_not_guessed() {
    assert_eq!(convert(Markup::Mrkdwn, "*one* and **two**", &[]), "**one** and **two**");
    assert_eq!(convert(Markup::Markdown, "*one*", &[]), "_one_");
}

#[test]
fn references_without_a_label_or_a_web_address_become_text() {
    let text = "<@U1> <!subteam^S1> <tel:+15550100|555 0100> <slack://open>";
    assert_eq!(convert(Markup::Mrkdwn, text, &[]), "@Mia Roth @S1 555 0100 (tel:+15550100) slack://open");
}

#[test]
fn prose_is_the_same_with_and_without_parsing() {
    let note = [Note { text: "note".to_owned(), url: None }];
    for text in ["Yes.", "A - b (c), \"d\"; e/f 5%? It's 1. ok!  ", "Grüße 你好", "www.example.com", "a --- b"] {
        for markup in [Markup::Mrkdwn, Markup::Markdown] {
            assert_eq!(convert(markup, text, &[]) + "\n\n_note_", convert(markup, text, &note));
        }
    }
}

#[test]
fn plain_text_keeps_the_address_of_a_link() {
    let text = "Ask <@U1> &amp; see <https://a.example|this>,\n<https://b.example> or <mailto:c@d.example|c@d.example>";
    let expected = "Ask @Mia Roth & see this (https://a.example), https://b.example or c@d.example";
    assert_eq!(history::plain(text, &Directory), expected);
}

#[test]
fn skin_tone_follows_the_only_person_in_an_emoji() {
    for (short_code, expected) in [
        ("+1::skin-tone-2", Some("👍🏻")),
        ("wave_medium_dark_skin_tone", Some("👋🏾")),
        ("man_shrugging_light_skin_tone", Some("🤷🏻\u{200d}♂\u{fe0f}")),
        ("fire::skin-tone-3", Some("🔥")),
        ("thinking", Some("🤔")),
        ("our-logo", None),
    ] {
        assert_eq!(history::emoji(short_code).as_deref(), expected, "for {short_code}");
    }
    assert_eq!(convert(Markup::Mrkdwn, "ok :+1::skin-tone-6: :fire:", &[]), "ok 👍🏿 🔥");
}
