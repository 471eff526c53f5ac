//! The disk of one of three nodes fills up.

use std::{
    fs::OpenOptions,
    io::Write,
    path::{Path, PathBuf},
    process::Command,
};

use hansard_client::v1::{ListHistoryRequest, ListHistoryResponse, Visibility};
use hansard_proto::status;

use crate::{
    harness::{Cluster, Over, Person, binary, eventually, metric, ready, reason, request_id},
    traffic::{Traffic, client},
};

/// Starts a cluster whose third node has its own 1 GiB disk. A node refuses messages below 512 MiB of free space. The
/// disk is mounted in the cluster's own namespace, and disappears with the cluster. Returns `None` if only root may
/// mount on this machine. CI runs as root, so it always runs the test.
fn cluster_with_a_small_disk() -> Option<(Cluster, PathBuf)> {
    let root = rustix::process::geteuid().is_root();
    let unshare_flags: &[&str] = if root { &["--mount"] } else { &["--user", "--map-root-user", "--mount"] };
    let probe = Command::new("unshare").args(unshare_flags).args(["mount", "-t", "tmpfs", "tmpfs", "/mnt"]).output();
    if !probe.is_ok_and(|tried| tried.status.success()) {
        assert!(!root, "root can't mount: unshare --mount mount -t tmpfs tmpfs /mnt");
        return None;
    }
    let script = r#"
        for word; do [ "$previous" != --data ] || data=$word; previous=$word; done
        mkdir -p "$data/node3" && mount -t tmpfs -o size=1g tmpfs "$data/node3" && exec "$0" "$@""#;
    let mut command = Command::new("unshare");
    command.args(unshare_flags).args(["sh", "-ec", script, binary()]);
    let cluster = Cluster::start_with_command(command, &["--nodes", "3", "--routers", "1"]);
    // Reach the mount through the first node's root, because that node stays alive.
    let seen = format!("/proc/{}/root{}", cluster.ready.nodes[0].pid, cluster.ready.nodes[2].data.display());
    Some((cluster, PathBuf::from(seen)))
}

/// Fills a disk until `leave` bytes are free, or the disk is full.
fn fill(disk: &Path, leave: u64) {
    let mut filler = OpenOptions::new().create(true).append(true).open(disk.join("filler")).unwrap();
    let block = vec![0; 256 << 10];
    while free(disk) > leave && filler.write_all(&block).is_ok() {}
}

fn free(disk: &Path) -> u64 {
    let stat = rustix::fs::statvfs(disk).unwrap();
    stat.f_bavail * stat.f_frsize
}

fn free_up_space(disk: &Path) {
    std::fs::remove_file(disk.join("filler")).unwrap();
}

// Promise full-disk-loses-nothing.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_disk_loses_nothing_and_node_recovers_with_free_space() {
    let Some((cluster, disk)) = cluster_with_a_small_disk() else {
        println!("SKIPPED: this user cannot mount a disk (unshare --user --map-root-user --mount); run as root");
        return;
    };
    let node = &cluster.ready.nodes[2];
    check_nearly_full_disk(&cluster, &disk).await;

    // Keep the disk completely full under load. The node must exit rather than guess, and the other nodes continue.
    let traffic = Traffic::start(&cluster, 6).await;
    let mut writers = Vec::new();
    for n in 0..8 {
        let writer = client(&cluster, "alice").await;
        let room = writer.create_room(&format!("much {n}"), "", Visibility::Private).await.expect("a room").id;
        writers.push(tokio::spawn(async move {
            let text = "x".repeat(16_000);
            while writer.send(&room, text.clone()).await.is_ok() {}
        }));
    }
    eventually("the node exits", || {
        fill(&disk, 0);
        !Path::new(&format!("/proc/{}", node.pid)).exists()
    })
    .await;
    writers.iter().for_each(tokio::task::JoinHandle::abort);
    // The exit is caused either by the node's periodic disk check, or by a write that fails before the next check.
    let log = std::fs::read_to_string(cluster.data().join("logs/node3.log")).unwrap();
    let reasons = ["the disk is nearly full", "the disk is full", "No space left on device"];
    assert!(reasons.iter().any(|reason| log.contains(reason)), "the log does not say why the node exited");
    traffic.wait_for_more(20).await;
    free_up_space(&disk);
    cluster.restart_child("node3");
    eventually("the node is back", || ready(&node.metrics)).await;
    eventually("the node accepts messages", || metric(&node.metrics, "hansard_node_accepting") == 1).await;
    traffic.wait_for_more(20).await;
    traffic.finish().await;
}

/// Checks a nearly full disk. The node's shards refuse writes with `STORAGE_FULL` only until other nodes take over as
/// leaders, which happens while the disk is still full. Retries then succeed. Reads keep working throughout.
async fn check_nearly_full_disk(cluster: &Cluster, disk: &Path) {
    const ROOMS: usize = 36;
    let metrics = &cluster.ready.nodes[2].metrics;
    eventually("the node leads its share", || metric(metrics, "hansard_node_leaders") >= 3).await;
    let mut alice = Person::connect(cluster, Over::Grpc, 0, "alice").await;
    let mut rooms = Vec::new();
    for n in 0..ROOMS {
        rooms.push(alice.create_room(&format!("room {n}"), Visibility::Private).await.id);
    }
    fill(disk, 400 << 20);
    eventually("the node takes no messages", || metric(metrics, "hansard_node_accepting") == 0).await;
    let mut refused = Vec::new();
    for room in &rooms {
        let id = request_id();
        if let Err(refusal) = alice.send_with(&id, room, "is there room?").await {
            let status = refusal.status.expect("a status");
            assert_eq!(reason(&status), "STORAGE_FULL");
            assert!(status::retry_after(&status).is_some(), "{status:?}");
            refused.push((id, room));
        }
    }
    let room = &rooms[0];
    let list = ListHistoryRequest { room: room.clone(), ..ListHistoryRequest::default() };
    let page: ListHistoryResponse = alice.call("MessageService/ListHistory", &list).await.expect("reads still work");
    let done = 1 + u64::from(refused.iter().all(|(_, refused)| *refused != room));
    assert_eq!(page.head_seq, done, "a refused send has no effect");

    let (waiting, room) = (client(cluster, "alice").await, room.clone());
    let waiting = tokio::spawn(async move { waiting.send(&room, "as soon as a leader takes it").await });
    eventually("the other nodes lead all shards", || metric(metrics, "hansard_node_leaders") == 0).await;
    waiting.await.unwrap().expect("the SDK retries until a leader accepts");
    for (id, room) in refused {
        let acked = alice.send_with(&id, room, "is there room?").await.expect("the retry succeeds");
        assert!((2..=3).contains(&acked.seq));
    }
    assert_eq!(metric(metrics, "hansard_node_accepting"), 0, "the disk is still nearly full");
    free_up_space(disk);
    eventually("the node takes messages", || metric(metrics, "hansard_node_accepting") == 1).await;
}
