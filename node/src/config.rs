//! A node's configuration, and its replaceable interfaces to the outside world.

use std::{path::PathBuf, sync::Arc, time::Duration};

use hansard_domain::{level::NEWEST, limits::MAX_NODES};
use hansard_runtime::{
    Clock, Entropy,
    net::{TlsPaths, Transport},
};

use hansard_storage::{FreshIdentity, Keyring, OpenError, Options, RocksOptions, Store};

use crate::{archive::HistoryStore, error::RunError, raft::Tuning};

/// The default number of shards, so that each of 3 nodes leads 4. That is few enough for commands to share Raft
/// entries, and enough to use all cores.
pub const DEFAULT_SHARDS: usize = 12;

/// The maximum number of shards at bootstrap. Each shard costs heartbeats (see `docs/adr`), and shard ordinals must
/// stay small.
pub const MAX_SHARDS: usize = 256;

/// The default for how long erased data may stay on disk: an hour. Half of it is spent collecting further erasures, so
/// that they share one cleanup.
const FORGET_WITHIN: Duration = Duration::from_secs(3_600);

/// The minimum for `forget_within`, since followers and the disk need some time.
const MIN_FORGET_WITHIN: Duration = Duration::from_secs(2);

const KEEP_MOVED: Duration = Duration::from_secs(60);
const MIN_SNAPSHOT_RATE: u64 = 1 << 20;

/// The maximum for `drain_wait`. Together with the drain itself, it fits the 120 s that the Kubernetes manifests and
/// systemd units allow.
const MAX_DRAIN_WAIT: Duration = Duration::from_secs(90);

#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// The node's display name, unique in the cluster. If it is taken, digits of the node's id are appended.
    pub name: String,
    /// The node's site. Replicas are spread over sites.
    pub site: String,
    /// The `host:port` on which to listen for nodes and routers.
    pub listen: String,
    /// The `host:port` at which other processes reach this node. Defaults to the listen address.
    pub advertise: Option<String>,
    /// The `host:port` on which to serve health probes and metrics, in plaintext.
    pub metrics_listen: String,
    /// The data directory, which must not be shared with another node.
    pub data: PathBuf,
    /// The addresses of the cluster's initial nodes. The list is the same on every node.
    pub seeds: Vec<String>,
    /// The number of initial nodes, which are all of `seeds`. If 0, this node never bootstraps a cluster.
    pub bootstrap_expect: u32,
    /// The number of shards to create at bootstrap.
    pub shards: usize,
    /// Whether to bootstrap the cluster for load tests. All initial nodes must agree. It has no effect after bootstrap.
    pub for_load_tests: bool,
    /// If the data directory belongs to the node with this id, its files are moved aside within the directory, and the
    /// node starts empty.
    pub rejoin: Option<u64>,
    /// The TLS certificates. Without them, the node uses plaintext.
    pub tls: Option<TlsPaths>,
    /// Whether plaintext is allowed on addresses other than loopback.
    pub allow_plaintext: bool,
    /// The interval between heartbeats to each other node. A node that misses three counts as lost.
    pub heartbeat: Duration,
    /// The shortest election timeout; the longest is 1.5 times this. It is the fallback for failures that the failure
    /// detector misses: a follower then waits out the leader's lease (the longest timeout) and its own timeout.
    pub election: Duration,
    /// How long the node waits for its turn to drain after a stop request. If zero, it stops immediately.
    pub drain_wait: Duration,
    /// How long the node waits after a stop request until its shards have a quorum without it. Overrides `drain_wait`.
    pub shutdown_wait: Option<Duration>,
    /// How long another node must be dead before this node replaces it, while it leads `meta`.
    pub replace_after: Option<Duration>,
    /// For this long after its start, the node asks not to be given leaderships. Routers may still resolve its name to
    /// an earlier address.
    pub leadership_delay: Duration,
    /// For tests: takes a snapshot after this many entries, and purges most of the log before it.
    pub snapshot_entries: Option<u64>,
    /// The size of the Raft log to retain for all shards together, in bytes. Older entries are purged, and a follower
    /// that needs them receives a snapshot.
    pub log_bytes: u64,
    /// The rate limit, in bytes per second, that applies separately to snapshots sent, snapshots received and old log
    /// entries sent.
    pub snapshot_bytes_per_second: u64,
    /// The size of a snapshot chunk, in bytes.
    pub snapshot_chunk_bytes: usize,
    /// The cluster keys for encryption at rest. If `None`, the node stores everything unencrypted.
    pub keys: Option<Arc<Keyring>>,
    /// The stores of archived history. If `None`, nothing is archived while this node leads, and it cannot read what was.
    pub history: Option<Arc<dyn HistoryStore>>,
    /// The size of the cache of archived pages, in bytes.
    pub history_cache_bytes: usize,
    /// For tests: how long an object of archived history stays at least without a live page.
    pub keep_unused_objects: Duration,
    /// How long erased data may stay on disk.
    pub forget_within: Duration,
    /// The rate at which stored rows are verified. 0 disables the verification.
    pub verify_bytes_per_second: u64,
    /// Restarts the process for a repair, and returns only if that fails. `None` disables automatic repairs.
    pub restart: Option<fn() -> std::io::Error>,
    /// Whether large values are stored in blob files. That makes writes cheaper and erasure costlier (ADR 56).
    pub blob_files: bool,
    /// How long the node keeps a replica that it was asked to host, but that the placement does not list. The replica's
    /// move may still be in progress.
    pub keep_moved: Duration,
    /// The sizes of the storage caches and buffers.
    pub memory: Memory,
    /// The newest feature level that the node supports. Tests lower it to simulate an earlier release.
    pub newest_level: u64,
}

