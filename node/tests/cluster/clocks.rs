//! Tests for a node whose clock is wrong.

use std::sync::{
    Arc,
    atomic::{AtomicI64, Ordering},
};

use hansard_domain::PersonId;
use hansard_node::{Seams, run};
use hansard_runtime::{Clock, SystemClock};

use crate::{
    harness::{Cluster, seams, wait_for_metric},
    router::Router,
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);
const HOUR_US: i64 = 3_600_000_000;

/// The system clock, set forward by an adjustable number of microseconds.
#[derive(Default)]
pub(crate) struct FastClock(pub(crate) AtomicI64);

impl Clock for FastClock {
    fn now_us(&self) -> i64 {
        SystemClock.now_us() + self.0.load(Ordering::SeqCst)
    }

    fn uptime_us(&self) -> i64 {
        SystemClock.uptime_us()
    }
}

// Promise time-goes-forward.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn node_with_wrong_clock_leads_no_shards_until_corrected() {
    let mut cluster = Cluster::start(3).await;
    let clock = Arc::new(FastClock::default());
    cluster.kill(0).await;
    let wrong = Seams { clock: clock.clone(), ..seams() };
    cluster.nodes[0] = Some(run(cluster.configs[0].clone(), wrong).await.unwrap());
    cluster.ready().await;
    wait_for_metric(&cluster, 0, "hansard_node_leaders", |leads| leads > 0.0).await;

    clock.0.store(HOUR_US, Ordering::SeqCst);
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    assert_eq!(router.send_message(ALICE, room, "what time is it?").await, 2);
    wait_for_metric(&cluster, 0, "hansard_node_leaders", |leads| leads == 0.0).await;
    wait_for_metric(&cluster, 0, "hansard_node_clock_ahead_seconds", |ahead| (ahead - 3_600.0).abs() < 5.0).await;
    wait_for_metric(&cluster, 1, "hansard_node_clock_ahead_seconds", |ahead| ahead.abs() < 5.0).await;
    let status = router.status(&cluster.address(1)).await.expect("the node returns its status");
    let node = status.nodes.iter().find(|node| node.node.as_ref().is_some_and(|node| node.id == cluster.id(0)));
    let ahead_us = node.and_then(|node| node.clock_ahead_us).expect("the node reported its clock");
    assert!((ahead_us - HOUR_US).abs() < 5_000_000, "{ahead_us}");

    clock.0.store(0, Ordering::SeqCst);
    wait_for_metric(&cluster, 0, "hansard_node_leaders", |leads| leads > 0.0).await;
    cluster.shutdown().await;
}

// Promise time-goes-forward.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn clocks_are_compared_after_a_crash_while_meta_has_no_leader() {
    let mut cluster = Cluster::start(5).await;
    for at in 0..5 {
        cluster.kill(at).await;
    }
    let wrong = Seams { clock: Arc::new(FastClock(HOUR_US.into())), ..seams() };
    cluster.nodes[0] = Some(run(cluster.configs[0].clone(), wrong).await.unwrap());
    cluster.restart(1).await;
    // The median of two clocks is halfway between them.
    wait_for_metric(&cluster, 0, "hansard_node_clock_ahead_seconds", |ahead| (ahead - 1_800.0).abs() < 5.0).await;
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn shard_whose_voters_all_have_wrong_clocks_gets_another_voter() {
    // Three wrong clocks are a minority of seven.
    let mut cluster = Cluster::planned(7, |config| config.shards = 1);
    let clocks: [Arc<FastClock>; 7] = Default::default();
    for (at, clock) in clocks.iter().enumerate() {
        let seams = Seams { clock: clock.clone(), ..seams() };
        cluster.nodes[at] = Some(run(cluster.configs[at].clone(), seams).await.unwrap());
    }
    cluster.ready().await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    let status = router.status(&cluster.address(0)).await.expect("the node returns its status");
    let voters = &status.shards.iter().find(|shard| shard.name != "meta").expect("there is a room shard").voters;
    let wrong: Vec<usize> = (0..7).filter(|at| voters.contains(&cluster.id(*at))).collect();
    assert_eq!(wrong.len(), 3);

    wrong.iter().for_each(|at| clocks[*at].0.store(HOUR_US, Ordering::SeqCst));
    // A node stops leading only by a transfer, which needs a voter with a correct clock.
    for at in wrong {
        wait_for_metric(&cluster, at, "hansard_node_leaders", |leads| leads == 0.0).await;
    }
    assert_eq!(router.send_message(ALICE, room, "what time is it?").await, 2);
    cluster.shutdown().await;
}
