//! A shard's voters match placement, and no membership change is in progress. A run waits for this before it ends, so a
//! violation also violates `liveness`. This check identifies the replica.

use super::{Evidence, History};

pub(super) fn check(_: &History, evidence: &Evidence) -> Vec<String> {
    let mut violations = Vec::new();
    for (shard, replicas) in &evidence.replicas {
        for replica in replicas {
            let (node, named, counted) = (replica.node, &evidence.voters[shard], &replica.head.voters);
            if counted != std::slice::from_ref(named) {
                violations.push(format!(
                    "shard {shard}: node{node} counts the votes of {counted:?}, placement names {named:?}"
                ));
            }
        }
    }
    violations
}
