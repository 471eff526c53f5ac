//! Starting and stopping a node.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures_util::future::BoxFuture;
use hansard_domain::bug::{self, Bug};
use hansard_domain::level::ACCOUNTS;
use hansard_domain::meta::identity::{AccountAction, Attribute, Attributes, CredentialKind, id_of_hash};
use hansard_domain::meta::{MetaAction, MetaOutcome};
use hansard_domain::{PersonId, Refusal, ShardId};
use hansard_runtime::{
    DrainTrigger, Health, Metrics,
    drain::drain,
    health::HealthListener,
    net::{Listener, Relayed, Tls},
    serve_health,
};
use hansard_storage::{DamageMarker, EncryptionStatus, Options, Store, set_aside};
use tokio::{task::JoinHandle, time::Instant};

use crate::{
    checkpoints::{Checkpoints, Keys},
    clocks::Clocks,
    config::{NodeConfig, Seams, fresh_identity},
    drain_turns,
    error::RunError,
    fanout::Fanout,
    incarnations::{self, Ledger},
    inspect::Inspector,
    jobs::{RunningJobs, jobs},
    links::Routers,
    member::{Binding, ClusterMember, DiskPressure, Lifecycle, NodeRegistry, PeerClients},
    meta, metrics,
    placement::{Hosting, Placement},
    raft::{Dial, NodeInfo, Peers, blocking::blocking, handshake::Handshake},
    rebuild, repair,
    rpc::server::serve,
    search_workers::SearchWorkers,
    shard::{HostSeams, ShardHost},
    state::Node,
    throttles::Throttles,
};

/// How long each shutdown step waits for remaining tasks, such as the listener's streams, after everything else has
/// stopped.
const LINGER: Duration = Duration::from_secs(2);

/// How long to wait for queued messages to reach the routers before their connections are closed.
const ROUTER_FLUSH_DELAY: Duration = Duration::from_millis(200);

/// A peer that is silent for this long plus an election timeout counts as unreachable.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(2);

pub struct NodeHandle {
    pub id: u64,
    /// The address on which the node listens for nodes and routers, with the actual port.
    pub addr: String,
    /// The address on which the node serves health probes and metrics, with the actual port.
    pub metrics_addr: String,
    inspector: Inspector,
    node: Arc<Node>,
    jobs: RunningJobs,
    server: JoinHandle<()>,
    serving: DrainTrigger,
    probes: HealthListener,
    probing: DrainTrigger,
    has_tried_repair: bool,
}

