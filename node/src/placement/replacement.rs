//! Decides whether and how the cluster may replace a dead node by itself (ADR 65).

use std::collections::BTreeSet;

use hansard_domain::{
    NodeId,
    meta::{MetaView, Node, NodeState, ShardPlace},
    placement::{
        settled,
        survival::{assess, regressions},
    },
};

use crate::meta::configured_name;

/// Returns the standby node to activate before `dead` is decommissioned, or `None` if the remaining nodes take its
/// replicas. Fails with the reason if the node must stay.
pub(super) fn plan(view: &MetaView, dead: &Node, up: impl Fn(NodeId) -> bool) -> Result<Option<NodeId>, String> {
    let (id, site) = (dead.info.id, &dead.info.site);
    let others = || view.live_nodes().filter(|node| node.info.id != id);
    if let Some(leaving) = others().find(|node| node.state == NodeState::Decommissioning) {
        return Err(format!("{} is still being decommissioned", leaving.info.name));
    }
    if let Some(missing) = others().find(|node| node.state == NodeState::Active && !up(node.info.id)) {
        return Err(format!("{} is unreachable too, so the network may be partitioned", missing.info.name));
    }
    if view.offices.contains_key(site) && !others().any(|node| node.info.site == *site && up(node.info.id)) {
        return Err(format!("no node in {site} is reachable, so the office may be isolated"));
    }
    let is_failing_over = view.shards.iter().any(|place| view.awaits_failover(place.shard));
    if is_failing_over || assess(view, &up).iter().any(|shard| shard.is_unavailable) {
        return Err("a shard is unavailable, so its replicas cannot move".to_owned());
    }
    let name = configured_name(&dead.info.name, id);
    let mut standbys: Vec<&Node> =
        others().filter(|node| node.state == NodeState::Standby && up(node.info.id)).collect();
    standbys.sort_by_key(|node| (configured_name(&node.info.name, node.info.id) != name, node.info.site != *site));
    // All nodes of a site fit equally well, and each prediction is costly.
    let mut sites = BTreeSet::new();
    standbys.retain(|node| sites.insert(node.info.site.clone()));
    let before = settled(view.clone());
    let mut why = String::new();
    for standby in standbys.iter().map(|node| Some(node.info.id)).chain([None]) {
        match harm(&before, &predict(view, id, standby), dead) {
            Some(harm) => why = harm,
            None => return Ok(standby),
        }
    }
    Err(format!("without it, {why}: start a standby node in {site}"))
}

fn predict(view: &MetaView, dead: NodeId, standby: Option<NodeId>) -> MetaView {
    let mut view = view.clone();
    view.nodes.entry(dead).and_modify(|node| node.state = NodeState::Decommissioning);
    if let Some(standby) = standby {
        view.nodes.entry(standby).and_modify(|node| node.state = NodeState::Active);
    }
    settled(view)
}

/// Describes one way in which the layout `after` is worse than `before`, if there is any.
fn harm(before: &MetaView, after: &MetaView, dead: &Node) -> Option<String> {
    let site = &dead.info.site;
    if after.live_nodes().any(|node| node.info.id == dead.info.id) {
        return Some("a replica would have no other node to move to".to_owned());
    }
    if let Some(risk) = regressions(&assess(before, |_| true), &assess(after, |_| true)).into_iter().next() {
        return Some(risk);
    }
    // The assessment covers the loss of an office, but not whether the office keeps working while it is isolated.
    let at_home = |place: &ShardPlace| {
        place.voters.iter().filter(|id| before.site_of(**id).is_some_and(|site| place.is_home(site))).count()
    };
    if let Some(ordinal) = before.shards.iter().zip(&after.shards).position(|(old, new)| at_home(new) < at_home(old)) {
        return Some(format!("shard {ordinal} would have fewer voters in its home office"));
    }
    let keeps_site = after.live_nodes().any(|node| node.state == NodeState::Active && node.info.site == *site);
    (is_chosen_site(before, site) && !keeps_site).then(|| format!("{site} would have no active node"))
}

