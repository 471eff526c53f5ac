//! Slow transfers of snapshots and logs, with interruptions and concurrent messages.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use super::cluster::{ANN, Cluster, ROOM, SHARD, TIMEOUT, TestNode, create, message, seq, tuning};
use crate::raft::service::Stores;
use crate::raft::test_store::Kind;
use crate::raft::{CATCH_UP_LAG, Tuning};

const MIB: u64 = 1 << 20;
/// The transfer rate limit, in bytes per second.
const RATE: u64 = 2 * MIB;
/// The number of 16,000-byte messages, which make a snapshot of eight chunks.
const LONG_MESSAGES: u64 = 520;

/// Returns a tuning with frequent snapshots, no log kept before them, and slow transfers. Elections are effectively
/// disabled, because a new leader would restart the snapshot on a busy machine.
fn slow() -> Tuning {
    let never = Duration::from_secs(3_600);
    let one_leader = Tuning { silence: never, election_min: never, election_max: never * 2, ..tuning() };
    let chunks = Tuning { snapshot_chunk_bytes: MIB as usize, ..one_leader };
    Tuning { snapshot_entries: 20, keep_entries: 0, snapshot_bytes_per_second: RATE, ..chunks }
}

/// Returns the snapshot bytes that the fourth node has received since it started. More may have been sent, since other
/// nodes can also fall behind on a busy machine.
fn received(cluster: &Cluster) -> u64 {
    cluster.nodes[3].host().transfers().received_bytes()
}

