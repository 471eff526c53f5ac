//! The host of all replicas on this node: opens, stops and removes them.

pub(crate) mod backup_copy;
pub(crate) mod disk_scrub;
mod fence;
pub(crate) mod log_bound;
pub(crate) mod resume;
pub(super) mod seams;
mod takeover;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_domain::meta::MetaView;
use hansard_storage::ShardStore;
use tokio::sync::{Semaphore, watch};
use tokio::time::Instant;

use self::seams::HostSeams;
use super::error::{HostError, MembershipError};
use super::handle::ShardHandle;
use super::meta::MetaShard;
use super::office::home_guard::HomeGuard;
use super::office::lease::{LeaseState, OfficeLease, micros};
use super::policy::rules::Rules;
use super::propose::batch::Seams;
use super::propose::pacer::Pacer;
use super::replica::lag;
use super::replica::names::Names;
use super::replica::readers::Readers;
use super::replica::{Consensus, Replica};
use crate::archive::PageCache;
use crate::raft::blocking::blocking;
use crate::raft::service::{Groups, Stores};
use crate::raft::types::{Group, LogId};
use crate::raft::{Admission, Detector, LogStore, Network, Progress, StateMachine, Timings, Transfers};

/// How often a slow startup logs its progress.
const LOG_INTERVAL: Duration = Duration::from_secs(5);

/// Owns all replicas of this node. There is one host per process.
pub struct ShardHost {
    pub(super) seams: HostSeams,
    /// Shared by the room shards. `meta` has its own pacer, so that it never waits for them.
    pacer: Arc<Pacer>,
    expiry_turns: Arc<Semaphore>,
    transfers: Arc<Transfers>,
    readers: Arc<Readers>,
    timings: Arc<Timings>,
    rules: Arc<Rules>,
    lease: Arc<OfficeLease>,
    shards: Mutex<BTreeMap<ShardId, Hosted>>,
    /// Whether replicas are suspended until [`ShardHost::admit`] admits them.
    suspended: AtomicBool,
    /// Serialises starts and stops, since each opens or closes a store.
    changing: tokio::sync::Mutex<()>,
    /// For each shard that ran here, a channel that closes when its state machine is dropped.
    machines: Mutex<BTreeMap<ShardId, watch::Receiver<Arc<MetaView>>>>,
    changed: watch::Sender<u64>,
    stopping: watch::Sender<bool>,
}

#[derive(Clone)]
enum Hosted {
    Rooms(ShardHandle),
    Meta(MetaShard),
}

impl Hosted {
    fn replica(&self) -> &Replica {
        match self {
            Hosted::Rooms(shard) => shard,
            Hosted::Meta(meta) => meta,
        }
    }

    async fn transfer_leader(&self, to: u64) -> Result<(), MembershipError> {
        match self {
            Hosted::Rooms(shard) => shard.transfer_leader(to).await,
            Hosted::Meta(meta) => meta.transfer_leader(to).await,
        }
    }
}

impl ShardHost {
    /// Creates a host without shards.
    ///
    /// # Errors
    /// Fails if the consensus timing is invalid.
    pub fn new(seams: HostSeams) -> Result<Arc<ShardHost>, HostError> {
        seams.tuning.config("check").map_err(|error| HostError::Tuning(error.to_string()))?;
        let transfers = Transfers::new(seams.tuning.snapshot_bytes_per_second, seams.tuning.snapshot_keep);
        let readers = Readers::start(PageCache::new(seams.history.clone(), seams.history_cache_bytes));
        let rules = Rules::new(seams.store.clone());
        let lease = Arc::new(OfficeLease::new(seams.local.clone(), seams.clocks.clock().clone()));
        Ok(Arc::new(ShardHost {
            seams,
            pacer: Arc::default(),
            expiry_turns: Arc::new(Semaphore::new(1)),
            transfers,
            readers,
            timings: Arc::default(),
            rules,
            lease,
            shards: Mutex::default(),
            suspended: AtomicBool::new(false),
            changing: tokio::sync::Mutex::default(),
            machines: Mutex::default(),
            changed: watch::Sender::new(0),
            stopping: watch::Sender::new(false),
        }))
    }

