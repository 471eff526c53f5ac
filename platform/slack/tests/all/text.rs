use hansard_slack::{MAX_MENTIONS, Names, Options, convert};
use serde_json::json;

use crate::{assert_texts, render};

#[test]
fn mrkdwn_styles_become_markdown() {
    assert_texts(&[
        ("*up* _slow_ ~down~ `df -h`", "**up** _slow_ ~~down~~ `df -h`"),
        ("*very _slow_*", "**very** **_slow_**"),
        ("_*both*_", "**_both_**"),
        ("*see <https://example.com|this>*", "**see** [**this**](https://example.com)"),
        ("&gt; quoted\nplain", "> quoted\nplain"),
        (">>>one\ntwo", "> one\n> two"),
        ("- one\n- *two*", "- one\n- **two**"),
        (":warning:*hot*", "⚠\u{fe0f}**hot**"),
    ]);
}

#[test]
fn ordinary_text_is_unchanged() {
    let texts = [
        "load_avg_5 in *.log",
        "2*3*4 and __init__.py",
        "*/5 * * * * ~/bin/run",
        "<firing> <b> a < b > c & d &quot;",
        "at 10:100:30 on aa:ab:cd:ef, :no_such_emoji:",
        "https://example.com/_a_/?q=(*b*)&c=:x:",
        r"\\server\share\_new",
    ];
    assert_texts(&texts.map(|text| (text, text)));
}

#[test]
fn code_keeps_its_content() {
    assert_texts(&[
        ("`*a* &lt;b&gt; :x:`", "`*a* <b> :x:`"),
        ("log: ```*a*\n  <!here>``` done", "log:\n```\n*a*\n  <!here>\n```\ndone"),
        ("```error\nat main```", "```\nerror\nat main\n```"),
        ("```json\n{}\n```", "```json\n{}\n```"),
        ("```\nnever closed", "```\nnever closed\n```"),
        ("~~~\nrm *old* &amp; :x:\n~~~", "```\nrm *old* &amp; :x:\n```"),
        ("Run:\n\n    rm *old* :x:", "Run:\n\n```\nrm *old* :x:\n```"),
        ("> ```a\n> b```", "> ```\n> a\n> b\n> ```"),
        ("**log**\n```a\nb```\nend", "**log**\n```\na\nb\n```\nend"),
        ("``a ` b``", "`` a ` b ``"),
        ("`a `` b`", "``` a `` b ```"),
    ]);
}

#[test]
fn links_are_converted_in_both_spellings() {
    assert_texts(&[
        ("<https://example.com/?a=1&amp;b=2|one>", "[one](https://example.com/?a=1&b=2)"),
        ("<https://example.com/a | two >", "[two](https://example.com/a)"),
        ("<https://example.com/a> next", "https://example.com/a next"),
        ("<https://example.com/a (b)|[P1] c>", "[[P1] c](https://example.com/a%20%28b%29)"),
        ("<https://example.com|a](b>", "[a)(b](https://example.com)"),
        ("<mailto:ops@example.com|ops>", "[ops](mailto:ops@example.com)"),
        ("Down!<https://example.com|x>", "Down\\![x](https://example.com)"),
        ("*a* <https://a.example|b> [c](https://c.example)", "**a** [b](https://a.example) [c](https://c.example)"),
    ]);
}

#[test]
fn other_schemes_are_not_linked() {
    assert_texts(&[("<javascript:run()|x>", "<javascript:run()|x>"), ("[x](file:///a)", "[x](file:///a)")]);
    let attachment = json!({ "title": "a", "title_link": "data:,b", "actions": [{ "text": "c", "url": "ftp://d" }] });
    assert_eq!(render(json!({ "attachments": [attachment] })), "**a (data:…)**\nc (ftp://d)");
}

#[test]
fn markdown_is_recognised_by_its_own_markup() {
    assert_texts(&[
        ("Copy\r\n**finished** in *two* steps", "Copy\n**finished** in _two_ steps"),
        ("**finished** in *two* steps &amp; more", "**finished** in **two** steps & more"),
        ("#### Results\n---\n~~old~~ ~5~ \\*a\\*", "**Results**\n---\n~~old~~ \\~5~ \\*a*"),
        ("`**` *bold*", "`**` **bold**"),
        ("| a | b |\n|:--|--:|\n| *1* | x\\|y |\n\nend", "| a | b |\n|:--|--:|\n| _1_ | x\\|y |\n\nend"),
    ]);
}

#[test]
fn literal_markup_is_disabled() {
    let cases = [
        ("*a* _b_ ~~c~~ `d` ~e~", r"\*a* \_b_ \~~c~~ \`d` \~e~"),
        ("*** ALERT ***", r"\*** ALERT ***"),
        ("*a\nb*", "\\*a\nb*"),
        ("[a](https://example.com)", r"[a]\(https://example.com)"),
        ("[http://a.example](https://b.example)", r"[http://a.example]\(https://b.example)"),
        ("# Title\n> a\n- b\n1. c\n---\n```", "\\# Title\n\\> a\n\\- b\n1\\. c\n\\---\n\\```"),
        (r"\*a \# 1\. b", r"\\*a \\# 1\\. b"),
        (r"C:\_old\*.txt ¯\_(ツ)_/¯ **\*.js", r"C:\_old\*.txt ¯\_(ツ)_/¯ **\*.js"),
        ("a\tb\nc\td", "a    b\nc    d"),
    ];
    for (source, expected) in cases {
        assert_eq!(render(json!({ "text": source, "mrkdwn": false })), expected);
    }
}

