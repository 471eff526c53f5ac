//! Turns a post into messages that fit Hansard's limits.

use std::collections::HashSet;
use std::ops::ControlFlow;

use hansard_slack::Names;
use hansard_slack::history::{self, Converted, Markup, Note, Parts};
use sha2::{Digest, Sha256};

use crate::error::Error;
use crate::files::Files;
use crate::limits::{MAX_CONVERTED_BYTES, MAX_FILES, MAX_REACTION_BYTES, MAX_REACTION_KINDS};
use crate::model::{File, ItemId, Message, Omitted, Pin, Reaction, Source};
use crate::omission;
use crate::post::{Origin, Post, PostedFile};
use crate::text;

/// Identifies a post in its conversation. Changing how ids derive from it would import every message again.
#[derive(Clone, Copy)]
pub(crate) struct PostId {
    pub(crate) time_us: i64,
    /// The number of earlier posts with the same time.
    pub(crate) ordinal: u32,
}

#[derive(Clone, Copy)]
enum ItemKind {
    Message = 0,
    Reaction = 1,
    Pin = 2,
}

pub(crate) struct Composer<'a> {
    pub(crate) source: Source,
    pub(crate) files: &'a Files,
    pub(crate) omitted: &'a mut Omitted,
    pub(crate) each: &'a mut dyn FnMut(Message) -> ControlFlow<()>,
}

