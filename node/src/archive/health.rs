//! Tracks whether the history stores fail or hang, so that work that can do without them does not wait.

use std::time::Duration;

use tokio::time::Instant;

/// How long a failure is remembered if no fetch succeeds.
const FAILING_FOR: Duration = Duration::from_secs(30);
/// How long a hang is remembered. It is short, because users' reads fail meanwhile even if the stores are back.
const HANGING_FOR: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct Health {
    succeeded_at: Option<Instant>,
    failed_at: Option<Instant>,
    hung_at: Option<Instant>,
}

impl Health {
    pub(super) fn note_result(&mut self, is_success: bool) {
        match is_success {
            true => *self = Self { succeeded_at: Some(Instant::now()), ..Self::default() },
            false => self.failed_at = Some(Instant::now()),
        }
    }

    /// Records that a fetch takes too long. If another one has succeeded meanwhile, the stores do not hang.
    pub(super) fn note_hang(&mut self, started: Instant) {
        self.failed_at = Some(Instant::now());
        if self.succeeded_at.is_none_or(|at| at <= started) {
            self.hung_at = self.failed_at;
        }
    }

    pub(super) fn is_failing(&self) -> bool {
        self.failed_at.is_some_and(|at| at.elapsed() < FAILING_FOR)
    }

    pub(super) fn hangs(&self) -> bool {
        self.hung_at.is_some_and(|at| at.elapsed() < HANGING_FOR)
    }
}
