//! The settings of `hansard node`, and their conversion to a `NodeConfig`. Restore and recovery use the same settings.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hansard_backup::archive::{Archiver, HistoryStores};
use hansard_domain::part::Part;
use hansard_node::{HistoryStore, Memory, NodeConfig};
use hansard_runtime::net::Transport;
use hansard_storage::{KeyFile, KeySource, Keyring};

use super::table::{Flags, settings};
use crate::parse::{archive, duration};
use crate::settings;

settings! {
    /// The settings of a node.
    pub(crate) NodeSettings {
        name: Option<String>, "NAME", "", "The node's display name [default: the host name]";
        site: String, "SITE", "default", "The node's site, such as an office or availability zone. A shard's replicas are spread across sites";
        listen: String, "HOST:PORT", "127.0.0.1:7400", "The listen address for other nodes, routers and workers";
        advertise: Option<String>, "HOST:PORT", "", "The address at which other processes reach this node [default: the listen address]";
        metrics_listen: String, "HOST:PORT", "127.0.0.1:7401", "The plaintext listen address for /metrics, /livez, /readyz, /startupz and gRPC health checks";
        data: PathBuf, "DIR", "data/node", "The data directory. Each node needs its own, on a disk that honours fsync";
        seeds: Vec<String>, "HOST:PORT,...", "", "Comma-separated addresses of the cluster's initial nodes. Use the same list on every node";
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "Comma-separated address overrides for nodes that this process cannot reach at their advertised address, such as node3.example.com:7400=10.1.0.7:7400";
        bootstrap_expect: u32, "N", "0", "Bootstrap a new cluster once this many nodes report empty data directories. 0 disables bootstrapping";
        rejoin: Option<String>, "NODE_ID", "", "If the data directory belongs to this node id, move its files aside within the directory and start as a new, empty node. It has no effect on any other node's data, so you can leave it set";
        shards: usize, "N", "12", "The number of shards to create when bootstrapping the cluster";
        for_load_tests: bool, "BOOL", "false", "Bootstrap a load-test cluster, which accepts simulated users and trunks (multiplexed sessions). All initial nodes must agree. It applies only at bootstrap, and is recorded permanently in the audit log";
        tls_cert: Option<PathBuf>, "FILE", "", "This node's certificate, a PEM chain with the DNS name node.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The private key (PEM) for `tls_cert`";
        tls_ca: Option<PathBuf>, "FILE", "", "CA certificates (PEM) for verifying nodes and routers";
        allow_plaintext: bool, "BOOL", "false", "Allow plaintext on non-loopback addresses. WARNING: anyone who can reach the port is trusted";
        cluster_key: Option<PathBuf>, "FILE", "", "The key file from `hansard key make`, which enables encryption of message content at rest. Use the same file on every node";
        heartbeat_ms: u64, "MS", "250", "The heartbeat interval. A node is considered down after three missed heartbeats";
        election_ms: u64, "MS", "1000", "The minimum election timeout. It applies when a leader's failure is not detected in any other way";
        drain_wait_s: u64, "S", "0", "The maximum delay of a shutdown, up to 90 seconds, while another voter of this node's shards is stopping, down or catching up. A second signal ends the wait. Unlike with `shutdown_wait`, the nodes stop together if all of them are stopping";
        shutdown_wait: Option<String>, "DURATION", "", "After a stop signal, keep serving for up to this long, such as 3m, until each of this node's shards has a caught-up quorum without it. Nodes that are stopped together take turns. A second signal ends the wait. It overrides `drain_wait_s` [default: off]";
        replace_after: Option<String>, "DURATION", "", "Replace a node that has been dead for this long, such as 30m, with a standby node or the remaining nodes, unless the cluster would then survive less. Use the same value on every node [default: off]";
        log_bytes: u64, "BYTES", "536870912", "The amount of Raft log to retain for lagging replicas. Replicas that are further behind need a snapshot";
        snapshot_bytes_per_second: u64, "BYTES", "25165824", "The bandwidth limit for replica catch-up. It applies separately to snapshots sent, snapshots received and old log entries sent";
        forget_within_s: u64, "S", "3600", "The time within which erased content is removed from the disk, including old files and the Raft log";
        blob_files: bool, "BOOL", "false", "Store large values in blob files. This raises the maximum write rate, but one erasure can then rewrite all of those files";
        verify_bytes_per_second: u64, "BYTES", "4194304", "The read rate of the daily verification of all stored data. 0 disables it";
        auto_repair: bool, "BOOL", "true", "Restart the node when its data is damaged, and fetch the damaged shards from other nodes";
        memory_bytes: Option<usize>, "BYTES", "", "The memory budget, from which the next four settings are derived. By default, the container's limit up to 4 GiB, or else 768 MiB";
        block_cache_bytes: Option<usize>, "BYTES", "", "Memory for the state database's read cache";
        write_buffer_bytes: Option<usize>, "BYTES", "", "Memory for the state database's write buffers";
        log_cache_bytes: Option<usize>, "BYTES", "", "Memory for caching the latest Raft log entries";
        shard_cache_bytes: Option<usize>, "BYTES", "", "Memory per shard for caching rooms, members and recent requests";
        history_stores: Vec<String>, "PLACE,...", "", "The directories or buckets that hold archived history, nearest first. Each has a full copy. The stores for shards that are confined to a site are given as SITE=PLACE. Set this on every node before you enable archiving";
        history_cache_bytes: usize, "BYTES", "134217728", "Memory for caching archived history, in addition to the memory budget";
        archive: Option<String>, "AGE|on|off", "", "Archive from this node, instead of from `hansard worker backup`: move history that is older than this to `history_stores`. `on` means 90d. The request ids of archived messages are then remembered for only 90 days. `off` brings all history back. A node deletes no unused objects. One node per cluster is enough";
        history_store_is_redundant: bool, "BOOL", "false", "Allow `archive` with a single history store, because it keeps several copies itself";
        export_folder: Option<PathBuf>, "DIR", "", "Continuously export the entire audit log to this directory. One node per cluster is enough";
        digest_config: Option<PathBuf>, "FILE", "", "Run the e-mail digest worker in this node, with the settings in this file. Running it on a second node sends no duplicates";
        push_config: Option<PathBuf>, "FILE", "", "Run the Web Push worker in this node, with the settings in this file";
        webhooks_config: Option<PathBuf>, "FILE", "", "Run the webhook worker in this node, with the settings in this file. It can run on several nodes at once";
        search_folder: Option<PathBuf>, "DIR", "", "Run the search worker in this node, with its index in this directory. One node per site is enough";
        files: Option<String>, "PLACE", "", "Run the worker that deletes erased and unsent files from this store. Use the routers' `files` value. One node per cluster is enough";
        site_files: Vec<String>, "SITE=PLACE,...", "", "The routers' stores for the files of confined shards. The workers of this node handle those of the shards that allow its site";
        scan: Option<String>, "SCANNER", "", "Run the virus scan worker in this node, with this scanner: a clamd socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or icap://HOST:1344/SERVICE. `none` makes files available without scanning. If unset, files wait for `hansard worker scan`";
        files_max_bytes: u64, "BYTES", "268435456", "The routers' maximum file size. A self-test checks that the scanner inspects all of a file this large";
        worker_tls_cert: Option<PathBuf>, "FILE", "", "The certificate for workers that run in this node, with the DNS name worker.hansard.internal";
        worker_tls_key: Option<PathBuf>, "FILE", "", "The private key (PEM) for `worker_tls_cert`";
        log: Option<String>, "FILTER", "", "The log filter, such as info or info,hansard_node=debug [default: info]";
        otlp_endpoint: Option<String>, "URL", "", "The OTLP collector, such as http://collector:4317 for gRPC or http://collector:4318 for HTTP [default: from the OpenTelemetry environment variables]";
        otlp_signals: Vec<String>, "SIGNAL,...", "", "Which of traces, metrics and logs to send to the OTLP collector [default: traces, and those that the OpenTelemetry environment variables ask for]";
    }
}

