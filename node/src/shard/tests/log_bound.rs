//! The log stays within its size limit, however large its entries are.

use std::sync::Arc;
use std::time::Duration;

use futures_util::{TryStreamExt, stream};
use openraft::storage::{RaftLogReader, RaftLogStorageExt, RaftStateMachine};
use tokio::sync::watch;

use super::cluster::{Cluster, SHARD, TIMEOUT, message, seq, tuning};
use crate::raft::service::Stores;
use crate::raft::test_store::{Kind, TestStore};
use crate::raft::{LogStore, NoSink, Progress, StateMachine, Tuning};

/// The log's size limit: one full segment of a test store, plus the segment being written.
const LOG_BYTES: u64 = 8 << 20;
/// The number of 16,000-byte messages. They total twice the log's limit, but are far too few entries to trigger a
/// snapshot.
const LONG_MESSAGES: u64 = 1_000;

/// Waits until a node's log is within its limit, and returns its first and last index.
async fn wait_until_bounded(cluster: &Cluster, node: usize) -> (u64, u64) {
    let until = tokio::time::Instant::now() + TIMEOUT;
    let host = cluster.nodes[node].host();
    while !host.excess_log().is_empty() {
        assert!(tokio::time::Instant::now() < until, "node {node} keeps {:?}", host.excess_log());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let bounds = host.store(SHARD).expect("it hosts the shard").log().bounds();
    (bounds.purged.map_or(1, |(_, index)| index + 1), bounds.last.expect("there are entries").1)
}

// Promise resources-are-bounded: The log stays within its byte limit, even with an unresponsive replica or large
// entries. A replica that was down for too long gets a snapshot.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn log_is_purged_to_its_limit_despite_a_stopped_replica() {
    let mut cluster = Cluster::with_room(Kind::Simulated, Tuning { log_bytes: LOG_BYTES, ..tuning() }).await;
    let stopped = (cluster.leader().await + 1) % 3;
    cluster.kill(stopped).await;
    for id in 0..LONG_MESSAGES {
        seq(cluster.submit(&message(100 + id, &"long".repeat(4_000))).await);
    }
    let running: Vec<usize> = (0..3).filter(|node| *node != stopped).collect();
    let hosts = running.iter().map(|node| cluster.nodes[*node].host().clone());
    let bounding: Vec<_> = hosts.map(|host| tokio::spawn(host.bound_log())).collect();
    for node in running {
        let (first, last) = wait_until_bounded(&cluster, node).await;
        assert!(last >= LONG_MESSAGES, "{last}");
        assert!(first > LONG_MESSAGES / 4 && first <= last, "entries {first} to {last} are kept");
    }
    cluster.revive(stopped).await;
    let status = cluster.settled().await;
    assert_eq!(status.record.size, 1 + LONG_MESSAGES);
    bounding.into_iter().for_each(|task| task.abort());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn long_log_is_replayed_without_loading_it_into_memory() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    for id in 0..400 {
        seq(cluster.submit(&message(100 + id, &"long".repeat(4_000))).await);
    }
    let expected = cluster.settled().await.record;
    let mut original = LogStore::new(cluster.nodes[0].host().store(SHARD).unwrap().log(), 1 << 20);
    let disk = TestStore::new(Kind::Simulated);
    let store = disk.open();
    let shard = store.shard(SHARD).unwrap();
    let mut log = LogStore::new(shard.log(), 1 << 20);
    log.blocking_append(original.try_get_log_entries(..).await.unwrap()).await.unwrap();

    let entries: Vec<_> = log.entries_stream(..).await.try_collect().await.unwrap();
    let loaded: usize = entries.iter().map(|entry| entry.to_stored().payload.len()).sum();
    assert!(loaded < 4_200_000, "{loaded} of 6,400,000 bytes are in memory");

    let (view, progress) = (watch::Sender::default(), Arc::new(Progress::default()));
    let mut machine = StateMachine::load(shard, view, Arc::new(NoSink), progress.clone(), &tuning()).unwrap();
    machine.apply(stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))).await.unwrap();
    assert_eq!(progress.record(), expected);
}

/// A forced failover reopens a group in a running process. openraft may then purge the log up to the applied index.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reopened_raft_group_has_flushed_all_applied_rows() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    seq(cluster.submit(&message(100, "applied, but not flushed")).await);
    let host = cluster.nodes[cluster.leader().await].host();
    let rows = host.store(SHARD).expect("it hosts the shard").rows();
    host.stop(SHARD).await.expect("it stops");
    let applied = rows.applied().map(|mark| mark.position());
    assert!(rows.durable() < applied, "the test needs unflushed rows");
    host.start(SHARD).await.expect("it starts");
    assert!(rows.durable() >= applied);
}
