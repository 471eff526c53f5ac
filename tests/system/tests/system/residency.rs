//! Data residency: the content of a room that is confined to Boston and Denver reaches no disk in Bangalore. The
//! cluster is slow to start, so the steps are functions rather than separate tests.

use std::io::Cursor;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hansard_client::Draft;
use hansard_domain::ShardId;
use hansard_domain::read::RecordEntry;
use hansard_record::{Record, RecordConfig, RecordError};
use hansard_runtime::net::{Role, TcpTransport, TlsPaths};
use rcgen::{CertificateParams, DnType, Issuer, KeyPair};
use serde_json::Value;

use crate::backup_parts::backup;
use crate::evidence::{output_text, succeeds};
use crate::failover::{approve_open_request, json, run};
use crate::harness::{BANGALORE, BOSTON, Cluster, DENVER, TEST_TIMEOUT, eventually, files_with};
use crate::traffic::client;

/// Occurs in everything that is written to the confined room.
const MARKER: &str = "quokkamarker";
const OPERATOR: &str = "operator1";
/// The arguments that add the confined shard. The request id allows a retry.
const ADDITION: [&str; 4] = ["--confined", "denver,boston", "--request-id", "5e1f0c7a9b3d4e2f8a6c1b0d7e9f3a24"];

/// The confined shard and its room.
struct Confined {
    name: String,
    shard: ShardId,
    room: String,
}

// Promise confined-stays-inside.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confined_room_reaches_no_disk_at_another_site() {
    let cluster = Cluster::offices();
    let confined = create_room_from_abroad(&cluster);
    files_stay_in_the_site_store(&cluster, &confined).await;
    only_workers_inside_read_content(&cluster, &confined).await;
    crate::evidence_growth::evidence_respects_confinement(&cluster, MARKER);
    replica_cannot_move_outside(&cluster, &confined);
    node_without_an_office_gets_no_entries(&cluster, &confined).await;

    // This message shows that the search finds texts on Bangalore's disks, and that its nodes have caught up.
    cluster.run("carol", BANGALORE, &["send", cluster.room("general"), "wombatcontrol"]);
    eventually("Bangalore stores an unconfined text", || !found_at(&cluster, "bangalore", "wombatcontrol").is_empty())
        .await;
    assert_eq!(found_at(&cluster, "bangalore", MARKER), Vec::<PathBuf>::new());
    assert_eq!(files_with(&cluster.data().join("logs"), MARKER), Vec::<PathBuf>::new());
    for text in ["name", "topic", "text", "file.txt", "later"].map(|part| format!("{MARKER}-{part}")) {
        assert!(!found_at(&cluster, "boston", &text).is_empty(), "the search finds {text} inside");
    }
}

// Promise confined-stays-inside.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn open_feeds_get_no_content_after_their_site_is_removed() {
    let cluster = &Cluster::start(&["--offices", "--no-search", "--no-files", "--no-push"]);
    let name = &cluster.add_shards(OPERATOR, 1, &["--confined", "boston,denver,bangalore", "--office", "boston"])[0];
    let shard = shard_status(cluster, name)["id"].as_str().unwrap().parse().unwrap();
    let room = json(cluster, "alice", BOSTON, "room create inside")["id"].as_str().unwrap().to_owned();
    let voters = voters(cluster, name);
    let has_voter = |site| cluster.ready.nodes.iter().any(|node| node.site == site && voters.contains(&node.id));
    let site = if has_voter("denver") { "bangalore" } else { "denver" };
    let record = worker(cluster, &format!("worker-{site}"), site);
    let (mut full, mut headers) = (record.follow(shard, 0), record.clone().without_content().follow(shard, 0));
    for feed in [&mut full, &mut headers] {
        feed.next().await.expect("the site is allowed");
    }

    run(cluster, OPERATOR, BOSTON, &format!("cluster shards set {name} --remove-site {site}"));
    approve_open_request(cluster);
    let refused = async {
        loop {
            if let Err(error) = full.next().await {
                return error.to_string();
            }
        }
    };
    let refusal = tokio::time::timeout(TEST_TIMEOUT, refused).await.expect("the feed ends");
    assert!(refusal.contains("is confined to"), "{refusal}");
    cluster.run("alice", BOSTON, &["send", &room, MARKER]);
    let (size, mut next) = (record.size(shard).await.unwrap(), 0);
    while next < size {
        for entry in headers.next().await.expect("headers are not confined") {
            assert!(!contains(&entry.encode(), MARKER));
            next = entry.header.index + 1;
        }
    }
}

