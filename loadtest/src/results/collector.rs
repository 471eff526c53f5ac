//! Merges the reports of workers and servers into the results of a run. It reads no clock: callers pass `at`, in
//! seconds since the start.

use std::collections::BTreeMap;

use super::{
    figures::{About, Costs, FORMAT, Mark, MarkKind, Phase, Point, Results, ServerFigures, Totals, WorkerFigures},
    histogram::Histogram,
    interval::{Correctness, Interval, Operation, Operations, Sessions, UntimedDeliveries, Violation},
    progress::Progress,
    servers::{Role, ServerSample},
    threshold::Threshold,
    timeline::{Timeline, Window},
    units::{self, rounded},
};

/// The maximum number of marks, of warnings and of failures that are kept.
const MAX_NOTES: usize = 500;
/// A worker that uses this fraction of its threads' CPU time is saturated.
const SATURATED: f64 = 0.9;
/// A worker is the bottleneck if it was saturated for more than this fraction of the measured time.
const MAX_SATURATED_SHARE: f64 = 0.1;
/// A worker is also the bottleneck if its p99 delay in starting actions exceeds this many milliseconds.
const MAX_LAG_MS: f64 = 50.0;
/// With fewer sessions, the routers' memory growth reflects the allocator more than the cost of a session.
const MIN_SESSIONS_FOR_COST: u64 = 500;

/// A phase whose data is still being collected.
#[derive(Default)]
pub(super) struct OpenPhase {
    pub(super) name: String,
    pub(super) counts: bool,
    at: f64,
    operations: Operations,
    peak_sessions: Sessions,
    server_cpu_us: u64,
    /// How long load was generated, if that is shorter than the phase.
    active_seconds: Option<f64>,
}

#[derive(Default)]
pub(super) struct Worker {
    pub(super) name: String,
    /// The end of the worker's last interval. It advances by the worker's own elapsed time, so that neither network
    /// delay nor a wrong clock puts two intervals into the same second.
    end: Option<f64>,
    pub(super) latest: Interval,
    pub(super) cpu_us: u64,
    peak_rss_bytes: u64,
    /// This and the next two fields cover only the measured phases.
    lag: Histogram,
    elapsed_us: u64,
    saturated_us: u64,
}

impl Worker {
    /// Returns whether the worker fell behind in its last interval.
    pub(super) fn is_behind(&self) -> bool {
        is_saturated(&self.latest) || self.latest.lag.percentile_ms(99.0) > MAX_LAG_MS
    }

    fn figures(&self) -> WorkerFigures {
        let lag_p99_ms = self.lag.percentile_ms(99.0);
        WorkerFigures {
            name: self.name.clone(),
            cpu_seconds: rounded(self.cpu_us as f64 / 1e6),
            peak_rss_bytes: self.peak_rss_bytes,
            lag_p99_ms,
            saturated_seconds: rounded(self.saturated_us as f64 / 1e6),
            bottleneck: lag_p99_ms > MAX_LAG_MS
                || self.saturated_us as f64 > self.elapsed_us as f64 * MAX_SATURATED_SHARE,
        }
    }
}

fn is_saturated(interval: &Interval) -> bool {
    interval.cpu_us as f64 > interval.elapsed_us as f64 * f64::from(interval.threads) * SATURATED
}

/// The session count and the routers' memory at one moment. Ordered by sessions first, then by memory.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Footprint {
    sessions: u64,
    router_bytes: u64,
}

#[derive(Default)]
pub(super) struct Collector {
    pub(super) about: About,
    thresholds: Vec<Threshold>,
    /// Never empty.
    phases: Vec<OpenPhase>,
    pub(super) marks: Vec<Mark>,
    pub(super) warnings: Vec<String>,
    pub(super) failures: Vec<String>,
    pub(super) workers: Vec<Worker>,
    /// Totals over all phases.
    pub(super) operations: Operations,
    pub(super) correctness: Correctness,
    pub(super) untimed: UntimedDeliveries,
    /// The current task, if it has no fixed duration.
    pub(super) progress: Option<Progress>,
    timeline: Timeline,
    servers: BTreeMap<String, ServerFigures>,
    /// The time and the result of the last server sample.
    sampled: (f64, Window),
    /// The first footprint, before any sessions, and the footprint with the most sessions.
    footprints: Option<(Footprint, Footprint)>,
}

impl Collector {
    pub(super) fn new(about: About, thresholds: Vec<Threshold>) -> Self {
        let phases = vec![OpenPhase { name: "set-up".to_owned(), ..OpenPhase::default() }];
        Self { about, thresholds, phases, ..Self::default() }
    }

    pub(super) fn begin_phase(&mut self, at: f64, name: &str, counts: bool) {
        self.progress = None;
        // A phase that is named right at the start replaces the default first phase.
        if self.phases.len() == 1 && self.workers.is_empty() && (at < 0.5 || name == self.phases[0].name) {
            self.phases[0] = OpenPhase { name: name.to_owned(), counts, ..OpenPhase::default() };
        } else {
            self.phases.push(OpenPhase { name: name.to_owned(), counts, at, ..OpenPhase::default() });
        }
    }

