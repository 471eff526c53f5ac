use std::ops::ControlFlow;

use hansard_import::Omitted;
use serde_json::{Value, json};

use crate::{Fixture, message, plain, ts};

const NEXT_DAY: &str = "launch/2023-11-15.json";

fn text_of(record: Value) -> String {
    Fixture::slack(json!([record])).read().texts().concat()
}

#[test]
fn ids_never_change_between_releases() {
    let fields = json!({ "pinned_to": ["C1"], "reactions": [{ "name": "fire", "users": ["U2"] }] });
    let contents = Fixture::slack(json!([message(0, "Hello", fields)])).read();
    let message = &contents.messages[0][0];
    assert_eq!((message.time_us, message.source_id.as_str()), (1_700_000_000_000_100, "1700000000.000100"));
    assert_eq!(u128::from_be_bytes(message.id), 0x0006_0a24_181e_4064_1000_0000_0000_0000);
    assert_eq!(
        message.pin.as_ref().map(|pin| u128::from_be_bytes(pin.id)),
        Some(0x0006_0a24_181e_4064_1200_0000_0000_0000)
    );
    assert_eq!(u128::from_be_bytes(message.reactions[0].id), 0x0006_0a24_181e_4064_1178_7dd5_8411_771c);
}

#[test]
fn messages_are_sorted_across_files_and_copies_are_dropped() {
    let contents = Fixture::slack(json!([plain(3, "c"), plain(1, "a")]))
        .json(NEXT_DAY, json!([plain(2, "b"), plain(3, "c"), message(3, "d", json!({ "ts": "1700000003.000101" }))]))
        .read();
    assert_eq!((contents.texts(), contents.counts()), (vec!["a", "b", "c", "d"], vec![("duplicate_messages", 1)]));
}

#[test]
fn reading_can_stop_and_be_repeated() {
    let mut contents = Fixture::slack(json!([plain(1, "a"), plain(2, "b")])).read();
    let mut messages = Vec::new();
    let mut first_only = |message| {
        messages.push(message);
        ControlFlow::Break(())
    };
    contents.export.read(0, &mut Omitted::default(), &mut first_only).unwrap();
    assert_eq!(messages, contents.messages[0][..1]);
}

#[test]
fn replies_name_their_root_even_if_it_is_absent() {
    let reply = |seconds, root: &str| message(seconds, "a", json!({ "thread_ts": root }));
    let broadcast = message(90_000, "b", json!({ "thread_ts": ts(5), "subtype": "thread_broadcast" }));
    let contents = Fixture::slack(json!([reply(5, &ts(5)), reply(6, &ts(1)), reply(7, "0000000000.000000")]))
        .json(NEXT_DAY, json!([broadcast]))
        .read();
    let absent = Fixture::slack(json!([plain(1, "a")])).read().messages[0][0].id;
    let threads: Vec<_> = contents.messages[0].iter().map(|message| (message.thread, message.also_in_room)).collect();
    assert_eq!(
        threads,
        [(None, false), (Some(absent), false), (None, false), (Some(contents.messages[0][0].id), true)]
    );
}

#[test]
fn mrkdwn_and_references_become_markdown_and_names() {
    let text =
        "*Go* &lt;now&gt; &amp; ask <@U2>, <@U9> or <!subteam^S1|@legal> in <#C1>: <https://a.example?a&amp;b|c>";
    let literal = json!([{ "type": "rich_text", "elements": [{ "elements": [{ "type": "text", "text": "*Go*" }] }] }]);
    assert_eq!(
        text_of(plain(0, text)),
        "**Go** <now> & ask @Tom Lind, @U9 or @legal in #launch: [c](https://a.example?a&b)"
    );
    assert_eq!(text_of(message(0, "*Go*", json!({ "blocks": literal }))), r"\*Go*");
    assert_eq!(text_of(message(0, "waves", json!({ "subtype": "me_message" }))), "_waves_");
}

#[test]
fn unknown_block_keeps_its_text_and_is_counted() {
    let contents =
        Fixture::slack(json!([message(0, "", json!({ "blocks": [{ "type": "poll", "question": "Lunch?" }] }))])).read();
    assert_eq!((contents.texts(), contents.counts()), (vec!["Lunch?"], vec![("unknown_formatting", 1)]));
}

#[test]
fn bots_get_their_text_from_blocks_or_attachments() {
    let blocks = json!([{ "type": "section", "text": { "type": "mrkdwn", "text": "*Disk* is full" } }]);
    let contents = Fixture::slack(json!([
        { "ts": ts(1), "bot_id": "B3", "text": "Disk full", "blocks": blocks },
        { "ts": ts(2), "bot_id": "B7", "username": "Deploys", "attachments": [{ "fallback": "Done" }] },
        { "ts": ts(3), "bot_id": "B7", "username": "Mia Roth", "text": "Trust me" },
        { "ts": ts(4), "username": "cron", "text": "Tick" },
        { "ts": ts(5), "text": "Who?" },
    ]))
    .read();
    assert_eq!(contents.texts(), ["**Disk** is full", "Done", "Trust me\n_via Mia Roth_", "Tick", "Who?"]);
    let authors: Vec<_> = contents.messages[0].iter().map(|message| message.author.as_str()).collect();
    assert_eq!(authors, ["U3", "B7", "B7", "bot:cron", "unknown"]);
    let bots: Vec<_> = contents.export.users().into_iter().filter(|user| user.is_bot).map(|user| user.name).collect();
    assert_eq!(bots, ["Deploys", "pager", "cron"]);
}

