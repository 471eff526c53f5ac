//! Tests that all nodes must encrypt with the same cluster key.

use std::{slice::from_ref, sync::Arc, time::Duration};

use hansard_node::{NodeConfig, run};
use hansard_storage::{ClusterKey, Keyring};

use crate::harness::{config, eventually, free_address, seams};

fn ring(key: u8) -> Arc<Keyring> {
    Arc::new(Keyring::new(ClusterKey::new([key; 32])))
}

// Promise secrets-stay-secret: Encrypted data without its key, and a node without the other nodes' key, are refused
// with an error that says what to do. The key's backup copy can be opened only with its passphrase.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn node_without_the_cluster_key_cannot_join() {
    let (dir, address) = (tempfile::tempdir().unwrap(), free_address());
    let encrypted = NodeConfig { keys: Some(ring(1)), ..config(0, &dir, &address, from_ref(&address), 1) };
    let first = run(encrypted, seams()).await.unwrap();
    eventually("the first node is ready", || first.ready()).await;
    for keys in [None, Some(ring(2))] {
        let dir = tempfile::tempdir().unwrap();
        let other = NodeConfig { keys, ..config(1, &dir, &free_address(), from_ref(&address), 1) };
        let other = run(other, seams()).await.unwrap();
        let error =
            tokio::time::timeout(Duration::from_secs(60), other.fatal_error()).await.expect("the node is notified");
        assert!(error.contains(&ring(1).newest().id().to_string()) && error.contains("--cluster-key"), "{error}");
        assert!(!other.ready());
        other.shutdown().await;
    }
    let dir = tempfile::tempdir().unwrap();
    let matching = NodeConfig { keys: Some(ring(1)), ..config(2, &dir, &free_address(), from_ref(&address), 1) };
    let matching = run(matching, seams()).await.unwrap();
    eventually("a node with the key joins", || matching.ready()).await;
    matching.shutdown().await;
    first.shutdown().await;
}
