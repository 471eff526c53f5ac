//! The state of the cluster that every node keeps in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::accounts::audit::Notice;
use super::book::Book;
use super::office::{Home, Office};
use super::orders::Orders;
use super::rescue::{Rescue, RescueCount, RescuedShard};
use crate::base::ids::{ClusterId, NodeId, PersonId, RoomId, ShardId};
use crate::level::FIRST;

/// What a node says of itself.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NodeInfo {
    /// Random, never used again.
    pub id: NodeId,
    /// Its name, unique among the nodes that are not gone.
    pub name: String,
    /// Its site.
    pub site: String,
    /// Where nodes and routers reach it, host:port.
    pub address: String,
}

/// What a node is doing; the numbers are those of `hansard.v1.NodeState`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum NodeState {
    /// Known, holds no shards yet.
    Standby = 1,
    /// Holds its share.
    Active = 2,
    /// Its replicas are moving away.
    Decommissioning = 3,
    /// Gone for good.
    Decommissioned = 4,
}

/// The public half of what a node signs with: Ed25519.
pub type NodeKey = [u8; 32];

/// A node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Node {
    /// Who and where.
    pub info: NodeInfo,
    /// What it is doing.
    pub state: NodeState,
    /// What it signs how records stand with, once it has said so.
    pub key: Option<NodeKey>,
}

impl Node {
    /// Whether it is gone, and never was more than a standby. Up to level 2 this is not known, nor does anybody ask.
    pub fn held_nothing(&self) -> bool {
        self.state == NodeState::Decommissioned && self.key.is_none()
    }
}

/// Where a shard is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShardPlace {
    /// The shard.
    pub shard: ShardId,
    /// Its voters; the first one is preferred as leader.
    pub voters: Vec<NodeId>,
    /// Grows with every change of this placement.
    pub epoch: u64,
    /// What operators have ordered of it.
    pub orders: Orders,
    /// Its office; without one its voters are spread over the sites.
    pub home: Option<Home>,
    /// Nodes that have a replica without a vote.
    pub observers: Vec<NodeId>,
}

impl ShardPlace {
    /// A shard's first place.
    pub fn new(shard: ShardId, voters: &[NodeId]) -> Self {
        Self { shard, voters: voters.to_vec(), epoch: 1, orders: Orders::default(), home: None, observers: Vec::new() }
    }

    /// The nodes that have it: its voters, then its observers.
    pub fn replicas(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.voters.iter().chain(&self.observers).copied()
    }

    /// Whether a node has it, with a vote or without.
    pub fn has_replica(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.observers.contains(&node)
    }

    /// Whether it is at home at this site.
    pub fn is_home(&self, site: &str) -> bool {
        self.home.as_ref().is_some_and(|home| home.site == site)
    }
}

/// Where a room is that is not in the shard of its slot.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MovedRoom {
    /// The shard's ordinal.
    pub shard: u16,
    /// The epoch of the move.
    pub epoch: u64,
}

/// Which tokens of a person are good.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PersonEpoch {
    /// How often the person's tokens were revoked; sessions of an older epoch are cut.
    pub epoch: u64,
    /// Tokens issued before this are revoked, seconds since 1970.
    pub not_before_s: i64,
}

/// The notice that talks are recorded, but for its text: whoever is let in has accepted it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NoticeHead {
    /// From 1 on.
    pub version: u64,
    /// Where people accept it.
    pub address: String,
    /// Who published it, and has accepted it thereby.
    pub published_by: PersonId,
    /// When it was published, microseconds UTC.
    pub published_us: i64,
    /// Until then tokens of before are good without it, microseconds UTC.
    pub programs_until_us: i64,
}

impl NoticeHead {
    pub(super) fn of(version: u64, notice: &Notice) -> Self {
        let Notice { address, published_by, published_us, programs_until_us, .. } = notice.clone();
        Self { version, address, published_by, published_us, programs_until_us }
    }
}

