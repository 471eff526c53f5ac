//! The human-readable log of a run, and its list of failures.

use std::sync::{Mutex, PoisonError};
use std::time::Instant;

/// Nanoseconds since the start of the run: the clock of all histories.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RunClock(Instant);

impl RunClock {
    pub(crate) fn now(self) -> u64 {
        u64::try_from(self.0.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }
}

/// Prints timestamped lines, and collects those that fail the run.
#[derive(Debug)]
pub(crate) struct Journal {
    start: Instant,
    failures: Mutex<Vec<String>>,
}

impl Journal {
    pub(crate) fn new() -> Self {
        Self { start: Instant::now(), failures: Mutex::default() }
    }

    pub(crate) fn clock(&self) -> RunClock {
        RunClock(self.start)
    }

    /// Returns the nanoseconds since the start of the run.
    pub(crate) fn now(&self) -> u64 {
        self.clock().now()
    }

    pub(crate) fn log(&self, message: impl AsRef<str>) {
        println!("{:8.2} {}", self.start.elapsed().as_secs_f64(), message.as_ref());
    }

    /// Prints a failure, and makes the run fail.
    pub(crate) fn fail(&self, message: impl AsRef<str>) {
        self.log(format!("FAILURE: {}", message.as_ref()));
        self.failures.lock().unwrap_or_else(PoisonError::into_inner).push(message.as_ref().to_owned());
    }

    pub(crate) fn failures(&self) -> Vec<String> {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}
