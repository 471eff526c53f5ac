//! Archived history, which is added to all other simulations in turn. Real workers move history that is seconds old to
//! two mirrored stores, while the stores fail and damage objects.

mod backups;
mod bucket;
mod ending;
mod filler;
mod invariants;
mod stores;
mod watch;
mod workers;

use std::{fmt, sync::Arc, time::Duration};

use anyhow::Result;
use hansard_domain::{ShardId, meta::ShardPlace, read};
use hansard_node::{HistoryStore, NodeConfig};
use hansard_storage::{ShardRows, Store};
use rand::{
    RngExt,
    rngs::StdRng,
    seq::{IndexedRandom, IteratorRandom},
};
use turmoil::Sim;

use self::{
    bucket::Health,
    stores::{Inspector, NodeStores, STORES, Stores},
    watch::Watch,
    workers::Workers,
};
pub(crate) use self::{ending::finish, filler::Notes};
use crate::{
    content,
    evidence::Evidence,
    findings::Findings,
    history::History,
    seed::{FIRST_REPLACING_SEED, Plan},
    supervisor::Supervisor,
    trace::note,
    world,
};

/// The first seed with archived history.
pub(crate) const FIRST_SEED: u64 = 8_000_000_000;

/// The host of the [`filler`]. Like the workers, it reaches all sites at all times.
const HOST: &str = "filler";

/// The nodes' deadline for removing erased content and discarded keys from their disks.
const FORGET_WITHIN: Duration = Duration::from_secs(8);

/// How long the nodes keep an object without live pages, instead of seven days.
const KEEP_UNUSED: Duration = Duration::from_secs(3);

/// Turns archiving on if the seed has it, and returns the seed whose scenario the run follows.
pub(crate) fn enable(seed: u64) -> u64 {
    let Some(number) = seed.checked_sub(FIRST_SEED).map(|number| number % crate::offices::FIRST_SEED) else {
        return seed;
    };
    STORES.get_or_init(|| Stores::new(seed));
    match number % 8 {
        0..4 => content::FIRST_SEED + number,
        4 => number,
        5 => FIRST_REPLACING_SEED + number / 8,
        _ => world::FIRST_SEED + number / 8 * 2 + number % 2,
    }
}

pub(crate) fn is_enabled() -> bool {
    STORES.get().is_some()
}

/// Opens the stores for a node or a recovery, if the run has them.
pub(crate) fn history_store() -> Option<Arc<dyn HistoryStore>> {
    STORES.get().map(|stores| Arc::new(NodeStores(stores, stores.open())) as _)
}

/// Gives a node the stores, if the run has them.
pub(crate) fn configure(config: &mut NodeConfig) {
    config.history = history_store();
    if is_enabled() {
        (config.forget_within, config.keep_unused_objects) = (FORGET_WITHIN, KEEP_UNUSED);
    }
}

/// Returns a replica's rows, including the archived ones.
pub(crate) fn rows(store: &Store, shard: ShardId) -> Result<ShardRows> {
    let rows = store.shard(shard)?.rows();
    Ok(match STORES.get() {
        Some(stores) => rows.with_pages(Arc::new(Inspector::new(stores, shard))),
        None => rows,
    })
}

/// Takes the filler's rooms out of the evidence, because other invariants do not know them.
pub(crate) fn remove_filler(notes: &Notes, evidence: &mut Evidence) {
    evidence.rooms.retain(|_, room| room.entries.first().is_none_or(|first| Some(&first.actor) != notes.user.as_ref()));
}

/// Injects the faults of stores and workers, and checks the replicas during a run.
pub(crate) struct Archive {
    stores: &'static Stores,
    workers: Workers,
    history: History,
    findings: Findings,
    rng: StdRng,
    watch: Watch,
    /// When the next fault begins or ends. `None` once the faults have ended.
    next_fault: Option<Duration>,
    damaged: usize,
    discarded_keys: usize,
}

impl Archive {
    /// Adds the hosts, if the run has an archive.
    pub(crate) fn new(sim: &mut Sim<'_>, plan: &Plan, history: &History, findings: &Findings) -> Option<Self> {
        let (stores, mut rng, watch) = (STORES.get()?, plan.rng("archive", 0), Watch::default());
        let (routers, shared, seed) = (plan.size.routers, (history.clone(), findings.clone()), plan.seed);
        sim.host(HOST, move || {
            let rng = Plan::new(seed).rng(HOST, 0);
            Box::pin(filler::run(routers, shared.0.clone(), shared.1.clone(), rng))
        });
        Some(Self {
            stores,
            workers: Workers::new(sim, plan, stores, &watch.backups, &mut rng),
            history: history.clone(),
            findings: findings.clone(),
            rng,
            watch,
            next_fault: Some(Duration::ZERO),
            damaged: 0,
            discarded_keys: 0,
        })
    }

