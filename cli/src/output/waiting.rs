//! Reports what a command is waiting for, when it would otherwise be silent for a long time.

use std::time::Duration;

/// How long a command waits before it prints a note. This is longer than a leader failover, which needs no note.
const NOTE_DELAY: Duration = Duration::from_secs(3);

/// Awaits `work`. If that takes long, prints once to standard error that the command is waiting for `awaited`.
pub(crate) async fn waiting_for<T>(awaited: &str, work: impl Future<Output = T>) -> T {
    let mut work = std::pin::pin!(work);
    if let Ok(done) = tokio::time::timeout(NOTE_DELAY, &mut work).await {
        return done;
    }
    eprintln!("(waiting for {awaited})");
    work.await
}
