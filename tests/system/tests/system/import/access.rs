//! Two exports between which access has changed, and an export with unusable records.

use hansard_client::v1::Role;
use serde_json::json;

use super::fixtures::{
    ExportDir, SMALL_CLUSTER, create_accounts, failure, import, import_json, messages, request_and_approve, room_named,
    slack_message, texts,
};
use crate::harness::Cluster;
use crate::traffic::client;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn later_export_adds_no_history_until_access_is_corrected() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), ExportDir::slack());
    let ids = create_accounts(&cluster, &["ann", "bob", "carl"]);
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

    // Bob leaves with a notice, and Carl without one. Nothing more is written in `quiet`.
    export.write_json("channels.json", &json!([]));
    let private = [("G1", "board"), ("G2", "quiet")].map(|(id, name)| channel(id, name, &["UANN"]));
    export.write_json("groups.json", &json!([private[0], private[1], channel("C1", "ops", &all)]));
    let mut notice = slack_message("UBOB", 1, "left");
    notice["subtype"] = "group_leave".into();
    write("board", 14, notice);
    for name in ["ops", "board"] {
        write(name, 15, slack_message("UANN", 2, "After"));
    }
    let expected = import_json(&cluster, &["check", &path])["expectedRefusals"].clone();
    assert_eq!([&expected[0]["reason"], &expected[1]["reason"]], ["ALREADY_MEMBER", "ROOM_EXISTS"], "{expected}");
    assert!(expected[0]["description"].as_str().unwrap().contains("bob@example.com"), "{expected}");

    request_and_approve(&cluster, &[&path]);
    let output = failure(&mut cluster.command("alice", 0, &["import", &path]), 3);
    let (ops, board) = (room_named(&ann, "ops").await.id, room_named(&ann, "board").await.id);
    for advice in ["bob@example.com", "carl@example.com", &format!("room remove {board}"), "make the room private"] {
        assert!(output.contains(advice), "{advice}: {output}");
    }
    assert!(!output.contains("quiet"), "{output}");
    for room in [&ops, &board] {
        assert_eq!(texts(&messages(&bob, room).await), ["Before"]);
    }

    // The same approval covers the repair.
    ann.make_room_private(&ops).await.unwrap();
    for person in &ids[1..] {
        ann.remove(&board, person, "").await.unwrap();
    }
    let report = import_json(&cluster, &[&path]);
    assert_eq!((&report["finished"], &report["messages"]["added"]), (&json!(true), &json!(2)), "{report}");
    assert_eq!(texts(&messages(&ann, &board).await), ["Before", "After"]);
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
