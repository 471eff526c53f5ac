//! A node's machine: a disk and an engine that outlive its process, and the process.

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

/// How often what would be the store's threads run.
const PUMP: Duration = Duration::from_millis(2);
/// How much longer what waits for them waits on a slow disk. Where the log is written in line, that is marks and
/// flushes of the state alone.
const SLOWNESS: u32 = 60;
const SEGMENT_BYTES: u64 = 256 << 10;
/// More than there ever is of entries, or of bytes of state: a snapshot or a flush that is due then never is.
const NEVER: u64 = 1 << 30;

/// What of a node outlives its process.
#[derive(Default)]
pub(crate) struct State {
    /// Data directories that the machine has had before this one.
    pub(crate) generation: u64,
    /// Processes so far.
    life: u64,
    /// The id in the data directory, once there is one.
    pub(crate) id: Option<u64>,
    /// Why the process must end, which it has not yet.
    pub(crate) doomed: Option<String>,
    /// Why the node does not start with the data that it has.
    pub(crate) refused: Option<String>,
    /// The program is of the release before, and serves the first feature level alone.
    pub(crate) earlier: bool,
    /// The disk is slow.
    pub(crate) slow: bool,
    /// Something in the data directory was damaged.
    pub(crate) damaged: bool,
    /// Why the node must not take part with the data that it has, as the others or it itself found out.
    pub(crate) turned_away: Option<String>,
    /// The data directory is not to be used any more as it is, and was put in all the same.
    pub(crate) outdated: Option<Outdated>,
    /// It is an older copy, and lacks something that the node had promised.
    pub(crate) lacking: bool,
    store: Option<Store>,
    promised: Promised,
}

/// Why a data directory is not to be used any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outdated {
    /// Its node was decommissioned.
    Decommissioned,
    /// It is an older copy.
    Copied,
}

/// A copy of a machine's disk, as a snapshot of its volume has it.
pub(crate) struct Copied {
    generation: u64,
    disk: SimDisk,
    engine: SimEngine,
}

/// What was durable when a process ended: each shard's last entry and vote.
type Promised = BTreeMap<ShardId, (Option<LogPosition>, Option<Vote>)>;

