use hansard_import::{ConversationKind, ItemId, Options, Source};
use serde_json::{Value, json};

use crate::{Contents, Fixture, assert_has, merged, read};

const START_MS: i64 = 1_700_000_000_000;

pub(crate) fn line(kind: &str, record: Value) -> Value {
    json!({ "type": kind, kind: record })
}

pub(crate) fn export(lines: impl IntoIterator<Item = Value>) -> Fixture {
    let lines = [line("version", json!(1))].into_iter().chain(lines).map(|line| line.to_string() + "\n");
    Fixture::new().file("import.jsonl", lines.collect::<String>())
}

pub(crate) fn channel(team: &str, name: &str, fields: Value) -> Value {
    line("channel", merged(json!({ "team": team, "name": name, "type": "O" }), fields))
}

pub(crate) fn reply(after_ms: i64, user: &str, text: &str) -> Value {
    json!({ "user": user, "message": text, "create_at": START_MS + after_ms })
}

pub(crate) fn post(after_ms: i64, user: &str, text: &str, fields: Value) -> Value {
    line("post", merged(merged(reply(after_ms, user, text), json!({ "team": "acme", "channel": "launch" })), fields))
}

fn ids(contents: &Contents) -> Vec<ItemId> {
    contents.messages[0].iter().map(|message| message.id).collect()
}

#[test]
fn posts_and_replies_are_sorted_by_their_own_times() {
    let contents = export([
        post(20, "mia", "c", json!({ "replies": [reply(19, "tom", "d")] })),
        post(0, "mia", "a", json!({ "replies": [reply(30, "tom", "e"), reply(0, "ada", "b")] })),
    ])
    .read();
    assert_eq!(contents.texts(), ["a", "b", "c", "d", "e"]);
    let ids = ids(&contents);
    let threads: Vec<_> = contents.messages[0].iter().map(|message| message.thread).collect();
    assert_eq!(threads, [None, Some(ids[0]), None, Some(ids[2]), Some(ids[0])]);
    assert_eq!(contents.messages[0][3].time_us, (START_MS + 19) * 1_000);
    assert_eq!(contents.messages[0][1].source_id, "1700000000000-2");
    assert_eq!(u128::from_be_bytes(ids[1]), 0x0006_0a24_181e_4000_2000_0000_0100_0000);
    assert_eq!((contents.export.source(), contents.export.workspace()), (Source::Mattermost, "mattermost"));
}

#[test]
fn ids_survive_edits_renames_and_later_exports() {
    let none = || json!({});
    let first = export([
        post(5, "mia", "a", none()),
        post(5, "mia", "b", none()),
        post(5, "tom", "c", none()),
        post(6, "ada", "d", none()),
    ])
    .read();
    let later = export([
        post(6, "ada.new", "d", none()),
        post(5, "tom", "c", json!({ "replies": [reply(9, "mia", "e")] })),
        post(5, "mia", "a, edited", json!({ "edit_at": START_MS + 8 })),
        post(5, "mia", "b", none()),
    ])
    .read();
    assert!(ids(&first).is_sorted_by(|one, other| one < other));
    assert_eq!(ids(&later)[..4], ids(&first));
    assert!(first.texts().iter().zip(later.texts()).all(|(first, later)| later.starts_with(first)));
    let find = |text| later.messages[0].iter().find(|message| message.text == text).unwrap();
    assert_eq!(find("a, edited").edited_us, Some((START_MS + 8) * 1_000));
    assert_eq!(find("e").thread, Some(find("c").id));
}

