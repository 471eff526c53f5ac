//! Snapshots and logs that take a while: interrupted, and beside messages that go on.

use std::collections::BTreeSet;
use std::time::Duration;

use super::cluster::{ANN, Cluster, PATIENCE, ROOM, SHARD, TestNode, create, say, seq, tuning};
use crate::raft::service::Stores;
use crate::raft::test_store::Kind;
use crate::raft::{CLOSE, Tuning};

const MIB: u64 = 1 << 20;
/// Bytes of a snapshot a second.
const RATE: u64 = 2 * MIB;
/// Messages of 16,000 bytes: a snapshot of eight chunks.
const LONG: u64 = 520;

/// Snapshots after a few entries, no log kept below them, and slow transfers. And one leader, however busy the machine
/// is: another one begins its snapshot anew.
fn slow() -> Tuning {
    let never = Duration::from_secs(3_600);
    let one_leader = Tuning { silence: never, election_min: never, election_max: never * 2, ..tuning() };
    let chunks = Tuning { snapshot_chunk_bytes: MIB as usize, ..one_leader };
    Tuning { snapshot_entries: 20, keep_entries: 0, snapshot_bytes_per_second: RATE, ..chunks }
}

/// Bytes of snapshots that the fourth node has taken in since it started. What is sent may be more: where the machine
/// is busy, others fall behind, too.
fn taken(cluster: &Cluster) -> u64 {
    cluster.nodes[3].host().transfers().taken_bytes()
}

