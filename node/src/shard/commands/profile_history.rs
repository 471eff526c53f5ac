//! Writes profile histories (ADR 39).

use hansard_domain::level::GOVERNED_CONTENT;
use hansard_domain::{Action, Content, Outcome, PersonId, Refusal, RequestId, RoomId, RuleId, read};

use crate::shard::error::{ProposeError, unreadable};
use crate::shard::handle::ShardHandle;
use crate::shard::propose::batch::Permitted;
use crate::shard::request::ProposeRequest;

/// The name of every profile history. It is stored in the audit log.
const NAME: &str = "Profile history";

impl ShardHandle {
    /// Adds a message to a user's profile history, unless a content rule stops the text `screened`.
    pub(crate) async fn log_profile(
        &self,
        actor: PersonId,
        request: RequestId,
        content: &Content,
        screened: &str,
    ) -> Result<Outcome, ProposeError> {
        self.ready()?;
        self.guard.admits()?;
        let (room, epoch, level) = (RoomId::of_profile(actor), self.epoch(), self.level());
        if level < GOVERNED_CONTENT {
            return Err(ProposeError::Unknown { reason: "this node has not applied the new feature level yet" });
        }
        let command = |request, action, content: &Content| {
            let request = ProposeRequest { actor, operator: false, request, action, content: content.encode() };
            Permitted {
                policy_version: epoch.policy_version,
                ..Permitted::new(request, level, RuleId::PeopleKeepAccounts.number())
            }
        };
        if read::room_state(&self.rows(), room).map_err(unreadable)?.is_none() {
            let name = Content { name: Some(NAME.to_owned()), ..Content::default() };
            if let refused @ Outcome::Refused(_) =
                self.put(command(self.random_id(), Action::OpenProfile { room }, &name)).await?
            {
                return Ok(refused);
            }
        }
        let mut item = command(request, Action::LogProfile { room }, content);
        if content.automatic.is_none()
            && let Some(note) =
                self.screen(epoch, &self.rows(), &mut item, &Content::text(screened)).map_err(unreadable)?
        {
            return self.refuse_with_note(item, note).await;
        }
        let outcome = self.put(item).await?;
        // If the original message was erased, there is no way to verify that this retry has the same content.
        if let Outcome::Committed { seq, repeated: true, .. } = outcome
            && read::retention::contents(&self.rows(), room, &[seq]).map_err(unreadable)?.is_empty()
        {
            return Ok(Outcome::Refused(Refusal::RequestReused));
        }
        Ok(outcome)
    }
}
