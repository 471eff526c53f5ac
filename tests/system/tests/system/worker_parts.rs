//! Workers that run in parts or at several sites, in a cluster that grows.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use data_encoding::BASE64;
use hansard_domain::part::Part;
use hansard_proto::cluster::v1::ListReplicasRequest;
use hansard_proto::cluster::v1::record_service_client::RecordServiceClient;
use hansard_proto::rpc::Status;
use hansard_proto::v1::{SearchMessagesRequest, SearchMessagesResponse, Visibility};
use hansard_runtime::net::{Role, TcpTransport, Tls, TlsPaths, channel};
use serde_json::{Value, json};

use crate::antivirus::servers::{Clamd, SAFE};
use crate::backup::run;
use crate::caller::{Caller, text};
use crate::digest::MailServer;
use crate::harness::{BANGALORE, Browser, Cluster, DENVER, Over, Person, TEST_TIMEOUT, eventually, hansard, metric};
use crate::people::{http, scim_token};

/// One part of a worker, which is killed when it is dropped.
pub struct RunningPart(Child);

impl RunningPart {
    pub fn start(cluster: &Cluster, kind: &str, part: &str, flags: &[&str]) -> Self {
        Self(worker(cluster, kind).args(["--part", part]).args(flags).stdout(Stdio::null()).spawn().unwrap())
    }
}

