//! Routes connections around a failed link between two sites, through a node at a third site (ADR 38).

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::future::join_all;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;
use tonic::transport::Channel;

use super::channel::CONNECT_TIMEOUT;
use super::{BoxFuture, BoxIo, Listener, Role, Tls, Transport, channel, tunnel};

/// The pause between two reviews, which check for each remote node whether it needs a relay.
pub const RELAY_PERIOD: Duration = Duration::from_millis(500);
/// How many direct probes in a row must succeed before a relay is dropped, so that a flapping link stays bypassed.
const STABLE_PROBES: u32 = 10;
/// The maximum number of reviews between two searches for a relay to a node that stays down.
const MAX_BACKOFF: usize = 8;
/// The first bytes that an HTTP/2 client sends. A server responds with its settings.
const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// A node at another site.
#[derive(Clone, Debug)]
pub struct RemoteNode {
    /// The node's advertised address.
    pub address: String,
    pub site: String,
    /// Whether this process has a working connection to the node, direct or relayed.
    pub is_up: bool,
}

/// A transport that connects through a relay where the direct link has failed.
pub struct Relayed {
    direct: Arc<dyn Transport>,
    tls: Option<Arc<Tls>>,
    /// The active routes, by target address.
    routes: Mutex<BTreeMap<String, Route>>,
}

struct Route {
    relay: String,
    channel: Channel,
    /// Dropping this closes the route's connections, so that their users reconnect.
    open: watch::Sender<()>,
}

impl Route {
    fn connect(&self, target: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        let (relay, target, mut open) = (self.channel.clone(), target.to_owned(), self.open.subscribe());
        let closed = async move { while open.changed().await.is_ok() {} };
        Box::pin(async move { tunnel::open(relay, &target, closed).await })
    }
}

/// The results of earlier reviews of a node.
#[derive(Clone, Copy, Default)]
struct Probes {
    /// The number of consecutive reviews in which the node was down and had no relay.
    down: usize,
    /// The number of searches for a relay so far. Each search tries the next candidate.
    searches: usize,
    /// The number of consecutive successful direct probes.
    direct: u32,
}

impl Relayed {
    /// Wraps a transport. All connections are direct until [`Relayed::maintain`] finds a failed link.
    pub fn new(direct: Arc<dyn Transport>, tls: Option<Arc<Tls>>) -> Arc<Self> {
        Arc::new(Self { direct, tls, routes: Mutex::default() })
    }

    pub fn direct(&self) -> &dyn Transport {
        &*self.direct
    }

    /// Returns the address of the node that relays connections to `address`, if any.
    pub fn relay_to(&self, address: &str) -> Option<String> {
        self.routes().get(address).map(|route| route.relay.clone())
    }

    /// Keeps the routes up to date. It sends nothing while all nodes are up and reached directly, and never returns.
    pub async fn maintain(&self, nodes: &(dyn Fn() -> Vec<RemoteNode> + Sync)) {
        let mut probes: BTreeMap<String, Probes> = BTreeMap::new();
        loop {
            tokio::time::sleep(RELAY_PERIOD).await;
            let nodes = nodes();
            self.routes().retain(|address, _| nodes.iter().any(|node| node.address == *address));
            let reviews = nodes
                .iter()
                .map(|node| self.review(node, &nodes, probes.get(&node.address).copied().unwrap_or_default()));
            let reviewed = join_all(reviews.collect::<Vec<_>>()).await;
            probes = nodes.into_iter().map(|node| node.address).zip(reviewed).collect();
        }
    }

    async fn review(&self, node: &RemoteNode, all: &[RemoteNode], before: Probes) -> Probes {
        let address = &node.address;
        let Probes { down, searches, direct } = before;
        if self.relay_to(address).is_some() {
            let (is_direct, works) = tokio::join!(self.probe(self.direct.connect(address), address), async {
                node.is_up || self.probe(self.connect(address), address).await
            });
            let direct = if is_direct { direct + 1 } else { 0 };
            if !works || direct >= STABLE_PROBES {
                tracing::info!(address, direct_link_works = is_direct, "no longer relaying connections to a node");
                self.routes().remove(address);
            }
            return Probes { down: 0, searches, direct };
        }
        if node.is_up {
            return Probes::default();
        }
        let is_due = down < MAX_BACKOFF || down % MAX_BACKOFF == 0;
        if is_due {
            self.search(node, all, searches).await;
        }
        Probes { down: down + 1, searches: searches + usize::from(is_due), direct: 0 }
    }

    /// Tries one node as a relay. The direct probe comes last, so that a node which has just started gets no relay.
    async fn search(&self, node: &RemoteNode, all: &[RemoteNode], turn: usize) {
        let can_relay =
            |other: &&RemoteNode| other.is_up && other.site != node.site && self.relay_to(&other.address).is_none();
        let candidates: Vec<&RemoteNode> = all.iter().filter(can_relay).collect();
        let Some(relay) = turn.checked_rem(candidates.len()).map(|at| candidates[at].address.clone()) else { return };
        let Ok(channel) = channel(self.direct.clone(), &relay, self.tls.clone(), Role::Node) else { return };
        let (route, address) = (Route { relay, channel, open: watch::Sender::new(()) }, &node.address);
        if self.probe(route.connect(address), address).await && !self.probe(self.direct.connect(address), address).await
        {
            tracing::warn!(address, relay = route.relay, "the direct link to a node has failed; using a relay");
            self.routes().insert(address.clone(), route);
        }
    }

    /// Returns whether the node responds in time. An accepted connection is not enough, because a proxy may have
    /// accepted it.
    async fn probe(&self, connecting: BoxFuture<'static, io::Result<BoxIo>>, address: &str) -> bool {
        let handshake = async {
            let mut io = connecting.await?;
            if let Some(tls) = &self.tls {
                return tls.connect(io, address, Role::Node).await.map(drop);
            }
            io.write_all(HTTP2_PREFACE).await?;
            io.read_u8().await.map(drop)
        };
        matches!(tokio::time::timeout(CONNECT_TIMEOUT, handshake).await, Ok(Ok(())))
    }

    fn routes(&self) -> MutexGuard<'_, BTreeMap<String, Route>> {
        self.routes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Transport for Relayed {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        let relayed = self.routes().get(address).map(|route| route.connect(address));
        relayed.unwrap_or_else(|| self.direct.connect(address))
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        self.direct.listen(address)
    }

    fn redirect_for(&self, address: &str) -> Option<&str> {
        self.direct.redirect_for(address)
    }
}
