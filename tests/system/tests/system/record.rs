//! Workers that read the audit log, mainly the export worker.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Output},
    sync::Arc,
    time::Duration,
};

use hansard_domain::ShardId;
use hansard_record::{Record, RecordConfig, RecordError};
use hansard_runtime::net::{TcpTransport, TlsPaths};
use serde_json::Value;

use crate::{
    harness::{Cluster, eventually, hansard, request_id, shared},
    traffic::{Traffic, client},
};

/// Builds a `hansard worker` command with the worker settings of a `hansard dev` cluster.
pub fn worker(cluster: &Cluster, args: &[&str]) -> Command {
    cluster.archiving.catch_up();
    let mut command = hansard();
    command.arg("worker").args(args).arg("--config").arg(cluster.data().join("dev/worker.toml"));
    command
}

pub fn export(cluster: &Cluster, folder: &Path, more: &[&str]) -> Output {
    worker(cluster, &["export"]).arg("--folder").arg(folder).args(more).output().unwrap()
}

struct LiveExport(Child);

impl Drop for LiveExport {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Returns the parsed lines of each of an export's files, sorted by file name.
pub fn lines(folder: &Path) -> Vec<Vec<Value>> {
    let files = std::fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    let mut files: Vec<PathBuf> = files.filter(|path| path.extension().is_some_and(|end| end == "jsonl")).collect();
    files.sort();
    // The last line of a file that is still being written may be incomplete.
    let complete_lines = |path: &PathBuf| {
        let text = std::fs::read_to_string(path).unwrap();
        text.lines().map_while(|line| serde_json::from_str(line).ok()).collect()
    };
    files.iter().map(complete_lines).collect()
}

fn manifest(folder: &Path) -> Value {
    serde_json::from_slice(&std::fs::read(folder.join("manifest.json")).unwrap()).unwrap()
}

// Promise exports-are-complete: A worker receives every entry once, in order, from any replica, while leaders die and
// replicas move.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn export_has_every_entry_once_despite_leader_kill_and_move() {
    let cluster = Cluster::start(&["--nodes", "4", "--routers", "2", "--shards", "2"]);
    let folders = tempfile::tempdir().unwrap();
    let (live, once) = (folders.path().join("live"), folders.path().join("once"));
    let following = worker(&cluster, &["export", "--live", "--name", "live"]).arg("--folder").arg(&live).spawn();
    let mut following = LiveExport(following.unwrap());
    let operator = client(&cluster, "alice").await;
    let traffic = Traffic::start(&cluster, 4).await;
    traffic.wait_for_total(200).await;