/// Waits until the fourth node has `chunks` chunks of a partial snapshot, and asserts that it never has fewer than
/// `min_chunks` meanwhile.
async fn wait_for_chunks(cluster: &Cluster, chunks: u32, min_chunks: u32) {
    let until = tokio::time::Instant::now() + TIMEOUT;
    let store = cluster.nodes[3].host().store(SHARD).expect("it hosts the shard");
    loop {
        let present = store.partial().map_or(0, |partial| partial.progress.chunks);
        assert!(present >= min_chunks, "it had {min_chunks} chunks, and has {present}");
        if present >= chunks {
            return;
        }
        assert!(tokio::time::Instant::now() < until, "timed out waiting for {chunks} chunks");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

/// Fills three nodes with long messages, then starts adding a fourth member. Returns the cluster, the task that adds
/// the member, and its start time.
async fn start_adding_node(tuning: Tuning) -> (Cluster, tokio::task::JoinHandle<()>, tokio::time::Instant) {
    let cluster = Cluster::idle(4, Kind::Simulated, tuning).await;
    for node in &cluster.nodes {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("bootstraps");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    for id in 0..LONG_MESSAGES {
        seq(cluster.submit(&message(100 + id, &"long".repeat(4_000))).await);
    }
    // Wait for all followers. A lagging follower could not take over the leadership, and the fourth node would be sent
    // the older snapshot that this follower is receiving.
    let has_all = |node: &TestNode| node.shard().status().record.size == 1 + LONG_MESSAGES;
    cluster.until("three nodes have all messages", || cluster.nodes[..3].iter().all(has_all)).await;
    let leader = cluster.leader().await;
    let (shard, wanted) = (cluster.nodes[leader].shard(), cluster.infos(&[0, 1, 2, 3]));
    let started = tokio::time::Instant::now();
    let joining = tokio::spawn(async move {
        shard.change_membership(wanted, Vec::new(), || None).await.expect("it becomes a member")
    });
    (cluster, joining, started)
}

/// Asserts that all replicas are equal, and that the snapshot was received only once. The margin covers chunks that
/// were in flight when connections broke.
async fn assert_transferred_once(cluster: &Cluster, received: u64, messages: u64) {
    let status = cluster.settled().await;
    assert_eq!((status.record.size, status.voters.len()), (1 + messages, 4));
    let total = LONG_MESSAGES * 16_000;
    assert!(received >= total && received < total + 6 * MIB, "{received} bytes received for a snapshot of {total}");
    assert_eq!(cluster.nodes[3].host().store(SHARD).expect("it hosts the shard").partial(), None);
}

// Promise heals-itself.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn interrupted_snapshot_resumes_during_concurrent_writes() {
    let (cluster, mut joining, started) = start_adding_node(slow()).await;
    let (address, written) = (&cluster.nodes[3].info.address, Cell::new(0));
    let interrupt = async {
        for (chunks, minimum) in [(4, 0), (6, 4)] {
            wait_for_chunks(&cluster, chunks, minimum).await;
            // The interruption lasts for a number of messages, so that their total does not depend on the machine.
            cluster.net.partition(address);
            cluster.net.break_connections(address);
            let target = written.get() + 50;
            cluster.until("messages are written during the interruption", || written.get() >= target).await;
            cluster.net.heal(address);
        }
        (&mut joining).await.expect("the fourth node becomes a member");
    };
    let mut interrupt = std::pin::pin!(interrupt);
    while futures_util::poll!(&mut interrupt).is_pending() {
        seq(cluster.submit(&message(10_000 + written.get(), "meanwhile")).await);
        written.update(|count| count + 1);
    }
    let meanwhile = written.get();
    // Far more entries were written than the snapshot interval, so the snapshot is usable only if the log after it was
    // kept.
    assert!(meanwhile >= 100, "{meanwhile} messages meanwhile");
    let received = received(&cluster);
    assert_transferred_once(&cluster, received, LONG_MESSAGES + meanwhile).await;
    let minimum = Duration::from_secs_f64((received - MIB) as f64 / RATE as f64);
    assert!(started.elapsed() >= minimum, "{received} bytes in {:?}", started.elapsed());
}

/// How long the log is kept for a snapshot that makes no progress. A complete transfer takes `DURATION_FACTOR` times as
/// long.
const KEEP: Duration = Duration::from_millis(1_200);
const DURATION_FACTOR: u32 = 3;

/// Returns a tuning for transfers that outlast `KEEP`. Its chunks are small, so that it makes progress often.
fn long_transfer() -> Tuning {
    let rate = (LONG_MESSAGES as f64 * 16_000.0 / KEEP.as_secs_f64()) as u64 / u64::from(DURATION_FACTOR);
    Tuning { snapshot_keep: KEEP, snapshot_bytes_per_second: rate, snapshot_chunk_bytes: 64 << 10, ..slow() }
}

// Promise heals-itself: A snapshot transfer continues however long it takes.
/// The deliberate bug `log-leaves-copy` makes this test fail; see docs/contribute/simulation.md.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn log_is_kept_while_a_slow_snapshot_makes_progress() {
    let (cluster, mut joining, started) = start_adding_node(long_transfer()).await;
    let store = cluster.nodes[3].host().store(SHARD).expect("it hosts the shard");
    let (mut snapshots, mut meanwhile) = (BTreeSet::new(), 0);
    while !joining.is_finished() {
        meanwhile += 1;
        seq(cluster.submit(&message(10_000 + meanwhile, "meanwhile")).await);
        snapshots.extend(store.partial().map(|partial| partial.last));
        assert!(started.elapsed() < TIMEOUT, "the transfer does not finish: {snapshots:?}");
    }
    (&mut joining).await.expect("the fourth node becomes a member");
    assert_eq!(snapshots.len(), 1, "one snapshot suffices: {snapshots:?}");
    assert!(started.elapsed() >= KEEP * (DURATION_FACTOR - 1), "it took {:?}", started.elapsed());
    let received = received(&cluster);
    assert_transferred_once(&cluster, received, LONG_MESSAGES + meanwhile).await;
}

// Promise heals-itself.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_leader_replaces_a_partial_snapshot() {
    let (cluster, joining, _) = start_adding_node(long_transfer()).await;
    let total = (LONG_MESSAGES * 16_000 / (64 << 10)) as u32;
    wait_for_chunks(&cluster, total / 2, 0).await;
    joining.abort();
    let former = cluster.leader().await;
    let next = (former + 1) % 3;
    let handed = cluster.nodes[former].host().transfer_leader(SHARD, cluster.nodes[next].info.id).await;
    handed.expect("another node leads");
    seq(cluster.submit(&message(10_000, "the rows are others by now")).await);
    let wanted = cluster.infos(&[0, 1, 2, 3]);
    let joined = cluster.nodes[next].shard().change_membership(wanted, Vec::new(), || None).await;
    joined.expect("the fourth node becomes a member");
    let status = cluster.settled().await;
    assert_eq!((status.record.size, status.voters.len()), (2 + LONG_MESSAGES, 4));
    assert_eq!(cluster.nodes[3].host().store(SHARD).expect("it hosts the shard").partial(), None);
    assert_rows_equal(&cluster);
}

/// Asserts that all nodes have byte-identical rows for the shard.
fn assert_rows_equal(cluster: &Cluster) {
    let read = |node: &TestNode| {
        let store = node.host().store(SHARD).expect("it hosts the shard");
        let mut reader = store.snapshot().expect("there are rows");
        while reader.next_chunk().expect("they are read").is_some() {}
        reader.progress()
    };
    let all: Vec<_> = cluster.nodes.iter().map(read).collect();
    assert!(all.iter().all(|received| *received == all[0]), "{all:?}");
}

