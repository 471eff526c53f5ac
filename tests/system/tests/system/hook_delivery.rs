//! The webhook worker: order and resumption, signatures, refused destinations, and the answers to commands.

use std::io::{self, Write};
use std::net::TcpListener;
use std::sync::mpsc;
use std::thread;

use aws_lc_rs::hmac;
use data_encoding::BASE64;
use hansard_client::v1::GetClusterStatusResponse;
use serde_json::{Value, json};

use crate::harness::{Cluster, Delivery, Hook, Receiver, TEST_TIMEOUT, eventually, metric, post_json};
use crate::policy::activate_policy;
use crate::worker_parts::RunningPart;

/// Starts a cluster with one shard, and returns it with a room that Bob owns.
fn start(flags: &[&str]) -> (Cluster, String) {
    let small = ["--routers", "1", "--shards", "1", "--no-search", "--no-files", "--no-push"];
    let cluster = Cluster::start(&[&small[..], flags].concat());
    let room = cluster.run("bob", 0, &["room", "create", "builds"]).trim().to_owned();
    (cluster, room)
}

fn send(cluster: &Cluster, room: &str, text: &str) {
    cluster.run("bob", 0, &["send", room, text]);
}

fn json_lines(cluster: &Cluster, args: &[&str]) -> Vec<Value> {
    let output = cluster.run("bob", 0, &[args, &["--output", "json"]].concat());
    output.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Returns the texts that the webhook has posted in a room.
fn answers(cluster: &Cluster, room: &str, hook: &Hook) -> Vec<String> {
    let events = json_lines(cluster, &["history", room]).into_iter();
    let posted = events.filter(|event| event["kind"] == "message" && event["sender"] == hook.id.as_str());
    posted.map(|event| event["text"].as_str().unwrap().to_owned()).collect()
}

/// Returns the webhook as its owner sees it.
fn listed(cluster: &Cluster, room: &str, hook: &Hook) -> Value {
    json_lines(cluster, &["hook", "list", room]).into_iter().find(|listed| listed["id"] == hook.id.as_str()).unwrap()
}

fn assert_signed(hook: &Hook, delivery: &Delivery) {
    let secret = BASE64.decode(hook.signing_secret.strip_prefix("whsec_").unwrap().as_bytes()).unwrap();
    let signed = [delivery.header("webhook-id"), delivery.header("webhook-timestamp"), &delivery.body].join(".");
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &secret), signed.as_bytes());
    assert_eq!(delivery.header("webhook-signature"), format!("v1,{}", BASE64.encode(tag.as_ref())));
}

fn kill_leader(cluster: &Cluster) {
    let status = cluster.run("alice", 0, &["cluster", "status", "--output", "json"]);
    let status: GetClusterStatusResponse = hansard_proto::json::decode(&status).unwrap();
    let leader = status.shards.iter().find(|shard| shard.name != "meta").unwrap().leader;
    cluster.kill(cluster.ready.nodes.iter().find(|node| node.id == leader).unwrap().pid);
}

/// Starts a server that redirects every request to `location`, and returns its port.
fn start_redirect(location: String) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            // The response must follow the request, and the connection must stay open until the client has read it.
            stream.peek(&mut [0]).unwrap();
            let head = format!("location: {location}\r\ncontent-length: 0\r\nconnection: close");
            stream.write_all(format!("HTTP/1.1 307 Moved\r\n{head}\r\n\r\n").as_bytes()).unwrap();
            let _ = io::copy(&mut stream, &mut io::sink());
        }
    });
    port
}

#[tokio::test]
async fn events_arrive_in_order_after_an_outage_a_worker_kill_and_a_node_kill() {
    let (cluster, room) = start(&["--nodes", "3", "--no-webhooks"]);
    let receiver = Receiver::start();
    activate_policy(&cluster, &receiver.target(true));
    let hook = Hook::create(&cluster, "bob", &room, "Archive", &["--url", &receiver.url()]);
    let flags = ["--public-url", cluster.ready.routers[0].url.as_str()];
    let worker = RunningPart::start(&cluster, "webhooks", "0/1", &flags);

    receiver.respond(503, "");
    send(&cluster, &room, "text 1");
    send(&cluster, &room, "text 2");
    receiver.wait_until(|all| all.len() >= 2);
    receiver.respond(200, "OK");
    receiver.wait_for("text 2");

    // The worker is killed while it holds the lease, with a request in flight.
    let ((arrived, arrival), (release, released)) = (mpsc::channel(), mpsc::channel::<()>());
    let released = std::sync::Mutex::new(released);
    receiver.respond_with(move |_| {
        arrived.send(()).unwrap();
        let _ = released.lock().unwrap().recv();
        (500, String::new())
    });
    send(&cluster, &room, "text 3");
    arrival.recv_timeout(TEST_TIMEOUT).unwrap();
    drop(worker);
    drop(release);
    receiver.respond(200, "OK");
    send(&cluster, &room, "text 4");
    let _workers = [(); 2].map(|()| RunningPart::start(&cluster, "webhooks", "0/1", &flags));
    kill_leader(&cluster);
    send(&cluster, &room, "text 5");

    let all = receiver.wait_for("text 5");
    let text = |delivery: &Delivery| delivery.json()["data"]["text"].as_str().unwrap().to_owned();
    let mut accepted: Vec<String> = all.iter().filter(|delivery| delivery.status == 200).map(text).collect();
    // Delivery is at least once, so only the first arrival of each event counts.
    let mut seen = std::collections::BTreeSet::new();
    accepted.retain(|text| seen.insert(text.clone()));
    assert_eq!(accepted, ["text 1", "text 2", "text 3", "text 4", "text 5"]);
    for delivery in &all {
        assert_signed(&hook, delivery);
        assert_eq!(delivery.header("webhook-id"), format!("{}-{}", hook.id, delivery.json()["data"]["seq"]));
    }
    assert_eq!([text(&all[0]), text(&all[1])], ["text 1", "text 1"], "a failure holds back the later events");
    let last_seq = all.last().unwrap().json()["data"]["seq"].to_string();
    eventually("the cursor has moved", || listed(&cluster, &room, &hook)["deliveredSeq"] == last_seq.as_str()).await;
    assert_eq!(answers(&cluster, &room, &hook), [""; 0], "a plain response is not an answer");
}

