//! Two exports between which access has changed, and an export with unusable records.

use hansard_client::v1::{Role, RoomFilter};
use serde_json::json;

use super::fixtures::{
    ExportDir, SMALL_CLUSTER, create_accounts, failure, import, import_json, listed, messages, readable,
    request_and_approve, room_named, slack_message, texts,
};
use crate::harness::Cluster;
use crate::traffic::client;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn later_export_adds_no_history_until_access_is_corrected() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), ExportDir::slack());
    let ids = create_accounts(&cluster, &["ann", "bob", "carl", "dana"]);
    let (path, ann, bob) = (export.path(), client(&cluster, "ann").await, client(&cluster, "bob").await);
    let channel =
        |id: &str, name: &str, members: &[&str]| json!({"id": id, "name": name, "creator": "UANN", "members": members});
    let write =
        |name: &str, day: u8, message| export.write_json(&format!("{name}/2020-09-{day}.json"), &json!([message]));
    let all = ["UANN", "UBOB", "UCARL"];
    export.write_json("groups.json", &json!([channel("G1", "board", &all), channel("G2", "quiet", &all)]));
    for name in ["ops", "board", "quiet"] {
        write(name, 13, slack_message("UANN", 0, "Before"));
    }
    import(&cluster, &[&path]);

    // Ann invites Dana in Hansard. Bob and Carl leave the channels, and nothing more is written in `quiet`.
    let (ops, board) = (room_named(&ann, "ops").await.id, room_named(&ann, "board").await.id);
    for room in [&board, &room_named(&ann, "quiet").await.id] {
        ann.invite(room, &ids[3], Role::Member).await.unwrap();
    }
    export.write_json("channels.json", &json!([]));
    let private = [("G1", "board"), ("G2", "quiet")].map(|(id, name)| channel(id, name, &["UANN"]));
    export.write_json("groups.json", &json!([private[0], private[1], channel("C1", "ops", &all)]));
    for name in ["ops", "board"] {
        write(name, 15, slack_message("UANN", 2, "After"));
    }
    let checked = import_json(&cluster, &["check", &path]);
    let mut expected = listed(&checked["expectedRefusals"], ["room", "reason"]);
    expected.sort_unstable();
    assert_eq!(expected, [["board", "ALREADY_MEMBER"], ["ops", "ROOM_EXISTS"], ["quiet", "ALREADY_MEMBER"]]);
    let removed = listed(&checked["accessChanges"], ["kind", "description"]);
    let removed =
        removed.iter().filter(|[kind, text]| *kind == "member_removed" && text.starts_with("bob@example.com"));
    assert_eq!(removed.count(), 2, "{checked}");
    assert!(!checked.to_string().contains("dana"), "a check names no member whom no import has added");

    request_and_approve(&cluster, &[&path]);
    let output = failure(&mut cluster.command("alice", 0, &["import", &path]), 3);
    for advice in ["dana@example.com", &format!("room remove {board}"), "make the room private"] {
        assert!(output.contains(advice), "{advice}: {output}");
    }
    assert!(!output.contains("quiet"), "{output}");
    assert_eq!(readable(&bob, &ops).await, ["Before"]);
    assert_eq!(readable(&client(&cluster, "dana").await, &board).await, [""; 0]);

    // The same approval covers the repair.
    ann.make_room_private(&ops).await.unwrap();
    ann.remove(&board, &ids[3], "").await.unwrap();
    let report = import_json(&cluster, &[&path]);
    assert_eq!((&report["finished"], &report["messages"]["added"]), (&json!(true), &json!(2)), "{report}");
    assert_eq!(texts(&messages(&ann, &board).await), ["Before", "After"]);
    assert_eq!(readable(&bob, &board).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn check_and_request_show_omissions_and_changes_of_access() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), ExportDir::slack());
    create_accounts(&cluster, &["ann", "bob"]);
    let user = |id: &str, name: &str| {
        let profile = json!({"email": format!("{name}@example.com")});
        json!({"id": id, "is_restricted": name == "ann", "profile": profile})
    };
    export.write_json("users.json", &json!([user("UANN", "ann"), user("UBOB", "bob")]));
    export.write_json("ops/2020-09-13.json", &json!([slack_message("UBOB", 0, "Hello")]));
    let path = export.path();
    let intact = import_json(&cluster, &["check", &path]);
    let changes = intact["accessChanges"].as_array().unwrap().iter().map(|change| &change["kind"]);
    assert_eq!(changes.collect::<Vec<_>>(), ["guest_is_employee", "no_owner"], "{intact}");

    export.write_json("ops/2020-09-14.json", &json!([{"text": "No time"}, 7]));
    let checked = import_json(&cluster, &["check", &path]);
    assert_ne!(checked["mappingSha256"], intact["mappingSha256"]);
    assert_eq!(checked["unusableRecords"][1]["places"], json!(["ops/2020-09-14.json, line 1, record 2"]), "{checked}");
    let report = import(&cluster, &[&path]);
    assert_eq!((&report["messages"]["added"], &report["unusableRecords"]), (&json!(1), &checked["unusableRecords"]));
    let listed = import_json(&cluster, &["list"]);
    assert_eq!(listed["manifest"]["fileName"], "export (unusable records left out: 2)");
    assert_eq!(listed["omitted"], json!([{"name": "unusable_records", "count": "2"}]));
    assert_eq!(room_named(&client(&cluster, "bob").await, "ops").await.role(), Role::Member);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn archived_public_channel_is_readable_and_gives_no_ownership() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), ExportDir::slack());
    create_accounts(&cluster, &["ann", "dana"]);
    let channel = |id: &str, members: &[&str]| json!({"id": id, "name": id, "is_archived": true, "members": members});
    export.write_json("channels.json", &json!([channel("empty", &[]), channel("kept", &["UANN"])]));
    for name in ["empty", "kept"] {
        export.write_json(&format!("{name}/2020-09-13.json"), &json!([slack_message("UBOB", 0, "Old")]));
    }
    import(&cluster, &[&export.path()]);
    let dana = client(&cluster, "dana").await;
    let rooms = dana.list_rooms(RoomFilter::Public, 10, "").await.unwrap().rooms;
    assert_eq!(rooms.iter().filter(|room| room.open_archive).count(), 2, "{rooms:?}");
    for room in rooms.iter().filter(|room| room.archived) {
        dana.join(&room.id).await.unwrap();
        assert_eq!(room_named(&dana, &room.name).await.role(), Role::Member);
        assert_eq!(readable(&dana, &room.id).await, ["Old"]);
        assert_eq!(dana.send(&room.id, "New").await.unwrap_err().reason(), Some("ROOM_ARCHIVED"));
    }
}