/// A node's settings, for commands that work on the node while it is not running.
#[derive(Debug, Args)]
pub(crate) struct OfflineNodeArgs {
    /// The node's TOML settings file.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<NodeSettings>,
}

impl OfflineNodeArgs {
    /// Returns the configuration with which the node would start.
    pub(crate) fn config(&self) -> Result<NodeConfig> {
        config(&mut settings::load(self.config.as_deref(), &self.flags)?)
    }

    /// Returns the transport with which the node connects to other nodes.
    pub(crate) fn transport(&self) -> Result<Arc<dyn Transport>> {
        settings::transport(&settings::load::<NodeSettings>(self.config.as_deref(), &self.flags)?.reach)
    }
}

pub(crate) fn config(settings: &mut NodeSettings) -> Result<NodeConfig> {
    let name = settings::own_name(&mut settings.name)?;
    let settings = &*settings;
    let (tls_cert, tls_key, tls_ca) = (&settings.tls_cert, &settings.tls_key, &settings.tls_ca);
    Ok(NodeConfig {
        listen: settings.listen.clone(),
        advertise: settings.advertise.clone(),
        metrics_listen: settings.metrics_listen.clone(),
        seeds: settings.seeds.clone(),
        bootstrap_expect: settings.bootstrap_expect,
        rejoin: settings.rejoin.as_deref().map(node_id).transpose()?,
        shards: settings.shards,
        for_load_tests: settings.for_load_tests,
        tls: settings::mutual_tls(tls_cert, tls_key, tls_ca)?,
        allow_plaintext: settings.allow_plaintext,
        heartbeat: Duration::from_millis(settings.heartbeat_ms),
        election: Duration::from_millis(settings.election_ms),
        drain_wait: Duration::from_secs(settings.drain_wait_s),
        shutdown_wait: duration_or_off("shutdown_wait", settings.shutdown_wait.as_deref())?,
        replace_after: duration_or_off("replace_after", settings.replace_after.as_deref())?,
        leadership_delay: leadership_delay(settings.advertise.as_deref().unwrap_or(&settings.listen)),
        log_bytes: settings.log_bytes,
        snapshot_bytes_per_second: settings.snapshot_bytes_per_second,
        keys: settings.cluster_key.clone().map(keyring).transpose()?,
        history: history_stores(&settings.history_stores)?,
        history_cache_bytes: settings.history_cache_bytes,
        forget_within: Duration::from_secs(settings.forget_within_s),
        verify_bytes_per_second: settings.verify_bytes_per_second,
        blob_files: settings.blob_files,
        memory: memory(settings)?,
        ..NodeConfig::new(name, settings.site.clone(), settings.data.clone())
    })
}

