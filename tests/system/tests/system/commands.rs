//! The client commands of the CLI: output, errors and exit codes.

use std::{
    io::{BufRead, BufReader},
    process::Stdio,
};

use serde_json::Value;

use crate::harness::{Cluster, hansard, request_id, shared};

fn json(line: &str) -> Value {
    serde_json::from_str(line.trim()).unwrap_or_else(|error| panic!("{error} in {line:?}"))
}

fn create(cluster: &Cluster, name: &str) -> String {
    let room = json(&cluster.run("alice", 0, &["room", "create", name, "--output", "json"]));
    room["id"].as_str().expect("an id").to_owned()
}

/// Parses a number, which ProtoJSON may encode as a string.
fn number(value: &Value) -> u64 {
    value.as_u64().or_else(|| value.as_str()?.parse().ok()).unwrap_or_else(|| panic!("{value} is not a number"))
}

#[test]
fn tail_receives_a_message_sent_through_another_router() {
    let cluster = shared();
    let room = create(cluster, "general");
    cluster.run("alice", 0, &["room", "invite", &room, "bob"]);
    let mut tail =
        cluster.command("bob", 1, &["tail", &room, "--output", "json"]).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(tail.stdout.take().unwrap()).lines();
    let sent = json(&cluster.run("alice", 0, &["send", &room, "hello, Denver", "--output", "json"]));
    assert_eq!(sent["room"], room.as_str());
    assert!(sent["time"].as_str().unwrap().ends_with('Z'));
    loop {
        let event = json(&lines.next().expect("tail keeps running").unwrap());
        if event["kind"] == "message" {
            assert_eq!(number(&event["seq"]), number(&sent["seq"]));
            assert_eq!((&event["text"], &event["senderName"]), (&"hello, Denver".into(), &"alice".into()));
            assert_eq!(event["sender"].as_str().unwrap().len(), 32);
            break;
        }
    }
    tail.kill().unwrap();
    tail.wait().unwrap();
}

#[test]
fn every_command_for_rooms_and_messages_works() {
    let cluster = shared();
    let room = create(cluster, "commands");
    let run = |who: &str, router: usize, args: &[&str]| {
        let mut all = args.to_vec();
        all.extend(["--output", "json"]);
        cluster.run(who, router, &all)
    };
    run("alice", 1, &["room", "invite", &room, "bob"]);
    run("alice", 0, &["room", "role", &room, "bob", "owner"]);
    let sent = json(&run("bob", 1, &["send", &room, "first"]));
    let seq = number(&sent["seq"]).to_string();
    run("bob", 0, &["edit", &room, &seq, "first, edited"]);
    run("bob", 0, &["redact", &room, &seq]);
    assert_eq!(run("alice", 0, &["room", "members", &room]).lines().count(), 2);
    assert!(run("alice", 1, &["room", "list"]).contains(&room));
    let history = run("alice", 0, &["history", &room]);
    let kinds: Vec<String> = history.lines().map(|l| json(l)["kind"].as_str().unwrap().to_owned()).collect();
    assert_eq!(kinds, ["room_created", "invited", "role", "message", "edit", "redaction"]);
    run("alice", 0, &["room", "remove", &room, "bob"]);
    let refused = cluster.try_run("bob", 0, &["send", &room, "too late"]);
    // To a non-member, a private room looks like a room that does not exist.
    assert_eq!(refused.status.code(), Some(6), "{}", String::from_utf8_lossy(&refused.stderr));
    let direct = json(&run("alice", 0, &["dm", "bob"]));
    assert_eq!(json(&run("bob", 1, &["dm", "alice"]))["id"], direct["id"]);
    let public = json(&run("alice", 0, &["room", "create", "lobby", "--public"]));
    let public = public["id"].as_str().unwrap();
    run("bob", 1, &["room", "join", public]);
    run("bob", 1, &["room", "leave", public]);
    let status = json(&run("bob", 0, &["cluster", "status"]));
    assert_eq!(status["nodes"].as_array().unwrap().len(), 3);
}