/// The sizes of the storage caches and buffers, in bytes. The node's other memory is bounded by constants (see
/// docs/load-test/performance.md).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Memory {
    /// The caches for repeated reads: one for single rows, and one for blocks of the state with their indexes and filters.
    pub block_cache: usize,
    /// The buffers for rows that are not flushed to disk yet, for all shards. There are three buffers, each a third of
    /// this size.
    pub write_buffers: usize,
    /// The cache for the newest log entries of all shards, which serves replication and apply.
    pub log_cache: usize,
    /// The per-shard cache for frequently used rooms, members and recent requests.
    pub shard_cache: usize,
}

impl Memory {
    /// Gives the caches about a third of a memory budget. The rest is for queues, workers and the kernel's page cache.
    pub fn from_budget(bytes: usize) -> Self {
        // Only the block cache gains from a budget above 2 GiB.
        let part = bytes.min(2 << 30) / 32;
        Self { block_cache: bytes / 8, write_buffers: 3 * part, log_cache: part, shard_cache: part / 4 }
    }

    /// The part of `block_cache` that holds single rows.
    pub(crate) fn row_cache(&self) -> usize {
        self.block_cache / 4
    }
}

impl Default for Memory {
    fn default() -> Self {
        Self::from_budget(768 << 20)
    }
}

/// The node's interfaces to the outside world, which tests can replace.
#[derive(Clone)]
pub struct Seams {
    pub transport: Arc<dyn Transport>,
    pub clock: Arc<dyn Clock>,
    pub entropy: Arc<dyn Entropy>,
    /// Opens the store. If `None`, the file system and RocksDB are used.
    pub open: Option<OpenStore>,
}

/// Opens a store, such as one on a simulated disk.
pub type OpenStore = Arc<dyn Fn(Options) -> Result<Store, OpenError> + Send + Sync>;

impl NodeConfig {
    pub fn new(name: impl Into<String>, site: impl Into<String>, data: impl Into<PathBuf>) -> Self {
        Self {
            name: name.into(),
            site: site.into(),
            listen: "127.0.0.1:7400".to_owned(),
            advertise: None,
            metrics_listen: "127.0.0.1:7401".to_owned(),
            data: data.into(),
            seeds: Vec::new(),
            bootstrap_expect: 0,
            shards: DEFAULT_SHARDS,
            for_load_tests: false,
            rejoin: None,
            tls: None,
            allow_plaintext: false,
            heartbeat: Duration::from_millis(250),
            election: Duration::from_millis(1_000),
            drain_wait: Duration::ZERO,
            shutdown_wait: None,
            replace_after: None,
            leadership_delay: Duration::ZERO,
            snapshot_entries: None,
            log_bytes: Tuning::default().log_bytes,
            snapshot_bytes_per_second: Tuning::default().snapshot_bytes_per_second,
            snapshot_chunk_bytes: Tuning::default().snapshot_chunk_bytes,
            keys: None,
            history: None,
            history_cache_bytes: 128 << 20,
            keep_unused_objects: Tuning::default().keep_unused_objects,
            forget_within: FORGET_WITHIN,
            verify_bytes_per_second: 4 << 20,
            restart: None,
            blob_files: false,
            keep_moved: KEEP_MOVED,
            memory: Memory::default(),
            newest_level: NEWEST,
        }
    }

    pub fn engine_options(&self) -> RocksOptions {
        let block_cache = self.memory.block_cache - self.memory.row_cache();
        RocksOptions { blob_files: self.blob_files, ..RocksOptions::bounded(self.memory.write_buffers, block_cache) }
    }

    /// Returns the timing and limits of the node's Raft groups.
    pub(crate) fn tuning(&self) -> Tuning {
        let mut tuning = Tuning::from_millis(self.heartbeat.as_millis() as u64, self.election.as_millis() as u64);
        if let Some(entries) = self.snapshot_entries {
            tuning = tuning.with_snapshot_entries(entries);
        }
        Tuning {
            log_bytes: self.log_bytes,
            snapshot_bytes_per_second: self.snapshot_bytes_per_second,
            snapshot_chunk_bytes: self.snapshot_chunk_bytes,
            // An abandoned transfer keeps the log, and so must end well within the deadline of erasures.
            snapshot_keep: tuning.snapshot_keep.min(self.forget_within / 10),
            shard_cache_bytes: self.memory.shard_cache,
            keep_unused_objects: self.keep_unused_objects,
            ..tuning
        }
    }

