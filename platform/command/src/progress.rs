//! Progress lines on standard error for long operations.

use std::io::{self, IsTerminal};
use std::pin::pin;
use std::time::Duration;

use tokio::time::timeout;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// Awaits `work`, and prints the result of `progress` every few seconds if standard error is a terminal.
pub async fn with_progress<T>(work: impl Future<Output = T>, progress: impl Fn() -> String) -> T {
    let is_terminal = io::stderr().is_terminal();
    let report = || {
        if is_terminal {
            eprintln!("{}", progress());
        }
    };
    with_periodic_callback(PROGRESS_INTERVAL, work, report).await
}

async fn with_periodic_callback<T>(interval: Duration, work: impl Future<Output = T>, call: impl Fn()) -> T {
    let mut work = pin!(work);
    loop {
        match timeout(interval, work.as_mut()).await {
            Ok(done) => return done,
            Err(_) => call(),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::Semaphore;

    use super::*;

    #[tokio::test]
    async fn work_continues_between_progress_callbacks() {
        let calls = Semaphore::new(0);
        let work = async { calls.acquire_many(3).await.map(|_| "done").unwrap() };
        assert_eq!(with_periodic_callback(Duration::from_millis(1), work, || calls.add_permits(1)).await, "done");
    }
}