/// Carol's home shard and router are in Bangalore, so her claim and all her requests pass through that office.
fn create_room_from_abroad(cluster: &Cluster) -> Confined {
    let name = cluster.add_shards(OPERATOR, 1, &ADDITION).remove(0);
    let (room_name, topic) = (format!("{MARKER}-name"), format!("{MARKER}-topic"));
    let create = ["room", "create", &room_name, "--topic", &topic, "--office", "denver", "--output", "json"];
    let room: Value = serde_json::from_str(&cluster.run("carol", BANGALORE, &create)).unwrap();
    assert_eq!(room["confined"], serde_json::json!(["boston", "denver"]));
    assert!(cluster.run("carol", BANGALORE, &["room", "list"]).contains("confined to boston, denver"));
    let room = room["id"].as_str().unwrap().to_owned();
    cluster.run("carol", BANGALORE, &["send", &room, &format!("{MARKER}-text")]);
    cluster.run("carol", BANGALORE, &["send", &room, &format!("{MARKER}-later"), "--at", "1h"]);
    let shard = shard_status(cluster, &name)["id"].as_str().unwrap().parse().unwrap();
    Confined { name, shard, room }
}

async fn files_stay_in_the_site_store(cluster: &Cluster, Confined { room, .. }: &Confined) {
    let folder = tempfile::tempdir().unwrap();
    let (sent, got) = (folder.path().join(format!("{MARKER}-file.txt")), folder.path().join("copy"));
    std::fs::write(&sent, MARKER).unwrap();
    let send = ["send", room, "--file", sent.to_str().unwrap(), "--output", "json"];
    let commit: Value = serde_json::from_str(&cluster.run("carol", BANGALORE, &send)).unwrap();
    let seq = number(&commit["seq"]).to_string();
    let get = ["file", "get", room, &seq, "--to", got.to_str().unwrap()];
    eventually("the file can be opened", || cluster.try_run("carol", DENVER, &get).status.success()).await;
    assert_eq!(std::fs::read_to_string(&got).unwrap(), MARKER);
    // Files are encrypted, so look for their objects instead of the marker.
    let has_files = |store: &str| !files_under(&cluster.data().join(store).join("files")).is_empty();
    assert_eq!(
        ["files-boston", "files-denver", "files-bangalore", "files"].map(has_files),
        [true, false, false, false]
    );
    only_backups_inside_have_the_file(cluster, folder.path());

    cluster.run("alice", BOSTON, &["audit", "erase", room, &seq, "--ground", "GDPR 17"]);
    eventually("the erased file is deleted", || !has_files("files-boston")).await;

    let carol = client(cluster, "carol").await;
    // An upload that names no room is not confined, but its name and content are stored only in encrypted form.
    let anywhere = carol.upload(MARKER, &mut Cursor::new(MARKER)).await.expect("uploaded");
    assert!(has_files("files") && files_with(&cluster.data().join("files"), MARKER).is_empty());
    let inside = carol.upload_to(room, "plain.txt", &mut Cursor::new("for the room")).await.expect("uploaded");
    for (target, upload) in [(room.as_str(), anywhere), (cluster.room("general"), inside)] {
        let refused = carol.send_draft(target, &Draft::new("wrong store").attaching(upload)).await.unwrap_err();
        assert_eq!(refused.reason(), Some("ROOM_CONFINED"), "{refused}");
    }
}

