//! Blocks or undoes a user's messages: refusals by the spam throttle, and redactions.

use futures_util::{StreamExt, stream};
use hansard_domain::{Action, Content, Outcome, PersonId, Refusal, RoomId, RuleId};
use hansard_policy::check;

use crate::shard::error::ProposeError;
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;

const MAX_CONCURRENT_REDACTIONS: usize = 256;

impl ShardHandle {
    /// Refuses a command that the spam throttle blocks, unless it was already committed. The refusal goes through the
    /// log, so that apply decides and remembers it. This is needed because an earlier attempt may still be in flight,
    /// and replicas do not keep the throttle's counts.
    pub async fn refuse_throttled(&self, request: ProposeRequest, refusal: Refusal) -> Result<Outcome, ProposeError> {
        let content = Content::decode(&request.content).unwrap_or_default();
        if check(self.level(), request.actor, &request.action, &content).is_err() {
            // The command is invalid anyway, so the normal path refuses it for that reason.
            return self.submit(request).await;
        }
        self.ready()?;
        let rule = if refusal == Refusal::SendingSlowed { RuleId::ThrottleLimits } else { RuleId::ThrottleBlocks };
        let item = Permitted::new(request, self.level(), rule.number());
        self.put(Permitted { policy_version: self.epoch().policy_version, ..item }).await
    }

    /// Redacts messages of a room for an operator, with one audit log entry each. Returns the seqs that were newly
    /// redacted.
    ///
    /// # Errors
    /// Fails if a proposal has no outcome. A retry redacts the remaining messages.
    pub async fn redact_sent(
        &self,
        operator: PersonId,
        room: RoomId,
        seqs: Vec<u64>,
        reason: &str,
    ) -> Result<Vec<u64>, ProposeError> {
        self.ready()?;
        let reason = Some(reason.to_owned()).filter(|reason| !reason.is_empty());
        let content = Content { reason, ..Content::default() }.encode();
        let redactions = seqs.into_iter().map(|target| {
            let (action, content) = (Action::RedactMessage { room, target }, content.clone());
            let request =
                ProposeRequest { actor: operator, operator: true, request: self.random_id(), action, content };
            let rule = RuleId::OperatorsRedact.number();
            let item = Permitted {
                policy_version: self.epoch().policy_version,
                ..Permitted::new(request, self.level(), rule)
            };
            async move { self.put_system(item).await.map(|outcome| (target, outcome)) }
        });
        let mut done = Vec::new();
        let mut redactions = stream::iter(redactions).buffered(MAX_CONCURRENT_REDACTIONS);
        while let Some(redacted) = redactions.next().await {
            let (target, outcome) = redacted?;
            done.extend(matches!(outcome, Outcome::Committed { .. }).then_some(target));
        }
        Ok(done)
    }
}
