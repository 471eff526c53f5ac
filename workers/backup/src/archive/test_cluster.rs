//! Runs nodes with one room shard in the test's process, with a clock that the test can advance.

use std::fs;
use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::atomic::{AtomicI64, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::ShardId;
use hansard_domain::archive::ArchiveChange;
use hansard_domain::limits::LEAVES_PER_ROW;
use hansard_domain::meta::compliance::audit::trusted_time;
use hansard_node::{NodeConfig, NodeHandle, PageAddress, Seams};
use hansard_record::{ArchivedObject, Record, RecordConfig};
use hansard_runtime::net::TcpTransport;
use hansard_runtime::{Clock, OsEntropy, SystemClock};
use hansard_storage::{OpenError, Options, RocksOptions, Store};
use tempfile::TempDir;

use super::{HistoryStores, format};

pub(super) const DAY_US: i64 = 86_400_000_000;

/// The system's clock, ahead by this many microseconds.
#[derive(Default)]
pub(super) struct AdvancedClock(AtomicI64);

impl Clock for AdvancedClock {
    fn now_us(&self) -> i64 {
        SystemClock.now_us() + self.0.load(Ordering::SeqCst)
    }

    fn uptime_us(&self) -> i64 {
        SystemClock.uptime_us() + self.0.load(Ordering::SeqCst)
    }
}

pub(super) struct Cluster {
    root: TempDir,
    pub(super) clock: Arc<AdvancedClock>,
    pub(super) configs: Vec<NodeConfig>,
    nodes: Vec<Option<NodeHandle>>,
    /// The store of the node that has started last.
    store: Arc<Mutex<Option<Store>>>,
    pub(super) record: Record,
    pub(super) shard: ShardId,
}

/// Each address has its own loopback IP, so that no other socket takes its port while the node is down.
fn free_address() -> String {
    static NEXT_HOST: AtomicU32 = AtomicU32::new(0);
    let (process, number) = (std::process::id(), NEXT_HOST.fetch_add(1, Ordering::Relaxed));
    let any_port = format!("127.{}.{}.{}:0", 1 + (process >> 8) % 250, process % 256, 1 + number % 250);
    TcpListener::bind(any_port).unwrap().local_addr().unwrap().to_string()
}

/// A failing test removes the directories of its running nodes. That must not abort the other tests.
fn open(options: Options) -> Result<Store, OpenError> {
    let fatal = Arc::new(|what: &str| eprintln!("storage failed: {what}"));
    let seams = hansard_storage::Seams { fatal, ..hansard_storage::Seams::real(&options, RocksOptions::default()) };
    Store::open(options, seams)
}

fn connect(nodes: Vec<String>) -> Record {
    let config = RecordConfig { nodes, site: "a".to_owned(), tls: None, retry_timeout: Duration::from_secs(60) };
    Record::new(config, Arc::new(TcpTransport)).unwrap()
}

pub(super) async fn until(what: &str, mut is_done: impl AsyncFnMut() -> bool) {
    let wait = async {
        while !is_done().await {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), wait).await.unwrap_or_else(|_| panic!("timed out until {what}"));
}

impl Cluster {
    pub(super) async fn start(count: u32) -> Self {
        let seeds: Vec<String> = (0..count).map(|_| free_address()).collect();
        let (root, record) = (tempfile::tempdir().unwrap(), connect(seeds.clone()));
        let (clock, configs, nodes, store) = Default::default();
        let mut cluster = Self { root, clock, configs, nodes, store, record, shard: ShardId::META };
        for (at, listen) in seeds.iter().enumerate() {
            cluster.configs.push(NodeConfig {
                listen: listen.clone(),
                metrics_listen: "127.0.0.1:0".to_owned(),
                seeds: seeds.clone(),
                bootstrap_expect: count,
                shards: 1,
                history: Some(Arc::new(cluster.stores())),
                ..NodeConfig::new(format!("n{at}"), "a", cluster.folder(&format!("n{at}")))
            });
            cluster.nodes.push(None);
            cluster.restart(at).await;
        }
        cluster.reconnect().await;
        cluster
    }

    /// Waits until the shard can be archived. A restored cluster needs a new client.
    pub(super) async fn reconnect(&mut self) {
        until("the nodes are ready", async || self.nodes.iter().flatten().all(NodeHandle::ready)).await;
        self.record = connect(self.configs[0].seeds.clone());
        self.shard = self.record.room_shard_list().await.unwrap()[0].id;
        until("the feature level is raised", async || self.plan().await.is_ok()).await;
    }

    pub(super) async fn stop(&mut self, at: usize) {
        self.store.lock().unwrap().take();
        if let Some(node) = self.nodes[at].take() {
            node.kill().await;
        }
    }

    pub(super) async fn restart(&mut self, at: usize) {
        self.stop(at).await;
        let (transport, entropy) = (Arc::new(TcpTransport), Arc::new(OsEntropy));
        let opened = self.store.clone();
        let open = move |options| open(options).inspect(|store| *opened.lock().unwrap() = Some(store.clone()));
        let seams = Seams { transport, clock: self.clock.clone(), entropy, open: Some(Arc::new(open)) };
        self.nodes[at] = Some(hansard_node::run(self.configs[at].clone(), seams).await.unwrap());
    }

    pub(super) async fn end(mut self) {
        for at in 0..self.nodes.len() {
            self.stop(at).await;
        }
    }

    /// Advances the clock of a single node, and with it the trusted time.
    pub(super) async fn advance_days(&mut self, days: i64) {
        // A node that reads the stored trusted time only after the advance would take that for a clock jump. It reads
        // the time when it starts, and stores none while it is current.
        let store = self.store.lock().unwrap().take().expect("the node runs");
        let (meta, since_us) = (store.shard(ShardId::META).unwrap(), self.clock.now_us() - DAY_US / 24);
        let stored_us = || trusted_time(&meta.rows()).unwrap().map(|stored| stored.trusted_us);
        until("the trusted time is stored", async || stored_us() > Some(since_us)).await;
        drop((meta, store));
        self.restart(0).await;
        self.reconnect().await;
        until("the time is trusted", async || self.record.trusted_time_us().await.unwrap() > Some(since_us)).await;
        self.clock.0.fetch_add(days * DAY_US, Ordering::SeqCst);
    }

    pub(super) fn folder(&self, name: &str) -> PathBuf {
        let folder = self.root.path().join(name);
        fs::create_dir_all(&folder).unwrap();
        folder
    }

    pub(super) fn store_folders(&self) -> [PathBuf; 2] {
        ["one", "two"].map(|name| self.folder(name))
    }

    pub(super) fn stores(&self) -> HistoryStores {
        HistoryStores::new(&self.store_folders().map(|folder| folder.display().to_string())).unwrap()
    }

    /// Returns the number of stores that have an object.
    pub(super) fn copies(&self, name: &str) -> usize {
        self.store_folders().iter().filter(|folder| folder.join(name).exists()).count()
    }

    pub(super) async fn objects(&self) -> Vec<ArchivedObject> {
        self.record.list_archive(self.shard).await.unwrap().objects
    }

    pub(super) async fn plan(&self) -> Result<Vec<Bytes>, String> {
        let plan = self.record.plan_archive(self.shard, Duration::ZERO, Bytes::new()).await;
        plan.map(|(pages, _)| pages).map_err(|error| error.to_string())
    }

    /// Adds entries until there are pages to archive, and returns these. Each new cursor is an entry.
    pub(super) async fn fill(&self) -> Vec<Bytes> {
        let names: Vec<String> = (0..LEAVES_PER_ROW).map(|number| format!("filler-{number}")).collect();
        for names in names.chunks(32) {
            let moved = join_all(names.iter().map(|name| self.record.move_cursor(name, self.shard, 0))).await;
            assert!(moved.iter().all(Result::is_ok), "{moved:?}");
        }
        until("there are pages", async || !self.plan().await.unwrap().is_empty()).await;
        self.plan().await.unwrap()
    }

    /// Registers and uploads an object, without archiving its pages.
    pub(super) async fn upload(&self, pages: &[Bytes]) -> Result<Vec<PageAddress>, String> {
        let (object, addresses) = format::pack(self.shard, "", pages, &OsEntropy).unwrap();
        let name = &addresses[0].object;
        let register = ArchiveChange::Register { name: name.clone(), size: object.len() as u64 };
        self.record.change_archive(self.shard, name, &register).await.map_err(|error| error.to_string())?;
        self.stores().upload(&object, &addresses, pages).await.unwrap();
        Ok(addresses)
    }

    /// Leaves an upload that never got pages, and returns its name.
    pub(super) async fn abandon_upload(&self) -> String {
        self.upload(&[Bytes::from_static(b"rows")]).await.unwrap().remove(0).object
    }
}
