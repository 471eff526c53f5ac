//! Processes are killed, frozen and restarted while users send messages.

use std::time::Duration;

use hansard_client::v1::{GetClusterStatusResponse, Visibility};
use hansard_patience::within;

use crate::{
    harness::{Cluster, Over, Person, eventually, ready, request_id},
    traffic::{Traffic, client},
};

/// The promised maximum delay of a message when a process dies or freezes. On a machine with a load of 20, it was up to
/// 1 s for a killed process and 1.6 s for a frozen one. The rest is margin.
const MAX_STALL: Duration = Duration::from_secs(3);

/// Returns the index in the ready file of the node that leads the most shards.
async fn busiest(cluster: &Cluster) -> usize {
    let status: GetClusterStatusResponse = client(cluster, "alice").await.cluster_status().await.expect("a status");
    let leads = |id: u64| status.shards.iter().filter(|shard| shard.leader == id).count();
    let nodes = &cluster.ready.nodes;
    (0..nodes.len()).max_by_key(|n| leads(nodes[*n].id)).expect("nodes")
}

// Promise acked-is-durable.
// Promise fast-failover: Killing any one process loses nothing, and delays no message by more than 3 s.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killing_any_node_loses_and_duplicates_no_message() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "2"]);
    let traffic = Traffic::start(&cluster, 10).await;
    for (n, at) in [(0, 1_000), (1, 4_000), (2, 7_000)] {
        traffic.wait_for_total(at).await;
        cluster.kill(cluster.ready.nodes[n].pid);
        traffic.wait_for_more(20).await;
        cluster.restart_child(&format!("node{}", n + 1));
        // One fault at a time: the next node is killed only after this node votes again.
        wait_until_nodes_ready(&cluster).await;
    }
    traffic.wait_for_total(10_000).await;
    let outcome = traffic.finish().await;
    assert!(outcome.stall <= within(MAX_STALL), "a message took {:?}", outcome.stall);
}

/// Waits until every node reports that it is ready, which means caught up and not draining.
async fn wait_until_nodes_ready(cluster: &Cluster) {
    for node in &cluster.ready.nodes {
        eventually("the node is ready", || ready(&node.metrics)).await;
    }
}

// Promise fast-failover.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killing_a_router_sends_its_clients_to_the_other() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "2"]);
    let traffic = Traffic::start(&cluster, 4).await;
    traffic.wait_for_total(300).await;
    cluster.kill(cluster.ready.routers[0].pid);
    traffic.wait_for_more(20).await;
    cluster.restart_child("router1");
    traffic.wait_for_total(1_000).await;
    cluster.kill(cluster.ready.routers[1].pid);
    traffic.wait_for_more(20).await;
    let outcome = traffic.finish().await;
    assert!(outcome.stall <= within(MAX_STALL), "a message took {:?}", outcome.stall);
}

// Promise reads-are-fresh: A partitioned or frozen node serves no stale data, and is replaced within 3 s.
// Promise fast-failover.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_frozen_leader_is_replaced_and_serves_nothing_stale_when_it_wakes() {
    let cluster = Cluster::start(&["--nodes", "3", "--routers", "2"]);
    let traffic = Traffic::start(&cluster, 6).await;
    traffic.wait_for_total(200).await;
    let frozen = cluster.ready.nodes[busiest(&cluster).await].pid;
    cluster.signal(frozen, "STOP");
    traffic.wait_for_more(20).await;
    cluster.signal(frozen, "CONT");
    traffic.wait_for_more(50).await;
    let outcome = traffic.finish().await;
    assert!(outcome.stall <= within(MAX_STALL), "a message took {:?}", outcome.stall);
}

// Promise retries-are-safe: After a leader change, a restart or a snapshot, the same request id gets the same response
// and has no second effect.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retry_gets_same_ack_after_leader_change_and_restart() {
    let mut cluster = Cluster::start(&["--nodes", "3", "--routers", "2"]);
    let mut alice = Person::connect(&cluster, Over::Grpc, 0, "alice").await;
    let room = alice.create_room("ids last", Visibility::Private).await.id;
    let id = request_id();
    let first = alice.send_with(&id, &room, "said once").await.unwrap();
    cluster.kill(cluster.ready.nodes[busiest(&cluster).await].pid);
    let mut there = Person::connect(&cluster, Over::WebSocketJson, 1, "alice").await;
    assert_eq!(retry_send(&mut there, &id, &room).await, first);
    drop((alice, there));
    cluster.restart();
    let mut back = Person::connect(&cluster, Over::WebSocketProto, 0, "alice").await;
    assert_eq!(retry_send(&mut back, &id, &room).await, first);
    assert_eq!(back.say(&room, "said next").await.seq, first.seq + 1);
}

/// Retries the send until its outcome is known.
async fn retry_send(who: &mut Person, id: &str, room: &str) -> hansard_client::v1::Ack {
    loop {
        match who.send_with(id, room, "said once").await {
            Ok(ack) => return ack,
            Err(refusal) => {
                let status = refusal.status.expect("a status");
                assert!(hansard_proto::status::is_unknown_outcome(&status), "{status:?}");
            }
        }
    }
}
