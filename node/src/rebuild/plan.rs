//! Divides the shards of a rebuild among the first nodes of the new cluster.

use std::collections::{BTreeMap, BTreeSet};

use hansard_domain::meta::{MetaAction, MetaView, NodeInfo, ShardAction};
use hansard_domain::{ClusterId, NodeId, ShardId};

use super::RebuildError;
use crate::config::NodeConfig;

/// The new cluster and the nodes that rebuild it. Nodes that follow the same plan and have the same state of `meta`
/// agree on the placement without communicating.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestorePlan {
    pub cluster: ClusterId,
    /// The nodes, of which the first keeps `meta`. Never empty.
    pub nodes: Vec<NodeInfo>,
    pub given_up: GivenUp,
    /// The shards that a recovery leaves to other nodes. If there are any, the first node takes all the rest.
    pub assigned: BTreeMap<ShardId, NodeId>,
}

/// The shards that a rebuild replaces with empty ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GivenUp {
    pub ordinals: BTreeSet<usize>,
    /// Whether those shards are no longer confined.
    pub unconfine: bool,
}

impl GivenUp {
    fn unconfines(&self, ordinal: usize) -> bool {
        self.unconfine && self.ordinals.contains(&ordinal)
    }

    /// Returns the ids of the shards.
    ///
    /// # Errors
    /// Fails if `view` lacks one of them.
    pub fn shards(&self, view: &MetaView) -> Result<Vec<ShardId>, RebuildError> {
        let id = |ordinal: &usize| {
            view.shards.get(*ordinal).map(|place| place.shard).ok_or(RebuildError::UnknownShard(*ordinal))
        };
        self.ordinals.iter().map(id).collect()
    }
}

impl RestorePlan {
    /// Returns the plan in which the configured node rebuilds all shards.
    pub fn single(config: &NodeConfig, cluster: ClusterId, id: NodeId) -> Self {
        Self { cluster, nodes: vec![node_info(config, id)], given_up: GivenUp::default(), assigned: BTreeMap::new() }
    }

    /// Returns the id of the configured node.
    ///
    /// # Errors
    /// Fails if the plan has no node with the configured name and site.
    pub fn own_id(&self, config: &NodeConfig) -> Result<NodeId, RebuildError> {
        let own = self.nodes.iter().find(|node| node.name == config.name && node.site == config.site);
        own.map(|node| node.id).ok_or_else(|| {
            let nodes: Vec<String> = self.nodes.iter().map(|node| format!("{} at {}", node.name, node.site)).collect();
            RebuildError::Wrong(format!(
                "this node is {} at {}, but the plan is for {}: correct the node's settings, or make a new plan",
                config.name,
                config.site,
                nodes.join(", ")
            ))
        })
    }

    /// Chooses the node for a room shard, among those whose site is allowed. Changing this rule requires a new version
    /// of the plan file.
    pub fn node_for(&self, ordinal: usize, allows_site: impl Fn(&str) -> bool) -> Option<&NodeInfo> {
        let is_unconfined = self.given_up.unconfines(ordinal);
        let allowed: Vec<&NodeInfo> =
            self.nodes.iter().filter(|node| is_unconfined || allows_site(&node.site)).collect();
        allowed.get(ordinal % allowed.len().max(1)).copied()
    }

    /// Returns each room shard with its node.
    ///
    /// # Errors
    /// Fails if a shard is confined to sites that have none of the nodes.
    pub fn placement(&self, view: &MetaView) -> Result<Vec<(ShardId, NodeId)>, RebuildError> {
        let placed = view.shards.iter().enumerate().map(|(ordinal, place)| {
            let node = if self.assigned.is_empty() {
                self.node_for(ordinal, |site| place.allows_site(site))
            } else {
                let node =
                    self.nodes.iter().find(|node| self.assigned.get(&place.shard).is_none_or(|id| *id == node.id));
                node.filter(|node| self.given_up.unconfines(ordinal) || place.allows_site(&node.site))
            };
            let node = node.ok_or_else(|| RebuildError::Confined { ordinal, sites: place.confined.clone() })?;
            Ok((place.shard, node.id))
        });
        placed.collect()
    }

