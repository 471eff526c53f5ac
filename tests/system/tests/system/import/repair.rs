//! Later imports that hand a user's history to their account, add missing files, and follow deletions.

use hansard_client::Client;
use serde_json::{Value, json};

use super::fixtures::{
    ExportDir, SMALL_CLUSTER, create_accounts, import, import_json, joined_rooms, listed, messages, readable,
    room_named, slack_message, texts,
};
use crate::harness::Cluster;
use crate::traffic::client;

const DAY: &str = "ops/2020-09-13.json";

/// Returns an export in which Ann and Carl share the private channel `board` and a direct message.
pub(super) fn export() -> ExportDir {
    let export = ExportDir::slack();
    let board = json!({"id": "G1", "name": "board", "creator": "UANN", "members": ["UANN", "UCARL"]});
    export.write_json("groups.json", &json!([board]));
    export.write_json("board/2020-09-13.json", &json!([slack_message("UCARL", 0, "Agenda")]));
    export.write_json("dms.json", &json!([{"id": "D1", "members": ["UANN", "UCARL"]}]));
    let direct =
        [slack_message("UCARL", 1, "Lunch?"), slack_message("UANN", 2, "Oops"), slack_message("UANN", 3, "Yes")];
    export.write_json("D1/2020-09-13.json", &json!(direct));
    export
}

/// Returns the texts of each direct message in a user's list.
pub(super) async fn direct_messages(user: &Client) -> Vec<Vec<String>> {
    let mut found = Vec::new();
    for room in joined_rooms(user).await.iter().filter(|room| !room.peer.is_empty()) {
        found.push(readable(user, &room.id).await);
    }
    found
}

