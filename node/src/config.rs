//! A node's configuration, and the seams through which it reaches the outside world.

use std::{path::PathBuf, sync::Arc, time::Duration};

use hansard_domain::level::NEWEST;
use hansard_runtime::{
    Clock, Entropy,
    net::{TlsPaths, Transport},
};

use hansard_storage::{Keyring, OpenError, Options, Store};

use crate::{error::RunError, raft::Tuning};

/// The default number of shards: 4 led by each of 3 nodes, few enough to share entries, enough to use all cores.
pub const DEFAULT_SHARDS: usize = 12;

/// Most shards that a founding takes: each costs heartbeats (see `docs/adr`), and ordinals are small numbers.
pub const MAX_SHARDS: usize = 256;

/// The default for how long erased data may stay on disk: an hour. Half of it is spent collecting further erasures, so
/// that they share one cleanup.
const FORGET_WITHIN: Duration = Duration::from_secs(3_600);

/// The shortest such time: followers and the disk need a moment.
const LEAST_FORGET_WITHIN: Duration = Duration::from_secs(2);

/// A replica that placement does not know is kept for so long after it was asked for, unless the configuration says
/// otherwise: its move may still be under way.
const KEEP_MOVED: Duration = Duration::from_secs(60);
/// The slowest rate of snapshots: a mebibyte a second.
const LEAST_SNAPSHOT_RATE: u64 = 1 << 20;

/// The longest wait for a turn to stop. With the drain itself it fits the 120 s that the manifests and units grant.
const MOST_DRAIN_WAIT: Duration = Duration::from_secs(90);

/// A node's configuration.
#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// The node's display name, unique in the cluster. If it is taken, digits of the node's id are appended.
    pub name: String,
    /// The site where it stands; replicas are spread over sites.
    pub site: String,
    /// Where it listens for nodes and routers, `host:port`.
    pub listen: String,
    /// Where the others reach it, `host:port`; the listen address if `None`.
    pub advertise: Option<String>,
    /// Where it listens for probes and scrapes, plaintext, `host:port`.
    pub metrics_listen: String,
    /// The data directory, for this node alone.
    pub data: PathBuf,
    /// The same list on every node: where the nodes that found the cluster are reached.
    pub seeds: Vec<String>,
    /// How many nodes found the cluster: all of `seeds`. 0: this node never founds one.
    pub bootstrap_expect: u32,
    /// Shards to found the cluster with.
    pub shards: usize,
    /// Whether the cluster is founded for load tests; all founders must agree. It counts only at the founding.
    pub for_load_tests: bool,
    /// If the data directory is that of the node with this id, its files are put aside in it, and the node begins anew.
    pub rejoin: Option<u64>,
    /// Certificates; without them the node speaks plaintext.
    pub tls: Option<TlsPaths>,
    /// Plaintext is asked for, beyond loopback.
    pub allow_plaintext: bool,
    /// The interval between heartbeats to each other node. A node that misses three counts as lost.
    pub heartbeat: Duration,
    /// The shortest election timeout; the longest is 1.5 times this. It is the fallback for failures that the failure
    /// detector misses: a follower then waits out the leader's lease (the longest timeout) and its own timeout.
    pub election: Duration,
    /// How long the node waits for its turn when it is told to stop; zero: it stops at once.
    pub drain_wait: Duration,
    /// For this long after its start, the node asks not to be given leaderships. Routers may still resolve its name to
    /// an earlier address.
    pub leadership_delay: Duration,
    /// A shard's state becomes durable, and the log before it may go, every so many entries; a follower that is further
    /// behind gets a snapshot.
    pub snapshot_entries: u64,
    /// Bytes of the log that the node keeps, of all shards together; what is older is purged, and a follower that is
    /// further behind gets a snapshot.
    pub log_bytes: u64,
    /// The rate limit, in bytes per second, that applies separately to snapshots sent, snapshots received and old log
    /// entries sent.
    pub snapshot_bytes_per_second: u64,
    /// Bytes of a snapshot's chunks.
    pub snapshot_chunk_bytes: usize,
    /// The cluster's keys, with which the node seals what it stores; none: it stores all in the clear.
    pub keys: Option<Arc<Keyring>>,
    /// How long the disk may hold what was erased.
    pub forget_within: Duration,
    /// How long the node keeps a replica that placement does not know after it was asked for: its move may still be
    /// under way.
    pub keep_moved: Duration,
    /// Memory that the node keeps of what is on its disk.
    pub memory: Memory,
    /// The newest feature level that the node serves: this program's, unless a test has it play an earlier release.
    pub newest_level: u64,
}

/// Memory for what is stored, in bytes; the node's other memory is bounded by constants (see docs/load-test/performance.md).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Memory {
    /// Blocks of the state, with their indexes and filters: what people read again is served from here.
    pub block_cache: usize,
    /// Rows on their way to the disk, of all shards: three buffers of a third of it.
    pub write_buffers: usize,
    /// The newest entries of the log, of all shards: what followers and apply are fed from.
    pub log_cache: usize,
    /// Rooms, members and newest requests of one shard that are used again and again.
    pub shard_cache: usize,
}

