//! The registry of other nodes: their addresses, the time of their last contact, and their reports about themselves.
//!
//! Only a node's own report of its address is authoritative. Addresses from Raft memberships, from `meta` or from other
//! nodes may be out of date, and are tried only while the node is unreachable. Any node that responds at an address
//! identifies itself.

use std::{collections::BTreeMap, time::Duration};

use hansard_domain::ShardId;
use hansard_proto::v1::FailedLink;
use tokio::time::Instant;

use super::reports::{DiskReport, LeadershipReport, LevelSupport, ReplicaReport};
use crate::{raft::NodeInfo, sync::Mutex};

/// The maximum number of nodes to track. It exceeds any real cluster, and bounds the memory that unknown callers can
/// consume.
const MAX_NODES: usize = 1_024;

/// The maximum number of second-hand addresses to keep for a node: enough for the stale addresses that peers hold after
/// a move, plus a few.
const MAX_OTHER_ADDRESSES: usize = 4;

pub(crate) struct NodeRegistry {
    nodes: Mutex<BTreeMap<u64, NodeEntry>>,
    /// A node that has been silent for this long counts as unreachable, and may have moved to another address.
    silence: Duration,
}

struct NodeEntry {
    info: NodeInfo,
    /// Whether the node itself has reported `info` since this process started.
    is_self_reported: bool,
    /// The time of the last contact with the node at this address.
    last_contact: Option<Instant>,
    /// The addresses that other nodes report for the node, newest last.
    other_addresses: Vec<String>,
    leadership: LeadershipReport,
    replicas: Option<(Instant, BTreeMap<ShardId, ReplicaReport>)>,
    disk_free: Option<u64>,
    failed_links: Vec<FailedLink>,
    archive_problem: String,
    level_support: Option<LevelSupport>,
    round_trip: Option<Duration>,
}

impl NodeRegistry {
    pub(crate) fn new(silence: Duration) -> Self {
        Self { nodes: Mutex::default(), silence }
    }

    /// Records a node's own report of its identity and address. Returns `false` if a process with the same id was
    /// recently in contact from another address, and is not `lost`. One of the two processes is a duplicate, and the
    /// first is trusted until it falls silent.
    pub(crate) fn record_identity(&self, node: NodeInfo, lost: impl FnOnce() -> bool) -> bool {
        let mut nodes = self.nodes.lock();
        let Some(peer) = entry(&mut nodes, &node) else { return false };
        let moved = peer.info.address != node.address;
        if moved
            && peer.is_self_reported
            && peer.last_contact.is_some_and(|last_contact| last_contact.elapsed() <= self.silence)
            && !lost()
        {
            peer.record_second_hand(node.address);
            return false;
        }
        if moved && peer.is_self_reported {
            tracing::info!(
                node = node.id,
                name = node.name,
                from = peer.info.address,
                to = node.address,
                "node address changed"
            );
        }
        (peer.info, peer.is_self_reported, peer.last_contact) = (node, true, Some(Instant::now()));
        true
    }

    /// Records a node's address as reported by a third party.
    pub(crate) fn record_second_hand(&self, node: NodeInfo) {
        let mut nodes = self.nodes.lock();
        let Some(peer) = entry(&mut nodes, &node) else { return };
        peer.record_second_hand(node.address.clone());
        if !peer.is_self_reported {
            peer.info = node;
        }
    }

    pub(crate) fn record_leadership(&self, id: u64, leadership: LeadershipReport) {
        if let Some(peer) = self.nodes.lock().get_mut(&id) {
            peer.leadership = leadership;
        }
    }

    pub(crate) fn record_levels(&self, id: u64, level_support: LevelSupport) {
        if let Some(peer) = self.nodes.lock().get_mut(&id) {
            peer.level_support = Some(level_support);
        }
    }

    pub(crate) fn level_support(&self, id: u64) -> Option<LevelSupport> {
        self.nodes.lock().get(&id).and_then(|peer| peer.level_support.clone())
    }

    pub(crate) fn record_round_trip(&self, id: u64, time: Duration) {
        if let Some(peer) = self.nodes.lock().get_mut(&id) {
            peer.round_trip = Some(time);
        }
    }

