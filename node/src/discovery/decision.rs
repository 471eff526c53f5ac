//! Decides from the seeds' responses whether to bootstrap a cluster, join an existing cluster, or wait.

use std::collections::BTreeMap;

use hansard_domain::ClusterId;

use crate::raft::NodeInfo;

/// A seed's response to a `Greet` call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Greeting {
    pub(crate) node: NodeInfo,
    /// The node's cluster, if it has been bootstrapped.
    pub(crate) cluster: Option<ClusterId>,
    /// The clusters from which the node's cluster was restored.
    pub(crate) before: Vec<ClusterId>,
    /// The number of initial nodes that the node expects.
    pub(crate) expect: u32,
    /// Whether the node would bootstrap a cluster for load tests.
    pub(crate) for_load_tests: bool,
}

/// The inputs to the decision of a node that has no state yet.
#[derive(Clone, Debug)]
pub(crate) struct Situation {
    pub(crate) id: u64,
    /// The cluster to which this node's data directory already belongs.
    pub(crate) bound: Option<ClusterId>,
    /// The number of initial nodes that this node expects. If 0, it never bootstraps a cluster.
    pub(crate) expect: u32,
    /// Whether this node would bootstrap a cluster for load tests.
    pub(crate) for_load_tests: bool,
    /// Each seed's response, or the reason why it did not respond.
    pub(crate) seeds: Vec<Result<Greeting, String>>,
}

/// The next step for a node that has no state yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Decision {
    /// Bootstrap the cluster with these nodes, which include this node.
    Bootstrap(Vec<NodeInfo>),
    /// Join this cluster through these seeds, which are its members.
    Join(ClusterId, Vec<NodeInfo>),
    Wait(String),
}

/// Joins if the seeds belong to exactly one cluster and the data directory matches it. Considers bootstrapping if no
/// seed belongs to a cluster.
pub(crate) fn decide(situation: &Situation) -> Decision {
    let responses: Vec<&Greeting> = situation.seeds.iter().flatten().collect();
    let mut clusters: Vec<ClusterId> = responses.iter().filter_map(|response| response.cluster).collect();
    clusters.sort_unstable();
    clusters.dedup();
    // Ignore clusters that a restore has replaced: one of their machines may have been switched on again.
    clusters.retain(|cluster| !responses.iter().any(|response| response.before.contains(cluster)));
    match (&clusters[..], situation.bound) {
        ([], _) => decide_bootstrap(situation, &responses),
        ([only], None) => join(*only, &responses),
        ([only], Some(bound)) if *only == bound => join(bound, &responses),
        ([other], Some(bound)) => Decision::Wait(format!(
            "this data directory belongs to cluster {bound}, but the seeds belong to {other}: check the seeds and \
             data directories"
        )),
        (several, _) => {
            Decision::Wait(format!("the seeds belong to {} different clusters: check the seed list", several.len()))
        }
    }
}

fn join(cluster: ClusterId, responses: &[&Greeting]) -> Decision {
    let members = responses.iter().filter(|response| response.cluster == Some(cluster));
    Decision::Join(cluster, members.map(|response| response.node.clone()).collect())
}

