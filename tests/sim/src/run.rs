//! One seed, from an empty cluster to the verdict.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    rc::Rc,
    time::{Duration, UNIX_EPOCH},
};

use anyhow::{Context, Result, anyhow, ensure};
use turmoil::{Builder, Sim};

use crate::{
    cluster,
    evidence::{self, Evidence},
    faults::Faults,
    features,
    findings::Findings,
    history::History,
    invariants,
    keeper::Keeper,
    layout::{CLIENTS, FOUNDERS, OPERATOR, client_name},
    leaders,
    operator::{self, Orders},
    os,
    recovery::Recovery,
    remains,
    seed::Plan,
    tokens,
    trace::{self, note},
    workload,
};

/// The simulation's grain.
const TICK: Duration = Duration::from_millis(2);
/// How long founding the cluster and entering the rooms may take, without any fault.
pub(crate) const START: Duration = Duration::from_secs(60);
/// How long after the start there are faults.
const FAULTS: Duration = Duration::from_secs(25);
/// Between two looks at what a disaster would leave, while there are faults.
const DISASTERS: Duration = Duration::from_secs(4);
/// How long a run may take from the heal until all have done what they had in mind, and as long again until lost nodes are replaced.
pub(crate) const LIVENESS: Duration = Duration::from_secs(120);
/// Steps between two looks at what takes long to look at.
const LOOK: u64 = 64;
/// How long nothing is under way before replicas are compared.
const QUIET: Duration = Duration::from_secs(4);
/// How long replicas may take to be equal, and followers to reach the end.
const CATCH_UP: Duration = Duration::from_secs(30);

/// What came of a run.
#[derive(Debug)]
pub(crate) struct Report {
    /// The trace's hash.
    pub(crate) hash: u64,
    /// Lines of the trace.
    pub(crate) lines: u64,
    /// Deeds that were acked, and all.
    pub(crate) acked: (usize, usize),
    /// Faults by kind.
    pub(crate) faults: BTreeMap<&'static str, usize>,
    /// How long it took after the heal until all was well.
    pub(crate) recovered: String,
    /// Simulated time.
    pub(crate) elapsed: Duration,
    /// What is wrong.
    pub(crate) violations: Vec<String>,
}

/// A run under way.
pub(crate) struct Run<'a> {
    pub(crate) sim: Sim<'a>,
    pub(crate) keeper: Keeper,
    pub(crate) history: History,
    pub(crate) findings: Findings,
    orders: Orders,
    recovery: Option<Recovery>,
    steps: u64,
}

/// Runs a seed in this thread, which must be new: see [`os::seize`]. `lying`: on disks that don't sync.
pub(crate) fn run(seed: u64, lying: bool) -> Result<Report> {
    let plan = Plan { lying, ..Plan::new(seed) };
    let mut run = Run::new(&plan, TICK)?;
    for index in 0..CLIENTS {
        run.sim.client(client_name(index), workload::run(index, seed, run.history.clone()));
    }
    run.sim.client(OPERATOR, operator::run(seed, Rc::clone(&run.orders), run.history.clone()));
    for (number, _) in plan.switched_on.iter().enumerate() {
        run.keeper.start_at(FOUNDERS + number, Duration::MAX);
    }
    let mut faults = BTreeMap::new();
    let played = run.play(&plan, &mut faults);
    let judged = run.verdict();
    Ok(run.report(played, judged, faults))
}

fn builder(plan: &Plan, tick: Duration) -> Builder {
    let mut builder = Builder::new();
    builder
        .rng_seed(plan.derive("network", 0))
        .epoch(UNIX_EPOCH + Duration::from_secs(os::EPOCH_S))
        .tick_duration(tick)
        .simulation_duration(Duration::from_secs(3_600))
        .min_message_latency(Duration::from_millis(1))
        .max_message_latency(Duration::from_millis(plan.latency_ms))
        .tcp_capacity(4_096)
        .enable_random_order();
    builder
}

fn write_jwks() -> Result<PathBuf> {
    let path = std::env::temp_dir().join("hansard-sim-jwks.json");
    if !std::fs::read_to_string(&path).is_ok_and(|found| found == tokens::jwks()) {
        // Many processes do so at once: a rename shows none of them a half.
        let own = path.with_extension(std::process::id().to_string());
        std::fs::write(&own, tokens::jwks()).context("writing the key set")?;
        std::fs::rename(&own, &path)?;
    }
    Ok(path)
}