    /// Returns the actions that add the other nodes, record the shards that are given up, and assign the shards. `view`
    /// is the state before the `Restore` action, which places all shards on the first node.
    pub(super) fn actions(&self, view: &MetaView) -> Result<Vec<MetaAction>, RebuildError> {
        let others = self.nodes.iter().skip(1);
        let mut actions: Vec<MetaAction> = others
            .flat_map(|node| [MetaAction::RegisterNode(node.clone()), MetaAction::ActivateNode(node.id)])
            .collect();
        let give_up = |shard| MetaAction::Shards(ShardAction::GiveUp { shard, unconfined: self.given_up.unconfine });
        actions.extend(self.given_up.shards(view)?.into_iter().map(give_up));
        for (place, (shard, node)) in view.shards.iter().zip(self.placement(view)?) {
            if node != self.nodes[0].id {
                actions.push(MetaAction::SetPlacement { shard, voters: vec![node], epoch: place.epoch + 2 });
            }
        }
        Ok(actions)
    }
}

pub(super) fn node_info(config: &NodeConfig, id: NodeId) -> NodeInfo {
    NodeInfo {
        id,
        name: config.name.clone(),
        site: config.site.clone(),
        address: config.advertise.clone().unwrap_or_else(|| config.listen.clone()),
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::meta::ShardPlace;

    use super::*;

    fn plan(sites: &[&str]) -> RestorePlan {
        let node = |(id, site): (u64, &&str)| NodeInfo {
            id,
            name: format!("n{id}"),
            site: (*site).to_owned(),
            address: format!("n{id}:1"),
        };
        RestorePlan {
            assigned: BTreeMap::new(),
            cluster: ClusterId::from_bytes([1; 16]),
            nodes: (1..).zip(sites).map(node).collect(),
            given_up: GivenUp::default(),
        }
    }

    /// Returns a view with four unconfined shards, and two that are confined to Paris.
    fn view() -> MetaView {
        let place = |number: u8| ShardPlace {
            confined: if number > 4 { vec!["paris".to_owned()] } else { Vec::new() },
            ..ShardPlace::new(ShardId::from_bytes([number; 16]), &[9])
        };
        MetaView { shards: (1..=6).map(place).collect(), ..MetaView::default() }
    }

    #[test]
    fn shards_are_spread_over_the_nodes_at_allowed_sites() {
        let nodes = |sites: &[&str]| -> Vec<NodeId> {
            plan(sites).placement(&view()).unwrap().into_iter().map(|(_, node)| node).collect()
        };
        assert_eq!(nodes(&["paris"]), [1; 6]);
        assert_eq!(nodes(&["boston", "paris"]), [1, 2, 1, 2, 2, 2]);
        assert_eq!(nodes(&["paris", "boston", "paris"]), [1, 2, 3, 1, 1, 3]);
    }

    #[test]
    fn confined_shard_without_a_node_at_its_sites_is_refused() {
        let refused = plan(&["boston", "denver"]).placement(&view()).unwrap_err().to_string();
        assert!(refused.contains("shard 4 is confined to paris"), "{refused}");
    }

    #[test]
    fn node_must_have_the_planned_name_and_site() {
        let own_id = |name, site| plan(&["boston", "paris"]).own_id(&NodeConfig::new(name, site, "unused"));
        assert_eq!(own_id("n2", "paris").unwrap(), 2);
        for (name, site) in [("n2", "boston"), ("n3", "paris")] {
            assert!(own_id(name, site).unwrap_err().to_string().contains("n1 at boston, n2 at paris"));
        }
    }

    #[test]
    fn single_node_needs_no_further_actions() {
        assert_eq!(plan(&["paris"]).actions(&view()).unwrap(), []);
    }
}
