//! Records the history of a user with concurrent sends.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Result;
use hansard_checker::Writer;
use hansard_checker::format::Client as Line;
use hansard_client::{Client, ClientError, RequestId};
use tokio::time::Instant;

use crate::journal::RunClock;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// Committed with this seq.
    Acked(u64),
    /// Definitely not committed. Holds the error reason.
    Refused(String),
    Unknown,
}

impl From<Result<u64, ClientError>> for Outcome {
    fn from(result: Result<u64, ClientError>) -> Self {
        match result {
            Ok(seq) => Self::Acked(seq),
            Err(ClientError::Refused(detail)) => Self::Refused(detail.reason),
            Err(_) => Self::Unknown,
        }
    }
}

/// Writes each send and its outcome to a history.
#[derive(Debug)]
pub(crate) struct Recorder {
    history: Mutex<Writer>,
    clock: RunClock,
}

impl Recorder {
    pub(crate) fn new(history: Writer, clock: RunClock) -> Self {
        Self { history: Mutex::new(history), clock }
    }

    fn history(&self) -> MutexGuard<'_, Writer> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the current time on the clock of the histories.
    pub(crate) fn now(&self) -> u64 {
        self.clock.now()
    }

    /// Sends and records a message, retrying until `timeout`.
    pub(crate) async fn send(&self, client: &Client, room: &str, text: &str, timeout: Duration) -> Result<Outcome> {
        let until = Instant::now() + timeout;
        let send = |id| async move { client.send_with(room, text, id, until).await.map(|sent| sent.seq).into() };
        self.record(room, text, send).await
    }

    /// Calls `send` with a new request id, and records the attempt and its outcome.
    pub(crate) async fn record<F>(&self, room: &str, text: &str, send: impl FnOnce(RequestId) -> F) -> Result<Outcome>
    where
        F: Future<Output = Outcome>,
    {
        let id = RequestId::fresh();
        let op = &*id.to_string();
        self.history().line(&Line::Invoke { op, room, text: text.into(), at: self.now() })?;
        let outcome = send(id).await;
        self.history().line(&match &outcome {
            Outcome::Acked(seq) => Line::Ack { op, seq: *seq, at: self.now() },
            Outcome::Refused(why) => Line::Refused { op, why },
            Outcome::Unknown => Line::Unknown { op },
        })?;
        Ok(outcome)
    }

    pub(crate) fn finish(self) -> Result<()> {
        self.history.into_inner().unwrap_or_else(PoisonError::into_inner).finish()
    }
}