// Promise retries-are-safe.
#[test]
fn command_repeated_with_same_request_id_takes_effect_once() {
    let cluster = shared();
    let twice = |args: &[&str]| {
        let id = request_id();
        let mut all = args.to_vec();
        all.extend(["--request-id", &id, "--output", "json"]);
        let (first, again) = (json(&cluster.run("alice", 0, &all)), json(&cluster.run("alice", 1, &all)));
        assert_eq!(first, again, "{args:?}");
        first
    };
    let room = twice(&["room", "create", "repeated"])["id"].as_str().expect("an id").to_owned();
    assert_eq!(number(&twice(&["room", "invite", &room, "bob"])["seq"]), 2);
    assert_eq!(number(&twice(&["send", &room, "once"])["seq"]), 3);
    assert_eq!(number(&twice(&["edit", &room, "3", "once, edited"])["seq"]), 4);
    assert_eq!(number(&twice(&["redact", &room, "3"])["seq"]), 5);
    assert_eq!(number(&twice(&["room", "remove", &room, "bob"])["seq"]), 6);
    let id = request_id();
    let send = |text| cluster.try_run("alice", 0, &["send", &room, text, "--request-id", &id]).status.code();
    assert_eq!((send("one"), send("another"), send("-")), (Some(0), Some(3), Some(2)));
    assert_eq!(cluster.try_run("alice", 0, &["send", &room, "x", "--request-id", "y"]).status.code(), Some(2));
}

// Promise one-person-one-account: A misspelt name does not create a user.
#[test]
fn misspelt_name_does_not_create_a_user() {
    let cluster = shared();
    let room = create(cluster, "typos");
    for args in [
        &["token", "revoke", "--person", "bbo"][..],
        &["room", "remove", &room, "bbo"],
        &["room", "role", &room, "bbo", "owner"],
        &["dm", "bbo"],
    ] {
        let refused = cluster.try_run("alice", 0, args);
        let stderr = String::from_utf8_lossy(&refused.stderr);
        assert_eq!(refused.status.code(), Some(6), "{args:?}: {stderr}");
        assert!(stderr.contains("user \"bbo\" not found"), "{args:?}: {stderr}");
    }
    assert!(!cluster.run("alice", 1, &["people"]).contains("bbo"));
    // A user who has never signed in can be invited, and with `--unseen` can have their tokens revoked.
    cluster.run("alice", 0, &["room", "invite", &room, "a-newcomer"]);
    cluster.run("alice", 1, &["room", "remove", &room, "a-newcomer"]);
    cluster.run("alice", 0, &["token", "revoke", "--person", "another-newcomer", "--unseen"]);
    let people = cluster.run("alice", 0, &["people"]);
    assert!(people.contains("a-newcomer") && people.contains("another-newcomer"), "{people}");
}

#[test]
fn default_output_is_human_readable() {
    let cluster = shared();
    let room = create(cluster, "tables");
    cluster.run("alice", 0, &["send", &room, "for human eyes"]);
    let history = cluster.run("alice", 0, &["history", &room]);
    assert!(history.contains("alice") && history.contains("for human eyes"), "{history}");
    let older = cluster.try_run("alice", 0, &["history", &room, "--max-staleness", "0.5"]);
    let stderr = String::from_utf8_lossy(&older.stderr);
    assert!(older.status.success() && stderr.starts_with("(the data is at most 0."), "{stderr}");
    let nodes = cluster.run("alice", 0, &["cluster", "status"]);
    assert!(nodes.contains("boston") && nodes.contains("bangalore"), "{nodes}");
}

#[test]
fn errors_suggest_a_fix_and_set_the_exit_code() {
    let cluster = shared();
    let unset = hansard().args(["room", "list"]).output().unwrap();
    let stderr = String::from_utf8_lossy(&unset.stderr).into_owned();
    assert!(!unset.status.success() && stderr.contains("HANSARD_ROUTER"), "{stderr}");
    assert_eq!(hansard().args(["send"]).output().unwrap().status.code(), Some(2));
    let mut bad = cluster.command("alice", 0, &["room", "list"]);
    let refused = bad.env("HANSARD_TOKEN", "nonsense").output().unwrap();
    assert!(!refused.status.success());
    assert!(String::from_utf8_lossy(&refused.stderr).contains("token"));
    let refused = cluster.try_run("bob", 0, &["token", "revoke", "--id", "x"]);
    let stderr = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(refused.status.code() == Some(3) && stderr.contains("use a token with the role \"operator\""), "{stderr}");
    for shell in ["bash", "zsh", "fish"] {
        assert!(hansard().args(["completions", shell]).output().unwrap().stdout.len() > 1_000);
    }
}
