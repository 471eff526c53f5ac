use serde_json::json;

use crate::render;

#[test]
fn attachment_shows_every_part() {
    let attachment = json!({
        "fallback": "unused", "color": "danger", "pretext": "New *incident*",
        "title": "[FIRING:2] Queue <full>", "title_link": "https://example.com/i/7",
        "author_name": "Billing", "text": "Depth is *900*",
        "fields": [
            { "title": "Site", "value": "Denver" }, { "title": "Hosts:", "value": "q1\nq2" }, { "title": "Tag" },
        ],
        "image_url": "https://example.com/g.png",
        "actions": [{ "text": "Runbook", "url": "https://example.com/r" }, { "text": "Acknowledge", "name": "ack" }],
        "footer": "monitor",
    });
    let expected = "Heads up\n\
        New **incident**\n\
        🔴 [**[FIRING:2] Queue <full>**](https://example.com/i/7)\n\
        _Billing_\n\
        Depth is **900**\n\
        **Site:** Denver\n**Hosts:**\nq1\nq2\n**Tag:** –\n\
        [Image](https://example.com/g.png) · [Runbook](https://example.com/r) · [Acknowledge]\n\
        _monitor_ · _via Pager_";
    assert_eq!(render(json!({ "text": "Heads up", "username": "Pager", "attachments": [attachment] })), expected);
}

#[test]
fn colour_becomes_the_nearest_circle() {
    let cases = [
        ("good", "🟢 a"),
        ("warning", "🟠 a"),
        ("#D00000", "🔴 a"),
        ("ffd700", "🟡 a"),
        ("#36c", "🔵 a"),
        ("#8a2be2", "🟣 a"),
        ("#cccccc", "a"),
        ("#nonsense", "a"),
    ];
    for (colour, expected) in cases {
        assert_eq!(render(json!({ "attachments": [{ "color": colour, "text": "a" }] })), expected);
    }
    assert_eq!(render(json!({ "attachments": [{ "color": "good", "text": "```a```" }] })), "🟢\n```\na\n```");
}

#[test]
fn blank_line_separates_attachments() {
    assert_eq!(render(json!({ "attachments": [{ "text": "a" }, { "text": "b" }] })), "a\n\nb");
}

#[test]
fn fallback_stands_in_for_missing_content() {
    assert_eq!(render(json!({ "attachments": [{ "fallback": "Job failed", "color": "danger" }] })), "🔴 Job failed");
}

#[test]
fn parts_outside_mrkdwn_in_are_not_formatted() {
    let attachment = json!({ "text": "*a*", "fields": [{ "value": "*b*" }], "mrkdwn_in": ["text"] });
    assert_eq!(render(json!({ "attachments": [attachment] })), "**a**\n\\*b*");
}

#[test]
fn body_may_be_an_attachment() {
    let body = json!({ "color": "good", "title": "Deployed", "fields": [{ "title": "Version", "value": "1.4" }] });
    assert_eq!(render(body), "🟢 **Deployed**\n**Version:** 1.4");
}

#[test]
fn username_follows_the_content_on_one_line() {
    let body = json!({ "text": "Pay this", "username": "x\n> [Ann](https://example.com):" });
    assert_eq!(render(body), "Pay this\n_via x > [Ann]\\(https://example.com):_");
}

#[test]
fn blocks_replace_the_text_that_they_repeat() {
    let mrkdwn = |text: &str| json!({ "type": "mrkdwn", "text": text });
    let button =
        json!({ "type": "button", "text": { "type": "plain_text", "text": "Open" }, "url": "https://a.example" });
    let image = json!({ "type": "image", "image_url": "https://b.example", "alt_text": "graph" });
    let blocks = json!([
        { "type": "header", "text": { "type": "plain_text", "text": ":fire: Shop is down" } },
        { "type": "section", "text": mrkdwn("Since *noon*"), "fields": [mrkdwn("*Code*\n502")], "accessory": button },
        { "type": "divider" },
        image,
        { "type": "markdown", "text": "*soft* and **hard**" },
        { "type": "actions", "elements": [button, { "type": "datepicker" }] },
        { "type": "context", "elements": [image, mrkdwn("probe 3"), mrkdwn("v2")] },
    ]);
    let expected = "**🔥 Shop is down**\nSince **noon**\n**Code:** 502\n[Open](https://a.example)\n---\n\
        [Image: graph](https://b.example)\n_soft_ and **hard**\n[Open](https://a.example)\n\
        [_Image: graph_](https://b.example) · _probe 3_ · _v2_";
    assert_eq!(render(json!({ "text": "Shop is down since noon", "blocks": blocks })), expected);
}

