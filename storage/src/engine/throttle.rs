//! Limits the rate of a scrub's compactions. At full speed they saturate the disk, and every log sync waits for them.
//!
//! RocksDB's own rate limiter would also slow down flushes and automatic compactions. This one is a compaction filter
//! that keeps every row, and sleeps.

use std::ffi::CStr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use rocksdb::compaction_filter::{CompactionFilter, Decision};
use rocksdb::compaction_filter_factory::{CompactionFilterContext, CompactionFilterFactory};

use crate::locked;

const NAME: &CStr = c"hansard.throttle";
/// The bytes of rows between two pauses.
const STEP_BYTES: u64 = 1 << 20;
/// The longest time for one step, which gives a minimum rate of 8 MiB/s.
const MAX_STEP_TIME: Duration = Duration::from_millis(125);

#[derive(Clone, Copy)]
struct Limit {
    step_time: Duration,
    until: Instant,
}

/// The rate limit of manual compactions. Clones share it.
#[derive(Clone, Default)]
pub(super) struct Throttle(Arc<Mutex<Option<Limit>>>);

impl Throttle {
    /// Limits the rate for the next `period`, to one at which `bytes` can be rewritten in that time.
    pub(super) fn limit(&self, bytes: u64, period: Duration) {
        let step_time = period.div_f64((bytes / STEP_BYTES + 1) as f64).min(MAX_STEP_TIME);
        *locked(&self.0) = Some(Limit { step_time, until: Instant::now() + period });
    }

    pub(super) fn lift(&self) {
        *locked(&self.0) = None;
    }

    fn step_time(&self, now: Instant) -> Duration {
        locked(&self.0).filter(|limit| now < limit.until).map_or(Duration::ZERO, |limit| limit.step_time)
    }
}

impl CompactionFilterFactory for Throttle {
    type Filter = Compaction;

    fn create(&mut self, context: CompactionFilterContext) -> Compaction {
        let throttle = context.is_manual_compaction.then(|| self.clone());
        Compaction { throttle, step_bytes: 0, step_started: Instant::now() }
    }

    fn name(&self) -> &CStr {
        NAME
    }
}

/// The progress of one compaction.
pub(super) struct Compaction {
    throttle: Option<Throttle>,
    step_bytes: u64,
    step_started: Instant,
}

impl CompactionFilter for Compaction {
    fn filter(&mut self, _level: u32, key: &[u8], value: &[u8]) -> Decision {
        let Some(throttle) = &self.throttle else { return Decision::Keep };
        self.step_bytes += (key.len() + value.len()) as u64;
        if self.step_bytes >= STEP_BYTES {
            std::thread::sleep(throttle.step_time(Instant::now()).saturating_sub(self.step_started.elapsed()));
            (self.step_bytes, self.step_started) = (0, Instant::now());
        }
        Decision::Keep
    }

    fn name(&self) -> &CStr {
        NAME
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::engine::{Engine, RocksEngine, RocksOptions, View, WriteBatch, WriteOp};

    const PERIOD: Duration = Duration::from_secs(800);

    #[test]
    fn limit_lets_any_database_be_rewritten_in_time_and_then_ends() {
        let throttle = Throttle::default();
        for steps in [0, 1_000, 50_000, 1_000_000] {
            throttle.limit(u64::from(steps) * STEP_BYTES, PERIOD);
            let step_time = throttle.step_time(Instant::now());
            assert!(!step_time.is_zero() && step_time <= MAX_STEP_TIME && step_time * steps <= PERIOD, "{steps}");
            assert_eq!(throttle.step_time(Instant::now() + PERIOD), Duration::ZERO);
        }
        throttle.lift();
        assert_eq!(throttle.step_time(Instant::now()), Duration::ZERO);
    }

    #[test]
    fn throttled_scrub_is_slow_and_keeps_all_rows() {
        let dir = tempfile::tempdir().unwrap();
        let engine = RocksEngine::open(dir.path(), &RocksOptions::default()).unwrap();
        let value = Bytes::from(vec![7; STEP_BYTES as usize]);
        let ops = (0..8).map(|key| WriteOp::Put(vec![key].into(), value.clone())).collect();
        engine.write(WriteBatch { ops }).unwrap();
        engine.flush().unwrap();
        let started = Instant::now();
        engine.throttle_scrub(PERIOD);
        engine.scrub(vec![(vec![0].into(), vec![8].into())], false).unwrap();
        while !engine.is_scrub_done().unwrap() {
            engine.reclaim_space().unwrap();
            std::thread::sleep(Duration::from_millis(10));
        }
        assert!(started.elapsed() >= 8 * MAX_STEP_TIME, "{:?}", started.elapsed());
        assert!((0..8).all(|key| engine.get(&[key]).unwrap().as_ref() == Some(&value)));
    }

    #[test]
    fn filter_does_not_turn_on_periodic_compactions() {
        let dir = tempfile::tempdir().unwrap();
        drop(RocksEngine::open(dir.path(), &RocksOptions::default()).unwrap());
        let log = std::fs::read_to_string(dir.path().join("LOG")).unwrap();
        assert!(log.contains("hansard.throttle") && log.contains("periodic_compaction_seconds: 0\n"), "{log}");
    }
}
