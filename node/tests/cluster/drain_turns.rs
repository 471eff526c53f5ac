//! Nodes that are told to stop at the same time.

use std::time::Duration;

use futures_util::future::{Either, select};

use crate::harness::Cluster;

/// Three nodes that wait for their turn for longer than a test may take.
async fn taking_turns() -> Cluster {
    Cluster::start_with(3, |config| config.drain_wait = Duration::from_secs(90)).await
}

/// Whether a node gets its turn within that time.
async fn gets_turn(cluster: &Cluster, at: usize, within: Duration) -> bool {
    tokio::time::timeout(within, cluster.nodes[at].as_ref().unwrap().await_turn()).await.is_ok()
}

/// Enough for a node that does not wait to say so. On a slow machine it only makes the test see less.
const MOMENT: Duration = Duration::from_millis(600);
/// Less than the nodes' own limit.
const PATIENCE: Duration = Duration::from_secs(60);

// Promise drains-take-turns.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn of_two_nodes_that_are_told_at_once_the_second_serves_until_the_first_is_back() {
    let mut cluster = taking_turns().await;
    let turn = |at| Box::pin(gets_turn(&cluster, at, PATIENCE));
    let (first, second) = match select(turn(0), turn(1)).await {
        Either::Left((true, _)) => (0, 1),
        Either::Right((true, _)) => (1, 0),
        _ => panic!("neither gets a turn"),
    };
    assert!(!gets_turn(&cluster, second, MOMENT).await, "while the first has its turn");
    cluster.nodes[first].take().unwrap().shutdown().await;
    assert!(!gets_turn(&cluster, second, MOMENT).await, "while the first is away");
    cluster.ready().await;
    cluster.restart(first).await;
    assert!(gets_turn(&cluster, second, PATIENCE).await, "once the first has caught up");

    cluster.kill(first).await;
    cluster.kill(second).await;
    assert!(gets_turn(&cluster, 2, PATIENCE).await, "without a quorum");
    cluster.shutdown().await;
}
