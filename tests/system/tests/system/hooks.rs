//! `hansard hook`, and incoming webhooks while processes are killed.

use std::{
    process::Command,
    sync::atomic::{AtomicBool, AtomicUsize, Ordering},
    thread,
    time::{Duration, Instant},
};

use hansard_client::v1::GetClusterStatusResponse;
use serde_json::{Value, json};

use crate::{
    harness::{Cluster, Hook, Receiver, TEST_TIMEOUT, post_json, request_id, shared},
    policy::activate_policy,
};

const NO_WORKERS: [&str; 3] = ["--no-search", "--no-files", "--no-push"];

fn create_room(cluster: &Cluster, owner: &str) -> String {
    cluster.run(owner, 0, &["room", "create", "webhooks"]).trim().to_owned()
}

/// Runs a command, checks its exit code and that it printed no result, and returns its standard error.
fn stderr_of(cluster: &Cluster, who: &str, args: &[&str], exit_code: i32) -> String {
    let output = cluster.try_run(who, 0, args);
    assert_eq!((output.status.code(), output.stdout.len()), (Some(exit_code), 0), "{args:?}: {output:?}");
    String::from_utf8(output.stderr).unwrap()
}

fn texts(cluster: &Cluster, who: &str, room: &str) -> Vec<String> {
    let history = cluster.run(who, 0, &["history", room, "--limit", "100000", "--output", "json"]);
    let events = history.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.filter(|event| event["kind"] == "message").map(|event| event["text"].as_str().unwrap().to_owned()).collect()
}

