//! Spools a post and its replies.

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::Reader;
use super::lines::username;
use super::records::PostRecord;
use crate::container::normalise;
use crate::error::Problem;
use crate::export::Catalogue;
use crate::limits::MAX_NAME_BYTES;
use crate::post::{Origin, Post, PostedFile, PostedPin, PostedReaction, time_us};
use crate::spool::Key;
use crate::{omission, text};

const MILLISECOND_US: i64 = 1_000;
/// The part of a rank that puts a reply after a first post of the same time.
const REPLY: u32 = 1 << 31;
/// The types of the posts that users and bots write.
const CONTENT: [&str; 4] = ["", "me", "slack_attachment", "message_attachment"];

/// Adds a thread to the conversation at `position`.
pub(super) fn add_thread(
    mut record: PostRecord,
    position: usize,
    reader: &mut Reader,
    catalogue: &mut Catalogue,
) -> Result<(), Problem> {
    let replies = record.replies.take();
    let mut add = |record: PostRecord, root: Option<Key>| {
        if record.replies.as_ref().is_some_and(|replies| !replies.is_empty()) {
            return Err(Problem::record("a reply must not have `replies`"));
        }
        let Some(post) = post(record, root, catalogue)? else { return Ok(None) };
        // The author orders the posts of one millisecond, so that the order of the lines rarely matters.
        let hash = Sha256::digest(&post.author);
        let rank = u32::from_be_bytes([0, hash[0], hash[1], hash[2]]) | if root.is_some() { REPLY } else { 0 };
        // The clocks of a cluster's servers differ, so a reply can be older than its thread.
        let key = reader.spool.push(&post, post.time_us.max(root.map_or(0, |root| root.time_us)), rank)?;
        reader.posts[position].push(key);
        Ok(Some(key))
    };
    let root = add(record, None)?;
    replies.into_iter().flatten().try_for_each(|reply| add(reply, root).map(drop))
}

/// Returns a post, unless it is left out.
fn post(record: PostRecord, root: Option<Key>, catalogue: &mut Catalogue) -> Result<Option<Post>, Problem> {
    let Catalogue { users, omitted, .. } = catalogue;
    let kind = record.kind.unwrap_or_default();
    if record.delete_at.is_some_and(|time| time > 0) {
        omitted.record(omission::DELETED_MESSAGES, 1, None);
        return Ok(None);
    }
    let is_call = kind.starts_with("custom_calls");
    if is_call || kind.starts_with("system_") {
        omitted.record(if is_call { omission::CALLS } else { omission::SYSTEM_MESSAGES }, 1, Some(&kind));
        return Ok(None);
    }
    if !CONTENT.contains(&kind.as_str()) {
        omitted.record(omission::UNKNOWN_FORMATTING, 1, Some(&kind));
    }
    let time = |milliseconds: Option<i64>| time_us(milliseconds?, MILLISECOND_US);
    let created_us = time(record.create_at)
        .ok_or_else(|| Problem::record("`create_at` must be a time between 1970 and 2100, in milliseconds"))?;
    let author = username(record.user, "user")?;
    users.refer(&author, None)?;
    omitted.record(omission::SAVED_MESSAGES, record.flagged_by.map_or(0, |users| users.len() as u64), None);
    let mut reactions = Vec::new();
    for reaction in record.reactions.into_iter().flatten() {
        let Some(user) = reaction.user.filter(|user| !user.is_empty()) else {
            omitted.record(omission::UNNAMED_REACTIONS, 1, None);
            continue;
        };
        let user = username(Some(user), "reactions.user")?;
        users.refer(&user, None)?;
        let short_code = reaction.emoji_name.unwrap_or_default();
        reactions.push(PostedReaction { user, short_code, time_us: time(reaction.create_at) });
    }
    let mut files = Vec::new();
    for attachment in record.attachments.into_iter().flatten() {
        let path = normalise(&attachment.path.unwrap_or_default())?;
        let name = (!path.is_empty()).then(|| text::file_name(&path));
        files.push(PostedFile { name, origin: Origin::Mattermost(path) });
    }
    let props = record.props.unwrap_or_default();
    let mut attachments = match props.attachments {
        Some(Value::Array(attachments)) => attachments,
        other => other.into_iter().collect(),
    };
    // The card is Markdown that Mattermost shows in a side panel.
    attachments.extend(props.card.map(|card| json!({ "text": card })));
    Ok(Some(Post {
        author,
        text: record.message.unwrap_or_default(),
        time_us: created_us,
        edited_us: time(record.edit_at),
        root,
        pin: (record.is_pinned == Some(true)).then(PostedPin::default),
        sender: text::first_line([props.override_username.as_ref().and_then(Value::as_str)], MAX_NAME_BYTES),
        attachments,
        files,
        reactions,
        ..Post::default()
    }))
}
