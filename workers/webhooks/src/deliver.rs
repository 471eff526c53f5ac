//! Sends the events of one claim, in order, and stops at the first failure.

use std::time::Duration;

use hansard_domain::HookUrl;
use hansard_domain::hook::FailureCode;
use hansard_proto::cluster::v1::{HookClaim, HookDelivery};
use hansard_proto::v1::{Event, HookKind};
use hansard_runtime::{Drain, Moment};

use crate::Seams;
use crate::config::WebhooksConfig;
use crate::counters::Counters;
use crate::network::{Destination, Post, Reply};
use crate::payload::{Payload, Request};
use crate::responses::response_url;
use crate::slack_app::{Names, SlackApp, is_unhandled};

/// How long a receiver has for one request, including the connection.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The end of a lease that is left unused, to allow for differences between clocks.
const LEASE_MARGIN: Duration = Duration::from_secs(5);
/// The time that a lease must have left after a request, for posting the answer.
const MIN_ANSWER_TIME: Duration = Duration::from_secs(2);
/// How long after a claim its next event may still be sent. The rest needs a new claim, which checks access again.
const MAX_CLAIM_AGE: Duration = Duration::from_secs(5);

/// The delay after a first failure. It doubles with each further failure.
const FIRST_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(hansard_domain::limits::MAX_HOOK_BACKOFF_S.unsigned_abs());
/// Slash commands are retried more often, because a user is waiting.
const MAX_COMMAND_BACKOFF: Duration = Duration::from_secs(30);

pub(crate) struct Sender {
    pub(crate) config: WebhooksConfig,
    pub(crate) seams: Seams,
    pub(crate) counters: Counters,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) code: FailureCode,
    /// The status of the receiver's response, or 0.
    pub(crate) status: u16,
    pub(crate) retry_after: Duration,
}

impl From<FailureCode> for Failure {
    fn from(code: FailureCode) -> Self {
        Self { code, status: 0, retry_after: Duration::ZERO }
    }
}

/// The result of a claim. It is incomplete without a failure if the time ran out, or the worker is stopping.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Outcome {
    pub(crate) delivered_seq: u64,
    pub(crate) failure: Option<Failure>,
}

impl Sender {
    /// `claimed` is the time just before the claim was requested. Only a Slack app needs `names`.
    pub(crate) async fn deliver(
        &self,
        hook: &str,
        claim: &HookClaim,
        names: &Names,
        claimed: Moment,
        drain: &Drain,
    ) -> Outcome {
        let app = SlackApp::of(hook, claim);
        for (index, delivery) in claim.deliveries.iter().enumerate() {
            let Some(event) = &delivery.event else { continue };
            let delivered_seq = event.seq.saturating_sub(1);
            let is_stale = index > 0 && claimed.elapsed(&*self.seams.clock) > MAX_CLAIM_AGE;
            if drain.started() || is_stale || self.lease_left(claim, claimed) < REQUEST_TIMEOUT + MIN_ANSWER_TIME {
                return Outcome { delivered_seq, failure: None };
            }
            let failures = if index == 0 { claim.failures } else { 0 };
            let result = match &app {
                Some(app) => self.deliver_to_app(claim, app.requests(event, names), failures).await,
                None => self.deliver_event(hook, claim, claimed, delivery, event).await,
            };
            if let Err(failure) = result {
                self.counters.count_failure(failure.code);
                let retry_after = self.backoff(claim, failures, failure.retry_after);
                let (room, seq, cause, status) = (&event.room, event.seq, failure.code, failure.status);
                tracing::warn!(hook, room, seq, ?cause, status, "webhook delivery failed");
                return Outcome { delivered_seq, failure: Some(Failure { retry_after, ..failure }) };
            }
            self.counters.delivered.inc();
        }
        Outcome { delivered_seq: claim.through_seq, failure: None }
    }

    fn lease_left(&self, claim: &HookClaim, claimed: Moment) -> Duration {
        Duration::from_millis(claim.lease_ms.into()).saturating_sub(LEASE_MARGIN + claimed.elapsed(&*self.seams.clock))
    }

    async fn deliver_event(
        &self,
        hook: &str,
        claim: &HookClaim,
        claimed: Moment,
        delivery: &HookDelivery,
        event: &Event,
    ) -> Result<(), Failure> {
        let response_url = response_url(&self.config.public_url, &delivery.response_token);
        let payload = Payload { hook, claim, event, sender_name: &delivery.sender_name, response_url: &response_url };
        let reply = self.seams.http.post(self.post(claim, payload.request(), REQUEST_TIMEOUT)?).await?;
        check_status(&reply)?;
        let time_left = self.lease_left(claim, claimed);
        Ok(self.forward_answer(hook, claim.kind(), delivery, reply.body, time_left).await?)
    }

    /// Sends the requests for one event, which share its time. As in Slack, a response's body is not an answer.
    async fn deliver_to_app(
        &self,
        claim: &HookClaim,
        requests: Vec<(String, String)>,
        retries: u32,
    ) -> Result<(), Failure> {
        let timeout = REQUEST_TIMEOUT / u32::try_from(requests.len().max(1)).unwrap_or(u32::MAX);
        for request in requests {
            let mut post = self.post(claim, Request::json(request), timeout)?;
            if retries > 0 {
                post.headers.push(("x-slack-retry-num", retries.to_string()));
                post.headers.push(("x-slack-retry-reason", "unknown_error".to_owned()));
            }
            let reply = self.seams.http.post(post).await?;
            if !is_unhandled(reply.status, reply.body.as_deref().unwrap_or_default()) {
                check_status(&reply)?;
            }
        }
        Ok(())
    }

    fn post(&self, claim: &HookClaim, request: Request, timeout: Duration) -> Result<Post, FailureCode> {
        // The URL is rebuilt from the parts that the policy check saw, so that no other parser can find another host.
        let url: HookUrl = claim.url.parse().map_err(|_| FailureCode::Connection)?;
        let scheme = if url.is_tls() { "https" } else { "http" };
        Ok(Post {
            destination: Destination::Receiver { networks: claim.networks.clone() },
            url: format!("{scheme}://{}{}", url.authority(), url.path_and_query()),
            headers: request.headers(&claim.signing_secret, self.seams.clock.now_us() / 1_000_000),
            body: request.body.into(),
            timeout,
        })
    }

    /// Returns the delay before the next attempt. The jitter spreads the retries of webhooks that failed together.
    fn backoff(&self, claim: &HookClaim, earlier_failures: u32, requested: Duration) -> Duration {
        let limit = if claim.kind() == HookKind::Command { MAX_COMMAND_BACKOFF } else { MAX_BACKOFF };
        let full = FIRST_BACKOFF.saturating_mul(2_u32.saturating_pow(earlier_failures)).min(limit);
        let jitter = Duration::from_millis(self.seams.entropy.below(full.as_secs() * 500));
        full.saturating_sub(jitter).max(requested).min(MAX_BACKOFF)
    }
}

fn check_status(reply: &Reply) -> Result<(), Failure> {
    let code = match reply.status {
        200..300 => return Ok(()),
        300..400 => FailureCode::Redirect,
        _ => FailureCode::HttpStatus,
    };
    Err(Failure { code, status: reply.status, retry_after: reply.retry_after.unwrap_or_default() })
}

#[cfg(test)]
mod tests;
