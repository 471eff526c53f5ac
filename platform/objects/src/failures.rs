//! Counts the calls that fail or are slow, and logs a slow call while it is still waiting.

use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, timeout};

/// The time after which a pending call is counted and logged as slow. Large objects on a slow link can take longer than
/// this.
const SLOW_CALL: Duration = Duration::from_secs(15);

/// The minimum interval between two warnings about the same store, since many calls may be waiting.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// Counts one store's failed and slow calls, and limits how often slow ones are logged.
#[derive(Default)]
pub(crate) struct FailureCounter {
    count: AtomicU64,
    last_logged: Mutex<Option<Instant>>,
}

impl FailureCounter {
    pub(crate) fn count(&self) -> u64 {
        self.count.load(Ordering::Relaxed)
    }

    pub(crate) fn add(&self) {
        self.count.fetch_add(1, Ordering::Relaxed);
    }

    fn is_due(&self) -> bool {
        let mut last_logged = self.last_logged.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = last_logged.is_none_or(|at| at.elapsed() >= LOG_INTERVAL);
        if is_due {
            *last_logged = Some(Instant::now());
        }
        is_due
    }

    /// Awaits `call`, and counts and logs it if it is slow.
    pub(crate) async fn watch<T>(&self, place: &str, name: &str, call: impl Future<Output = T>) -> T {
        let mut call = pin!(call);
        if let Ok(done) = timeout(SLOW_CALL, &mut call).await {
            return done;
        }
        self.add();
        if self.is_due() {
            tracing::warn!(
                place,
                name,
                "object store has not responded within {} s; still waiting",
                SLOW_CALL.as_secs()
            );
        }
        call.await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn slow_call_is_counted_while_still_pending() {
        let failures = FailureCounter::default();
        failures.watch("s3://here", "a", tokio::time::sleep(SLOW_CALL / 2)).await;
        assert_eq!(failures.count(), 0);
        let hanging = failures.watch("s3://here", "a", std::future::pending::<()>());
        assert!(timeout(SLOW_CALL + SLOW_CALL / 2, hanging).await.is_err());
        assert_eq!(failures.count(), 1);
    }
}
