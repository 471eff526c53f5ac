//! The progress of a setup or verification task, with an estimate of the time left.

use std::collections::VecDeque;

use super::units;

/// The estimate uses this many samples, at most one per second, so that it follows changes in the rate.
const SAMPLES: usize = 30;
/// After this many seconds without progress, an estimate would be misleading.
const STALLED_SECONDS: f64 = 5.0;

/// Times are seconds since the start of the test.
pub(super) struct Progress {
    /// What is counted, such as "users joined".
    label: &'static str,
    total: u64,
    done: u64,
    advanced_at: f64,
    /// Recent values of `advanced_at` and `done`.
    samples: VecDeque<(f64, u64)>,
}

impl Progress {
    pub(super) fn new(at: f64, label: &'static str, total: u64) -> Self {
        Self { label, total, done: 0, advanced_at: at, samples: VecDeque::new() }
    }

    pub(super) fn advance(&mut self, at: f64, count: u64) {
        if count == 0 {
            return;
        }
        (self.done, self.advanced_at) = (self.done.saturating_add(count).min(self.total), at);
        if self.samples.back().is_some_and(|sample| sample.0.round() == at.round()) {
            self.samples.pop_back();
        } else if self.samples.len() == SAMPLES {
            self.samples.pop_front();
        }
        self.samples.push_back((at, self.done));
    }

    pub(super) fn describe(&self, at: f64) -> String {
        let (left, idle) = (self.total - self.done, at - self.advanced_at);
        let outlook = match self.samples.front() {
            _ if left == 0 => "done".to_owned(),
            _ if idle >= STALLED_SECONDS => format!("no progress for {}", units::span(idle)),
            Some(&(since, before)) if before < self.done => {
                let seconds = left as f64 * (at - since) / (self.done - before) as f64;
                format!("about {} left", units::span(seconds.ceil()))
            }
            _ => "estimating the time left".to_owned(),
        };
        format!("{} of {} {}, {outlook}", units::count(self.done), units::count(self.total), self.label)
    }
}
