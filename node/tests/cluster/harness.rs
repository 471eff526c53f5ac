//! A test cluster whose nodes can be started, killed and restarted.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

use hansard_node::{AppliedPositions, NodeConfig, NodeHandle, RunError, Seams, run};
use hansard_runtime::{OsEntropy, SystemClock, net::TcpTransport};
use hansard_storage::{OpenError, Options, RocksOptions, Store};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// The sites that nodes are assigned to, in round-robin order.
const SITES: [&str; 3] = ["boston", "denver", "bangalore"];

/// A test cluster. Nodes are addressed by index, and a stopped node is `None`.
pub(crate) struct Cluster {
    pub(crate) configs: Vec<NodeConfig>,
    pub(crate) nodes: Vec<Option<NodeHandle>>,
    dirs: Vec<TempDir>,
}

pub(crate) fn seams() -> Seams {
    let (transport, clock, entropy) = (Arc::new(TcpTransport), Arc::new(SystemClock), Arc::new(OsEntropy));
    Seams { transport, clock, entropy, open: Some(Arc::new(open)) }
}

/// Opens a store whose failure does not abort the process. A failing test removes the directories of its running nodes.
/// An abort would then lose that test's output and kill all other tests.
fn open(options: Options) -> Result<Store, OpenError> {
    let fatal = Arc::new(|what: &str| eprintln!("storage failed: {what}"));
    let seams = hansard_storage::Seams { fatal, ..hansard_storage::Seams::real(&options, RocksOptions::default()) };
    Store::open(options, seams)
}

/// Returns an address that stays free until its node listens on it, and while that node is down. Each address has its
/// own loopback IP, because a port on 127.0.0.1 could be assigned to another socket in the meantime.
pub(crate) fn free_address() -> String {
    static NEXT_HOST: AtomicU32 = AtomicU32::new(0);
    let (process, number) = (std::process::id(), NEXT_HOST.fetch_add(1, Ordering::Relaxed));
    let any_port = format!("127.{}.{}.{}:0", 1 + (process >> 8) % 250, process % 256, 1 + number % 250);
    std::net::TcpListener::bind(any_port).unwrap().local_addr().unwrap().to_string()
}

pub(crate) fn config(at: usize, dir: &TempDir, listen: &str, seeds: &[String], expect: u32) -> NodeConfig {
    NodeConfig {
        listen: listen.to_owned(),
        metrics_listen: "127.0.0.1:0".to_owned(),
        seeds: seeds.to_vec(),
        bootstrap_expect: expect,
        shards: 3,
        heartbeat: Duration::from_millis(150),
        election: Duration::from_millis(700),
        ..NodeConfig::new(format!("n{at}"), SITES[at % SITES.len()], dir.path())
    }
}

impl Cluster {
    /// Starts `count` nodes and waits until they have bootstrapped a cluster.
    pub(crate) async fn start(count: usize) -> Self {
        Self::start_with(count, |_| {}).await
    }

    pub(crate) async fn start_with(count: usize, change: impl Fn(&mut NodeConfig)) -> Self {
        let mut cluster = Self::planned(count, change);
        for at in 0..count {
            cluster.restart(at).await;
        }
        cluster.ready().await;
        cluster.wait_applied().await;
        cluster
    }

    /// Prepares the configurations of `count` nodes without starting them.
    pub(crate) fn planned(count: usize, change: impl Fn(&mut NodeConfig)) -> Self {
        let addresses: Vec<String> = (0..count).map(|_| free_address()).collect();
        let mut cluster = Self { configs: Vec::new(), nodes: Vec::new(), dirs: Vec::new() };
        for (at, address) in addresses.iter().enumerate() {
            let dir = tempfile::tempdir().unwrap();
            cluster.configs.push(config(at, &dir, address, &addresses, count as u32));
            cluster.dirs.push(dir);
            cluster.nodes.push(None);
        }
        cluster.configs.iter_mut().for_each(change);
        cluster
    }

