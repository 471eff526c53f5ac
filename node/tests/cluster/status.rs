//! The cluster's status: confirmed by a quorum of meta, or what one node knows.

use hansard_proto::cluster::v1::{RevokeTokenId, ShardStatus, Status, operate::Command};

use crate::{
    harness::Cluster,
    router::{PATIENCE, Router},
};

/// Who confirms, and what.
async fn confirmed(cluster: &Cluster, router: &Router) -> (usize, Status) {
    let until = tokio::time::Instant::now() + PATIENCE;
    loop {
        for at in 0..cluster.nodes.len() {
            if let Some(Ok(status)) = router.read_status(&cluster.address(at), true).await {
                return (at, status);
            }
        }
        assert!(tokio::time::Instant::now() < until, "the status was not confirmed in time");
    }
}

// Promise status-is-true: The cluster's status has all that was acknowledged before it was asked for, or says that it
// may not.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_confirmed_status_has_all_that_was_acknowledged_and_without_a_quorum_there_is_none() {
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
        let known = router.status(&cluster.address(other)).await.expect("what it knows");
        // Nodes announce their keys by themselves, so there may be a later revision than `last` by now.
        let (_, later) = confirmed(&cluster, &router).await;
        assert!(known.revision <= later.revision && known.nodes.len() == 3);
    }
    for other in others {
        cluster.kill(other).await;
    }
    let address = cluster.address(leader);
    assert!(router.read_status(&address, true).await.expect("it is linked").is_err(), "who leads without a quorum?");
    assert!(router.status(&address).await.expect("what it knows").revision >= last.revision);
    cluster.shutdown().await;
}

// Promise status-is-true: The status tells what each replica itself says that it has, and a node without a quorum does
// not say that it leads.
/// Each of these is what its node has, not what the shard's leader believes.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_status_tells_what_each_replica_has_by_its_own_word() {
    let cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let until = tokio::time::Instant::now() + PATIENCE;
    loop {
        let (_, status) = confirmed(&cluster, &router).await;
        let keeps_up = |shard: &ShardStatus| {
            let replicas = &shard.replicas;
            replicas.len() == 3 && replicas.iter().all(|it| it.lacks == 0 && it.applied_index == shard.applied_index)
        };
        if status.shards.iter().all(keeps_up) {
            break;
        }
        assert!(tokio::time::Instant::now() < until, "{:?}", status.shards);
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }
    cluster.shutdown().await;
}

// Promise status-is-true.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn who_is_left_without_a_quorum_does_not_go_on_saying_that_it_leads() {
    let mut cluster = Cluster::start(3).await;
    for lost in [1, 2] {
        cluster.kill(lost).await;
    }
    let until = tokio::time::Instant::now() + PATIENCE;
    loop {
        let metrics = cluster.probe(0, "/metrics").await;
        let value = |line: &str| line.rsplit(' ').next().and_then(|value| value.parse::<f64>().ok());
        let of =
            |name: &str| metrics.lines().filter(|line| line.starts_with(name)).filter_map(value).collect::<Vec<_>>();
        let (leads, known) = (of("hansard_node_shard_leads{"), of("hansard_node_known_leaders "));
        assert_eq!((leads.len(), known.len()), (4, 1), "{metrics}");
        if leads.iter().chain(&known).all(|value| *value == 0.0) {
            break;
        }
        assert!(tokio::time::Instant::now() < until, "it leads {leads:?}, and knows {known:?} leaders");
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }
    let status = router_status(&cluster).await;
    assert!(status.shards.iter().all(|shard| shard.leader == 0), "{:?}", status.shards);
    cluster.shutdown().await;
}

async fn router_status(cluster: &Cluster) -> Status {
    Router::new(cluster).status(&cluster.address(0)).await.expect("what it knows")
}
