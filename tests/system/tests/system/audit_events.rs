//! The audit events that record the actions of auditors and records officers.

use std::io::Cursor;

use hansard_client::{Draft, v1::Visibility};
use serde_json::Value;

use crate::{
    audit::run_and_approve,
    harness::{Cluster, eventually, request_id, shared},
    people::http,
    record::worker,
    traffic::client,
};

/// Returns a case's audit events, newest first.
fn log(cluster: &Cluster, case: &str) -> Vec<Value> {
    let log = cluster.run("alice", 0, &["audit", "log", "--case", case, "--output", "json"]);
    log.lines().map(|event| serde_json::from_str(event).unwrap()).collect()
}

// Promise all-is-recorded: The audit events say what was read, who approved what, and who ended it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn audited_access_records_what_was_read() {
    let cluster = shared();
    let [writer, auditor] = ["writer", "auditor"].map(|name| format!("{name}-{}", request_id()));
    let (fay, _) = (client(cluster, &writer).await, client(cluster, &auditor).await);
    let room = fay.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    let plan = fay.upload("plan.txt", &mut Cursor::new("a plan")).await.expect("uploaded");
    let seq = fay.send_draft(&room, &Draft::new("The plan").attaching(plan)).await.expect("sent").seq;
    let case = request_id();
    cluster.run("alice", 0, &["audit", "case", "open", &case, "A leak"]);
    run_and_approve(cluster, &["audit", "scope", "give", &auditor, "--case", &case, "--room", &room]);

    let read = |part: &[&str]| {
        let command = ["audit", "read", &room, "--case", &case, "--reason", "who knew"];
        cluster.run(&auditor, 0, &[&command[..], part].concat())
    };
    read(&[]);
    read(&["--before", "3", "--limit", "2", "--as-written", "--people"]);
    read(&["--after", "1", "--at", "2100-01-01T00:00:00Z"]);
    let (token, file) = (cluster.token(&auditor), format!("/v1/files/{room}/{seq}/1?case={case}&reason=plan"));
    eventually("the file can be opened", || http(cluster, "GET", &file, &token, &Value::Null).0 == 200).await;

    let log = log(cluster, &case);
    for what in [
        "conversation up to the latest entry, 100 or fewer entries",
        "conversation before seq 3, 2 or fewer entries, with original and deleted text, with membership history",
        "conversation from seq 2, 100 or fewer entries, as of 2100-01-01T00:00:00Z",
        &format!("file 1 of message {seq}"),
    ] {
        assert!(log.iter().any(|event| event["what"] == what && event["room"] == *room), "{what}: {log:?}");
    }
}

// Promise all-is-recorded.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn case_log_records_who_requested_approved_and_closed() {
    let cluster = shared();
    let [writer, auditor] = ["writer", "auditor"].map(|name| format!("{name}-{}", request_id()));
    let (fay, _) = (client(cluster, &writer).await, client(cluster, &auditor).await);
    let room = fay.create_room("plans", "", Visibility::Private).await.expect("a room").id;
    let case = request_id();
    cluster.run("alice", 0, &["audit", "case", "open", &case, "A leak"]);
    run_and_approve(cluster, &["audit", "scope", "give", &auditor, "--case", &case, "--room", &room]);
    let place = ["audit", "hold", "place", "--case", &case, "--reason", "court", "--room", &room, "--output", "json"];
    let hold: Value = serde_json::from_str(&cluster.run("alice", 0, &place)).unwrap();
    let hold = hold["id"].as_str().expect("an id");
    run_and_approve(cluster, &["audit", "hold", "lift", hold]);
    assert!(cluster.run("alice", 0, &["audit", "case", "close", &case]).contains("A leak"));

    let log = log(cluster, &case);
    let kinds: Vec<_> = log.iter().map(|event| event["kind"].as_str().unwrap_or_default()).collect();
    let (requested, approved) = ("act_asked", "act_confirmed");
    assert_eq!(kinds, ["case_saved", approved, requested, "hold_placed", approved, "scope_asked", "case_saved"]);
    let (alice, olga) = (&log[0]["person"], &log[1]["person"]);
    assert_ne!(alice, olga);
    let people: Vec<_> = log.iter().map(|event| &event["person"]).collect();
    assert_eq!(people, [alice, olga, alice, alice, olga, alice, alice]);
    assert_eq!(log[0]["what"], "closed: A leak");
    assert_eq!(log[1]["what"], format!("lift hold {hold}"));
    let approved = cluster.run("alice", 0, &["audit", "log", "--case", &case, "--kind", approved]);
    assert!(approved.contains(hold) && !approved.contains("hold_placed"), "{approved}");
}

// Promise audits-are-scoped: Usage statistics need two people's approval, and cover only groups of ten or more users,
// so that no smaller figure can be derived.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn usage_statistics_require_an_approved_scope() {
    let cluster = shared();
    let (manager, case) = (format!("manager-{}", request_id()), request_id());
    client(cluster, &manager).await;
    let statistics = |month: &str| {
        let output = worker(cluster, &["figures", "--month", month, "--case", &case, "--reason", "quarter"]).output();
        let output = output.expect("the worker runs");
        (output.status.code(), String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned())
    };
    cluster.run("alice", 0, &["audit", "case", "open", &case, "How we work"]);
    let (code, printed) = statistics("2020-02");
    assert!(code == Some(3) && printed.contains("audit scope give --figures-alone"), "{printed}");
    let give = ["audit", "scope", "give", &manager, "--case", &case, "--from", "2020-01-01", "--figures-alone"];
    run_and_approve(cluster, &give);
    let (code, printed) = statistics("2020-02");
    assert!(
        code == Some(0) && printed.contains("no anonymous statistics are available"),
        "that month has no messages: {printed}"
    );
    let (code, printed) = statistics("2019-11");
    assert!(
        code == Some(3) && printed.contains("audit scope give --figures-alone"),
        "the scope does not cover that month: {printed}"
    );
    let (code, printed) = statistics("2999-01");
    assert!(code == Some(3) && printed.contains("after the month ends"), "{printed}");

    let read = cluster.try_run(&manager, 0, &["audit", "rooms", "--case", &case, "--reason", "who writes"]);
    assert_eq!(read.status.code(), Some(3), "{}", String::from_utf8_lossy(&read.stderr));
    assert!(log(cluster, &case).iter().any(|event| event["what"] == "anonymous statistics for 2020-02"));
    let scopes = cluster.run("alice", 0, &["audit", "scope", "list", "--case", &case]);
    assert!(scopes.contains("anonymous statistics"), "{scopes}");
}