#[tokio::test]
async fn redirect_and_unlisted_network_fail_without_delaying_other_webhooks() {
    let (cluster, room) = start(&["--nodes", "1"]);
    let (unreached, healthy) = (Receiver::start(), Receiver::start());
    // This socket accepts connections, but never responds.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let targets = [
        ("127.0.0.1", silent.local_addr().unwrap().port()),
        ("127.0.0.1", start_redirect(unreached.url())),
        ("localhost", unreached.address.port()),
    ];
    let tables = targets.map(|(host, port)| {
        format!("[[webhook_targets]]\nhost = \"{host}\"\nport = {port}\nallow_http = true\ninternal = true\n")
    });
    activate_policy(&cluster, &(tables.concat() + healthy.target(true).as_str()));
    let [slow, redirected, private] = targets.map(|(host, port)| {
        Hook::create(&cluster, "bob", &room, &format!("Port {port}"), &["--url", &format!("http://{host}:{port}/")])
    });
    Hook::create(&cluster, "bob", &room, "Healthy", &["--url", &healthy.url()]);
    let failure = |hook: &Hook| listed(&cluster, &room, hook)["lastFailure"]["code"].clone();

    send(&cluster, &room, "first");
    healthy.wait_for("first");
    send(&cluster, &room, "second");
    healthy.wait_for("second");
    assert_eq!(failure(&slow), Value::Null, "the other webhook waited for a timeout");

    eventually("the redirect fails", || failure(&redirected) == "HOOK_FAILURE_CODE_REDIRECT").await;
    eventually("the address is refused", || failure(&private) == "HOOK_FAILURE_CODE_ADDRESS_NOT_ALLOWED").await;
    assert!(unreached.wait_until(|_| true).is_empty());
    let refused = "hansard_webhooks_failed_total{cause=\"address_not_allowed\"}";
    assert!(metric(&cluster.ready.nodes[0].metrics, refused) > 0);
}

#[tokio::test]
async fn command_is_answered_in_the_room_or_directly_and_resumes_after_a_pause() {
    let (cluster, room) = start(&["--nodes", "1"]);
    let receiver = Receiver::start();
    activate_policy(&cluster, &receiver.target(true));
    let hook = Hook::create(&cluster, "bob", &room, "Deployer", &["--url", &receiver.url(), "--command", "deploy"]);
    let in_channel = |text: &str| json!({"response_type": "in_channel", "text": text}).to_string();
    let dm = cluster.run("bob", 0, &["dm", &hook.id]).trim().to_owned();

    receiver.respond(200, &in_channel("started"));
    send(&cluster, &room, "/deployment is not the command");
    send(&cluster, &room, "/deploy web & api");
    let command = receiver.wait_for("web").remove(0);
    assert_signed(&hook, &command);
    let fields = ["command", "text", "channel_id", "channel_name", "user_name"].map(|name| command.field(name));
    assert_eq!(fields, ["/deploy", "web & api", room.as_str(), "builds", "bob"]);
    eventually("the answer is in the room", || answers(&cluster, &room, &hook) == ["started"]).await;
    assert_eq!(post_json(&command.field("response_url"), &[], &in_channel("finished")).0, 200);
    assert_eq!(answers(&cluster, &room, &hook), ["started", "finished"]);

    receiver.respond(200, "only for you");
    send(&cluster, &room, "/deploy status");
    eventually("the answer is in the DM", || answers(&cluster, &dm, &hook) == ["only for you"]).await;

    receiver.respond(410, "");
    send(&cluster, &room, "/deploy refused");
    eventually("the webhook is paused", || listed(&cluster, &room, &hook)["state"] == "HOOK_STATE_PAUSED").await;
    send(&cluster, &room, "/deploy queued");
    eventually("both commands have a notice", || answers(&cluster, &dm, &hook).len() == 3).await;

    receiver.respond_with(|command| (200, command.field("text")));
    cluster.run("bob", 0, &["hook", "resume", &room, &hook.id]);
    eventually("the backlog is answered", || answers(&cluster, &dm, &hook).contains(&"queued".to_owned())).await;
    let direct = answers(&cluster, &dm, &hook);
    assert!(direct[1..3].iter().all(|text| text.starts_with("Your command is delayed")), "{direct:?}");
    assert_eq!(direct[3..], ["refused", "queued"]);
    let statuses: Vec<u16> = receiver.wait_for("queued").iter().map(|delivery| delivery.status).collect();
    assert_eq!(statuses, [200, 200, 410, 200, 200]);
    assert_eq!(answers(&cluster, &room, &hook), ["started", "finished"]);
}