/// Returns the stores of archived history, or `None` if the list is empty.
pub(crate) fn history_stores(locations: &[String]) -> Result<Option<Arc<dyn HistoryStore>>> {
    if locations.is_empty() {
        return Ok(None);
    }
    Ok(Some(Arc::new(HistoryStores::new(locations).context("bad configuration")?)))
}

/// Returns the archiving worker that the node hosts, if any.
pub(crate) fn archiver(settings: &NodeSettings) -> Result<Option<Archiver>> {
    let Some(text) = settings.archive.as_deref().filter(|text| !text.is_empty()) else { return Ok(None) };
    let mode = archive::parse(text).map_err(|why| anyhow::anyhow!("bad configuration: archive: {why}"))?;
    let archiver = Archiver::new(mode, &settings.history_stores, settings.history_store_is_redundant, Part::ONLY);
    archiver.map(Some).context("bad configuration")
}

fn duration_or_off(name: &str, text: Option<&str>) -> Result<Option<Duration>> {
    let text = text.filter(|text| !matches!(*text, "" | "off" | "0" | "0s"));
    text.map(duration::parse).transpose().map_err(|why| anyhow::anyhow!("bad configuration: {name}: {why}, or off"))
}

fn node_id(text: &str) -> Result<u64> {
    let invalid = || {
        format!(
            "bad configuration: invalid rejoin value {text:?}; expected a numeric node id, as shown by `hansard \
             cluster status`"
        )
    };
    text.parse().with_context(invalid)
}

