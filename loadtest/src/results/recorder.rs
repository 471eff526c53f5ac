//! Records a worker's measurements.

use std::{
    iter, mem,
    time::{Duration, Instant},
};

use super::{
    histogram::Recording,
    interval::{Interval, Operation, Sessions, Violation},
};
use crate::process;

/// Shorter waits without a result are not timed, because quick failures would improve the percentiles.
const MIN_UNFINISHED_WAIT: Duration = Duration::from_millis(100);

/// The measurements of one worker thread. Recording a success needs no lock, clock read or allocation.
pub struct Recorder {
    /// Latency and service time, in the order of [`Operation::ALL`].
    times: [(Recording, Recording); Operation::ALL.len()],
    lag: Recording,
    /// The current interval, except for its histograms.
    current: Interval,
    since: Instant,
    cpu_us_before: u64,
}

impl Default for Recorder {
    fn default() -> Self {
        Self::new()
    }
}

impl Recorder {
    pub fn new() -> Self {
        Self {
            times: Default::default(),
            lag: Recording::default(),
            current: Interval::default(),
            since: Instant::now(),
            cpu_us_before: own_usage().cpu_us,
        }
    }

    /// Records a success, `latency` after its scheduled start and `service` after its actual start.
    ///
    /// A delivery is recorded twice: as [`Operation::Delivery`], and as [`Operation::Fanout`] with both times measured
    /// from the commit.
    pub fn record(&mut self, operation: Operation, latency: Duration, service: Duration) {
        let times = &mut self.times[operation as usize];
        times.0.record(latency);
        times.1.record(service);
    }

    /// Records an operation that failed or was abandoned after `wait`. The wait counts as latency, but not as a
    /// success.
    pub fn unfinished(&mut self, operation: Operation, wait: Duration) {
        if wait >= MIN_UNFINISHED_WAIT {
            self.times[operation as usize].0.record(wait);
            self.current.operations.0.entry(operation).or_default().unfinished += 1;
        }
    }

    /// Records that a message reached a reader who never waited for it.
    pub fn delivery_to_absent_reader(&mut self) {
        self.current.untimed.reader_absent += 1;
    }

    /// Records messages that never reached a reader, who waited at least `wait` for each.
    pub fn missing_deliveries(&mut self, count: u64, wait: Duration) {
        if wait >= MIN_UNFINISHED_WAIT {
            (0..count).for_each(|_| self.unfinished(Operation::Delivery, wait));
        } else {
            self.current.untimed.missing += count;
        }
    }

    /// Records a legitimate refusal by the servers. Use a short code as the reason, because only a few distinct reasons
    /// are kept.
    pub fn refusal(&mut self, operation: Operation, reason: &str) {
        self.current.operations.0.entry(operation).or_default().refusals.add(reason, 1);
    }

    /// Records an operation that failed or timed out.
    pub fn error(&mut self, operation: Operation, reason: &str) {
        self.current.operations.0.entry(operation).or_default().errors.add(reason, 1);
    }

    /// Records `count` violations. Calls `example` only while fewer than the maximum number of examples are stored.
    pub fn violation(&mut self, kind: Violation, count: u64, example: impl FnOnce() -> String) {
        if count > 0 {
            self.current.correctness.add(kind, count, iter::once_with(example));
        }
    }

    /// Records how late the worker started a scheduled action.
    pub fn lag(&mut self, late: Duration) {
        self.lag.record(late);
    }

    /// Returns the current interval with the given open `sessions`, and begins the next. Called once a second.
    pub fn take(&mut self, sessions: Sessions) -> Interval {
        let mut interval = mem::take(&mut self.current);
        for (operation, (latency, service)) in Operation::ALL.into_iter().zip(&mut self.times) {
            let latency = latency.take();
            if !latency.is_empty() {
                let outcomes = interval.operations.0.entry(operation).or_default();
                (outcomes.latency, outcomes.service) = (latency, service.take());
            }
        }
        let (now, usage) = (Instant::now(), own_usage());
        Interval {
            elapsed_us: (now - mem::replace(&mut self.since, now)).as_micros() as u64,
            sessions,
            threads: 1,
            cpu_us: usage.cpu_us.saturating_sub(mem::replace(&mut self.cpu_us_before, usage.cpu_us)),
            rss_bytes: usage.rss_bytes,
            lag: self.lag.take(),
            ..interval
        }
    }
}

fn own_usage() -> process::Usage {
    process::usage(std::process::id()).unwrap_or_default()
}
