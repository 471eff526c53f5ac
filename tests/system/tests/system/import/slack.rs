//! Slack exports: from the check to a later export and a restore, and the rules of approval.

use std::path::Path;

use hansard_client::v1::{Role, RoomFilter, Visibility};
use serde_json::{Value, json};

use super::fixtures::{
    ExportDir, SMALL_CLUSTER, START_S, create_accounts, failure, import, import_json, joined_rooms, messages,
    request_and_approve, room_named, slack_message, texts, ts,
};
use crate::audit::{as_second_operator, run_and_approve};
use crate::backup;
use crate::harness::{Cluster, hansard};
use crate::record;
use crate::traffic::client;

const LINK_TOKEN: &str = "xoxe-1234-secret";
const DAY: &str = "ops/2020-09-13.json";

/// Returns the messages of `ops`: a pinned thread with a reaction, a mention, and a file.
fn ops_messages() -> Vec<Value> {
    let mut root = slack_message("UANN", 0, "We move on Monday");
    root["thread_ts"] = ts(0).into();
    root["pinned_to"] = json!(["C1"]);
    root["reactions"] = json!([{"name": "+1", "users": ["UBOB"], "count": 1}]);
    let mut reply = slack_message("UBOB", 1, "Which Monday?");
    reply["thread_ts"] = ts(0).into();
    let mut upload = slack_message("UCARL", 3, "The plan");
    let link = format!("https://files.example.com/files-pri/T1-F1/plan.txt?t={LINK_TOKEN}");
    upload["files"] =
        json!([{"id": "F1", "name": "plan.txt", "size": 4, "url_private": link, "url_private_download": link}]);
    vec![root, reply, slack_message("UANN", 2, "<!channel> <@UBOB> please read"), upload]
}

/// Returns an export with `ops`, a private channel of Ann's, a direct message and a group DM. The directory `files`
/// beside it has the attachment.
fn export() -> ExportDir {
    let export = ExportDir::slack();
    export.write_json(DAY, &json!(ops_messages()));
    export.write_json("groups.json", &json!([{"id": "G1", "name": "board", "creator": "UANN", "members": ["UANN"]}]));
    export.write_json("board/2020-09-13.json", &json!([slack_message("UBOB", 5, "I am leaving the board")]));
    export.write_json("dms.json", &json!([{"id": "D1", "members": ["UANN", "UBOB"]}]));
    export.write_json("D1/2020-09-13.json", &json!([slack_message("UBOB", 6, "Lunch?")]));
    export.write_json("mpims.json", &json!([{"id": "G2", "name": "mpdm-1", "members": ["UANN", "UBOB", "UCARL"]}]));
    export.write_json("mpdm-1/2020-09-13.json", &json!([slack_message("UCARL", 7, "Dinner?")]));
    std::fs::create_dir_all(export.beside("files/F1")).unwrap();
    std::fs::write(export.beside("files/F1/plan.txt"), "plan").unwrap();
    export
}