    pub(super) fn was_active_for(&mut self, seconds: f64) {
        self.phase_at(f64::MAX).active_seconds = Some(seconds);
    }

    pub(super) fn phase(&self) -> &OpenPhase {
        &self.phases[self.phases.len() - 1]
    }

    fn phase_at(&mut self, at: f64) -> &mut OpenPhase {
        let index = self.phases.iter().rposition(|phase| phase.at <= at).unwrap_or(0);
        &mut self.phases[index]
    }

    pub(super) fn mark(&mut self, at: f64, kind: MarkKind, text: String) {
        // Every output prints the kind before the text, so do not repeat it.
        let text = text.strip_prefix(&format!("{} ", kind.name())).unwrap_or(&text).to_owned();
        push_unique(&mut self.marks, Mark { at: rounded(at), kind, text });
    }

    pub(super) fn warn(&mut self, warning: String) {
        push_unique(&mut self.warnings, warning);
    }

    pub(super) fn fail(&mut self, failure: String) {
        push_unique(&mut self.failures, failure);
    }

    pub(super) fn sessions(&self) -> Sessions {
        self.workers.iter().map(|worker| worker.latest.sessions).sum()
    }

    /// Adds a worker's interval to the phase that contains the interval's midpoint. Deliveries that arrive after the
    /// load phase still count towards the load phase, because they may be its slowest.
    pub(super) fn add(&mut self, at: f64, name: &str, interval: Interval) {
        let index = self.workers.iter().position(|worker| worker.name == name).unwrap_or_else(|| {
            self.workers.push(Worker { name: name.to_owned(), ..Worker::default() });
            self.workers.len() - 1
        });
        let elapsed = interval.elapsed_us as f64 / 1e6;
        let end = self.workers[index].end.map_or(at.round(), |end| (end + elapsed).min(at.round() + 1.0));
        self.timeline.add((end.round() as u64).saturating_sub(1), &Window::of_worker(index, &interval));
        self.operations.merge(&interval.operations);
        self.correctness.merge(&interval.correctness);
        self.untimed.merge(interval.untimed);

        let middle = at - elapsed / 2.0;
        let load_phase = self.phases.iter().rposition(|phase| phase.active_seconds.is_some());
        if let Some(load_phase) = load_phase {
            self.phases[load_phase].operations.merge_matching(&interval.operations, Operation::is_delivery);
        }
        let phase = self.phase_at(middle);
        phase
            .operations
            .merge_matching(&interval.operations, |operation| load_phase.is_none() || !operation.is_delivery());
        let counts = phase.counts;

        let worker = &mut self.workers[index];
        worker.end = Some(end);
        worker.cpu_us += interval.cpu_us;
        worker.peak_rss_bytes = worker.peak_rss_bytes.max(interval.rss_bytes);
        if counts {
            worker.lag.merge(&interval.lag);
            worker.elapsed_us += interval.elapsed_us;
            worker.saturated_us += if is_saturated(&interval) { interval.elapsed_us } else { 0 };
        }
        worker.latest = interval;

        let sessions = self.sessions();
        let phase = self.phase_at(middle);
        phase.peak_sessions = std::cmp::max_by_key(phase.peak_sessions, sessions, |sessions| sessions.total());
    }

    pub(super) fn add_servers(&mut self, at: f64, samples: &[ServerSample]) {
        let before = self.sampled.0;
        let middle = f64::midpoint(before, at);
        self.sampled = (at, Window::of_servers(samples, ((at - before) * 1e6) as u64));
        self.timeline.add(middle as u64, &self.sampled.1);
        self.phase_at(middle).server_cpu_us += samples.iter().map(|sample| sample.cpu_us).sum::<u64>();
        for ServerSample { name, role, cpu_us, rss_bytes } in samples {
            let first = || ServerFigures { name: name.clone(), role: *role, cpu_seconds: 0.0, peak_rss_bytes: 0 };
            let server = self.servers.entry(name.clone()).or_insert_with(first);
            server.cpu_seconds = rounded(server.cpu_seconds + *cpu_us as f64 / 1e6);
            server.peak_rss_bytes = server.peak_rss_bytes.max(*rss_bytes);
        }
        let routers = samples.iter().filter(|sample| sample.role == Role::Router);
        let now = Footprint { sessions: self.sessions().total(), router_bytes: routers.map(|one| one.rss_bytes).sum() };
        if now.router_bytes > 0 {
            let (_, largest) = self.footprints.get_or_insert((now, now));
            *largest = now.max(*largest);
        }
    }

    /// Combines the last interval of each worker that is still reporting with the last server sample.
    pub(super) fn latest(&self, at: f64) -> Point {
        const SILENT_SECONDS: f64 = 5.0;
        let mut window = self.sampled.1.clone();
        for (index, worker) in self.workers.iter().enumerate() {
            if worker.end.is_some_and(|end| at - end < SILENT_SECONDS) {
                window.extend(&Window::of_worker(index, &worker.latest));
            }
        }
        window.point(at, 1.0)
    }

