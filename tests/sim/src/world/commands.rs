//! Draws operator commands. Only the product decides which of them are acceptable.

use std::{collections::BTreeSet, time::Duration};

use hansard_client::{
    Client, ClientError,
    v1::{Act, HomeForm, Office, ShardChange, shard_change::Change},
};
use hansard_domain::{
    NodeId,
    meta::{MetaView, NodeState},
};
use rand::{RngExt, rngs::StdRng, seq::IteratorRandom};

/// A call of `ClusterService`. Each variant has the name of its method.
#[derive(Clone, Debug)]
pub(super) enum Command {
    JoinNode(NodeId),
    DecommissionNode(NodeId),
    TransferLeader(String, NodeId),
    MoveReplica(String, NodeId, NodeId),
    RebalanceShard(String),
    AddShards(String, Vec<String>),
    CancelShards,
    SetShardWeight(String, u32),
    SetShard(usize, Change),
    SetOffice(Office, bool),
    RemoveOffice(String),
    RescueOffice(String),
    DeclareShardLost(usize),
}

impl Command {
    /// Draws a command about the cluster's present nodes, sites and shards. Returns `None` if it has no subject.
    pub(super) fn draw(view: &MetaView, rng: &mut StdRng) -> Option<Self> {
        let sites: BTreeSet<String> = view.nodes.values().map(|node| node.info.site.clone()).collect();
        let (site, node) = (sites.iter().choose(rng)?.clone(), view.live_nodes().choose(rng)?.info.id);
        let (ordinal, place) = view.shards.iter().enumerate().choose(rng)?;
        let (shard, place) = match rng.random_ratio(1, 6) {
            true => ("meta".to_owned(), view.meta.as_ref()?),
            false => (ordinal.to_string(), place),
        };
        let (voter, office) = (*place.voters.iter().choose(rng)?, view.offices.keys().choose(rng).cloned());
        let confined = (0..view.shards.len()).filter(|at| view.shards[*at].is_confined()).choose(rng);
        Some(match rng.random_range(0..30) {
            0..4 => {
                Self::JoinNode(view.live_nodes().filter(|node| node.state != NodeState::Active).choose(rng)?.info.id)
            }
            4..6 => Self::DecommissionNode(node),
            6 => Self::TransferLeader(shard, voter),
            7..11 => Self::MoveReplica(
                shard,
                voter,
                view.live_nodes().map(|node| node.info.id).filter(|id| !place.voters.contains(id)).choose(rng)?,
            ),
            11 => Self::RebalanceShard(shard),
            12..17 => {
                let count = rng.random_range(0..=3);
                let confined = sites.into_iter().sample(rng, count);
                Self::AddShards(office.filter(|_| rng.random_ratio(1, 3)).unwrap_or_default(), confined)
            }
            17 => Self::CancelShards,
            18 => Self::SetShardWeight(shard, rng.random_range(0..3) * 100),
            19 => Self::SetShard(ordinal, Change::Home(office?)),
            20 => Self::SetShard(ordinal, Change::Spread(true)),
            21 => Self::SetShard(confined?, Change::AddSite(site)),
            22 => Self::SetShard(confined?, Change::RemoveSite(site)),
            23 => Self::SetShard(confined?, Change::Unconfine(true)),
            24 => Self::RemoveOffice(office?),
            _ => {
                let mode = rng.random_range(0..5);
                let office = Office {
                    site,
                    shards: rng.random_range(0..=1),
                    form: if rng.random_ratio(1, 4) { HomeForm::Inside } else { HomeForm::Near }.into(),
                    alone: Duration::from_secs(if rng.random() { 20 } else { 3_600 }).try_into().ok(),
                    sign_in: None,
                    ack_at_home: mode == 0,
                    no_copies: rng.random_ratio(1, 3),
                };
                Self::SetOffice(office, mode > 2)
            }
        })
    }

    pub(super) fn method(&self) -> String {
        format!("{self:?}").chars().take_while(char::is_ascii_alphabetic).collect()
    }

    /// Makes the call, and returns its approval request if it has one.
    pub(super) async fn run(self, client: &Client) -> Result<Option<Act>, ClientError> {
        match self {
            Self::JoinNode(node) => client.join_node(node).await.map(|_| None),
            Self::DecommissionNode(node) => client.decommission_node(node).await.map(|_| None),
            Self::TransferLeader(shard, to) => client.transfer_leader(&shard, to).await.map(|_| None),
            Self::MoveReplica(shard, from, to) => client.move_replica(&shard, from, to).await.map(|_| None),
            Self::RebalanceShard(shard) => client.rebalance_shard(&shard).await.map(|_| None),
            Self::AddShards(office, confined) => client.add_shards(1, &office, &confined).await.map(|_| None),
            Self::CancelShards => client.cancel_shards().await.map(|_| None),
            Self::SetShardWeight(shard, weight) => client.set_shard_weight(&shard, weight).await.map(|_| None),
            Self::SetShard(ordinal, change) => {
                client.set_shard(ShardChange { shard: ordinal.to_string(), change: Some(change) }).await.map(Some)
            }
            Self::SetOffice(office, strict) => Ok(client.set_office_with(office, Some(strict)).await?.act),
            Self::RemoveOffice(site) => client.remove_office(&site).await.map(Some),
            Self::DeclareShardLost(ordinal) => client.declare_shard_lost(&ordinal.to_string(), true).await.map(Some),
            Self::RescueOffice(site) => client.ask_to_rescue(&site, true).await.map(Some),
        }
    }
}

#[cfg(test)]
mod tests {
    use hansard_domain::{
        ShardId,
        meta::{self, Node, NodeInfo, ShardPlace},
    };
    use rand::SeedableRng;

    use super::*;

    /// The methods that are not drawn at random, each with the reason.
    const NOT_DRAWN: &[(&str, &str)] = &[
        ("RescueOffice", "it follows each destruction of a site: see `repairs`"),
        ("DeclareShardLost", "it follows each loss that a failover cannot repair: see `repairs`"),
        ("UpgradeCluster", "worlds start at the newest feature level; the main simulation upgrades"),
        ("RevokeToken", "it changes no layout; the office and growth simulations revoke"),
        ("GetClusterStatus", "it only reads"),
        ("PreviewLayout", "it only reads"),
        ("ListUnreachedOffices", "it only reads"),
        ("MeasureCluster", "it only reads"),
        ("MeasureFiles", "it only reads"),
        ("GetCheckpoints", "it only reads"),
        ("GetBacklog", "it only reads"),
    ];

    #[test]
    fn every_cluster_command_is_drawn_or_listed_with_a_reason() {
        let place = ShardPlace { confined: vec![String::new()], ..ShardPlace::new(ShardId::META, &[1]) };
        let view = MetaView {
            nodes: [(1, Node { info: NodeInfo::default(), state: NodeState::Standby, key: None })].into(),
            offices: [(String::new(), meta::Office::new(8))].into(),
            shards: vec![place],
            ..MetaView::default()
        };
        let mut rng = StdRng::seed_from_u64(0);
        let drawn = (0..1_000).filter_map(|_| Command::draw(&view, &mut rng)).map(|command| command.method());
        let covered: BTreeSet<String> = drawn.chain(NOT_DRAWN.iter().map(|(name, _)| name.to_string())).collect();
        let paths = hansard_proto::methods::METHODS.iter().map(|method| method.path);
        let methods = paths.filter_map(|path| path.strip_prefix("hansard.v1.ClusterService/")).map(str::to_owned);
        assert_eq!(covered, methods.collect());
    }
}
