//! `hansard load users`: finds or starts the cluster and the workers, runs the scenario, and outputs the results.

mod cluster;
mod external_users;
mod hooks;
mod hosts;
mod limit;
mod steps;
mod team;

use std::{cell::Cell, fmt, io::Write, ops::Range};

use anyhow::{Context, Result, bail, ensure};
use cluster::Cluster;
use team::Team;
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::{
    args::UsersArgs,
    capacity,
    clock::Clock,
    link,
    plan::Plan,
    protocol::Job,
    scenario::{Frames, SECOND, Source},
};
use crate::{
    args::Output,
    dev::Dev,
    results::{About, Monitor, Results, Setup, Utilisation},
};

/// Above this many users, the default scenario is `million-users`, because `office-day` costs far more per user.
const MAX_OFFICE_DAY_USERS: u32 = 50_000;
/// A worker whose clock uncertainty exceeds this many microseconds causes a warning.
const CLOCK_UNCERTAINTY: u64 = 5_000;

/// The context of a run whose scenario and arguments are valid.
struct Run<'a> {
    plan: &'a Plan,
    clock: Clock,
    dev: Option<&'a Dev>,
    cluster: Cluster,
    /// The room numbers of each host, which is a user who creates and owns those rooms.
    shares: Vec<Range<u32>>,
    /// Receives the utilisation during the measured phase. Only a search for the limit measures it.
    utilisation: Option<Cell<Utilisation>>,
}

/// The measurements of a run that has started.
struct Measured {
    results: Results,
    utilisation: Utilisation,
    /// The error that aborted the run, if any.
    completion: Result<()>,
}

/// The error for SIGINT and SIGTERM.
#[derive(Debug)]
struct Interrupted;

impl fmt::Display for Interrupted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("interrupted")
    }
}

/// The SIGINT and SIGTERM handlers.
struct Interrupts([Signal; 2]);

impl Interrupts {
    /// Awaits `work`, or fails if a signal arrives first.
    async fn guard<T>(&mut self, work: impl Future<Output = Result<T>>) -> Result<T> {
        let [interrupt, terminate] = &mut self.0;
        tokio::select! {
            outcome = work => outcome,
            _ = interrupt.recv() => bail!(Interrupted),
            _ = terminate.recv() => bail!(Interrupted),
        }
    }
}

/// Runs the test, and returns whether it passed. An aborted run outputs its partial results and then returns an error.
pub(crate) async fn run(args: UsersArgs) -> Result<bool> {
    let default_scenario =
        if args.count.is_some_and(|count| count > MAX_OFFICE_DAY_USERS) { "million-users" } else { "office-day" };
    let source = Source {
        count: args.count,
        sockets: args.sockets,
        duration_us: args.duration.map(|duration| duration.0),
        ..Source::find(args.scenario.as_deref().unwrap_or(default_scenario))?
    };
    // Check the report path now, rather than fail after an hour-long run.
    if let Some(path) = &args.report {
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        let is_writable = folder.is_none_or(|folder| folder.is_dir()) && !path.is_dir();
        ensure!(is_writable, "cannot write {}: --report requires a file in an existing directory", path.display());
    }

    let mut interrupts = Interrupts([signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?]);
    if args.find_limit {
        return limit::find(&args, &source, &mut interrupts).await;
    }
    let conclude = |Measured { results, completion, .. }| {
        let text = if args.output == Output::Json { results.json() } else { results.summary() };
        publish(&text, Some(&results), &args)?;
        completion.map(|()| results.passed())
    };
    run_once(&args, source, &mut interrupts, conclude).await
}

/// Runs the scenario, and passes its measurements to `conclude` before stopping a temporary cluster.
async fn run_once<T>(
    args: &UsersArgs,
    source: Source,
    interrupts: &mut Interrupts,
    conclude: impl FnOnce(Measured) -> Result<T>,
) -> Result<T> {
    let plan = Plan::new(source.read()?, args.seed);
    let shares = hosts::assign_rooms(&plan)?;
    let mut dev = args.dev.then(|| cluster::spawn_dev(args, &plan.scenario)).transpose()?;
    let outcome = async {
        if let Some(dev) = &mut dev {
            interrupts.guard(dev.ready()).await?;
        }
        let (cluster, utilisation) = (Cluster::find(args, dev.as_ref())?, args.find_limit.then(Cell::default));
        let run = Run { plan: &plan, clock: Clock::new(), dev: dev.as_ref(), cluster, shares, utilisation };
        conclude(run.perform(args, source, interrupts).await?)
    };
    let outcome = outcome.await;
    if let Some(dev) = dev {
        dev.stop().await;
    }
    outcome
}

