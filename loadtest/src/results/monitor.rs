//! The controller's side of measurement. It owns the clock and does all the IO.

use std::{
    fs,
    io::{self, Write},
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, mpsc},
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context, Result};
use chrono::{DateTime, SecondsFormat, Utc};
use tokio::{net::TcpListener, task::JoinSet, time::MissedTickBehavior};

use super::{
    collector::Collector,
    figures::{About, MarkKind, Results},
    interval::Interval,
    live::{LiveView, Screen},
    progress::Progress,
    prometheus::{self, Exposition},
    servers::{Sampler, Server},
    threshold::Threshold,
    units,
};
use crate::lock;

#[derive(Clone, Debug, Default)]
pub struct Setup {
    pub about: About,
    pub thresholds: Vec<Threshold>,
    pub servers: Vec<Server>,
    /// The address on which to serve `/metrics` during the run.
    pub prometheus: Option<SocketAddr>,
    /// Disables the live view.
    pub quiet: bool,
}

/// Collects a run's measurements and shows them live. It owns stderr, so all messages must go through it.
pub struct Monitor {
    shared: Arc<Shared>,
    started: SystemTime,
    tasks: JoinSet<()>,
    display: Option<DisplayThread>,
}

/// Draws the live view until dropped. It runs on its own thread, so that a stalled terminal does not block the load.
struct DisplayThread {
    stop: mpsc::Sender<()>,
    thread: Option<thread::JoinHandle<()>>,
}

impl DisplayThread {
    fn start(shared: Arc<Shared>) -> Self {
        let (stop, stopped) = mpsc::channel();
        let thread = thread::spawn(move || {
            let mut view = LiveView::new(Screen::of_stderr());
            // Ignore write errors: a closed pipe must not affect the run.
            let show = |text: String| drop(io::stderr().write_all(text.as_bytes()));
            while stopped.recv_timeout(Duration::from_secs_f64(1.0 - shared.now().fract())).is_err() {
                let state = shared.state();
                let text = view.next(&state.collector, shared.now(), state.planned_end);
                drop(state);
                show(text);
            }
            let text = view.clear(&shared.state().collector);
            show(text);
        });
        Self { stop, thread: Some(thread) }
    }
}

impl Drop for DisplayThread {
    fn drop(&mut self) {
        let _ = self.stop.send(());
        let _ = self.thread.take().map(thread::JoinHandle::join);
    }
}

struct Shared {
    since: Instant,
    state: Mutex<State>,
}

struct State {
    collector: Collector,
    servers: Vec<Server>,
    /// The expected end of the run, in seconds since its start.
    planned_end: Option<f64>,
}

impl Shared {
    fn now(&self) -> f64 {
        self.since.elapsed().as_secs_f64()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    async fn sample(&self, sampler: &mut Sampler) {
        let (at, servers) = (self.now(), self.state().servers.clone());
        let samples = sampler.sample(servers).await;
        self.state().collector.add_servers(at, &samples);
    }
}

impl Monitor {
    /// Starts the run in an unmeasured phase named `set-up`. Call this before opening any session, because the routers'
    /// current memory is used as the baseline.
    pub async fn start(setup: Setup) -> Result<Self> {
        let collector = Collector::new(setup.about, setup.thresholds);
        let state = State { collector, servers: setup.servers, planned_end: None };
        let shared = Arc::new(Shared { since: Instant::now(), state: Mutex::new(state) });
        let (started, mut tasks) = (SystemTime::now(), JoinSet::new());
        if let Some(address) = setup.prometheus {
            let listener = TcpListener::bind(address).await;
            let listener = listener.with_context(|| {
                format!("cannot serve metrics on {address}; set --prometheus to a different address")
            })?;
            let shared = shared.clone();
            tasks.spawn(prometheus::serve(listener, move || Exposition(&shared.state().collector).to_string()));
        }
        let mut sampler = Sampler::default();
        shared.sample(&mut sampler).await;
        let display = (!setup.quiet).then(|| DisplayThread::start(shared.clone()));
        let mut monitor = Self { shared: shared.clone(), started, tasks, display };
        monitor.tasks.spawn(async move {
            let mut seconds = each_second(shared.since + Duration::from_secs(1));
            loop {
                seconds.tick().await;
                shared.sample(&mut sampler).await;
            }
        });
        Ok(monitor)
    }

    /// Begins a phase. Totals and thresholds cover only phases with `counts` set, but violations count in all phases.
    pub fn phase(&self, name: &str, counts: bool) {
        self.shared.state().collector.begin_phase(self.shared.now(), name, counts);
    }

    /// Starts a task of `total` items. The live view shows its progress until the next task or phase.
    pub fn begin_task(&self, label: &'static str, total: u64) {
        self.shared.state().collector.progress = Some(Progress::new(self.shared.now(), label, total));
    }

    pub fn advance(&self, count: u64) {
        let mut state = self.shared.state();
        if let Some(progress) = &mut state.collector.progress {
            progress.advance(self.shared.now(), count);
        }
    }

    /// Sets the expected remaining time, which the live view shows.
    pub fn expect_end_in(&self, remaining: Duration) {
        self.shared.state().planned_end = Some(self.shared.now() + remaining.as_secs_f64());
    }

    /// Adds a worker's interval. Each worker must have a unique, stable name.
    pub fn add(&self, worker: &str, interval: Interval) {
        self.shared.state().collector.add(self.shared.now(), worker, interval);
    }

    /// Sets how long the current phase generated load. Its rates are computed over this time, excluding the final wait.
    pub fn was_active_for(&self, time: Duration) {
        self.shared.state().collector.was_active_for(time.as_secs_f64());
    }

    /// Marks an event on the timeline at the current time.
    pub fn mark(&self, kind: MarkKind, text: impl Into<String>) {
        self.shared.state().collector.mark(self.shared.now(), kind, text.into());
    }

    /// Adds a warning that the figures may be unreliable.
    pub fn warn(&self, warning: impl Into<String>) {
        self.shared.state().collector.warn(warning.into());
    }

    /// Fails the run, for example because a worker was lost.
    pub fn fail(&self, failure: impl Into<String>) {
        self.shared.state().collector.fail(failure.into());
    }

    /// Replaces the list of servers, for example after a restart.
    pub fn set_servers(&self, servers: Vec<Server>) {
        self.shared.state().servers = servers;
    }

    /// Ends the run. Call this after adding the workers' last intervals.
    pub async fn finish(mut self) -> Results {
        self.tasks.shutdown().await;
        drop(self.display.take());
        let started = DateTime::<Utc>::from(self.started).to_rfc3339_opts(SecondsFormat::Secs, true);
        std::mem::take(&mut self.shared.state().collector).finish(self.shared.now(), started, machine())
    }
}

fn each_second(first: Instant) -> tokio::time::Interval {
    let mut seconds = tokio::time::interval_at(first.into(), Duration::from_secs(1));
    seconds.set_missed_tick_behavior(MissedTickBehavior::Skip);
    seconds
}

/// Describes this machine in one line. Omits the host name, because reports get shared.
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