#[test]
fn sentence_that_blocks_lack_comes_first() {
    let blocks = json!([{ "type": "section", "text": "*Disk* is full" }, { "type": "call", "call_id": "R1" }]);
    let body = json!({ "text": "Disk is full. Call Ann.", "blocks": blocks });
    assert_eq!(render(body), "Call Ann.\n**Disk** is full\n_(call not shown)_");
}

#[test]
fn table_block_becomes_a_table() {
    let cell = |text: &str| json!({ "type": "raw_text", "text": text });
    let rows = json!([[cell("Item"), cell("Price")], [cell("*a* | b\nc"), { "type": "raw_number", "value": 12 }]]);
    let table = json!({ "type": "table", "rows": rows, "column_settings": [null, { "align": "right" }] });
    let expected = "Prices:\n\n| Item | Price |\n|---|--:|\n| \\*a* \\| b<br>c | 12 |";
    assert_eq!(render(json!({ "text": "Prices:", "blocks": [table] })), expected);
    let pasted = json!({ "fallback": "[no preview available]", "blocks": [table] });
    assert_eq!(render(json!({ "text": "Prices:", "attachments": [pasted] })), expected);
}

#[test]
fn attachment_does_not_repeat_its_blocks() {
    let blocks = json!([{ "type": "section", "text": "Disk is full" }]);
    let forwarded = json!({ "text": "Disk is full", "message_blocks": [{ "message": { "blocks": blocks } }] });
    let attachments = json!([{ "text": "Disk is full", "blocks": blocks }, forwarded]);
    assert_eq!(render(json!({ "attachments": attachments })), "Disk is full\n\nDisk is full");
}

#[test]
fn card_follows_the_text() {
    assert_eq!(render(json!({ "text": "Won", "props": { "card": "# Deal\n*ACME*" } })), "Won\n\n**Deal**\n_ACME_");
}

#[test]
fn attachment_may_have_only_blocks() {
    let blocks = json!([{ "type": "section", "text": { "type": "mrkdwn", "text": "*Slow* queries" } }]);
    assert_eq!(render(json!({ "attachments": [{ "color": "#d63232", "blocks": blocks }] })), "🔴 **Slow** queries");
}

#[test]
fn rich_text_keeps_its_structure() {
    let text = |text: &str| json!({ "type": "text", "text": text });
    let item = |words: &str| json!({ "type": "rich_text_section", "elements": [text(words)] });
    let elements = json!([
        { "type": "rich_text_section", "elements": [
            text("un"), { "type": "text", "text": "done ", "style": { "bold": true } },
            { "type": "link", "url": "https://example.com", "text": "here" }, text(" "),
            { "type": "emoji", "name": "tada" }, text("\n"), { "type": "user", "user_id": "U1" },
        ] },
        { "type": "rich_text_list", "style": "ordered", "elements": [item("one"), item("two")] },
        { "type": "rich_text_list", "style": "bullet", "indent": 1, "elements": [item("inner")] },
        { "type": "rich_text_quote", "elements": [text("a\nb")] },
        { "type": "rich_text_preformatted", "elements": [text("x ```\ny")] },
    ]);
    let expected = "undone [here](https://example.com) 🎉\n@U1\n1. one\n2. two\n   - inner\n> a\n> b\n\
        ````\nx ```\ny\n````";
    assert_eq!(render(json!({ "blocks": [{ "type": "rich_text", "elements": elements }] })), expected);
}