impl Drop for RunningPart {
    fn drop(&mut self) {
        // The process may already have exited, in which case the test has reported it.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn worker(cluster: &Cluster, name: &str) -> Command {
    let mut command = hansard();
    command.args(["worker", name, "--config"]).arg(cluster.data().join("dev/worker.toml"));
    command
}

/// Lists the shards as a worker that does not support added shards, and returns the refusal.
async fn refusal_of_older_worker(cluster: &Cluster) -> tonic::Status {
    let file = |name: &str| cluster.data().join("dev").join(name);
    let tls = Tls::load(&TlsPaths::mutual(file("worker.pem"), file("worker.key"), file("ca.pem"))).unwrap();
    let channel = channel(Arc::new(TcpTransport), &cluster.ready.nodes[0].rpc, Some(tls), Role::Node).unwrap();
    let mut request = tonic::Request::new(ListReplicasRequest::default());
    request.metadata_mut().insert(hansard_proto::levels::NEWEST_LEVEL, hansard_domain::level::NEWEST.into());
    RecordServiceClient::new(channel).list_replicas(request).await.unwrap_err()
}

/// Returns the texts on all pages of a search, and whether any page was incomplete.
async fn search(person: &mut Person) -> Result<(Vec<String>, bool), Status> {
    let (mut texts, mut is_incomplete, mut page_token) = (Vec::new(), false, String::new());
    loop {
        let request = SearchMessagesRequest { text: "fox".to_owned(), page_size: 2, page_token, ..Default::default() };
        let page: SearchMessagesResponse = person.call("SearchService/SearchMessages", &request).await?;
        texts.extend(page.hits.into_iter().map(|hit| hit.event.expect("a message").text));
        (is_incomplete, page_token) = (is_incomplete || page.incomplete, page.next_page_token);
        if page_token.is_empty() {
            return Ok((texts, is_incomplete));
        }
    }
}

/// Searches until the result is the messages with these numbers, and returns whether it is incomplete.
async fn wait_for_hits(person: &mut Person, numbers: &[u32]) -> bool {
    let deadline = tokio::time::Instant::now() + TEST_TIMEOUT;
    let expected: Vec<String> = numbers.iter().map(|number| format!("fox {number}")).collect();
    loop {
        match search(person).await {
            Ok((texts, is_incomplete)) if texts == expected => return is_incomplete,
            found => assert!(tokio::time::Instant::now() < deadline, "expected {expected:?}, found {found:?}"),
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Searches until the result is complete. A search that overlaps a part's first commit for a shard is still marked.
async fn wait_for_all_hits(person: &mut Person, numbers: &[u32]) {
    let deadline = tokio::time::Instant::now() + TEST_TIMEOUT;
    while wait_for_hits(person, numbers).await {
        assert!(tokio::time::Instant::now() < deadline, "the result stays incomplete");
    }
}

// Promise search-is-safe: The parts of an index answer as one, also for a shard that is added while they run. A missing
// part never looks like a complete result.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_parts_merge_follow_an_added_shard_and_report_a_missing_part() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-files"]);
    let (node, folder) = (&cluster.ready.nodes[0].metrics, tempfile::tempdir().unwrap());
    let cursors = || String::from_utf8(worker(&cluster, "cursors").output().unwrap().stdout).unwrap();
    let start = |index: &str, part| {
        RunningPart::start(&cluster, "search", part, &["--folder", folder.path().join(index).to_str().unwrap()])
    };
    let (first, second) = (start("first", "0/2"), start("second", "1/2"));
    let mut alice = Person::connect(&cluster, Over::Grpc, 0, "alice").await;
    let old_room = alice.create_room("old", Visibility::Private).await.id;
    alice.say(&old_room, "fox 1").await;
    wait_for_all_hits(&mut alice, &[1]).await;
    eventually("the second part has listed the shards", || cursors().contains("search#1/2")).await;

    // The added shard has the ordinal 1, so it belongs to the second part.
    let added = cluster.add_shards("alice", 1, &[]);
    cluster.fill_only("alice", &added);
    let refusal = refusal_of_older_worker(&cluster).await;
    assert!(refusal.code() == tonic::Code::FailedPrecondition && refusal.message().contains("upgrade"), "{refusal}");
    let new_room = alice.create_room("new", Visibility::Private).await.id;
    for (number, room) in (2..).zip([&new_room, &new_room, &new_room, &old_room, &new_room, &old_room]) {
        alice.say(room, &format!("fox {number}")).await;
    }
    wait_for_all_hits(&mut alice, &[7, 6, 5, 4, 3, 2, 1]).await;

    drop(second);
    assert!(wait_for_hits(&mut alice, &[7, 5, 1]).await, "the result must be marked as incomplete");
    assert_eq!(metric(node, "hansard_node_search_uncovered_shards"), 1);

    // One worker replaces both parts, and deletes their cursors.
    drop(first);
    let _only = start("first", "0/1");
    wait_for_all_hits(&mut alice, &[7, 6, 5, 4, 3, 2, 1]).await;
    eventually("only the new worker has cursors", || {
        let cursors = cursors();
        cursors.matches("search ").count() == 3 && !cursors.contains("search#")
    })
    .await;
    assert_eq!(metric(node, "hansard_node_search_uncovered_shards"), 0);
}

/// Starts a proxy that refuses every tunnel. Returns its URL, and the hosts and ports that were requested.
fn recording_proxy() -> (String, Arc<Mutex<BTreeSet<String>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (url, targets) = (format!("http://{}", listener.local_addr().unwrap()), Arc::new(Mutex::new(BTreeSet::new())));
    let recorded = targets.clone();
    // The thread runs until the test process exits.
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let request = BufReader::new(stream).lines().next().and_then(Result::ok).unwrap_or_default();
            recorded.lock().unwrap().extend(request.split(' ').nth(1).map(str::to_owned));
        }
    });
    (url, targets)
}