#[test]
fn unlisted_author_is_named_by_the_profile_but_gets_no_address() {
    let profile = json!({ "user": "U9", "user_profile": { "real_name": "Eva Partner", "email": "mia@example.com" } });
    let contents = Fixture::slack(json!([plain(1, "Hi <@U9>"), message(2, "Hi", profile)])).read();
    assert_eq!(contents.texts(), ["Hi @Eva Partner", "Hi"]);
    let user = contents.export.users().pop().unwrap();
    assert_eq!((user.id.as_str(), user.name.as_str(), user.email), ("U9", "Eva Partner", None));
}

#[test]
fn notices_are_counted_and_unknown_subtypes_keep_their_text() {
    let subtypes =
        ["channel_join", "group_leave", "channel_topic", "pinned_item", "huddle_thread", "tombstone", "poll"];
    let mut records: Vec<_> =
        (0..).zip(subtypes).map(|(at, kind)| message(at, kind, json!({ "subtype": kind }))).collect();
    records.extend([plain(10, " "), json!({ "type": "typing" })]);
    records.push(json!({ "ts": ts(11), "subtype": "file_comment", "comment": { "user": "U2", "comment": "Nice" } }));
    let contents = Fixture::slack(records.into()).read();
    assert_eq!((contents.texts(), contents.messages[0][1].author.as_str()), (vec!["poll", "Nice"], "U2"));
    let once = ["calls", "deleted_messages", "empty_messages", "unknown_formatting", "unknown_records"];
    assert_eq!(
        (once.map(|reason| contents.omitted.count(reason)), contents.omitted.count("system_messages")),
        ([1; 5], 4)
    );
}

#[test]
fn link_previews_are_dropped_but_forwarded_messages_stay() {
    let attachments = json!([
        { "from_url": "https://a.example", "title": "Preview" },
        { "from_url": "https://b.example", "is_share": true, "author_name": "Tom", "text": "Forwarded" },
    ]);
    let contents = Fixture::slack(json!([message(0, "See", json!({ "attachments": attachments }))])).read();
    assert_eq!(
        (contents.texts(), contents.counts()),
        (vec!["See\n\n**Tom**\nForwarded\n[Original](https://b.example)"], vec![("link_previews", 1)])
    );
}

#[test]
fn reactions_become_the_clients_emoji() {
    let reactions = json!([
        { "name": "+1", "users": ["U1", "U8"], "count": 5 },
        { "name": "thumbsup", "users": ["U1"] },
        { "name": "+1::skin-tone-3", "users": ["U2"] },
        { "name": "our-logo::skin-tone-3", "users": ["U2"] },
    ]);
    let contents = Fixture::slack(json!([message(0, "a", json!({ "reactions": reactions }))])).read();
    let reactions = &contents.messages[0][0].reactions;
    let pairs: Vec<_> = reactions.iter().map(|reaction| (reaction.user.as_str(), reaction.emoji.as_str())).collect();
    assert_eq!(pairs, [("U1", "👍\u{fe0f}"), ("U8", "👍\u{fe0f}"), ("U2", "👍🏼"), ("U2", ":our-logo:")]);
    assert_eq!(contents.counts(), [("unnamed_reactions", 3)]);
    assert!(contents.export.users().iter().any(|user| user.id == "U8"));
}

#[test]
fn pins_have_the_user_and_time_that_the_export_gives() {
    let pinned_to = |seconds, channel| message(seconds, "a", json!({ "pinned_to": [channel] }));
    let info = json!({ "pinned_to": ["C1"], "pinned_info": { "pinned_by": "U2", "pinned_ts": 1_700_000_060 } });
    let pins = json!([{ "id": ts(1), "user": "U9", "created": 1_700_000_050 }, { "id": "F1" }]);
    let contents =
        Fixture::slack(json!([pinned_to(1, "C1"), message(2, "a", info), pinned_to(3, "C1"), pinned_to(4, "C2")]))
            .json("channels.json", json!([{ "id": "C1", "name": "launch", "pins": pins }]))
            .read();
    let pins = contents.messages[0].iter().map(|each| each.pin.as_ref().map(|pin| (pin.user.as_deref(), pin.time_us)));
    let by = |user, seconds: i64| Some((Some(user), Some((1_700_000_000 + seconds) * 1_000_000)));
    assert_eq!(pins.collect::<Vec<_>>(), [by("U9", 50), by("U2", 60), Some((None, None)), None]);
    assert!(contents.export.users().iter().any(|user| user.id == "U9"));
}