fn contents_of_all_files(directory: &Path) -> String {
    let entries = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: &Path| String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned();
    entries.map(|path| if path.is_dir() { contents_of_all_files(&path) } else { read(&path) }).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slack_history_is_imported_once_and_works_like_any_other() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), export());
    let ids = create_accounts(&cluster, &["ann", "bob"]);
    let (ann, bob) = (client(&cluster, "ann").await, client(&cluster, "bob").await);
    let (archive, files) = (export.zip("export.zip"), export.beside("files"));
    let args = [archive.as_str(), "--files", files.as_str()];

    let checked = import_json(&cluster, &["check", &archive, "--files", &files]);
    assert_eq!([&checked["messages"], &checked["files"], &checked["erasedByRetention"]], [7, 1, 0], "{checked}");
    assert_eq!(checked["matchedUsers"].as_array().unwrap().len(), 2, "{checked}");
    assert_eq!(checked["unmatchedUsers"][0]["id"], "UCARL", "{checked}");
    assert!(cluster.run("alice", 0, &["import", "check", &archive]).contains("Missing files: 1."));
    assert!(joined_rooms(&ann).await.is_empty());

    let report = import(&cluster, &args);
    let added = ["messages", "reactions", "pins", "files"].map(|kind| &report[kind]["added"]);
    assert_eq!(added, [7, 1, 1, 1], "{report}");
    assert_eq!((&report["rooms"], &report["refused"]), (&json!(4), &json!([])), "{report}");
    let ops = room_named(&ann, "ops").await;
    assert_eq!((ops.visibility(), ops.role(), ops.members), (Visibility::Public, Role::Owner, 2));
    let history = messages(&bob, &ops.id).await;
    assert_eq!(history.len(), 4, "{history:?}");
    assert_eq!((&history[1].sender, history[1].thread_seq), (&ids[1], history[0].seq));
    for (message, offset_s) in history.iter().zip(0..) {
        assert_eq!(message.written.unwrap().seconds, START_S + offset_s);
        assert_eq!(message.imported.as_ref().unwrap().source, "slack");
    }
    let carl = ann.get_people(std::slice::from_ref(&history[3].sender)).await.unwrap().remove(0);
    assert!(carl.inactive && carl.email.is_empty() && carl.name == "carl of Slack", "{carl:?}");
    assert_eq!(history[3].files[0].name, "plan.txt");
    assert_eq!(bob.pins(&ops.id).await.unwrap()[0].seq, history[0].seq);
    let direct = ann.open_direct(&ids[1]).await.unwrap().id;
    assert_eq!(texts(&messages(&ann, &direct).await), ["Lunch?"]);
    let group = joined_rooms(&bob).await.into_iter().find(|room| room.group_talk).expect("a group DM");
    assert_eq!(texts(&messages(&bob, &group.id).await), ["Dinner?"]);

    // Neither a former author nor the importing operator can read a private channel.
    let board = room_named(&ann, "board").await.id;
    assert_eq!(texts(&messages(&ann, &board).await), ["I am leaving the board"]);
    assert_eq!(bob.history(&board, 0, 0, 10).await.unwrap_err().reason(), Some("ROOM_UNKNOWN"));
    failure(&mut cluster.command("alice", 0, &["history", &board]), 6);

    for user in [&ann, &bob] {
        let unread = user.unread(&[], 1_000, "").await.unwrap().unread;
        assert!(!unread.is_empty() && unread.iter().all(|room| room.messages + room.mentions == 0), "{unread:?}");
        assert!(user.mentions(100, "").await.unwrap().mentions.is_empty());
        assert!(user.inbox(100, "").await.unwrap().mentions.is_empty());
    }

    // A finished import does nothing, and a second approval of the unpacked export adds nothing.
    let head_seq = ann.room(&ops.id).await.unwrap().head_seq;
    assert!(cluster.run("alice", 0, &["import", &archive]).contains("Nothing was added"));
    let again = import(&cluster, &[&export.path(), "--files", &files]);
    assert_eq!([&again["messages"]["added"], &again["messages"]["alreadyPresent"]], [0, 7], "{again}");
    assert_eq!([&again["files"]["added"], &again["files"]["alreadyPresent"]], [0, 1], "{again}");
    let later_entries = ann.history(&ops.id, head_seq, 0, 100).await.unwrap().events;
    assert!(later_entries.iter().all(|event| event.kind == "file_judged"), "{later_entries:?}");

    let mut later = ops_messages();
    later[1]["text"] = "Which day?".into();
    later[1]["edited"] = json!({"user": "UBOB", "ts": ts(50)});
    later.push(slack_message("UANN", 60, "The first one"));
    export.write_json(DAY, &json!(later));
    let later = export.zip("later.zip");
    let later = [later.as_str(), "--files", files.as_str()];
    let report = import(&cluster, &later);
    assert_eq!(report["messages"], json!({"added": 1, "edited": 1, "alreadyPresent": 6, "refused": 0}));
    cluster.run("bob", 0, &["reply", &ops.id, &history[0].seq.to_string(), "Thank you"]);
    let history = messages(&ann, &ops.id).await;
    assert_eq!(texts(&history[4..]), ["The first one", "Thank you"]);
    assert!(history[5].imported.is_none() && history[5].thread_seq == history[0].seq);

    let folder = export.beside("audit-log");
    assert!(record::export(&cluster, Path::new(&folder), &[]).status.success());
    let audit_log = contents_of_all_files(Path::new(&folder));
    assert!(audit_log.contains("Which day?") && audit_log.contains(checked["sha256"].as_str().unwrap()));
    assert!(!audit_log.contains(LINK_TOKEN));

    // A restored cluster has the same history, and recognises the export.
    let store = export.beside("backup");
    backup::create(&cluster, Path::new(&store));
    drop((ann, bob, cluster));
    let cluster = backup::start_from(&SMALL_CLUSTER, |node| {
        backup::restore(Path::new(&store), node, &[]).expect("restored");
    });
    let report = import(&cluster, &later);
    assert_eq!(report["messages"], json!({"added": 0, "edited": 0, "alreadyPresent": 8, "refused": 0}));
    assert_eq!(messages(&client(&cluster, "ann").await, &ops.id).await, history);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_an_intact_and_approved_export_is_imported() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), export());
    create_accounts(&cluster, &["ann"]);
    let (path, map) = (export.path(), export.beside("map.toml"));
    let refused = |who: &str, args: &[&str]| failure(&mut cluster.command(who, 0, &[&["import"], args].concat()), 3);

    assert!(refused("alice", &[&path]).contains(&format!("run: hansard import request {path}")));
    refused("bob", &["request", &path]);
    let number = import_json(&cluster, &["request", &path])["number"].as_str().unwrap().to_owned();
    assert_eq!(import_json(&cluster, &["request", &path])["number"], number, "an open request is not repeated");
    assert!(refused("alice", &[&path]).contains(&format!("hansard operator approve {number}")));
    failure(&mut cluster.command("alice", 0, &["operator", "approve", &number]), 3);
    assert!(as_second_operator(&cluster, &["operator", "approve", &number]).status.success());
    let other = as_second_operator(&cluster, &["import", &path]);
    assert!(String::from_utf8_lossy(&other.stderr).contains("only that operator"), "{other:?}");
    assert!(refused("alice", &[&path, "--private"]).contains("--private differs"));
    assert!(refused("alice", &[&path, "--files", &export.beside("files")]).contains("same --files"));

    // A new account changes the mapping, which a saved map prevents.
    cluster.run("alice", 0, &["import", "check", &path, "--write-map", &map]);
    create_accounts(&cluster, &["bob"]);
    assert!(refused("alice", &[&path]).contains("another mapping"));
    assert_eq!(import_json(&cluster, &["request", &path, "--map", &map])["number"], number);
    assert!(cluster.run("alice", 0, &["import", "cancel", &number]).contains("cancelled"));
    assert!(refused("alice", &[&path, "--map", &map]).contains("cancelled"));
    assert!(cluster.run("alice", 0, &["import", "list"]).contains("cancelled"));

    // The damage is in the last conversation, and happens after the approval.
    request_and_approve(&cluster, &[&path]);
    let archive = export.zip("export.zip");
    export.write("mpdm-1/2020-09-13.json", b"[{\"type\": \"mess");
    let error = failure(&mut cluster.command("alice", 0, &["import", &path]), 1);
    assert!(error.contains("mpdm-1/2020-09-13.json"), "{error}");
    let ann = client(&cluster, "ann").await;
    assert!(joined_rooms(&ann).await.is_empty());
    assert!(ann.list_rooms(RoomFilter::Public, 100, "").await.unwrap().rooms.is_empty());

    // The check names every match that a map has made, and the rooms that no user could open.
    std::fs::write(&map, "UANN = \"\"\nUBOB = \"bob\"\nUCARL = \"bob\"\n").unwrap();
    let checked = cluster.run("alice", 0, &["import", "check", &archive, "--map", &map]);
    assert!(checked.contains("UCARL (carl of Slack, ") && !checked.contains("UBOB (bob"), "{checked}");
    assert!(checked.contains("several users are matched to bob@example.com: UBOB, UCARL"), "{checked}");
    let checked = import_json(&cluster, &["check", &archive, "--map", &map]);
    assert_eq!(checked["roomsWithoutMembers"], json!(["board"]), "{checked}");

    import(&cluster, &[&archive, "--private"]);
    assert_eq!(room_named(&ann, "ops").await.visibility(), Visibility::Private);

    ann.create_room("OPS", "", Visibility::Public).await.unwrap();
    run_and_approve(&cluster, &["audit", "retention", "set", "30d"]);
    let checked = import_json(&cluster, &["check", &archive]);
    assert_eq!((&checked["erasedByRetention"], &checked["existingNames"]), (&json!(7), &json!(["ops"])));
}

#[test]
fn check_works_without_a_cluster_and_names_a_damaged_archive() {
    let export = export();
    let mut message = slack_message("UANN", 9, "");
    message["files"] = json!([{"id": "F2", "name": "a\u{1b}[2Jb.txt", "url_private": "https://files.example.com/F2"}]);
    export.write_json("ops/2020-09-14.json", &json!([message]));
    let archive = export.zip("export.zip");
    let checked = backup::run(hansard().args(["import", "check", &archive])).unwrap();
    assert!(checked.contains("1 public, 1 private, 2 direct") && checked.contains("Not checked: users"), "{checked}");
    assert!(!checked.contains('\u{1b}') && !checked.contains(LINK_TOKEN), "{checked}");

    let absent = ["import", "check", &archive, "--files", &export.beside("absent")];
    assert!(failure(hansard().args(absent), 1).contains("is not a directory"));

    let content = std::fs::read(&archive).unwrap();
    std::fs::write(&archive, &content[..content.len() / 2]).unwrap();
    assert!(failure(hansard().args(["import", "check", &archive]), 1).contains("export.zip"));
}