    let status = operator.cluster_status().await.expect("a status");
    let shard = status.shards.iter().find(|shard| shard.name != "meta").unwrap().clone();
    let leader = cluster.ready.nodes.iter().position(|node| node.id == shard.leader).expect("a leader");
    cluster.kill(cluster.ready.nodes[leader].pid);
    traffic.wait_for_more(20).await;
    cluster.restart_child(&format!("node{}", leader + 1));
    let (from, to) = {
        let spare = status.nodes.iter().find(|node| !shard.voters.contains(&node.id)).unwrap().id;
        (*shard.voters.iter().find(|node| **node != shard.leader).unwrap(), spare)
    };
    let deadline = tokio::time::Instant::now() + Duration::from_secs(60);
    while let Err(error) = operator.move_replica(&shard.name, from, to).await {
        assert!(tokio::time::Instant::now() < deadline, "{error}");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    traffic.wait_for_more(50).await;
    let outcome = traffic.finish().await;

    let output = export(&cluster, &once, &[]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(manifest(&once)["complete"], true);
    let all = lines(&once);
    for shard in &all {
        assert!(shard.iter().zip(0..).all(|(line, index)| line["index"] == index), "each entry once, in its order");
    }
    let messages = all.iter().flatten().filter(|line| line["kind"] == "message").count();
    assert!(messages as u64 >= outcome.acked as u64, "{messages} messages of {}", outcome.acked);
    eventually("the live export has caught up", || {
        let now = lines(&live);
        now.len() == all.len() && now.iter().zip(&all).all(|(live, once)| live.len() >= once.len())
    })
    .await;
    assert!(following.0.try_wait().unwrap().is_none(), "the live export is still running");
    drop(following);
    // An entry's state can change over time, but its author, content and leaf hash cannot.
    let leaves = |lines: &[Value]| lines.iter().map(|line| line["leaf"].clone()).collect::<Vec<Value>>();
    for (live, once) in lines(&live).iter().zip(&all) {
        assert_eq!(leaves(&live[..once.len()]), leaves(once));
    }

    // A killed export resumes from its cursor, and marks the manifest complete at the end.
    let output = export(&cluster, &live, &["--name", "live"]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(manifest(&live)["complete"], true);
}

// Promise exports-are-complete.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn room_export_is_complete_or_reports_the_missing_room() {
    let cluster = shared();
    let room = cluster.run("alice", 0, &["room", "create", "for export", "--output", "json"]);
    let room: Value = serde_json::from_str(room.lines().next().unwrap()).unwrap();
    let id = room["id"].as_str().or_else(|| room["room"]["id"].as_str()).expect("an id").to_owned();
    for text in ["one", "=two\"\n", "three"] {
        cluster.run("alice", 0, &["send", &id, text]);
    }
    cluster.run("alice", 0, &["redact", &id, "2"]);
    let folders = tempfile::tempdir().unwrap();
    let folder = folders.path().join("room");
    let output = export(cluster, &folder, &["--rooms", &id, "--name", "one-room"]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let lines: Vec<Value> = lines(&folder).into_iter().flatten().collect();
    let states: Vec<(u64, &str)> =
        lines.iter().map(|line| (line["seq"].as_u64().unwrap(), line["state"].as_str().unwrap())).collect();
    assert_eq!(states, [(1, "shown"), (2, "redacted"), (3, "shown"), (4, "shown"), (5, "shown")]);
    assert_eq!(lines[2]["content"]["text"], "=two\"\n");
    assert_eq!(manifest(&folder)["last_seqs"][&id], 5);

    let unknown = "0123456789abcdef0123456789abcdef";
    let missing = export(cluster, &folders.path().join("none"), &["--rooms", unknown, "--name", "no-room"]);
    assert_eq!(missing.status.code(), Some(6));
    assert!(String::from_utf8_lossy(&missing.stderr).contains(unknown));
    let other = export(cluster, &folder, &["--name", "other-rooms"]);
    assert_eq!(other.status.code(), Some(3), "the folder holds another export");
}

/// Returns an audit log client that authenticates with the named certificate.
pub fn record_for(cluster: &Cluster, certificate: &str) -> Record {
    record_at(cluster, certificate, 0, Duration::from_secs(10))
}

/// Like [`record_for`], at the site of the node with this index.
pub fn record_at(cluster: &Cluster, certificate: &str, node: usize, retry_timeout: Duration) -> Record {
    let dev = cluster.data().join("dev");
    let file = |end: &str| dev.join(format!("{certificate}.{end}"));
    let config = RecordConfig {
        nodes: vec![cluster.ready.nodes[node].rpc.clone()],
        site: cluster.ready.nodes[node].site.clone(),
        tls: Some(TlsPaths::mutual(file("pem"), file("key"), dev.join("ca.pem"))),
        retry_timeout,
    };
    Record::new(config, Arc::new(TcpTransport)).unwrap()
}

// Promise exports-are-complete.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_worker_with_the_same_name_exits_with_an_error() {
    let (cluster, name) = (shared(), request_id());
    let (record, folder) = (record_for(cluster, "worker"), tempfile::tempdir().unwrap());
    let advance_cursor = async |index| record.move_cursor(&name, ShardId::META, index).await.unwrap();
    advance_cursor(1).await;
    let output = {
        let (folder, name) = (folder.path().to_owned(), name.clone());
        tokio::task::spawn_blocking(move || export(cluster, &folder, &["--name", &name]))
    };
    for index in 2.. {
        if output.is_finished() {
            break;
        }
        assert_eq!(advance_cursor(index).await, index);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let output = output.await.unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && stderr.contains("another process has advanced the cursor"), "{stderr}");
    record.end_cursor(&name, ShardId::META).await.unwrap();
}

// Promise roles-are-enforced.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reading_the_audit_log_requires_a_worker_certificate() {
    let cluster = shared();
    assert_eq!(record_for(cluster, "worker").shards().await.unwrap().len(), 13);
    for name in ["node1", "router1"] {
        let refused = record_for(cluster, name).shards().await;
        assert!(matches!(refused, Err(RecordError::Refused { .. })), "{name}: {refused:?}");
    }
}
