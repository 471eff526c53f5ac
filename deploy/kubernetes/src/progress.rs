//! Polls for a change in the cluster, and logs what it waits for.

use std::time::Duration;

use anyhow::{Result, ensure};
use hansard_command::print;
use tokio::time::{Instant, sleep};

/// The longest wait for one step. A node's startup probe allows ten minutes, and its shutdown two.
pub(crate) const STEP_TIMEOUT: Duration = Duration::from_secs(900);

const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Progress {
    timeout: Duration,
    since: Instant,
    awaited: String,
}

impl Progress {
    pub(crate) fn new(timeout: Duration) -> Self {
        Self { timeout, since: Instant::now(), awaited: String::new() }
    }

    /// Logs a completed step, which restarts the timeout.
    pub(crate) fn step(&mut self, text: &str) -> Result<()> {
        self.since = Instant::now();
        print::line(text)
    }

    /// Pauses before the next poll. Fails if no step has completed within the timeout.
    pub(crate) async fn wait_for(&mut self, awaited: &str) -> Result<()> {
        ensure!(self.since.elapsed() < self.timeout, "waited {} s for {awaited}", self.timeout.as_secs());
        if self.awaited != awaited {
            print::line(&format!("waiting for {awaited}"))?;
            awaited.clone_into(&mut self.awaited);
        }
        sleep(POLL_INTERVAL).await;
        Ok(())
    }
}