#[test]
fn users_have_names_roles_and_memberships() {
    let teams =
        |roles| json!([{ "name": "acme", "channels": [{ "name": "launch", "roles": roles }, { "name": "gone" }] }]);
    let mia = json!({ "username": "Mia", "email": "m@example.com", "first_name": "Mia", "last_name": "Roth" });
    let contents = export([
        line("user", merged(mia, json!({ "teams": teams("channel_user channel_admin") }))),
        line("user", json!({ "username": "eva", "roles": "system_guest", "delete_at": 1, "teams": teams("") })),
        line("bot", json!({ "username": "pager", "display_name": "Pager" })),
        channel("acme", "launch", json!({ "display_name": "Launch", "header": "A", "purpose": "B", "deleted_at": 1 })),
        post(0, "unlisted", "a", json!({})),
    ])
    .read();
    let users = contents.export.users();
    let flags: Vec<_> =
        users.iter().map(|user| (&*user.name, user.is_bot, user.is_guest, user.is_deactivated)).collect();
    let ordinary = |name| (name, false, false, false);
    assert_eq!(
        flags,
        [("eva", false, true, true), ordinary("Mia Roth"), ("Pager", true, false, false), ordinary("unlisted")]
    );
    assert_eq!(users[1].email.as_deref(), Some("m@example.com"));
    let [launch] = contents.export.conversations() else { panic!("only one channel is defined") };
    assert_eq!([&launch.id, &launch.name, &launch.topic], ["acme/launch", "Launch", "A · B"]);
    assert_eq!((launch.members.join(" "), launch.owners.join(" ")), ("eva mia".into(), "mia".into()));
    assert_eq!((launch.kind, launch.is_archived), (ConversationKind::Public, true));
}

#[test]
fn teams_keep_their_channels_apart_and_restricted_ones_private() {
    let user = |name, teams: &[&str]| {
        line(
            "user",
            json!({ "username": name, "teams": teams.iter().map(|team| json!({ "name": team })).collect::<Value>() }),
        )
    };
    let contents = export([
        line("team", json!({ "name": "acme", "display_name": "Acme" })),
        line("team", json!({ "name": "club", "allow_open_invite": true })),
        channel("acme", "launch", json!({})),
        channel("board", "launch", json!({})),
        channel("club", "chess", json!({})),
        channel("acme", "pay", json!({ "type": "P" })),
        user("mia", &["acme", "board", "club"]),
        user("tom", &["acme"]),
        post(0, "mia", "a", json!({ "team": "board" })),
        post(0, "mia", "b", json!({ "channel": "undefined" })),
    ])
    .read();
    let rooms = contents.export.conversations().iter().map(|each| (&*each.name, each.kind == ConversationKind::Public));
    let expected =
        [("launch (Acme)", true), ("launch (board)", false), ("chess", true), ("pay", false), ("undefined", false)];
    assert_eq!(rooms.collect::<Vec<_>>(), expected);
    assert_eq!(contents.messages.iter().map(Vec::len).collect::<Vec<_>>(), [0, 1, 0, 0, 1]);
    assert_eq!(contents.counts(), [("public_access", 1)]);
}

#[test]
fn direct_channels_are_identified_by_their_members() {
    let direct =
        |members: Value| line("direct_post", merged(reply(0, "mia", "a"), json!({ "channel_members": members })));
    let long: Value = (0..8).map(|number| format!("{number}{}", "x".repeat(63))).collect();
    let contents = export([
        line("direct_channel", json!({ "members": ["tom", "mia"] })),
        line("direct_channel", json!({ "participants": [{ "username": "mia" }, { "username": "mia" }] })),
        direct(json!(["mia", "tom"])),
        direct(json!(["mia", "mia"])),
        direct(long),
    ])
    .read();
    let conversations = contents.export.conversations();
    assert!(conversations.iter().all(|each| each.kind == ConversationKind::Direct && each.id.len() <= 512));
    assert_eq!(conversations.iter().map(|each| each.members.len()).collect::<Vec<_>>(), [2, 1, 8]);
    assert_eq!([&conversations[0].id, &conversations[0].name], ["direct:mia,tom", "mia, tom"]);
    assert_eq!(contents.messages.iter().map(Vec::len).collect::<Vec<_>>(), [1; 3]);
}