// Promise heals-itself.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_resumes_from_flushed_chunks_after_power_failure() {
    let (mut cluster, joining, _) = start_adding_node(slow()).await;
    wait_for_chunks(&cluster, 4, 0).await;
    let store = cluster.nodes[3].host().store(SHARD).expect("it hosts the shard");
    store.rows().flush().expect("it is flushed");
    drop(store);
    let before = received(&cluster);
    cluster.kill(3).await;
    cluster.revive(3).await;
    wait_for_chunks(&cluster, 6, 4).await;
    joining.await.expect("the fourth node becomes a member");
    assert_transferred_once(&cluster, before + received(&cluster), LONG_MESSAGES).await;
}

// Promise heals-itself.
/// The leader keeps retrying a snapshot to the stopped node, but retains no log for it. When the node returns, it
/// receives a snapshot.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stopped_node_does_not_block_log_purging() {
    let tuning = Tuning { snapshot_entries: 20, keep_entries: 0, snapshot_chunk_bytes: 16 << 10, ..tuning() };
    let mut cluster = Cluster::with_room(Kind::Simulated, tuning).await;
    let before = 100;
    for id in 0..before {
        seq(cluster.submit(&message(100_000 + id, &"long".repeat(4_000))).await);
    }
    cluster.settled().await;
    let stopped = (cluster.leader().await + 1) % 3;
    cluster.kill(stopped).await;
    let mut id = 0;
    for _ in 0..4 {
        // Check several purges, because the first one happens before the leader attempts a snapshot.
        let leader = cluster.leader().await;
        let store = cluster.nodes[leader].host().store(SHARD).expect("it hosts the shard");
        let purged = || store.log().bounds().purged.map_or(0, |(_, index)| index);
        let (before, until) = (purged(), tokio::time::Instant::now() + TIMEOUT);
        while purged() < before + 60 {
            assert!(tokio::time::Instant::now() < until, "purged to {before}, and no further than {}", purged());
            id += 1;
            seq(cluster.submit(&message(id + 10, "meanwhile")).await);
        }
    }
    cluster.revive(stopped).await;
    assert_eq!(cluster.settled().await.record.size, 1 + before + id);
    let received = cluster.nodes[stopped].host().transfers().received_bytes();
    assert!(received >= before * 16_000, "{received} bytes came after {id} messages");
    assert_rows_equal(&cluster);
}

// Promise moves-are-online: Catch-up entries are sent no faster than the rate limit, unless users write faster. A new
// replica catches up with the log before it votes.
/// Nothing is purged, so the fourth node catches up from the log only. openraft itself would consider a follower caught
/// up while it lacks 20,000 entries.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_replica_votes_only_after_rate_limited_catch_up() {
    let (cluster, mut joining, started) =
        start_adding_node(Tuning { snapshot_entries: 10_000, keep_entries: 10_000, ..slow() }).await;
    let old = cluster.nodes[3].shard();
    let catch_up_bytes = || cluster.nodes[..3].iter().map(|node| node.host().transfers().catch_up_bytes()).sum::<u64>();
    let mut meanwhile = 0;
    while !joining.is_finished() {
        meanwhile += 1;
        seq(cluster.submit(&message(10_000 + meanwhile, "meanwhile")).await);
        assert!(started.elapsed() < TIMEOUT, "the node does not catch up: {:?}", old.status());
    }
    (&mut joining).await.expect("the fourth node becomes a member");
    // Each entry holds one message, and a new voter may lack only a few entries.
    let applied = old.status().record.size + old.lag().apply;
    assert!(applied + 2 * CATCH_UP_LAG > LONG_MESSAGES, "it became a voter with {applied} entries");
    let (took, sent) = (started.elapsed(), catch_up_bytes());
    let min_bytes = (LONG_MESSAGES - 2 * CATCH_UP_LAG) * 16_000;
    assert!(sent >= min_bytes, "{sent} catch-up bytes were sent");
    // The 2 MiB margin covers the last append, of half a MiB, and the catch-up credit that new messages earn.
    assert!(took >= Duration::from_secs_f64((min_bytes - 2 * MIB) as f64 / RATE as f64), "{sent} bytes in {took:?}");
    assert!(meanwhile >= 10, "{meanwhile} messages meanwhile");
    assert_eq!(cluster.settled().await.record.size, 1 + LONG_MESSAGES + meanwhile);
}
