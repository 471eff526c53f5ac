//! Metrics about the files that wait for a scan, and about the scanner.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::{FileState, ShardId};
use hansard_runtime::{Clock, Metrics};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;

const UPDATE_INTERVAL: Duration = Duration::from_secs(5);

/// Identifies a waiting message by its time, shard and audit log index.
pub(crate) type Waiting = (i64, ShardId, u64);

/// The metrics of the scan worker. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Counters {
    waiting: Gauge,
    oldest: Gauge,
    unavailable: Gauge,
    signatures_age: Gauge,
    covered: Family<[(&'static str, String); 1], Gauge>,
    clean: Counter,
    infected: Counter,
    unscannable: Counter,
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
struct State {
    messages: BTreeSet<Waiting>,
    signatures_us: Option<i64>,
    /// When the scanner became unavailable, if it is.
    unavailable_since_us: Option<i64>,
}

impl Counters {
    pub fn register(&self, metrics: &Metrics) {
        metrics.register(|registry| {
            let gauges = [
                ("scan_waiting_messages", "Messages with files waiting for a virus scan", &self.waiting),
                ("scan_oldest_waiting_seconds", "Longest current wait for a virus scan", &self.oldest),
                (
                    "scan_away_seconds",
                    "How long no scanner has been reachable and passing its self-test",
                    &self.unavailable,
                ),
                ("scan_signatures_age_seconds", "Age of the scanner's signatures", &self.signatures_age),
            ];
            for (name, help, gauge) in gauges {
                registry.register(name, help, gauge.clone());
            }
            registry.register("scan_shard_covered", "Whether this worker scans a shard's files", self.covered.clone());
            let counters = [
                ("scan_clean", "Files found clean", &self.clean),
                ("scan_infected", "Files found infected", &self.infected),
                ("scan_unscannable", "Files that could not be scanned", &self.unscannable),
            ];
            for (name, help, counter) in counters {
                registry.register(name, help, counter.clone());
            }
        });
    }

    /// Records whether this worker scans a shard. Each worker reports all shards, so that an alert can find those that
    /// no worker scans.
    pub(crate) fn set_covered(&self, shard: ShardId, is_covered: bool) {
        self.covered.get_or_create(&[("shard", shard.to_string())]).set(is_covered.into());
    }

    pub(crate) fn add_waiting(&self, message: Waiting) {
        self.with(|state| state.messages.insert(message));
    }

    /// Records that all files of a message have a verdict.
    pub(crate) fn remove_waiting(&self, message: &Waiting) {
        self.with(|state| state.messages.remove(message));
    }

    pub(crate) fn count_verdict(&self, state: FileState) {
        match state {
            FileState::Clean => self.clean.inc(),
            FileState::Infected => self.infected.inc(),
            FileState::Unscannable => self.unscannable.inc(),
            FileState::Waiting => 0,
        };
    }

    /// Records the date of the scanner's signatures, or with `None` that the scanner is unavailable.
    pub(crate) fn set_scanner_state(&self, signatures_us: Option<i64>, now_us: i64) {
        self.with(|state| match signatures_us {
            Some(_) => (state.signatures_us, state.unavailable_since_us) = (signatures_us, None),
            None => state.unavailable_since_us = state.unavailable_since_us.or(Some(now_us)),
        });
    }

    /// Updates the gauges periodically. Never returns.
    pub(crate) async fn update_gauges(&self, clock: &dyn Clock) -> ! {
        loop {
            let now_us = clock.now_us();
            let age_s = |since_us: Option<i64>| since_us.map_or(0, |since_us| (now_us - since_us).max(0) / 1_000_000);
            self.with(|state| {
                self.waiting.set(i64::try_from(state.messages.len()).unwrap_or(i64::MAX));
                self.oldest.set(age_s(state.messages.first().map(|(time_us, ..)| *time_us)));
                self.signatures_age.set(age_s(state.signatures_us));
                self.unavailable.set(age_s(state.unavailable_since_us));
            });
            tokio::time::sleep(UPDATE_INTERVAL).await;
        }
    }

    fn with<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        change(&mut self.state.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
