//! The state of the cluster that every node keeps in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::model::audit::Notice;
use super::model::failover::{FailoverCount, OfficeFailover, ShardFailover};
use super::model::journal_map::JournalMap;
use super::model::office::{Home, Office};
use super::model::placement::{Node, NodeState, ShardPlace};
use super::model::policy::Policy;
use super::model::revoked_tokens::RevokedTokens;
use crate::base::bug::{self, Bug};
use crate::base::ids::{ClusterId, NodeId, PersonId, RoomId, ShardId};
use crate::level::FIRST;
use crate::limits::SLOTS;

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
    /// The open room shards, by ordinal. The list only grows, at its end.
    pub shards: Vec<ShardPlace>,
    /// The shards that were added but are not open yet. They have no ordinal, no slot and no rooms.
    pub forming: BTreeMap<ShardId, ShardPlace>,
    /// The shards whose addition was cancelled after they had got voters.
    pub cancelled: BTreeSet<ShardId>,
    /// The placement of the `meta` group.
    pub meta: Option<ShardPlace>,
    /// The shard ordinal for each slot: 4,096 for the initial shards, then one for each added shard. Empty before the
    /// bootstrap.
    pub slots: Vec<u16>,
    /// The revoked tokens that have not been purged.
    pub tokens: RevokedTokens,
    /// The users whose epoch is not 0.
    pub people: JournalMap<PersonId, PersonEpoch>,
    /// The feature level to which the cluster was raised, or 0 if it never was: see [`MetaView::level`].
    pub raised_to: u64,
    /// When the feature level was last raised, in microseconds UTC, or 0 if it never was.
    pub raised_us: i64,
    /// The version of the active policy, or 0 if there is none.
    pub policy_version: u64,
    pub policy: Arc<Policy>,
    /// The current recording notice, if one was published.
    pub notice: Option<NoticeHead>,
    /// The senders that the spam throttle has blocked, and when each block expires, in microseconds UTC.
    pub throttled: Arc<BTreeMap<PersonId, i64>>,
    /// The office settings, by site name.
    pub offices: BTreeMap<String, Office>,
    /// The homes that shards had before a restore, and get back once their offices have enough nodes.
    pub pending_homes: BTreeMap<ShardId, Home>,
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
    pub fn level(&self) -> u64 {
        self.raised_to.max(FIRST)
    }

    /// Returns the nodes that are not decommissioned.
    pub fn live_nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.values().filter(|node| node.state != NodeState::Decommissioned)
    }

    /// Returns the placement of the shard that holds a room.
    pub fn shard_of(&self, room: RoomId) -> Option<&ShardPlace> {
        let ordinal = *self.slots.get(usize::from(room.slot()))?;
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

    /// Returns a shard's home office, even if that is still pending after a restore.
    pub fn intended_home<'a>(&'a self, place: &'a ShardPlace) -> Option<&'a Home> {
        place.home.as_ref().or_else(|| self.pending_homes.get(&place.shard))
    }

    /// Returns a shard's current share of new rooms and users. While its home is pending it gets none, because they
    /// would move to that office with it. A confined shard keeps its share, since its sites may have no other.
    pub fn effective_weight(&self, place: &ShardPlace) -> u32 {
        if self.pending_homes.contains_key(&place.shard) && !place.is_confined() { 0 } else { place.weight }
    }

    pub fn site_of(&self, node: NodeId) -> Option<&str> {
        self.nodes.get(&node).map(|node| node.info.site.as_str())
    }

    /// Returns the placement of a room shard or of `meta`.
    pub fn place(&self, shard: ShardId) -> Option<&ShardPlace> {
        self.places().find(|place| place.shard == shard)
    }

    /// Like [`Self::place`], but also finds a forming shard.
    pub fn place_or_forming(&self, shard: ShardId) -> Option<&ShardPlace> {
        self.forming.get(&shard).or_else(|| self.place(shard))
    }

    /// Whether a forming shard was cancelled or placed again under a new id, so that the replicas of this id can be
    /// deleted. A stale view may miss that, but never reports it wrongly.
    pub fn is_abandoned(&self, shard: ShardId) -> bool {
        self.shards.iter().chain(self.forming.values()).any(|place| place.shard.supersedes(shard))
            || self.cancelled.iter().any(|last| *last == shard || last.supersedes(shard))
    }

    /// Whether any shard, open or forming, was added after the bootstrap.
    pub fn has_added_shards(&self) -> bool {
        !self.forming.is_empty() || self.slots.len() > SLOTS
    }

    /// Whether a shard's confinement allows a replica on this node.
    pub fn allows_node(&self, place: &ShardPlace, node: NodeId) -> bool {
        !place.is_confined() || self.site_of(node).is_some_and(|site| place.allows_site(site))
    }

    /// Whether a new room of `site` may have this slot. Once a shard is confined to the site, even a forming one, only
    /// the slots of such shards are allowed. `None` stands for any of the initial slots.
    pub fn allows_new_room(&self, site: &str, slot: Option<u16>) -> bool {
        let confines = |place: &ShardPlace| place.is_confined() && place.allows_site(site);
        let chosen = slot.and_then(|slot| self.shards.get(usize::from(*self.slots.get(usize::from(slot))?)));
        chosen.is_some_and(confines) || !self.shards.iter().chain(self.forming.values()).any(confines)
    }

    /// Returns the placements of `meta` and of all open shards, in this order.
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

impl MetaView {
    /// Whether a forced failover has permanently excluded this node.
    pub fn is_fenced(&self, node: NodeId) -> bool {
        self.failovers.values().any(|failover| failover.nodes.contains(&node))
    }

    /// Whether a site's routers are refused: the site was failed over, and no new node has joined there since.
    pub fn is_site_fenced(&self, site: &str) -> bool {
        self.failovers.contains_key(site)
            && !self.nodes.values().any(|node| node.state == NodeState::Active && node.info.site == site)
    }

    /// Whether a shard is part of a failover and has no successor yet.
    pub fn awaits_failover(&self, shard: ShardId) -> bool {
        self.failovers.values().any(|failover| failover.shards.contains(&shard))
    }

    /// Whether all replicas of a shard must stay stopped, because its successor is being chosen.
    pub fn awaits_successor(&self, shard: ShardId) -> bool {
        self.failovers.values().any(|failover| failover.begun && failover.shards.contains(&shard))
    }

    /// Whether a shard has a successor but accepts no commands yet, because losing one more node would lose the shard.
    /// The placement lists a voter only after the shard has committed that membership.
    pub fn awaits_voters(&self, shard: ShardId) -> bool {
        self.failover_counts.get(&shard).is_some_and(|count| count.lacks_voters)
    }

    /// Returns the failover count from which the ids of a shard's new rooms are derived: see
    /// [`crate::RoomId::after_failovers`]. It is 0 again after a restore, which changes the ids of all new rooms
    /// anyway.
    pub fn failovers_in_ids(&self, shard: ShardId) -> u64 {
        let counts = self.shard_failovers.contains_key(&shard) && !bug::is(Bug::FailoverKeepsIds);
        self.failover_counts.get(&shard).filter(|_| counts).map_or(0, |count| count.failovers)
    }

    pub fn fenced_voters(&self, place: &ShardPlace) -> Vec<NodeId> {
        place.voters.iter().copied().filter(|id| self.is_fenced(*id)).collect()
    }
}