impl Run<'_> {
    /// A cluster without people.
    pub(crate) fn new(plan: &Plan, tick: Duration) -> Result<Self> {
        let jwks = write_jwks()?;
        let mut sim = builder(plan, tick).build();
        let (findings, history, orders) = (Findings::default(), History::default(), Orders::default());
        let machines = cluster::build(&mut sim, plan, &jwks, &findings);
        let keeper = Keeper::new(plan, machines, Rc::clone(&orders), findings.clone());
        Ok(Self { sim, keeper, orders, history, findings, recovery: None, steps: 0 })
    }

    /// Ends the run. `played`: whether it came to its end; `judged`: what the invariants say.
    pub(crate) fn report(
        self,
        played: Result<()>,
        judged: Result<Vec<String>>,
        faults: BTreeMap<&'static str, usize>,
    ) -> Report {
        // A run that does not come to its end is a violation, too.
        let stuck = played.err().map(|error| format!("liveness: {error:#}"));
        let late = self.recovery.iter().flat_map(Recovery::late).map(|late| format!("liveness: {late}"));
        let judged = judged.unwrap_or_else(|error| vec![format!("evidence: {error:#}")]);
        let mut violations: Vec<String> = stuck.into_iter().chain(late).chain(judged).collect();
        violations.iter().for_each(|violation| note(&format!("VIOLATION {violation}")));
        violations.splice(0..0, self.findings.all());
        let acked = self.history.with(|inner| {
            let acked = inner.done.iter().filter(|done| done.acked().is_some());
            (acked.count(), inner.done.len())
        });
        let elapsed = self.sim.elapsed();
        let (hash, lines) = trace::end();
        let recovered = self.recovery.map_or_else(String::new, |recovery| recovery.to_string());
        Report { hash, lines, acked, faults, recovered, elapsed, violations }
    }

    fn play(&mut self, plan: &Plan, kinds: &mut BTreeMap<&'static str, usize>) -> Result<()> {
        self.until("everybody is in the rooms", START, |run| Ok(run.history.with(|inner| inner.entered == CLIENTS)))?;
        let start = self.sim.elapsed();
        for (number, after) in plan.switched_on.iter().enumerate() {
            self.keeper.start_at(FOUNDERS + number, start + *after);
        }
        let mut faults = Faults::new(plan, start);
        let (mut disaster_at, mut dice) = (start, plan.rng("disasters", 0));
        while self.sim.elapsed() < start + FAULTS {
            let now = self.sim.elapsed();
            if now >= disaster_at {
                disaster_at += DISASTERS;
                remains::check(&self.keeper, &mut dice).iter().for_each(|what| self.findings.add("recoverable", what));
            }
            faults.step(&mut self.sim, &mut self.keeper, now);
            self.step()?;
        }
        let now = self.sim.elapsed();
        faults.heal(&mut self.sim, &mut self.keeper, now);
        self.recovery = Some(Recovery::begin(now, &faults.kinds));
        *kinds = std::mem::take(&mut faults.kinds);
        self.history.with(|inner| (inner.leapt_us, inner.features.must_stop) = (faults.leapt_us, true));
        self.until("all outcomes are known", LIVENESS, |run| {
            Ok(run.history.with(|inner| inner.clients_done.len() == CLIENTS))
        })?;
        self.until("no scheduled message is pending", LIVENESS, |run| {
            Ok(run.history.with(|inner| inner.features.has_stopped))
        })?;
        self.until("all erasures are acknowledged", LIVENESS, |run| {
            Ok(run.history.with(|inner| inner.erasures.has_stopped))
        })?;
        self.until("the cluster is whole", LIVENESS, |run| Ok(run.orders.borrow().content))?;
        self.settle()
    }

    /// Once nothing is under way: waits until replicas are equal, and followers have reached the end.
    pub(crate) fn settle(&mut self) -> Result<()> {
        let quiet = self.sim.elapsed() + QUIET;
        while self.sim.elapsed() < quiet {
            self.step()?;
        }
        self.until("all replicas are equal, and vote as they are placed", CATCH_UP, |run| {
            evidence::is_settled(&run.keeper.stores())
        })?;
        let heads = self.heads()?;
        note(&format!("all replicas are equal: {heads:?}"));
        self.history.with(|inner| inner.heads = Some(heads));
        let mut done = false;
        let until = self.sim.elapsed() + CATCH_UP;
        while !done {
            ensure!(self.sim.elapsed() < until, "followers did not reach the end within {CATCH_UP:?}");
            done = self.step()?;
        }
        // A leadership that was handed over meanwhile has left an entry that not every replica may have yet.
        self.until("they still are, and do", CATCH_UP, |run| evidence::is_settled(&run.keeper.stores()))
    }

    /// One tick; whether all clients have ended.
    pub(crate) fn step(&mut self) -> Result<bool> {
        let done = self.sim.step().map_err(|error| anyhow!("a host failed: {error}"))?;
        let now = self.sim.elapsed();
        os::set_elapsed(now);
        trace::set_now(now);
        self.keeper.step(&mut self.sim, now);
        self.steps += 1;
        if let Some(recovery) = self.recovery.as_mut().filter(|_| self.steps.is_multiple_of(LOOK)) {
            self.history.with(|inner| recovery.look(now, inner, &self.keeper));
        }
        leaders::take_disputes().iter().for_each(|dispute| self.findings.add("one_leader", dispute));
        Ok(done)
    }

    /// Goes on until something is so.
    pub(crate) fn until(
        &mut self,
        what: &str,
        within: Duration,
        mut is: impl FnMut(&Self) -> Result<bool>,
    ) -> Result<()> {
        let until = self.sim.elapsed() + within;
        for step in 0u64.. {
            if step.is_multiple_of(LOOK) && is(self)? {
                break;
            }
            ensure!(self.sim.elapsed() < until, "it was not reached within {within:?} that {what}");
            self.step()?;
        }
        Ok(())
    }

    /// What the nodes hold.
    pub(crate) fn evidence(&self) -> Result<Evidence> {
        let people: Vec<String> = self.history.with(|inner| inner.people.values().cloned().collect());
        Evidence::read(&self.keeper.stores(), &people)
    }

    fn heads(&self) -> Result<BTreeMap<String, u64>> {
        let rooms = self.evidence()?.rooms;
        Ok(rooms.into_iter().map(|(room, held)| (room, held.entries.last().map_or(0, |entry| entry.seq))).collect())
    }

    fn verdict(&self) -> Result<Vec<String>> {
        let mut evidence = self.evidence()?;
        let stores = self.keeper.stores();
        self.history.with(|inner| {
            let erasure = features::erasure::check(&inner.erasures, &stores, &mut evidence)?;
            Ok([erasure, features::check(&inner.features, &mut evidence), invariants::check(inner, &evidence)].concat())
        })
    }
}