/// Waits until the fourth node has this many chunks of a snapshot that is not installed; meanwhile it never has fewer
/// than `least`.
async fn has_chunks(cluster: &Cluster, chunks: u32, least: u32) {
    let until = tokio::time::Instant::now() + PATIENCE;
    let store = cluster.nodes[3].host().store(SHARD).expect("it hosts the shard");
    loop {
        let here = store.partial().map_or(0, |partial| partial.taken.chunks);
        assert!(here >= least, "it had {least} chunks, and has {here}");
        if here >= chunks {
            return;
        }
        assert!(tokio::time::Instant::now() < until, "no {chunks} chunks come");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

/// Three nodes with long messages, and a fourth that becomes a member from now on.
async fn growing(tuning: Tuning) -> (Cluster, tokio::task::JoinHandle<()>, tokio::time::Instant) {
    let cluster = Cluster::idle(4, Kind::Simulated, tuning).await;
    for node in &cluster.nodes {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("founded");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    for id in 0..LONG {
        seq(cluster.submit(&say(100 + id, &"long".repeat(4_000))).await);
    }
    // A follower that is behind could not take the lead, and the fourth node would be sent the older snapshot that it
    // takes.
    let has_all = |node: &TestNode| node.shard().status().record.size == 1 + LONG;
    cluster.until("has all messages on three nodes", || cluster.nodes[..3].iter().all(has_all)).await;
    let leader = cluster.leader().await;
    let (shard, wanted) = (cluster.nodes[leader].shard(), cluster.infos(&[0, 1, 2, 3]));
    let begun = tokio::time::Instant::now();
    let joining = tokio::spawn(async move {
        shard.change_membership(wanted, Vec::new(), || None).await.expect("it becomes a member")
    });
    (cluster, joining, begun)
}

/// All replicas are equal, and one snapshot came once: what came twice was under way when the connections broke.
async fn ends_well(cluster: &Cluster, taken: u64, messages: u64) {
    let status = cluster.settled().await;
    assert_eq!((status.record.size, status.voters.len()), (1 + messages, 4));
    let whole = LONG * 16_000;
    assert!(taken >= whole && taken < whole + 6 * MIB, "{taken} bytes came of a snapshot of {whole}");
    assert_eq!(cluster.nodes[3].host().store(SHARD).expect("it hosts the shard").partial(), None);
}

// Promise heals-itself.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_snapshot_goes_on_where_it_stopped_while_messages_do_and_the_log_waits() {
    let (cluster, mut joining, begun) = growing(slow()).await;
    let interrupt = async {
        for (chunks, least) in [(4, 0), (6, 4)] {
            has_chunks(&cluster, chunks, least).await;
            cluster.net.shake(&cluster.nodes[3].info.address);
        }
        (&mut joining).await.expect("the fourth node becomes a member");
    };
    let mut interrupt = std::pin::pin!(interrupt);
    let mut meanwhile = 0;
    while futures_util::poll!(&mut interrupt).is_pending() {
        meanwhile += 1;
        seq(cluster.submit(&say(10_000 + meanwhile, "meanwhile")).await);
    }
    // Far more entries than a snapshot covers: without the log that follows it, it would be of no use.
    assert!(meanwhile >= 100, "{meanwhile} messages meanwhile");
    let taken = taken(&cluster);
    ends_well(&cluster, taken, LONG + meanwhile).await;
    let least = Duration::from_secs_f64((taken - MIB) as f64 / RATE as f64);
    assert!(begun.elapsed() >= least, "{taken} bytes in {:?}", begun.elapsed());
}

/// How long the log waits for a snapshot that does not get on, and how many times as long a whole one is on its way.
const WAITS: Duration = Duration::from_millis(1_200);
const LONGER: u32 = 3;

/// Small chunks, of which two snapshots have most in common.
fn long() -> Tuning {
    let rate = (LONG as f64 * 16_000.0 / WAITS.as_secs_f64()) as u64 / u64::from(LONGER);
    Tuning { snapshot_keep: WAITS, snapshot_bytes_per_second: rate, snapshot_chunk_bytes: 64 << 10, ..slow() }
}

// Promise heals-itself: A snapshot goes on however long it takes and from whichever leader; where the log is gone, only
// what has changed is sent again.
/// The bug `log-leaves-copy` makes it fail; see docs/contribute/testing.md.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_log_waits_for_a_snapshot_that_gets_on_however_long_it_takes() {
    let (cluster, mut joining, begun) = growing(long()).await;
    let store = cluster.nodes[3].host().store(SHARD).expect("it hosts the shard");
    let (mut snapshots, mut meanwhile) = (BTreeSet::new(), 0);
    while !joining.is_finished() {
        meanwhile += 1;
        seq(cluster.submit(&say(10_000 + meanwhile, "meanwhile")).await);
        snapshots.extend(store.partial().map(|partial| partial.last));
        assert!(begun.elapsed() < PATIENCE, "it does not end: {snapshots:?}");
    }
    (&mut joining).await.expect("the fourth node becomes a member");
    assert_eq!(snapshots.len(), 1, "one is enough: {snapshots:?}");
    assert!(begun.elapsed() >= WAITS * (LONGER - 1), "it took {:?}", begun.elapsed());
    let taken = taken(&cluster);
    ends_well(&cluster, taken, LONG + meanwhile).await;
}

// Promise heals-itself.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_goes_on_from_another_leader() {
    let (cluster, joining, _) = growing(long()).await;
    let whole = (LONG * 16_000 / (64 << 10)) as u32;
    has_chunks(&cluster, whole / 2, 0).await;
    joining.abort();
    let (before, former) = (taken(&cluster), cluster.leader().await);
    let next = (former + 1) % 3;
    let handed = cluster.nodes[former].host().transfer_leader(SHARD, cluster.nodes[next].info.id).await;
    handed.expect("another node leads");
    seq(cluster.submit(&say(10_000, "the rows are others by now")).await);
    let wanted = cluster.infos(&[0, 1, 2, 3]);
    let joined = cluster.nodes[next].shard().change_membership(wanted, Vec::new(), || None).await;
    joined.expect("the fourth node becomes a member");
    let status = cluster.settled().await;
    assert_eq!((status.record.size, status.voters.len()), (2 + LONG, 4));
    let after = taken(&cluster) - before;
    assert!(after < LONG * 16_000 * 2 / 3, "{after} bytes came after {before}");
    rows_are_equal(&cluster);
}

/// All nodes have the same rows of the shard, byte by byte.
fn rows_are_equal(cluster: &Cluster) {
    let read = |node: &TestNode| {
        let store = node.host().store(SHARD).expect("it hosts the shard");
        let mut reader = store.snapshot().expect("there are rows");
        while reader.next_chunk().expect("they are read").is_some() {}
        reader.taken()
    };
    let all: Vec<_> = cluster.nodes.iter().map(read).collect();
    assert!(all.iter().all(|taken| *taken == all[0]), "{all:?}");
}

