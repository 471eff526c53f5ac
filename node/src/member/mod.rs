//! This node as a member of its cluster: its identity, its replicas, and what it knows of the other nodes.

pub(crate) mod archive_status;
mod binding;
mod connectivity;
pub(crate) mod disk_health;
mod disk_pressure;
pub(crate) mod history_stores;
pub(crate) mod leader_contact;
pub(crate) mod older_programs;
mod peer_clients;
mod registry;
mod reports;
pub(crate) mod shard_calls;
pub(crate) mod verification;

pub(crate) use binding::Binding;
pub(crate) use disk_health::DiskHealth;
pub(crate) use disk_pressure::DiskPressure;
pub(crate) use peer_clients::PeerClients;
pub(crate) use registry::NodeRegistry;
pub(crate) use reports::{DiskReport, LeadershipReport, LevelSupport, ReplicaReport};

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use bytes::Bytes;
use hansard_domain::meta::{MetaView, Node as NodeRow, NodeInfo as Listed, NodeState};
use hansard_runtime::{Health, net::Relayed};
use hansard_storage::Store;
use tokio::{sync::watch, time::Instant};

use crate::{
    clocks::Clocks,
    config::{NodeConfig, Seams},
    error::RunError,
    raft::{NodeInfo, Peers},
    shard::{MetaShard, Replica, ShardHost},
    sync::Mutex,
};

/// This node's identity, its replicas, and its view of the other nodes. Of routers and workers, it knows only
/// which ones delay the feature level.
pub(crate) struct ClusterMember {
    pub(crate) config: NodeConfig,
    pub(crate) seams: Seams,
    pub(crate) local: NodeInfo,
    pub(crate) store: Store,
    pub(crate) host: Arc<ShardHost>,
    /// The consensus streams to the other nodes.
    pub(crate) peers: Arc<Peers>,
    /// The clients for all other calls to the other nodes.
    pub(crate) peer_clients: PeerClients,
    /// The transport used by `peers` and `peer_clients`, which routes around failed links.
    pub(crate) relays: Arc<Relayed>,
    pub(crate) older_programs: older_programs::OlderPrograms,
    pub(crate) binding: Binding,
    pub(crate) registry: NodeRegistry,
    pub(crate) disk_pressure: DiskPressure,
    pub(crate) disk_health: Mutex<DiskHealth>,
    pub(crate) archive_status: Mutex<archive_status::ArchiveStatus>,
    pub(crate) clocks: Arc<Clocks>,
    pub(crate) lifecycle: Lifecycle,
}

pub(crate) struct Lifecycle {
    pub(crate) health: Health,
    pub(crate) draining: AtomicBool,
    pub(crate) started: Instant,
    /// Whether the node took part in its cluster before this start.
    pub(crate) has_served: bool,
    /// When the stored data was last repaired.
    pub(crate) repaired: Option<std::time::SystemTime>,
    /// Set once the warning has been logged that another node encrypts with a key that this node lacks.
    pub(crate) lacks_key: AtomicBool,
    /// Set when the node must stop, with the reason.
    pub(crate) fatal_error: watch::Sender<Option<RunError>>,
}

impl ClusterMember {
    pub(crate) fn random_bytes<const N: usize>(&self) -> [u8; N] {
        let mut bytes = [0; N];
        self.seams.entropy.fill(&mut bytes);
        bytes
    }

    /// Whether this node is part of a bootstrapped cluster, which is the case once its replica of `meta` has voters.
    pub(crate) fn is_bootstrapped(&self) -> bool {
        self.host.meta().is_some_and(|meta| !meta.status().voters.is_empty())
    }

    /// Returns the cluster id to send in `Greet`. Empty until the cluster is bootstrapped.
    pub(crate) fn greeted_cluster(&self) -> Bytes {
        if self.is_bootstrapped() { self.binding.to_wire() } else { Bytes::new() }
    }

    /// Returns the replica of `meta`, opening it if necessary.
    pub(crate) async fn start_meta(&self) -> Result<MetaShard, String> {
        self.host.start_meta().await.map_err(|error| error.to_string())
    }

    /// Returns the state of `meta` as applied on this node.
    pub(crate) fn view(&self) -> Option<Arc<MetaView>> {
        self.host.meta().map(|meta| meta.view().borrow().clone())
    }

