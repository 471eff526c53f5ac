//! A node's machine: its process, and the disk and storage engine that outlive the process.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use hansard_domain::{
    ShardId,
    level::{FIRST, NEWEST},
};
use hansard_node::{NodeConfig, RunError};
use hansard_runtime::SeededEntropy;
use hansard_storage::{
    FreshIdentity, LogPosition, OpenError, Options, Seams, SimDisk, SimEngine, Store, Vote, WriterMode,
    disk::SimDiskFaults,
};
use turmoil::Sim;

use crate::{
    clock::HostClock,
    findings::Findings,
    layout::{Size, node_config, node_name},
    lying::LyingDisk,
    net::TurmoilTransport,
    seed::Plan,
    trace::note,
};

/// The interval at which the store's background work runs.
const PUMP: Duration = Duration::from_millis(2);
/// The factor by which a slow disk lengthens that interval. If the log is written inline, this delays only tail marks
/// and state flushes.
const SLOWNESS: u32 = 60;
const SEGMENT_BYTES: u64 = 256 << 10;
/// A threshold that entries and state bytes never reach, which disables snapshots and flushes.
const NEVER: u64 = 1 << 30;

/// The state of a machine that outlives its process.
#[derive(Default)]
pub(crate) struct State {
    /// The number of earlier data directories of this machine.
    pub(crate) generation: u64,
    /// The number of processes that have exited on this machine.
    incarnation: u64,
    /// The node id in the data directory, once there is one.
    pub(crate) id: Option<u64>,
    /// The reason why the process must exit, if it has not yet.
    pub(crate) doomed: Option<String>,
    /// The reason why the node refuses to start with its data.
    pub(crate) refused: Option<String>,
    /// Whether the machine runs the earlier release, which supports only the first feature level.
    pub(crate) earlier: bool,
    pub(crate) slow: bool,
    /// Whether the data directory was corrupted.
    pub(crate) damaged: bool,
    /// The reason why the node must not take part with its data, as detected by itself or by other nodes.
    pub(crate) rejected: Option<String>,
    /// Set if the machine was given a data directory that must no longer be used.
    pub(crate) outdated: Option<Outdated>,
    /// Whether the data is an older copy that lacks entries or votes that the node had synced.
    pub(crate) lacking: bool,
    store: Option<Store>,
    durable: DurableState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outdated {
    /// Its node was decommissioned.
    Decommissioned,
    /// It is an older copy.
    Copied,
}

/// A copy of a machine's disk, like a volume snapshot.
pub(crate) struct Copied {
    generation: u64,
    disk: SimDisk,
    engine: SimEngine,
}

/// Each shard's durable last entry and vote at the time that a process ended.
type DurableState = BTreeMap<ShardId, (Option<LogPosition>, Option<Vote>)>;

/// A node's machine, shared between clones.
#[derive(Clone)]
pub(crate) struct Machine {
    pub(crate) index: usize,
    pub(crate) clock: Arc<HostClock>,
    state: Arc<Mutex<State>>,
    storage: Arc<Mutex<(SimDisk, SimEngine)>>,
    findings: Findings,
    size: Size,
    seed: u64,
    mode: WriterMode,
    snapshot_entries: u64,
    quiet: bool,
    lying: bool,
    replace_after: Option<Duration>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Machine {
    pub(crate) fn new(index: usize, plan: &Plan, findings: &Findings) -> Self {
        let seed = plan.derive("node", index);
        Self {
            index,
            clock: Arc::new(HostClock::new(plan.clocks[index])),
            state: Arc::new(Mutex::new(State { earlier: plan.upgraded, ..State::default() })),
            storage: Arc::new(Mutex::new((SimDisk::new(seed), SimEngine::new()))),
            findings: findings.clone(),
            size: plan.size,
            seed,
            mode: plan.writer,
            snapshot_entries: if plan.quiet { NEVER } else { plan.snapshot_entries },
            quiet: plan.quiet,
            lying: plan.lying,
            replace_after: plan.replace_after,
        }
    }

    /// Locks the state. Do not hold the guard while calling the store, whose failure hook also locks it.
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    /// Returns the store, while the process is running.
    pub(crate) fn store(&self) -> Option<Store> {
        self.state().store.clone()
    }

    pub(crate) fn disk(&self) -> SimDisk {
        lock(&self.storage).0.clone()
    }

    pub(crate) fn engine(&self) -> SimEngine {
        lock(&self.storage).1.clone()
    }

    /// Kills the process. With `power`, unsynced data is lost as the seed decides.
    pub(crate) fn kill(&self, sim: &mut Sim<'_>, power: bool, random: u64) {
        let store = self.store();
        let durable = store.as_ref().and_then(|store| self.durable_state(store));
        {
            let mut state = self.state();
            state.incarnation += 1;
            state.store = None;
            state.durable = durable.unwrap_or_default();
            (state.doomed, state.refused, state.rejected) = (None, None, None);
        }
        // Stop the disk first, so that destructors cannot clean anything up.
        match power {
            true => self.disk().crash(),
            false => self.disk().kill(),
        }
        sim.crash(node_name(self.index));
        drop(store);
        let mut storage = lock(&self.storage);
        storage.1 = storage.1.crash(random);
    }

    /// Replaces the disk with an empty one. The process must have ended.
    pub(crate) fn wipe(&self) {
        let mut state = self.state();
        let (generation, incarnation, earlier) = (state.generation + 1, state.incarnation, state.earlier);
        *state = State { generation, incarnation, earlier, ..State::default() };
        let seed = self.seed.wrapping_add(generation);
        *lock(&self.storage) = (SimDisk::new(seed), SimEngine::new());
    }

    /// Copies the disk, even while the process runs. Unsynced data is on the copy or not at random.
    pub(crate) fn copy(&self, random: u64) -> Copied {
        let generation = self.state().generation;
        let storage = lock(&self.storage);
        let (disk, engine) = (storage.0.copy(), storage.1.crash(random));
        disk.crash();
        Copied { generation, disk, engine }
    }

    /// Opens a copy of the data that a power failure would leave. Returns `None` if the data belongs to no cluster, is
    /// damaged or was rolled back.
    pub(crate) fn remains(&self, random: u64) -> Option<Store> {
        let is_sound = |state: &State| !state.damaged && state.outdated != Some(Outdated::Copied);
        let node = Some(self.state()).filter(|state| is_sound(state))?.id?;
        let Copied { disk, engine, .. } = self.copy(random);
        let seams = Seams {
            disk: Arc::new(disk),
            engine: Box::new(move |check| {
                check(&engine)?;
                Ok(Arc::new(engine))
            }),
            writer: WriterMode::Inline,
            fatal: Arc::new(|what| panic!("a copy of a disk has failed: {what}")),
        };
        let options = self.options(Options::small("/copied", FreshIdentity { store: [0; 16], node }));
        Store::open(options, seams).ok().filter(|store| store.identity().cluster.is_some())
    }

    /// Whether a copy is of the machine's current data directory, and that directory is not outdated.
    pub(crate) fn is_own(&self, copied: &Copied) -> bool {
        let state = self.state();
        state.generation == copied.generation && state.outdated.is_none()
    }

    /// Replaces the disk with a copy. The process must have ended.
    pub(crate) fn roll_back(&self, copied: Copied) {
        self.state().outdated = Some(Outdated::Copied);
        *lock(&self.storage) = (copied.disk, copied.engine);
    }

    /// Returns the data that must survive until the next start, or `None` if the disk has failed or writes are in
    /// flight.
    fn durable_state(&self, store: &Store) -> Option<DurableState> {
        if self.state().doomed.is_some() || self.disk().injected_errors() > 0 || store.stats().view().queue_depth > 0 {
            return None;
        }
        let of = |id| {
            let log = store.shard(id).ok()?.log();
            Some((id, (log.bounds().last, log.vote())))
        };
        Some(store.shards().into_iter().filter_map(of).collect())
    }

    /// Runs the node's process.
    pub(crate) async fn run(self) -> turmoil::Result {
        let (generation, incarnation, newest_level) = {
            let state = self.state();
            (state.generation, state.incarnation, if state.earlier { FIRST } else { NEWEST })
        };
        let opener = self.clone();
        let seams = hansard_node::Seams {
            transport: Arc::new(TurmoilTransport),
            clock: self.clock.clone(),
            entropy: Arc::new(SeededEntropy::new(self.seed ^ incarnation.wrapping_mul(0x9e37_79b9_7f4a_7c15))),
            open: Some(Arc::new(move |options| opener.open(options))),
        };
        let config = node_config(self.size, self.index, generation, self.snapshot_entries);
        let config = NodeConfig { newest_level, replace_after: self.replace_after, ..config };
        match hansard_node::run(config, seams).await {
            Ok(handle) => {
                let why = handle.fatal_error().await;
                note(&format!("node must stop: {why}"));
                match why.contains("feature level") {
                    // An administrator follows the error's advice, and upgrades the node.
                    true => self.upgrade(why),
                    false => self.state().rejected = Some(why),
                }
                std::future::pending::<()>().await;
                drop(handle);
            }
            Err(error) => {
                note(&format!("node did not start: {error}"));
                let mut state = self.state();
                match error {
                    RunError::Store(OpenError::Damaged { .. } | OpenError::Engine(_)) | RunError::Host(_) => {
                        state.refused = Some(error.to_string());
                    }
                    other => state.doomed = Some(other.to_string()),
                }
            }
        }
        std::future::pending().await
    }

    /// Makes the process exit, and restart with the newer release.
    pub(crate) fn upgrade(&self, why: String) {
        let mut state = self.state();
        (state.earlier, state.doomed) = (false, Some(why));
    }

    /// Returns the feature level of the data, while the process is running.
    pub(crate) fn level(&self) -> Option<u64> {
        Some(self.store()?.level())
    }

    fn open(&self, options: Options) -> Result<Store, OpenError> {
        let (disk, engine) = (self.disk(), self.engine());
        let incarnation = self.state().incarnation;
        let (machine, dying) = (self.clone(), disk.clone());
        let seams = Seams {
            disk: if self.lying { Arc::new(LyingDisk(disk)) } else { Arc::new(disk) },
            engine: Box::new(move |check| {
                check(&engine)?;
                Ok(Arc::new(engine))
            }),
            writer: self.mode,
            fatal: Arc::new(move |what| {
                let mut state = machine.state();
                if state.incarnation == incarnation {
                    // In production the process exits here, so nothing more may reach the disk.
                    dying.kill();
                    state.doomed = Some(what.to_owned());
                    note(&format!("storage failed, the process exits: {what}"));
                }
            }),
        };
        let store = Store::open(self.options(options), seams)?;
        self.check(&store);
        let mut state = self.state();
        state.id = Some(store.identity().node);
        state.store = Some(store.clone());
        drop(state);
        tokio::spawn(pump(self.clone(), store.clone()));
        Ok(store)
    }

    fn options(&self, options: Options) -> Options {
        // An entry may take a quarter of a segment, and only recalls fill a whole batch.
        let segment_bytes = if crate::archive::is_enabled() { 5 * SEGMENT_BYTES } else { SEGMENT_BYTES };
        Options {
            cluster: options.cluster,
            segment_bytes,
            flush_after_bytes: if self.quiet { NEVER } else { 64 << 10 },
            ballast_bytes: segment_bytes,
            stop_accepting_below: 3 * segment_bytes,
            free_ballast_below: segment_bytes,
            ..Options::small(options.dir, options.fresh)
        }
    }

    /// Checks that everything that was durable when the last process ended is present. Whatever happened to the disk
    /// since, the store must otherwise refuse to open.
    fn check(&self, store: &Store) {
        let durable = std::mem::take(&mut self.state().durable);
        for (id, (last, vote)) in durable.into_iter().filter(|(_, promise)| *promise != (None, None)) {
            let Ok(shard) = store.shard(id) else { continue };
            let (bounds, found) = (shard.log().bounds(), shard.log().vote());
            let shorter = bounds.last.map(|(_, index)| index) < last.map(|(_, index)| index);
            if !shorter && found == vote {
                continue;
            }
            let mut state = self.state();
            if state.outdated == Some(Outdated::Copied) {
                state.lacking = true;
            } else {
                drop(state);
                let what = format!("{last:?} and {vote:?}, now there are {:?} and {found:?}", bounds.last);
                self.findings.add("durable", &format!("node{} had synced of shard {id} {what}", self.index));
            }
        }
    }

    /// Cancels all pending disk faults.
    pub(crate) fn repair_disk(&self) {
        self.disk().set_faults(SimDiskFaults::default());
        self.engine().clear_faults();
    }
}

/// Does the work of the store's background threads, until the process exits.
async fn pump(machine: Machine, store: Store) {
    for round in 1..=u64::MAX {
        let slow = machine.state().slow;
        tokio::time::sleep(if slow { PUMP * SLOWNESS } else { PUMP }).await;
        store.pump();
        if round.is_multiple_of(8) {
            store.sync_mark();
        }
        if round.is_multiple_of(64) {
            store.probe_space();
            // A failure has already called the fatal hook.
            let _ = store.flush_if_due();
        }
    }
}