    /// Returns the round-trip time of the last `Greet` call to a node.
    pub(crate) fn round_trip(&self, id: u64) -> Option<Duration> {
        self.nodes.lock().get(&id).and_then(|peer| peer.round_trip)
    }

    /// Records the state of a node's replicas, and its free disk space in bytes.
    pub(crate) fn record_replicas(&self, id: u64, held: BTreeMap<ShardId, ReplicaReport>, disk_free: Option<u64>) {
        if let Some(peer) = self.nodes.lock().get_mut(&id) {
            (peer.replicas, peer.disk_free) = (Some((Instant::now(), held)), disk_free);
        }
    }

    pub(crate) fn record_failed_links(&self, id: u64, links: Vec<FailedLink>) {
        if let Some(peer) = self.nodes.lock().get_mut(&id) {
            peer.failed_links = links;
        }
    }

    pub(crate) fn record_archive_problem(&self, id: u64, problem: String) {
        if let Some(peer) = self.nodes.lock().get_mut(&id) {
            peer.archive_problem = problem;
        }
    }

    /// Returns why a node cannot read archived history, unless its report is older than `max_age`.
    pub(crate) fn archive_problem(&self, id: u64, max_age: Duration) -> Option<String> {
        let nodes = self.nodes.lock();
        let peer = nodes.get(&id)?;
        (peer.replicas.as_ref()?.0.elapsed() <= max_age).then(|| peer.archive_problem.clone())
    }

    /// Returns the failed links that reachable nodes have reported.
    pub(crate) fn failed_links(&self) -> Vec<FailedLink> {
        let is_reachable =
            |peer: &&NodeEntry| peer.last_contact.is_some_and(|last_contact| last_contact.elapsed() <= self.silence);
        self.nodes.lock().values().filter(is_reachable).flat_map(|peer| peer.failed_links.clone()).collect()
    }

    /// Returns a node's free disk space in bytes, unless its report is older than `max_age`.
    pub(crate) fn disk_free(&self, id: u64, max_age: Duration) -> Option<u64> {
        let nodes = self.nodes.lock();
        let peer = nodes.get(&id)?;
        peer.disk_free.filter(|_| peer.replicas.as_ref().is_some_and(|(at, _)| at.elapsed() <= max_age))
    }

    /// Returns the other nodes' reports on their replicas of a shard, except for reports older than `max_age`.
    pub(crate) fn replica_reports(&self, shard: ShardId, max_age: Duration) -> BTreeMap<u64, ReplicaReport> {
        let nodes = self.nodes.lock();
        let held = |(id, peer): (&u64, &NodeEntry)| {
            let (at, held) = peer.replicas.as_ref()?;
            (at.elapsed() <= max_age).then(|| held.get(&shard).cloned()).flatten().map(|held| (*id, held))
        };
        nodes.iter().filter_map(held).collect()
    }

    /// Whether a node last reported that it must not lead any shard.
    pub(crate) fn must_not_lead(&self, id: u64) -> bool {
        self.nodes.lock().get(&id).is_some_and(|peer| peer.leadership.full)
    }

    /// Returns a node's last report on its disk.
    pub(crate) fn disk(&self, id: u64) -> DiskReport {
        self.nodes.lock().get(&id).map(|peer| peer.leadership.disk).unwrap_or_default()
    }

    /// Returns the shards that a node last reported to lead, with their terms.
    pub(crate) fn leads(&self, id: u64) -> Vec<(ShardId, u64)> {
        self.nodes.lock().get(&id).map(|peer| peer.leadership.leads.clone()).unwrap_or_default()
    }

    /// Whether a node has been in contact within the `silence` period.
    pub(crate) fn is_reachable(&self, id: u64) -> bool {
        self.seen_within(id, self.silence)
    }

    pub(crate) fn seen_within(&self, id: u64, time: Duration) -> bool {
        let last_contact = self.nodes.lock().get(&id).and_then(|peer| peer.last_contact);
        last_contact.is_some_and(|last_contact| last_contact.elapsed() <= time)
    }

    /// Returns the time since the last contact with a node, or `None` if there has been none since this process
    /// started.
    pub(crate) fn silent_for(&self, id: u64) -> Option<Duration> {
        self.nodes.lock().get(&id).and_then(|peer| peer.last_contact).map(|last_contact| last_contact.elapsed())
    }

