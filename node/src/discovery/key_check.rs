//! Checks that all nodes encrypt with the same cluster keys. Otherwise a copy of the keys in escrow would decrypt only
//! some nodes' data, and a node without a key would store unencrypted data that the others encrypt.

use std::sync::atomic::Ordering;

use crate::{error::RunError, member::ClusterMember};

/// Returns the id of the key that this node encrypts with, as reported in `Greet`. Empty if the node has no key.
pub(crate) fn newest_key_id(node: &ClusterMember) -> String {
    node.config.keys.as_ref().map(|ring| ring.newest().id().to_string()).unwrap_or_default()
}

/// Checks that this node has the `key` that the peer `witness` encrypts with. A new node that lacks the key does not
/// join. An existing member only warns, because a new key is rolled out one node at a time.
pub(super) fn check(node: &ClusterMember, witness: &str, key: &str) {
    let has_key = key.is_empty() || node.config.keys.as_ref().is_some_and(|ring| ring.has(key));
    if has_key {
        return;
    }
    if !node.is_bootstrapped() {
        let error = RunError::OtherKey { key: key.to_owned(), witness: witness.to_owned() };
        node.lifecycle.fatal_error.send_replace(Some(error));
    } else if !node.lifecycle.lacks_key.swap(true, Ordering::Relaxed) {
        tracing::warn!(
            key,
            witness,
            "another node encrypts with a cluster key that this node lacks: add the key and restart this node"
        );
    }
}