// Promise heals-itself.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_receiver_that_loses_power_goes_on_with_what_it_had_flushed() {
    let (mut cluster, joining, _) = growing(slow()).await;
    has_chunks(&cluster, 4, 0).await;
    let store = cluster.nodes[3].host().store(SHARD).expect("it hosts the shard");
    store.rows().flush().expect("it is flushed");
    drop(store);
    let before = taken(&cluster);
    cluster.kill(3).await;
    cluster.revive(3).await;
    has_chunks(&cluster, 6, 4).await;
    joining.await.expect("the fourth node becomes a member");
    ends_well(&cluster, before + taken(&cluster), LONG).await;
}

// Promise heals-itself.
/// Its leader tries again and again to send it a snapshot, and keeps no log for that. When it is back, it is sent what
/// has changed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_is_away_holds_up_no_purge() {
    let tuning = Tuning { snapshot_entries: 20, keep_entries: 0, snapshot_chunk_bytes: 16 << 10, ..tuning() };
    let mut cluster = Cluster::with_room(Kind::Simulated, tuning).await;
    let before = 100;
    for id in 0..before {
        seq(cluster.submit(&say(100_000 + id, &"long".repeat(4_000))).await);
    }
    cluster.settled().await;
    let away = (cluster.leader().await + 1) % 3;
    cluster.kill(away).await;
    let mut id = 0;
    for _ in 0..4 {
        // Over and over: the first purge is before anybody tries.
        let leader = cluster.leader().await;
        let store = cluster.nodes[leader].host().store(SHARD).expect("it hosts the shard");
        let purged = || store.log().bounds().purged.map_or(0, |(_, index)| index);
        let (before, until) = (purged(), tokio::time::Instant::now() + PATIENCE);
        while purged() < before + 60 {
            assert!(tokio::time::Instant::now() < until, "purged to {before}, and no further than {}", purged());
            id += 1;
            seq(cluster.submit(&say(id + 10, "meanwhile")).await);
        }
    }
    cluster.revive(away).await;
    assert_eq!(cluster.settled().await.record.size, 1 + before + id);
    let taken = cluster.nodes[away].host().transfers().taken_bytes();
    // What is new comes, and how much that is depends on how soon logs were purged.
    assert!(taken > 0 && taken < before * 16_000 / 2 + id * 1_000, "{taken} bytes came after {id} messages");
    rows_are_equal(&cluster);
}

// Promise moves-are-online: Old entries of the log are sent no faster than is allowed, unless people talk faster; a new
// replica catches up with the log before it votes.
/// Nothing is purged: the log alone brings the fourth node up to date. openraft takes a follower for close that lacks
/// 20,000 entries.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_is_new_once_it_has_the_log_which_comes_at_a_rate_while_messages_go_on() {
    let (cluster, mut joining, begun) =
        growing(Tuning { snapshot_entries: 10_000, keep_entries: 10_000, ..slow() }).await;
    let old = cluster.nodes[3].shard();
    let history = || cluster.nodes[..3].iter().map(|node| node.host().transfers().history_bytes()).sum::<u64>();
    let mut meanwhile = 0;
    while !joining.is_finished() {
        meanwhile += 1;
        seq(cluster.submit(&say(10_000 + meanwhile, "meanwhile")).await);
        assert!(begun.elapsed() < PATIENCE, "it does not catch up: {:?}", old.status());
    }
    (&mut joining).await.expect("the fourth node becomes a member");
    // Entries of one message each, of which it may lack so many.
    let applied = old.status().record.size + old.lag().apply;
    assert!(applied + 2 * CLOSE > LONG, "it became a voter with {applied} entries");
    let (took, sent) = (begun.elapsed(), history());
    let least = (LONG - 2 * CLOSE) * 16_000;
    assert!(sent >= least, "{sent} bytes were sent as history");
    // The last of them and what they were beside: an append is half a MiB, and new messages let more of the old pass.
    assert!(took >= Duration::from_secs_f64((least - 2 * MIB) as f64 / RATE as f64), "{sent} bytes in {took:?}");
    assert!(meanwhile >= 10, "{meanwhile} messages meanwhile");
    assert_eq!(cluster.settled().await.record.size, 1 + LONG + meanwhile);
}