/// Polls until `done` returns true. Panics after [`TEST_TIMEOUT`].
fn wait_until(what: &str, mut done: impl FnMut() -> bool) {
    let deadline = Instant::now() + TEST_TIMEOUT;
    while !done() {
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn owner_creates_rotates_and_revokes_an_incoming_webhook() {
    let cluster = shared();
    let room = create_room(cluster, "hugo");
    cluster.run("hugo", 0, &["room", "invite", &room, "bob"]);
    let post = |url: &str, text: &str| post_json(url.trim_end(), &[], &json!({"text": text}).to_string());

    let create = ["hook", "create", room.as_str(), "Alerts"];
    let without_address = cluster.command("hugo", 0, &create).env_remove("HANSARD_URL").output().unwrap();
    assert_eq!(without_address.status.code(), Some(2), "{without_address:?}");
    stderr_of(cluster, "bob", &create, 3);
    assert_eq!(cluster.run("hugo", 0, &["hook", "list", &room, "--output", "json"]), "");

    let first = cluster.run("hugo", 0, &create);
    assert!(first.starts_with(&format!("{}/hooks/{room}", cluster.ready.routers[0].url)), "{first}");
    assert_eq!(post(&first, "one"), (200, "ok".to_owned()));
    let listed = cluster.run("bob", 0, &["hook", "list", &room]);
    assert!(["Alerts", "incoming", "hugo"].iter().all(|cell| listed.contains(cell)), "{listed}");

    stderr_of(cluster, "bob", &["hook", "rotate", &room, "Alerts"], 3);
    let second = cluster.run("hugo", 1, &["hook", "rotate", &room, "Alerts"]);
    assert_eq!((post(&first, "old secret").0, post(&second, "two").0), (404, 200));

    stderr_of(cluster, "hugo", &["hook", "resume", &room, "Alerts"], 2);
    stderr_of(cluster, "hugo", &["hook", "revoke", &room, "Alarms"], 6);
    cluster.run("hugo", 0, &["hook", "revoke", &room, "Alerts"]);
    assert_eq!(post(&second, "revoked").0, 404);
    assert_eq!(texts(cluster, "bob", &room), ["one", "two"]);
    let history = cluster.run("bob", 0, &["history", &room]);
    for event in ["incoming webhook, which posts as", "replaced the secret of the webhook of", "revoked the webhook of"]
    {
        assert!(history.contains(&format!("{event} bot \"Alerts\"")), "{history}");
    }
}

// Promise retries-are-safe: A retry creates no second webhook, and never prints a secret that does not work.
#[test]
fn retried_command_changes_a_webhook_once() {
    let cluster = shared();
    let room = create_room(cluster, "hilda");
    let [create_id, rotate_id, revoke_id] = [(); 3].map(|()| request_id());
    Hook::create(cluster, "hilda", &room, "CI", &["--request-id", &create_id]);
    let refusal = stderr_of(cluster, "hilda", &["hook", "create", &room, "CI", "--request-id", &create_id], 3);
    assert!(refusal.contains("hansard hook rotate"), "{refusal}");

    let rotate = ["hook", "rotate", room.as_str(), "CI", "--request-id", rotate_id.as_str(), "--output", "json"];
    let hook: Hook = serde_json::from_str(&cluster.run("hilda", 0, &rotate)).unwrap();
    assert!(stderr_of(cluster, "hilda", &rotate, 3).contains("hansard hook rotate"));
    assert_eq!(hook.post(r#"{"text": "passed"}"#).0, 200);

    let revoke =
        ["hook", "revoke", room.as_str(), hook.id.as_str(), "--request-id", revoke_id.as_str(), "--output", "json"];
    assert_eq!(cluster.run("hilda", 0, &revoke), cluster.run("hilda", 1, &revoke));
    assert_eq!(cluster.run("hilda", 0, &["hook", "list", &room, "--output", "json"]), "");
}

#[test]
fn owner_sees_a_paused_command_and_skips_its_backlog() {
    let cluster = Cluster::start(&[&["--nodes", "1", "--routers", "1", "--shards", "1"][..], &NO_WORKERS].concat());
    let (room, receiver) = (create_room(&cluster, "bob"), Receiver::start());
    let url = receiver.url();
    let refusal = stderr_of(&cluster, "bob", &["hook", "create", &room, "Deployer", "--url", &url], 3);
    assert!(refusal.contains("webhook_targets"), "{refusal}");
    activate_policy(&cluster, &receiver.target(true));
    let hook = Hook::create(&cluster, "bob", &room, "Deployer", &["--url", &url, "--command", "/deploy"]);
    assert!(hook.signing_secret.starts_with("whsec_") && hook.url.is_empty(), "{hook:?}");
    let warnings = |policy: &str| {
        let draft = cluster.data().join("draft.toml");
        std::fs::write(&draft, policy).unwrap();
        let output = cluster.try_run("alice", 0, &["policy", "check", draft.to_str().unwrap()]);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    assert!(!warnings(&receiver.target(false)).contains(&hook.id));
    let (id, address) = (&hook.id, receiver.address);
    let expected =
        format!("Webhook {id} in room {room} would be blocked: `webhook_targets` does not allow http://{address}\n");
    assert_eq!(warnings("[[webhook_targets]]\nhost = \"example.org\"\n"), expected);

    receiver.respond(410, "");
    cluster.run("bob", 0, &["send", &room, "/deploy old"]);
    let list = || cluster.run("bob", 0, &["hook", "list", &room]);
    wait_until("the command is paused", || list().contains("paused"));
    let listed = list();
    assert!(["/deploy", url.as_str(), "status 410"].iter().all(|cell| listed.contains(cell)), "{listed}");

    receiver.respond(200, "");
    cluster.run("bob", 0, &["hook", "resume", &room, "/deploy", "--skip"]);
    cluster.run("bob", 0, &["send", &room, "/deploy new & improved"]);
    let deliveries = receiver.wait_for("improved");
    let accepted = deliveries.iter().filter(|delivery| delivery.status == 200).map(|delivery| delivery.field("text"));
    assert_eq!(accepted.collect::<Vec<_>>(), ["new & improved"]);
    let history = cluster.run("bob", 0, &["history", &room]);
    let added = format!("added the command /deploy: bot \"Deployer\" sends its uses to {}", receiver.address);
    assert!(history.contains(&added) && history.contains("and skipped the messages after"), "{history}");
}

/// Posts `text`, which is also the delivery id, to the routers in turn until one responds with `ok`.
fn deliver(urls: &[String], text: &str) {
    let (header, body) = (format!("idempotency-key: {text}"), json!({"text": text}).to_string());
    let mut urls = urls.iter().cycle();
    wait_until("a router accepts the delivery", || {
        let mut curl = Command::new("curl");
        curl.args(["-s", "--noproxy", "*", "--max-time", "30", "-w", " %{http_code}", "-H", &header, "-d", &body]);
        let output = curl.arg(urls.next().unwrap()).output().unwrap();
        let response = String::from_utf8(output.stdout).unwrap();
        // Senders do not retry after a 4xx response, so it would lose the message.
        assert!(!output.status.success() || response == "ok 200" || response.ends_with(" 503"), "{response}");
        response == "ok 200"
    });
}

/// Returns the name of the node that leads the only room shard.
fn leader(cluster: &Cluster) -> String {
    let mut name = None;
    wait_until("the shard has a leader", || {
        let status = cluster.run("alice", 0, &["cluster", "status", "--output", "json"]);
        let status: GetClusterStatusResponse = hansard_proto::json::decode(&status).unwrap();
        let leader = status.shards.iter().find(|shard| shard.name != "meta").unwrap().leader;
        name = status.nodes.into_iter().find(|node| node.id == leader).map(|node| node.name);
        name.is_some()
    });
    name.unwrap()
}

/// Sets the flag when dropped, so that the senders also stop if the test panics.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

// Promise acked-is-durable.
// Promise retries-are-safe: A webhook posts each delivery id once and in order, while routers and nodes are killed.
#[test]
fn kills_lose_and_duplicate_no_delivery() {
    let cluster = Cluster::start(&[&["--nodes", "3", "--routers", "2", "--shards", "1"][..], &NO_WORKERS].concat());
    let room = create_room(&cluster, "alice");
    let hook = Hook::create(&cluster, "alice", &room, "Alerts", &[]);
    let routers = &cluster.ready.routers;
    let urls = [0, 1].map(|router| hook.url.replace(&routers[0].url, &routers[router].url));
    let (accepted, stop) = ([AtomicUsize::new(0), AtomicUsize::new(0)], AtomicBool::new(false));
    let counts = || accepted.each_ref().map(|count| count.load(Ordering::SeqCst));
    let wait_for_more = || {
        let before = counts();
        wait_until("both senders progress", || counts().iter().zip(before).all(|(now, before)| *now >= before + 3));
    };
    thread::scope(|scope| {
        let _stop = StopOnDrop(&stop);
        // Each sender prefers a different router, so that every kill can interrupt a request.
        for (sender, count) in accepted.iter().enumerate() {
            let (urls, stop) = ([urls[sender].clone(), urls[1 - sender].clone()], &stop);
            scope.spawn(move || {
                while !stop.load(Ordering::SeqCst) {
                    deliver(&urls, &format!("sender {sender} alert {}", count.load(Ordering::SeqCst)));
                    count.fetch_add(1, Ordering::SeqCst);
                }
            });
        }
        for victim in ["router1", "leader", "router2", "leader"] {
            let name = if victim == "leader" { leader(&cluster) } else { victim.to_owned() };
            wait_for_more();
            let data = cluster.data();
            cluster.run("alice", 0, &["dev", "kill", &name, "--data", data.to_str().unwrap()]);
            wait_for_more();
            cluster.restart_child(&name);
        }
    });
    // A sender may also repeat a delivery much later, at a router that has restarted since.
    deliver(&urls, "sender 0 alert 0");
    let posted = texts(&cluster, "alice", &room);
    for (sender, count) in counts().into_iter().enumerate() {
        let prefix = format!("sender {sender} alert ");
        let numbers: Vec<usize> = posted.iter().filter_map(|text| text.strip_prefix(&prefix)?.parse().ok()).collect();
        assert_eq!(numbers, (0..count).collect::<Vec<_>>(), "sender {sender}");
    }
    assert_eq!(posted.len(), counts().iter().sum::<usize>());
}
