//! An import that is stopped and killed on the way.

use std::process::Stdio;
use std::time::{Duration, Instant};

use hansard_client::Client;
use serde_json::{Value, json};

use super::fixtures::{
    ExportDir, SMALL_CLUSTER, create_accounts, import_json, joined_rooms, messages, request_and_approve, room_named,
    slack_message,
};
use crate::harness::{Cluster, TEST_TIMEOUT};
use crate::traffic::client;

/// Enough for about a hundred requests, so that most are still to come when a signal arrives.
const MESSAGES: i64 = 40_000;

/// Waits until the user's only room has more than `seq` entries, and returns their number.
async fn grown_beyond(user: &Client, seq: u64) -> u64 {
    let deadline = Instant::now() + TEST_TIMEOUT;
    loop {
        if let Some(room) = joined_rooms(user).await.first().filter(|room| room.head_seq > seq) {
            return room.head_seq;
        }
        assert!(Instant::now() < deadline, "the import makes no progress");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn interrupted_import_continues_without_duplicates() {
    let (cluster, export) = (Cluster::start(&[&SMALL_CLUSTER[..], &["--no-files"][..]].concat()), ExportDir::slack());
    create_accounts(&cluster, &["ann"]);
    let day: Vec<Value> = (0..MESSAGES).map(|number| slack_message("UCARL", number, &number.to_string())).collect();
    export.write_json("ops/2020-09-13.json", &json!(day));
    let (path, ann) = (export.path(), client(&cluster, "ann").await);
    request_and_approve(&cluster, &[&path]);

    let mut seq = 0;
    for (signal, code) in [("INT", Some(1)), ("KILL", None)] {
        let mut command = cluster.command("alice", 0, &["import", &path]);
        let run = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        seq = grown_beyond(&ann, seq + 2_000).await;
        cluster.signal(run.id(), signal);
        let output = run.wait_with_output().unwrap();
        assert_eq!(output.status.code(), code, "{output:?}");
        if code.is_some() {
            assert!(String::from_utf8_lossy(&output.stdout).contains("has NOT finished"), "{output:?}");
            assert!(String::from_utf8_lossy(&output.stderr).contains("run the same command again"), "{output:?}");
        }
        assert_eq!(import_json(&cluster, &["list"])["state"], "IMPORT_STATE_APPROVED");
        seq = grown_beyond(&ann, seq - 1).await;
    }

    let report = import_json(&cluster, &[&path]);
    let [added, present] = ["added", "alreadyPresent"].map(|outcome| report["messages"][outcome].as_i64().unwrap());
    assert!(added > 0 && present > 0 && added + present == MESSAGES, "{report}");
    let history = messages(&ann, &room_named(&ann, "ops").await.id).await;
    assert!(history.iter().map(|message| message.text.parse::<i64>().unwrap()).eq(0..MESSAGES));
    let listed = import_json(&cluster, &["list"]);
    assert_eq!(listed["state"], "IMPORT_STATE_FINISHED");
    let recorded = json!({"name": "messages", "count": MESSAGES.to_string()});
    assert!(listed["imported"].as_array().unwrap().contains(&recorded), "{listed}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_runs_leave_no_uploads_behind() {
    let (cluster, export) = (Cluster::start(&SMALL_CLUSTER), ExportDir::slack());
    let mut day = Vec::new();
    for number in 0..4 {
        let ids: Vec<String> = (0..10).map(|file| format!("F{number}{file}")).collect();
        ids.iter().for_each(|id| export.write(&format!("__uploads/{id}/a.txt"), id.as_bytes()));
        let mut message = slack_message("UCARL", number, "Files");
        message["files"] = ids.iter().map(|id| json!({"id": id, "name": "a.txt"})).collect();
        day.push(message);
    }
    export.write_json("ops/2020-09-13.json", &json!(day));
    let (path, temporary) = (export.path(), tempfile::tempdir().unwrap());
    request_and_approve(&cluster, &[&path]);
    let command = || {
        let mut command = cluster.command("alice", 0, &["import", &path]);
        command.env("TMPDIR", temporary.path()).stdout(Stdio::null());
        command
    };
    let journaled = || {
        let journals = std::fs::read_dir(temporary.path()).unwrap().flatten();
        let text: String = journals.flat_map(|journal| std::fs::read_to_string(journal.path())).collect();
        text.lines().map(str::to_owned).collect::<Vec<_>>()
    };

    let (mut run, deadline) = (command().spawn().unwrap(), Instant::now() + TEST_TIMEOUT);
    while journaled().len() < 2 {
        assert!(Instant::now() < deadline && run.try_wait().unwrap().is_none(), "no upload was seen in progress");
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    run.kill().unwrap();
    run.wait().unwrap();
    let abandoned = journaled();

    assert!(command().status().unwrap().success());
    assert_eq!(std::fs::read_dir(temporary.path()).unwrap().count(), 0);
    let operator = client(&cluster, "alice").await;
    for upload in abandoned {
        assert!(operator.cancel_upload(&upload).await.is_err(), "the second run has cancelled it");
    }
}
