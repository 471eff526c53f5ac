//! Stops a node whose data directory belongs to another cluster than its seeds do.

use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::ClusterId;

use super::{decision::Greeting, greeting::greet};
use crate::{error::RunError, member::ClusterMember};

/// The time between two rounds of greetings, until a seed has answered.
pub(crate) const PERIOD: Duration = Duration::from_secs(1);

/// Runs until this node is ready or another seed confirms its cluster. If the seeds belong to another cluster, the node
/// must stop.
pub(crate) async fn run(node: &ClusterMember) {
    loop {
        // Its cluster has a quorum, and this node is part of it. A seed of another cluster is now the one that is
        // misplaced.
        if node.lifecycle.health.ready() {
            return;
        }
        if let Some(ours) = node.binding.cluster() {
            let seeds = join_all(node.config.seeds.iter().map(|seed| greet(node, seed))).await;
            let answers: Vec<Greeting> = seeds.into_iter().flatten().collect();
            // The first start after a restore is refused while the old cluster runs, or people would write in both. On
            // later starts it is the old cluster that must go.
            let before =
                node.view().filter(|_| node.lifecycle.has_served).map(|view| view.before.clone()).unwrap_or_default();
            match judge(ours, &before, node.local.id, &answers) {
                Some(Ok(())) => return,
                Some(Err(error)) => {
                    tracing::error!(%error, "fatal error; stopping this node");
                    node.lifecycle.fatal_error.send_replace(Some(error));
                    return;
                }
                None => {}
            }
        }
        tokio::time::sleep(PERIOD).await;
    }
}

/// Judges the seeds' answers; `None` means undecided. One seed of our cluster outweighs a wrong one in the list. Seeds
/// of the clusters in `before`, from which ours was restored, are ignored.
fn judge(ours: ClusterId, before: &[ClusterId], id: u64, seeds: &[Greeting]) -> Option<Result<(), RunError>> {
    let others = || seeds.iter().filter(|seed| seed.node.id != id);
    if others().any(|seed| seed.cluster == Some(ours)) {
        return Some(Ok(()));
    }
    let foreign = others().find_map(|seed| Some((seed, seed.cluster.filter(|theirs| !before.contains(theirs))?)));
    foreign.map(|(seed, theirs)| Err(RunError::ForeignCluster { ours, theirs, seed: seed.node.to_string() }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::NodeInfo;

    fn seed(id: u64, cluster: Option<u8>) -> Greeting {
        let node = NodeInfo { id, name: format!("n{id}"), site: "s".into(), address: format!("n{id}:1") };
        Greeting {
            node,
            cluster: cluster.map(|byte| ClusterId::from_bytes([byte; 16])),
            before: Vec::new(),
            expect: 3,
            for_load_tests: false,
        }
    }

    #[test]
    fn another_cluster_is_told_from_silence_and_from_a_wrong_seed() {
        let before = [ClusterId::from_bytes([7; 16])];
        let judge = |seeds: &[Greeting]| judge(ClusterId::from_bytes([1; 16]), &before, 1, seeds);
        assert!(judge(&[seed(1, Some(1)), seed(3, None)]).is_none());
        assert!(judge(&[seed(1, Some(1)), seed(2, Some(1)), seed(3, Some(2))]).unwrap().is_ok());
        assert!(judge(&[seed(1, Some(1)), seed(3, Some(7))]).is_none(), "an old node of before the restore");
        let refused = judge(&[seed(1, Some(1)), seed(3, Some(2))]).unwrap().unwrap_err().to_string();
        assert!(refused.contains("another cluster"), "{refused}");
    }
}
