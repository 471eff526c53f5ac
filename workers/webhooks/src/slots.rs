//! Limits how many webhooks are served at once, and keeps slow receivers from taking all the capacity.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use crate::lock;

/// The maximum number of webhooks that are served at once. Each holds one connection and one claim.
const MAX_ACTIVE: usize = 256;
/// How many of those may be slow webhooks.
const MAX_ACTIVE_SLOW: usize = MAX_ACTIVE / 2;
/// A webhook is slow if its last claim took this long.
const SLOW: Duration = Duration::from_secs(2);
/// The maximum number of slow webhooks that are remembered. Those that were revoked would otherwise accumulate.
const MAX_REMEMBERED: usize = 100_000;

pub(crate) struct Slots {
    all: Semaphore,
    for_slow: Semaphore,
    slow_hooks: Mutex<BTreeSet<Vec<u8>>>,
}

impl Slots {
    pub(crate) fn new() -> Self {
        Self {
            all: Semaphore::new(MAX_ACTIVE),
            for_slow: Semaphore::new(MAX_ACTIVE_SLOW),
            slow_hooks: Mutex::default(),
        }
    }

    /// Waits for a slot, and then runs the webhook's work in it. Waiting webhooks are served in order of arrival.
    pub(crate) async fn run<F: Future>(&self, hook: &Bytes, work: impl FnOnce() -> F) -> F::Output {
        let was_slow = lock(&self.slow_hooks).remove(&hook[..]);
        let _slow_permit = if was_slow { Some(self.for_slow.acquire().await) } else { None };
        let _permit = self.all.acquire().await;
        let start = Instant::now();
        // Boxing keeps the futures of the waiting webhooks small.
        let output = Box::pin(work()).await;
        if start.elapsed() >= SLOW {
            let mut slow_hooks = lock(&self.slow_hooks);
            if slow_hooks.len() >= MAX_REMEMBERED {
                slow_hooks.clear();
            }
            slow_hooks.insert(hook.to_vec());
        }
        output
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::{join, join_all};
    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn slow_hooks_leave_slots_for_the_others() {
        let slots = Slots::new();
        let hooks: Vec<Bytes> = (0..2 * MAX_ACTIVE).map(|number| number.to_string().into()).collect();
        let run_slow_hooks = || join_all(hooks.iter().map(|hook| slots.run(hook, || sleep(SLOW))));
        let start = Instant::now();
        run_slow_hooks().await;
        assert_eq!(start.elapsed(), 2 * SLOW, "the slots limit the concurrency");

        let start = Instant::now();
        let other = async {
            sleep(SLOW / 2).await;
            slots.run(&Bytes::from_static(b"other"), || async { start.elapsed() }).await
        };
        assert_eq!(join(run_slow_hooks(), other).await.1, SLOW / 2);
    }
}
