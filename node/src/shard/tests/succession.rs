use std::time::{Duration, Instant};

use super::cluster::{Cluster, SHARD, TIMEOUT, message, seq};
use crate::raft::{Tuning, candidate_order, test_store::Kind};

/// Returns a tuning whose election timeouts outlast the test, so that only the failure detector can cause an election.
/// `silence` is long enough for a busy machine.
fn no_election_timeouts() -> Tuning {
    Tuning { silence: Duration::from_secs(1), ..Tuning::from_millis(100, 60_000) }
}

/// Long enough for several election attempts.
const SEVERAL_TURNS: Duration = Duration::from_millis(1_500);

async fn leader_and_term(cluster: &Cluster) -> (usize, u64) {
    let leader = cluster.leader().await;
    (leader, cluster.nodes[leader].shard().leadership().borrow().term)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_not_transferred_to_node_with_unknown_address() {
    let cluster = Cluster::with_room(Kind::Simulated, no_election_timeouts()).await;
    cluster.settled().await;
    let at = cluster.leader().await;
    let (leader, moved) = (cluster.nodes[at].shard(), &cluster.nodes[(at + 1) % 3].info);
    cluster.until("the transfer is allowed", || leader.may_hand_over(moved.id).is_ok()).await;
    cluster.net.move_away(&moved.address);
    let is_refused = || matches!(leader.may_hand_over(moved.id), Err(crate::shard::MembershipError::Behind { .. }));
    cluster.until("the transfer is refused", is_refused).await;
}

// Promise fast-failover: A leader whose process exits is replaced without waiting for any timeout.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exited_leader_is_replaced_before_its_lease_expires() {
    let mut cluster = Cluster::with_room(Kind::Simulated, no_election_timeouts()).await;
    let (leader, term) = leader_and_term(&cluster).await;
    let from = Instant::now();
    cluster.exit_process(leader).await;
    let (successor, next) = leader_and_term(&cluster).await;
    println!("replaced after {:?}", from.elapsed());
    assert!(successor != leader && next == term + 1, "one election: from {term} to {next}");
    assert_eq!(seq(cluster.submit(&message(1_000, "on we go")).await), 2);
    cluster.revive(leader).await;
    assert_eq!(cluster.settled().await.record.size, 2);
}

// Promise fast-failover.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_leader_is_replaced_before_its_lease_expires() {
    let cluster = Cluster::with_room(Kind::Simulated, no_election_timeouts()).await;
    let (leader, term) = leader_and_term(&cluster).await;
    let from = Instant::now();
    cluster.net.partition(&cluster.nodes[leader].info.address);
    let successor = cluster.leader_except(leader).await;
    println!("replaced after {:?}", from.elapsed());
    assert_eq!(cluster.nodes[successor].shard().leadership().borrow().term, term + 1, "one election");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_followers_replace_a_leader_that_stops_on_a_live_node() {
    let tuning = Tuning { silence: Duration::from_secs(600), ..super::cluster::tuning() };
    let cluster = Cluster::with_room(Kind::Simulated, tuning.clone()).await;
    // The followers turn their election timers off during this time.
    tokio::time::sleep(tuning.election_min * 2).await;
    let (leader, term) = leader_and_term(&cluster).await;
    cluster.nodes[leader].shard().inner.group.shutdown().await.unwrap();
    let successor = cluster.leader_except(leader).await;
    assert!(cluster.nodes[successor].shard().leadership().borrow().term > term);
}

/// The nodes host no shards, so heartbeats are their only traffic.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_without_shards_still_send_heartbeats() {
    let cluster = Cluster::idle(3, Kind::Simulated, no_election_timeouts()).await;
    tokio::time::sleep(no_election_timeouts().silence * 3).await;
    let [one, other, third] = &cluster.nodes[..] else { unreachable!("there are three") };
    assert!([&one.info, &third.info].into_iter().all(|there| !other.lost(there)));
    cluster.net.partition(&one.info.address);
    other.wait_lost(&one.info, true).await;
    assert!(!other.lost(&third.info));
}

