//! Runs one seed, from an empty cluster to the verdict.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    rc::Rc,
    time::{Duration, UNIX_EPOCH},
};

use anyhow::{Context, Result, anyhow, ensure};
use turmoil::{Builder, Sim};

use crate::{
    archive::{self, Archive},
    bootstraps, cluster, content,
    evidence::{self, Evidence},
    faults::Faults,
    features,
    findings::Findings,
    history::History,
    hooks::{self, Workers},
    invariants,
    layout::{CLIENTS, OPERATOR, client_name},
    leaders,
    operator::{self, Orders},
    os,
    recovery::Recovery,
    remains,
    seed::Plan,
    supervisor::Supervisor,
    tokens,
    trace::{self, note},
    workload,
};

const TICK: Duration = Duration::from_millis(2);
/// The time allowed for bootstrapping the cluster and entering the rooms, without faults.
pub(crate) const START: Duration = Duration::from_secs(60);
/// The duration of the fault phase.
const FAULTS: Duration = Duration::from_secs(25);
/// The interval, during the fault phase, between checks of what `hansard recover` would find after a total power
/// failure.
const DISASTERS: Duration = Duration::from_secs(4);
/// The time allowed after the repair for all clients to finish, and again for lost nodes to be replaced.
pub(crate) const LIVENESS: Duration = Duration::from_secs(120);
/// The number of steps between two expensive checks.
const POLL_STEPS: u64 = 64;
/// How long the cluster stays idle before replicas are compared.
const QUIET: Duration = Duration::from_secs(4);
/// The time allowed for replicas to converge, and for followers to reach the end.
const CATCH_UP: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(crate) struct Report {
    /// The trace's hash.
    pub(crate) hash: u64,
    /// The number of lines in the trace.
    pub(crate) lines: u64,
    /// The numbers of acked operations and of all operations.
    pub(crate) acked: (usize, usize),
    /// Faults by kind.
    pub(crate) faults: BTreeMap<&'static str, usize>,
    /// The recovery times after the repair.
    pub(crate) recovered: String,
    /// Simulated time.
    pub(crate) elapsed: Duration,
    pub(crate) violations: Vec<String>,
}

/// Inspects the machines regularly during a run, and receives the simulated time.
pub(crate) type Observer = Box<dyn FnMut(&Supervisor, Duration)>;

pub(crate) struct Run<'a> {
    pub(crate) sim: Sim<'a>,
    pub(crate) supervisor: Supervisor,
    pub(crate) history: History,
    pub(crate) findings: Findings,
    pub(crate) observer: Option<Observer>,
    pub(crate) archive: Option<Archive>,
    orders: Orders,
    recovery: Option<Recovery>,
    /// The webhook workers, if the seed has webhooks.
    workers: Option<Workers>,
    has_content: bool,
    steps: u64,
}

/// Runs a seed on the current thread, which must be new; see [`os::intercept`]. With `lying`, disks do not sync.
pub(crate) fn run(seed: u64, lying: bool) -> Result<Report> {
    let plan = Plan { lying, ..Plan::new(seed) };
    let mut run = Run::new(&plan, TICK)?;
    for index in 0..CLIENTS {
        run.sim.client(client_name(index), workload::run(index, seed, run.history.clone()));
    }
    run.sim.client(OPERATOR, operator::run(seed, Rc::clone(&run.orders), run.history.clone()));
    let mut faults = BTreeMap::new();
    let played = run.play(&plan, &mut faults);
    let judged = run.evidence().and_then(|evidence| run.verdict(evidence, |_| true));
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
        // Many processes write this file at once. The rename ensures that none reads a partial file.
        let own = path.with_extension(std::process::id().to_string());
        std::fs::write(&own, tokens::jwks()).context("writing the key set")?;
        std::fs::rename(&own, &path)?;
    }
    Ok(path)
}