/// The cluster, without its people.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MetaView {
    /// The cluster; none before its founding.
    pub cluster: Option<ClusterId>,
    /// What its id was before each time that it was restored, oldest first: rooms of those days have ids that were made
    /// with it.
    pub before: Vec<ClusterId>,
    /// It was founded for load tests. Nothing changes that, a restore included.
    pub for_load_tests: bool,
    /// All nodes, those that are gone included.
    pub nodes: BTreeMap<NodeId, Node>,
    /// The room shards, by ordinal.
    pub shards: Vec<ShardPlace>,
    /// The meta group itself.
    pub meta: Option<ShardPlace>,
    /// The shard of each slot, by ordinal: 4,096, or none before the founding.
    pub slots: Vec<u16>,
    /// Rooms that are not in the shard of their slot.
    pub moved: BTreeMap<RoomId, MovedRoom>,
    /// Revoked tokens by id (`jti`), and when they expire, seconds since 1970.
    pub tokens: BTreeMap<String, i64>,
    /// People whose epoch is not 0.
    pub people: BTreeMap<PersonId, PersonEpoch>,
    /// The feature level that the cluster has risen to; 0 if it never rose, see [`MetaView::level`].
    pub raised_to: u64,
    /// When it came into force, microseconds UTC; 0 if it never rose.
    pub raised_us: i64,
    /// The version of the rule book in force; 0 if there never was one.
    pub book_version: u64,
    /// The rule book in force.
    pub book: Arc<Book>,
    /// The notice that is in force, if one was published.
    pub notice: Option<NoticeHead>,
    /// Whose messages the brake has stopped, and until when, microseconds UTC.
    pub stopped: Arc<BTreeMap<PersonId, i64>>,
    /// What the company has set for its sites, by their names.
    pub offices: BTreeMap<String, Office>,
    /// The newest rescue of each site that had one.
    pub rescues: BTreeMap<String, Rescue>,
    /// The newest rescue of each shard that had one.
    pub rescued: BTreeMap<ShardId, RescuedShard>,
    /// How often each shard was rescued that ever was, also before restores.
    pub rescue_counts: BTreeMap<ShardId, RescueCount>,
    /// Grows with every change of this view.
    pub revision: u64,
}

impl MetaView {
    /// The feature level in force.
    pub fn level(&self) -> u64 {
        self.raised_to.max(FIRST)
    }

    /// The nodes that are not gone.
    pub fn living(&self) -> impl Iterator<Item = &Node> {
        self.nodes.values().filter(|node| node.state != NodeState::Decommissioned)
    }

    /// The shard of a room.
    pub fn shard_of(&self, room: RoomId) -> Option<&ShardPlace> {
        let ordinal = match self.moved.get(&room) {
            Some(moved) => moved.shard,
            None => *self.slots.get(usize::from(room.slot()))?,
        };
        self.shards.get(usize::from(ordinal))
    }

    /// The home shard of a person: for claims and refusals.
    pub fn home_of(&self, person: PersonId) -> Option<&ShardPlace> {
        let ordinal = *self.slots.get(usize::from(person.slot()))?;
        self.shards.get(usize::from(ordinal))
    }

    /// The room shards that are at home at a site, by ordinal. The first one speaks for the office while it is cut off.
    pub fn shards_at<'a>(&'a self, site: &'a str) -> impl Iterator<Item = &'a ShardPlace> {
        self.shards.iter().filter(move |place| place.is_home(site))
    }

    /// The site of a node.
    pub fn site_of(&self, node: NodeId) -> Option<&str> {
        self.nodes.get(&node).map(|node| node.info.site.as_str())
    }

    /// Where a shard is, the meta group included.
    pub fn place(&self, shard: ShardId) -> Option<&ShardPlace> {
        self.places().find(|place| place.shard == shard)
    }

    /// All shards, the meta group first.
    pub fn places(&self) -> impl Iterator<Item = &ShardPlace> {
        self.meta.iter().chain(&self.shards)
    }

    /// A person's epoch; 0 for those who never were revoked.
    pub fn epoch_of(&self, person: PersonId) -> PersonEpoch {
        self.people.get(&person).copied().unwrap_or_default()
    }

    /// Whether the brake has stopped something of a person's, so that they speak in few talks.
    pub fn is_stopped(&self, person: PersonId, now_us: i64) -> bool {
        !self.stopped.is_empty() && self.stopped.get(&person).is_some_and(|ends_us| now_us < *ends_us)
    }

    /// Whether a token is revoked, by its id.
    pub fn is_revoked(&self, token: &str) -> bool {
        self.tokens.contains_key(token)
    }

    /// How many replicas vote on this node.
    pub fn voters_on(&self, node: NodeId) -> usize {
        self.places().filter(|place| place.voters.contains(&node)).count()
    }
}
