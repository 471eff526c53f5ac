//! The controller's side of a run, with the clock and all that reads and writes.

use std::{
    fs,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant, SystemTime},
};

use anyhow::Result;
use chrono::{DateTime, SecondsFormat, Utc};
use tokio::{task::JoinSet, time::MissedTickBehavior};

use super::{
    collector::Collector,
    figures::{About, MarkKind, Results},
    interval::Interval,
    servers::{Sampler, Server},
    threshold::Threshold,
    units,
};

/// What a monitor is to know from the start.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    /// What is run.
    pub about: About,
    /// What has to hold.
    pub thresholds: Vec<Threshold>,
    /// The servers to measure, if any are known.
    pub servers: Vec<Server>,
    /// Where to serve `/metrics` while the run lasts.
    pub prometheus: Option<SocketAddr>,
    /// Print nothing while the run lasts.
    pub quiet: bool,
}

/// Collects a run and shows it while it lasts. It has stderr to itself: what is to be said goes through it.
pub struct Monitor {
    shared: Arc<Shared>,
    started: SystemTime,
    tasks: JoinSet<()>,
}

struct Shared {
    since: Instant,
    state: Mutex<State>,
}

struct State {
    collector: Collector,
    servers: Vec<Server>,
    /// When the run is expected to end, seconds since its start.
    planned_end: Option<f64>,
}

impl Shared {
    fn now(&self) -> f64 {
        self.since.elapsed().as_secs_f64()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn sample(&self, sampler: &mut Sampler) {
        let (at, servers) = (self.now(), self.state().servers.clone());
        let samples = sampler.sample(servers).await;
        self.state().collector.add_servers(at, &samples);
    }
}

impl Monitor {
    /// The run begins now, in a phase `set-up` that does not count. No session should be open yet: what the routers
    /// hold now is taken as their memory without any.
    pub async fn start(setup: Setup) -> Result<Self> {
        let collector = Collector::new(setup.about, setup.thresholds);
        let state = State { collector, servers: setup.servers, planned_end: None };
        let shared = Arc::new(Shared { since: Instant::now(), state: Mutex::new(state) });
        let mut monitor = Self { shared: shared.clone(), started: SystemTime::now(), tasks: JoinSet::new() };
        let mut sampler = Sampler::default();
        shared.sample(&mut sampler).await;
        monitor.tasks.spawn(async move {
            let mut seconds = each_second(shared.since + Duration::from_secs(1));
            loop {
                seconds.tick().await;
                shared.sample(&mut sampler).await;
            }
        });
        Ok(monitor)
    }

    /// A phase begins. Totals and thresholds are of the phases that count; violations count in all.
    pub fn phase(&self, name: &str, counts: bool) {
        self.shared.state().collector.begin_phase(self.shared.now(), name, counts);
    }

    /// The run is expected to last so much longer, which the live view shows.
    pub fn expect_end_in(&self, remaining: Duration) {
        self.shared.state().planned_end = Some(self.shared.now() + remaining.as_secs_f64());
    }

    /// A worker's interval has arrived. A worker's name is its own, and stays.
    pub fn add(&self, worker: &str, interval: Interval) {
        self.shared.state().collector.add(self.shared.now(), worker, interval);
    }

    /// Something is done to the cluster now.
    pub fn mark(&self, kind: MarkKind, text: impl Into<String>) {
        self.shared.state().collector.mark(self.shared.now(), kind, text.into());
    }

    /// Something makes the figures worth less.
    pub fn warn(&self, warning: impl Into<String>) {
        self.shared.state().collector.warn(warning.into());
    }

    /// Something fails the run, such as a worker that was lost.
    pub fn fail(&self, failure: impl Into<String>) {
        self.shared.state().collector.fail(failure.into());
    }

    /// The servers are others now, as after a restart.
    pub fn set_servers(&self, servers: Vec<Server>) {
        self.shared.state().servers = servers;
    }

    /// Ends the run, after the workers' last intervals.
    pub async fn finish(mut self) -> Results {
        self.tasks.shutdown().await;
        let started = DateTime::<Utc>::from(self.started).to_rfc3339_opts(SecondsFormat::Secs, true);
        std::mem::take(&mut self.shared.state().collector).finish(self.shared.now(), started, machine())
    }
}

fn each_second(first: Instant) -> tokio::time::Interval {
    let mut seconds = tokio::time::interval_at(first.into(), Duration::from_secs(1));
    seconds.set_missed_tick_behavior(MissedTickBehavior::Skip);
    seconds
}

/// This machine in a line. Its name is left out, as reports are passed around.
fn machine() -> String {
    let field = |file: &str, key: &str| {
        let text = fs::read_to_string(file).ok()?;
        Some(text.lines().find(|line| line.starts_with(key))?.split_once(':')?.1.trim().to_owned())
    };
    let memory_kib = field("/proc/meminfo", "MemTotal").and_then(|kib| kib.strip_suffix(" kB")?.parse::<f64>().ok());
    let parts = [
        std::thread::available_parallelism().ok().map(|cores| format!("{cores} cores")),
        field("/proc/cpuinfo", "model name"),
        memory_kib.map(|kib| format!("{} GiB", units::short(kib / 1_048_576.0))),
        Some(format!("{} {}", std::env::consts::OS, std::env::consts::ARCH)),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}
