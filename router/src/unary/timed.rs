//! Scheduled messages, and read confirmations with a deadline.

use bytes::Bytes;
use hansard_domain::limits::MAX_DAYS_AHEAD;
use hansard_domain::{Action, Content, TokenHash};
use hansard_proto::{audit_fields, fields, v1};
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, invalid_argument};
use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::requests::proposals;

use super::changes::change;
use super::{Cx, Serve};
use crate::files;

impl Serve for v1::ScheduleMessageRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let text = files::text_or_placeholder(&self.text, &self.files);
        let content = proposals::message_content(text, &self.mentions, self.mention_all, &self.mention_groups)?;
        let due = Some(due(cx, "send_at", audit_fields::time_us("send_at", self.send_at)?)?);
        let also_in_room = (self.also_in_room && self.thread_seq > 0).then(String::new);
        let content = Content { confirmed: self.confirmed.then(String::new), due, also_in_room, ..content }.encode();
        let action = |room| Action::Schedule { room, target: self.thread_seq };
        let proposal = change(&self.request_id, &self.room, action, content)?;
        let token = cx.who.token_id.as_deref().map(TokenHash::of);
        if !self.files.is_empty() || self.files_from_seq > 0 {
            let (room, request) = (proposal.room, proposal.request);
            let action =
                Action::ScheduleWithFiles { room, target: self.thread_seq, source: self.files_from_seq, token };
            let proposal = Proposal { action, ..proposal };
            let proposal = files::attach(cx.edge, cx.who, proposal, !self.text.is_empty(), &self.files).await?;
            let result = commit(cx, proposal, v1::OwnState::Scheduled).await;
            if let Err(fault) = &result {
                files::release_if_refused(cx.edge, fault, room, request, &self.files).await;
            }
            return Ok(v1::ScheduleMessageResponse { commit: result? });
        }
        if let Some(token) = token {
            let action = Action::ScheduleWithToken { room: proposal.room, target: self.thread_seq, token };
            let with_token = Proposal { action, content: proposal.content.clone(), ..proposal };
            match commit(cx, with_token, v1::OwnState::Scheduled).await {
                // A node of an earlier release cannot decode this action.
                Err(fault) if fault.has_reason(reason::INVALID_ARGUMENT) => {}
                result => return Ok(v1::ScheduleMessageResponse { commit: result? }),
            }
        }
        Ok(v1::ScheduleMessageResponse { commit: commit(cx, proposal, v1::OwnState::Scheduled).await? })
    }
}

impl Serve for v1::CancelScheduledRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let seq = fields::seq("seq", self.seq)?;
        let proposal =
            change(&self.request_id, &self.room, |room| Action::CancelScheduled { room, seq }, Bytes::new())?;
        Ok(v1::CancelScheduledResponse { commit: commit(cx, proposal, v1::OwnState::Scheduled).await? })
    }
}

impl Serve for v1::AskAcknowledgementRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("seq", self.seq)?;
        let due = Some(due(cx, "due", audit_fields::time_us("due", self.due)?)?);
        let content = Content { due, ..Content::default() }.encode();
        let proposal =
            change(&self.request_id, &self.room, |room| Action::AskAcknowledgement { room, target }, content)?;
        Ok(v1::AskAcknowledgementResponse { commit: cx.commit(proposal).await? })
    }
}

impl Serve for v1::AcknowledgeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("seq", self.seq)?;
        let proposal = change(&self.request_id, &self.room, |room| Action::Acknowledge { room, target }, Bytes::new())?;
        // Confirming removes any reminder for this message from the user's saved messages.
        Ok(v1::AcknowledgeResponse { commit: commit(cx, proposal, v1::OwnState::Saved).await? })
    }
}

impl Serve for v1::RemindUnacknowledgedRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let target = fields::seq("seq", self.seq)?;
        cx.commit(change(&self.request_id, &self.room, |room| Action::RemindNow { room, target }, Bytes::new())?)
            .await?;
        Ok(v1::RemindUnacknowledgedResponse { provisional: cx.is_provisional() })
    }
}

/// Commits a proposal that also changes the caller's own state, and notifies their other devices.
async fn commit(cx: &Cx<'_>, proposal: Proposal, state: v1::OwnState) -> Result<Option<v1::Commit>, Fault> {
    let room = proposal.room;
    let commit = cx.commit(proposal).await?;
    cx.notify_changed(state, Some(room));
    Ok(commit)
}

/// Validates a due time and formats it for the entry's content. A past time is accepted, since otherwise a late retry
/// of a committed request could be refused.
fn due(cx: &Cx<'_>, name: &str, due_us: i64) -> Result<String, Fault> {
    if (1..=cx.edge.clock().now_us() + MAX_DAYS_AHEAD * 86_400 * 1_000_000).contains(&due_us) {
        return Ok(due_us.to_string());
    }
    Err(invalid_argument(name, format!("`{name}` must be a time at most {MAX_DAYS_AHEAD} days in the future")))
}
