//! A node whose clock is set wrong.

use std::sync::{
    Arc,
    atomic::{AtomicI64, Ordering},
};

use hansard_domain::PersonId;
use hansard_node::{Seams, run};
use hansard_runtime::{Clock, SystemClock};

use crate::{
    harness::{Cluster, seams},
    router::Router,
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);
const HOUR_US: i64 = 3_600_000_000;

/// The system's clock, set forward.
#[derive(Default)]
pub(crate) struct Ahead(pub(crate) AtomicI64);

impl Clock for Ahead {
    fn now_us(&self) -> i64 {
        SystemClock.now_us() + self.0.load(Ordering::SeqCst)
    }

    fn uptime_us(&self) -> i64 {
        SystemClock.uptime_us()
    }
}

/// Waits until what a node's metrics say is as wanted.
async fn metric(cluster: &Cluster, at: usize, name: &str, wanted: impl Fn(f64) -> bool) {
    let mut last = String::new();
    for _ in 0..600 {
        last = cluster.probe(at, "/metrics").await;
        let value = last.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
        if value.is_some_and(&wanted) {
            return;
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    panic!("{name} is not as wanted in a minute:\n{last}");
}

// Promise time-goes-forward.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_whose_clock_is_wrong_leads_nothing_until_it_is_right_and_says_so() {
    let mut cluster = Cluster::start(3).await;
    let clock = Arc::new(Ahead::default());
    cluster.kill(0).await;
    let wrong = Seams { clock: clock.clone(), ..seams() };
    cluster.nodes[0] = Some(run(cluster.configs[0].clone(), wrong).await.unwrap());
    cluster.ready().await;
    metric(&cluster, 0, "hansard_node_leaders", |leads| leads > 0.0).await;

    clock.0.store(HOUR_US, Ordering::SeqCst);
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    assert_eq!(router.say(ALICE, room, "what time is it?").await, 2);
    metric(&cluster, 0, "hansard_node_leaders", |leads| leads == 0.0).await;
    metric(&cluster, 0, "hansard_node_clock_ahead_seconds", |ahead| (ahead - 3_600.0).abs() < 5.0).await;
    metric(&cluster, 1, "hansard_node_clock_ahead_seconds", |ahead| ahead.abs() < 5.0).await;
    let status = router.status(&cluster.address(1)).await.expect("what it knows");
    let node = status.nodes.iter().find(|node| node.node.as_ref().is_some_and(|node| node.id == cluster.id(0)));
    let ahead_us = node.and_then(|node| node.clock_ahead_us).expect("it reported its time");
    assert!((ahead_us - HOUR_US).abs() < 5_000_000, "{ahead_us}");

    clock.0.store(0, Ordering::SeqCst);
    metric(&cluster, 0, "hansard_node_leaders", |leads| leads > 0.0).await;
    cluster.shutdown().await;
}