    /// Validates the configuration.
    ///
    /// # Errors
    /// Returns [`RunError::Config`] with a message that explains how to fix the setting.
    pub fn check(&self) -> Result<(), RunError> {
        let refuse = |why: String| Err(RunError::Config(why));
        if self.name.is_empty() || self.name.len() > 128 {
            return refuse("name must be 1 to 128 bytes long".to_owned());
        }
        if self.site.is_empty() || self.site.len() > 128 {
            return refuse("site must be 1 to 128 bytes long".to_owned());
        }
        if self.shards == 0 || self.shards > MAX_SHARDS {
            return refuse(format!("shards must be 1 to {MAX_SHARDS}, not {}", self.shards));
        }
        if self.bootstrap_expect as usize > MAX_NODES {
            return refuse(format!("bootstrap-expect must be at most {MAX_NODES}, not {}", self.bootstrap_expect));
        }
        if self.bootstrap_expect as usize > self.seeds.len() {
            return refuse(format!(
                "bootstrap-expect is {}, but only {} seeds are given: list every initial node, including this one",
                self.bootstrap_expect,
                self.seeds.len()
            ));
        }
        if self.election < self.heartbeat * 3 {
            return refuse("the election timeout must be at least three heartbeats".to_owned());
        }
        if self.drain_wait > MAX_DRAIN_WAIT {
            return refuse(format!(
                "drain-wait-s must be at most {}: a node that waits longer is killed before it has drained",
                MAX_DRAIN_WAIT.as_secs()
            ));
        }
        if self.snapshot_entries.is_some_and(|entries| entries < 10) {
            return refuse(
                "snapshot-entries must be at least 10, because each snapshot flushes the state to disk".to_owned(),
            );
        }
        if self.snapshot_bytes_per_second < MIN_SNAPSHOT_RATE {
            return refuse(format!(
                "snapshot-bytes-per-second must be at least {MIN_SNAPSHOT_RATE}: at a lower rate a node cannot \
                 catch up"
            ));
        }
        if self.forget_within < MIN_FORGET_WITHIN {
            return refuse(format!("forget-within-s must be at least {}", MIN_FORGET_WITHIN.as_secs()));
        }
        for (name, given, min) in [
            ("block-cache-bytes", self.memory.block_cache, 8 << 20),
            ("write-buffer-bytes", self.memory.write_buffers, 12 << 20),
            ("log-cache-bytes", self.memory.log_cache, 1 << 20),
            ("shard-cache-bytes", self.memory.shard_cache, 64 << 10),
        ] {
            if given < min {
                return refuse(format!(
                    "{name} must be at least {min}, not {given}: a lower value stalls the node on disk I/O"
                ));
            }
        }
        if self.tls.is_none() && !self.allow_plaintext && !is_loopback(&self.listen) {
            return refuse(format!(
                "{} is not a loopback address: configure TLS certificates, or set allow-plaintext",
                self.listen
            ));
        }
        Ok(())
    }
}

fn is_loopback(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    let host = host.trim_start_matches('[').trim_end_matches(']');
    host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

/// Draws the ids for a new store and its node. A node id is never 0.
pub(crate) fn fresh_identity(entropy: &dyn Entropy) -> FreshIdentity {
    let mut fresh = FreshIdentity { store: [0; 16], node: 0 };
    entropy.fill(&mut fresh.store);
    while fresh.node == 0 {
        let mut id = [0; 8];
        entropy.fill(&mut id);
        fresh.node = u64::from_be_bytes(id);
    }
    fresh
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(change: impl FnOnce(&mut NodeConfig)) -> String {
        let mut config = NodeConfig::new("n1", "boston", "/nonexistent");
        change(&mut config);
        config.check().expect_err("refused").to_string()
    }

    #[test]
    fn invalid_config_error_explains_the_fix() {
        assert!(NodeConfig::new("n1", "boston", "/nonexistent").check().is_ok());
        assert!(refusal(|config| config.listen = "0.0.0.0:1".into()).contains("allow-plaintext"));
        assert!(refusal(|config| config.bootstrap_expect = 3).contains("initial node"));
        assert!(refusal(|config| config.bootstrap_expect = 1_025).contains("at most 1024"));
        assert!(refusal(|config| config.shards = 0).contains("shards"));
        assert!(refusal(|config| config.drain_wait = Duration::from_secs(91)).contains("at most 90"));
        assert!(refusal(|config| config.site.clear()).contains("site"));
        assert!(refusal(|config| config.snapshot_bytes_per_second = 0).contains("cannot catch up"));
        assert!(refusal(|config| config.memory.block_cache = 0).contains("block-cache-bytes"));
    }

    #[test]
    fn loopback_addresses_are_recognised() {
        assert!(is_loopback("127.0.0.1:1") && is_loopback("[::1]:1") && is_loopback("localhost:1"));
        assert!(!is_loopback("10.0.0.1:1") && !is_loopback("node-0.hansard:1"));
    }
}
