//! The parameters that a seed determines before the run starts.

use std::{
    hash::{DefaultHasher, Hash, Hasher},
    time::Duration,
};

use hansard_domain::limits::REQUEST_ID_DAYS;
use hansard_storage::WriterMode;
use rand::{RngExt, SeedableRng, rngs::StdRng};

use crate::{
    hooks,
    layout::{INITIAL_NODES, NODES, ROUTERS, Size, USUAL},
};

/// From this seed on, the main simulation runs with nodes that replace dead nodes by themselves.
pub(crate) const FIRST_REPLACING_SEED: u64 = 7_000_000_000;

pub(crate) struct Plan {
    pub(crate) seed: u64,
    pub(crate) size: Size,
    /// The offset in microseconds and the drift in microseconds per second of each wall clock, nodes first, then
    /// routers.
    pub(crate) clocks: Vec<(i64, i64)>,
    /// Whether the log is written inline or periodically. Periodic writing lets a crash hit entries that are not on
    /// disk yet.
    pub(crate) writer: WriterMode,
    /// The maximum latency of a healthy link, in milliseconds.
    pub(crate) latency_ms: u64,
    /// The number of operations per user.
    pub(crate) ops_per_user: usize,
    /// The number of entries between snapshots. It is small, so that a node that was offline needs a snapshot.
    pub(crate) snapshot_entries: u64,
    /// Disables periodic state flushes and snapshots, as in a cluster with little traffic.
    pub(crate) quiet: bool,
    /// Whether the earlier release bootstraps the cluster. Its nodes are then upgraded one by one, some back and forth,
    /// before the feature level rises.
    pub(crate) upgraded: bool,
    /// When each machine other than the initial nodes is switched on, counted from the start of the faults.
    pub(crate) switched_on: Vec<Duration>,
    /// Whether disks skip syncs, which is a planted bug.
    pub(crate) lying: bool,
    /// A simultaneous jump of all node clocks, as from a wrong time server: its time after the start of the faults, and
    /// its size in days.
    pub(crate) leap: Option<(Duration, i64)>,
    /// The nodes' `replace_after`. It is shorter than many faults, so nodes that will return are replaced too.
    pub(crate) replace_after: Option<Duration>,
}

impl Plan {
    pub(crate) fn new(seed: u64) -> Self {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut plan = Self {
            seed,
            size: USUAL,
            clocks: (0..NODES + ROUTERS)
                .map(|_| (rng.random_range(-2_000_000..2_000_000), rng.random_range(-20_000..20_000)))
                .collect(),
            writer: if rng.random_ratio(1, 3) { WriterMode::Inline } else { WriterMode::Manual },
            latency_ms: rng.random_range(2..40),
            ops_per_user: rng.random_range(30..80),
            snapshot_entries: rng.random_range(10..60),
            quiet: rng.random_ratio(1, 3),
            switched_on: (INITIAL_NODES..NODES).map(|_| Duration::from_millis(rng.random_range(0..15_000))).collect(),
            // Webhooks need the newest feature level.
            upgraded: rng.random_ratio(1, 3) && !hooks::is_enabled(seed),
            lying: false,
            leap: rng
                .random_ratio(1, 4)
                .then(|| (Duration::from_millis(rng.random_range(8_000..20_000)), rng.random_range(2..4_000))),
            replace_after: (seed >= FIRST_REPLACING_SEED).then(|| Duration::from_millis(rng.random_range(200..2_000))),
        };
        // The earlier release cannot record a leap, so archiving would rightly forget all request ids after a longer one.
        if let Some((_, days)) = plan.leap.as_mut().filter(|_| plan.upgraded && crate::archive::is_enabled()) {
            *days = (*days).min(REQUEST_ID_DAYS - 1);
        }
        plan
    }

    /// Derives an independent seed for one component.
    pub(crate) fn derive(&self, part: &str, index: usize) -> u64 {
        let mut hasher = DefaultHasher::new();
        (self.seed, part, index).hash(&mut hasher);
        hasher.finish()
    }

    /// Returns an independent random number generator for one component.
    pub(crate) fn rng(&self, part: &str, index: usize) -> StdRng {
        StdRng::seed_from_u64(self.derive(part, index))
    }
}