    /// Sets the number of nodes in the cluster, which limits how long read marks wait.
    pub(crate) fn set_cluster_size(&self, nodes: usize) {
        self.pacer.set_nodes(nodes);
    }

    /// Starts a replica of a room shard, unless it is already running: opens or creates its store and joins its Raft
    /// group. A new replica waits for a leader to contact it, or for [`Replica::initialize`].
    ///
    /// # Errors
    /// Fails if the store cannot be read, or the node is shutting down.
    ///
    /// # Panics
    /// Panics for [`ShardId::META`]; use [`ShardHost::start_meta`] instead.
    pub async fn start(&self, shard: ShardId) -> Result<ShardHandle, HostError> {
        assert!(shard != ShardId::META, "meta is not a room shard");
        match self.open(shard).await? {
            Hosted::Rooms(handle) => Ok(handle),
            Hosted::Meta(_) => unreachable!("only META is meta"),
        }
    }

    /// Starts this node's replica of `meta`, as [`ShardHost::start`] does for room shards.
    pub async fn start_meta(&self) -> Result<MetaShard, HostError> {
        match self.open(ShardId::META).await? {
            Hosted::Meta(meta) => Ok(meta),
            Hosted::Rooms(_) => unreachable!("META is meta"),
        }
    }

    /// Starts every shard in the store, after a restart.
    pub async fn start_stored(&self) -> Result<(), HostError> {
        let (shards, mut logged_at) = (self.seams.store.shards(), Instant::now());
        for (opened, shard) in shards.iter().enumerate() {
            if logged_at.elapsed() >= LOG_INTERVAL {
                tracing::info!(opened, of = shards.len(), "opening stored shards");
                logged_at = Instant::now();
            }
            match self.open(*shard).await {
                // A shard that is being failed over is opened later, when the failover is ready for it.
                Ok(_) | Err(HostError::Failover { .. }) => {}
                Err(error @ HostError::Confined { .. }) => {
                    tracing::error!(%error, "not opening a stored replica; restore this node's former `site` setting");
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Stops serving a shard, and keeps its data.
    ///
    /// # Errors
    /// Currently never fails. Stopping a shard that is not running succeeds.
    pub async fn stop(&self, shard: ShardId) -> Result<(), HostError> {
        let _guard = self.changing.lock().await;
        self.close(shard).await;
        Ok(())
    }

    /// Stops all replicas, including one that is being opened, and refuses to start others.
    pub(crate) async fn stop_all(&self) {
        self.stopping.send_replace(true);
        let _guard = self.changing.lock().await;
        for shard in self.shards() {
            self.close(shard).await;
        }
    }

    /// Stops serving a shard and deletes its data. Use this for a replica that has left its group.
    pub async fn remove(&self, shard: ShardId) -> Result<(), HostError> {
        self.remove_unless(shard, || false).await.map(drop)
    }

    /// Removes a replica unless `wanted` returns true, and returns whether it was removed.
    ///
    /// `wanted` is called at the last moment. After that the replica is no longer handed out, and a caller that starts
    /// the shard waits for a new replica.
    pub async fn remove_unless(&self, shard: ShardId, wanted: impl FnOnce() -> bool) -> Result<bool, HostError> {
        let _guard = self.changing.lock().await;
        let hosted = {
            let mut shards = self.shards.lock().expect("lock not poisoned");
            if wanted() {
                return Ok(false);
            }
            shards.remove(&shard)
        };
        self.end(shard, hosted).await;
        blocking(|| self.seams.store.remove_shard(shard)).map_err(|source| HostError::Store { shard, source })?;
        Ok(true)
    }

    /// Suspends all replicas, including those started later. They serve reads of their local data, but neither vote nor
    /// accept entries.
    pub fn suspend(&self) {
        self.suspended.store(true, Ordering::Relaxed);
        self.all().iter().for_each(|hosted| hosted.replica().admission().set(false));
    }

    pub fn suspended(&self) -> bool {
        self.suspended.load(Ordering::Relaxed)
    }

    /// Admits each replica for which a majority of its voters satisfies `counts`. Returns whether all are admitted.
    ///
    /// New replicas are admitted once `meta` is. `current` says whether a shard's current voters have such a majority:
    /// a replica that was offline knows only the earlier voters, which may be permanently gone.
    ///
    /// A node that knows no voters may be a copy from before it joined, so it needs another node as a witness.
    pub async fn admit(
        &self,
        counts: impl Fn(u64) -> bool + Sync,
        current: impl Fn(ShardId) -> bool + Sync,
        has_witness: bool,
    ) -> bool {
        let meta = match self.replica(ShardId::META) {
            Some(meta) => meta.is_majority(&counts).await.unwrap_or(has_witness) || current(ShardId::META),
            None => has_witness,
        };
        if meta {
            // Cleared first, so that a replica that starts concurrently is either admitted at once or seen by the loop
            // below.
            self.suspended.store(false, Ordering::Relaxed);
        }
        let mut all = meta;
        for hosted in self.all() {
            let replica = hosted.replica();
            if !replica.admission().is_admitted()
                && (replica.is_majority(&counts).await.unwrap_or(meta) || current(replica.id()))
            {
                replica.admission().set(true);
            }
            all &= replica.admission().is_admitted();
        }
        all
    }

    /// Transfers leaderships where another voter can take them, stops all shards and flushes their state. Voters that
    /// satisfy `may_lead` are preferred.
    pub async fn shutdown(&self, may_lead: &(dyn Fn(u64) -> bool + Sync)) {
        self.stopping.send_replace(true);
        let replicas = self.all();
        let detector = self.seams.peers.detector();
        futures_util::future::join_all(replicas.iter().map(|hosted| hand_over(hosted, detector, may_lead))).await;
        self.stop_all().await;
        self.seams.peers.close();
        if let Err(error) = blocking(|| self.seams.store.flush()) {
            tracing::error!(%error, "final flush failed; the data is still in the log");
        }
    }

    /// Returns the handle of a room shard, if it is served here.
    pub fn get(&self, shard: ShardId) -> Option<ShardHandle> {
        match self.hosted(shard)? {
            Hosted::Rooms(handle) => Some(handle),
            Hosted::Meta(_) => None,
        }
    }

    pub fn meta(&self) -> Option<MetaShard> {
        match self.hosted(ShardId::META)? {
            Hosted::Meta(meta) => Some(meta),
            Hosted::Rooms(_) => None,
        }
    }

    /// Returns the replica of a room shard or of `meta`, if it is served here.
    pub fn replica(&self, shard: ShardId) -> Option<Replica> {
        self.shards.lock().expect("lock not poisoned").get(&shard).map(|hosted| hosted.replica().clone())
    }

    /// Transfers a shard's leadership to an up-to-date voter, and waits until another node leads. Refusal counts are
    /// recorded first.
    ///
    /// # Errors
    /// Fails if this node is not the leader, `to` is not a voter, or no voter took over within three election timeouts
    /// (this node may then lead again).
    pub async fn transfer_leader(&self, shard: ShardId, to: u64) -> Result<(), MembershipError> {
        match self.hosted(shard) {
            Some(hosted) => hosted.transfer_leader(to).await,
            None => Err(MembershipError::NotLeader { leader: None }),
        }
    }

    /// Returns the shards that are served here, `meta` first.
    pub fn shards(&self) -> Vec<ShardId> {
        self.shards.lock().expect("lock not poisoned").keys().copied().collect()
    }

    /// Sleeps until the node's next multiple of `period`.
    pub(crate) fn tick(&self, period: std::time::Duration) -> tokio::time::Sleep {
        self.seams.peers.ticks.next(period)
    }

    /// Returns this node's view of the policy.
    pub(crate) fn rules(&self) -> &Arc<Rules> {
        &self.rules
    }

    /// Returns the office lease, which tracks this node's last contact with `meta`.
    pub(crate) fn lease(&self) -> &OfficeLease {
        &self.lease
    }

    pub(crate) fn pages(&self) -> &PageCache {
        &self.readers.pages
    }

    pub fn timings(&self) -> &Timings {
        &self.timings
    }

    /// Returns a receiver that is notified whenever a shard is started or stopped.
    pub fn changed(&self) -> watch::Receiver<u64> {
        self.changed.subscribe()
    }

    fn hosted(&self, shard: ShardId) -> Option<Hosted> {
        self.shards.lock().expect("lock not poisoned").get(&shard).cloned()
    }

    fn all(&self) -> Vec<Hosted> {
        self.shards.lock().expect("lock not poisoned").values().cloned().collect()
    }

    async fn open(&self, shard: ShardId) -> Result<Hosted, HostError> {
        if let Some(hosted) = self.hosted(shard) {
            return Ok(hosted);
        }
        let _guard = self.changing.lock().await;
        if let Some(hosted) = self.hosted(shard) {
            return Ok(hosted);
        }
        if *self.stopping.borrow() {
            return Err(HostError::ShuttingDown);
        }
        let (view, site) = (self.lease.view(), &self.seams.local.site);
        if let Some(place) = view.place_or_forming(shard).filter(|place| !place.allows_site(site)) {
            return Err(HostError::Confined { shard, sites: place.confined.join(", "), site: site.clone() });
        }
        let (store, failover_term) = self.seams.open_store(shard, &view).await?;
        let hosted = self.join(shard, store, failover_term).await?;
        {
            let mut shards = self.shards.lock().expect("lock not poisoned");
            hosted.replica().admission().set(!self.suspended.load(Ordering::Relaxed));
            shards.insert(shard, hosted.clone());
        }
        self.changed.send_modify(|count| *count += 1);
        Ok(hosted)
    }

    /// Starts this node's member of the shard's Raft group.
    #[expect(clippy::disallowed_methods, reason = "the job `rule-book`")]
    async fn join(&self, shard: ShardId, store: ShardStore, failover_term: u64) -> Result<Hosted, HostError> {
        let HostSeams { local, peers, clocks, entropy, sink, tuning, .. } = &self.seams;
        let config = tuning.config(&shard.to_string()).map_err(|error| HostError::Tuning(error.to_string()))?;
        let progress = Arc::new(Progress::new(self.timings.clone()));
        let (view_tx, view) = watch::channel(Arc::new(MetaView::default()));
        self.machines.lock().expect("lock not poisoned").insert(shard, view.clone());
        // openraft treats the state that a group opens with as a durable snapshot, and may purge the log up to it.
        // After a restart that state is durable, but a group reopened in a running process may have unflushed rows.
        if let Some(mark) = store.rows().applied() {
            blocking(|| store.rows().flush_to(mark.position())).map_err(|source| HostError::Store { shard, source })?;
        }
        let loaded = blocking(|| StateMachine::load(store.clone(), view_tx, sink.clone(), progress.clone(), tuning));
        let machine = loaded.map_err(|source| HostError::State { shard, source })?;
        let log = LogStore::new(store.log(), tuning.append_bytes);
        let (transfers, window) = (self.transfers.of_shard(store.log()), tuning.appends_in_flight);
        let admission = Admission::new(store.log(), failover_term);
        let timeout = tuning.request_timeout;
        let network = Network::new(shard, log.clone(), peers.clone(), transfers, window, timeout, admission.clone());
        let group = Group::new(local.id, config, network, log, machine).await;
        let group = group.map_err(|error| HostError::Group { shard, reason: error.to_string() })?;
        let names = Names::of(self.meta().map(|meta| meta.view()));
        let (readers, clock) = (self.readers.clone(), clocks.clock().clone());
        let consensus = Consensus { group, progress, admission, names, peers: peers.clone() };
        let replica = Replica::start(shard, consensus, store, readers, clock, tuning.clone());
        let seams = Seams { clocks: clocks.clone(), entropy: entropy.clone() };
        let guard = HomeGuard::new(replica, self.lease.clone(), peers.detector().clone());
        Ok(if shard == ShardId::META {
            tokio::spawn(self.rules.clone().follow(view.clone()));
            self.lease.follow(view.clone());
            peers.confinement.follow(view.clone());
            Hosted::Meta(MetaShard::start(guard, seams, view))
        } else {
            let (store, pacer, rules) = (self.seams.store.clone(), self.pacer.clone(), self.rules.clone());
            let handle = ShardHandle::new(guard, seams, store, pacer, rules, self.expiry_turns.clone());
            handle.start_jobs();
            Hosted::Rooms(handle)
        })
    }

    async fn close(&self, shard: ShardId) {
        let hosted = self.shards.lock().expect("lock not poisoned").remove(&shard);
        self.end(shard, hosted).await;
    }

    async fn end(&self, shard: ShardId, hosted: Option<Hosted>) {
        if let Some(hosted) = hosted {
            self.changed.send_modify(|count| *count += 1);
            if hosted.replica().inner.group.shutdown().await.is_err() {
                tracing::warn!(%shard, "Raft group exited before shutdown");
            }
        }
        // The state machine outlives its group for a moment, and must not write to a store that is removed or reopened.
        let machine = self.machines.lock().expect("lock not poisoned").get(&shard).cloned();
        if let Some(mut machine) = machine {
            while machine.changed().await.is_ok() {}
        }
    }

    /// Returns the lease state of this node's office, using the longest lease known to the node or to its replicas of
    /// the office's shards. Returns `None` if the node's site is not an office.
    pub fn lease_state(&self) -> Option<LeaseState> {
        let (lease, view) = (self.lease(), self.lease().view());
        let own = lease.lease_state(view.offices.get(lease.site())?.lease_s, false, || None);
        if own == LeaseState::Connected {
            return Some(own);
        }
        let of_shards = view.shards_at(lease.site()).filter_map(|place| self.get(place.shard)?.lease_state());
        of_shards.chain([own]).max_by_key(|lease_state| match *lease_state {
            LeaseState::Expired { since_us } => (0, since_us),
            LeaseState::Starting => (1, 0),
            LeaseState::Isolated { left, .. } => (2, micros(left)),
            LeaseState::Connected => (3, 0),
        })
    }
}

/// If this node leads the shard, transfers the leadership to another voter that is not lost.
async fn hand_over(hosted: &Hosted, detector: &Detector, may_lead: &(dyn Fn(u64) -> bool + Sync)) {
    let replica = hosted.replica();
    let status = replica.status();
    let me = replica.node();
    if status.leadership.leader != Some(me) {
        return;
    }
    if let Hosted::Rooms(shard) = hosted {
        // Record the refusal counts even if no voter is left to take over.
        shard.record_counts().await;
    }
    let mut others: Vec<u64> = status.voters.iter().map(|node| node.id).filter(|&id| id != me).collect();
    // Among equally up-to-date voters, prefer this site, to keep the shard in its home office.
    let site = |id: u64| status.voters.iter().find(|node| node.id == id).map(|node| &node.site);
    others.sort_by_key(|&id| (!may_lead(id), lag::missing(&replica.inner.group, id), site(id) != site(me)));
    for other in others {
        // When all nodes stop at once, the target may go away during the transfer.
        let error = tokio::select! {
            biased;
            () = detector.until_lost(other) => "the target node is unreachable".to_owned(),
            handed = hosted.transfer_leader(other) => match handed {
                Ok(()) => return,
                Err(error) => error.to_string(),
            },
        };
        tracing::info!(shard = %replica.id(), to = other, error, "leadership transfer failed");
    }
}

impl Groups for ShardHost {
    fn group(&self, shard: ShardId) -> Option<Group> {
        let shards = self.shards.lock().expect("lock not poisoned");
        let replica = shards.get(&shard)?.replica();
        replica.admission().is_admitted().then(|| replica.inner.group.clone())
    }

    fn min_candidate_log_id(&self, shard: ShardId) -> Option<LogId> {
        self.shards.lock().expect("lock not poisoned").get(&shard)?.replica().admission().min_candidate_log_id()
    }

    fn term(&self, shard: ShardId) -> Option<u64> {
        self.shards.lock().expect("lock not poisoned").get(&shard)?.replica().admission().term()
    }
}

impl Stores for ShardHost {
    fn store(&self, shard: ShardId) -> Option<ShardStore> {
        let shards = self.shards.lock().expect("lock not poisoned");
        shards.get(&shard).map(|hosted| hosted.replica().inner.store.clone())
    }

    fn transfers(&self) -> Arc<Transfers> {
        self.transfers.clone()
    }
}
