//! Cluster operations under load: leader transfers, replica moves and decommissioning.

use std::time::Duration;

use hansard_client::{
    Client,
    v1::{GetClusterStatusResponse, NodeState, Shard},
};

use crate::{
    harness::{Cluster, TEST_TIMEOUT, eventually, shared},
    traffic::{Traffic, client},
};

/// Polls the cluster status until it satisfies `done`.
async fn status_when(
    client: &Client,
    what: &str,
    done: impl Fn(&GetClusterStatusResponse) -> bool,
) -> GetClusterStatusResponse {
    let deadline = tokio::time::Instant::now() + TEST_TIMEOUT * 2;
    loop {
        let status = client.cluster_status().await.expect("a status");
        if done(&status) {
            return status;
        }
        assert!(tokio::time::Instant::now() < deadline, "never {what}: {status:#?}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

fn data_shards(status: &GetClusterStatusResponse) -> impl Iterator<Item = &Shard> {
    status.shards.iter().filter(|shard| shard.name != "meta")
}

// Promise moves-are-online: By default there are twelve shards, with voters over all sites and their leaders balanced.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn twelve_shards_are_spread_over_three_sites_and_their_leaders_balanced() {
    let operator = client(shared(), "alice").await;
    let balanced = |status: &GetClusterStatusResponse| {
        let leads = |id: u64| data_shards(status).filter(|shard| shard.leader == id).count();
        status.nodes.iter().all(|node| (3..=5).contains(&leads(node.id)))
    };
    let status = status_when(&operator, "balanced", balanced).await;
    assert_eq!(data_shards(&status).count(), 12);
    assert!(data_shards(&status).all(|shard| shard.voters.len() == 3));
    assert_eq!(status.nodes.iter().map(|node| &node.site).collect::<std::collections::BTreeSet<_>>().len(), 3);
}

// Promise moves-are-online.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_shows_a_manually_chosen_leader_until_rebalance() {
    let cluster = shared();
    let operator = client(cluster, "alice").await;
    let status = status_when(&operator, "led", |s| s.shards.iter().all(|shard| shard.leader != 0)).await;
    let shard = status.shards.last().unwrap().clone();
    let successor =
        status.nodes.iter().find(|node| shard.voters.contains(&node.id) && node.id != shard.leader).unwrap();
    let seen = |s: &GetClusterStatusResponse| s.shards.iter().find(|x| x.id == shard.id).unwrap().clone();
    cluster.run("alice", 0, &["cluster", "transfer", &shard.name, &successor.name]);
    let ordered =
        |s: &GetClusterStatusResponse| (seen(s).leader, seen(s).ordered_leader) == (successor.id, successor.id);
    status_when(&operator, "led as ordered", ordered).await;
    let table = cluster.run("alice", 0, &["cluster", "status"]);
    assert!(table.contains(&format!("leader {}", successor.name)), "{table}");
    let unknown_node = cluster.try_run("alice", 0, &["cluster", "transfer", &shard.name, "12345"]);
    assert!(!unknown_node.status.success() && String::from_utf8_lossy(&unknown_node.stderr).contains("no such node"));
    cluster.run("alice", 0, &["cluster", "rebalance"]);
    status_when(&operator, "rebalanced", |s| seen(s).ordered_leader == 0).await;
}

// Promise status-is-true: The status names the leader of each shard, whichever node leads `meta`.
// Promise moves-are-online.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leaders_replicas_and_nodes_move_while_messages_flow() {
    let cluster = Cluster::start(&["--nodes", "4", "--routers", "2"]);
    let operator = client(&cluster, "alice").await;
    let traffic = Traffic::start(&cluster, 6).await;
    traffic.wait_for_total(100).await;

    let status = status_when(&operator, "led", |s| s.shards.iter().all(|shard| shard.leader != 0)).await;
    let shard = data_shards(&status).next().unwrap().clone();
    let to = *shard.voters.iter().find(|node| **node != shard.leader).unwrap();
    operator.transfer_leader(&shard.name, to).await.expect("transferred");
    let led_by =
        |s: &GetClusterStatusResponse, node: u64| s.shards.iter().any(|x| x.id == shard.id && x.leader == node);
    status_when(&operator, "led by the other", |s| led_by(s, to)).await;
    traffic.wait_for_more(10).await;

    let spare = status.nodes.iter().find(|node| !shard.voters.contains(&node.id)).unwrap().id;
    let from = *shard.voters.iter().find(|node| **node != to).unwrap();
    operator.move_replica(&shard.name, from, spare).await.expect("the move is recorded");
    let moved = |s: &GetClusterStatusResponse| {
        let voters = &s.shards.iter().find(|x| x.id == shard.id).unwrap().voters;
        voters.contains(&spare) && !voters.contains(&from)
    };
    let status = status_when(&operator, "moved", moved).await;
    traffic.wait_for_more(10).await;

    // The first and the last node share a site, and only one of them votes in `meta`. Move that replica to the other
    // node.
    let same_site = [0, 3].map(|node| cluster.ready.nodes[node].id);
    let meta = |s: &GetClusterStatusResponse| s.shards.iter().find(|shard| shard.name == "meta").unwrap().clone();
    let voters = meta(&status).voters;
    let [from, to] = if voters.contains(&same_site[0]) { same_site } else { [same_site[1], same_site[0]] };
    operator.transfer_leader("meta", from).await.expect("transferred");
    status_when(&operator, "led by the outgoing node", |s| meta(s).leader == from).await;
    operator.move_replica("meta", from, to).await.expect("a new leader completes the move");
    let moved = |s: &GetClusterStatusResponse| meta(s).voters.contains(&to) && !meta(s).voters.contains(&from);
    status_when(&operator, "moved", moved).await;
    traffic.wait_for_more(10).await;

    // The two nodes also split their site's shard replicas. The leader of `meta` therefore has no replica of some
    // shards, but must still know their leaders.
    operator.transfer_leader("meta", to).await.expect("transferred");
    let successor = to;
    let all_led =
        |s: &GetClusterStatusResponse| meta(s).leader == successor && s.shards.iter().all(|shard| shard.leader != 0);
    status_when(&operator, "all leaders known to meta's leader", all_led).await;

    let leaving_node = cluster.ready.nodes[3].id;
    operator.decommission_node(leaving_node).await.expect("the intent is recorded");
    let gone = |s: &GetClusterStatusResponse| {
        let node = s.nodes.iter().find(|node| node.id == leaving_node);
        node.is_none_or(|node| node.state() == NodeState::Decommissioned)
            && s.shards
                .iter()
                .all(|shard| !shard.voters.contains(&leaving_node) && !shard.learners.contains(&leaving_node))
    };
    status_when(&operator, "decommissioned", gone).await;
    let process = format!("/proc/{}", cluster.ready.nodes[3].pid);
    eventually("the node has exited", || !std::path::Path::new(&process).exists()).await;
    traffic.wait_for_more(20).await;
    let outcome = traffic.finish().await;
    assert!(outcome.acked > 100);
}
