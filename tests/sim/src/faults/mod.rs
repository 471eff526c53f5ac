//! Injects overlapping faults chosen by the seed, and repairs each after a while.

mod disks;
mod links;
mod processes;

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use rand::{RngExt, rngs::StdRng};
use turmoil::Sim;

use crate::{layout::Size, machine::Copied, seed::Plan, supervisor::Supervisor, trace::note};

/// The environment variable that enables the faults that the product detects only within documented limits.
pub(crate) const LIMITS: &str = "HANSARD_SIM_LIMITS";

/// How long after the faults begin the disks are copied for later rollbacks. Some messages exist by then.
const COPY_DELAY: Duration = Duration::from_secs(3);
/// The minimum age of a copy that is restored. Nodes report their progress to each other every 3 s, so a newer loss
/// cannot be detected.
const MIN_COPY_AGE: Duration = Duration::from_secs(5);
const HOUR_US: i64 = 3_600_000_000;
const DAY_US: i64 = 24 * HOUR_US;
/// The minimum duration for which a clock stays far ahead.
const FAR_AHEAD: Duration = Duration::from_secs(5);

/// An active fault that will be repaired.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Broken {
    Router(usize),
    Partition(String, String),
    OneWay(String, String),
    Held(String, String),
    Slow(String, String),
    SlowDisk(usize),
    BadDisk(usize),
    /// A node's clock is ahead by this many microseconds.
    Ahead(usize, i64),
}

pub(crate) struct Faults {
    rng: StdRng,
    size: Size,
    next: Duration,
    broken: BTreeSet<(Duration, Broken)>,
    latency: Duration,
    /// Whether the next fault is a power failure of all nodes.
    blackout_due: bool,
    copy_at: Option<Duration>,
    /// The time from which the copies may be restored.
    old_at: Duration,
    /// Copies of disks, by machine.
    copies: BTreeMap<usize, Copied>,
    /// When all clocks jump together, and by how many microseconds.
    leap: Option<(Duration, i64)>,
    /// How far all clocks have jumped, in microseconds.
    pub(crate) leapt_us: i64,
    /// The number of faults of each kind so far.
    pub(crate) kinds: BTreeMap<&'static str, usize>,
    /// Whether nodes are upgraded and downgraded.
    upgrades: bool,
    /// Whether to include faults that the product detects only within documented limits (`docs/known-limits.md`): disks
    /// rolled back by a few seconds, and clocks far ahead while few nodes are up. A seed may then exceed those limits.
    limits: bool,
}

impl Faults {
    /// Creates a schedule of faults that begins at `from`.
    pub(crate) fn new(plan: &Plan, from: Duration) -> Self {
        let latency = Duration::from_millis(plan.latency_ms);
        Self {
            rng: plan.rng("faults", 0),
            size: plan.size,
            next: from,
            broken: BTreeSet::new(),
            latency,
            blackout_due: false,
            copy_at: Some(from + COPY_DELAY),
            old_at: from + COPY_DELAY + MIN_COPY_AGE,
            copies: BTreeMap::new(),
            leap: plan.leap.map(|(after, days)| (from + after, days * DAY_US)),
            leapt_us: 0,
            kinds: BTreeMap::new(),
            upgrades: plan.upgraded,
            limits: std::env::var_os(LIMITS).is_some(),
        }
    }

    /// Repairs the faults that have expired, and injects a new one if it is due.
    pub(crate) fn step(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        while let Some((until, _)) = self.broken.first()
            && *until <= now
        {
            let (_, broken) = self.broken.pop_first().expect("there is a first");
            self.repair(sim, supervisor, &broken);
        }
        if let Some((_, by)) = self.leap.take_if(|(at, _)| *at <= now) {
            note(&format!("FAULT all clocks leap by {by} us"));
            supervisor.machines.iter().for_each(|machine| machine.clock.jump(by));
            self.leapt_us = by;
            self.count("all clocks leapt");
        }
        if self.copy_at.take_if(|at| *at <= now).is_some() {
            note("the disks are copied");
            let up = supervisor.up();
            self.copies =
                up.into_iter().map(|node| (node, supervisor.machines[node].copy(self.rng.random()))).collect();
        }
        if now >= self.next {
            self.next = now + Duration::from_millis(self.rng.random_range(200..2_200));
            self.inject(sim, supervisor, now);
        }
    }

