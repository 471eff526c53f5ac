//! `hansard node`.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hansard_digest::Counters;
use hansard_domain::file::NO_SCANNER;
use hansard_node::{Memory, NodeConfig, Seams};
use hansard_record::{Record, RecordConfig};
use hansard_runtime::net::{Role, TcpTransport, TlsPaths};
use hansard_runtime::telemetry::{self, TelemetryConfig};
use hansard_runtime::{OsEntropy, SystemClock, panics, stop_signal};
use hansard_storage::{KeyFile, KeySource, Keyring};
use tokio::task::JoinHandle;

use super::node_commands::{self, NodeCommand};
use crate::exit::Exit;
use crate::local_node::{requests, status};
use crate::os::{descriptors, memory, parent};
use crate::settings;
use crate::settings::table::{Flags, settings};
use crate::worker::{self, digest, files, scan, search};

/// Settings of a node.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct NodeArgs {
    #[command(subcommand)]
    command: Option<NodeCommand>,
    /// A TOML file with settings, whose keys are the flags' names with underscores: listen, bootstrap_expect.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    /// Read and check the settings, say what they come to, and end.
    #[arg(long)]
    check_config: bool,
    /// End when standard input ends; for parents that hold a pipe.
    #[arg(long, hide = true, help = "End when standard input ends")]
    exit_with_parent: bool,
    #[command(flatten)]
    flags: Flags<NodeSettings>,
}

settings! {
    /// What a node can be told.
    pub(crate) NodeSettings {
        name: Option<String>, "NAME", "", "The node's name, for people [default: the host's name]";
        site: String, "SITE", "default", "The site where the node stands; replicas of a shard are spread over sites";
        listen: String, "HOST:PORT", "127.0.0.1:7400", "Where to listen for nodes and routers";
        advertise: Option<String>, "HOST:PORT", "", "Where the others reach this node [default: where it listens]";
        metrics_listen: String, "HOST:PORT", "127.0.0.1:7401", "Where to listen for probes and scrapes, in plaintext: /metrics, /livez, /readyz, /startupz, gRPC health";
        data: PathBuf, "DIR", "data/node", "The data directory; a node has its own, on a disk that keeps what it says it kept";
        seeds: Vec<String>, "HOST:PORT,...", "", "Where the nodes that found the cluster are reached, separated by commas; the same list on every node";
        bootstrap_expect: u32, "N", "0", "How many nodes found the cluster, once all of them say that their disks are empty; 0 never founds one";
        rejoin: Option<String>, "NODE_ID", "", "Begin anew, as a new node, if the data directory is that of the node with this id: its files are put aside in the same directory. With any other node's directory it does nothing, so it may stay set";
        shards: usize, "N", "12", "How many shards to found the cluster with";
        tls_cert: Option<PathBuf>, "FILE", "", "This node's certificate, a PEM chain with the DNS name node.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that nodes' and routers' certificates come from, PEM";
        allow_plaintext: bool, "BOOL", "false", "Speak plaintext beyond loopback, where everybody who reaches the port is believed";
        cluster_key: Option<PathBuf>, "FILE", "", "The cluster's keys, with which the node seals all texts that it stores, as `hansard key make` makes them; the same file on every node";
        heartbeat_ms: u64, "MS", "250", "Milliseconds between the signs of life of a node; one that is silent for three of them is held to be lost";
        election_ms: u64, "MS", "1000", "The shortest election timeout, in milliseconds, for leaders whose loss nothing else shows";
        log_bytes: u64, "BYTES", "536870912", "Bytes of the log that the node keeps for others that are behind; older entries are only in the state";
        snapshot_bytes_per_second: u64, "BYTES", "25165824", "Bytes a second of snapshots, with which other nodes catch up, that the node sends, as many that it takes in, and as many of old log entries that it sends";
        forget_within_s: u64, "S", "3600", "Seconds within which what was erased leaves the disk, older files and the log included; see docs/security.md";
        block_cache_bytes: usize, "BYTES", "268435456", "Memory for blocks of the state that were read";
        write_buffer_bytes: usize, "BYTES", "201326592", "Memory for rows of the state that are to be written";
        log_cache_bytes: usize, "BYTES", "67108864", "Memory for the newest entries of the log";
        shard_cache_bytes: usize, "BYTES", "16777216", "Memory for rooms, members and newest requests of one shard that are used again and again";
        export_folder: Option<PathBuf>, "DIR", "", "Export the whole record into this folder, live, beside the node; one node of a cluster is enough";
        digest_config: Option<PathBuf>, "FILE", "", "Write e-mails to people who are away, beside the node, with the settings of hansard worker digest in this file; a second node may do so, too, and nobody is written to twice";
        search_folder: Option<PathBuf>, "DIR", "", "Keep an index of what was said in this folder, beside the node, so that people can search; one node of each site is enough";
        files: Option<String>, "PLACE", "", "Where files are kept that people send, as routers have it: what was erased, and what was never sent, is deleted there beside the node; one node of a cluster is enough";
        scan: Option<String>, "SCANNER", "", "What looks into files before anybody can open them, beside the node: clamd's socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or icap://HOST:1344/SERVICE; none: nobody does, and each can be opened at once. Else they wait for hansard worker scan";
        files_max_bytes: u64, "BYTES", "268435456", "Bytes of the largest file that routers take: the scanner must show that it looks at all of one";
        worker_tls_cert: Option<PathBuf>, "FILE", "", "The certificate by which workers beside the node read the record, with the DNS name worker.hansard.internal";
        worker_tls_key: Option<PathBuf>, "FILE", "", "That certificate's private key, PEM";
        log: Option<String>, "FILTER", "", "What to log, such as info or info,hansard_node=debug [default: info]";
        otlp_endpoint: Option<String>, "URL", "", "An OTLP collector for traces, such as http://collector:4317 for gRPC or http://collector:4318 for HTTP [default: what OpenTelemetry's variables say]";
    }
}