    pub(crate) fn poll(&mut self, sim: &mut Sim<'_>, supervisor: &Supervisor, now: Duration) {
        self.workers.follow_nodes(sim);
        let replicas = invariants::replicas(supervisor);
        self.guide_filler(supervisor, &replicas);
        self.watch.poll(self.stores, &replicas, supervisor, &self.findings, now);
        if self.next_fault.is_some() && self.history.with(|inner| inner.features.must_stop) {
            self.next_fault = None;
            self.set_health([Health::Up; 2]);
            self.workers.restart_all(sim, true);
        }
        if self.next_fault.is_some_and(|next| now >= next) && self.watch.most_pages > 0 {
            self.next_fault = Some(now + Duration::from_millis(self.rng.random_range(500..4_000)));
            self.inject_fault(sim);
        }
    }

    /// Tells the filler which shards lack a room, and how long the others' audit logs are.
    fn guide_filler(&self, supervisor: &Supervisor, replicas: &[(ShardId, ShardRows)]) {
        let Some(view) = supervisor.view() else { return };
        self.history.with(|inner| {
            let Notes { rooms, targets, uncovered, .. } = &mut inner.archive;
            (*targets, *uncovered) = Default::default();
            for ShardPlace { shard, home, confined, .. } in &view.shards {
                let is_in_shard = |room: &&String| {
                    room.parse().is_ok_and(|room| view.shard_of(room).is_some_and(|place| place.shard == *shard))
                };
                let of_shard = replicas.iter().filter(|(id, _)| id == shard);
                let size = of_shard.filter_map(|(_, rows)| read::record_size(rows).ok()).max().unwrap_or(0);
                let site = home.as_ref().map(|home| &home.site).or(confined.iter().next());
                match rooms.iter().find(is_in_shard) {
                    Some(room) => targets.push((room.clone(), size)),
                    None => uncovered.push(site.cloned().unwrap_or_default()),
                }
            }
        });
    }

    fn inject_fault(&mut self, sim: &mut Sim<'_>) {
        use Health::{Down, Hanging, Slow, Unreliable, Up};
        let mut health = *[[Up, Up], [Up, Up], [Up, Up], [Slow, Slow], [Up, Unreliable], [Up, Down], [Up, Hanging]]
            .choose(&mut self.rng)
            .expect("there are choices");
        if self.rng.random_ratio(1, 4) {
            health = [Down, *[Down, Hanging].choose(&mut self.rng).expect("there are choices")];
        }
        health.rotate_left(self.rng.random_range(0..2));
        self.set_health(health);
        if self.rng.random_ratio(1, 3) {
            self.workers.restart_one(sim, &mut self.rng);
        }
        let mirrored = self.watch.live.iter().filter(|name| self.stores.intact_copies(name) == 2);
        if let Some(name) = mirrored.choose(&mut self.rng) {
            note(&format!("FAULT a copy of {name} is damaged"));
            self.stores.buckets[self.rng.random_range(0..2)].damage(name, &mut self.rng);
            self.damaged += 1;
        }
    }

    fn set_health(&self, health: [Health; 2]) {
        note(&format!("STORES {health:?}"));
        self.stores.buckets.iter().zip(health).for_each(|(bucket, health)| bucket.state().health = health);
        let is_outage = health.iter().all(|health| matches!(health, Health::Down | Health::Hanging));
        self.history.with(|inner| inner.archive.is_outage = is_outage);
    }
}

impl fmt::Display for Archive {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { watch: Watch { most_pages, .. }, damaged, discarded_keys, .. } = self;
        let (objects, deleted) = {
            let state = self.stores.buckets[0].state();
            (state.written.len(), state.deleted)
        };
        let in_outage = self.history.with(|inner| inner.archive.sent_in_outage);
        write!(f, "pages={most_pages} objects={objects} damaged={damaged} deleted={deleted} ")?;
        write!(f, "discarded_keys={discarded_keys} sent_in_outage={in_outage}")
    }
}
