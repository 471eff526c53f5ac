//! Maintains one consensus stream to each other node, shared by all shards.
//!
//! Responses are matched to requests by id. While a stream is down, requests fail immediately, and a background task
//! reconnects with exponential backoff. An open stream carries heartbeats, so failures are detected per node, not per
//! shard.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, RwLock};
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::cluster::v1::peer_service_client::PeerServiceClient;
use hansard_runtime::net::{Coalesced, Role, Tls, Transport, channel, checked_channel, is_wrong_reach};
use tokio::sync::Notify;
use tokio::sync::oneshot::error::RecvError;
use tokio::time::Instant;
use tokio::time::error::Elapsed;
use tonic::transport::Channel;

use super::confinement::{Confinement, Withheld};
use super::detector::{Detector, MISSED_HEARTBEATS};
use super::handshake::Handshake;
use super::link::{Link, Receipt};
use super::node_info::NodeInfo;
use super::term_checks::Checked;
use crate::ticks::Ticks;

/// The initial delay before reconnecting, doubled up to [`MAX_BACKOFF`].
const MIN_BACKOFF: Duration = Duration::from_millis(50);
/// The maximum delay before reconnecting, so that a restarted node is found within a second.
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// How long an append may wait in the stream's queue. A full queue drains in about half that time on the slowest link.
const MAX_QUEUE_TIME: Duration = Duration::from_secs(30);
/// The maximum size of a message on a consensus stream. It allows for an append of 1 MiB of entries, one more entry,
/// and framing.
pub const MAX_MESSAGE_BYTES: usize = 4 * 1024 * 1024;

#[derive(Clone)]
pub struct Dial {
    pub transport: Arc<dyn Transport>,
    /// This node's TLS identity, if links are encrypted.
    pub tls: Option<Arc<Tls>>,
    /// The headers that every stream starts with.
    pub handshake: Handshake,
}

