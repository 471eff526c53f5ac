//! Where a worker notes what happens.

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

/// The notes of one thread of a worker. Noting a success takes no lock, no clock and no allocation.
pub struct Recorder {
    /// Latency and service time, in the order of [`Operation::ALL`].
    times: [(Recording, Recording); Operation::ALL.len()],
    lag: Recording,
    /// All but the times.
    open: Interval,
    since: Instant,
    cpu_us_before: u64,
}

impl Default for Recorder {
    fn default() -> Self {
        Self::new()
    }
}

impl Recorder {
    /// The first interval begins now.
    pub fn new() -> Self {
        Self {
            times: Default::default(),
            lag: Recording::default(),
            open: Interval::default(),
            since: Instant::now(),
            cpu_us_before: own_usage().cpu_us,
        }
    }

    /// An operation succeeded, `latency` after it was to begin and `service` after it did begin. A delivery is noted
    /// as [`Operation::Delivery`], and as [`Operation::Fanout`] with the time since its commit for both.
    pub fn record(&mut self, operation: Operation, latency: Duration, service: Duration) {
        let times = &mut self.times[operation as usize];
        times.0.record(latency);
        times.1.record(service);
    }

    /// An operation failed or was abandoned after `wait`. That counts towards its latency, but not as a success.
    pub fn unfinished(&mut self, operation: Operation, wait: Duration) {
        if wait >= MIN_UNFINISHED_WAIT {
            self.times[operation as usize].0.record(wait);
            self.open.operations.0.entry(operation).or_default().unfinished += 1;
        }
    }

    /// A message reached a reader who never waited for it.
    pub fn delivery_to_absent_reader(&mut self) {
        self.open.untimed.reader_absent += 1;
    }

    /// Messages never reached a reader, who waited at least `wait` for each.
    pub fn missing_deliveries(&mut self, count: u64, wait: Duration) {
        if wait >= MIN_UNFINISHED_WAIT {
            (0..count).for_each(|_| self.unfinished(Operation::Delivery, wait));
        } else {
            self.open.untimed.missing += count;
        }
    }

    /// The servers said no, as they may. The reason is best a short code: only a few different ones are kept.
    pub fn refusal(&mut self, operation: Operation, reason: &str) {
        self.open.operations.0.entry(operation).or_default().refusals.add(reason, 1);
    }

    /// An operation failed, or got no answer in time.
    pub fn error(&mut self, operation: Operation, reason: &str) {
        self.open.operations.0.entry(operation).or_default().errors.add(reason, 1);
    }

    /// A promise was broken so many times. The example is only asked for while there are few.
    pub fn violation(&mut self, kind: Violation, count: u64, example: impl FnOnce() -> String) {
        if count > 0 {
            self.open.correctness.add(kind, count, iter::once_with(example));
        }
    }

    /// The worker itself got to something so much later than it was due.
    pub fn lag(&mut self, late: Duration) {
        self.lag.record(late);
    }

    /// Ends the interval, with the sessions that are open now, and begins the next. It is called once a second.
    pub fn take(&mut self, sessions: Sessions) -> Interval {
        let mut interval = mem::take(&mut self.open);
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
