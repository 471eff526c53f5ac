//! Bounds the staleness of a replica, for readers that tolerate stale data.
//!
//! A replica asks the leader how far the shard is applied, and the leader has a quorum confirm it. Once the replica has
//! applied as much, it contains everything that was acknowledged before the request. Its staleness is then at most the
//! time since the request. Only this machine's clocks are used, and time in which the machine was suspended counts.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hansard_runtime::{Clock, Moment};
use tokio::time::Instant;

/// Tracks an upper bound on a replica's staleness.
pub(super) struct Freshness {
    clock: Arc<dyn Clock>,
    /// When the replica requested the newest confirmation that it has caught up with.
    as_of: Mutex<Option<Moment>>,
    /// When a leader last gave a confirmation, whether or not the replica caught up with it. Initially the replica's
    /// start time.
    last_confirmed: Mutex<Instant>,
    /// Ensures that only one reader requests a confirmation at a time.
    confirming: tokio::sync::Mutex<()>,
}

impl Freshness {
    pub(super) fn new(clock: Arc<dyn Clock>) -> Freshness {
        let last_confirmed = Mutex::new(Instant::now());
        Freshness { clock, as_of: Mutex::default(), last_confirmed, confirming: tokio::sync::Mutex::default() }
    }

    pub(super) fn record_confirmation(&self) {
        *self.last_confirmed.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
    }

    pub(super) fn time_since_confirmation(&self) -> Duration {
        self.last_confirmed.lock().unwrap_or_else(PoisonError::into_inner).elapsed()
    }

    /// Returns an upper bound on the replica's staleness, or `None` if that exceeds `max`. If the cached bound is too
    /// old, awaits `confirm`, or the confirmation that another reader has in progress.
    pub(super) async fn within(&self, max: Duration, confirm: impl Future<Output = bool>) -> Option<Duration> {
        if let Some(age) = self.age(max) {
            return Some(age);
        }
        match self.confirming.try_lock() {
            Ok(_guard) => {
                let requested_at = Moment::now(&*self.clock);
                if confirm.await {
                    *self.as_of.lock().unwrap_or_else(PoisonError::into_inner) = Some(requested_at);
                }
            }
            Err(_) => drop(self.confirming.lock().await),
        }
        self.age(max)
    }

    /// Returns the cached bound on the staleness, if it is within `max`.
    pub(super) fn age(&self, max: Duration) -> Option<Duration> {
        let as_of = *self.as_of.lock().unwrap_or_else(PoisonError::into_inner);
        as_of.map(|as_of| as_of.elapsed(&*self.clock)).filter(|age| *age <= max)
    }
}

#[cfg(test)]
mod tests {
    use hansard_runtime::clock::ManualClock;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn fresh() -> (Arc<ManualClock>, Freshness) {
        let clock = Arc::new(ManualClock::new(1_700_000_000_000_000));
        (clock.clone(), Freshness::new(clock))
    }

    fn pass(clock: &ManualClock, time: Duration) {
        clock.advance(time.as_micros() as i64);
    }

    // Promise reads-are-fresh.
    #[tokio::test]
    async fn staleness_is_measured_from_the_confirmation_request() {
        let (clock, fresh) = fresh();
        let slowly = async |confirmed| {
            pass(&clock, SECOND);
            confirmed
        };
        assert_eq!(fresh.within(SECOND * 9, slowly(false)).await, None, "no quorum confirmed it");
        assert_eq!(fresh.within(SECOND * 9, slowly(true)).await, Some(SECOND));
        pass(&clock, SECOND * 2);
        let unused = async { unreachable!("the cached bound is fresh enough") };
        assert_eq!(fresh.within(SECOND * 3, unused).await, Some(SECOND * 3));
        assert_eq!(fresh.within(SECOND * 2, slowly(true)).await, Some(SECOND));
        assert_eq!(fresh.within(SECOND / 2, slowly(true)).await, None, "the confirmation took longer than the bound");
    }

    // Promise reads-are-fresh: A page's age includes the time in which the machine was asleep or paused by its
    // hypervisor.
    /// The timer clock does not advance during this test.
    #[tokio::test(start_paused = true)]
    async fn staleness_includes_time_the_machine_was_suspended() {
        let (clock, fresh) = fresh();
        assert_eq!(fresh.within(SECOND * 9, async { true }).await, Some(Duration::ZERO));
        let hour = SECOND * 3_600;
        pass(&clock, hour);
        assert_eq!(fresh.within(SECOND * 60, async { false }).await, None, "the machine slept for an hour");
        assert_eq!(fresh.within(SECOND * 60, async { true }).await, Some(Duration::ZERO));
        clock.set(clock.now_us() + hour.as_micros() as i64);
        assert_eq!(
            fresh.within(SECOND * 60, async { false }).await,
            None,
            "the hypervisor paused the machine for an hour"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn concurrent_readers_share_one_confirmation() {
        let (clock, fresh) = fresh();
        let confirmation = async {
            tokio::time::sleep(SECOND).await;
            pass(&clock, SECOND);
            true
        };
        let unused = async { unreachable!("another reader requests the confirmation") };
        let (first, second) = tokio::join!(fresh.within(SECOND * 9, confirmation), fresh.within(SECOND * 9, unused));
        assert_eq!((first, second), (Some(SECOND), Some(SECOND)));
    }
}
