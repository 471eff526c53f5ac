//! The two operators that a policy change requires: one proposes it, and the other approves it.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_client::{Client, ClientError, RequestId};
use hansard_tokens::Issuer;

use super::judge::{Change, NEVER};
use super::{Shared, word};
use crate::journal::RunClock;
use crate::load::connect;

/// How long a policy is active before the next one is proposed.
const POLICY_LIFETIME: Duration = Duration::from_secs(2);
/// The interval between checks of the stop flag, and between retries.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

pub(super) struct Operators {
    pub(super) issuer: Arc<Issuer>,
    /// The user ids of the writers.
    pub(super) writers: Vec<String>,
    pub(super) clock: RunClock,
    pub(super) seen: Arc<Shared>,
}

impl Operators {
    /// Changes the policy until asked to stop.
    pub(super) async fn run(self) -> Result<()> {
        let mut author = Person::new(self.issuer.token("author", &["operator"])?);
        let mut second = Person::new(self.issuer.token("second", &["operator"])?);
        for change in 0.. {
            // Each change uses a new user, who was never behind a barrier before.
            let token = self.issuer.token(&format!("other{change}"), &[])?;
            let other = Person::new(token).session().await?.person();
            self.seen.observations().separated.push(other.clone());
            for _ in 0..POLICY_LIFETIME.as_millis() / POLL_INTERVAL.as_millis() {
                if self.seen.is_stopping() {
                    return Ok(());
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            let policy = &policy(change, &self.writers, &other);
            let propose = |client: Client| async move { client.propose_policy(policy).await };
            let approval = author.call_with_retry(propose).await.context("proposing a policy")?;
            let (approval, begun) = (&approval.id, self.clock.now());
            self.seen.observations().changes.push(Change { begun, acked: NEVER });
            let confirm = |client: Client| async move { client.confirm_act(approval).await };
            second.call_with_retry(confirm).await.context("approving a policy")?;
            self.seen.observations().changes[change].acked = self.clock.now();
        }
        Ok(())
    }
}

/// A user whose session reconnects when it is lost.
struct Person {
    token: String,
    client: Option<Client>,
    tried: usize,
}

impl Person {
    fn new(token: String) -> Self {
        Self { token, client: None, tried: 0 }
    }

    async fn session(&mut self) -> Result<&Client, ClientError> {
        if self.client.as_ref().is_none_or(|client| client.ended().is_some()) {
            self.tried += 1;
            self.client = Some(connect(&self.token, self.tried).await?);
        }
        Ok(self.client.as_ref().expect("it was just made"))
    }

    /// Retries a call with the same request id until its outcome is known. It has no timeout, since
    /// [`Rules::finish`](super::Rules::finish) has one.
    async fn call_with_retry<T, F>(&mut self, call: impl Fn(Client) -> F) -> Result<T, ClientError>
    where
        F: Future<Output = Result<T, ClientError>>,
    {
        let id = RequestId::fresh();
        loop {
            let result = match self.session().await {
                Ok(client) => call(client.with_request_id(id)).await,
                Err(error) => Err(error),
            };
            match result {
                Err(ClientError::Unknown { .. } | ClientError::Unreachable(_) | ClientError::Closed) => {
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
                other => return other,
            }
        }
    }
}

/// Returns the policy file for a change.
fn policy(change: usize, writers: &[String], other: &str) -> String {
    format!(
        r#"[segments.writers]
people = {writers:?}

[segments.other]
people = [{other:?}]

[[wall]]
name = "Wall {change}"
between = ["writers"]
and = ["other"]

[[content]]
name = "Word {change}"
words = [{:?}]
answer = "refuse"
"#,
        word(change)
    )
}
