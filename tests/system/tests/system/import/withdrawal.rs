//! Withdrawing an import, and importing again.

use hansard_client::v1::{Role, RoomFilter, Visibility};
use serde_json::{Value, json};

use super::fixtures::{
    SMALL_CLUSTER, create_accounts, failure, import, import_json, joined_rooms, messages, readable, room_named,
    slack_message,
};
use super::repair::{direct_messages, export};
use crate::audit::{as_second_operator, run_and_approve};
use crate::harness::Cluster;
use crate::traffic::client;

fn approve_withdrawal(cluster: &Cluster, number: &str) {
    let request = import_json(cluster, &["withdraw", number])["approvalRequest"].clone();
    assert_eq!(import_json(cluster, &["withdraw", number])["approvalRequest"], request, "it is requested once");
    assert!(cluster.run("alice", 0, &["operator", "acts"]).contains(&format!("withdraw import {number}")));
    let approved = as_second_operator(cluster, &["operator", "approve", request.as_str().unwrap()]);
    assert!(approved.status.success(), "{approved:?}");
}

// Promise holds-preserve: A withdrawal hides held messages from users, and erases them only once the hold is lifted.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn withdrawal_needs_approval_respects_holds_and_allows_a_new_import() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), export());
    let ids = create_accounts(&cluster, &["ann", "bob"]);
    let (path, ann, bob) = (export.path(), client(&cluster, "ann").await, client(&cluster, "bob").await);
    let mut kept = slack_message("UANN", 4, "Plan");
    (kept["pinned_to"], kept["reactions"]) = (json!(["C1"]), json!([{"name": "+1", "users": ["UBOB"], "count": 1}]));
    export.write_json("ops/2020-09-13.json", &json!([kept, slack_message("UANN", 5, "Personal data")]));
    let number = import(&cluster, &[&path])["import"].to_string();
    let (ops, board) = (room_named(&ann, "ops").await.id, room_named(&ann, "board").await.id);
    let seq = messages(&ann, &ops).await[1].seq.to_string();
    cluster.run("alice", 0, &["audit", "erase", &ops, &seq, "--ground", "GDPR 17(1)(b)"]);
    cluster.run("alice", 0, &["audit", "case", "open", "1", "Deals"]);
    let hold = ["audit", "hold", "place", "--case", "1", "--reason", "court", "--room", &board, "--output", "json"];
    let hold: Value = serde_json::from_str(&cluster.run("alice", 0, &hold)).unwrap();
    let alice = client(&cluster, "alice").await;
    let unapproved = alice.withdraw_import(number.parse().unwrap(), "").await;
    assert_eq!(unapproved.unwrap_err().reason(), Some("SECOND_PERSON"));

    approve_withdrawal(&cluster, &number);
    let output = failure(&mut cluster.command("alice", 0, &["import", "withdraw", &number]), 3);
    assert!(output.contains("Erased messages: 4.") && output.contains("1 under a legal hold"), "{output}");
    for user in [&ann, &bob] {
        assert_eq!(joined_rooms(user).await, []);
        assert_eq!([readable(user, &ops).await, readable(user, &board).await].concat(), [""; 0]);
    }
    assert_eq!(bob.list_rooms(RoomFilter::Public, 10, "").await.unwrap().rooms, []);
    assert_eq!(bob.join(&ops).await.unwrap_err().reason(), Some("ROOM_UNKNOWN"));
    run_and_approve(&cluster, &["audit", "hold", "lift", hold["id"].as_str().unwrap()]);
    assert_eq!(import_json(&cluster, &["withdraw", &number])["erased"], 1);

    assert!(failure(&mut cluster.command("alice", 0, &["import", &path]), 3).contains("was withdrawn"));
    let report = import(&cluster, &[&path, "--private"]);
    let added = ["messages", "reactions", "pins"].map(|kind| &report[kind]["added"]);
    assert_eq!(added, [5, 1, 1], "{report}");
    let room = room_named(&ann, "ops").await;
    assert_eq!((&room.id, room.visibility(), room.role()), (&ops, Visibility::Private, Role::Owner));
    assert_eq!(readable(&bob, &ops).await, ["Plan"], "an erased message does not come back");
    assert_eq!(messages(&ann, &ops).await.last().unwrap().sender, ids[0]);
    assert_eq!(direct_messages(&ann).await, [["Lunch?", "Oops", "Yes"]]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn withdrawal_leaves_other_imports_and_what_users_wrote() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), export());
    create_accounts(&cluster, &["ann", "bob"]);
    let (path, ann, bob) = (export.path(), client(&cluster, "ann").await, client(&cluster, "bob").await);
    let write_board = |members: [&str; 2]| {
        let board =
            json!({"id": "G1", "name": "board", "creator": "UANN", "members": members, "topic": {"value": "Deals"}});
        export.write_json("groups.json", &json!([board]));
    };
    write_board(["UANN", "UCARL"]);
    let first = import(&cluster, &[&path])["import"].to_string();
    let board = room_named(&ann, "board").await.id;
    ann.send(&board, "Live").await.unwrap();
    write_board(["UANN", "UBOB"]);
    let many: Vec<Value> = (10..610).map(|at| slack_message("UBOB", at, "Wrong")).collect();
    export.write_json("board/2020-09-14.json", &json!(many));
    let second = import(&cluster, &[&path])["import"].to_string();
    assert_eq!(readable(&bob, &board).await.len(), 601);

    approve_withdrawal(&cluster, &second);
    let done = import_json(&cluster, &["withdraw", &second]);
    assert_eq!([&done["erased"], &done["removedMembers"]], [600, 1], "{done}");
    assert_eq!(readable(&ann, &board).await, ["Agenda", "Live"]);
    approve_withdrawal(&cluster, &first);
    assert_eq!(import_json(&cluster, &["withdraw", &first])["roomsInUse"], json!([board]));
    assert_eq!(readable(&ann, &board).await, ["Live"]);
    assert_eq!(room_named(&ann, "board").await.topic, "");
    import(&cluster, &[&path]);
    assert_eq!(room_named(&ann, "board").await.topic, "Deals");
}