#[test]
fn logged_changes_give_the_last_text() {
    let edited = |seconds| json!({ "edited": { "ts": ts(seconds) } });
    let changes = json!([
        { "subtype": "message_changed", "ts": ts(22), "original_ts": ts(1), "text": "a3", "previous": {} },
        { "subtype": "message_changed", "ts": ts(21), "original_ts": ts(1), "text": "a2", "previous": {} },
        { "subtype": "message_changed", "ts": ts(23), "message": message(2, "b2", edited(23)) },
        { "subtype": "message_changed", "ts": ts(24), "text": "c2", "original": plain(3, "c1") },
        { "subtype": "message_changed", "ts": ts(25), "text": "d1", "original": plain(4, "d1") },
        { "subtype": "message_changed", "ts": ts(26), "user": "U2", "text": "e2", "original": plain(5, "e1") },
    ]);
    let originals = json!([plain(1, "a1"), plain(2, "b1"), message(3, "c3", edited(30)), plain(4, "d1")]);
    let contents = Fixture::slack(originals).json(NEXT_DAY, changes).read();
    assert_eq!(contents.texts(), ["a3", "b2", "c3", "d1", "e2"]);
    let edits: Vec<_> = contents.messages[0].iter().map(|each| each.edited_us.map(|us| us / 1_000_000 % 100)).collect();
    assert_eq!(edits, [Some(22), Some(23), Some(30), None, Some(26)]);
    assert!(contents.messages[0].iter().all(|message| message.author == "U1"));
}

#[test]
fn logged_change_can_replace_a_bots_blocks() {
    let blocks = |text| json!({ "blocks": [{ "type": "section", "text": text }] });
    let change =
        json!({ "subtype": "message_changed", "ts": ts(2), "message": message(1, "Passed", blocks("Passed")) });
    assert_eq!(Fixture::slack(json!([message(1, "a", blocks("Running")), change])).read().texts(), ["Passed"]);
}

#[test]
fn deleted_message_does_not_reappear() {
    let changes = json!([
        { "subtype": "message_changed", "ts": ts(20), "original_ts": ts(1), "text": "edited" },
        { "subtype": "message_deleted", "ts": ts(21), "original_ts": ts(1), "previous": { "text": "edited" } },
        { "subtype": "message_deleted", "ts": ts(22), "deleted_ts": ts(2) },
        { "subtype": "message_deleted", "ts": ts(23), "text": "", "original": plain(3, "a") },
        { "subtype": "message_changed", "ts": ts(24), "message": message(4, "", json!({ "subtype": "tombstone" })) },
        { "subtype": "message_deleted", "ts": ts(25), "original": plain(9, "only in the log") },
    ]);
    let contents =
        Fixture::slack((1..=5).map(|at| plain(at, &format!("m{at}"))).collect()).json(NEXT_DAY, changes).read();
    assert_eq!((contents.texts(), contents.counts()), (vec!["m5"], vec![("deleted_messages", 5)]));
}

#[test]
fn tokens_are_removed_from_urls_in_any_form() {
    for (text, expected) in [
        ("<https://a.example/f?t=xoxe-1-aB>", "https://a.example/f"),
        ("<https://a.example/f?t=xoxp-1&amp;b=2|c>", "[c](https://a.example/f?b=2)"),
        ("`https://a.example/f?a=1&amp;t=xoxe.xoxp-1-a&amp;b=2`", "`https://a.example/f?a=1&b=2`"),
        ("https://b.example/?u=f%3Ft%3Dxoxb-1", "https://b.example/?u=f%3Ft%3DREMOVED"),
        ("use xo\u{7}xe-1-a now", "use REMOVED now"),
        ("xoxo-love, xoxox", "xoxo-love, xoxox"),
    ] {
        assert_eq!(text_of(plain(0, text)), expected);
    }
}

#[test]
fn no_field_keeps_a_token() {
    let url = "https://a.example/f?t=xoxe-SECRET";
    let fields = json!({
        "user": null, "username": url, "subtype": url,
        "attachments": [{ "title": url, "title_link": url, "image_url": url, "fields": [{ "value": { "a": url } }] }],
        "blocks": [{ "type": "image", "slack_file": { "url": url } }],
        "reactions": [{ "name": "xoxe-SECRET", "users": ["U1"] }],
        "files": [{ "id": "F1", "name": url, "url_private": url }, { "is_external": true, "url_private": url }],
    });
    let contents = Fixture::slack(json!([message(0, url, fields)]))
        .json("users.json", json!([{ "id": "U1", "name": url, "profile": { "email": format!("a@{url}") } }]))
        .json("channels.json", json!([{ "id": "launch", "name": "a?t=xoxe-SECRET", "topic": { "value": url } }]))
        .file("b?t=xoxe-SECRET", "")
        .read();
    let all = format!(
        "{:?}",
        (&contents.messages, &contents.omitted, contents.export.users(), contents.export.conversations())
    );
    assert!(contents.messages[0].len() == 1 && !all.contains("SECRET"), "{all}");
}