impl Run<'_> {
    /// Creates a cluster without users.
    pub(crate) fn new(plan: &Plan, tick: Duration) -> Result<Self> {
        let jwks = write_jwks()?;
        let mut sim = builder(plan, tick).build();
        let (findings, history, orders) = (Findings::default(), History::default(), Orders::default());
        let machines = cluster::build(&mut sim, plan, &jwks, &findings);
        let mut supervisor = Supervisor::new(plan, machines, Rc::clone(&orders), findings.clone());
        (plan.size.initial_nodes..plan.size.nodes).for_each(|node| supervisor.start_at(node, Duration::MAX));
        let workers = hooks::is_enabled(plan.seed).then(|| hooks::add_hosts(&mut sim, plan, &history));
        let has_content = content::is_enabled(plan.seed);
        let archive = Archive::new(&mut sim, plan, &history, &findings);
        Ok(Self {
            sim,
            archive,
            supervisor,
            orders,
            history,
            findings,
            observer: None,
            recovery: None,
            workers,
            has_content,
            steps: 0,
        })
    }

    /// Finishes the run. `played` is whether it reached its end, and `judged` has the invariants' violations.
    pub(crate) fn report(
        self,
        played: Result<()>,
        judged: Result<Vec<String>>,
        faults: BTreeMap<&'static str, usize>,
    ) -> Report {
        // A run that does not reach its end violates `liveness`.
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
        let of_hooks = self.workers.map(|_| self.history.with(|inner| inner.hooks.to_string()));
        let of_content = self.has_content.then(|| self.history.with(|inner| inner.content.to_string()));
        let recovered = self.recovery.map(|recovery| recovery.to_string());
        let of_archive = self.archive.map(|archive| archive.to_string());
        let recovered = Vec::from_iter([recovered, of_hooks, of_content, of_archive].into_iter().flatten()).join(" ");
        Report { hash, lines, acked, faults, recovered, elapsed, violations }
    }

    fn play(&mut self, plan: &Plan, kinds: &mut BTreeMap<&'static str, usize>) -> Result<()> {
        self.enter(plan)?;
        self.inject_faults(plan, kinds)?;
        self.finish_operations()?;
        self.settle()
    }

    /// Waits until the users are in their rooms, and schedules the start of the remaining machines.
    pub(crate) fn enter(&mut self, plan: &Plan) -> Result<()> {
        self.until("everybody is in the rooms", START, |run| Ok(run.history.with(|inner| inner.entered == CLIENTS)))?;
        self.start_hooks()?;
        let start = self.sim.elapsed();
        for (number, after) in plan.switched_on.iter().enumerate() {
            self.supervisor.start_at(plan.size.initial_nodes + number, start + *after);
        }
        Ok(())
    }

    /// Waits until the webhooks and the rooms of [`content`] exist, if the seed has any.
    pub(crate) fn start_hooks(&mut self) -> Result<()> {
        self.history.with(|inner| inner.hooks.may_start = true);
        self.until("the webhooks exist", START, |run| {
            Ok(run.workers.is_none() || run.history.with(|inner| inner.hooks.is_ready()))
        })?;
        self.until("the users with drafts and links are in their rooms", START, |run| {
            Ok(!run.has_content || run.history.with(|inner| inner.content.is_ready()))
        })
    }

    /// Runs the fault phase, and then repairs all faults. `kinds` receives the number of faults of each kind.
    pub(crate) fn inject_faults(&mut self, plan: &Plan, kinds: &mut BTreeMap<&'static str, usize>) -> Result<()> {
        let start = self.sim.elapsed();
        let mut faults = Faults::new(plan, start);
        let (mut disaster_at, mut rng) = (start, plan.rng("disasters", 0));
        while self.sim.elapsed() < start + FAULTS {
            let now = self.sim.elapsed();
            if now >= disaster_at {
                disaster_at += DISASTERS;
                remains::check(&self.supervisor, &mut rng)
                    .iter()
                    .for_each(|what| self.findings.add("recoverable", what));
            }
            faults.step(&mut self.sim, &mut self.supervisor, now);
            self.step()?;
        }
        let now = self.sim.elapsed();
        faults.heal(&mut self.sim, &mut self.supervisor, now);
        self.recovery = Some(Recovery::begin(now));
        *kinds = std::mem::take(&mut faults.kinds);
        self.history.with(|inner| inner.leapt_us = faults.leapt_us);
        Ok(())
    }

    /// Waits until the users know all their outcomes, and the operator finds the cluster healthy.
    pub(crate) fn finish_operations(&mut self) -> Result<()> {
        self.history.with(|inner| inner.features.must_stop = true);
        self.until("all outcomes are known", LIVENESS, |run| {
            Ok(run.history.with(|inner| inner.clients_done.len() == CLIENTS))
        })?;
        self.until("no scheduled message is pending", LIVENESS, |run| {
            Ok(run.history.with(|inner| inner.features.has_stopped))
        })?;
        self.until("all erasures are acknowledged", LIVENESS, |run| {
            Ok(run.history.with(|inner| inner.erasures.has_stopped))
        })?;
        self.until("the cluster is healthy", LIVENESS, |run| Ok(run.orders.borrow().is_done))
    }

    /// Waits until webhooks are delivered, replicas are equal and followers have reached the end. No other operation
    /// may be in progress.
    pub(crate) fn settle(&mut self) -> Result<()> {
        self.until("all webhooks are delivered", hooks::DELIVERY, |run| {
            Ok(run.workers.is_none() || run.history.with(|inner| inner.hooks.has_stopped))
        })?;
        archive::finish(self)?;
        let quiet = self.sim.elapsed() + QUIET;
        while self.sim.elapsed() < quiet {
            self.step()?;
        }
        self.until("all replicas are equal, and vote as they are placed", CATCH_UP, |run| {
            evidence::is_settled(&run.supervisor.stores())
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
        // A leadership transfer may meanwhile have added an entry that some replicas do not have yet.
        self.until("they still are, and do", CATCH_UP, |run| evidence::is_settled(&run.supervisor.stores()))
    }

    /// Advances by one tick, and returns whether all clients have finished.
    pub(crate) fn step(&mut self) -> Result<bool> {
        let done = self.sim.step().map_err(|error| anyhow!("a host failed: {error}"))?;
        let now = self.sim.elapsed();
        os::set_elapsed(now);
        trace::set_now(now);
        self.supervisor.step(&mut self.sim, now);
        if let Some(workers) = &mut self.workers {
            workers.step(&mut self.sim, now);
        }
        self.steps += 1;
        if let Some(recovery) = self.recovery.as_mut().filter(|_| self.steps.is_multiple_of(POLL_STEPS)) {
            self.history.with(|inner| recovery.poll(now, inner, &self.supervisor));
        }
        if let Some(observe) = self.observer.as_mut().filter(|_| self.steps.is_multiple_of(POLL_STEPS)) {
            observe(&self.supervisor, now);
        }
        if let Some(archive) = self.archive.as_mut().filter(|_| self.steps.is_multiple_of(POLL_STEPS)) {
            archive.poll(&mut self.sim, &self.supervisor, now);
        }
        bootstraps::take_repeats().iter().for_each(|repeat| self.findings.add("bootstrapped_once", repeat));
        leaders::take_disputes().iter().for_each(|dispute| self.findings.add("one_leader", dispute));
        Ok(done)
    }

    /// Advances until `condition` holds. Fails on timeout.
    pub(crate) fn until(
        &mut self,
        what: &str,
        within: Duration,
        mut condition: impl FnMut(&Self) -> Result<bool>,
    ) -> Result<()> {
        let until = self.sim.elapsed() + within;
        for step in 0u64.. {
            if step.is_multiple_of(POLL_STEPS) && condition(self)? {
                break;
            }
            ensure!(self.sim.elapsed() < until, "it was not reached within {within:?} that {what}");
            self.step()?;
        }
        Ok(())
    }

    pub(crate) fn evidence(&self) -> Result<Evidence> {
        let people: Vec<String> = self.history.with(|inner| inner.people.values().cloned().collect());
        let mut evidence = Evidence::read(&self.supervisor.stores(), &people)?;
        self.history.with(|inner| archive::remove_filler(&inner.archive, &mut evidence));
        Ok(evidence)
    }

    fn heads(&self) -> Result<BTreeMap<String, u64>> {
        let rooms = self.evidence()?.rooms;
        Ok(rooms.into_iter().map(|(room, held)| (room, held.entries.last().map_or(0, |entry| entry.seq))).collect())
    }

    /// Returns the violations of the features' checks and of the chosen invariants.
    pub(crate) fn verdict(&self, mut evidence: Evidence, is_chosen: impl Fn(&str) -> bool) -> Result<Vec<String>> {
        let stores = self.supervisor.stores();
        self.history.with(|inner| {
            let erasure = features::erasure::check(&inner.erasures, &stores, &mut evidence)?;
            let features = features::check(&inner.features, &mut evidence);
            let hooks = hooks::check(&inner.hooks, &stores, &mut evidence)?;
            let content = content::check(&inner.content, &mut evidence)?;
            Ok([erasure, features, hooks, content, invariants::check_some(inner, &evidence, is_chosen)].concat())
        })
    }
}