impl Composer<'_> {
    /// Passes the messages for a post to the caller.
    pub(crate) fn emit(
        &mut self,
        post: &Post,
        id: PostId,
        root: Option<PostId>,
        names: &dyn Names,
    ) -> Result<ControlFlow<()>, Error> {
        let (files, notes) = self.resolve_files(&post.files)?;
        let text = self.text(post, &notes, names);
        if text.is_empty() && files.is_empty() {
            self.omitted.record(omission::EMPTY_MESSAGES, 1, None);
            return Ok(ControlFlow::Continue(()));
        }
        let first = self.item_id(id, ItemKind::Message, 0);
        let thread = root.map(|root| self.item_id(root, ItemKind::Message, 0));
        let texts = text::split(text, files.len().div_ceil(MAX_FILES));
        let mut files = files.into_iter();
        for (part, text) in (0..).zip(texts) {
            let is_first = part == 0;
            let message = Message {
                id: self.item_id(id, ItemKind::Message, part),
                source_id: self.source_id(id, part),
                author: post.author.clone(),
                time_us: post.time_us,
                edited_us: post.edited_us.map(|edited_us| edited_us.max(post.time_us)),
                thread: if is_first { thread } else { thread.or(Some(first)) },
                also_in_room: is_first && thread.is_some() && post.also_in_room,
                text,
                files: files.by_ref().take(MAX_FILES).collect(),
                reactions: if is_first { self.reactions(post, id) } else { Vec::new() },
                pin: post.pin.as_ref().filter(|_| is_first).map(|pin| Pin {
                    id: self.item_id(id, ItemKind::Pin, 0),
                    user: pin.user.clone(),
                    time_us: pin.time_us.map(|time_us| time_us.max(post.time_us)),
                }),
            };
            if (self.each)(message).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    fn text(&mut self, post: &Post, notes: &[Note], names: &dyn Names) -> String {
        let parts = Parts {
            markup: if self.source == Source::Slack { Markup::Mrkdwn } else { Markup::Markdown },
            text: &post.text,
            blocks: &post.blocks,
            attachments: &post.attachments,
            sender: post.sender.as_deref(),
            notes,
        };
        let Converted { text, truncated, unknown_type } = history::convert(&parts, names, MAX_CONVERTED_BYTES);
        self.omitted.record(omission::TRUNCATED_TEXTS, truncated.into(), None);
        self.omitted.record(omission::UNKNOWN_FORMATTING, unknown_type.is_some().into(), unknown_type.as_deref());
        // This follows the conversion, which can join the parts of a token.
        text::without_tokens(&text).trim_end().to_owned()
    }

    /// Returns the files that are available, and a note for each of the others.
    fn resolve_files(&mut self, posted: &[PostedFile]) -> Result<(Vec<File>, Vec<Note>), Error> {
        let (mut files, mut notes) = (Vec::new(), Vec::new());
        for PostedFile { name, origin } in posted {
            let name = name.as_deref();
            if let Some(file) = self.files.find(name.unwrap_or("file"), origin)? {
                files.push(file);
                continue;
            }
            let reason = match origin {
                Origin::Deleted => omission::DELETED_FILES,
                Origin::External(_) => omission::EXTERNAL_FILES,
                Origin::Slack { url: None, .. } => omission::UNAVAILABLE_FILES,
                Origin::Slack { .. } | Origin::Mattermost(_) => omission::MISSING_FILES,
            };
            self.omitted.record(reason, 1, name);
            notes.extend(match (origin, name) {
                (Origin::Deleted, _) => None,
                (Origin::External(url), _) => {
                    Some(Note { text: name.unwrap_or(url).to_owned(), url: Some(url.clone()) })
                }
                (_, Some(name)) => Some(Note { text: format!("File not imported: {name}"), url: None }),
                (_, None) => Some(Note { text: "File not imported".to_owned(), url: None }),
            });
        }
        Ok((files, notes))
    }

    fn reactions(&mut self, post: &Post, id: PostId) -> Vec<Reaction> {
        let (mut reactions, mut kinds, mut ids) = (Vec::new(), Vec::new(), HashSet::new());
        for reaction in &post.reactions {
            let Some(emoji) = emoji(&reaction.short_code) else {
                self.omitted.record(omission::UNNAMED_REACTIONS, 1, None);
                continue;
            };
            if !kinds.contains(&emoji) {
                if kinds.len() == MAX_REACTION_KINDS {
                    self.omitted.record(omission::EXCESS_REACTIONS, 1, None);
                    continue;
                }
                kinds.push(emoji.clone());
            }
            let mut item = self.item_id(id, ItemKind::Reaction, 0);
            let hash = Sha256::new().chain_update(item).chain_update(&reaction.user).chain_update([0]);
            item[9..].copy_from_slice(&hash.chain_update(&emoji).finalize()[..7]);
            if ids.insert(item) {
                let time_us = reaction.time_us.unwrap_or(0).max(post.time_us);
                reactions.push(Reaction { id: item, user: reaction.user.clone(), emoji, time_us });
            }
        }
        reactions
    }

    /// Returns 8 bytes of time, 1 of source and kind, 4 of ordinal and 3 of part. The source is included because two
    /// users have one direct message room for all sources.
    fn item_id(&self, id: PostId, kind: ItemKind, part: u32) -> ItemId {
        let source: u128 = if self.source == Source::Slack { 0x10 } else { 0x20 };
        let time = u128::from(id.time_us.unsigned_abs());
        (time << 64 | (source | kind as u128) << 56 | u128::from(id.ordinal) << 24 | u128::from(part)).to_be_bytes()
    }

    fn source_id(&self, PostId { time_us, ordinal }: PostId, part: u32) -> String {
        let id = match self.source {
            Source::Slack => format!("{}.{:06}", time_us / 1_000_000, time_us % 1_000_000),
            Source::Mattermost if ordinal == 0 => (time_us / 1_000).to_string(),
            Source::Mattermost => format!("{}-{}", time_us / 1_000, ordinal + 1),
        };
        if part == 0 { id } else { format!("{id}#{}", part + 1) }
    }
}

/// Returns the emoji for a short code, or `:name:` for a custom one.
fn emoji(short_code: &str) -> Option<String> {
    if let Some(emoji) = history::emoji(short_code).filter(|emoji| emoji.len() <= MAX_REACTION_BYTES) {
        return Some(emoji.into_owned());
    }
    let name = short_code.trim_start_matches(':').split(':').next();
    text::first_line([name], MAX_REACTION_BYTES - 2).map(|name| format!(":{name}:"))
}
