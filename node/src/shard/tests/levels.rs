//! Nodes at different feature levels, as they briefly are whenever the level rises.

use hansard_domain::{Action, Content, Outcome, Refusal, read};

use super::cluster::{ANN, Cluster, ROOM, SHARD, message, request, seq, tuning};
use crate::raft::service::Stores;
use crate::raft::test_store::Kind;
use crate::shard::ProposeRequest;

fn react(id: u64, target: u64) -> ProposeRequest {
    let content = Content { reaction: Some("+1".into()), ..Content::default() };
    request(ANN, id, Action::React { room: ROOM, target }, &content)
}

fn levels(cluster: &Cluster) -> Vec<u64> {
    cluster.nodes.iter().map(|node| node.host().store(SHARD).expect("it hosts the shard").level()).collect()
}

/// Raises one node's feature level to 2.
fn raise_level(cluster: &Cluster, node: usize) {
    cluster.nodes[node].host().store(SHARD).expect("it hosts the shard").raise_level(2).expect("noted");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn actions_of_a_new_feature_level_are_refused_until_the_leader_reaches_it() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    assert_eq!(seq(cluster.submit(&message(2, "before")).await), 2);
    let old = cluster.leader().await;
    let next = (old + 1) % 3;
    raise_level(&cluster, next);
    assert_eq!(cluster.submit(&react(3, 2)).await, Outcome::Refused(Refusal::LevelTooLow));
    assert_eq!(levels(&cluster).iter().filter(|level| **level == 2).count(), 1, "a refusal does not raise the level");
    cluster.settled().await;
    cluster.nodes[old].host().transfer_leader(SHARD, cluster.nodes[next].info.id).await.expect("handed over");
    cluster.leader_except(old).await;
    // The earlier refusal was temporary, so the same request now succeeds.
    assert_eq!(seq(cluster.submit(&react(3, 2)).await), 3);
    cluster.settled().await;
    assert_eq!(levels(&cluster), [2; 3]);
    cluster.nodes[next].host().transfer_leader(SHARD, cluster.nodes[old].info.id).await.expect("handed back");
    cluster.leader_except(next).await;
    assert_eq!(seq(cluster.submit(&message(4, "after")).await), 4);
    cluster.settled().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_shard_is_raised_to_the_new_feature_level() {
    let cluster = Cluster::with_room(Kind::Simulated, tuning()).await;
    raise_level(&cluster, cluster.leader().await);
    cluster.until("all nodes have the new level", || levels(&cluster) == [2; 3]).await;
    assert_eq!(cluster.settled().await.record.size, 2, "the room's creation and the level raise");
    let leader = cluster.nodes[cluster.leader().await].shard();
    assert_eq!(read::level(&leader.rows()).expect("rows"), Some(2));
}
