use hansard_import::{Conversation, ConversationKind, Export, Options, Source, Topic, User};
use serde_json::json;

use crate::{Fixture, assert_has, plain};

#[test]
fn channel_has_its_members_topic_and_state() {
    let channel = json!({
        "id": "G1", "name": "deals", "created": "1600000000", "creator": "U2", "is_archived": true,
        "members": ["U2", "U1", "U2", "U9"],
        "topic": { "value": "Ask <@U1> in <#C1>", "creator": "U1", "last_set": 7 },
        "purpose": { "value": "M&amp;A\nonly" },
    });
    let contents = Fixture::slack(json!([plain(0, "See <#G1>")])).json("groups.json", json!([channel])).read();
    let expected = Conversation {
        id: "G1".into(),
        kind: ConversationKind::Private,
        name: "deals".into(),
        topic: "Ask @Mia Roth in #launch · M&A only".into(),
        topics: vec![
            Topic { text: "M&A only".into(), author: None, time_us: None },
            Topic { text: "Ask @Mia Roth in #launch".into(), author: Some("U1".into()), time_us: Some(7_000_000) },
        ],
        creator: Some("U2".into()),
        members: vec!["U1".into(), "U2".into(), "U9".into()],
        owners: vec!["U2".into()],
        created_us: Some(1_600_000_000_000_000),
        is_archived: true,
    };
    assert_eq!(contents.export.conversations()[1], expected);
    assert_eq!(contents.export.conversations()[0].kind, ConversationKind::Public);
    assert_eq!(contents.texts(), ["See #G1"], "the name of a private channel stays hidden");
}

#[test]
fn direct_messages_are_named_after_their_members() {
    let group =
        |id| json!({ "id": id, "name": "mpdm-1", "members": ["U1", "U2", "U3"], "topic": { "value": "Group" } });
    let contents = Fixture::slack(json!([]))
        .json("mpims.json", json!([group("G1"), group("G2")]))
        .json("dms.json", json!([{ "id": "D1", "members": ["U1", "U1"] }]))
        .json("mpdm-1/2023-11-14.json", json!([plain(0, "a")]))
        .json("D1/2023-11-14.json", json!([plain(0, "b")]))
        .read();
    let direct = &contents.export.conversations()[1..];
    assert!(direct.iter().all(|each| each.kind == ConversationKind::Direct && each.topic.is_empty()));
    assert_eq!([&direct[0].name, &direct[2].name], ["Mia Roth, Tom Lind, pager", "Mia Roth"]);
    assert_eq!(contents.messages.iter().map(Vec::len).collect::<Vec<_>>(), [0, 1, 0, 1]);
}

#[test]
fn users_have_their_flags_and_partners_do_not_name_the_workspace() {
    let users = json!([
        { "id": "U1", "team_id": "T1", "deleted": true, "profile": { "email": " Mia@example.com " } },
        { "id": "U2", "team_id": "T2", "is_stranger": true, "name": "\u{202e}eva\n", "profile": { "email": "none" } },
        { "id": "U3", "team_id": "T2", "is_stranger": true },
    ]);
    let fixture = Fixture::slack(json!([])).json("users.json", users);
    let export = fixture.read().export;
    assert_eq!((export.source(), export.workspace()), (Source::Slack, "T1"));
    let email = Some("Mia@example.com".into());
    let expected = [
        User { id: "U1".into(), name: "U1".into(), email, is_deactivated: true, ..User::default() },
        User { id: "U2".into(), name: "eva".into(), is_guest: true, ..User::default() },
    ];
    assert_eq!(export.users()[..2], expected);
    let named =
        |name: &str| Export::open(&fixture.zipped(), &Options { workspace: Some(name.into()), files_dir: None });
    assert_eq!(named("Acme").unwrap().workspace(), "Acme");
    assert!(named("").is_err());
}

#[test]
fn unused_files_are_reported() {
    let contents = Fixture::slack(json!([]))
        .file("canvases.json", "[]")
        .file("launch/canvas.json", "?")
        .file("secret/2023-11-14.json", "[{},{}]")
        .file("secret/2023-11-15.json", "[{},{")
        .read();
    assert_eq!(contents.counts(), [("other_files", 2), ("unlisted_conversations", 1), ("unlisted_messages", 3)]);
    assert_eq!(contents.omitted.0["unlisted_conversations"].examples, ["secret/"]);
}

#[test]
fn channel_names_that_are_paths_or_ambiguous_are_unusable() {
    for name in ["..", "../up", "/etc", "a/b", "a\\b", "."] {
        let fixture = Fixture::slack(json!([])).json("groups.json", json!([{ "id": "G1", "name": name }]));
        assert_has(&fixture.unusable(), &["groups.json, line 1", "leads outside the export"]);
    }
    for (members, expected) in [(json!([]), "two conversations have the directory launch/"), (json!(7), "a list")] {
        let namesake = json!([{ "id": "G1", "name": "launch", "members": members }]);
        let fixture = Fixture::slack(json!([plain(0, "Whose?")])).json("groups.json", namesake);
        assert_has(&fixture.unusable(), &["groups.json", expected]);
        let contents = fixture.read();
        assert_eq!((contents.messages.concat(), contents.omitted.count("unlisted_messages")), (vec![], 1));
    }
}

#[test]
fn members_from_other_organisations_are_guests() {
    let users = json!([
        { "id": "U1", "team_id": "T1", "is_primary_owner": true },
        { "id": "U2", "team_id": "T1" },
        { "id": "U3", "team_id": "T2" },
        { "id": "U4", "team_id": "T3", "enterprise_user": { "enterprise_id": "E3" } },
    ]);
    let channels = json!([{ "id": "C1", "name": "launch", "members": ["U1", "U5"] }]);
    let users = Fixture::new().json("users.json", users).json("channels.json", channels).read().export.users();
    assert_eq!(users.iter().map(|user| user.is_guest).collect::<Vec<_>>(), [false, false, true, true, true]);
    assert_eq!(users.iter().filter(|user| user.is_admin).count(), 1);
}

#[test]
fn enterprise_grid_is_read_as_one_workspace() {
    let user = |id, team| json!({ "id": id, "team_id": team, "enterprise_user": { "enterprise_id": "E1" } });
    let shared = json!({ "id": "C0", "name": "shared" });
    let contents = Fixture::new()
        .json("org_users.json", json!([user("U1", "T1"), user("U2", "T2")]))
        .json("channels.json", json!([shared]))
        .json("shared/2023-11-14.json", json!([plain(1, "a")]))
        .json("teams/all/users.json", json!([user("U1", "T1"), user("U2", "T1")]))
        .json("teams/all/channels.json", json!([{ "id": "C1", "name": "general" }, shared]))
        .json("teams/all/shared/2023-11-14.json", json!([plain(1, "a"), plain(2, "b")]))
        .json("teams/board/users.json", json!([user("U2", "T2")]))
        .json("teams/board/channels.json", json!([{ "id": "C2", "name": "general" }]))
        .json("teams/board/general/2023-11-14.json", json!([plain(3, "c")]))
        .read();
    let rooms: Vec<_> = contents.export.conversations().iter().map(|each| (each.name.as_str(), each.kind)).collect();
    let (public, private) = (ConversationKind::Public, ConversationKind::Private);
    assert_eq!(rooms, [("shared", public), ("general (all)", public), ("general (board)", private)]);
    assert_eq!(contents.messages.iter().map(Vec::len).collect::<Vec<_>>(), [2, 0, 1]);
    assert_eq!(contents.counts(), [("duplicate_messages", 1), ("public_access", 1)]);
    assert_eq!(contents.export.workspace(), "E1");
}