// Promise holds-preserve: A hold on a user covers the history that was handed to them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn late_account_gets_its_history_once_and_is_governed_with_it() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), export());
    create_accounts(&cluster, &["ann"]);
    let (path, ann) = (export.path(), client(&cluster, "ann").await);
    import(&cluster, &[&path]);
    let board = room_named(&ann, "board").await.id;
    ann.send(&board, "Between us").await.unwrap();
    let first = joined_rooms(&ann).await.into_iter().find(|room| !room.peer.is_empty()).unwrap();
    ann.redact(&first.id, messages(&ann, &first.id).await[1].seq, "").await.unwrap();

    let id = create_accounts(&cluster, &["carl"]).remove(0);
    let changes = import_json(&cluster, &["check", &path])["accessChanges"].clone();
    let changes = listed(&changes, ["kind", "name"]);
    assert!(
        changes.contains(&["handover", "carl of Slack"]) && changes.contains(&["member_added", "board"]),
        "{changes:?}"
    );
    let report = import(&cluster, &[&path]);
    assert_eq!([&report["movedMessages"], &report["messagesOfOtherAccounts"]], [2, 0], "{report}");
    let carl = client(&cluster, "carl").await;
    ann.send(&board, "Welcome").await.unwrap();
    assert_eq!(readable(&carl, &board).await, ["Agenda", "Welcome"]);
    assert_eq!(carl.unread(std::slice::from_ref(&board), 1, "").await.unwrap().unread[0].messages, 1);
    for user in [&ann, &carl] {
        assert_eq!(direct_messages(user).await, [["Lunch?", "Yes"]], "a deleted message does not come back");
    }
    assert_eq!(ann.get_people(std::slice::from_ref(&first.peer)).await.unwrap()[0].successor, id);
    assert!(cluster.run("alice", 0, &["audit", "log"]).contains("handed the imported user UCARL to carl"));
    let again = import(&cluster, &[&path]);
    assert_eq!([&again["messages"]["added"], &again["movedMessages"], &again["deletedMessages"]], [0, 0, 0], "{again}");

    cluster.run("alice", 0, &["audit", "case", "open", "1", "Deals"]);
    let hold = ["audit", "hold", "place", "--case", "1", "--reason", "court", "--person", &id, "--room", &first.id];
    cluster.run("alice", 0, &hold);
    let forgotten = cluster.try_run("alice", 0, &["audit", "forget", &id, "--ground", "GDPR 17(1)(b)"]);
    assert_eq!(forgotten.status.code(), Some(3), "the copy in the first room is held: {forgotten:?}");
    assert_eq!(readable(&ann, &board).await, ["Between us", "Welcome"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wrong_match_is_corrected_and_its_authorship_is_reported() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), export());
    create_accounts(&cluster, &["ann", "carl", "dana"]);
    let (path, map) = (export.path(), export.beside("map.toml"));
    std::fs::write(&map, "UCARL = \"dana\"").unwrap();
    import(&cluster, &[&path, "--map", &map]);
    let (ann, carl, dana) =
        (client(&cluster, "ann").await, client(&cluster, "carl").await, client(&cluster, "dana").await);

    let report = import(&cluster, &[&path]);
    assert_eq!([&report["removedMembers"], &report["movedMessages"], &report["messagesOfOtherAccounts"]], [1, 3, 1]);
    assert_eq!(direct_messages(&carl).await, [["Lunch?", "Oops", "Yes"]]);
    assert!(direct_messages(&dana).await.concat().is_empty());
    assert_eq!(readable(&carl, &room_named(&ann, "board").await.id).await, ["Agenda"]);
    assert_eq!(readable(&dana, &room_named(&ann, "board").await.id).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn later_import_adds_missing_files_once() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), ExportDir::slack());
    create_accounts(&cluster, &["ann"]);
    let (path, files, ann) = (export.path(), export.beside("files"), client(&cluster, "ann").await);
    let file = |id: &str, size: usize| json!({"id": id, "name": format!("{id}.txt"), "size": size, "url_private": format!("https://files.example.com/{id}")});
    let store = |id: &str, content: &str| {
        std::fs::create_dir_all(format!("{files}/{id}")).unwrap();
        std::fs::write(format!("{files}/{id}/{id}.txt"), content).unwrap();
    };
    let mut upload = slack_message("UANN", 0, "The plans");
    upload["files"] = json!([file("F1", 1), file("F2", 2)]);
    export.write_json(DAY, &json!([upload, slack_message("UANN", 1, "Later")]));
    store("F1", "a");
    assert_eq!(import(&cluster, &[&path, "--files", &files])["files"]["added"], 1);

    store("F2", "bb");
    let counts = |report: Value| [&report["files"]["added"], &report["files"]["alreadyPresent"]].map(Value::clone);
    assert_eq!(counts(import(&cluster, &[&path, "--files", &files])), [1, 1]);
    assert_eq!(counts(import(&cluster, &[&path, "--files", &files])), [0, 2]);
    assert_eq!(import(&cluster, &[&path])["deletedMessages"], 0, "a run without files keeps them");
    let history = messages(&ann, &room_named(&ann, "ops").await.id).await;
    assert_eq!(texts(&history[1..]), ["Later", "F2.txt"]);
    assert_eq!(
        (history[2].thread_seq, history[2].written, history[2].files.len()),
        (history[0].seq, history[0].written, 1)
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_complete_and_recent_export_deletes_messages() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), ExportDir::slack());
    create_accounts(&cluster, &["ann"]);
    let (path, ann) = (export.path(), client(&cluster, "ann").await);
    let deleted_by = |offsets: &[i64]| {
        let day: Vec<Value> = offsets.iter().map(|at| slack_message("UANN", *at, &at.to_string())).collect();
        export.write_json(DAY, &json!(day));
        import(&cluster, &[&path])["deletedMessages"].as_u64().unwrap()
    };
    assert_eq!(deleted_by(&[1, 2, 3, 4]), 0);
    assert_eq!(deleted_by(&[1, 3]), 0, "the export is older");
    export.write_json("ops/2020-09-14.json", &json!([7]));
    assert_eq!(deleted_by(&[2, 5]), 0, "the export has an unusable record");
    export.write_json("ops/2020-09-14.json", &json!([]));
    assert_eq!(deleted_by(&[2, 4, 5]), 1);
    assert_eq!(readable(&ann, &room_named(&ann, "ops").await.id).await, ["1", "2", "4", "5"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn direct_message_moves_only_with_its_files() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), export());
    create_accounts(&cluster, &["ann"]);
    let (path, files) = (export.path(), export.beside("files"));
    let mut upload = slack_message("UANN", 4, "The plan");
    upload["files"] = json!([{"id": "F1", "name": "a.txt", "size": 1, "url_private": "https://files.example.com/F1"}]);
    export.write_json("D1/2020-09-14.json", &json!([upload]));
    std::fs::create_dir_all(format!("{files}/F1")).unwrap();
    std::fs::write(format!("{files}/F1/a.txt"), "a").unwrap();
    import(&cluster, &[&path, "--files", &files]);

    create_accounts(&cluster, &["carl"]);
    let report = import(&cluster, &[&path]);
    assert_eq!(
        (&report["movedMessages"], listed(&report["refused"], ["reason"])),
        (&json!(3), vec![["FILES_MISSING"]])
    );
    let report = import(&cluster, &[&path, "--files", &files]);
    assert_eq!([&report["movedMessages"], &report["files"]["added"]], [1, 1], "{report}");
    assert_eq!(direct_messages(&client(&cluster, "ann").await).await.len(), 1);
}
