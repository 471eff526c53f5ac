//! An office loses one link, then all links, and then its machines. Its disks and one sender's device survive.

use std::process::Output;

use hansard_client::{Client, Config, Settled, v1::Event};
use serde_json::Value;
use tokio::time::timeout;

use crate::harness::{BANGALORE, BOSTON, Cluster, DENVER, TEST_TIMEOUT, eventually, hansard};
use crate::policy::activate_policy;
use crate::record::{export, lines};

pub(crate) fn printed(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// Runs a command line, split at spaces, that must succeed. Returns its stdout and stderr.
pub(crate) fn run(cluster: &Cluster, who: &str, router: usize, line: &str) -> String {
    let output = cluster.try_run(who, router, &line.split(' ').collect::<Vec<_>>());
    assert!(output.status.success(), "{line}: {output:?}");
    printed(&output)
}

/// The first line of a command's JSON output.
pub(crate) fn json(cluster: &Cluster, who: &str, router: usize, line: &str) -> Value {
    serde_json::from_str(run(cluster, who, router, &format!("{line} --output json")).lines().next().unwrap()).unwrap()
}

pub(crate) async fn until_status_shows(cluster: &Cluster, router: usize, text: &str) {
    eventually(text, || printed(&cluster.try_run("operator1", router, &["cluster", "status"])).contains(text)).await;
}

pub(crate) async fn connect(cluster: &Cluster, who: &str, router: usize) -> Client {
    let config = Config::new([cluster.ready.routers[router].grpc.clone()], cluster.token(who));
    Client::connect(Config { deadline: TEST_TIMEOUT, connect_deadline: TEST_TIMEOUT, ..config }).await.unwrap()
}

pub(crate) fn approve_open_request(cluster: &Cluster) -> String {
    let approval = json(cluster, "operator2", BOSTON, "operator acts --open");
    run(cluster, "operator2", BOSTON, &format!("operator confirm {}", approval["id"].as_str().unwrap()))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_failed_link_is_relayed_and_a_strict_office_never_acks_in_isolation() {
    let cluster = &Cluster::start(&["--offices", "--no-search", "--no-files", "--no-push"]);
    let requested = run(cluster, "operator1", BOSTON, "cluster office set bangalore --strict true");
    assert!(requested.contains("* --strict true"), "{requested}");
    let approved = approve_open_request(cluster);
    assert!(approved.contains("* --strict true") && approved.contains("strict mode ON"), "{approved}");
    let (carol, boston) = (connect(cluster, "carol", BANGALORE).await, cluster.room("boston"));
    carol.join(boston).await.unwrap();

    cluster.dev(&["cut", "bangalore", "--from", "boston", "--quiet"]);
    until_status_shows(cluster, DENVER, "via denver").await;
    for room in [boston, cluster.room("general"), cluster.room("bangalore")] {
        assert!(!carol.is_provisional(&carol.send(room, "over the relay").await.unwrap()));
    }
    cluster.dev(&["join", "bangalore"]);
    eventually("the links are direct", || !run(cluster, "operator1", DENVER, "cluster status").contains("LINKS")).await;

    cluster.dev(&["cut", "bangalore", "--quiet"]);
    until_status_shows(cluster, BANGALORE, "In strict mode, its rooms are read-only").await;
    let (room, id) = (cluster.room("bangalore"), hansard_client::RequestId::fresh());
    let send = |within| carol.send_with(room, "not without a copy", id, tokio::time::Instant::now() + within);
    let refusal = async { while send(TEST_TIMEOUT / 30).await.unwrap_err().reason() != Some("NO_OFF_SITE_COPY") {} };
    timeout(TEST_TIMEOUT, refusal).await.expect("the office says why it does not ack");
    cluster.dev(&["join", "bangalore"]);
    assert!(!carol.is_provisional(&send(TEST_TIMEOUT).await.unwrap()));
}

// Promise acks-survive-office-loss.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn provisional_messages_survive_on_a_device_or_on_the_offices_disks() {
    let cluster = &Cluster::start(&["--offices", "--no-files", "--no-push"]);
    activate_policy(cluster, "content = [{ name = 'Projects', words = ['falcon'], answer = 'hold' }]");
    let carol = |line: &str| run(cluster, "carol", BANGALORE, line);
    let seq = |line: &str| json(cluster, "carol", BANGALORE, line)["seq"].as_str().unwrap().to_owned();
    let room = carol("room create plans").trim().to_owned();
    carol(&format!("room invite {room} bob"));
    carol(&format!("room invite {room} dave"));
    carol(&format!("room invite {room} erin"));
    let erin = connect(cluster, "erin", BANGALORE).await;
    let password = seq(&format!("send {room} hunter2"));
    let [cancelled, wanted] = ["cancelled", "wanted"].map(|text| seq(&format!("send {room} {text} --at 1h")));
    carol(&format!("send {room} heron"));
    carol("send general heron");
    eventually("both are indexed", || carol("search heron").matches("heron").count() == 2).await;
    let dave = connect(cluster, "dave", BANGALORE).await;
    let mut settlements = dave.settlements();

    cluster.dev(&["cut", "bangalore", "--quiet"]);
    let revoked = run(cluster, "operator1", BOSTON, "token revoke --person erin");
    assert!(revoked.contains("the office bangalore has not received") && !revoked.contains("denver"), "{revoked}");
    assert!(dave.is_provisional(&dave.send(&room, "on-a-device").await.unwrap()));
    until_status_shows(cluster, BANGALORE, "ISOLATED").await;
    assert!(carol(&format!("send {room} on-the-disks")).contains("provisional"));
    run(cluster, "erin", BANGALORE, &format!("send {room} revoked"));
    assert!(printed(&cluster.try_run("carol", BANGALORE, &["send", &room, "falcon"])).contains("HELD_FOR_REVIEW"));
    carol(&format!("redact {room} {password}"));
    assert!(carol(&format!("room remove {room} bob")).contains("the office boston has not received"));
    carol(&format!("scheduled cancel {room} {cancelled}"));
    run(cluster, "operator1", BANGALORE, "operator cut frank --reason stolen");
    let found = carol("search heron");
    assert!(found.matches("heron").count() == 1 && found.contains("incomplete"), "{found}");
    let error = dave.join(cluster.room("boston")).await.unwrap_err().to_string();
    assert!(error.contains("the office boston is unreachable"), "{error}");

    for name in ["router3", "node3", "node6"] {
        cluster.dev(&["kill", name]);
    }
    let recover = || {
        let (mut command, data) = (hansard(), cluster.data());
        command.arg("recover-office").args([data.join("node3"), data.join("node6")]);
        command.arg("--config").arg(data.join("dev/node1.toml")).output().unwrap()
    };
    let early = recover();
    assert_eq!(early.status.code(), Some(3), "there was no failover yet: {early:?}");
    let loss = "messages written in the office bangalore between 2";
    assert!(run(cluster, "operator1", BOSTON, "cluster failover bangalore --gone").contains(loss));
    assert!(approve_open_request(cluster).contains(loss));
    timeout(TEST_TIMEOUT, dave.settled()).await.unwrap().unwrap();
    assert!(matches!(settlements.try_recv().unwrap().outcome, Settled::Resent(_)));
    let carol = |line: &str| run(cluster, "carol", BOSTON, line);
    assert!(carol(&format!("history {room}")).contains(loss));
    assert_eq!(carol("scheduled").matches("SCHEDULE_UNCONFIRMED").count(), 2);

    let (first, second) = (recover(), recover());
    assert!(first.status.success() && printed(&first).contains("7 recovered, 1 already present"), "{first:?}");
    assert!(second.status.success() && printed(&second).contains("0 recovered, 8 already present"), "{second:?}");
    let folder = tempfile::tempdir().unwrap();
    eventually("the revoked author is recorded once", || {
        export(cluster, folder.path(), &[]);
        let is_noted = |line: &&Value| line["kind"] == "revoked_spoke" && line["person"] == *erin.person();
        lines(folder.path()).concat().iter().filter(is_noted).count() == 1
    })
    .await;
    let events = dave.history(&room, 0, 0, 100).await.unwrap().events;
    let messages = events.iter().filter(|event| event.kind == "message");
    let shown = |event: &Event| (event.text.clone(), event.recovered);
    let expected = [("", false), ("heron", false), ("on-a-device", false), ("on-the-disks", true), ("revoked", true)];
    assert_eq!(messages.map(shown).collect::<Vec<_>>(), expected.map(|(text, is)| (text.to_owned(), is)));
    assert_eq!(cluster.try_run("bob", BOSTON, &["send", &room, "still here?"]).status.code(), Some(6));
    assert!(!cluster.try_run("frank", BOSTON, &["send", "general", "still here?"]).status.success());
    run(cluster, "operator1", BOSTON, "audit case open 7 Supervision");
    run(cluster, "operator1", BOSTON, &format!("audit scope give alice --case 7 --room {room}"));
    approve_open_request(cluster);
    let held = run(cluster, "alice", BOSTON, "audit queue list --case 7 --reason daily");
    assert_eq!(held.matches("falcon").count(), 1, "{held}");
    carol(&format!("scheduled confirm {room} {wanted}"));
    let scheduled = carol("scheduled");
    assert!(scheduled.contains("wanted") && !scheduled.contains("cancelled"), "{scheduled}");
}