/// Both workers get all file stores, so only their certificates decide what they copy.
fn only_backups_inside_have_the_file(cluster: &Cluster, folder: &Path) {
    let stores = |root: &Path| {
        let root = root.display();
        [format!("--files={root}/files"), format!("--site-files=boston={root}/files-boston")]
    };
    for site in ["denver", "bangalore"] {
        let mut create = backup(&["create"], &[&folder.join(site)]);
        create
            .arg("--config")
            .arg(cluster.data().join(format!("dev/worker-{site}.toml")))
            .args(stores(&cluster.data()));
        succeeds(create);
    }
    let restore = |data: &str, stores: &[String]| {
        let options = ["restore", "--name=node1", "--site=denver", "--by=Ann", "--by=Ben"];
        let mut restore = backup(&options, &[&folder.join("denver")]);
        restore.arg("--data").arg(folder.join(data)).args(stores);
        restore
    };
    let refused = restore("refused", &stores(folder)[..1]).output().unwrap();
    assert!(!refused.status.success() && output_text(&refused).contains("--site-files"), "{refused:?}");
    succeeds(restore("restored", &stores(folder)));
    let has_files = |store: &str| !files_under(&folder.join(store).join("files")).is_empty();
    assert_eq!(["denver/attachments", "files-boston"].map(has_files), [true; 2]);
    assert_eq!(["bangalore/attachments", "files"].map(has_files), [false; 2]);
}

async fn only_workers_inside_read_content(cluster: &Cluster, Confined { shard, .. }: &Confined) {
    let inside = worker(cluster, "worker-denver", "denver");
    let size = inside.size(*shard).await.expect("the size");
    let read = async |record: &Record| -> Result<Vec<RecordEntry>, RecordError> {
        let (mut entries, mut all) = (record.entries(*shard, 0..size), Vec::new());
        while let Some(entry) = entries.next().await? {
            all.push(entry);
        }
        Ok(all)
    };
    let has_marker = |entries: &[RecordEntry]| entries.iter().any(|entry| contains(&entry.encode(), MARKER));
    let proven = |entries: &[RecordEntry]| -> Vec<_> {
        entries.iter().map(|entry| (entry.header.encode(), entry.body.commitment())).collect()
    };
    let complete = read(&inside).await.expect("a worker inside reads the shard");
    assert!(has_marker(&complete));
    // The second worker claims an allowed site, but its certificate names no office.
    for outside in [worker(cluster, "worker-bangalore", "bangalore"), worker(cluster, "worker", "boston")] {
        let refusal = read(&outside).await.unwrap_err().to_string();
        assert!(refusal.contains("is confined to boston, denver"), "{refusal}");
        let headers = read(&outside.without_content()).await.expect("headers are not confined");
        assert!(!has_marker(&headers) && proven(&headers) == proven(&complete));
    }
    let text = format!("{MARKER}-text");
    let is_found = || contains(&cluster.try_run("carol", BANGALORE, &["search", MARKER]).stdout, &text);
    eventually("an index inside serves a search from abroad", is_found).await;
}

fn replica_cannot_move_outside(cluster: &Cluster, Confined { name, .. }: &Confined) {
    let outside = cluster.ready.nodes.iter().find(|node| node.site == "bangalore").unwrap().id;
    let (from, to) = (voters(cluster, name)[0].to_string(), outside.to_string());
    let moved = cluster.try_run(OPERATOR, BOSTON, &["cluster", "move", name, &from, &to]);
    assert!(contains(&moved.stderr, "OUTSIDE_CONFINEMENT"), "{moved:?}");
}