impl Default for Memory {
    fn default() -> Self {
        Self { block_cache: 256 << 20, write_buffers: 192 << 20, log_cache: 64 << 20, shard_cache: 16 << 20 }
    }
}

/// The node's interfaces to the outside world, which tests can replace.
#[derive(Clone)]
pub struct Seams {
    /// The network.
    pub transport: Arc<dyn Transport>,
    /// The time of day.
    pub clock: Arc<dyn Clock>,
    /// Randomness.
    pub entropy: Arc<dyn Entropy>,
    /// Opens the store; `None`: the file system and RocksDB.
    pub open: Option<OpenStore>,
}

/// Opens a store, such as one on a simulated disk.
pub type OpenStore = Arc<dyn Fn(Options) -> Result<Store, OpenError> + Send + Sync>;

impl NodeConfig {
    /// A node with the documented defaults.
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
            leadership_delay: Duration::ZERO,
            snapshot_entries: 10_000,
            log_bytes: Tuning::default().log_bytes,
            snapshot_bytes_per_second: Tuning::default().snapshot_bytes_per_second,
            snapshot_chunk_bytes: Tuning::default().snapshot_chunk_bytes,
            keys: None,
            forget_within: FORGET_WITHIN,
            keep_moved: KEEP_MOVED,
            memory: Memory::default(),
            newest_level: NEWEST,
        }
    }

    /// The timing and bounds of the node's Raft groups.
    pub(crate) fn tuning(&self) -> Tuning {
        let tuning = Tuning::from_millis(self.heartbeat.as_millis() as u64, self.election.as_millis() as u64)
            .with_snapshot_entries(self.snapshot_entries);
        Tuning {
            log_bytes: self.log_bytes,
            snapshot_bytes_per_second: self.snapshot_bytes_per_second,
            snapshot_chunk_bytes: self.snapshot_chunk_bytes,
            shard_cache_bytes: self.memory.shard_cache,
            ..tuning
        }
    }

    /// Refuses what can't work, with what to do about it.
    ///
    /// # Errors
    /// [`RunError::Config`].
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
        if self.drain_wait > MOST_DRAIN_WAIT {
            return refuse(format!(
                "drain-wait-s must be at most {}: a node that waits longer is killed before it has drained",
                MOST_DRAIN_WAIT.as_secs()
            ));
        }
        if self.snapshot_entries < 10 {
            return refuse(
                "snapshot-entries must be at least 10, because each snapshot flushes the state to disk".to_owned(),
            );
        }
        if self.snapshot_bytes_per_second < LEAST_SNAPSHOT_RATE {
            return refuse(format!(
                "snapshot-bytes-per-second must be at least {LEAST_SNAPSHOT_RATE}: at a lower rate a node cannot \
                 catch up"
            ));
        }
        if self.forget_within < LEAST_FORGET_WITHIN {
            return refuse(format!("forget-within-s must be at least {}", LEAST_FORGET_WITHIN.as_secs()));
        }
        for (name, given, least) in [
            ("block-cache-bytes", self.memory.block_cache, 8 << 20),
            ("write-buffer-bytes", self.memory.write_buffers, 12 << 20),
            ("log-cache-bytes", self.memory.log_cache, 1 << 20),
            ("shard-cache-bytes", self.memory.shard_cache, 64 << 10),
        ] {
            if given < least {
                return refuse(format!(
                    "{name} must be at least {least}, not {given}: a lower value stalls the node on disk I/O"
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

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(change: impl FnOnce(&mut NodeConfig)) -> String {
        let mut config = NodeConfig::new("n1", "boston", "/nonexistent");
        change(&mut config);
        config.check().expect_err("refused").to_string()
    }

    #[test]
    fn says_what_to_do() {
        assert!(NodeConfig::new("n1", "boston", "/nonexistent").check().is_ok());
        assert!(refusal(|config| config.listen = "0.0.0.0:1".into()).contains("allow-plaintext"));
        assert!(refusal(|config| config.bootstrap_expect = 3).contains("initial node"));
        assert!(refusal(|config| config.shards = 0).contains("shards"));
        assert!(refusal(|config| config.drain_wait = Duration::from_secs(91)).contains("at most 90"));
        assert!(refusal(|config| config.site.clear()).contains("site"));
        assert!(refusal(|config| config.snapshot_bytes_per_second = 0).contains("cannot catch up"));
        assert!(refusal(|config| config.memory.block_cache = 0).contains("block-cache-bytes"));
    }

    #[test]
    fn knows_loopback() {
        assert!(is_loopback("127.0.0.1:1") && is_loopback("[::1]:1") && is_loopback("localhost:1"));
        assert!(!is_loopback("10.0.0.1:1") && !is_loopback("node-0.hansard:1"));
    }
}
