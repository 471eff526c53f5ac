//! Tests for the cluster status, both confirmed by a quorum of `meta` and from one node's local state.

use hansard_proto::cluster::v1::{RevokeTokenId, ShardStatus, Status, operate::Command};

use crate::{
    harness::Cluster,
    router::{RETRY_TIMEOUT, Router},
};

/// Asks each node in turn for a confirmed status. Returns the index of the node that provides one, and the status.
async fn confirmed(cluster: &Cluster, router: &Router) -> (usize, Status) {
    let deadline = tokio::time::Instant::now() + RETRY_TIMEOUT;
    loop {
        for at in 0..cluster.nodes.len() {
            if let Some(Ok(status)) = router.read_status(&cluster.address(at), true).await {
                return (at, status);
            }
        }
        assert!(tokio::time::Instant::now() < deadline, "the status was not confirmed in time");
    }
}

// Promise status-is-true: The cluster status includes everything that was acknowledged before it was requested, or says
// that it may be stale.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn confirmed_status_is_current_and_requires_a_quorum() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let (_, mut last) = confirmed(&cluster, &router).await;
    for n in 0..5 {
        let token = RevokeTokenId { token_id: format!("token {n}"), expires_s: 0 };
        router.operate(Command::RevokeToken(token)).await.expect("revoked");
        let (_, status) = confirmed(&cluster, &router).await;
        assert!(status.revision > last.revision, "{} is before {}", status.revision, last.revision);
        last = status;
    }
    let (leader, _) = confirmed(&cluster, &router).await;
    let others = [(leader + 1) % 3, (leader + 2) % 3];
    for other in others {
        let known = router.status(&cluster.address(other)).await.expect("the node returns its status");
        // Nodes announce their keys in the background, so there may be a later revision than `last` by now.
        let (_, later) = confirmed(&cluster, &router).await;
        assert!(known.revision <= later.revision && known.nodes.len() == 3);
    }
    for other in others {
        cluster.kill(other).await;
    }
    let address = cluster.address(leader);
    assert!(router.read_status(&address, true).await.expect("the link is open").is_err(), "confirmed without a quorum");
    assert!(router.status(&address).await.expect("the node returns its status").revision >= last.revision);
    cluster.shutdown().await;
}

// Promise status-is-true: The status shows the progress that each replica reports itself, and a node without a quorum
// does not claim to lead.
/// Each replica's progress comes from its own node, not from the shard leader's view of it.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn status_reports_the_progress_of_each_replica() {
    let cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let deadline = tokio::time::Instant::now() + RETRY_TIMEOUT;
    loop {
        let (_, status) = confirmed(&cluster, &router).await;
        let keeps_up = |shard: &ShardStatus| {
            let replicas = &shard.replicas;
            replicas.len() == 3 && replicas.iter().all(|it| it.lacks == 0 && it.applied_index == shard.applied_index)
        };
        if status.shards.iter().all(keeps_up) {
            break;
        }
        assert!(tokio::time::Instant::now() < deadline, "{:?}", status.shards);
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }
    cluster.shutdown().await;
}

// Promise status-is-true.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn node_without_quorum_stops_reporting_leadership() {
    let mut cluster = Cluster::start(3).await;
    for lost in [1, 2] {
        cluster.kill(lost).await;
    }
    let deadline = tokio::time::Instant::now() + RETRY_TIMEOUT;
    loop {
        let metrics = cluster.probe(0, "/metrics").await;
        let value = |line: &str| line.rsplit(' ').next().and_then(|value| value.parse::<f64>().ok());
        let values_of =
            |name: &str| metrics.lines().filter(|line| line.starts_with(name)).filter_map(value).collect::<Vec<_>>();
        let (leads, known) = (values_of("hansard_node_shard_leads{"), values_of("hansard_node_known_leaders "));
        assert_eq!((leads.len(), known.len()), (4, 1), "{metrics}");
        if leads.iter().chain(&known).all(|value| *value == 0.0) {
            break;
        }
        assert!(tokio::time::Instant::now() < deadline, "it leads {leads:?}, and knows {known:?} leaders");
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }
    let status = router_status(&cluster).await;
    assert!(status.shards.iter().all(|shard| shard.leader == 0), "{:?}", status.shards);
    cluster.shutdown().await;
}

async fn router_status(cluster: &Cluster) -> Status {
    Router::new(cluster).status(&cluster.address(0)).await.expect("the node returns its status")
}