    /// Returns the combined totals of the `chosen` phases, for a run that ended at `end`.
    fn totals(&self, end: f64, chosen: impl Fn(usize, &OpenPhase) -> bool) -> Totals {
        let (mut operations, mut seconds, mut peak) = (Operations::default(), 0.0, Sessions::default());
        let mut active = 0.0;
        for (index, phase) in self.phases.iter().enumerate().filter(|(index, phase)| chosen(*index, phase)) {
            operations.merge(&phase.operations);
            let lasted = self.phases.get(index + 1).map_or(end, |next| next.at) - phase.at;
            seconds += lasted;
            active += phase.active_seconds.unwrap_or(lasted);
            peak = std::cmp::max_by_key(peak, phase.peak_sessions, |sessions| sessions.total());
        }
        Totals { seconds: rounded(seconds), ..Totals::of(&operations, active, peak) }
    }

    fn costs(&self) -> Costs {
        let each = |total: u64, count: u64| (total > 0 && count > 0).then(|| rounded(total as f64 / count as f64));
        let connects = |phase: &OpenPhase| phase.operations.count(Operation::Connect);
        let counted = || self.phases.iter().filter(|phase| phase.counts);
        Costs {
            router_bytes_per_session: self.footprints.and_then(|(first, largest)| {
                let sessions = Some(largest.sessions - first.sessions).filter(|more| *more >= MIN_SESSIONS_FOR_COST)?;
                each(largest.router_bytes.saturating_sub(first.router_bytes), sessions)
            }),
            server_cpu_us_per_connect: (self.phases.iter().max_by_key(|phase| connects(phase)))
                .and_then(|phase| each(phase.server_cpu_us, connects(phase))),
            server_cpu_us_per_delivery: each(
                counted().map(|phase| phase.server_cpu_us).sum(),
                counted().map(|phase| phase.operations.count(Operation::Delivery)).sum(),
            ),
        }
    }

    pub(super) fn finish(mut self, end: f64, started: String, machine: String) -> Results {
        let (totals, costs) = (self.totals(end, |_, phase| phase.counts), self.costs());
        let thresholds = self.thresholds.iter().map(|threshold| match threshold.phase() {
            Some(name) => threshold.check(&self.totals(end, |_, phase| phase.name == name), &costs),
            None => threshold.check(&totals, &costs),
        });
        let thresholds: Vec<_> = thresholds.collect();
        let phases = self.phases.iter().enumerate().map(|(index, phase)| Phase {
            name: phase.name.clone(),
            counts: phase.counts,
            at: rounded(phase.at),
            totals: self.totals(end, |other, _| other == index).without_histograms(),
        });
        let phases = phases.collect();

        let mut failures = Vec::new();
        for kind in Violation::ALL {
            let count = self.correctness.0.entry(kind).or_default().count;
            failures.extend((count > 0).then(|| format!("correctness: {} {}", units::count(count), kind.name())));
        }
        let failed = thresholds.iter().filter(|verdict| !verdict.passed);
        failures.extend(failed.map(|verdict| format!("threshold {}: {}", verdict.threshold, verdict.measured)));
        failures.append(&mut self.failures);
        if self.operations.0.values().all(|outcomes| outcomes.successes() == 0) {
            failures.push("no operation succeeded, so the run has no valid results".to_owned());
        }
        let workers: Vec<_> = self.workers.iter().map(Worker::figures).collect();

        Results {
            format: FORMAT,
            passed: failures.is_empty(),
            failures,
            warnings: bottleneck_warning(&workers).into_iter().chain(self.warnings).collect(),
            about: self.about,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            machine,
            started,
            seconds: rounded(end),
            correctness: self.correctness,
            thresholds,
            totals,
            untimed_deliveries: Some(self.untimed),
            costs,
            phases,
            marks: self.marks,
            servers: self.servers.into_values().collect(),
            workers,
            timeline: self.timeline.points(),
        }
    }
}

fn push_unique<T: PartialEq>(notes: &mut Vec<T>, note: T) {
    if notes.len() < MAX_NOTES && !notes.contains(&note) {
        notes.push(note);
    }
}

fn bottleneck_warning(workers: &[WorkerFigures]) -> Option<String> {
    let behind = || workers.iter().filter(|worker| worker.bottleneck);
    let worst = behind().max_by(|a, b| a.lag_p99_ms.total_cmp(&b.lag_p99_ms))?;
    let cause = if worst.lag_p99_ms > MAX_LAG_MS {
        format!("started 1% of its actions at least {} late", units::time(worst.lag_p99_ms))
    } else {
        format!("was CPU-bound for {}", units::span(worst.saturated_seconds))
    };
    let others = match behind().count() - 1 {
        0 => String::new(),
        others => format!(", and {others} more fell behind"),
    };
    Some(format!(
        "The load generator was a bottleneck: {} {cause}{others}. The latencies include the generator's own delays. \
         Add workers on separate machines.",
        worst.name
    ))
}
