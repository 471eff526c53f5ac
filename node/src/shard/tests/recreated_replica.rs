//! A replica that is removed from a node and later re-created there.

use super::cluster::{ANN, ROOM};
use super::cluster::{Cluster, SHARD, create, message, seq, tuning};
use crate::raft::test_store::Kind;

// Promise acked-is-durable.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recreated_replica_denies_votes_to_candidates_lacking_its_entries() {
    let mut cluster = Cluster::idle(3, Kind::Simulated, tuning()).await;
    for node in &cluster.nodes {
        node.host().start(SHARD).await.expect("starts");
    }
    cluster.nodes[0].shard().initialize(cluster.infos(&[0, 1, 2])).await.expect("bootstraps");
    assert_eq!(seq(cluster.submit(&create(ROOM, ANN, 1)).await), 1);
    let leader = cluster.leader().await;
    let (stale, recreated) = ((leader + 1) % 3, (leader + 2) % 3);
    cluster.kill(stale).await;
    for id in 2..12 {
        assert_eq!(seq(cluster.submit(&message(id, "acked by two of three")).await), id);
    }
    cluster.nodes[recreated].host().remove(SHARD).await.expect("the replica is removed");
    cluster.kill(leader).await;
    cluster.nodes[recreated].host().start(SHARD).await.expect("the replica restarts empty");
    cluster.revive(stale).await;
    // These two nodes form a majority. Wait long enough for many elections.
    tokio::time::sleep(tuning().election_max * 6).await;
    // Neither may become leader, though they may still consider the dead node their leader.
    for index in [stale, recreated] {
        let leader = cluster.nodes[index].shard().leadership().borrow().leader;
        assert!(!leader.is_some_and(|id| [stale, recreated].map(|other| cluster.nodes[other].info.id).contains(&id)));
    }
    cluster.revive(leader).await;
    assert_eq!(seq(cluster.submit(&message(12, "nothing is gone")).await), 12);
    assert_eq!(cluster.settled().await.record.size, 12);
}
