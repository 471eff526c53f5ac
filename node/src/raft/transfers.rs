//! Rate and concurrency limits on what this node sends and receives to bring replicas up to date, over all shards.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::ShardId;
use hansard_storage::ShardLog;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep_until};

/// The number of snapshots that a node sends concurrently. With two, one is read and sent while the other waits for its
/// receiver's disk. More would not finish sooner, because all share one rate limit, and the last would only be more
/// outdated on arrival.
const MAX_CONCURRENT_SNAPSHOTS: usize = 2;

/// The maximum time that catch-up entries wait behind those of other shards. With hundreds of shards behind, this cap
/// lets the rate be exceeded.
const MAX_CATCH_UP_PAUSE: Duration = Duration::from_secs(1);

/// The bytes of catch-up entries allowed per byte of new entries, on top of the rate. Below one, a follower could never
/// catch up with writes that exceed the rate.
const CATCH_UP_CREDIT: u64 = 2;

pub struct Transfers {
    /// Paces outgoing snapshots.
    pub(super) sending: Arc<Pacer>,
    /// Paces incoming snapshots.
    pub(super) receiving: Arc<Pacer>,
    /// Paces the log entries sent to followers that catch up.
    catch_up: Arc<Pacer>,
    slots: Arc<Semaphore>,
    /// How long sender and receiver keep an interrupted transfer, so that it can resume.
    pub(super) keep: Duration,
    /// The shard's log, if this value was made by [`Transfers::of_shard`].
    log: Option<ShardLog>,
}

impl Transfers {
    /// Creates the limits. `bytes_per_second` applies separately to snapshots sent, snapshots received and catch-up
    /// entries sent. An interrupted transfer can resume within `keep`.
    pub fn new(bytes_per_second: u64, keep: Duration) -> Arc<Transfers> {
        let pacer = || Arc::new(Pacer::new(bytes_per_second));
        let slots = Arc::new(Semaphore::new(MAX_CONCURRENT_SNAPSHOTS));
        Arc::new(Transfers { sending: pacer(), receiving: pacer(), catch_up: pacer(), slots, keep, log: None })
    }

    /// Returns a handle that shares these limits, for the shard that owns `log`.
    pub fn of_shard(&self, log: ShardLog) -> Arc<Transfers> {
        Arc::new(Transfers {
            sending: self.sending.clone(),
            receiving: self.receiving.clone(),
            catch_up: self.catch_up.clone(),
            slots: self.slots.clone(),
            keep: self.keep,
            log: Some(log),
        })
    }

    /// Returns the index of the last entry in the shard's log, or 0 if there is none.
    pub(super) fn last_index(&self) -> u64 {
        self.log.as_ref().and_then(|log| log.bounds().last).map_or(0, |(_, index)| index)
    }

    /// Returns the index of the last entry purged from the shard's log, or 0 if none was purged.
    pub(super) fn purged_index(&self) -> u64 {
        self.log.as_ref().and_then(|log| log.bounds().purged).map_or(0, |(_, index)| index)
    }

    /// Returns the total snapshot bytes sent, including those that never arrived.
    pub fn sent_bytes(&self) -> u64 {
        self.sending.passed.load(Ordering::Relaxed)
    }

    /// Waits until the rate limit for snapshots allows sending `bytes`.
    pub async fn pace_sending(&self, bytes: usize) {
        self.sending.pass(bytes).await;
    }

    /// Returns the total snapshot bytes received, including those that were never installed.
    pub fn received_bytes(&self) -> u64 {
        self.receiving.passed.load(Ordering::Relaxed)
    }

    /// Accounts for catch-up entries that were sent, and returns when the next may follow. An unthrottled catch-up
    /// would take disk and CPU time from live traffic.
    pub(super) fn catch_up(&self, now: Instant, bytes: usize) -> Instant {
        let latest = now + MAX_CATCH_UP_PAUSE;
        let next = self.catch_up.turn(now, bytes) + self.catch_up.time_of(bytes as u64);
        // Excess over the rate is not carried forward, or the remaining transfers would pay for all of it.
        self.catch_up.free_by(latest);
        self.catch_up.passed.fetch_add(bytes as u64, Ordering::Relaxed);
        next.min(latest)
    }

    /// Accounts for catch-up entries that live writes are waiting for. They are not throttled and do not delay other
    /// transfers.
    pub(super) fn urgent_catch_up(&self, bytes: usize) {
        self.catch_up.passed.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Accounts for new entries, which earn credit for catch-up entries: see [`CATCH_UP_CREDIT`].
    pub(super) fn live(&self, bytes: usize) {
        self.catch_up.earn(CATCH_UP_CREDIT * bytes as u64);
    }

    /// Returns the total bytes of catch-up entries sent.
    pub fn catch_up_bytes(&self) -> u64 {
        self.catch_up.passed.load(Ordering::Relaxed)
    }

    /// Waits for a slot to send a shard's snapshot. `meta` needs no slot, because it is small and a node cannot find
    /// any other shard without it.
    pub(super) async fn slot(&self, shard: ShardId) -> Option<SemaphorePermit<'_>> {
        if shard == ShardId::META {
            return None;
        }
        // The semaphore is never closed.
        self.slots.acquire().await.ok()
    }
}

