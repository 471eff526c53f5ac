//! The settings of `hansard node`, and the `NodeConfig` that they give. Restore and recovery take the same ones.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hansard_node::{Memory, NodeConfig};
use hansard_runtime::net::Transport;
use hansard_storage::{KeyFile, KeySource, Keyring};

use super::table::{Flags, settings};
use crate::settings;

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
        reach: Vec<String>, "ADVERTISED=HOST:PORT,...", "", "How this process gets to nodes that it does not reach at the address that they advertise, separated by commas, such as node3.example.com:7400=10.1.0.7:7400";
        bootstrap_expect: u32, "N", "0", "How many nodes found the cluster, once all of them say that their disks are empty; 0 never founds one";
        rejoin: Option<String>, "NODE_ID", "", "Begin anew, as a new node, if the data directory is that of the node with this id: its files are put aside in the same directory. With any other node's directory it does nothing, so it may stay set";
        shards: usize, "N", "12", "How many shards to found the cluster with";
        for_load_tests: bool, "BOOL", "false", "Found the cluster for load tests, so that it serves trunks and simulated people; all founders must agree. It counts only at the founding, and is on the cluster's record for good";
        tls_cert: Option<PathBuf>, "FILE", "", "This node's certificate, a PEM chain with the DNS name node.hansard.internal";
        tls_key: Option<PathBuf>, "FILE", "", "The certificate's private key, PEM";
        tls_ca: Option<PathBuf>, "FILE", "", "The authorities that nodes' and routers' certificates come from, PEM";
        allow_plaintext: bool, "BOOL", "false", "Speak plaintext beyond loopback, where everybody who reaches the port is believed";
        cluster_key: Option<PathBuf>, "FILE", "", "The cluster's keys, with which the node seals all texts that it stores, as `hansard key make` makes them; the same file on every node";
        heartbeat_ms: u64, "MS", "250", "Milliseconds between the signs of life of a node; one that is silent for three of them is held to be lost";
        election_ms: u64, "MS", "1000", "The shortest election timeout, in milliseconds, for leaders whose loss nothing else shows";
        drain_wait_s: u64, "S", "0", "Seconds, at most 90, that a node which is told to stop goes on serving while another voter of its shards stops, is away or catches up; a second signal ends the wait. For sites that are updated independently";
        log_bytes: u64, "BYTES", "536870912", "Bytes of the log that the node keeps for others that are behind; older entries are only in the state";
        snapshot_bytes_per_second: u64, "BYTES", "25165824", "Bytes a second of snapshots, with which other nodes catch up, that the node sends, as many that it takes in, and as many of old log entries that it sends";
        forget_within_s: u64, "S", "3600", "Seconds within which what was erased leaves the disk, older files and the log included; see docs/security.md";
        block_cache_bytes: usize, "BYTES", "268435456", "Memory for blocks of the state that were read";
        write_buffer_bytes: usize, "BYTES", "201326592", "Memory for rows of the state that are to be written";
        log_cache_bytes: usize, "BYTES", "67108864", "Memory for the newest entries of the log";
        shard_cache_bytes: usize, "BYTES", "16777216", "Memory for rooms, members and newest requests of one shard that are used again and again";
        export_folder: Option<PathBuf>, "DIR", "", "Export the whole record into this folder, live, beside the node; one node of a cluster is enough";
        digest_config: Option<PathBuf>, "FILE", "", "Write e-mails to people who are away, beside the node, with the settings of hansard worker digest in this file; a second node may do so, too, and nobody is written to twice";
        push_config: Option<PathBuf>, "FILE", "", "Notify browsers that have no page open, beside the node, with the settings of hansard worker push in this file";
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
pub(crate) struct OfflineNodeArgs {
    /// The node's TOML file with settings.
    #[arg(long, env = "HANSARD_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    flags: Flags<NodeSettings>,
}

impl OfflineNodeArgs {
    /// The configuration with which the node would start.
    pub(crate) fn config(&self) -> Result<NodeConfig> {
        config(&mut settings::load(self.config.as_deref(), &self.flags)?)
    }

    /// The transport by which the node reaches the others.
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