// Promise users-are-informed: Each user is notified by exactly one part, also about a room in an added shard.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn push_and_digest_parts_notify_only_their_own_users() {
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "1", "--no-search", "--no-push"]);
    // Only browser sessions can subscribe, so the candidates become demo users.
    let names: Vec<String> = (0..64).map(|number| format!("user{number}")).collect();
    let path = cluster.data().join("dev/router1.toml");
    let demo_users = format!("demo_people = [\"alice\",\"{}\",", names.join("\",\""));
    let settings = std::fs::read_to_string(&path).unwrap().replace("demo_people = [\"alice\",", &demo_users);
    std::fs::write(&path, settings).unwrap();
    cluster.restart_child("router1");
    let key = cluster.data().join("vapid.key");
    run(hansard().args(["key", "vapid"]).arg(&key)).expect("a key");
    let parts = ["0/2", "1/2"].map(|part| {
        let (mail, listener) = (MailServer::default(), TcpListener::bind("127.0.0.1:0").unwrap());
        let (smtp, (proxy, pushed)) = (format!("smtp://{}", listener.local_addr().unwrap()), recording_proxy());
        mail.listen(listener);
        let (mut push, mut digest) = (worker(&cluster, "push"), worker(&cluster, "digest"));
        push.args(["--contact", "mailto:it@example.com", "--push-hosts", "*.push.example.com"]);
        push.arg("--vapid-key").arg(&key).env("HANSARD_PROXY", proxy);
        digest.args(["--smtp-url", &smtp, "--smtp-plaintext", "--away-minutes", "0", "--look-seconds", "1"]);
        digest.args(["--mail-from", "chat@example.com", "--public-url", "https://chat.example.com"]);
        let running = [push, digest].map(|mut command| {
            command.args(["--part", part, "--metrics-listen", "127.0.0.1:0"]).stdout(Stdio::null());
            RunningPart(command.spawn().unwrap())
        });
        (part.parse::<Part>().unwrap(), pushed, mail, running)
    });
    let (alice, directory) = (Caller::new(&cluster, "alice"), scim_token(&cluster));
    eventually("a push part has published its key", || {
        let listed = alice.ok("AccountService/ListPushSubscriptions", json!({}));
        listed["serverKey"].as_str().is_some_and(|key| !key.is_empty())
    })
    .await;

    // Ids are random, so users are created until each part has one.
    let mut candidates = names.into_iter().map(|name| {
        let user = json!({"userName": name, "externalId": name, "emails": [{"value": format!("{name}@example.com")}]});
        assert_eq!(http(&cluster, "POST", "/scim/v2/Users", &directory, &user).0, 201);
        (Caller::new(&cluster, &name), name)
    });
    let users = parts
        .each_ref()
        .map(|(part, ..)| candidates.find(|(user, _)| part.has_person(user.id.parse().unwrap())).unwrap());
    cluster.fill_only("alice", &cluster.add_shards("alice", 1, &[]));
    for (user, name) in &users {
        let subscription = json!({
            "endpoint": format!("https://{name}.push.example.com/device"),
            "p256dh": BASE64.encode(rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().public_key_raw()),
            "auth": BASE64.encode(&[7; 16]),
            "timeZone": "UTC",
        });
        let (browser, site) = (Browser::new(), &user.router.url);
        browser.post(site, "/v1/sign-in/demo", &json!({"name": name}).to_string());
        let token = browser.token(site).expect("signed in");
        let session = Caller { id: user.id.clone(), router: user.router.clone(), token };
        session.ok("AccountService/SubscribePush", subscription);
    }
    let room = alice.room("added", "PRIVATE", &[&users[0].0, &users[1].0]);
    cluster.run("alice", 0, &["send", &room, "hello", "--mention-all"]);

    let emails = |mail: &MailServer| users.each_ref().map(|(_, name)| mail.to(&format!("{name}@example.com")).len());
    eventually("each part has sent a push and an e-mail", || {
        parts.iter().all(|(_, pushed, mail, _)| !pushed.lock().unwrap().is_empty() && emails(mail) != [0, 0])
    })
    .await;
    assert_eq!(parts.each_ref().map(|(_, _, mail, _)| emails(mail)), [[1, 0], [0, 1]]);
    for ((_, pushed, ..), (_, name)) in parts.iter().zip(&users) {
        assert_eq!(*pushed.lock().unwrap(), BTreeSet::from([format!("{name}.push.example.com:443")]));
    }
}

/// The file stores and indexes of a cluster whose search and scan workers are separate processes.
pub struct SeparateWorkers(tempfile::TempDir);

