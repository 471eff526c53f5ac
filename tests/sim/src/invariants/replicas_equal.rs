//! All replicas of a shard have the same audit log root and identical rows.

use super::{Evidence, History};

pub(super) fn check(_: &History, evidence: &Evidence) -> Vec<String> {
    let mut violations = Vec::new();
    for (shard, replicas) in &evidence.replicas {
        let Some(first) = replicas.first() else { continue };
        for other in &replicas[1..] {
            if other.head != first.head {
                let (a, b) = (&first.head, &other.head);
                violations.push(format!("shard {shard}: node{} has {a:?}, node{} has {b:?}", first.node, other.node));
            } else if other.rows != first.rows {
                let (a, b) = (first.node, other.node);
                violations.push(format!("shard {shard}: node{a} and node{b} have equal roots over different rows"));
            }
        }
    }
    violations
}