fn keyring(file: PathBuf) -> Result<Arc<Keyring>> {
    Ok(Arc::new(KeyFile(file).keyring().context("bad configuration")?))
}

/// Returns how long routers may need to find a restarted node at this address. Kubernetes gives a replaced pod a new IP
/// address, and commonly caches DNS responses for 30 seconds.
fn leadership_delay(address: &str) -> Duration {
    let is_fixed = address.parse::<std::net::SocketAddr>().is_ok() || address.starts_with("localhost:");
    Duration::from_secs(if is_fixed { 0 } else { 35 })
}

/// Sizes the caches from the budget, unless they have their own settings.
fn memory(settings: &NodeSettings) -> Result<Memory> {
    /// A larger container is probably shared with other programs.
    const MAX_DEFAULT: usize = 4 << 30;
    const MIN_BUDGET: usize = 256 << 20;
    if let Some(budget @ ..MIN_BUDGET) = settings.memory_bytes {
        anyhow::bail!("bad configuration: memory-bytes must be at least {MIN_BUDGET} (256 MiB), not {budget}");
    }
    let limit = || hansard_os::memory::container_limit().map(|limit| limit.clamp(MIN_BUDGET, MAX_DEFAULT));
    let shares = settings.memory_bytes.or_else(limit).map_or_else(Memory::default, Memory::from_budget);
    Ok(Memory {
        block_cache: settings.block_cache_bytes.unwrap_or(shares.block_cache),
        write_buffers: settings.write_buffer_bytes.unwrap_or(shares.write_buffers),
        log_cache: settings.log_cache_bytes.unwrap_or(shares.log_cache),
        shard_cache: settings.shard_cache_bytes.unwrap_or(shares.shard_cache),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_node_with_a_dns_name_delays_its_leaderships() {
        for fixed in ["10.0.0.7:7700", "[::1]:7700", "localhost:7700"] {
            assert_eq!(leadership_delay(fixed), Duration::ZERO, "{fixed}");
        }
        assert!(leadership_delay("hansard-node-0.hansard-node:7700") > Duration::from_secs(30));
    }

    #[test]
    fn default_settings_match_default_node_config() {
        let mut settings =
            NodeSettings { name: Some("node1".to_owned()), memory_bytes: Some(768 << 20), ..NodeSettings::default() };
        let expected = NodeConfig::new("node1".to_owned(), "default".to_owned(), PathBuf::from("data/node"));
        assert_eq!(format!("{:?}", config(&mut settings).unwrap()), format!("{expected:?}"));
    }

    #[test]
    fn optional_duration_is_parsed_or_off() {
        let parse = |text| duration_or_off("replace_after", Some(text)).map_err(|error| error.to_string());
        assert_eq!(parse("30m"), Ok(Some(Duration::from_secs(1_800))));
        assert_eq!([parse("off"), parse("0s")], [Ok(None), Ok(None)]);
        assert!(parse("30").unwrap_err().contains("replace_after: invalid duration"));
    }

    #[test]
    fn budget_sizes_the_caches_that_have_no_setting() {
        let sized = |budget| {
            memory(&NodeSettings {
                memory_bytes: Some(budget),
                log_cache_bytes: Some(1 << 20),
                ..NodeSettings::default()
            })
        };
        let expected =
            Memory { block_cache: 256 << 20, write_buffers: 192 << 20, log_cache: 1 << 20, shard_cache: 16 << 20 };
        assert_eq!(sized(2 << 30).unwrap(), expected);
        assert!(sized(512).unwrap_err().to_string().contains("at least"));
    }
}
