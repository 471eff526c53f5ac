//! Routes a worker's connections around a failed link (ADR 38). A worker has no permanent connection to every node, so
//! it looks for a relay only after it has failed to connect.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use hansard_runtime::net::{BoxFuture, BoxIo, Listener, Relayed, RemoteNode, Tls, Transport};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::locations::NodeLocation;

/// How long a node counts as down after a failed attempt. A worker that still needs the node tries again sooner.
const FAILURE_TTL: Duration = Duration::from_secs(30);

/// The nodes at other sites by address, each with its site and the time of its last attempt, if that failed.
type Nodes = BTreeMap<String, (String, Option<Instant>)>;

pub(crate) struct WorkerTransport {
    relayed: Arc<Relayed>,
    nodes: Arc<Mutex<Nodes>>,
    /// The task that maintains the routes. The first failure starts it.
    task: OnceLock<JoinHandle<()>>,
}

impl WorkerTransport {
    pub(crate) fn new(direct: Arc<dyn Transport>, tls: Option<Arc<Tls>>) -> Arc<Self> {
        Arc::new(Self { relayed: Relayed::new(direct, tls), nodes: Arc::default(), task: OnceLock::new() })
    }

    /// Sets the nodes that may need a relay, or serve as one.
    pub(crate) fn set_remote_nodes<'a>(&self, remote: impl Iterator<Item = &'a NodeLocation>) {
        let mut nodes = lock(&self.nodes);
        let failed_at = |address: &String| nodes.get(address).and_then(|(_, at)| *at);
        *nodes = remote.map(|node| (node.address.clone(), (node.site.clone(), failed_at(&node.address)))).collect();
    }
}

async fn maintain(relayed: Arc<Relayed>, nodes: Arc<Mutex<Nodes>>) {
    let list = || {
        let nodes = lock(&nodes).clone().into_iter();
        let is_up = |failed_at: Option<Instant>| failed_at.is_none_or(|at| at.elapsed() > FAILURE_TTL);
        nodes.map(|(address, (site, failed_at))| RemoteNode { address, site, is_up: is_up(failed_at) }).collect()
    };
    relayed.maintain(&list).await;
}

fn lock(nodes: &Mutex<Nodes>) -> MutexGuard<'_, Nodes> {
    nodes.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Transport for WorkerTransport {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        self.relayed.connect(address)
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        self.relayed.listen(address)
    }

    fn redirect_for(&self, address: &str) -> Option<&str> {
        self.relayed.redirect_for(address)
    }

    fn record_attempt(&self, address: &str, succeeded: bool) {
        match lock(&self.nodes).get_mut(address) {
            Some((_, failed_at)) => *failed_at = (!succeeded).then(Instant::now),
            None => return,
        }
        // An attempt is also given up when the runtime shuts down.
        if !succeeded && let Ok(runtime) = tokio::runtime::Handle::try_current() {
            self.task.get_or_init(|| runtime.spawn(maintain(self.relayed.clone(), self.nodes.clone())));
        }
    }
}

impl Drop for WorkerTransport {
    fn drop(&mut self) {
        if let Some(task) = self.task.get() {
            task.abort();
        }
    }
}
