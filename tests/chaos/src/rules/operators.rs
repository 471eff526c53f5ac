//! The two operators that a policy change requires: one proposes it, and the other approves it.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use hansard_client::{Client, ClientError, RequestId};
use hansard_tokens::Issuer;

use super::judge::{Change, NEVER};
use super::{Seen, word};
use crate::journal::RunClock;
use crate::load::connect;

/// How long a policy is active before the next one is proposed.
const HOLDS: Duration = Duration::from_secs(2);
/// The interval between checks of the stop flag, and between retries.
const GLANCE: Duration = Duration::from_millis(100);

pub(super) struct Operators {
    pub(super) issuer: Arc<Issuer>,
    /// The user ids of the writers.
    pub(super) writers: Vec<String>,
    pub(super) clock: RunClock,
    pub(super) seen: Arc<Seen>,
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
            self.seen.told().apart.push(other.clone());
            for _ in 0..HOLDS.as_millis() / GLANCE.as_millis() {
                if self.seen.is_enough() {
                    return Ok(());
                }
                tokio::time::sleep(GLANCE).await;
            }
            let book = &book(change, &self.writers, &other);
            let propose = |client: Client| async move { client.propose_policy(book).await };
            let act = author.insist(propose).await.context("proposing a policy")?;
            let (act, begun) = (&act.id, self.clock.now());
            self.seen.told().changes.push(Change { begun, acked: NEVER });
            let confirm = |client: Client| async move { client.confirm_act(act).await };
            second.insist(confirm).await.context("approving a policy")?;
            self.seen.told().changes[change].acked = self.clock.now();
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
    async fn insist<T, F>(&mut self, say: impl Fn(Client) -> F) -> Result<T, ClientError>
    where
        F: Future<Output = Result<T, ClientError>>,
    {
        let id = RequestId::fresh();
        loop {
            let said = match self.session().await {
                Ok(client) => say(client.with_request_id(id)).await,
                Err(error) => Err(error),
            };
            match said {
                Err(ClientError::Unknown { .. } | ClientError::Unreachable(_) | ClientError::Closed) => {
                    tokio::time::sleep(GLANCE).await;
                }
                other => return other,
            }
        }
    }
}

/// Returns the policy file for a change.
fn book(change: usize, writers: &[String], other: &str) -> String {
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