/// A node's machine. Clones share it.
#[derive(Clone)]
pub(crate) struct Machine {
    /// Its number.
    pub(crate) index: usize,
    /// Its clock.
    pub(crate) clock: Arc<HostClock>,
    state: Arc<Mutex<State>>,
    ground: Arc<Mutex<(SimDisk, SimEngine)>>,
    findings: Findings,
    size: Size,
    seed: u64,
    mode: WriterMode,
    snapshot_entries: u64,
    quiet: bool,
    lying: bool,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Machine {
    /// A machine with an empty disk.
    pub(crate) fn new(index: usize, plan: &Plan, findings: &Findings) -> Self {
        let seed = plan.derive("node", index);
        Self {
            index,
            clock: Arc::new(HostClock::new(plan.clocks[index])),
            state: Arc::new(Mutex::new(State { earlier: plan.upgraded, ..State::default() })),
            ground: Arc::new(Mutex::new((SimDisk::new(seed), SimEngine::new()))),
            findings: findings.clone(),
            size: plan.size,
            seed,
            mode: plan.writer,
            snapshot_entries: if plan.quiet { NEVER } else { plan.snapshot_entries },
            quiet: plan.quiet,
            lying: plan.lying,
        }
    }

    /// What outlives the process. Not across a call of the store: that may fail, and look here.
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    /// Its store, while its process lives.
    pub(crate) fn store(&self) -> Option<Store> {
        self.state().store.clone()
    }

    /// Its disk.
    pub(crate) fn disk(&self) -> SimDisk {
        lock(&self.ground).0.clone()
    }

    /// Its engine.
    pub(crate) fn engine(&self) -> SimEngine {
        lock(&self.ground).1.clone()
    }

    /// Ends its process; with the power, what was not synced is lost as the seed says.
    pub(crate) fn end(&self, sim: &mut Sim<'_>, power: bool, dice: u64) {
        let store = self.store();
        let promised = store.as_ref().and_then(|store| self.promises(store));
        {
            let mut state = self.state();
            state.life += 1;
            state.store = None;
            state.promised = promised.unwrap_or_default();
            (state.doomed, state.refused, state.turned_away) = (None, None, None);
        }
        // First the disk, so that nothing is tidied up by what ends with the process.
        match power {
            true => self.disk().crash(),
            false => self.disk().kill(),
        }
        sim.crash(node_name(self.index));
        drop(store);
        let mut ground = lock(&self.ground);
        ground.1 = ground.1.crash(dice);
    }

    /// Puts an empty disk in; the data is gone. The process must have ended.
    pub(crate) fn renew(&self) {
        let mut state = self.state();
        let (generation, life, earlier) = (state.generation + 1, state.life, state.earlier);
        *state = State { generation, life, earlier, ..State::default() };
        let seed = self.seed.wrapping_add(generation);
        *lock(&self.ground) = (SimDisk::new(seed), SimEngine::new());
    }

    /// Copies its disk, whatever its process does. What was not synced may be on the copy or not, by the dice.
    pub(crate) fn copy(&self, dice: u64) -> Copied {
        let generation = self.state().generation;
        let ground = lock(&self.ground);
        let (disk, engine) = (ground.0.copy(), ground.1.crash(dice));
        disk.crash();
        Copied { generation, disk, engine }
    }

    /// A copy of what a power cut would leave of its data, opened. None if that is no cluster's, damaged or put back.
    pub(crate) fn remains(&self, dice: u64) -> Option<Store> {
        let is_sound = |state: &State| !state.damaged && state.outdated != Some(Outdated::Copied);
        let node = Some(self.state()).filter(|state| is_sound(state))?.id?;
        let Copied { disk, engine, .. } = self.copy(dice);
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

    /// Whether a copy is of the data directory that the machine has now, and may use.
    pub(crate) fn is_own(&self, copied: &Copied) -> bool {
        let state = self.state();
        state.generation == copied.generation && state.outdated.is_none()
    }

    /// Puts a copy in the place of the disk. The process must have ended.
    pub(crate) fn put_back(&self, copied: Copied) {
        self.state().outdated = Some(Outdated::Copied);
        *lock(&self.ground) = (copied.disk, copied.engine);
    }

    /// What must be there after the next start; nothing if the disk has failed or something is on its way to it.
    fn promises(&self, store: &Store) -> Option<Promised> {
        if self.state().doomed.is_some() || self.disk().struck() > 0 || store.stats().view().queue_depth > 0 {
            return None;
        }
        let of = |id| {
            let log = store.shard(id).ok()?.log();
            Some((id, (log.bounds().last, log.vote())))
        };
        Some(store.shards().into_iter().filter_map(of).collect())
    }

    /// The node's process.
    pub(crate) async fn run(self) -> turmoil::Result {
        let (generation, life, newest_level) = {
            let state = self.state();
            (state.generation, state.life, if state.earlier { FIRST } else { NEWEST })
        };
        let opener = self.clone();
        let seams = hansard_node::Seams {
            transport: Arc::new(TurmoilTransport),
            clock: self.clock.clone(),
            entropy: Arc::new(SeededEntropy::new(self.seed ^ life.wrapping_mul(0x9e37_79b9_7f4a_7c15))),
            open: Some(Arc::new(move |options| opener.open(options))),
        };
        let config =
            NodeConfig { newest_level, ..node_config(self.size, self.index, generation, self.snapshot_entries) };
        match hansard_node::run(config, seams).await {
            Ok(handle) => {
                let why = handle.misplaced().await;
                note(&format!("node must not go on: {why}"));
                match why.contains("feature level") {
                    // Whoever looks after it does as it says.
                    true => self.exchange(why),
                    false => self.state().turned_away = Some(why),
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

    /// The process ends, and the next one is of the newer release.
    pub(crate) fn exchange(&self, why: String) {
        let mut state = self.state();
        (state.earlier, state.doomed) = (false, Some(why));
    }

    /// The feature level of its data, while its process lives.
    pub(crate) fn level(&self) -> Option<u64> {
        Some(self.store()?.level())
    }

    fn open(&self, options: Options) -> Result<Store, OpenError> {
        let (disk, engine) = (self.disk(), self.engine());
        let life = self.state().life;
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
                if state.life == life {
                    // The process would end here: nothing that it still does reaches the disk.
                    dying.kill();
                    state.doomed = Some(what.to_owned());
                    note(&format!("storage failed, the process ends: {what}"));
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
        Options {
            cluster: options.cluster,
            segment_bytes: SEGMENT_BYTES,
            flush_after_bytes: if self.quiet { NEVER } else { 64 << 10 },
            ballast_bytes: SEGMENT_BYTES,
            stop_accepting_below: 3 * SEGMENT_BYTES,
            free_ballast_below: SEGMENT_BYTES,
            ..Options::small(options.dir, options.fresh)
        }
    }

    /// What was durable when the last process ended is there, whatever happened to the disk since: else the store would
    /// not have opened.
    fn check(&self, store: &Store) {
        let promised = std::mem::take(&mut self.state().promised);
        for (id, (last, vote)) in promised.into_iter().filter(|(_, promise)| *promise != (None, None)) {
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

    /// Clears planned failures.
    pub(crate) fn mend_disk(&self) {
        self.disk().set_faults(SimDiskFaults::default());
        self.engine().mend();
    }
}

/// Does what the store's threads do in production, until the process ends.
async fn pump(machine: Machine, store: Store) {
    for round in 1u64.. {
        let slow = machine.state().slow;
        tokio::time::sleep(if slow { PUMP * SLOWNESS } else { PUMP }).await;
        store.pump();
        if round.is_multiple_of(8) {
            store.sync_mark();
        }
        if round.is_multiple_of(64) {
            store.probe_space();
            // A failure has called the fatal hook.
            let _ = store.flush_if_due();
        }
    }
}
