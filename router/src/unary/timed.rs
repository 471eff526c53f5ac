//! Scheduled messages, and read confirmations with a deadline.

use bytes::Bytes;
use hansard_domain::limits::MAX_DAYS_AHEAD;
use hansard_domain::{Action, Content, TokenHash};
use hansard_proto::{audit_fields, fields, v1};
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field};
use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::requests::proposals;

use super::Cx;
use super::changes::change;

pub(super) async fn schedule(
    cx: &Cx<'_>,
    req: v1::ScheduleMessageRequest,
) -> Result<v1::ScheduleMessageResponse, Fault> {
    let content = proposals::message_content(&req.text, &req.mentions, req.mention_all, &req.mention_groups)?;
    let due = Some(due(cx, "send_at", audit_fields::time_us("send_at", req.send_at)?)?);
    let content = Content { confirmed: req.confirmed.then(String::new), due, ..content }.encode();
    let action = |room| Action::Schedule { room, target: req.thread_seq };
    let proposal = change(&req.request_id, &req.room, action, content)?;
    if let Some(token) = cx.who.token_id.as_deref().map(TokenHash::of) {
        let action = Action::ScheduleWithToken { room: proposal.room, target: req.thread_seq, token };
        let with_token = Proposal { action, content: proposal.content.clone(), ..proposal };
        match commit(cx, with_token, v1::OwnState::Scheduled).await {
            // A node of an earlier release cannot decode this action.
            Err(fault) if fault.has_reason(reason::INVALID_ARGUMENT) => {}
            result => return Ok(v1::ScheduleMessageResponse { commit: result? }),
        }
    }
    Ok(v1::ScheduleMessageResponse { commit: commit(cx, proposal, v1::OwnState::Scheduled).await? })
}

pub(super) async fn cancel(cx: &Cx<'_>, req: v1::CancelScheduledRequest) -> Result<v1::CancelScheduledResponse, Fault> {
    let seq = fields::seq("seq", req.seq)?;
    let proposal = change(&req.request_id, &req.room, |room| Action::CancelScheduled { room, seq }, Bytes::new())?;
    Ok(v1::CancelScheduledResponse { commit: commit(cx, proposal, v1::OwnState::Scheduled).await? })
}

pub(super) async fn request_acknowledgement(
    cx: &Cx<'_>,
    req: v1::AskAcknowledgementRequest,
) -> Result<v1::AskAcknowledgementResponse, Fault> {
    let target = fields::seq("seq", req.seq)?;
    let due = Some(due(cx, "due", audit_fields::time_us("due", req.due)?)?);
    let content = Content { due, ..Content::default() }.encode();
    let proposal = change(&req.request_id, &req.room, |room| Action::AskAcknowledgement { room, target }, content)?;
    Ok(v1::AskAcknowledgementResponse { commit: cx.commit(proposal).await? })
}

pub(super) async fn acknowledge(cx: &Cx<'_>, req: v1::AcknowledgeRequest) -> Result<v1::AcknowledgeResponse, Fault> {
    let target = fields::seq("seq", req.seq)?;
    let proposal = change(&req.request_id, &req.room, |room| Action::Acknowledge { room, target }, Bytes::new())?;
    // Confirming removes any reminder for this message from the user's saved messages.
    Ok(v1::AcknowledgeResponse { commit: commit(cx, proposal, v1::OwnState::Saved).await? })
}

pub(super) async fn remind(
    cx: &Cx<'_>,
    req: v1::RemindUnacknowledgedRequest,
) -> Result<v1::RemindUnacknowledgedResponse, Fault> {
    let target = fields::seq("seq", req.seq)?;
    cx.commit(change(&req.request_id, &req.room, |room| Action::RemindNow { room, target }, Bytes::new())?).await?;
    Ok(v1::RemindUnacknowledgedResponse {})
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
    if (1..=cx.edge.clock.now_us() + MAX_DAYS_AHEAD * 86_400 * 1_000_000).contains(&due_us) {
        return Ok(due_us.to_string());
    }
    Err(field(
        reason::INVALID_ARGUMENT,
        name,
        format!("`{name}` must be a time at most {MAX_DAYS_AHEAD} days in the future"),
    ))
}
