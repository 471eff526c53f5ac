//! Checks that all nodes seal with the same cluster keys. Otherwise a copy in escrow would open only some nodes' data,
//! and a node without a key would store in the clear what the others seal.

use std::sync::atomic::Ordering;

use crate::{error::RunError, member::ClusterMember};

/// The key that this node seals with, as `Greet` tells it; empty if it has none.
pub(crate) fn newest_key_id(node: &ClusterMember) -> String {
    node.config.keys.as_ref().map(|ring| ring.newest().id().to_string()).unwrap_or_default()
}

/// Another node has told the key that it seals with. A node that lacks it does not join. One that is already a member
/// goes on: the nodes are getting a new key one by one, and its turn comes.
pub(super) fn check(node: &ClusterMember, witness: &str, key: &str) {
    let has_it = key.is_empty() || node.config.keys.as_ref().is_some_and(|ring| ring.has(key));
    if has_it {
        return;
    }
    if !node.is_founded() {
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