/// A rate limiter for bytes: each caller waits until the earlier callers' time has passed. Over any interval it exceeds
/// the rate by at most one chunk.
#[derive(Debug)]
pub(super) struct Pacer {
    bytes_per_second: u64,
    free_from: Mutex<Option<Instant>>,
    passed: AtomicU64,
}

impl Pacer {
    pub(super) fn new(bytes_per_second: u64) -> Pacer {
        Pacer { bytes_per_second: bytes_per_second.max(1), free_from: Mutex::default(), passed: AtomicU64::new(0) }
    }

    /// Waits until `bytes` may pass. A caller that cancels the wait still uses up its share of the rate.
    pub(super) async fn pass(&self, bytes: usize) {
        let turn = self.turn(Instant::now(), bytes);
        sleep_until(turn).await;
        self.passed.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    fn turn(&self, now: Instant, bytes: usize) -> Instant {
        let mut free_from = self.free_from.lock().unwrap_or_else(PoisonError::into_inner);
        let turn = free_from.map_or(now, |free| free.max(now));
        *free_from = Some(turn + self.time_of(bytes as u64));
        turn
    }

    /// Shortens the next caller's wait by the time that `bytes` take at this rate.
    fn earn(&self, bytes: u64) {
        let mut free_from = self.free_from.lock().unwrap_or_else(PoisonError::into_inner);
        *free_from = free_from.and_then(|free| free.checked_sub(self.time_of(bytes)));
    }

    /// Limits the next caller's wait, so that it ends by `latest`.
    fn free_by(&self, latest: Instant) {
        let mut free_from = self.free_from.lock().unwrap_or_else(PoisonError::into_inner);
        *free_from = free_from.map(|free| free.min(latest));
    }

    fn time_of(&self, bytes: u64) -> Duration {
        Duration::from_secs_f64(bytes as f64 / self.bytes_per_second as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise moves-are-online: Snapshots are sent and received no faster than the rate limit.
    #[tokio::test(start_paused = true)]
    async fn concurrent_senders_share_the_rate_without_idle_credit() {
        let pacer = Arc::new(Pacer::new(1_000));
        tokio::time::sleep(Duration::from_secs(60)).await;
        let started = Instant::now();
        let senders: Vec<_> = (0..10)
            .map(|_| {
                let pacer = pacer.clone();
                tokio::spawn(async move {
                    for _ in 0..5 {
                        pacer.pass(100).await;
                    }
                })
            })
            .collect();
        for sender in senders {
            sender.await.expect("the task does not panic");
        }
        // Of the 5,000 bytes, the last 100 pass at the start of their time slot, so they add no wait.
        let took = started.elapsed();
        assert!(took >= Duration::from_millis(4_900) && took < Duration::from_millis(5_000), "{took:?}");
    }

    // Promise moves-are-online.
    #[tokio::test(start_paused = true)]
    async fn new_entries_earn_credit_for_catch_up_entries() {
        let transfers = Transfers::new(1_000, Duration::ZERO);
        let now = Instant::now();
        let after = |bytes| transfers.catch_up(now, bytes) - now;
        assert_eq!(after(100), Duration::from_millis(100));
        assert_eq!(after(100), Duration::from_millis(200), "all shards share one rate");
        transfers.live(75);
        assert_eq!(after(100), Duration::from_millis(150), "75 new bytes earn 150 bytes of credit");
        transfers.live(10_000);
        assert_eq!(after(100), Duration::from_millis(100), "credit does not accumulate");
        assert_eq!(after(1_000_000), MAX_CATCH_UP_PAUSE);
        assert_eq!(transfers.catch_up_bytes(), 1_000_400);
    }

    // Promise moves-are-online.
    #[tokio::test(start_paused = true)]
    async fn exceeding_the_catch_up_rate_does_not_delay_later_transfers() {
        let transfers = Transfers::new(1_000, Duration::ZERO);
        let mut now = Instant::now();
        // 100 shards are behind. After each pause, every shard sends a tenth of a second's worth, which adds up to ten
        // times the rate.
        for _ in 0..30 {
            for _ in 0..100 {
                assert!(transfers.catch_up(now, 100) <= now + MAX_CATCH_UP_PAUSE);
            }
            now += MAX_CATCH_UP_PAUSE;
        }
        // Now only one shard is still behind.
        assert_eq!(transfers.catch_up(now, 100), now + Duration::from_millis(100));
        let shard = transfers.catch_up(now, 100) - now;
        transfers.urgent_catch_up(1_000_000);
        assert_eq!(
            transfers.catch_up(now, 100) - now,
            shard + Duration::from_millis(100),
            "urgent catch-up entries do not delay other shards"
        );
        assert_eq!(transfers.catch_up_bytes(), 30 * 100 * 100 + 300 + 1_000_000);
    }

    // Promise moves-are-online.
    #[tokio::test(start_paused = true)]
    async fn only_two_snapshots_besides_meta_are_sent_concurrently() {
        let transfers = Transfers::new(1, Duration::ZERO);
        let shard = ShardId::from_bytes([1; 16]);
        let _first = transfers.slot(shard).await.expect("open");
        let second = transfers.slot(shard).await.expect("open");
        let third = tokio::time::timeout(Duration::from_secs(9), transfers.slot(shard)).await;
        assert!(third.is_err(), "a third waits");
        assert!(transfers.slot(ShardId::META).await.is_none(), "meta needs no slot");
        drop(second);
        assert!(transfers.slot(shard).await.is_some());
    }
}
