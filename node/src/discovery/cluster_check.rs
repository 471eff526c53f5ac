//! Stops a node whose data directory and seeds belong to different clusters.

use std::time::Duration;

use futures_util::future::join_all;
use hansard_domain::ClusterId;

use super::{decision::Greeting, greeting::greet};
use crate::{error::RunError, member::ClusterMember};

/// The interval between rounds of `Greet` calls, until a seed has responded.
pub(crate) const PERIOD: Duration = Duration::from_secs(1);

/// Runs until this node is ready or another seed confirms its cluster. If the seeds belong to another cluster, the node
/// must stop.
pub(crate) async fn run(node: &ClusterMember) {
    loop {
        // This node is part of a cluster that has a quorum. If a seed belongs to another cluster, the seed is wrong.
        if node.lifecycle.health.ready() {
            return;
        }
        if let Some(ours) = node.binding.cluster() {
            let seeds = join_all(node.config.seeds.iter().map(|seed| greet(node, seed))).await;
            let responses: Vec<Greeting> = seeds.into_iter().flatten().collect();
            // Refuse the first start after a restore while the old cluster runs, or users would write to both clusters.
            // On later starts, ignore the old cluster, which must be shut down instead.
            let before = node
                .view()
                .filter(|_| node.lifecycle.has_served)
                .map(|view| view.previous_ids.clone())
                .unwrap_or_default();
            match check_seeds(ours, &before, node.local.id, &responses) {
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

/// Checks the seeds' responses, and returns `None` if they are inconclusive. One seed of our cluster outweighs any
/// wrong seed in the list. Seeds of the clusters in `before`, from which our cluster was restored, are ignored.
fn check_seeds(ours: ClusterId, before: &[ClusterId], id: u64, seeds: &[Greeting]) -> Option<Result<(), RunError>> {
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
    fn foreign_seed_is_fatal_unless_another_seed_confirms_cluster() {
        let before = [ClusterId::from_bytes([7; 16])];
        let check_seeds = |seeds: &[Greeting]| check_seeds(ClusterId::from_bytes([1; 16]), &before, 1, seeds);
        assert!(check_seeds(&[seed(1, Some(1)), seed(3, None)]).is_none());
        assert!(check_seeds(&[seed(1, Some(1)), seed(2, Some(1)), seed(3, Some(2))]).unwrap().is_ok());
        assert!(check_seeds(&[seed(1, Some(1)), seed(3, Some(7))]).is_none(), "a node from before the restore");
        let refused = check_seeds(&[seed(1, Some(1)), seed(3, Some(2))]).unwrap().unwrap_err().to_string();
        assert!(refused.contains("another cluster"), "{refused}");
    }
}
