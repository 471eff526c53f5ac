//! Per-holder limits on a shared resource. Each holder may have a limited number of shares at a time, so that some are
//! always left for others.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};

/// The minimum number of tracked holders at which the idle ones are pruned.
const PRUNE_THRESHOLD: usize = 4_096;

/// One of a holder's shares, which is released on drop.
pub type Share = OwnedSemaphorePermit;

/// Limits how many shares each holder has at a time.
#[derive(Debug)]
pub struct Shares<K> {
    max_per_holder: usize,
    state: Mutex<State<K>>,
}

#[derive(Debug)]
struct State<K> {
    holders: HashMap<K, Arc<Semaphore>>,
    /// The number of holders at which the idle ones are next pruned. It is at least twice the number left by the last
    /// pruning, so the amortised cost is negligible.
    prune_at: usize,
}

impl<K: Eq + Hash> Shares<K> {
    pub fn new(max_per_holder: usize) -> Self {
        Self { max_per_holder, state: Mutex::new(State { holders: HashMap::new(), prune_at: PRUNE_THRESHOLD }) }
    }

    /// Takes a share, or returns `None` if the holder is at its limit.
    pub fn take(&self, holder: K) -> Option<Share> {
        self.semaphore_of(holder).try_acquire_owned().ok()
    }

    /// Waits for a share, in FIFO order. Returns `None` if none is free before `deadline`.
    pub async fn wait(&self, holder: K, deadline: Instant) -> Option<Share> {
        let semaphore = self.semaphore_of(holder);
        match semaphore.clone().try_acquire_owned() {
            Ok(share) => Some(share),
            Err(_) => timeout_at(deadline, semaphore.acquire_owned()).await.ok()?.ok(),
        }
    }

    fn semaphore_of(&self, holder: K) -> Arc<Semaphore> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        if state.holders.len() >= state.prune_at {
            // Every share and every waiter keeps a reference to the semaphore.
            state.holders.retain(|_, semaphore| Arc::strong_count(semaphore) > 1);
            state.prune_at = PRUNE_THRESHOLD.max(2 * state.holders.len());
        }
        state.holders.entry(holder).or_insert_with(|| Arc::new(Semaphore::new(self.max_per_holder))).clone()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn each_holder_is_limited_independently() {
        let shares = Shares::new(2);
        let held = [shares.take(1).unwrap(), shares.take(1).unwrap()];
        assert!(shares.take(1).is_none());
        assert!(shares.take(2).is_some(), "other holders are unaffected");
        drop(held);
        assert!(shares.take(1).is_some());
    }

    #[tokio::test]
    async fn waiter_gets_released_share_or_times_out() {
        let shares = Shares::new(1);
        let held = shares.take(1).unwrap();
        assert!(shares.wait(1, Instant::now() + Duration::from_millis(5)).await.is_none());
        let mut waiter = std::pin::pin!(shares.wait(1, Instant::now() + Duration::from_secs(60)));
        assert!(waiter.as_mut().now_or_never().is_none());
        drop(held);
        assert!(waiter.await.is_some());
    }

    #[test]
    fn idle_holders_are_pruned() {
        let shares = Shares::new(1);
        let held = shares.take(usize::MAX).unwrap();
        (0..3 * PRUNE_THRESHOLD).for_each(|holder| drop(shares.take(holder)));
        assert!(shares.state.lock().unwrap().holders.len() <= PRUNE_THRESHOLD);
        assert!(shares.take(usize::MAX).is_none(), "an active holder is not pruned");
        drop(held);
    }
}
