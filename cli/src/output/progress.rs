//! Progress lines on standard error for long operations.

use std::io::{self, IsTerminal};
use std::pin::pin;
use std::time::Duration;

use tokio::time::timeout;

/// The interval between two progress lines.
const EVERY: Duration = Duration::from_secs(5);

/// Awaits `work`, and prints the result of `progress` every few seconds if standard error is a terminal.
pub(crate) async fn with_progress<T>(work: impl Future<Output = T>, how_far: impl Fn() -> String) -> T {
    let is_watched = io::stderr().is_terminal();
    let tell = || {
        if is_watched {
            eprintln!("{}", how_far());
        }
    };
    with_calls(EVERY, work, tell).await
}

async fn with_calls<T>(every: Duration, work: impl Future<Output = T>, call: impl Fn()) -> T {
    let mut work = pin!(work);
    loop {
        match timeout(every, work.as_mut()).await {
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
        let told = Semaphore::new(0);
        let work = async { told.acquire_many(3).await.map(|_| "done").unwrap() };
        assert_eq!(with_calls(Duration::from_millis(1), work, || told.add_permits(1)).await, "done");
    }
}
