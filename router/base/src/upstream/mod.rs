//! Calls to the nodes: one link to each, batched in both directions, with retries that find the shard's leader.

mod batch;
mod call;
mod caller;
mod conn;
mod feeds;
mod growth;
mod histories;
mod link;
pub mod marks;
mod near;
#[cfg(test)]
mod overload_tests;
mod pages;
mod read_limit;
mod shards;
mod waiting;
mod window;

use std::collections::{HashMap, HashSet};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use hansard_domain::placement::HomeSlots;
use hansard_domain::{NodeId, PersonId, ShardId};
use hansard_proto::cluster::v1::{LinkHello, Signal};
use hansard_runtime::net::{Relayed, RemoteNode, Tls};
use hansard_runtime::shares::Shares;
use tokio::sync::Notify;
use tokio::sync::futures::Notified;
use tokio::time::Instant;

pub use call::{FailedAttempt, Ticket};
pub use caller::Caller;
pub use conn::Conn;
pub use feeds::{Feeds, Start};
pub use histories::HistoryBatch;
pub use link::{LinkError, OpenLink};
pub use shards::{BatchedRead, ShardReply};

use crate::conn_id::ConnId;
use crate::directory::{Alternates, Directory, Target};
use crate::limits::PAGES_PER_PERSON;
use crate::metrics::Metrics;
use crate::seams::Seams;
use batch::Item;

/// The open links to all nodes, and the calls over them.
pub struct Upstream {
    directory: Arc<Directory>,
    seams: Seams,
    tls: Option<Arc<Tls>>,
    /// The transport of all links, which routes around failed ones.
    relays: Arc<Relayed>,
    hello: LinkHello,
    metrics: Arc<Metrics>,
    conns: RwLock<HashMap<NodeId, Arc<Conn>>>,
    generation: AtomicU64,
    review: Notify,
    /// Notified when a link ends. It wakes the tasks that hold another address of an already linked node.
    unlinked: Notify,
    /// Notified when any shard's leader changes. It wakes the calls that wait for a leader.
    leader_changes: Notify,
    /// Permits for the paged reads in flight, by user and shard.
    pages: Shares<(PersonId, ShardId)>,
}

impl Upstream {
    /// Starts without links; see [`Upstream::connect`].
    pub fn new(
        directory: Arc<Directory>,
        seams: Seams,
        tls: Option<Arc<Tls>>,
        hello: LinkHello,
        metrics: Arc<Metrics>,
    ) -> Self {
        let (conns, generation) = (RwLock::default(), AtomicU64::new(1));
        let (review, unlinked, leader_changes) = (Notify::new(), Notify::new(), Notify::new());
        let pages = Shares::new(PAGES_PER_PERSON);
        let relays = Relayed::new(seams.transport.clone(), tls.clone());
        Self {
            directory,
            seams,
            tls,
            relays,
            hello,
            metrics,
            conns,
            generation,
            review,
            unlinked,
            leader_changes,
            pages,
        }
    }

    /// Keeps the routes around failed links up to date. Never returns.
    pub async fn maintain_relays(&self) {
        let nodes = || {
            let remote = self.directory.nodes().into_iter().filter(|node| node.site != self.hello.site);
            remote
                .map(|it| RemoteNode { is_up: self.conn(it.id).is_some(), address: it.address, site: it.site })
                .collect()
        };
        self.relays.maintain(&nodes).await;
    }

    pub fn site(&self) -> &str {
        &self.hello.site
    }

    /// The other gRPC routers that this router advertises to its clients.
    pub fn alternates(&self) -> Alternates {
        self.directory.alternates(&self.hello.site, &self.hello.client_address)
    }

    /// Like [`Self::alternates`], for WebSocket.
    pub fn ws_alternates(&self) -> Alternates {
        self.directory.ws_alternates(&self.hello.site, &self.hello.client_ws_address)
    }

    /// See [`Directory::home_slots`].
    pub fn home_slots(&self) -> HomeSlots {
        self.directory.home_slots()
    }

