//! Nodes, and the placement of shards and rooms.

use super::office::Home;
use super::orders::Orders;
use crate::base::ids::{NodeId, ShardId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{DEFAULT_WEIGHT, MAX_NODE_TEXT_BYTES, MAX_OBSERVERS, MAX_VOTERS};

/// The identity and address with which a node registers.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NodeInfo {
    /// A random id that is never reused.
    pub id: NodeId,
    /// The name, which is unique among nodes that are not decommissioned.
    pub name: String,
    pub site: String,
    /// The `host:port` at which nodes and routers reach the node.
    pub address: String,
}

/// A node's life cycle state. The numbers match `hansard.v1.NodeState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum NodeState {
    /// The node is registered, but holds no shards yet.
    Standby = 1,
    /// The node holds its share of the shards.
    Active = 2,
    /// The node's replicas are being moved to other nodes.
    Decommissioning = 3,
    /// The node is permanently removed.
    Decommissioned = 4,
}

/// The Ed25519 public key of a node's signing key.
pub type NodeKey = [u8; 32];

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Node {
    pub info: NodeInfo,
    pub state: NodeState,
    /// The key with which the node signs checkpoints, once it has registered one.
    pub key: Option<NodeKey>,
}

impl Node {
    /// Whether the node was decommissioned without ever having been active. This is only tracked, and only needed,
    /// since feature level 3.
    pub fn held_nothing(&self) -> bool {
        self.state == NodeState::Decommissioned && self.key.is_none()
    }
}

/// A shard's placement: the nodes that hold its replicas.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShardPlace {
    pub shard: ShardId,
    /// The first voter is the preferred leader.
    pub voters: Vec<NodeId>,
    /// Incremented by every change of this placement.
    pub epoch: u64,
    pub orders: Orders,
    /// The home office. Without one, the voters are spread over the sites.
    pub home: Option<Home>,
    /// The nodes that have a non-voting replica.
    pub observers: Vec<NodeId>,
    /// The shard's share of new rooms and users, relative to other shards. With 0 it gets none.
    pub weight: u32,
    /// The only sites that may have replicas. The first one has the files. Empty if the shard is not confined.
    pub confined: Vec<String>,
}

impl ShardPlace {
    pub fn new(shard: ShardId, voters: &[NodeId]) -> Self {
        Self {
            shard,
            voters: voters.to_vec(),
            epoch: 1,
            orders: Orders::default(),
            home: None,
            observers: Vec::new(),
            weight: DEFAULT_WEIGHT,
            confined: Vec::new(),
        }
    }

    /// Returns the placement with which the shard resumes on one node, after a restore or a forced failover. Only its
    /// weight and confinement are kept.
    #[must_use]
    pub fn restarted_on(&self, node: NodeId) -> Self {
        let (epoch, weight, confined) = (self.epoch + 1, self.weight, self.confined.clone());
        Self { epoch, weight, confined, ..Self::new(self.shard, &[node]) }
    }

    pub fn is_confined(&self) -> bool {
        !self.confined.is_empty()
    }

    /// Whether the shard's data may be stored at this site. Case is ignored, as it is in certificates.
    pub fn allows_site(&self, site: &str) -> bool {
        !self.is_confined() || self.confined.iter().any(|allowed| allowed.eq_ignore_ascii_case(site))
    }

    /// Returns the nodes with a replica: first the voters, then the observers.
    pub fn replicas(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.voters.iter().chain(&self.observers).copied()
    }

    pub fn has_replica(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.observers.contains(&node)
    }

    pub fn is_home(&self, site: &str) -> bool {
        self.home.as_ref().is_some_and(|home| home.site == site)
    }
}

pub(in crate::meta) fn encode_node(node: &NodeInfo, out: &mut Vec<u8>) {
    out.put_u64(node.id);
    for text in [&node.name, &node.site, &node.address] {
        out.put_blob(text.as_bytes());
    }
}

pub(in crate::meta) fn decode_node(r: &mut Reader<'_>) -> Result<NodeInfo, CodecError> {
    let id = r.u64()?;
    let mut text = || r.text(MAX_NODE_TEXT_BYTES).map(str::to_owned);
    Ok(NodeInfo { id, name: text()?, site: text()?, address: text()? })
}

pub(in crate::meta) fn encode_voters(voters: &[NodeId], out: &mut Vec<u8>) {
    out.put_varint(voters.len() as u64);
    voters.iter().for_each(|voter| out.put_u64(*voter));
}

pub(in crate::meta) fn decode_voters(r: &mut Reader<'_>) -> Result<Vec<NodeId>, CodecError> {
    let count = r.count(MAX_VOTERS)?;
    (0..count).map(|_| r.u64()).collect()
}

pub(in crate::meta) fn decode_observers(r: &mut Reader<'_>) -> Result<Vec<NodeId>, CodecError> {
    let count = r.count(MAX_OBSERVERS)?;
    (0..count).map(|_| r.u64()).collect()
}