impl SeparateWorkers {
    pub fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    fn site_files(&self) -> String {
        format!("boston={}", self.path("files-boston"))
    }

    /// Starts three offices whose nodes host no workers.
    pub fn start_offices(&self) -> Cluster {
        let files = format!("files = {:?}", self.path("files"));
        let site_files = format!("site_files = [{:?}]", self.site_files());
        let settings = ["--router-setting", &files, "--router-setting", &site_files];
        Cluster::start(&[["--offices", "--no-search", "--no-files", "--no-push"], settings].concat())
    }

    /// Starts a site's workers. The scan worker has all stores, so only its certificate can make it skip a shard.
    fn start_at(&self, cluster: &Cluster, site: &str, clamd: &Clamd) -> [RunningPart; 2] {
        let worker = |kind: &str| {
            let mut command = hansard();
            command.args(["worker", kind, "--name", &format!("{kind}-{site}"), "--config"]);
            command.arg(cluster.data().join(format!("dev/worker-{site}.toml"))).stdout(Stdio::null());
            command
        };
        let (mut search, mut scan) = (worker("search"), worker("scan"));
        search.args(["--folder", &self.path(site)]);
        scan.args(["--scanner", &clamd.socket(), "--files", &self.path("files"), "--site-files", &self.site_files()]);
        scan.args(["--files-max-bytes", "10000000", "--metrics-listen", "127.0.0.1:0"]);
        [search, scan].map(|mut command| RunningPart(command.spawn().unwrap()))
    }

    /// Checks that only workers at its sites handle `confined`, a room of Bob's that is confined to Boston and Denver.
    pub async fn search_and_scan_only_inside(&self, cluster: &Cluster, confined: &str) {
        let (clamd, sent, copy) = (Clamd::start(SAFE), self.path("notes.txt"), self.path("copy"));
        std::fs::write(&sent, "Nothing to see.").unwrap();
        let send = |room: &str, message: &str| {
            let commit = cluster.run("bob", DENVER, &["send", room, message, "--file", &sent, "--output", "json"]);
            text(&serde_json::from_str::<Value>(&commit).unwrap()["seq"])
        };
        let open = |room: &str, seq: &str| {
            run(&mut cluster.command("bob", DENVER, &["file", "get", room, seq, "--to", &format!("{copy}-{room}")]))
        };
        let _outside = self.start_at(cluster, "bangalore", &clamd);
        let (general, confined_seq) = (cluster.room("general"), send(confined, "fox 1"));
        assert!(!Path::new(&self.path("files/files")).exists() && Path::new(&self.path("files-boston/files")).exists());
        let general_seq = send(general, "fox 2");
        let mut bob = Person::connect(cluster, Over::Grpc, BANGALORE, "bob").await;
        assert!(wait_for_hits(&mut bob, &[2]).await, "the result must be marked as incomplete");
        eventually("the unconfined file is scanned", || open(general, &general_seq).is_ok()).await;
        assert!(open(confined, &confined_seq).unwrap_err().1.contains("waiting for a virus scan"));

        let inside = self.start_at(cluster, "denver", &clamd);
        eventually("the confined file is scanned", || open(confined, &confined_seq).is_ok()).await;
        assert!(!wait_for_hits(&mut bob, &[2, 1]).await);
        drop(inside);
        assert!(wait_for_hits(&mut bob, &[2]).await, "the index outside still lacks the room");
    }
}

#[test]
fn invalid_part_is_refused_with_the_expected_form() {
    for args in [&["search", "--folder", "unused"][..], &["scan"], &["push"], &["digest"]] {
        let by_flag = hansard().arg("worker").args(args).args(["--part", "2/2"]).output().unwrap();
        let by_variable = hansard().arg("worker").args(args).env("HANSARD_PART", "2/2").output().unwrap();
        for output in [by_flag, by_variable] {
            let error = String::from_utf8(output.stderr).unwrap();
            assert!(!output.status.success() && error.contains(r#"invalid part "2/2": expected i/n"#), "{error}");
        }
    }
}
