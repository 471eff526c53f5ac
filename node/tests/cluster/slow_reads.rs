//! Tests for a node whose reader threads are all busy.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use futures_util::future::join_all;
use hansard_domain::{PersonId, ShardId};
use hansard_node::{Seams, run};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call},
    convert::bytes,
};
use hansard_storage::{Engine, EngineError, OpenEngine, Options, RocksOptions, Store, View, WriteBatch};
use tokio::sync::RwLock;

use crate::{
    harness::{Cluster, eventually, seams},
    link::Link,
    router::{Router, principal},
};

const ALICE: PersonId = PersonId::from_bytes([1; 16]);
const READER_THREADS: usize = 8;

/// Blocks the lookups of reader threads while it is locked for writing.
#[derive(Default)]
struct Gate {
    lock: RwLock<()>,
    waiting: AtomicUsize,
}

struct GatedEngine(Arc<dyn Engine>, Arc<Gate>);

impl View for GatedEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        if std::thread::current().name() == Some("row-reader") {
            self.1.waiting.fetch_add(1, Ordering::SeqCst);
            drop(self.1.lock.blocking_read());
            self.1.waiting.fetch_sub(1, Ordering::SeqCst);
        }
        self.0.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut (dyn FnMut(&[u8], &[u8]) -> bool + '_),
    ) -> Result<(), EngineError> {
        self.0.scan(from, to, reverse, visit)
    }
}

impl Engine for GatedEngine {
    fn write(&self, batch: WriteBatch) -> Result<(), EngineError> {
        self.0.write(batch)
    }

    fn flush(&self) -> Result<(), EngineError> {
        self.0.flush()
    }

    fn view(&self) -> Box<dyn View> {
        self.0.view()
    }
}

fn seams_with(gate: Arc<Gate>) -> Seams {
    let open = move |options: Options| {
        let (real, gate) = (hansard_storage::Seams::real(&options, RocksOptions::default()), gate.clone());
        let open_real = real.engine;
        let engine: OpenEngine = Box::new(move |check| Ok(Arc::new(GatedEngine(open_real(check)?, gate))));
        let fatal = Arc::new(|what: &str| eprintln!("storage failed: {what}"));
        Store::open(options, hansard_storage::Seams { engine, fatal, ..real })
    };
    Seams { open: Some(Arc::new(open)), ..seams() }
}

// Promise clients-are-isolated: Routers notice a backlog of reads, and sends do not wait for it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ping_waits_for_queued_reads_but_a_send_does_not() {
    let (mut cluster, gate) = (Cluster::planned(1, |_| {}), Arc::<Gate>::default());
    cluster.nodes[0] = Some(run(cluster.configs[0].clone(), seams_with(gate.clone())).await.unwrap());
    cluster.ready().await;
    let (router, link) = (Router::new(&cluster), Link::open(&cluster.address(0)).await.unwrap());
    let room = router.create_room(ALICE).await;
    let shard = router.shard_of(room).await;
    let read = wire::ReadHistory { room: bytes(room), limit: 1, limit_bytes: 1_024, ..Default::default() };

    let closed = gate.lock.write().await;
    let reads = (0..READER_THREADS).map(|_| router.call(shard, principal(ALICE), Call::ReadHistory(read.clone())));
    let others = async {
        eventually("all reader threads are busy", || gate.waiting.load(Ordering::SeqCst) == READER_THREADS).await;
        let mut ping = std::pin::pin!(link.call(ShardId::META, 0, None, Call::Ping(wire::Done::default())));
        tokio::select! {
            biased;
            _ = &mut ping => panic!("the ping passed the reads"),
            seq = router.send_message(ALICE, room, "not delayed") => assert_eq!(seq, 2),
        }
        drop(closed);
        ping.await.unwrap();
    };
    let (pages, ()) = tokio::join!(join_all(reads), others);
    assert!(pages.iter().all(Result::is_ok));
    cluster.shutdown().await;
}
