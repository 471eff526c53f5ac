//! Drives a run from empty disks to the verdict.

use std::process::ExitCode;
use std::time::Instant;

use anyhow::Result;
use hansard_checker::{Summary, Violation};
use hansard_client::{Client, ClientError};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use tokio::task::JoinHandle;

use crate::args::Args;
use crate::check;
use crate::cluster::{Cluster, JOINER, ROUTERS, router};
use crate::load::Load;
use crate::plan::{self, Scene};
use crate::process::Trigger;

/// The state and progress of a run.
pub(crate) struct Run {
    pub(crate) cluster: Cluster,
    /// Set once the cluster is bootstrapped.
    pub(crate) load: Option<Load>,
    pub(crate) triggers: Vec<Trigger>,
    /// The triggers for a restart after a kill or crash that have not fired yet.
    pub(crate) startup_triggers: Vec<Trigger>,
    pub(crate) rng: StdRng,
    /// The tokens of new users, and the tasks that connect them for the first time.
    pub(crate) strangers: Vec<(String, JoinHandle<Result<Client, ClientError>>)>,
    /// Whether the joiner has removed the replica that moved away from it.
    pub(crate) left: bool,
    start: Instant,
    fired: usize,
    /// Whether the run covers all fail points.
    is_full_run: bool,
}

/// Performs a run, and prints the verdict.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    let directory = tempfile::Builder::new().prefix("hansard-failpoints").tempdir()?;
    let cluster = Cluster::make(&args.hansard, directory.path())?;
    let triggers = plan::triggers(&args.only)?;
    let mut rng = StdRng::seed_from_u64(args.seed);
    let mut startup_triggers = plan::of_scene(&triggers, Scene::Start);
    startup_triggers.shuffle(&mut rng);
    let is_full_run = args.only.is_empty();
    let mut run = Run {
        cluster,
        load: None,
        triggers,
        startup_triggers,
        rng,
        strangers: vec![],
        left: false,
        start: Instant::now(),
        fired: 0,
        is_full_run,
    };
    println!("failpoints: seed {}, {} orders", args.seed, run.triggers.len());
    let ended = run.all(args);
    if ended.is_err() {
        println!("the processes' logs are kept in {}", directory.keep().display());
    }
    let (checked, resolved) = ended?;
    Ok(run.verdict(&checked, resolved))
}

impl Run {
    fn all(&mut self, args: &Args) -> Result<(Summary, u64)> {
        self.bootstrap()?;
        for number in 0..ROUTERS {
            self.cluster.servers[router(number)].arm(&[])?;
            self.cluster.start(router(number))?;
        }
        let histories = self.cluster.directory.join("histories");
        std::fs::create_dir(&histories)?;
        self.load = Some(Load::start(&self.cluster, &histories, args.seed)?);
        self.log("the cluster is bootstrapped, and the load is running");
        self.join()?;
        self.rounds()?;
        // The joiner crashes at an unpredictable time, and may lead a shard that the lagging node needs, so handle it
        // first.
        self.leave()?;
        self.behind()?;
        self.overruled()?;
        let load = self.load.take().expect("the load is running");
        let resolved = load.resolved();
        load.finish(&self.cluster)?;
        Ok((check::check(&mut self.cluster, &args.chaos, &histories)?, resolved))
    }

    /// Fires, in random order, the triggers that need only the normal load.
    fn rounds(&mut self) -> Result<()> {
        let of = |scene| plan::of_scene(&self.triggers, scene);
        let scenes = [Scene::Send, Scene::Lead, Scene::Enroll, Scene::HandOver, Scene::Router, Scene::Full];
        let mut triggers: Vec<(Scene, Trigger)> =
            scenes.into_iter().flat_map(|scene| of(scene).into_iter().map(move |trigger| (scene, trigger))).collect();
        triggers.shuffle(&mut self.rng);
        for (scene, trigger) in triggers {
            self.handle_joiner_crash()?;
            self.round(scene, trigger)?;
        }
        self.fire_remaining_startup_triggers()
    }

    /// Prints a timestamped line.
    pub(crate) fn log(&self, what: &str) {
        println!("{:7.2} {what}", self.start.elapsed().as_secs_f64());
    }

    /// Counts and prints a fired trigger.
    pub(crate) fn note(&mut self, server: usize, trigger: &Trigger) {
        self.fired += 1;
        let name = &self.cluster.servers[server].name;
        self.log(&format!(
            "{name}: {} at {}, passed {} times before",
            trigger.action,
            trigger.point.name(),
            trigger.after
        ));
    }

    /// Waits until every room has acked a message that began after this call.
    pub(crate) fn await_progress(&self) -> Result<()> {
        self.load.as_ref().map_or(Ok(()), |load| load.await_progress(&self.cluster))
    }

    /// Handles the joiner's crash, which can happen during any other round.
    fn handle_joiner_crash(&mut self) -> Result<()> {
        if self.cluster.servers[JOINER].status()?.is_some() { self.leave() } else { Ok(()) }
    }

    fn verdict(&self, checked: &Summary, resolved: u64) -> ExitCode {
        print!("{}", checked.report);
        println!(
            "checked {} entries on {} replicas, {} events of a subscriber; {resolved} outcomes were learned by asking again",
            checked.entries, checked.replicas, checked.events
        );
        let of = |violation| checked.report.count(violation);
        println!(
            "failpoints fired={}/{} acked={} lost={} doubled={} reordered={} phantom={}",
            self.fired,
            self.triggers.len(),
            checked.acked,
            of(Violation::Lost),
            of(Violation::Doubled),
            of(Violation::Reordered),
            of(Violation::Phantom),
        );
        // A run of a few points may resolve every send at once, but a full run must include retries.
        let retried = resolved > 0 || !self.is_full_run;
        let passed =
            self.fired == self.triggers.len() && checked.report.total() == 0 && checked.unknown == 0 && retried;
        if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }
}