    /// Starts an additional node that knows the seeds but is not a seed itself, and returns its index.
    pub(crate) async fn add(&mut self) -> usize {
        self.add_at(SITES[self.configs.len() % SITES.len()]).await
    }

    pub(crate) async fn add_at(&mut self, site: &str) -> usize {
        let at = self.configs.len();
        let dir = tempfile::tempdir().unwrap();
        let seeds = self.configs[0].seeds.clone();
        let config = config(at, &dir, &free_address(), &seeds, seeds.len() as u32);
        self.configs.push(NodeConfig { site: site.to_owned(), ..config });
        self.dirs.push(dir);
        self.nodes.push(None);
        self.restart(at).await;
        at
    }

    pub(crate) async fn restart(&mut self, at: usize) {
        self.nodes[at] = Some(self.try_start(at).await.unwrap());
    }

    /// Starts a node that always treats its disk as nearly full.
    pub(crate) async fn restart_full(&mut self, at: usize) {
        let open_full = |options| open(Options { ballast_bytes: 0, stop_accepting_below: u64::MAX, ..options });
        let seams = Seams { open: Some(Arc::new(open_full)), ..seams() };
        self.nodes[at] = Some(run(self.configs[at].clone(), seams).await.unwrap());
    }

    pub(crate) async fn try_start(&self, at: usize) -> Result<NodeHandle, RunError> {
        run(self.configs[at].clone(), seams()).await
    }

    /// Stops a node as a crash would.
    pub(crate) async fn kill(&mut self, at: usize) {
        self.nodes[at].take().unwrap().kill().await;
    }

    pub(crate) async fn ready(&self) {
        eventually("all nodes are ready", || self.nodes.iter().flatten().all(NodeHandle::ready)).await;
    }

    /// Waits until all running nodes have applied every acknowledged write.
    pub(crate) async fn wait_applied(&self) {
        let pages = || self.nodes.iter().flatten().map(|node| node.inspector().metrics());
        let target = AppliedPositions::highest(&pages().collect::<Vec<_>>());
        eventually("all nodes have applied all writes", || pages().all(|page| target.reached_by(&page))).await;
    }

    pub(crate) fn id(&self, at: usize) -> u64 {
        self.nodes[at].as_ref().unwrap().id
    }

    /// Sends a GET request to a node's probe and metrics listener, and returns the response body.
    pub(crate) async fn probe(&self, at: usize, path: &str) -> String {
        let address = &self.nodes[at].as_ref().unwrap().metrics_addr;
        let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
        let request = format!("GET {path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        response.split_once("\r\n\r\n").expect("a head and a body").1.to_owned()
    }

    pub(crate) fn address(&self, at: usize) -> String {
        self.configs[at].listen.clone()
    }

    /// Stops all nodes and returns their directories, which are deleted when dropped.
    pub(crate) async fn shutdown(mut self) -> Vec<TempDir> {
        let running: Vec<NodeHandle> = self.nodes.iter_mut().filter_map(Option::take).collect();
        let stopping = running.into_iter().map(NodeHandle::shutdown);
        futures_util::future::join_all(stopping).await;
        self.dirs
    }
}

/// Waits until `done` returns true. Panics after a minute, which is enough even for a very slow machine.
pub(crate) async fn eventually(description: &str, mut done: impl FnMut() -> bool) {
    for _ in 0..1_200 {
        if done() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("timed out after a minute waiting until {description}");
}

/// Waits until the value of a node's metric satisfies `condition`.
pub(crate) async fn wait_for_metric(cluster: &Cluster, at: usize, name: &str, condition: impl Fn(f64) -> bool) {
    let mut last = String::new();
    for _ in 0..600 {
        last = cluster.probe(at, "/metrics").await;
        let value = last.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
        if value.is_some_and(&condition) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("{name} did not reach the expected value within a minute:\n{last}");
}