/// Whether operators chose this site as an office, or for a confined shard.
fn is_chosen_site(view: &MetaView, site: &str) -> bool {
    view.offices.contains_key(site) || view.shards.iter().any(|place| place.is_confined() && place.allows_site(site))
}

#[cfg(test)]
mod tests {
    use hansard_domain::{
        ShardId,
        level::NEWEST,
        meta::{Form, Home, NodeInfo, Office},
    };

    use super::*;

    /// Builds a cluster from the sites of its nodes, whose ids start at 1. Nodes 1 to 3 vote in `meta` and in one shard.
    fn cluster(active: &str, standby: &str) -> MetaView {
        let active = active.split_whitespace().map(|site| (site, NodeState::Active));
        let nodes = active.chain(standby.split_whitespace().map(|site| (site, NodeState::Standby)));
        let row = |(id, (site, state)): (NodeId, (&str, NodeState))| {
            let info = NodeInfo { id, name: format!("n{id}"), site: site.into(), address: String::new() };
            (id, Node { info, state, key: None })
        };
        MetaView {
            nodes: (1..).zip(nodes).map(row).collect(),
            meta: Some(ShardPlace::new(ShardId::META, &[1, 2, 3])),
            shards: vec![ShardPlace::new(ShardId::from_bytes([1; 16]), &[1, 2, 3])],
            raised_to: NEWEST,
            ..MetaView::default()
        }
    }

    fn replace_first(view: &MetaView) -> Result<Option<NodeId>, String> {
        plan(view, &view.nodes[&1], |id| id != 1)
    }

    #[test]
    fn standby_with_the_same_name_comes_first_and_then_the_same_site() {
        let mut view = cluster("a b c", "d a a");
        assert_eq!(replace_first(&view), Ok(Some(5)));
        view.nodes.get_mut(&6).unwrap().info.name = "n1-00000000".into();
        assert_eq!(replace_first(&view), Ok(Some(6)));
        assert_eq!(plan(&view, &view.nodes[&1], |id| (2..=4).contains(&id)), Ok(Some(4)));
    }

    #[test]
    fn remaining_nodes_take_over_if_no_standby_fits() {
        assert_eq!(replace_first(&cluster("a b c a", "")), Ok(None));
        assert_eq!(replace_first(&cluster("a a a a", "")), Ok(None));
    }

    #[test]
    fn node_stays_if_the_cluster_would_survive_less() {
        assert!(replace_first(&cluster("a a a", "")).unwrap_err().contains("losing one node can stop"));
        assert!(replace_first(&cluster("a b c b", "")).unwrap_err().contains("losing the site b can stop"));
        assert!(replace_first(&cluster("a b c", "b c")).is_err());
    }

    #[test]
    fn node_stays_if_a_partition_is_likelier() {
        let mut view = cluster("a b c a d", "");
        assert!(plan(&view, &view.nodes[&1], |id| id != 1 && id != 5).unwrap_err().contains("partitioned"));
        view.nodes.get_mut(&5).unwrap().state = NodeState::Decommissioning;
        assert!(replace_first(&view).unwrap_err().contains("still being decommissioned"));
        let mut view = cluster("a b c d", "d");
        view.offices.insert("a".into(), Office::new(3_600));
        assert!(replace_first(&view).unwrap_err().contains("may be isolated"));
    }

    #[test]
    fn confined_shard_needs_a_successor_at_its_sites() {
        let confined = |standby| {
            let mut view = cluster("a a b c d", standby);
            view.shards[0].confined = vec!["a".into(), "b".into()];
            replace_first(&view)
        };
        assert!(confined("c").unwrap_err().contains("no other node to move to"));
        assert_eq!(confined("c a"), Ok(Some(7)));
    }

    #[test]
    fn home_office_keeps_its_voters() {
        let with_home = |standby| {
            let mut view = cluster("a a b c d", standby);
            view.offices.insert("a".into(), Office::new(3_600));
            view.shards[0].home = Some(Home { site: "a".into(), form: Form::Near });
            replace_first(&view)
        };
        assert!(with_home("b").unwrap_err().contains("fewer voters in its home office"));
        assert_eq!(with_home("b a"), Ok(Some(7)));
    }
}