/// The settings of a node for which something is done while it does not run.
#[derive(Debug, Args)]
pub(crate) struct OwnNode {
    /// The node's TOML file with settings.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<NodeSettings>,
}

impl OwnNode {
    /// As the node would be started with them.
    pub(crate) fn config(&self) -> Result<NodeConfig> {
        config(&mut settings::load(self.config.as_deref(), &self.flags)?)
    }
}

/// Runs a node until it is told to stop.
pub(crate) async fn run(args: NodeArgs) -> Result<Exit> {
    if let Some(command) = args.command {
        return node_commands::run(command).await;
    }
    let mut settings = settings::load(args.config.as_deref(), &args.flags)?;
    let telemetry = TelemetryConfig { log: settings.log.clone(), otlp_endpoint: settings.otlp_endpoint.clone() };
    let config = config(&mut settings)?;
    config.check()?;
    let (record, counters) = (hosted(&settings, &config)?, Counters::default());
    let digest = match (&settings.digest_config, &record) {
        (Some(file), Some(record)) => Some(digest::beside(file, &config.name, record.clone(), counters.clone())?),
        _ => None,
    };
    let (scanner, most) = (settings.scan.as_deref().unwrap_or_default(), settings.files_max_bytes);
    let unscanned = Some(scanner).filter(|scanner| *scanner == NO_SCANNER);
    let keeper =
        settings.files.as_deref().map(|place| files::Keeper::new(format!("files@{}", config.name), place, unscanned));
    let keeper = keeper.transpose()?;
    let scans = hansard_scan::Counters::default();
    let scan = scan::beside(&config.name, scanner, settings.files.as_deref().zip(record.as_ref()), most, &scans)?;
    let (export, search) = (settings.export_folder.clone(), settings.search_folder.clone());
    if args.check_config {
        if let Some(tls) = &config.tls {
            tls.check(Role::Node).context("bad configuration")?;
        }
        settings.advertise.get_or_insert(settings.listen.clone());
        settings::show(&settings)?;
        return Ok(Exit::Ok);
    }
    if args.exit_with_parent {
        parent::exit_with_parent();
    }
    let _telemetry = telemetry::init(&telemetry, "hansard-node", &config.name)?;
    panics::abort_on_panic();
    memory::use_small_pages();
    let (name, data) = (config.name.clone(), config.data.clone());
    let (version, descriptors) = (env!("CARGO_PKG_VERSION"), descriptors::raise());
    let settings = settings::told(&settings)?;
    tracing::info!(node = %name, version, descriptors, settings, "node starts");
    let seams = Seams {
        transport: Arc::new(TcpTransport),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
        open: None,
    };
    #[cfg(feature = "failpoints")]
    let (config, seams) = super::failpoints::prepare(config, seams);
    let handle = hansard_node::run(config, seams).await.with_context(|| format!("{name} does not start"))?;
    if let Err(error) = status::serve(&data, handle.looker(), settings) {
        tracing::warn!(%error, "`hansard node status` gets no answer here: the data directory takes no socket");
    }
    let (rpc, metrics) = (&handle.addr, &handle.metrics_addr);
    tracing::info!(node = %name, rpc, metrics, "node runs");
    counters.register(&handle.looker().registry());
    scans.register(&handle.looker().registry());
    let export = record.clone().zip(export);
    let export = export.map(|(record, folder)| tokio::spawn(worker::host(record, format!("export@{name}"), folder)));
    let keeper = record.clone().zip(keeper).map(|(record, keeper)| tokio::spawn(files::host(record, keeper)));
    let search = record.zip(search);
    let search = search.map(|(record, folder)| tokio::spawn(search::host(record, format!("search@{name}"), folder)));
    let digest = digest.map(|digest| tokio::spawn(digest::host(digest)));
    let scan = scan.map(|scan| tokio::spawn(scan::host(scan)));
    let workers: Vec<_> = export.into_iter().chain(search).chain(digest).chain(keeper).chain(scan).collect();
    let stopped = tokio::select! {
        signal = stop_signal() => Ok(signal?),
        why = handle.misplaced() => Err(why),
        never = requests::answer(&handle, &data) => match never {},
    };
    tracing::info!(node = %name, signal = stopped.as_ref().ok(), "node drains");
    workers.iter().for_each(JoinHandle::abort);
    handle.shutdown().await;
    if let Err(why) = stopped {
        anyhow::bail!("{name} must not go on: {why}");
    }
    tracing::info!(node = %name, "node ends");
    Ok(Exit::Ok)
}

