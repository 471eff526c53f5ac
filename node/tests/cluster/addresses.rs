//! Nodes that come back somewhere else.

use hansard_domain::PersonId;

use crate::{
    harness::{Cluster, free_address},
    router::Router,
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);

// Promise heals-itself: A cluster comes back though all its addresses have changed, and so does a node that has moved.
/// Nothing but the configuration knows where anybody is: memberships and meta's rows all have old addresses.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_cluster_whose_addresses_have_all_changed_comes_back() {
    let mut cluster = Cluster::start(3).await;
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    assert_eq!(router.say(ALICE, room, "before").await, 2);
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
    assert_eq!(router.say(ALICE, room, "after").await, 3);
    cluster.shutdown().await;
}

// Promise heals-itself.
/// The others know it by its own word, before meta has taken its new address.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_that_has_moved_is_found_by_those_who_never_heard_of_its_new_address() {
    let mut cluster = Cluster::start(3).await;
    cluster.kill(2).await;
    cluster.configs[2].listen = free_address();
    cluster.restart(2).await;
    cluster.ready().await;
    let (id, address) = (cluster.id(2), cluster.address(2));
    let router = Router::new(&cluster);
    let room = router.create_room(ALICE).await;
    assert_eq!(router.say(ALICE, room, "after").await, 2);
    let status = router.status(&cluster.address(0)).await.expect("what it knows");
    let moved = status.nodes.into_iter().filter_map(|node| node.node).find(|node| node.id == id);
    assert_eq!(moved.expect("it is listed").address, address);
    cluster.shutdown().await;
}