    /// Returns whether the cluster has reached this feature level, as far as this node knows.
    pub(crate) fn has_level(&self, level: u64) -> bool {
        self.view().is_some_and(|view| view.level() >= level)
    }

    pub(crate) fn serving_meta(&self) -> Option<MetaShard> {
        self.host.meta().filter(|meta| meta.leadership().borrow().serving)
    }

    /// Returns this node's replicas, including the replica of `meta`.
    pub(crate) fn replicas(&self) -> impl Iterator<Item = Replica> {
        self.host.shards().into_iter().filter_map(|shard| self.host.replica(shard))
    }

    /// Looks up a node's address, preferring the node's own report, then `meta`, then the reports of other nodes.
    pub(crate) fn lookup(&self, id: u64) -> Option<NodeInfo> {
        let placed = || self.view().and_then(|view| view.nodes.get(&id).map(crate::member::info_of));
        self.registry.self_reported(id).or_else(placed).or_else(|| self.registry.get(id))
    }

    /// Whether the locally applied state shows a node as decommissioned, or as fenced by a forced failover. Both are
    /// permanent.
    pub(crate) fn has_retired(&self, id: u64) -> bool {
        let is_gone = |view: &MetaView| view.nodes.get(&id).is_some_and(|row| row.state == NodeState::Decommissioned);
        self.view().is_some_and(|view| is_gone(&view) || view.is_fenced(id))
    }

    /// Records a node's own report of its identity and address. Returns `false` if the sender is this node or a
    /// duplicate of another node, whose reports must be ignored.
    pub(crate) fn record_identity(&self, info: NodeInfo) -> bool {
        let id = info.id;
        let is_accepted =
            id != self.local.id && self.registry.record_identity(info.clone(), || self.peers.detector().lost(id));
        if is_accepted {
            self.peers.update_if_known(info);
        }
        is_accepted
    }

    /// Whether `cluster` (16 bytes, or empty for none) is the id of another cluster. Reports from such a caller are not
    /// about our nodes.
    pub(crate) fn is_foreign(&self, cluster: &[u8]) -> bool {
        !cluster.is_empty() && self.binding.cluster().is_some_and(|ours| ours.as_bytes() != cluster)
    }

    /// Returns the voters of this node's replicas, with repetitions. After a crash, they are known before `meta` is.
    pub(crate) fn known_voters(&self) -> impl Iterator<Item = NodeInfo> {
        self.replicas().flat_map(|replica| replica.status().voters)
    }

    /// Whether a node's clock counts. Those of new nodes do not, because many may start at once from one image.
    pub(crate) fn counts_clock_of(&self, id: u64) -> bool {
        self.holds_shards(id) || self.known_voters().any(|voter| voter.id == id)
    }

    /// Whether a node is active or being decommissioned.
    pub(crate) fn holds_shards(&self, id: u64) -> bool {
        let holds = |row: &NodeRow| matches!(row.state, NodeState::Active | NodeState::Decommissioning);
        self.view().is_some_and(|view| view.nodes.get(&id).is_some_and(holds))
    }

    /// Whether `id` is this node or a node that was in contact recently.
    pub(crate) fn reachable(&self, id: u64) -> bool {
        id == self.local.id || self.registry.is_reachable(id)
    }

    /// Whether this node's disk is nearly full, or was within the last minute.
    pub(crate) fn is_full(&self) -> bool {
        self.disk_pressure.is_full(self.store.accepting(), Instant::now())
    }

    pub(crate) fn disk(&self) -> DiskHealth {
        *self.disk_health.lock()
    }

    /// Whether a node may lead shards. It may not while its disk is nearly full, stalled or damaged, while its clock
    /// is wrong, or right after its start.
    pub(crate) fn may_lead(&self, id: u64) -> bool {
        match id == self.local.id {
            true => {
                !self.is_full()
                    && !self.disk().is_stalled
                    && !self.store.is_damaged()
                    && self.clocks.wrong().is_none()
                    && self.lifecycle.started.elapsed() >= self.config.leadership_delay
            }
            false => !self.registry.must_not_lead(id),
        }
    }

    pub(crate) fn is_draining(&self) -> bool {
        self.lifecycle.draining.load(Ordering::SeqCst)
    }
}

pub(crate) fn info_of(row: &NodeRow) -> NodeInfo {
    let Listed { id, name, site, address } = row.info.clone();
    NodeInfo { id, name, site, address }
}