impl Run<'_> {
    async fn perform(&self, args: &UsersArgs, source: Source, interrupts: &mut Interrupts) -> Result<Measured> {
        let scenario = &self.plan.scenario;
        hooks::check(scenario, &self.cluster, self.dev)?;
        let office_routers = self.cluster.office_routers(scenario)?;
        interrupts.guard(self.cluster.require_load_test_cluster(scenario)).await?;
        let mut team = interrupts.guard(self.connect_workers(args)).await?;

        let setup = Setup {
            about: self.about(args, &source, &team),
            thresholds: scenario.thresholds.clone(),
            servers: self.cluster.servers()?,
            prometheus: args.prometheus,
            quiet: args.quiet,
        };
        let job = Job {
            source,
            seed: args.seed,
            run: u64::from_le_bytes(link::random()?),
            epoch: self.clock.now(),
            worker: 0,
            workers: team.members.len() as u32,
            access: self.cluster.access.clone(),
            office_routers,
        };
        let monitor = Monitor::start(setup).await?;
        for member in team.members.iter().filter(|member| member.offset.uncertainty > CLOCK_UNCERTAINTY) {
            let (name, ms) = (&member.name, member.offset.uncertainty as f64 / 1e3);
            monitor.warn(format!("The clock of {name} may be off by {ms:.1} ms, which affects delivery latencies."));
        }
        if args.router_metrics.is_empty() != args.node_metrics.is_empty() {
            monitor.warn("Server CPU usage is under-reported. Set both --router-metrics and --node-metrics.");
        }
        if scenario.frames == Frames::Json && scenario.sockets() == 0 {
            monitor.warn("No user sends JSON frames, because trunks carry protobuf. Set --sockets.");
        }
        let completion = interrupts.guard(steps::drive(self, &job, &mut team, &monitor)).await;
        if let Err(error) = &completion {
            monitor.fail(format!("the run was aborted before verification finished: {error:#}"));
        }
        let results = monitor.finish().await;
        team.shut_down().await;
        Ok(Measured { results, utilisation: self.utilisation.as_ref().map(Cell::take).unwrap_or_default(), completion })
    }

    async fn connect_workers(&self, args: &UsersArgs) -> Result<Team> {
        let scenario = &self.plan.scenario;
        let cores = std::thread::available_parallelism().map_or(1, |cores| cores.get() as u32);
        let local = match (args.workers, args.remote_workers) {
            (Some(0), None) => bail!("--workers 0 requires --remote-workers"),
            (Some(workers), _) => workers,
            (None, Some(_)) => 0,
            (None, None) => capacity::workers(scenario, capacity::sockets_per_process(), cores),
        };
        let sockets_on_loopback = if self.cluster.is_on_loopback() { scenario.sockets() } else { 0 };
        Team::connect(args, local, &capacity::loopback_sources(sockets_on_loopback), self.clock).await
    }

    fn about(&self, args: &UsersArgs, source: &Source, team: &Team) -> About {
        let Plan { scenario, rooms, seed, .. } = self.plan;
        let sizes = || (0..rooms.count()).map(|room| rooms.size(room));
        let (largest, memberships) = (sizes().max().unwrap_or(0), sizes().map(u64::from).sum::<u64>());
        let offsets = || team.members.iter().map(|member| member.offset);
        let corrected = offsets().map(|offset| offset.behind.unsigned_abs()).max().unwrap_or(0) as f64 / 1e3;
        let uncertainty = offsets().map(|offset| offset.uncertainty).max().unwrap_or(0) as f64 / 1e3;
        let own = if self.dev.is_some() { ", started for this run on the same machine" } else { "" };
        let facts = [
            ("people", format!("{} on trunks and {} on WebSockets", scenario.count, scenario.sockets())),
            ("rooms", format!("{}, the largest with {largest} members; {memberships} memberships", rooms.count())),
            ("duration", format!("{} s", scenario.duration.0 as f64 / SECOND as f64)),
            ("routers", format!("{}{own}", self.cluster.access.routers.len())),
            ("workers", team.members.len().to_string()),
            ("workers' clocks", format!("corrected by up to {corrected:.2} ms, to within {uncertainty:.2} ms")),
        ];
        let shards = self.dev.map(|_| ("shards", args.shards.to_string()));
        About {
            scenario: source.name.clone(),
            description: scenario.description.clone(),
            definition: source.text.clone(),
            seed: *seed,
            facts: facts.into_iter().chain(shards).map(|(name, fact)| (name.to_owned(), fact)).collect(),
        }
    }
}

/// Prints `text`, and writes the HTML report of `results` if one was requested.
fn publish(text: &str, results: Option<&Results>, args: &UsersArgs) -> Result<()> {
    let written = args.report.as_ref().zip(results).map(|(path, results)| {
        std::fs::write(path, results.html()).with_context(|| format!("cannot write the report {}", path.display()))
    });
    writeln!(std::io::stdout(), "{}", text.trim_end())?;
    written.unwrap_or(Ok(()))
}