    pub fn directory(&self) -> &Directory {
        &self.directory
    }

    /// Completes once the placement has changed, which may have added or removed nodes.
    pub fn review_due(&self) -> Notified<'_> {
        self.review.notified()
    }

    /// Completes when the next link is unregistered.
    pub fn link_removed(&self) -> Notified<'_> {
        self.unlinked.notified()
    }

    /// Signals that the placement has changed, which completes [`Self::review_due`].
    pub fn placement_changed(&self) {
        self.review.notify_one();
    }

    /// Handles a shard's change of leader: calls that wait for the former leader are retried.
    pub fn leader_changed(&self, shard: ShardId, leader: NodeId) {
        for conn in self.conns().into_iter().filter(|conn| conn.id.node != leader) {
            conn.deposed(shard);
        }
        self.leader_changes.notify_waiters();
    }

    pub fn expire_calls(&self, now: Instant) {
        self.conns().iter().for_each(|conn| conn.expire(now));
    }

    /// Returns the number of open links, and the number of calls that await responses.
    pub fn load(&self) -> (usize, usize) {
        let conns = self.conns();
        (conns.len(), conns.iter().map(|conn| conn.in_flight()).sum())
    }

    /// Returns whether many users' reads are waiting for a shard that is not stalled.
    pub fn has_read_backlog(&self) -> bool {
        let now = Instant::now();
        self.conns().iter().any(|conn| conn.has_read_backlog(now))
    }

    /// Returns whether the home office of the target's shard is another office, and none of its nodes is linked.
    pub fn is_home_unreachable(&self, target: Target) -> bool {
        let home = self.directory.home_site(target).filter(|home| *home != self.hello.site);
        home.is_some_and(|home| self.directory.nodes_at(&home).into_iter().all(|node| self.conn(node).is_none()))
    }

    pub fn links(&self) -> HashSet<ConnId> {
        self.conns().iter().map(|conn| conn.id).collect()
    }

    /// Sends a signal to the leader of its room's shard, or of the user's home shard. If that leader is unreachable,
    /// another node is used, since every node forwards the signals that concern all routers.
    pub fn signal(&self, target: Target, signal: Signal) {
        let leader = self.directory.route(target).and_then(|route| route.leader);
        let conn = leader.and_then(|node| self.conn(node)).or_else(|| self.conns().into_iter().next());
        if let Some(conn) = conn {
            let _ = conn.send(Item::Signal(signal));
        }
    }

    pub fn signal_all(&self, signal: &Signal) {
        for conn in self.conns() {
            let _ = conn.send(Item::Signal(signal.clone()));
        }
    }

    /// Returns a random duration between 0.5 and 1.5 times `around`.
    pub fn jittered(&self, around: Duration) -> Duration {
        let micros = u64::try_from(around.as_micros()).unwrap_or(u64::MAX);
        Duration::from_micros(micros / 2 + self.seams.entropy.below(micros))
    }

    fn conn(&self, node: NodeId) -> Option<Arc<Conn>> {
        self.conns.read().unwrap_or_else(PoisonError::into_inner).get(&node).cloned()
    }

    fn conns(&self) -> Vec<Arc<Conn>> {
        self.conns.read().unwrap_or_else(PoisonError::into_inner).values().cloned().collect()
    }

    /// Lets calls use a link. Returns false if its node is linked already.
    pub fn register(&self, conn: &Arc<Conn>) -> bool {
        let mut conns = self.conns.write().unwrap_or_else(PoisonError::into_inner);
        if conns.contains_key(&conn.id.node) {
            return false;
        }
        conns.insert(conn.id.node, conn.clone());
        true
    }

    /// Stops calls from using a link.
    pub fn unregister(&self, id: ConnId) {
        self.conns.write().unwrap_or_else(PoisonError::into_inner).remove(&id.node);
        self.unlinked.notify_waiters();
    }
}