#[test]
fn style_that_cannot_be_marked_keeps_its_text() {
    let bold = |text: &str| json!({ "type": "text", "text": text, "style": { "bold": true } });
    let code = |text: &str| json!({ "type": "text", "text": text, "style": { "code": true } });
    let plain = |text: &str| json!({ "type": "text", "text": text });
    for (elements, expected) in [
        (json!([plain("4111"), bold("1111"), plain("1111")]), "411111111111"),
        (json!([bold("a"), code("b"), plain("c")]), "**a**`b`\u{200b}c"),
        (json!([bold("a:"), code("b"), plain(".")]), "**a:**`b`."),
        (json!([plain("这是"), bold("重要"), plain("的")]), "这是**重要**的"),
        (json!([bold("a** b")]), "a** b"),
        (json!([bold("2 * 3")]), "**2 * 3**"),
        (json!([bold(r"C:\")]), r"C:\"),
    ] {
        assert_eq!(
            render(json!({ "blocks": [{ "type": "rich_text", "elements": [{ "elements": elements }] }] })),
            expected
        );
    }
}

#[test]
fn terminal_colours_and_controls_are_removed() {
    assert_texts(&[("\u{1b}[1;31mFAIL\u{1b}[0m\0 \u{202e}txt\u{91}", "FAIL txt")]);
}

#[test]
fn short_codes_become_emoji() {
    assert_texts(&[(":fire::rotating_light: :red_circle: :tada:", "🔥🚨 🔴 🎉"), (":wave::skin-tone-4:", "👋🏽")]);
}

#[test]
fn mentions_are_reported_only_if_allowed() {
    let body = json!({ "text": "<!here|here> <@U1> <@U2|bo> <@U1> `<@U3>` <#C1|ops> <!subteam^S1|@dba>" });
    let denied = convert(&body, &Options::default()).unwrap();
    assert_eq!(denied.text, "@here @U1 @bo @U1 `<@U3>` #ops @dba");
    assert!(!denied.mentions_everyone && denied.mentioned.is_empty());
    let options = Options { mentions: true, ..Options::default() };
    let allowed = convert(&body, &options).unwrap();
    assert!(allowed.mentions_everyone);
    assert_eq!(allowed.mentioned, ["U1", "U2"]);

    let many: String = (0..200).map(|number| format!("<@U{number}> ")).collect();
    assert_eq!(convert(&json!({ "text": many }), &options).unwrap().mentioned.len(), MAX_MENTIONS);
}

#[test]
fn bare_word_mentions_everyone_unless_link_names_is_off() {
    let options = Options { mentions: true, ..Options::default() };
    let mentions = |body| convert(&body, &options).unwrap().mentions_everyone;
    assert!(mentions(json!({ "text": "@channel: disk full" })));
    assert!(mentions(json!({ "text": "look, @here.", "link_names": "1" })));
    assert!(!mentions(json!({ "text": "@channel", "link_names": 0 })));
    assert!(!mentions(json!({ "text": "ops@here.example @allison @here/maps `@all`" })));
}

#[test]
fn verbatim_text_has_only_explicit_mentions() {
    let options = Options { mentions: true, ..Options::default() };
    for (text, is_verbatim, expected) in
        [("@here @bo", true, false), ("@here @bo", false, true), ("<!here> <@U1>", true, true)]
    {
        let object = json!({ "type": "mrkdwn", "text": format!("*To*\n{text}"), "verbatim": is_verbatim });
        let section = json!({ "type": "section", "text": object, "fields": [object] });
        let blocks = json!([section, { "type": "context", "elements": [object] }]);
        let message = convert(&json!({ "text": text, "blocks": blocks }), &options).unwrap();
        assert_eq!((message.mentions_everyone, !message.references.is_empty()), (expected, expected), "for {text}");
    }
}

#[test]
fn names_and_groups_are_reported_for_lookup() {
    let text = "@bo.lind, <@U1|ann> <!subteam^S1|@dba> <!subteam^S2> `@code` a@b.example @types/node @all-hands.";
    let message = convert(&json!({ "text": text }), &Options { mentions: true, ..Options::default() }).unwrap();
    let found: Vec<_> = message.references.iter().map(|each| (&*each.id, &*each.name, each.is_group)).collect();
    let expected =
        [("", "bo.lind", false), ("U1", "ann", false), ("S1", "dba", true), ("S2", "", true), ("", "all-hands", false)];
    assert_eq!(found, expected);
    assert_eq!(convert(&json!({ "text": text }), &Options::default()).unwrap().references, []);
}

#[test]
fn caller_resolves_names() {
    struct Directory;
    impl Names for Directory {
        fn user(&self, id: &str) -> Option<String> {
            (id == "U1").then(|| "Ann Lee".to_owned())
        }
        fn channel(&self, _: &str) -> Option<String> {
            Some("general".to_owned())
        }
    }
    let options = Options { names: Some(&Directory), ..Options::default() };
    let message = convert(&json!({ "text": "<@U1|old> <@U2> in <#C1>" }), &options).unwrap();
    assert_eq!(message.text, "@Ann Lee @U2 in #general");
}