    /// Returns a node's identity, if the node reported it directly.
    pub(crate) fn self_reported(&self, id: u64) -> Option<NodeInfo> {
        self.nodes.lock().get(&id).filter(|peer| peer.is_self_reported).map(|peer| peer.info.clone())
    }

    /// Returns a node's identity, from any source.
    pub(crate) fn get(&self, id: u64) -> Option<NodeInfo> {
        self.nodes.lock().get(&id).map(|peer| peer.info.clone())
    }

    /// Returns the second-hand addresses at which a node may be reachable.
    pub(crate) fn other_addresses(&self, id: u64) -> Vec<String> {
        self.nodes.lock().get(&id).map(|peer| peer.other_addresses.clone()).unwrap_or_default()
    }

    pub(crate) fn all(&self) -> Vec<NodeInfo> {
        self.nodes.lock().values().map(|peer| peer.info.clone()).collect()
    }
}

/// Returns a node's entry, creating it if needed. Returns `None` if the node is invalid or the registry is full.
fn entry<'a>(nodes: &'a mut BTreeMap<u64, NodeEntry>, node: &NodeInfo) -> Option<&'a mut NodeEntry> {
    if node.id == 0 || (nodes.len() >= MAX_NODES && !nodes.contains_key(&node.id)) {
        return None;
    }
    Some(nodes.entry(node.id).or_insert_with(|| NodeEntry {
        info: node.clone(),
        is_self_reported: false,
        last_contact: None,
        other_addresses: Vec::new(),
        leadership: LeadershipReport::default(),
        level_support: None,
        replicas: None,
        disk_free: None,
        failed_links: Vec::new(),
        archive_problem: String::new(),
        round_trip: None,
    }))
}

impl NodeEntry {
    fn record_second_hand(&mut self, address: String) {
        self.other_addresses.retain(|known| *known != address);
        self.other_addresses.push(address);
        if self.other_addresses.len() > MAX_OTHER_ADDRESSES {
            self.other_addresses.remove(0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SILENCE: Duration = Duration::from_secs(3);

    fn at(address: &str) -> NodeInfo {
        NodeInfo { id: 7, name: "n7".into(), site: "s".into(), address: address.into() }
    }

    // Promise heals-itself.
    #[tokio::test(start_paused = true)]
    async fn self_reported_address_overrides_second_hand_reports() {
        let registry = NodeRegistry::new(SILENCE);
        registry.record_second_hand(at("old:1"));
        assert_eq!((registry.self_reported(7), registry.get(7)), (None, Some(at("old:1"))));
        assert!(registry.record_identity(at("new:1"), || false), "the new address is unconfirmed");
        registry.record_second_hand(at("old:1"));
        assert_eq!(registry.self_reported(7), Some(at("new:1")));
        assert_eq!(registry.other_addresses(7), ["old:1"]);
        assert!(registry.record_identity(at("newer:1"), || true), "the node is lost at its old address");
        assert_eq!(registry.get(7), Some(at("newer:1")));
    }

    #[tokio::test(start_paused = true)]
    async fn duplicate_node_is_ignored_until_the_first_falls_silent() {
        let registry = NodeRegistry::new(SILENCE);
        assert!(registry.record_identity(at("here:1"), || false) && !registry.record_identity(at("copy:1"), || false));
        tokio::time::advance(SILENCE).await;
        assert!(registry.record_identity(at("here:1"), || false) && !registry.record_identity(at("copy:1"), || false));
        assert_eq!(registry.self_reported(7), Some(at("here:1")));
        tokio::time::advance(SILENCE + Duration::from_millis(1)).await;
        assert!(
            !registry.is_reachable(7) && registry.record_identity(at("copy:1"), || false) && registry.is_reachable(7)
        );
    }

    #[test]
    fn node_and_address_counts_are_bounded() {
        let registry = NodeRegistry::new(SILENCE);
        for port in 0..10 {
            registry.record_second_hand(at(&format!("n:{port}")));
        }
        assert_eq!(registry.other_addresses(7), ["n:6", "n:7", "n:8", "n:9"]);
        for id in 1..=2 * MAX_NODES as u64 {
            registry.record_second_hand(NodeInfo { id, ..at("n:1") });
        }
        assert_eq!(registry.all().len(), MAX_NODES);
    }
}