    /// Repairs all faults, at the end of the fault phase.
    pub(crate) fn heal(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        note("heal");
        for (_, broken) in std::mem::take(&mut self.broken) {
            self.repair(sim, supervisor, &broken);
        }
        supervisor.heal(sim, now);
    }

    fn inject(&mut self, sim: &mut Sim<'_>, supervisor: &mut Supervisor, now: Duration) {
        if std::mem::take(&mut self.blackout_due) {
            return self.black_out(sim, supervisor, now);
        }
        match self.rng.random_range(0..100) {
            0..8 if self.upgrades => self.switch_release(sim, supervisor, now),
            0..20 => self.crash(sim, supervisor, now),
            20..24 => self.black_out(sim, supervisor, now),
            24..26 => self.change_addresses(sim, supervisor, now),
            26..32 => self.crash_router(sim, now),
            32..35 => self.lose(sim, supervisor, now),
            35..39 if self.limits => self.roll_back(sim, supervisor, now),
            35..39 => self.crash(sim, supervisor, now),
            39..46 => self.partition_site(sim, now),
            46..65 => self.break_link(sim, now),
            65..71 => self.shift_clock(supervisor, now),
            71..81 => self.fail_disk(supervisor, now),
            81..85 => self.fill_disk(supervisor, now),
            85..90 => self.slow_disk(supervisor, now),
            _ => self.damage(sim, supervisor, now),
        }
    }

    fn length(&mut self) -> Duration {
        Duration::from_millis(self.rng.random_range(100..5_000))
    }

    fn count(&mut self, kind: &'static str) {
        *self.kinds.entry(kind).or_default() += 1;
    }

    /// Chooses a random node, and returns it if it is running.
    fn some_node(&mut self, supervisor: &Supervisor) -> Option<usize> {
        let node = self.rng.random_range(0..self.size.nodes);
        supervisor.up().contains(&node).then_some(node)
    }

    fn break_until(&mut self, until: Duration, broken: Broken, kind: &'static str) {
        note(&format!("FAULT {broken:?} until {:.3}", until.as_secs_f64()));
        self.broken.insert((until, broken));
        self.count(kind);
    }

    fn is_broken(&self, broken: &Broken) -> bool {
        self.broken.iter().any(|(_, other)| other == broken)
    }

    fn repair(&self, sim: &mut Sim<'_>, supervisor: &Supervisor, broken: &Broken) {
        note(&format!("REPAIR {broken:?}"));
        match broken {
            Broken::Router(router) => sim.bounce(crate::layout::router_name(*router)),
            Broken::Partition(a, b) => sim.repair(a.as_str(), b.as_str()),
            Broken::OneWay(a, b) => sim.repair_oneway(a.as_str(), b.as_str()),
            Broken::Held(a, b) => sim.release(a.as_str(), b.as_str()),
            Broken::Slow(a, b) => sim.set_link_max_message_latency(a.as_str(), b.as_str(), self.latency),
            Broken::SlowDisk(node) => supervisor.machines[*node].state().slow = false,
            Broken::BadDisk(node) => supervisor.machines[*node].repair_disk(),
            Broken::Ahead(node, by) => supervisor.machines[*node].clock.jump(-by),
        }
    }

    fn crash_router(&mut self, sim: &mut Sim<'_>, now: Duration) {
        let (router, until) = (self.rng.random_range(0..self.size.routers), now + self.length());
        if self.is_broken(&Broken::Router(router)) {
            return;
        }
        sim.crash(crate::layout::router_name(router));
        self.break_until(until, Broken::Router(router), "router ended");
    }

    /// Either shifts a node's clock permanently by a few seconds, or sets it hours to decades ahead for a long while.
    /// At most one clock is far ahead.
    fn shift_clock(&mut self, supervisor: &Supervisor, now: Duration) {
        let (node, far) = (self.rng.random_range(0..self.size.nodes), self.rng.random::<bool>() && self.limits);
        let by =
            if far { HOUR_US << self.rng.random_range(0..20) } else { self.rng.random_range(-30_000_000..30_000_000) };
        let until = now + FAR_AHEAD + self.length() * 3;
        if far && self.broken.iter().any(|(_, broken)| matches!(broken, Broken::Ahead(..))) {
            return;
        }
        note(&format!("FAULT the clock of node{node} jumps by {by} us"));
        supervisor.machines[node].clock.jump(by);
        match far {
            true => self.break_until(until, Broken::Ahead(node, by), crate::limits::CLOCK_FAR_AHEAD),
            false => self.count("clock jumped"),
        }
    }
}
