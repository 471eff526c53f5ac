//! The state of the cluster that every node keeps in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::accounts::audit::Notice;
use super::book::Policy;
use super::office::{Home, Office};
use super::orders::Orders;
use super::rescue::{FailoverCount, OfficeFailover, ShardFailover};
use crate::base::ids::{ClusterId, NodeId, PersonId, RoomId, ShardId};
use crate::level::FIRST;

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
    /// Operators' placement orders for the shard.
    pub orders: Orders,
    /// The home office. Without one, the voters are spread over the sites.
    pub home: Option<Home>,
    /// The nodes that have a non-voting replica.
    pub observers: Vec<NodeId>,
}

impl ShardPlace {
    /// Returns a shard's initial placement.
    pub fn new(shard: ShardId, voters: &[NodeId]) -> Self {
        Self { shard, voters: voters.to_vec(), epoch: 1, orders: Orders::default(), home: None, observers: Vec::new() }
    }

    /// Returns the nodes with a replica: first the voters, then the observers.
    pub fn replicas(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.voters.iter().chain(&self.observers).copied()
    }

    /// Whether the node is a voter or an observer of the shard.
    pub fn has_replica(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.observers.contains(&node)
    }

    /// Whether this site is the shard's home office.
    pub fn is_home(&self, site: &str) -> bool {
        self.home.as_ref().is_some_and(|home| home.site == site)
    }
}

/// The location of a room that was moved out of its slot's shard.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MovedRoom {
    /// The shard's ordinal.
    pub shard: u16,
    /// The epoch of the move.
    pub epoch: u64,
}

/// Determines which of a user's tokens and sessions are valid.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PersonEpoch {
    /// Incremented when the user's tokens are revoked or their roles change. Sessions of an older epoch are closed.
    pub epoch: u64,
    /// Tokens issued before this time are revoked, in Unix seconds.
    pub not_before_s: i64,
}

/// The notice that conversations are recorded, without its text. Users must accept it to be admitted.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NoticeHead {
    /// Counted from 1.
    pub version: u64,
    /// The URL at which users accept the notice.
    pub address: String,
    /// The publisher, who has thereby accepted the notice.
    pub published_by: PersonId,
    /// When the notice was published, in microseconds UTC.
    pub published_us: i64,
    /// Until this time, in microseconds UTC, older tokens work without accepting the notice.
    pub programs_until_us: i64,
}

impl NoticeHead {
    pub(super) fn of(version: u64, notice: &Notice) -> Self {
        let Notice { address, published_by, published_us, programs_until_us, .. } = notice.clone();
        Self { version, address, published_by, published_us, programs_until_us }
    }
}

/// The in-memory state of `meta`: everything except users and their accounts.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MetaView {
    /// The cluster id, or `None` before the bootstrap.
    pub cluster: Option<ClusterId>,
    /// The cluster's ids before each restore, oldest first. The ids of rooms from those periods were derived from them.
    pub previous_ids: Vec<ClusterId>,
    /// Whether the cluster was bootstrapped for load tests. This never changes, not even on a restore.
    pub for_load_tests: bool,
    /// All nodes, including decommissioned ones.
    pub nodes: BTreeMap<NodeId, Node>,
    /// The room shards, by ordinal.
    pub shards: Vec<ShardPlace>,
    /// The placement of the `meta` group.
    pub meta: Option<ShardPlace>,
    /// The shard ordinal for each of the 4,096 slots. Empty before the bootstrap.
    pub slots: Vec<u16>,
    /// Rooms that are not in the shard of their slot.
    pub moved: BTreeMap<RoomId, MovedRoom>,
    /// The expiry time of each revoked token, in Unix seconds, by token id (`jti`).
    pub tokens: BTreeMap<String, i64>,
    /// The users whose epoch is not 0.
    pub people: BTreeMap<PersonId, PersonEpoch>,
    /// The feature level to which the cluster was raised, or 0 if it never was: see [`MetaView::level`].
    pub raised_to: u64,
    /// When the feature level was last raised, in microseconds UTC, or 0 if it never was.
    pub raised_us: i64,
    /// The version of the active policy, or 0 if there is none.
    pub policy_version: u64,
    /// The active policy.
    pub policy: Arc<Policy>,
    /// The current recording notice, if one was published.
    pub notice: Option<NoticeHead>,
    /// The senders that the spam throttle has blocked, and when each block expires, in microseconds UTC.
    pub throttled: Arc<BTreeMap<PersonId, i64>>,
    /// The office settings, by site name.
    pub offices: BTreeMap<String, Office>,
    /// The latest forced failover of each site that had one.
    pub failovers: BTreeMap<String, OfficeFailover>,
    /// The latest forced failover of each shard that had one.
    pub shard_failovers: BTreeMap<ShardId, ShardFailover>,
    /// The failover count of each shard that was ever failed over, including before restores.
    pub failover_counts: BTreeMap<ShardId, FailoverCount>,
    /// Incremented by every change of this view.
    pub revision: u64,
}

impl MetaView {
    /// Returns the cluster's current feature level.
    pub fn level(&self) -> u64 {
        self.raised_to.max(FIRST)
    }

    /// Returns the nodes that are not decommissioned.
    pub fn live_nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.values().filter(|node| node.state != NodeState::Decommissioned)
    }

    /// Returns the placement of the shard that holds a room.
    pub fn shard_of(&self, room: RoomId) -> Option<&ShardPlace> {
        let ordinal = match self.moved.get(&room) {
            Some(moved) => moved.shard,
            None => *self.slots.get(usize::from(room.slot()))?,
        };
        self.shards.get(usize::from(ordinal))
    }

    /// Returns a user's home shard, which stores their request id claims and the refusals that belong to no room.
    pub fn home_of(&self, person: PersonId) -> Option<&ShardPlace> {
        let ordinal = *self.slots.get(usize::from(person.slot()))?;
        self.shards.get(usize::from(ordinal))
    }

    /// Returns a site's home shards, by ordinal. The first one represents the office while it is isolated.
    pub fn shards_at<'a>(&'a self, site: &'a str) -> impl Iterator<Item = &'a ShardPlace> {
        self.shards.iter().filter(move |place| place.is_home(site))
    }

    pub fn site_of(&self, node: NodeId) -> Option<&str> {
        self.nodes.get(&node).map(|node| node.info.site.as_str())
    }

    /// Returns the placement of a room shard or of `meta`.
    pub fn place(&self, shard: ShardId) -> Option<&ShardPlace> {
        self.places().find(|place| place.shard == shard)
    }

    /// Returns all placements, starting with that of `meta`.
    pub fn places(&self) -> impl Iterator<Item = &ShardPlace> {
        self.meta.iter().chain(&self.shards)
    }

    /// Returns a user's epoch, which is 0 if it was never raised.
    pub fn epoch_of(&self, person: PersonId) -> PersonEpoch {
        self.people.get(&person).copied().unwrap_or_default()
    }

    /// Whether the spam throttle has blocked this user, who can then write in only a few conversations.
    pub fn is_throttled(&self, person: PersonId, now_us: i64) -> bool {
        !self.throttled.is_empty() && self.throttled.get(&person).is_some_and(|ends_us| now_us < *ends_us)
    }

    pub fn is_revoked(&self, token: &str) -> bool {
        self.tokens.contains_key(token)
    }

    /// Returns the number of shards, including `meta`, in which this node is a voter.
    pub fn voters_on(&self, node: NodeId) -> usize {
        self.places().filter(|place| place.voters.contains(&node)).count()
    }
}
