//! A time series of figures in bounded memory. When there are too many windows, adjacent pairs are merged.

use std::collections::BTreeMap;

use super::{
    figures::{Point, PointFigures, Usage},
    histogram::Histogram,
    interval::{Interval, Operation, Sessions},
    servers::{Role, ServerSample},
    units::rounded,
};

/// Roughly a plot's width in pixels. It must be even, so that windows can be paired.
pub(super) const MAX_POINTS: usize = 480;

/// The CPU time used over a measured period, and the latest memory size.
#[derive(Clone, Copy, Default)]
struct Consumption {
    cpu_us: u64,
    elapsed_us: u64,
    rss_bytes: u64,
}

impl Consumption {
    fn extend(&mut self, later: Self) {
        *self = Self { cpu_us: self.cpu_us + later.cpu_us, elapsed_us: self.elapsed_us + later.elapsed_us, ..later };
    }

    fn usage(self) -> Usage {
        Usage { cores: rounded(self.cpu_us as f64 / self.elapsed_us.max(1) as f64), rss_bytes: self.rss_bytes }
    }
}

/// The measurements of one time window. It keeps histograms, because percentiles cannot be merged.
#[derive(Clone, Default)]
pub(super) struct Window {
    latencies: BTreeMap<Operation, Histogram>,
    successes: BTreeMap<Operation, u64>,
    refusals: u64,
    errors: u64,
    violations: u64,
    lag: Histogram,
    workers: BTreeMap<usize, (Consumption, Sessions)>,
    servers: BTreeMap<Role, Consumption>,
}

impl Window {
    pub(super) fn of_worker(worker: usize, interval: &Interval) -> Self {
        let outcomes = || interval.operations.0.iter();
        let Interval { cpu_us, elapsed_us, rss_bytes, sessions, .. } = *interval;
        Self {
            latencies: outcomes().map(|(operation, outcomes)| (*operation, outcomes.latency.clone())).collect(),
            successes: outcomes().map(|(operation, outcomes)| (*operation, outcomes.successes())).collect(),
            refusals: outcomes().map(|(_, outcomes)| outcomes.refusals.total()).sum(),
            errors: outcomes().map(|(_, outcomes)| outcomes.errors.total()).sum(),
            violations: interval.correctness.total(),
            lag: interval.lag.clone(),
            workers: BTreeMap::from([(worker, (Consumption { cpu_us, elapsed_us, rss_bytes }, sessions))]),
            servers: BTreeMap::new(),
        }
    }

    pub(super) fn of_servers(samples: &[ServerSample], elapsed_us: u64) -> Self {
        let mut window = Self::default();
        for sample in samples {
            let role = window.servers.entry(sample.role).or_insert(Consumption { elapsed_us, ..Default::default() });
            role.cpu_us += sample.cpu_us;
            role.rss_bytes += sample.rss_bytes;
        }
        window
    }

    pub(super) fn extend(&mut self, later: &Self) {
        for (operation, latency) in &later.latencies {
            self.latencies.entry(*operation).or_default().merge(latency);
        }
        for (operation, count) in &later.successes {
            *self.successes.entry(*operation).or_default() += count;
        }
        self.refusals += later.refusals;
        self.errors += later.errors;
        self.violations += later.violations;
        self.lag.merge(&later.lag);
        for (worker, (consumption, sessions)) in &later.workers {
            let ours = self.workers.entry(*worker).or_default();
            ours.0.extend(*consumption);
            ours.1 = *sessions;
        }
        later
            .servers
            .iter()
            .for_each(|(role, consumption)| self.servers.entry(*role).or_default().extend(*consumption));
    }

    /// Converts the window to a point. Rates use the time that the workers measured, so that a partial window shows no
    /// dip.
    pub(super) fn point(&self, at: f64, seconds: f64) -> Point {
        let workers = || self.workers.values();
        let measured_us = workers().map(|(consumption, _)| consumption.elapsed_us).max().unwrap_or(0);
        let rate = |count: u64| rounded(count as f64 / (measured_us as f64 / 1e6).max(0.5));
        let operations = self.latencies.iter().filter(|(_, latency)| !latency.is_empty());
        let operations = operations.map(|(operation, latency)| {
            let [p50_ms, p99_ms, max_ms] = [50.0, 99.0, 100.0].map(|percent| latency.percentile_ms(percent));
            (*operation, PointFigures { rate: rate(self.successes[operation]), p50_ms, p99_ms, max_ms })
        });
        Point {
            at,
            seconds,
            sessions: workers().map(|(_, sessions)| *sessions).sum(),
            operations: operations.collect(),
            refusal_rate: rate(self.refusals),
            error_rate: rate(self.errors),
            violations: self.violations,
            servers: self.servers.iter().map(|(role, consumption)| (*role, consumption.usage())).collect(),
            generator: Usage {
                cores: rounded(workers().map(|(consumption, _)| consumption.usage().cores).sum()),
                rss_bytes: workers().map(|(consumption, _)| consumption.rss_bytes).sum(),
            },
            lag_p99_ms: self.lag.percentile_ms(99.0),
        }
    }
}

/// Windows of equal length from the start of the run.
#[derive(Default)]
pub(super) struct Timeline {
    windows: Vec<Window>,
    /// Each window lasts `2^halvings` seconds.
    halvings: u32,
}

impl Timeline {
    pub(super) fn add(&mut self, second: u64, window: &Window) {
        while second >> self.halvings >= MAX_POINTS as u64 {
            let pairs = self.windows.chunks_mut(2).map(|pair| {
                let mut first = std::mem::take(&mut pair[0]);
                pair[1..].iter().for_each(|second| first.extend(second));
                first
            });
            self.windows = pairs.collect();
            self.halvings += 1;
        }
        let index = (second >> self.halvings) as usize;
        if self.windows.len() <= index {
            self.windows.resize_with(index + 1, Window::default);
        }
        self.windows[index].extend(window);
    }

    /// Converts the windows to points. A worker that did not report in a window keeps its last known sessions and
    /// memory.
    pub(super) fn points(self) -> Vec<Point> {
        let seconds = (1_u64 << self.halvings) as f64;
        let mut latest = BTreeMap::new();
        let points = self.windows.into_iter().enumerate().map(|(index, mut window)| {
            latest.append(&mut window.workers.clone());
            for (worker, (Consumption { rss_bytes, .. }, sessions)) in &latest {
                let silent = Consumption { rss_bytes: *rss_bytes, ..Default::default() };
                window.workers.entry(*worker).or_insert((silent, *sessions));
            }
            window.point(index as f64 * seconds, seconds)
        });
        points.collect()
    }
}
