//! Decides from the seeds' answers whether to found a cluster, to join one, or to wait.

use std::collections::BTreeMap;

use hansard_domain::ClusterId;

use crate::raft::NodeInfo;

/// What one seed said.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Greeting {
    /// The node that answered.
    pub(crate) node: NodeInfo,
    /// Its cluster, if it was founded.
    pub(crate) cluster: Option<ClusterId>,
    /// The clusters that its cluster was restored from.
    pub(crate) before: Vec<ClusterId>,
    /// How many founders it expects.
    pub(crate) expect: u32,
    /// Whether it would found a cluster for load tests.
    pub(crate) for_load_tests: bool,
}

/// What a node that has no state knows.
#[derive(Clone, Debug)]
pub(crate) struct Situation {
    /// This node's id.
    pub(crate) id: u64,
    /// The cluster that its disk belongs to already.
    pub(crate) bound: Option<ClusterId>,
    /// How many founders it expects; 0: it founds nothing.
    pub(crate) expect: u32,
    /// Whether it would found a cluster for load tests.
    pub(crate) for_load_tests: bool,
    /// A greeting per seed, or why there is none.
    pub(crate) seeds: Vec<Result<Greeting, String>>,
}

/// What to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Decision {
    /// This node founds the cluster with these, itself included.
    Found(Vec<NodeInfo>),
    /// There is a cluster; its nodes among the seeds are these.
    Join(ClusterId, Vec<NodeInfo>),
    /// Nothing yet, because of this.
    Wait(String),
}

/// Joins if the seeds name exactly one fitting cluster, and considers founding if they name none.
pub(crate) fn decide(situation: &Situation) -> Decision {
    let answers: Vec<&Greeting> = situation.seeds.iter().flatten().collect();
    let mut clusters: Vec<ClusterId> = answers.iter().filter_map(|answer| answer.cluster).collect();
    clusters.sort_unstable();
    clusters.dedup();
    // Ignore clusters that a restore has replaced: one of their machines may have been switched on again.
    clusters.retain(|cluster| !answers.iter().any(|answer| answer.before.contains(cluster)));
    match (&clusters[..], situation.bound) {
        ([], _) => found(situation, &answers),
        ([only], None) => join(*only, &answers),
        ([only], Some(bound)) if *only == bound => join(bound, &answers),
        ([other], Some(bound)) => Decision::Wait(format!(
            "this data directory belongs to cluster {bound}, but the seeds belong to {other}: check the seeds and \
             data directories"
        )),
        (several, _) => {
            Decision::Wait(format!("the seeds belong to {} different clusters: check the seed list", several.len()))
        }
    }
}

fn join(cluster: ClusterId, answers: &[&Greeting]) -> Decision {
    let members = answers.iter().filter(|answer| answer.cluster == Some(cluster));
    Decision::Join(cluster, members.map(|answer| answer.node.clone()).collect())
}

fn found(situation: &Situation, answers: &[&Greeting]) -> Decision {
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
    if let Some(other) = answers.iter().find(|answer| answer.expect != situation.expect) {
        return wait(format!(
            "{} expects {} initial nodes, but this node expects {}: set the same bootstrap-expect on all nodes",
            other.node, other.expect, situation.expect
        ));
    }
    if let Some(other) = answers.iter().find(|answer| answer.for_load_tests != situation.for_load_tests) {
        let (theirs, ours) = if other.for_load_tests { ("has", "does not") } else { ("does not have", "does") };
        return wait(format!(
            "{} {theirs} the setting for-load-tests, but this node {ours}: set it on all initial nodes or on none",
            other.node
        ));
    }
    let nodes: BTreeMap<u64, NodeInfo> = answers.iter().map(|answer| (answer.node.id, answer.node.clone())).collect();
    if nodes.len() != situation.expect as usize {
        return wait(format!(
            "the seeds resolve to {} nodes, but bootstrap-expect is {}",
            nodes.len(),
            situation.expect
        ));
    }
    let founder = nodes.values().next().expect("at least one is expected");
    if founder.id == situation.id {
        return Decision::Found(nodes.into_values().collect());
    }
    wait(format!("{founder} is bootstrapping the cluster"))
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
    fn the_lowest_id_founds_when_all_are_empty() {
        let seeds = || vec![empty(2), empty(1), empty(3)];
        assert_eq!(decide_as(1, None, seeds()), Decision::Found(vec![node(1), node(2), node(3)]));
        assert!(matches!(decide_as(2, None, seeds()), Decision::Wait(_)));
    }

    #[test]
    fn nobody_founds_while_one_is_silent_expects_otherwise_or_is_twice_in_the_list() {
        let Decision::Wait(why) = decide_as(1, None, vec![empty(1), silent(), empty(3)]) else { panic!("it waits") };
        assert_eq!(why, "1 of 3 seeds are unreachable (n9:1: timed out)");
        let other = Ok(Greeting { expect: 5, ..empty(3).unwrap() });
        assert!(matches!(decide_as(1, None, vec![empty(1), empty(2), other]), Decision::Wait(_)));
        assert!(matches!(decide_as(1, None, vec![empty(1), empty(2), empty(2)]), Decision::Wait(_)));
    }

    #[test]
    fn a_cluster_for_load_tests_is_founded_only_if_all_founders_say_so() {
        let willing = |id| Ok(Greeting { for_load_tests: true, ..empty(id).unwrap() });
        let decide_with =
            |for_load_tests, seeds| decide(&Situation { id: 1, bound: None, expect: 3, for_load_tests, seeds });
        assert!(matches!(decide_with(true, vec![willing(1), willing(2), willing(3)]), Decision::Found(_)));
        for (ours, seeds) in [(true, [willing(1), willing(2), empty(3)]), (false, [empty(1), empty(2), willing(3)])] {
            let Decision::Wait(why) = decide_with(ours, seeds.to_vec()) else { panic!("it waits") };
            assert!(why.contains("n3") && why.contains("for-load-tests"), "{why}");
        }
    }

    #[test]
    fn one_founded_seed_is_enough_to_join_and_forbids_founding() {
        assert_eq!(
            decide_as(1, None, vec![empty(1), silent(), of(3, 7)]),
            Decision::Join(ClusterId::from_bytes([7; 16]), vec![node(3)])
        );
    }

    #[test]
    fn a_restored_cluster_is_joined_whoever_of_before_is_there() {
        let restored = Ok(Greeting { before: vec![ClusterId::from_bytes([7; 16])], ..of(3, 9).unwrap() });
        let joins = Decision::Join(ClusterId::from_bytes([9; 16]), vec![node(3)]);
        assert_eq!(decide_as(1, None, vec![empty(1), of(2, 7), restored]), joins);
    }

    #[test]
    fn a_founder_that_was_interrupted_goes_on() {
        assert!(matches!(decide_as(1, Some(7), vec![empty(1), empty(2), empty(3)]), Decision::Found(_)));
    }

    #[test]
    fn foreign_and_mixed_clusters_are_left_alone() {
        assert!(matches!(decide_as(1, Some(8), vec![empty(1), of(2, 7), of(3, 7)]), Decision::Wait(_)));
        assert!(matches!(decide_as(1, None, vec![empty(1), of(2, 7), of(3, 8)]), Decision::Wait(_)));
    }
}
