//! Commands that need no permit: workers' cursors and claims, and the changes to `meta` that an isolated office defers
//! (see [`hansard_domain::meta::deferred`]).

use hansard_domain::read::saved::Reminder;
use hansard_domain::{Action, Content, Outcome, PersonId, RequestId, RuleId};

use crate::shard::error::ProposeError;
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;

impl ShardHandle {
    /// Proposes an entry about a deferred change to `meta`. It needs no permit from this shard: a deferred command was
    /// authorised by the rules of `meta`, and the other entries are issued by the cluster itself.
    pub(crate) async fn record_for_meta(
        &self,
        actor: PersonId,
        request: RequestId,
        action: Action,
        content: &Content,
    ) -> Result<Outcome, ProposeError> {
        let request = ProposeRequest { actor, operator: false, request, action, content: content.encode() };
        self.put(Permitted::new(request, self.level(), RuleId::ClusterKeepsItself.number())).await
    }

    /// Moves or deletes a worker's cursor, and returns its new position.
    ///
    /// # Errors
    /// Fails if the proposal has no outcome. Retrying is safe.
    pub async fn move_cursor(
        &self,
        worker: PersonId,
        action: Action,
        content: bytes::Bytes,
    ) -> Result<u64, ProposeError> {
        self.ready()?;
        let request = ProposeRequest { actor: worker, operator: false, request: self.random_id(), action, content };
        // No permit is needed: the caller has checked the worker's certificate.
        let item = Permitted::new(request, self.level(), RuleId::WorkersMark.number());
        match self.put_system(item).await? {
            Outcome::Committed { seq, .. } => Ok(seq),
            Outcome::Refused(_) => Err(ProposeError::Unknown { reason: "the shard refused the cursor" }),
        }
    }

    /// Claims a reminder for the calling worker or, with `end`, ends a reminder that it holds. Returns false if another
    /// worker was first.
    pub(crate) async fn claim_reminder(&self, reminder: Reminder, end: bool) -> Result<bool, ProposeError> {
        let Reminder { person, room, seq, .. } = reminder;
        let claim = Action::ClaimReminder { room, person, seq, end };
        let outcome =
            self.put_system(self.system_command(claim, &Content::default(), RuleId::ClusterKeepsItself)).await?;
        Ok(matches!(outcome, Outcome::Committed { repeated: false, .. }))
    }
}
