//! Remembers whether a worker that does not support added shards has called this node recently.

use std::time::Duration;

use tokio::time::Instant;

use crate::sync::Mutex;

/// How long a worker counts as linked after its last call. Workers up to release 0.3 list the shards every 30 seconds.
const LINKED_FOR: Duration = Duration::from_secs(40);

#[derive(Default)]
pub(crate) struct OlderWorkers {
    last_call: Mutex<Option<Instant>>,
}

impl OlderWorkers {
    pub(crate) fn note_call(&self) {
        *self.last_call.lock() = Some(Instant::now());
    }

    /// Whether such a worker is probably running. A worker lists the shards at only one node, so the answer covers
    /// only this node.
    pub(crate) fn is_linked(&self) -> bool {
        self.last_call.lock().is_some_and(|at| at.elapsed() < LINKED_FOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn worker_counts_as_linked_until_it_misses_a_poll() {
        let workers = OlderWorkers::default();
        assert!(!workers.is_linked());
        workers.note_call();
        tokio::time::advance(Duration::from_secs(30)).await;
        assert!(workers.is_linked());
        tokio::time::advance(Duration::from_secs(30)).await;
        assert!(!workers.is_linked());
    }
}