/// Why a request got no response.
#[derive(Debug, thiserror::Error)]
pub enum PeerError {
    /// No stream is open, or it broke. The request may have arrived.
    #[error("no link to node {node}")]
    Down { node: u64 },
    /// The request timed out. It may still have arrived.
    #[error("no response from node {node} within {after:?}")]
    TimedOut { node: u64, after: Duration },
    /// This node's own replica is not admitted to consensus. Nothing was sent.
    #[error("this node's replica is not admitted to consensus yet")]
    NotAdmitted,
    /// The node does not serve the shard, and did not process the request.
    #[error("node {node} does not serve the shard: {reason}")]
    Unavailable { node: u64, reason: String },
    /// The node may not store the shard. Nothing was sent.
    #[error(transparent)]
    Withheld(#[from] Withheld),
}

/// Counts the Raft requests that this node has queued for other nodes. The streams' own heartbeats are not counted.
#[derive(Default)]
pub(crate) struct SentRequests {
    pub(crate) all: AtomicU64,
    /// The requests that carry log entries.
    pub(crate) with_entries: AtomicU64,
}

impl SentRequests {
    fn count(&self, call: &wire::consensus_request::Call) {
        self.all.fetch_add(1, Ordering::Relaxed);
        if matches!(call, wire::consensus_request::Call::Append(append) if !append.entries.is_empty()) {
            self.with_entries.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// The most that a slow disk adds to the timeout of an append. Callers have given up by then.
const MAX_DISK_ALLOWANCE: Duration = Duration::from_secs(10);

/// This node's streams to all other nodes.
pub struct Peers {
    local: NodeInfo,
    dial: Dial,
    detector: Arc<Detector>,
    heartbeat_interval: Duration,
    pub(crate) ticks: Ticks,
    pub(crate) confinement: Arc<Confinement>,
    pub(crate) sent: Arc<SentRequests>,
    peers: Mutex<HashMap<u64, Arc<Peer>>>,
}

impl Peers {
    /// Creates the set without streams; the first use of a node opens one. A node that is silent for `silence` counts
    /// as lost. This node sends three heartbeats in that time, so peers with the same setting do not count it as lost.
    pub fn new(local: NodeInfo, dial: Dial, silence: Duration) -> Arc<Peers> {
        let ticks = Ticks::starting_now();
        let (detector, heartbeat_interval) = (Detector::start(silence, ticks), silence / MISSED_HEARTBEATS);
        Arc::new(Peers {
            local,
            dial,
            detector,
            heartbeat_interval,
            ticks,
            confinement: Arc::default(),
            sent: Arc::default(),
            peers: Mutex::default(),
        })
    }

    pub fn local(&self) -> &NodeInfo {
        &self.local
    }

    pub fn detector(&self) -> &Arc<Detector> {
        &self.detector
    }

    /// Sets a node's current address and reconnects if it changed. Memberships may hold an older address.
    pub fn update(&self, node: NodeInfo) {
        if node.id == self.local.id {
            return;
        }
        let known = self.peers.lock().expect("lock not poisoned").get(&node.id).cloned();
        match known {
            Some(peer) => peer.move_to(node),
            None => drop(self.peer(&node)),
        }
    }

    /// Like [`Peers::update`], but only if the node is already a peer.
    pub fn update_if_known(&self, node: NodeInfo) {
        let known = self.peers.lock().expect("lock not poisoned").get(&node.id).cloned();
        if let Some(peer) = known {
            peer.move_to(node);
        }
    }

    /// Extends the timeout of appends to a node whose disk is slow. An append may wait for the write in progress and
    /// then for its own, and would otherwise be sent again for ever.
    pub(crate) fn record_longest_write(&self, node: u64, longest: Duration) {
        if let Some(peer) = self.peers.lock().expect("lock not poisoned").get(&node) {
            peer.disk_allowance_ms.store((longest * 2).min(MAX_DISK_ALLOWANCE).as_millis() as u64, Ordering::Relaxed);
        }
    }

    /// Asks a node whether its replicas are in these terms.
    pub(super) fn check_terms(
        &self,
        node: u64,
        terms: &mut dyn Iterator<Item = (ShardId, u64)>,
    ) -> impl Future<Output = Checked> + use<> {
        let link = self.peers.lock().expect("lock not poisoned").get(&node).and_then(|peer| peer.link());
        let asked = link.ok_or(Checked::Disconnected).and_then(|link| {
            if link.lacks_term_checks.load(Ordering::Relaxed) {
                return Err(Checked::Unsupported);
            }
            let (response, is_new) = link.check_terms(terms).ok_or(Checked::Disconnected)?;
            self.sent.all.fetch_add(u64::from(is_new), Ordering::Relaxed);
            Ok((link, response))
        });
        async move {
            let (link, response) = match asked {
                Ok(asked) => asked,
                Err(failed) => return failed,
            };
            match response.await.map(|response| response.answer) {
                Ok(Some(wire::consensus_response::Answer::CheckTerms(checked))) => Checked::Except(checked.denied),
                Ok(_) => {
                    link.lacks_term_checks.store(true, Ordering::Relaxed);
                    Checked::Unsupported
                }
                Err(_) => Checked::Disconnected,
            }
        }
    }

    /// Whether a consensus stream to the node is open.
    pub fn reachable(&self, node: u64) -> bool {
        node == self.local.id
            || self.peers.lock().expect("lock not poisoned").get(&node).is_some_and(|p| p.link().is_some())
    }

    /// Whether this node needs a consensus stream to the node, and has none that works.
    pub fn is_failing(&self, node: u64) -> bool {
        let peer = self.peers.lock().expect("lock not poisoned").get(&node).cloned();
        peer.is_some_and(|peer| peer.link().is_none() || self.detector.lost(node))
    }

    /// Whether the open stream to the node has no verified site, so that no confined shard is sent on it.
    pub(crate) fn lacks_office(&self, node: u64) -> bool {
        let link = self.peers.lock().expect("lock not poisoned").get(&node).and_then(|peer| peer.link());
        link.is_some_and(|link| link.site.lock().expect("lock not poisoned").is_none())
    }

    /// Returns a channel for the node's other gRPC services. It connects on first use.
    pub fn channel(&self, node: &NodeInfo) -> std::io::Result<Channel> {
        channel(self.dial.transport.clone(), &node.address, self.dial.tls.clone(), Role::Node)
    }

    pub fn close(&self) {
        for (_, peer) in self.peers.lock().expect("lock not poisoned").drain() {
            peer.close();
        }
    }

    /// Returns the peer for `node`, and starts connecting if this is its first use.
    #[expect(clippy::disallowed_methods, reason = "ends with the peer")]
    pub(super) fn peer(&self, node: &NodeInfo) -> Arc<Peer> {
        let mut peers = self.peers.lock().expect("lock not poisoned");
        let peer = peers.entry(node.id).or_insert_with(|| {
            let (sent, confinement) = (self.sent.clone(), self.confinement.clone());
            let peer = Arc::new(Peer::new(self.local.id, node.clone(), self.dial.clone(), sent, confinement));
            tokio::spawn(keep_connected(peer.clone(), self.detector.clone(), self.ticks, self.heartbeat_interval));
            peer
        });
        peer.clone()
    }
}

pub(super) struct Peer {
    local: u64,
    id: u64,
    node: Mutex<NodeInfo>,
    dial: Dial,
    confinement: Arc<Confinement>,
    link: RwLock<Option<Arc<Link>>>,
    /// Wakes the connection task when the address changes or the peer is closed.
    changed: Notify,
    closed: AtomicBool,
    /// See [`Peers::record_longest_write`].
    disk_allowance_ms: AtomicU64,
    sent: Arc<SentRequests>,
}

impl Peer {
    fn new(local: u64, node: NodeInfo, dial: Dial, sent: Arc<SentRequests>, confinement: Arc<Confinement>) -> Peer {
        let (id, node, closed) = (node.id, Mutex::new(node), AtomicBool::new(false));
        Peer {
            local,
            id,
            node,
            dial,
            confinement,
            link: RwLock::default(),
            changed: Notify::new(),
            closed,
            disk_allowance_ms: AtomicU64::new(0),
            sent,
        }
    }

    pub(super) fn id(&self) -> u64 {
        self.id
    }

    /// Returns the peer's last known identity and address.
    pub(super) fn node(&self) -> NodeInfo {
        self.node.lock().expect("lock not poisoned").clone()
    }

    /// Creates a channel that calls `check` with the peer's verified site for each connection: the office in its
    /// certificate. Plaintext links verify nothing, so there the site that the peer has reported is used.
    fn channel(
        &self,
        check: impl Fn(Option<String>) -> std::io::Result<()> + Send + Sync + 'static,
    ) -> std::io::Result<Channel> {
        let (NodeInfo { address, site, .. }, tls) = (self.node(), self.dial.tls.clone());
        let reported = tls.is_none().then_some(site);
        let check = Arc::new(move |office: Option<String>| check(office.or_else(|| reported.clone())));
        checked_channel(self.dial.transport.clone(), &address, tls, Role::Node, check)
    }

    /// Creates a channel that connects only if the peer may store `shard`.
    pub(super) fn snapshot_channel(&self, shard: ShardId) -> std::io::Result<Channel> {
        let (confinement, id) = (self.confinement.clone(), self.id);
        self.channel(move |site| confinement.check(shard, id, || site).map_err(std::io::Error::other))
    }

    /// Builds a streaming request to this peer, with the handshake headers.
    pub(super) fn request<T>(&self, message: T) -> tonic::Request<T> {
        self.dial.handshake.request(self.local, self.id, message)
    }

    fn link(&self) -> Option<Arc<Link>> {
        self.link.read().expect("lock not poisoned").clone()
    }

    fn move_to(&self, node: NodeInfo) {
        let mut known = self.node.lock().expect("lock not poisoned");
        let moved = known.address != node.address;
        *known = node;
        drop(known);
        if moved {
            self.changed.notify_one();
        }
    }

    fn close(&self) {
        self.closed.store(true, Ordering::Release);
        self.changed.notify_one();
    }

    fn is_closed(&self) -> bool {
        self.closed.load(Ordering::Acquire)
    }

    /// Queues a request. The response is awaited separately, so that appends can be pipelined in the order of these
    /// calls. A queued append's timeout starts only once it is sent.
    pub(super) async fn send(
        &self,
        shard: ShardId,
        call: wire::consensus_request::Call,
        mut timeout: Duration,
    ) -> Result<Pending, PeerError> {
        if matches!(call, wire::consensus_request::Call::Append(_)) {
            timeout += Duration::from_millis(self.disk_allowance_ms.load(Ordering::Relaxed));
        }
        let link = self.link().ok_or(PeerError::Down { node: self.id })?;
        if matches!(&call, wire::consensus_request::Call::Append(append) if !append.entries.is_empty()) {
            self.confinement.check(shard, self.id, || link.site.lock().expect("lock not poisoned").clone())?;
        }
        self.sent.count(&call);
        let urgent = link.is_urgent(shard, &call);
        let started = Instant::now();
        let deadline = started + if urgent { timeout } else { MAX_QUEUE_TIME };
        let queued = tokio::time::timeout_at(deadline, link.send(shard, call, urgent)).await;
        let receipt = queued.map_err(|_| PeerError::TimedOut { node: self.id, after: started.elapsed() })?;
        let receipt = receipt.ok_or(PeerError::Down { node: self.id })?;
        Ok(Pending { node: self.id, started, timeout, deadline, receipt, result: None })
    }

    pub(super) async fn call(
        &self,
        shard: ShardId,
        call: wire::consensus_request::Call,
        timeout: Duration,
    ) -> Result<wire::consensus_response::Answer, PeerError> {
        self.send(shard, call, timeout).await?.into_response().await
    }
}

pub(super) struct Pending {
    node: u64,
    started: Instant,
    timeout: Duration,
    deadline: Instant,
    receipt: Receipt,
    result: Option<Result<wire::consensus_response::Answer, PeerError>>,
}

impl Pending {
    /// Waits until the response arrives or the request times out. Cancel safe.
    pub(super) async fn ready(&mut self) {
        if self.result.is_none() {
            self.result = Some(match self.receive().await {
                Err(_) => Err(PeerError::TimedOut { node: self.node, after: self.started.elapsed() }),
                Ok(Err(_)) => Err(PeerError::Down { node: self.node }),
                Ok(Ok(response)) => self.read(response),
            });
        }
    }

    /// Waits until the request has been sent, and then for its response.
    async fn receive(&mut self) -> Result<Result<wire::ConsensusResponse, RecvError>, Elapsed> {
        if let Some(leaves) = &mut self.receipt.arrival {
            // If the sender was dropped, the link has closed, and awaiting the response reports that.
            if let Ok(arrives) = tokio::time::timeout_at(self.deadline, leaves).await? {
                self.deadline = arrives + self.timeout;
            }
            self.receipt.arrival = None;
        }
        tokio::time::timeout_at(self.deadline, &mut self.receipt.response).await
    }

    pub(super) async fn into_response(mut self) -> Result<wire::consensus_response::Answer, PeerError> {
        self.ready().await;
        self.result.expect("`ready` sets the result")
    }

    fn read(&self, response: wire::ConsensusResponse) -> Result<wire::consensus_response::Answer, PeerError> {
        use wire::consensus_response::Answer;
        let reason = match response.answer {
            Some(Answer::Unavailable(reason)) => reason,
            Some(answer) => return Ok(answer),
            None => "empty response".to_owned(),
        };
        Err(PeerError::Unavailable { node: self.node, reason })
    }
}

/// Keeps a stream to the peer open, reconnecting until the peer is closed.
async fn keep_connected(peer: Arc<Peer>, detector: Arc<Detector>, ticks: Ticks, heartbeat_interval: Duration) {
    let (mut backoff, mut logged) = (MIN_BACKOFF, false);
    while !peer.is_closed() {
        match run_link(&peer, &detector, ticks, heartbeat_interval).await {
            Ok(()) => (backoff, logged) = (MIN_BACKOFF, false),
            Err(error) => {
                if is_wrong_reach(&error) && !std::mem::replace(&mut logged, true) {
                    tracing::error!(node = peer.id, error = error.message(), "cannot connect to node");
                }
                tracing::debug!(node = peer.id, %error, "failed to open consensus link");
                detector.not_connected(peer.id, &error);
                let woken = tokio::time::timeout(backoff, peer.changed.notified()).await.is_ok();
                backoff = if woken { MIN_BACKOFF } else { (backoff * 2).min(MAX_BACKOFF) };
            }
        }
    }
}

/// Opens a stream, then sends heartbeats and reads responses until it closes. Returns `Ok` if the stream was opened.
async fn run_link(
    peer: &Arc<Peer>,
    detector: &Detector,
    ticks: Ticks,
    heartbeat_interval: Duration,
) -> Result<(), tonic::Status> {
    let (link, requests) = Link::new();
    let connecting = link.clone();
    let channel = peer.channel(move |site| {
        *connecting.site.lock().expect("lock not poisoned") = site;
        Ok(())
    });
    let channel = channel.map_err(|error| tonic::Status::invalid_argument(error.to_string()))?;
    let mut client = PeerServiceClient::new(channel)
        .max_decoding_message_size(MAX_MESSAGE_BYTES)
        .max_encoding_message_size(MAX_MESSAGE_BYTES);
    let mut responses = client.consensus(peer.request(Coalesced::new(requests))).await?.into_inner();
    tracing::info!(node = peer.id, address = %peer.node().address, "consensus link is up");
    *peer.link.write().expect("lock not poisoned") = Some(link.clone());
    detector.connected(peer.id);
    let liveness = detector.liveness(peer.id);
    link.send_heartbeat();
    let mut timer = std::pin::pin!(ticks.next(heartbeat_interval));
    let ended = loop {
        tokio::select! {
            answer = responses.message() => match answer {
                Ok(Some(answer)) => {
                    liveness.record_message();
                    link.on_response(answer);
                }
                Ok(None) => break None,
                Err(status) => break Some(status),
            },
            () = peer.changed.notified() => break None,
            () = &mut timer => {
                link.send_heartbeat();
                timer.set(ticks.next(heartbeat_interval));
            }
        }
    };
    *peer.link.write().expect("lock not poisoned") = None;
    link.abandon();
    detector.disconnected(peer.id);
    tracing::info!(node = peer.id, error = ended.map(|status| status.to_string()), "consensus link is down");
    Ok(())
}
