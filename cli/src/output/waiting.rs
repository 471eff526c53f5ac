//! Says what a command waits for, where it would else be silent for long.

use std::time::Duration;

/// Longer than a failover, which nobody needs to be told of.
const SILENCE: Duration = Duration::from_secs(3);

/// Does the work. If that takes long, says once on standard error that it waits for `what`.
pub(crate) async fn waiting_for<T>(what: &str, work: impl Future<Output = T>) -> T {
    let mut work = std::pin::pin!(work);
    if let Ok(done) = tokio::time::timeout(SILENCE, &mut work).await {
        return done;
    }
    eprintln!("(waiting for {what})");
    work.await
}
