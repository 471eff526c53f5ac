//! Tests for nodes that restart at a different address.

use hansard_domain::PersonId;

use crate::{
    harness::{Cluster, free_address},
    router::Router,
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);

// Promise heals-itself: A cluster recovers even if all its addresses have changed, and so does a single node that has
// moved.
/// Only the configuration has the new addresses. The Raft memberships and the rows in `meta` still have the old ones.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn cluster_recovers_after_all_addresses_change() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    assert_eq!(router.send_message(ALICE, room, "before").await, 2);
    for node in cluster.nodes.iter_mut().filter_map(Option::take) {
        node.shutdown().await;
    }
    let addresses: Vec<String> = (0..3).map(|_| free_address()).collect();
    for (config, address) in cluster.configs.iter_mut().zip(&addresses) {
        (config.listen, config.seeds) = (address.clone(), addresses.clone());
    }
    for at in 0..3 {
        cluster.restart(at).await;
    }
    cluster.ready().await;
    let router = Router::new(&cluster);
    assert_eq!(router.send_message(ALICE, room, "after").await, 3);
    cluster.shutdown().await;
}

// Promise heals-itself.
/// The other nodes learn the new address from the node's own greeting, before `meta` has recorded it.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn peers_discover_the_new_address_of_a_moved_node() {
    let mut cluster = Cluster::start(3).await;
    cluster.kill(2).await;
    cluster.configs[2].listen = free_address();
    cluster.restart(2).await;
    cluster.ready().await;
    let (id, address) = (cluster.id(2), cluster.address(2));
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    assert_eq!(router.send_message(ALICE, room, "after").await, 2);
    let status = router.status(&cluster.address(0)).await.expect("the node returns its status");
    let moved = status.nodes.into_iter().filter_map(|node| node.node).find(|node| node.id == id);
    assert_eq!(moved.expect("the moved node is listed").address, address);
    cluster.shutdown().await;
}
