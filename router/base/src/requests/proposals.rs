//! Validates requests for changes in rooms, and turns them into proposals.

use bytes::Bytes;
use hansard_domain::limits::{MAX_MENTION_GROUPS, MAX_MENTIONS};
use hansard_domain::{Action, Content};
use hansard_proto::fields;
use hansard_proto::hot::SendFrame;
use hansard_proto::v1::Send;

use crate::refuse::Fault;
use crate::requests::proposal::Proposal;

/// Builds the proposal for a plain send frame; `None` if its text is invalid.
pub fn plain_send(send: &SendFrame<'_>) -> Option<Proposal> {
    let SendFrame { request, room, text } = *send;
    let content = Content::text_bytes(fields::text(text).ok()?);
    Some(Proposal { request, room, action: Action::SendMessage { room }, content })
}

/// Builds the proposal for a message, or for a reply in a thread.
pub fn send(send: &Send) -> Result<Proposal, Fault> {
    let (request, room) = (fields::request(&send.request_id)?, fields::room(&send.room)?);
    let content = message_content(&send.text, &send.mentions, send.mention_all, &send.mention_groups)?;
    let (automatic, confirmed) = (send.automatic.then(String::new), send.confirmed.then(String::new));
    let content = Content { automatic, confirmed, ..content }.encode();
    let action = match send.thread_seq {
        0 => Action::SendMessage { room },
        target => Action::Reply { room, target },
    };
    Ok(Proposal { request, room, action, content })
}

pub fn message_content(text: &str, people: &[String], all: bool, groups: &[String]) -> Result<Content, Fault> {
    Ok(Content {
        mentions: fields::ids("mentions", people, MAX_MENTIONS)?,
        groups: fields::ids("mention_groups", groups, MAX_MENTION_GROUPS)?,
        all: all.then(String::new),
        ..Content::text(fields::text(text)?)
    })
}

pub fn mark_read(request: &str, room: &str, seq: u64) -> Result<Proposal, Fault> {
    let (request, room) = (fields::request(request)?, fields::room(room)?);
    let seq = fields::seq("seq", seq)?;
    Ok(Proposal { request, room, action: Action::MarkRead { room, seq }, content: Bytes::new() })
}

/// Encodes content that consists only of a reason. An empty reason gives empty content.
pub fn reason_content(why: &str) -> Result<Bytes, Fault> {
    let reason = fields::stated_reason(why)?;
    let content = Content { reason: (!reason.is_empty()).then(|| reason.to_owned()), ..Content::default() };
    Ok(content.encode())
}