#[test]
fn markdown_webhooks_reactions_and_pins_are_converted() {
    let attachments = json!([{ "title": "Build 7", "color": "good" }]);
    let props = json!({ "override_username": "Deploys", "attachments": attachments, "card": "*Log*" });
    let reactions = json!([{ "user": "tom", "emoji_name": "+1_dark_skin_tone", "create_at": START_MS + 5 }]);
    let text = "**Go** @tom, see ~launch & [this](https://a.example) :fire:\n```go\na := b &lt; c\n```";
    let contents = export([
        post(0, "mia", text, json!({ "reactions": reactions, "is_pinned": true })),
        post(1, "mia", "", json!({ "type": "slack_attachment", "props": props })),
    ])
    .read();
    assert_eq!(contents.texts(), [&text.replace(":fire:", "🔥"), "🟢 **Build 7**\n\n_Log_\n_via Deploys_"]);
    let first = &contents.messages[0][0];
    assert_eq!((&*first.reactions[0].emoji, first.reactions[0].time_us), ("👍🏿", (START_MS + 5) * 1_000));
    assert!(first.pin.is_some());
}

#[test]
fn lines_that_are_not_history_are_counted() {
    let contents = export([
        line("emoji", json!({ "name": "our-logo" })),
        line("scheme", json!({})),
        line("playbook", json!({})),
        post(0, "mia", "joined", json!({ "type": "system_join_channel", "replies": [reply(1, "tom", "Welcome")] })),
        post(2, "mia", "call", json!({ "type": "custom_calls" })),
        post(3, "mia", "Poll", json!({ "type": "custom_poll", "flagged_by": ["tom"] })),
        post(4, "mia", "deleted", json!({ "delete_at": START_MS })),
    ])
    .read();
    assert_eq!((contents.texts(), contents.messages[0][0].thread), (vec!["Welcome", "Poll"], None));
    let reasons = "calls custom_emoji deleted_messages saved_messages settings system_messages unknown_formatting";
    assert_eq!(
        contents.counts(),
        reasons.split(' ').chain(["unknown_records"]).map(|name| (name, 1)).collect::<Vec<_>>()
    );
}

#[test]
fn attachments_are_under_data_in_every_container() {
    let attachments = json!([{ "path": "2023/a.txt" }, { "path": "2023/b.txt" }]);
    let fixture = export([post(0, "mia", "", json!({ "attachments": attachments }))]).file("data/2023/a.txt", "abc");
    let mut renamed = export([]);
    renamed.files =
        fixture.files.iter().map(|(name, it)| (name.replace("import.jsonl", "export.json"), it.clone())).collect();
    let single_files = [fixture.unpacked().join("import.jsonl"), renamed.unpacked().join("export.json")];
    for path in [fixture.zipped(), fixture.unpacked(), renamed.zipped()].into_iter().chain(single_files) {
        let contents = read(&path, &Options::default()).unwrap();
        assert_eq!(
            (contents.texts(), contents.counts()),
            (vec!["_File not imported: b.txt_"], vec![("missing_files", 1)])
        );
        assert_eq!(contents.export.files().unwrap().read_file(&contents.messages[0][0].files[0], 3).unwrap(), b"abc");
    }
}

#[test]
fn bad_lines_are_listed_with_their_number() {
    let with = |fields| post(0, "mia", "a", fields);
    for (bad, expected) in [
        (with(json!({ "attachments": [{ "path": "../import.jsonl" }] })), "leads outside the export"),
        (with(json!({ "attachments": [{ "path": "/private/key" }] })), "leads outside the export"),
        (with(json!({ "channel": "../up" })), "`channel` must be a name"),
        (with(json!({ "create_at": i64::MAX })), "`create_at` must be a time"),
        (with(json!({ "create_at": "today" })), "a value must be"),
        (with(json!({ "user": null })), "`user` must be"),
        (with(json!({ "replies": [{ "replies": [{}] }] })), "a reply must not have"),
        (line("direct_post", reply(0, "mia", "a")), "must have members"),
        (json!({ "type": "post" }), "the line has no `post`"),
        (json!([]), "each line must be a JSON object"),
    ] {
        assert_has(&export([bad]).unusable(), &["import.jsonl, line 2", expected]);
    }
    assert_has(&export([line("version", json!(2))]).error(), &["line 2: only version 1"]);
    let file = |content: &str| Fixture::new().file("import.jsonl", content).error();
    assert_has(&file("\n{\"type\":"), &["line 2: is damaged (it ends too early)"]);
    assert_has(&file(""), &["is not an export"]);
}
