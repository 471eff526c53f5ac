//! The simulated hosts: their numbers, names, sites and configuration.

use std::{
    sync::{
        OnceLock,
        atomic::{AtomicU16, Ordering},
    },
    time::Duration,
};

use hansard_node::NodeConfig;

/// The number of machines for nodes. The first [`INITIAL_NODES`] bootstrap the cluster, and the others are switched on
/// later.
pub(crate) const NODES: usize = 5;
pub(crate) const INITIAL_NODES: usize = 3;
pub(crate) const ROUTERS: usize = 2;
/// The number of users.
pub(crate) const CLIENTS: usize = 5;
/// The number of rooms. The first users own one each, and the last two users leave and rejoin.
pub(crate) const ROOMS: usize = 3;
/// The index of the room that requires an invitation.
pub(crate) const PRIVATE_ROOM: usize = 2;
/// The number of room shards. It is less than the number of rooms, so that some rooms share a shard.
pub(crate) const SHARDS: usize = 2;
pub(crate) const SITES: [&str; 3] = ["boston", "denver", "bangalore"];
/// The amount of log that a node keeps: two segments.
const LOG_BYTES: u64 = 512 << 10;
/// The size of snapshot chunks. It is small, so that a transfer can be interrupted and resumed.
const CHUNK_BYTES: usize = 2 << 10;
/// How long a node keeps a replica that has moved away. It is longer than the search for a leader may take, and short
/// enough for the replica to return within a run.
const KEEP_MOVED: Duration = Duration::from_secs(9);
/// The port for cluster traffic. It can be global, because each simulation has its own process.
static PORT: AtomicU16 = AtomicU16::new(7400);
/// The site of each node and router, if the seed draws them.
pub(crate) static DRAWN_SITES: OnceLock<Vec<&str>> = OnceLock::new();
pub(crate) const ROUTER_HTTP_PORT: u16 = 7001;
pub(crate) const ROUTER_METRICS_PORT: u16 = 7002;
pub(crate) const OPERATOR: &str = "operator";

#[derive(Clone, Copy, Debug)]
pub(crate) struct Size {
    pub(crate) nodes: usize,
    pub(crate) initial_nodes: usize,
    pub(crate) routers: usize,
    pub(crate) shards: usize,
}

/// The size for all seeds except those of the office and growth simulations.
pub(crate) const USUAL: Size = Size { nodes: NODES, initial_nodes: INITIAL_NODES, routers: ROUTERS, shards: SHARDS };

/// Whether this user stays in their rooms for the whole run.
pub(crate) fn stays(client: usize) -> bool {
    !(ROOMS..CLIENTS).contains(&client)
}

pub(crate) fn node_name(index: usize) -> String {
    format!("node{index}")
}

pub(crate) fn router_name(index: usize) -> String {
    format!("router{index}")
}

pub(crate) fn client_name(index: usize) -> String {
    format!("client{index}")
}

/// Gives all nodes a new address from their next start. Routers also learn it when they start.
pub(crate) fn change_addresses() {
    PORT.fetch_add(10, Ordering::Relaxed);
}

/// The address at which nodes and routers reach a node.
pub(crate) fn node_address(index: usize) -> String {
    format!("{}:{}", node_name(index), PORT.load(Ordering::Relaxed))
}

pub(crate) fn router_url(index: usize) -> String {
    format!("http://{}:7000", router_name(index))
}

/// Returns the site of a node or router. Unless they are drawn, the sites take turns, in reverse order once each has
/// two nodes.
pub(crate) fn site(index: usize) -> &'static str {
    if let Some(sites) = DRAWN_SITES.get() {
        return sites[index];
    }
    let turn = index % SITES.len();
    SITES[if index < 2 * SITES.len() { turn } else { SITES.len() - 1 - turn }]
}

impl Size {
    pub(crate) fn servers(self) -> Vec<String> {
        (0..self.nodes).map(node_name).chain((0..self.routers).map(router_name)).collect()
    }

    pub(crate) fn all_hosts(self) -> Vec<String> {
        self.servers().into_iter().chain((0..CLIENTS).map(client_name)).collect()
    }

    /// Splits the hosts into those at a site and all others.
    pub(crate) fn split(self, at: &str) -> (Vec<String>, Vec<String>) {
        let here = |host: &String| {
            let number = host.trim_start_matches(char::is_alphabetic).parse::<usize>();
            number.is_ok_and(|number| site(number) == at)
        };
        self.all_hosts().into_iter().partition(here)
    }
}

/// Returns a node's configuration. Each data directory of a machine gets a different node name.
pub(crate) fn node_config(size: Size, index: usize, generation: u64, snapshot_entries: u64) -> NodeConfig {
    let mut config = NodeConfig::new(format!("{}.{generation}", node_name(index)), site(index), "/simulated");
    config.listen = format!("0.0.0.0:{}", PORT.load(Ordering::Relaxed));
    config.metrics_listen = "0.0.0.0:7300".to_owned();
    config.advertise = Some(node_address(index));
    config.seeds = (0..size.initial_nodes).map(node_address).collect();
    // A machine that starts later, or with an empty disk, joins instead of bootstrapping.
    config.bootstrap_expect = if index < size.initial_nodes && generation == 0 { size.initial_nodes as u32 } else { 0 };
    config.shards = size.shards;
    config.allow_plaintext = true;
    config.snapshot_entries = Some(snapshot_entries);
    config.log_bytes = LOG_BYTES;
    config.snapshot_chunk_bytes = CHUNK_BYTES;
    config.keep_moved = KEEP_MOVED;
    crate::archive::configure(&mut config);
    config
}