/// Restarts a voter with a certificate that names no office. Its `site` setting is still an allowed one.
async fn node_without_an_office_gets_no_entries(cluster: &Cluster, Confined { name, room, .. }: &Confined) {
    let leader = number(&shard_status(cluster, name)["leader"]);
    let follower = voters(cluster, name).into_iter().find(|voter| *voter != leader).unwrap();
    let index = cluster.ready.nodes.iter().position(|node| node.id == follower).unwrap();
    let (node, process) = (&cluster.ready.nodes[index], format!("node{}", index + 1));
    reissue(&cluster.data().join("dev"), &process, &[Role::Node.dns_name()]);
    cluster.kill(node.pid);
    let text = format!("{MARKER}-withheld");
    cluster.run("carol", BANGALORE, &["send", room, &text]);
    cluster.restart_child(&process);
    let logs = cluster.data().join("logs");
    eventually("the leader refuses to replicate", || !files_with(&logs, "certificate names no office").is_empty())
        .await;
    cluster.run("carol", BANGALORE, &["send", room, &text]);
    assert_eq!(files_with(&node.data, &text), Vec::<PathBuf>::new());
    // A retry gets its first outcome, although the certificate would now fail the addition.
    let retried = cluster.run(OPERATOR, BOSTON, &[&["cluster", "shards", "add", "1"][..], &ADDITION[..]].concat());
    assert!(retried.contains("an earlier attempt"), "{retried}");
}

/// Replaces a process's certificate with one that has these DNS names.
pub fn reissue(dev: &Path, process: &str, names: &[&str]) {
    let mut authority = CertificateParams::default();
    authority.distinguished_name = rcgen::DistinguishedName::new();
    authority.distinguished_name.push(DnType::CommonName, "Hansard development authority");
    let authority_key = KeyPair::from_pem(&std::fs::read_to_string(dev.join("ca.key")).unwrap()).unwrap();
    let key = KeyPair::from_pem(&std::fs::read_to_string(dev.join(format!("{process}.key"))).unwrap()).unwrap();
    let params = CertificateParams::new(Vec::from_iter(names.iter().map(ToString::to_string))).unwrap();
    let certificate = params.signed_by(&key, &Issuer::new(authority, authority_key)).unwrap();
    std::fs::write(dev.join(format!("{process}.pem")), certificate.pem()).unwrap();
}

/// Creates an audit log client with the certificate `name`.
fn worker(cluster: &Cluster, name: &str, site: &str) -> Record {
    let file = |extension| cluster.data().join(format!("dev/{name}.{extension}"));
    let config = RecordConfig {
        nodes: cluster.ready.nodes.iter().map(|node| node.rpc.clone()).collect(),
        site: site.to_owned(),
        tls: Some(TlsPaths::mutual(file("pem"), file("key"), cluster.ready.ca.clone())),
        retry_timeout: TEST_TIMEOUT,
    };
    Record::new(config, Arc::new(TcpTransport)).unwrap()
}

fn shard_status(cluster: &Cluster, name: &str) -> Value {
    let status: Value =
        serde_json::from_str(&cluster.run(OPERATOR, BOSTON, &["cluster", "status", "--output", "json"])).unwrap();
    status["shards"].as_array().unwrap().iter().find(|shard| shard["name"] == name).unwrap().clone()
}

fn voters(cluster: &Cluster, name: &str) -> Vec<u64> {
    shard_status(cluster, name)["voters"].as_array().unwrap().iter().map(number).collect()
}

/// Reads a 64-bit number, which JSON output may give as a string.
fn number(value: &Value) -> u64 {
    value.as_u64().or_else(|| value.as_str()?.parse().ok()).unwrap()
}

/// Returns the files of a site's nodes and search index that contain `text`. The cluster is not encrypted, and recent
/// commands are in the Raft log, which is not compressed.
fn found_at(cluster: &Cluster, site: &str, text: &str) -> Vec<PathBuf> {
    let nodes = cluster.ready.nodes.iter().filter(|node| node.site == site).map(|node| node.data.clone());
    nodes.chain([cluster.data().join(format!("search-{site}"))]).flat_map(|folder| files_with(&folder, text)).collect()
}

pub fn files_under(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.flat_map(|path| if path.is_dir() { files_under(&path) } else { vec![path] }).collect()
}

fn contains(bytes: &[u8], text: &str) -> bool {
    String::from_utf8_lossy(bytes).contains(text)
}
