//! Erased data is removed from the disks of an idle cluster.

use std::path::Path;
use std::time::Duration;

use hansard_domain::Shard;
use openraft::async_runtime::watch::WatchReceiver;

use super::cluster::{Cluster, ROOM, SHARD, TIMEOUT, message, seq, tuning};
use super::net::Direction;
use crate::raft::Tuning;
use crate::raft::service::Stores;
use crate::raft::test_store::Kind;

const SECRET: &str = "this stays between us";

fn contains(folder: &Path, text: &str) -> bool {
    let found = |path: &Path| match path.is_dir() {
        true => contains(path, text),
        false => std::fs::read(path).is_ok_and(|bytes| bytes.windows(text.len()).any(|at| at == text.as_bytes())),
    };
    std::fs::read_dir(folder).expect("a folder").any(|entry| found(&entry.expect("an entry").path()))
}

// Promise erased-is-gone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_cluster_scrubs_erased_data_from_disk() {
    let cluster = Cluster::with_room(Kind::Real, tuning()).await;
    assert_eq!(seq(cluster.submit(&message(2, SECRET)).await), 2);
    cluster.settled().await;
    // Erase the message on each replica, as applying an erasure command would.
    for node in &cluster.nodes {
        let rows = node.host().store(SHARD).expect("it hosts the shard").rows();
        let mut rules = Shard::load(SHARD, &rows).expect("valid rows");
        let applied = rules.erase_for_tests(&rows, ROOM, 2).expect("valid rows");
        let mark = rows.applied().expect("something is applied");
        rows.commit_erasing(applied.changes, mark, &applied.erased).expect("committed");
        assert!(contains(node.folder(), SECRET), "the log still contains the text");
    }
    let within = Duration::from_secs(4);
    let tasks: Vec<_> =
        cluster.nodes.iter().map(|node| tokio::spawn(node.host().clone().scrub_erased_data(within))).collect();
    let is_scrubbed = || cluster.nodes.iter().all(|node| !node.host().seams.store.needs_scrub());
    cluster.until("the erased data is scrubbed", is_scrubbed).await;
    assert!(cluster.nodes.iter().all(|node| !contains(node.folder(), SECRET)));
    tasks.into_iter().for_each(|task| task.abort());
    assert_eq!(seq(cluster.submit(&message(3, "later")).await), 3);
    cluster.settled().await;
    cluster.close().await;
}

// Promise erased-is-gone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn purge_that_a_leader_postponed_runs_after_it_steps_down() {
    let cluster = Cluster::with_room(Kind::Simulated, Tuning { request_timeout: TIMEOUT, ..tuning() }).await;
    cluster.settled().await;
    let leader = cluster.leader().await;
    let [old, next, slow] = [0, 1, 2].map(|offset| &cluster.nodes[(leader + offset) % 3]);
    // The append to the slow follower stays in flight.
    cluster.net.hold(&old.info.address, &slow.info.address, Direction::ToDialler, true);
    seq(cluster.submit(&message(2, SECRET)).await);
    let replica = old.host().replica(SHARD).expect("it hosts the shard");
    let index = replica.status().last_index;
    let is_purged = || replica.store().log().bounds().purged.is_some_and(|(_, purged)| purged >= index);

    replica.purge_log_to(index).await;
    let snapshot = || replica.inner.group.data_metrics().borrow_watched().snapshot;
    cluster.until("a snapshot covers the entry", || snapshot().is_some_and(|last| last.index >= index)).await;
    replica.purge_log_to(index).await;
    old.host().transfer_leader(SHARD, next.info.id).await.expect("handed over");
    assert!(!is_purged(), "the test needs a postponed purge");

    let until = tokio::time::Instant::now() + TIMEOUT;
    while !is_purged() {
        assert!(tokio::time::Instant::now() < until, "the log still has entry {index}");
        replica.purge_log_to(index).await;
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
