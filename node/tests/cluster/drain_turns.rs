//! Tests for nodes that are asked to drain at the same time.

use std::time::Duration;

use futures_util::future::{Either, select};

use crate::harness::Cluster;

/// Starts three nodes whose timeout for getting a turn to drain is longer than the test's own timeouts.
async fn taking_turns() -> Cluster {
    Cluster::start_with(3, |config| config.drain_wait = Duration::from_secs(90)).await
}

/// Returns whether a node gets its turn to drain within `timeout`.
async fn gets_turn(cluster: &Cluster, at: usize, timeout: Duration) -> bool {
    tokio::time::timeout(timeout, cluster.nodes[at].as_ref().unwrap().await_turn()).await.is_ok()
}

/// Long enough for a node that wrongly skips the wait to get its turn. On a slow machine, the test can only miss that
/// bug, not fail spuriously.
const SHORT_WAIT: Duration = Duration::from_millis(600);
/// How long to wait for an expected turn. This is shorter than the nodes' own `drain_wait`.
const TIMEOUT: Duration = Duration::from_secs(60);

// Promise drains-take-turns.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn second_node_waits_to_drain_until_first_is_back() {
    let mut cluster = taking_turns().await;
    let turn = |at| Box::pin(gets_turn(&cluster, at, TIMEOUT));
    let (first, second) = match select(turn(0), turn(1)).await {
        Either::Left((true, _)) => (0, 1),
        Either::Right((true, _)) => (1, 0),
        _ => panic!("neither gets a turn"),
    };
    assert!(!gets_turn(&cluster, second, SHORT_WAIT).await, "while the first has its turn");
    cluster.nodes[first].take().unwrap().shutdown().await;
    assert!(!gets_turn(&cluster, second, SHORT_WAIT).await, "while the first is down");
    cluster.ready().await;
    cluster.restart(first).await;
    assert!(gets_turn(&cluster, second, TIMEOUT).await, "once the first has caught up");

    cluster.kill(first).await;
    cluster.kill(second).await;
    assert!(gets_turn(&cluster, 2, TIMEOUT).await, "without a quorum");
    cluster.shutdown().await;
}