impl NodeHandle {
    /// Creates an operator invitation, valid for a week, for the secret with this SHA-256 hash. Anyone who runs the
    /// node may create one, since there is no other way to get the first operator. It is recorded like any other
    /// invitation.
    pub async fn invite_operator(&self, secret_hash: [u8; 32]) -> Result<(), String> {
        let mut attributes = Attributes::default().with(Attribute::SecretHash, secret_hash);
        attributes.set_flag(Attribute::Operator, true);
        let (id, kind) = (id_of_hash(&secret_hash), CredentialKind::Invitation);
        let make = AccountAction::MakeCredential { id, kind, person: PersonId::SYSTEM, attributes, data: "".into() };
        if self.node.member.view().is_none_or(|view| view.level() < ACCOUNTS) {
            return Err(Refusal::LevelTooLow.to_string());
        }
        match meta::propose(&self.node.member, meta::by_system(&self.node.member, MetaAction::Account(make))).await {
            Ok(MetaOutcome::Refused(refusal)) => Err(refusal.to_string()),
            Ok(_) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    }

    /// Generates the node's next checkpoint signing key. The previous key keeps signing until the new key is registered
    /// in `meta`.
    ///
    /// # Errors
    /// Fails if the new key cannot be stored.
    pub fn renew_key(&self) -> Result<(), String> {
        self.node.checkpoints.keys.renew(&*self.node.member.seams.entropy).map_err(|error| error.to_string())
    }

    /// Waits until this node can stop without a shard losing a second voter, for at most
    /// [`NodeConfig::shutdown_wait`] or [`NodeConfig::drain_wait`]. The node keeps serving meanwhile. From the first call
    /// on, other nodes wait for this node, so shut it down next.
    pub async fn await_turn(&self) {
        drain_turns::wait(&self.node.member, &self.node.drain_tickets).await;
    }

    /// Waits until the node should stop in order to repair damaged data. Shut it down next, and start it again.
    pub async fn await_repair(&self) {
        repair::turn::wait(&self.node.member, &self.node.drain_tickets, self.has_tried_repair).await;
    }

    /// Drains and stops the node: reports not ready, transfers its leaderships, flushes, and closes the store.
    pub async fn shutdown(mut self) {
        tracing::info!(node = self.id, "draining");
        self.node.member.lifecycle.draining.store(true, Ordering::SeqCst);
        self.node.member.lifecycle.health.set_draining();
        self.jobs.abort();
        let member = &self.node.member;
        member.host.shutdown(&|id| member.may_lead(id)).await;
        for link in self.node.routers.links.all() {
            link.outbox.close();
        }
        tokio::time::sleep(ROUTER_FLUSH_DELAY).await;
        let store = self.node.member.store.clone();
        let id = self.id;
        self.disconnect().await;
        if let Err(error) = blocking(|| store.close()) {
            tracing::error!(%error, "the store did not close cleanly; the next start replays its log");
        }
        release(store).await;
        tracing::info!(node = id, "stopped");
    }

    /// Closes all connections, and waits briefly until no task references the node, which releases its data directory.
    async fn disconnect(mut self) {
        self.serving.start();
        self.node.member.peers.close();
        if tokio::time::timeout(LINGER, &mut self.server).await.is_err() {
            self.server.abort();
        }
        self.probing.start();
        self.probes.closed().await;
        let until = Instant::now() + LINGER;
        while self.node.is_in_use() && Instant::now() < until {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Stops immediately, as a crash would, without transferring leadership or flushing.
    pub async fn kill(mut self) {
        self.jobs.abort();
        self.serving.start();
        self.node.member.peers.close();
        self.node.member.host.stop_all().await;
        for link in self.node.routers.links.all() {
            link.outbox.abandon();
        }
        let store = self.node.member.store.clone();
        self.disconnect().await;
        release(store).await;
    }

    /// Waits for a fatal error, such as finding another cluster's data, and returns the reason. The caller should then
    /// shut the node down.
    pub async fn fatal_error(&self) -> String {
        let mut fatal_error = self.node.member.lifecycle.fatal_error.subscribe();
        match fatal_error.wait_for(Option::is_some).await {
            Ok(why) => why.as_ref().map(ToString::to_string).unwrap_or_default(),
            Err(_) => std::future::pending().await,
        }
    }

    pub fn inspector(&self) -> Inspector {
        self.inspector.clone()
    }

    /// Whether the node has caught up and is ready to serve.
    pub fn ready(&self) -> bool {
        self.node.member.lifecycle.health.ready()
    }
}

/// Starts a node: opens its data directory, listens, and resumes its shards. A new node bootstraps or joins a cluster
/// in the background.
#[inline(never)]
pub fn run(config: NodeConfig, seams: Seams) -> BoxFuture<'static, Result<NodeHandle, RunError>> {
    // An `async fn` is compiled in every crate that awaits it. A boxed future is compiled once, here (ADR 7).
    Box::pin(start(config, seams))
}

async fn start(config: NodeConfig, seams: Seams) -> Result<NodeHandle, RunError> {
    config.check()?;
    let tls = config.tls.as_ref().map(Tls::load).transpose()?;
    config.tls.as_ref().map(|tls| tls.check_site(&config.site)).transpose()?;
    rebuild::refuse_unfinished(&config.data)?;
    put_aside(&config)?;
    let relays = Relayed::new(seams.transport.clone(), tls.clone());
    let calls = PeerClients::new(relays.clone(), tls.clone());
    incarnations::check_before_opening(&config, &calls).await?;
    let (store, has_tried_repair) = open(&config, &seams, &calls).await?;
    let listener = listen(&seams, &config.listen).await?;
    let addr = listener.local_addr();
    let metrics = Metrics::new();
    metrics.register_build_info("node", &config.name, &config.site);
    if let Some(tls) = &tls {
        metrics.watch_certificates("internal", tls);
    }
    let node = assemble(config, seams, store, (calls, relays), tls.clone(), &addr, &metrics)?;
    metrics::register_state(&metrics, &node);
    let inspector = Inspector::new(&node, metrics.clone());
    node.member.lifecycle.health.set_jobs(jobs(&node.member.config));
    let (probing, probe_drain) = drain();
    let probes = serve_health(
        &*node.member.seams.transport,
        &node.member.config.metrics_listen,
        node.member.lifecycle.health.clone(),
        metrics,
        probe_drain,
    )
    .await
    .map_err(|source| RunError::Listen { address: node.member.config.metrics_listen.clone(), source })?;
    let metrics_addr = probes.address.clone();
    if node.member.binding.cluster().is_some() {
        // This directory may be an older copy that lacks votes or acks that other nodes remember, so hold its replicas
        // until they are admitted.
        node.member.host.suspend();
    }
    node.member.host.start_stored().await.map_err(|error| RunError::Host(error.to_string()))?;
    node.member.lifecycle.health.set_started();
    let (serving, serve_drain) = drain();
    let server = serve(&node, listener, tls, serve_drain);
    tracing::info!(
        node = node.member.local.id,
        name = node.member.local.name,
        site = node.member.local.site,
        addr,
        "node started"
    );
    Ok(NodeHandle {
        id: node.member.local.id,
        addr,
        metrics_addr,
        inspector,
        jobs: RunningJobs::start(&node),
        node,
        server,
        serving,
        probes,
        probing,
        has_tried_repair,
    })
}

/// Waits briefly for the shards' tasks to finish, so that the directory is unlocked when this returns.
async fn release(store: Store) {
    let lock = store.into_lock();
    let until = Instant::now() + LINGER;
    while lock.is_shared() && Instant::now() < until {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

/// Moves aside the data of the node named by `rejoin`, without deleting it.
fn put_aside(config: &NodeConfig) -> Result<(), RunError> {
    let Some(node) = config.rejoin else { return Ok(()) };
    if let Some(path) = blocking(|| set_aside(&config.data, node))? {
        tracing::warn!(node, path = %path.display(), "rejoining as a new node; the old data is kept until you delete it");
    }
    Ok(())
}

/// Opens the store, and returns whether a repair was tried first.
async fn open(config: &NodeConfig, seams: &Seams, peers: &PeerClients) -> Result<(Store, bool), RunError> {
    let mut fresh = fresh_identity(&*seams.entropy);
    if bug::is(Bug::NodeIdReused) {
        fresh.node = config.advertise.iter().flat_map(|address| address.bytes()).map(u64::from).sum();
    }

    let memory = config.memory;
    let options = Options {
        keys: config.keys.clone(),
        tail_cache_bytes: memory.log_cache,
        row_cache_bytes: memory.row_cache(),
        // Target twice the retained log size, so that few entries are rewritten shortly before they are purged.
        log_target_bytes: config.log_bytes.saturating_mul(2),
        // Flush shortly before RocksDB finds the first of its three write buffers full, filter and index included.
        // Otherwise it would start another buffer, which the next flush would write nearly empty.
        flush_after_bytes: memory.write_buffers as u64 / 4,
        ..Options::new(&config.data, fresh)
    };
    let (store, has_tried_repair) = match &seams.open {
        Some(open) => (blocking(|| open(options))?, false),
        None => repair::open(config, seams, options, peers).await?,
    };
    if let Some(EncryptionStatus { newest, older, has_plaintext: clear }) = store.encryption_status() {
        tracing::info!(key = %newest, ?older, clear, "encryption at rest is enabled; any data that is unencrypted or uses an older key will be rewritten");
    }
    Ok((store, has_tried_repair))
}

/// Whether the node has taken part in its cluster before. A node that was just restored has no log yet.
fn has_served(store: &Store) -> Result<bool, RunError> {
    if !store.shards().contains(&ShardId::META) {
        return Ok(false);
    }
    let meta = store.shard(ShardId::META).map_err(|error| RunError::Host(error.to_string()))?;
    let bounds = meta.log().bounds();
    Ok(bounds.last > bounds.purged)
}

async fn listen(seams: &Seams, address: &str) -> Result<Box<dyn Listener>, RunError> {
    let listened = seams.transport.listen(address).await;
    listened.map_err(|source| RunError::Listen { address: address.to_owned(), source })
}

fn assemble(
    config: NodeConfig,
    seams: Seams,
    store: Store,
    (calls, relays): (PeerClients, Arc<Relayed>),
    tls: Option<Arc<Tls>>,
    addr: &str,
    metrics: &Metrics,
) -> Result<Arc<Node>, RunError> {
    let local = NodeInfo {
        id: store.identity().node,
        name: config.name.clone(),
        site: config.site.clone(),
        address: config.advertise.clone().unwrap_or_else(|| addr.to_owned()),
    };
    let handshake = Handshake::default();
    let dial = Dial { transport: relays.clone(), tls, handshake: handshake.clone() };
    let tuning = config.tuning();
    let peers = Peers::new(local.clone(), dial, tuning.silence);
    let fanout = Arc::new(Fanout::default());
    let clocks = Arc::new(Clocks::new(seams.clock.clone()));
    let host = ShardHost::new(HostSeams {
        local: local.clone(),
        store: store.clone(),
        peers: peers.clone(),
        clocks: clocks.clone(),
        entropy: seams.entropy.clone(),
        sink: fanout.clone(),
        history: config.history.clone(),
        history_cache_bytes: config.history_cache_bytes,
        tuning,
    })
    .map_err(|error| RunError::Config(error.to_string()))?;
    let incarnations = Ledger::new(store.clone());
    let binding = Binding::new(store.clone(), handshake);
    let registry = NodeRegistry::new(config.election + UNREACHABLE_AFTER);
    let checkpoints = Checkpoints::new(Keys::new(store.clone(), &*seams.entropy)?);
    let placement = Placement {
        hosting: Hosting::new(config.keep_moved),
        failovers: Default::default(),
        move_lock: tokio::sync::Mutex::default(),
    };
    let counters = metrics::register_counters(metrics);
    let throttles = Throttles::default();
    let lifecycle = Lifecycle {
        health: Health::new(),
        draining: AtomicBool::new(false),
        started: Instant::now(),
        has_served: has_served(&store)?,
        repaired: DamageMarker::Repaired.time(&config.data),
        lacks_key: AtomicBool::default(),
        fatal_error: tokio::sync::watch::Sender::default(),
    };
    let member = ClusterMember {
        config,
        seams,
        local,
        store,
        host,
        peers,
        peer_clients: calls,
        relays,
        older_programs: Default::default(),
        binding,
        registry,
        disk_pressure: DiskPressure::default(),
        disk_health: Default::default(),
        archive_status: Default::default(),
        clocks,
        lifecycle,
    };
    Ok(Arc::new(Node {
        member: Arc::new(member),
        drain_tickets: drain_turns::Tickets::default(),
        incarnations,
        backup_barrier: Arc::default(),
        checkpoints,
        placement,
        routers: Arc::new(Routers::new(fanout)),
        deferrals: Default::default(),
        older_workers: Default::default(),
        search_workers: SearchWorkers::default(),
        throttles,
        counters,
    }))
}