/// How long a worker beside the node waits for others before it says so.
const PATIENCE: Duration = Duration::from_secs(60);

/// The record as workers beside the node are to reach it, if there are to be any.
fn hosted(settings: &NodeSettings, config: &NodeConfig) -> Result<Option<Record>> {
    let NodeSettings { export_folder, digest_config, search_folder, files, .. } = settings;
    if export_folder.is_none() && digest_config.is_none() && search_folder.is_none() && files.is_none() {
        return Ok(None);
    }
    let tls = match (&config.tls, &settings.worker_tls_cert, &settings.worker_tls_key) {
        (None, ..) => None,
        (Some(own), Some(cert), Some(key)) => {
            let tls = TlsPaths { cert: cert.clone(), key: key.clone(), ca: own.ca.clone() };
            tls.check(Role::Worker).context("bad configuration")?;
            Some(tls)
        }
        _ => anyhow::bail!(
            "bad configuration: workers beside the node need a certificate of their own: give worker_tls_cert and worker_tls_key"
        ),
    };
    let own = config.advertise.clone().unwrap_or_else(|| config.listen.clone());
    let nodes = std::iter::once(own).chain(config.seeds.iter().cloned()).collect();
    let record = RecordConfig { nodes, site: config.site.clone(), tls, patience: PATIENCE };
    Ok(Some(Record::new(record, Arc::new(TcpTransport))?))
}

fn node_id(text: &str) -> Result<u64> {
    let wrong = || {
        format!(
            "bad configuration: rejoin is {text:?}; give it the node's id, a number, as `hansard cluster status` shows it"
        )
    };
    text.parse().with_context(wrong)
}

fn keyring(file: PathBuf) -> Result<Arc<Keyring>> {
    Ok(Arc::new(KeyFile(file).keyring().context("bad configuration")?))
}

fn config(settings: &mut NodeSettings) -> Result<NodeConfig> {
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
        tls: settings::mutual_tls(tls_cert, tls_key, tls_ca)?,
        allow_plaintext: settings.allow_plaintext,
        heartbeat: Duration::from_millis(settings.heartbeat_ms),
        election: Duration::from_millis(settings.election_ms),
        log_bytes: settings.log_bytes,
        snapshot_bytes_per_second: settings.snapshot_bytes_per_second,
        keys: settings.cluster_key.clone().map(keyring).transpose()?,
        forget_within: Duration::from_secs(settings.forget_within_s),
        memory: Memory {
            block_cache: settings.block_cache_bytes,
            write_buffers: settings.write_buffer_bytes,
            log_cache: settings.log_cache_bytes,
            shard_cache: settings.shard_cache_bytes,
        },
        ..NodeConfig::new(name, settings.site.clone(), settings.data.clone())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_are_those_of_a_node() {
        let mut settings = NodeSettings { name: Some("node1".to_owned()), ..NodeSettings::default() };
        let standard = NodeConfig::new("node1".to_owned(), "default".to_owned(), PathBuf::from("data/node"));
        assert_eq!(format!("{:?}", config(&mut settings).unwrap()), format!("{standard:?}"));
    }
}