fn decide_bootstrap(situation: &Situation, responses: &[&Greeting]) -> Decision {
    let wait = |why: String| Decision::Wait(why);
    let silent: Vec<&str> = situation.seeds.iter().filter_map(|seed| seed.as_ref().err()).map(String::as_str).collect();
    if !silent.is_empty() {
        let (count, all) = (silent.len(), situation.seeds.len());
        return wait(format!("{count} of {all} seeds are unreachable ({})", silent.join("; ")));
    }
    if situation.expect == 0 {
        return wait(
            "no seed belongs to a cluster, and this node does not bootstrap one (bootstrap-expect is 0)".to_owned(),
        );
    }
    if let Some(other) = responses.iter().find(|response| response.expect != situation.expect) {
        return wait(format!(
            "{} expects {} initial nodes, but this node expects {}: set the same bootstrap-expect on all nodes",
            other.node, other.expect, situation.expect
        ));
    }
    if let Some(other) = responses.iter().find(|response| response.for_load_tests != situation.for_load_tests) {
        let (theirs, ours) = if other.for_load_tests { ("has", "does not") } else { ("does not have", "does") };
        return wait(format!(
            "{} {theirs} the setting for-load-tests, but this node {ours}: set it on all initial nodes or on none",
            other.node
        ));
    }
    let nodes: BTreeMap<u64, NodeInfo> =
        responses.iter().map(|response| (response.node.id, response.node.clone())).collect();
    if nodes.len() != situation.expect as usize {
        return wait(format!(
            "the seeds resolve to {} nodes, but bootstrap-expect is {}",
            nodes.len(),
            situation.expect
        ));
    }
    let bootstrap_node = nodes.values().next().expect("at least one is expected");
    if bootstrap_node.id == situation.id {
        return Decision::Bootstrap(nodes.into_values().collect());
    }
    wait(format!("{bootstrap_node} is bootstrapping the cluster"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(id: u64) -> NodeInfo {
        NodeInfo { id, name: format!("n{id}"), site: "s".into(), address: format!("n{id}:1") }
    }

    type Seed = Result<Greeting, String>;

    fn empty(id: u64) -> Seed {
        Ok(Greeting { node: node(id), cluster: None, before: Vec::new(), expect: 3, for_load_tests: false })
    }

    fn silent() -> Seed {
        Err("n9:1: timed out".to_owned())
    }

    fn of(id: u64, cluster: u8) -> Seed {
        Ok(Greeting { cluster: Some(ClusterId::from_bytes([cluster; 16])), ..empty(id).unwrap() })
    }

    fn decide_as(id: u64, bound: Option<u8>, seeds: Vec<Seed>) -> Decision {
        let bound = bound.map(|byte| ClusterId::from_bytes([byte; 16]));
        decide(&Situation { id, bound, expect: 3, for_load_tests: false, seeds })
    }

    #[test]
    fn lowest_id_bootstraps_when_all_seeds_are_empty() {
        let seeds = || vec![empty(2), empty(1), empty(3)];
        assert_eq!(decide_as(1, None, seeds()), Decision::Bootstrap(vec![node(1), node(2), node(3)]));
        assert!(matches!(decide_as(2, None, seeds()), Decision::Wait(_)));
    }

    #[test]
    fn bootstrap_waits_on_unreachable_mismatched_or_duplicate_seed() {
        let Decision::Wait(why) = decide_as(1, None, vec![empty(1), silent(), empty(3)]) else { panic!("it waits") };
        assert_eq!(why, "1 of 3 seeds are unreachable (n9:1: timed out)");
        let other = Ok(Greeting { expect: 5, ..empty(3).unwrap() });
        assert!(matches!(decide_as(1, None, vec![empty(1), empty(2), other]), Decision::Wait(_)));
        assert!(matches!(decide_as(1, None, vec![empty(1), empty(2), empty(2)]), Decision::Wait(_)));
    }

    #[test]
    fn load_test_bootstrap_requires_all_initial_nodes_to_agree() {
        let willing = |id| Ok(Greeting { for_load_tests: true, ..empty(id).unwrap() });
        let decide_with =
            |for_load_tests, seeds| decide(&Situation { id: 1, bound: None, expect: 3, for_load_tests, seeds });
        assert!(matches!(decide_with(true, vec![willing(1), willing(2), willing(3)]), Decision::Bootstrap(_)));
        for (ours, seeds) in [(true, [willing(1), willing(2), empty(3)]), (false, [empty(1), empty(2), willing(3)])] {
            let Decision::Wait(why) = decide_with(ours, seeds.to_vec()) else { panic!("it waits") };
            assert!(why.contains("n3") && why.contains("for-load-tests"), "{why}");
        }
    }

    #[test]
    fn node_joins_if_one_seed_is_already_bootstrapped() {
        assert_eq!(
            decide_as(1, None, vec![empty(1), silent(), of(3, 7)]),
            Decision::Join(ClusterId::from_bytes([7; 16]), vec![node(3)])
        );
    }

    #[test]
    fn node_joins_restored_cluster_despite_seeds_of_old_cluster() {
        let restored = Ok(Greeting { before: vec![ClusterId::from_bytes([7; 16])], ..of(3, 9).unwrap() });
        let joins = Decision::Join(ClusterId::from_bytes([9; 16]), vec![node(3)]);
        assert_eq!(decide_as(1, None, vec![empty(1), of(2, 7), restored]), joins);
    }

    #[test]
    fn interrupted_bootstrap_resumes() {
        assert!(matches!(decide_as(1, Some(7), vec![empty(1), empty(2), empty(3)]), Decision::Bootstrap(_)));
    }

    #[test]
    fn node_does_not_join_foreign_or_mixed_clusters() {
        assert!(matches!(decide_as(1, Some(8), vec![empty(1), of(2, 7), of(3, 7)]), Decision::Wait(_)));
        assert!(matches!(decide_as(1, None, vec![empty(1), of(2, 7), of(3, 8)]), Decision::Wait(_)));
    }
}