// Promise fast-failover: A leader that can reach a majority is not deposed, whatever happens to its other links.
/// The two followers lose contact with the leader one after the other, so the leader always has a majority. The first
/// follower has already ended its lease by then, but must not vote for the second.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_that_reaches_a_majority_is_not_deposed() {
    let cluster = Cluster::with_room(Kind::Simulated, no_election_timeouts()).await;
    let (leader, term) = leader_and_term(&cluster).await;
    let there = &cluster.nodes[leader].info;
    for follower in [(leader + 1) % 3, (leader + 2) % 3] {
        let here = &cluster.nodes[follower];
        cluster.net.partition_pair(&there.address, &here.info.address);
        here.wait_lost(there, true).await;
        tokio::time::sleep(SEVERAL_TURNS).await;
        assert_eq!(leader_and_term(&cluster).await, (leader, term));
        cluster.net.rejoin(&there.address, &here.info.address);
        here.wait_lost(there, false).await;
    }
    assert_eq!(seq(cluster.submit(&message(1_000, "still here")).await), 2);
    assert_eq!(leader_and_term(&cluster).await, (leader, term));
}

// Promise fast-failover.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn broken_connections_do_not_depose_the_leader() {
    let never_silent = Tuning { silence: Duration::from_secs(3_600), ..no_election_timeouts() };
    let cluster = Cluster::with_room(Kind::Simulated, never_silent).await;
    let (leader, term) = leader_and_term(&cluster).await;
    for n in 0..20 {
        cluster.net.break_connections(&cluster.nodes[leader].info.address);
        assert_eq!(seq(cluster.submit(&message(1_000 + n, "a word")).await), 2 + n);
    }
    assert_eq!(leader_and_term(&cluster).await, (leader, term));
}

// Promise fast-failover: The candidates to succeed a lost leader do not split the vote, however far apart they are.
/// The first candidate in the order is the last to detect the loss, when the second is already standing, and a vote's
/// round trip takes as long as a turn. Without the candidate order both would vote for themselves, and the next
/// election would come only after the test has timed out.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn distant_candidates_do_not_split_the_vote() {
    let ms = Duration::from_millis;
    let wide = Tuning { silence: Duration::from_secs(3_600), ..Tuning::from_millis(250, 60_000) };
    let mut cluster = Cluster::with_room(Kind::Simulated, wide).await;
    let (leader, term) = leader_and_term(&cluster).await;
    let [one, other] = [(leader + 1) % 3, (leader + 2) % 3].map(|successor| cluster.nodes[successor].info.clone());
    let (first, second) = match candidate_order::precedes(SHARD, one.id, other.id) {
        true => (one, other),
        false => (other, one),
    };
    let lost = cluster.nodes[leader].info.address.clone();
    cluster.net.set_latency(&lost, &first.address, ms(120));
    cluster.net.set_latency(&lost, &second.address, ms(20));
    cluster.net.set_latency(&first.address, &second.address, ms(110));
    // Make all nodes reconnect, so that the latencies take effect.
    for node in &cluster.nodes {
        cluster.net.break_connections(&node.info.address);
    }
    assert_eq!(seq(cluster.submit(&message(1_000, "from afar")).await), 2);
    // Both candidates need the complete log, or else the log comparison would decide the election.
    assert_eq!(cluster.settled().await.record.size, 2);
    assert_eq!(leader_and_term(&cluster).await, (leader, term));
    let from = Instant::now();
    cluster.exit_process(leader).await;
    let (successor, next) = leader_and_term(&cluster).await;
    println!("replaced after {:?}", from.elapsed());
    assert!(successor != leader && next == term + 1, "one election: from {term} to {next}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shutdown_does_not_wait_for_exited_voters() {
    let mut cluster = Cluster::with_room(Kind::Simulated, no_election_timeouts()).await;
    let (leader, _) = leader_and_term(&cluster).await;
    cluster.exit_process((leader + 1) % 3).await;
    cluster.exit_process((leader + 2) % 3).await;
    let stopped = cluster.nodes[leader].host().shutdown(&|_| true);
    tokio::time::timeout(TIMEOUT, stopped).await.expect("shutdown does not wait for election timeouts");
}
