//! Reads the records of one conversation, and works out the last version of each message.
//!
//! A day's file need not be sorted, and an export that logs changes has them in the file of a later day. So all records
//! are spooled before the first message is returned.

use std::collections::HashMap;

use serde::Deserialize;
use serde_json::Value;

use super::records::{Edit, FileRecord, MessageRecord, time_us};
use super::{Channel, days};
use crate::container::Container;
use crate::error::{Error, Problem};
use crate::json::{self, Layout, Record};
use crate::limits::{MAX_ID_BYTES, MAX_NAME_BYTES, MAX_POSTS};
use crate::model::Omitted;
use crate::post::{Origin, Post, PostedFile, PostedReaction};
use crate::spool::{Key, Spool};
use crate::stated::FileKind;
use crate::unusable::Unusable;
use crate::users::Users;
use crate::{omission, text};

/// The ranks of the records about one message.
const DELETION: u32 = 0;
const MESSAGE: u32 = 1;
const CHANGE: u32 = 2;

/// The subtypes that users and bots write.
const CONTENT: [&str; 9] = [
    "",
    "bot_message",
    "file_comment",
    "file_mention",
    "file_share",
    "me_message",
    "reply_broadcast",
    "slackbot_response",
    "thread_broadcast",
];
const CALLS: [&str; 3] = ["huddle_thread", "sh_room_created", "sh_room_shared"];
/// The subtypes of notices, apart from those about a channel.
const NOTICES: [&str; 10] = [
    "app_conversation_join",
    "app_conversation_leave",
    "bot_add",
    "bot_disable",
    "bot_enable",
    "bot_remove",
    "joiner_notification",
    "message_replied",
    "pinned_item",
    "unpinned_item",
];
/// The subtypes of notices about a channel, after `channel_` or `group_`.
const CHANNEL_NOTICES: [&str; 11] = [
    "archive",
    "canvas_updated",
    "convert_to_private",
    "convert_to_public",
    "join",
    "leave",
    "name",
    "posting_permissions",
    "purpose",
    "topic",
    "unarchive",
];
/// The author of a message that names neither a user nor a bot.
const UNKNOWN_AUTHOR: &str = "unknown";

#[derive(Default)]
pub(super) struct Timeline {
    spool: Spool,
    keys: Vec<Key>,
    /// The names of the authors who are not listed, by id.
    pub(super) profiles: HashMap<String, String>,
}

impl Timeline {
    pub(super) fn load(
        container: &Container,
        channel: &Channel,
        bot_users: &HashMap<String, String>,
        users: &mut Users,
        omitted: &mut Omitted,
        unusable: &mut Unusable,
    ) -> Result<Self, Error> {
        let mut loader =
            Loader { timeline: Self::default(), channel, bot_users, users, omitted, media_types: HashMap::new() };
        for day in channel.directories.iter().flat_map(|directory| days(container, directory)) {
            json::split(container, day, Layout::Array, &mut |record| {
                loader.add(record).or_else(|problem| unusable.add(record, problem))
            })?;
        }
        loader.timeline.keys.sort_unstable();
        Ok(loader.timeline)
    }

    /// Returns the records of each message, oldest message first.
    pub(super) fn messages(&self) -> impl Iterator<Item = &[Key]> {
        self.keys.chunk_by(|one, other| one.time_us == other.time_us)
    }

    /// Returns the last version of a message, unless it was deleted.
    pub(super) fn latest(&self, records: &[Key], omitted: &mut Omitted) -> Result<Option<Post>, Problem> {
        let [first, rest @ ..] = records else { return Ok(None) };
        if first.rank == DELETION {
            omitted.record(omission::DELETED_MESSAGES, 1, None);
            return Ok(None);
        }
        let mut post = self.spool.get(first)?;
        for key in rest {
            let reason = if key.rank == MESSAGE { omission::DUPLICATE_MESSAGES } else { omission::EARLIER_VERSIONS };
            omitted.record(reason, 1, None);
            let other = self.spool.get(key)?;
            if other.edited_us <= post.edited_us {
                continue;
            }
            post = match key.rank {
                MESSAGE => other,
                // A logged change may have nothing but the new text.
                _ => Post {
                    text: other.text,
                    blocks: other.blocks,
                    attachments: if other.attachments.is_empty() { post.attachments } else { other.attachments },
                    edited_us: other.edited_us,
                    ..post
                },
            };
        }
        Ok(Some(post))
    }
}

struct Loader<'a> {
    timeline: Timeline,
    channel: &'a Channel,
    bot_users: &'a HashMap<String, String>,
    users: &'a mut Users,
    omitted: &'a mut Omitted,
    /// The media types of the current record's files, by id.
    media_types: HashMap<String, String>,
}

/// The types of a message's files. They are read separately, so that an odd one does not cost the message.
#[derive(Default, Deserialize)]
struct FileTypes {
    files: Option<Vec<Option<FileType>>>,
    file: Option<FileType>,
}

#[derive(Deserialize)]
struct FileType {
    id: Option<String>,
    mimetype: Option<String>,
}

impl Loader<'_> {
    fn add(&mut self, source: &Record<'_>) -> Result<(), Problem> {
        let mut record = MessageRecord::parse(source.source()?)?;
        let has_files = record.files.is_some() || record.file.is_some();
        let FileTypes { files, file } =
            if has_files { source.parse().unwrap_or_default() } else { FileTypes::default() };
        let types = files.into_iter().flatten().chain([file]).flatten();
        self.media_types = types.filter_map(|file| file.id.zip(file.mimetype)).collect();
        if let Some(kind) = record.kind.as_deref().filter(|kind| *kind != "message") {
            self.omitted.record(omission::UNKNOWN_RECORDS, 1, Some(kind));
            return Ok(());
        }
        match record.subtype.as_deref() {
            Some("tombstone") => self.delete(record.ts.as_deref()),
            Some("message_deleted") => {
                let before = earlier_version(&mut record);
                self.delete(record.deleted_ts.or(record.original_ts).or(before.ts).or(record.ts).as_deref())
            }
            Some("message_changed") => self.add_change(record),
            _ => self.add_version(record, MESSAGE),
        }
    }

    fn delete(&mut self, ts: Option<&str>) -> Result<(), Problem> {
        self.timeline.keys.push(Key::without_post(required_time(ts)?, DELETION));
        Problem::check_limit(self.timeline.keys.len(), MAX_POSTS, "messages")
    }

    /// Adds a logged change. The new version is either inside the record, or is the record itself.
    fn add_change(&mut self, mut record: MessageRecord) -> Result<(), Problem> {
        let before = earlier_version(&mut record);
        let changed_ts = record.ts.take();
        let original_ts = record.original_ts.take();
        let mut after = match record.message.take() {
            Some(message) => *message,
            None => MessageRecord { subtype: before.subtype, ..record },
        };
        after.ts = after.ts.or(original_ts).or(before.ts).or_else(|| changed_ts.clone());
        if after.subtype.as_deref() == Some("tombstone") {
            return self.delete(after.ts.as_deref());
        }
        // Slack also logs a change when it adds the preview of a link.
        if after.edited.is_none() && after.text != before.text {
            after.edited = Some(Edit { ts: changed_ts });
        }
        after.user = before.user.or(after.user);
        after.bot_id = before.bot_id.or(after.bot_id);
        after.thread_ts = before.thread_ts.or(after.thread_ts);
        after.files = after.files.or(before.files);
        after.reactions = after.reactions.or(before.reactions);
        self.add_version(after, CHANGE)
    }

    fn add_version(&mut self, mut record: MessageRecord, rank: u32) -> Result<(), Problem> {
        let subtype = record.subtype.take().unwrap_or_default();
        if !CONTENT.contains(&subtype.as_str()) {
            let about_channel = subtype.strip_prefix("channel_").or(subtype.strip_prefix("group_"));
            let is_call = CALLS.contains(&subtype.as_str());
            if is_call || NOTICES.contains(&subtype.as_str()) || CHANNEL_NOTICES.contains(&about_channel.unwrap_or(""))
            {
                self.omitted.record(
                    if is_call { omission::CALLS } else { omission::SYSTEM_MESSAGES },
                    1,
                    Some(&subtype),
                );
                return Ok(());
            }
            self.omitted.record(omission::UNKNOWN_FORMATTING, 1, Some(&subtype));
        }
        let post = self.post(record, &subtype)?;
        self.timeline.keys.push(self.timeline.spool.push(&post, post.time_us, rank)?);
        Ok(())
    }

    fn post(&mut self, mut record: MessageRecord, subtype: &str) -> Result<Post, Problem> {
        let own_us = required_time(record.ts.as_deref())?;
        if let Some(comment) = record.comment.take() {
            // The file was attached to an earlier message.
            (record.user, record.file) = (record.user.or(comment.user), None);
            record.text = record.text.or(comment.comment);
        }
        let (author, sender) = self.author(&mut record)?;
        let mut text = record.text.unwrap_or_default();
        if subtype == "me_message" && !text.trim().is_empty() && !text.contains(['_', '\n']) {
            text = format!("_{}_", text.trim());
        }
        let (previews, attachments): (Vec<Value>, _) = record.attachments.into_iter().flatten().partition(is_preview);
        self.omitted.record(omission::LINK_PREVIEWS, previews.len() as u64, None);
        let mut reactions = Vec::new();
        for reaction in record.reactions.into_iter().flatten() {
            let users = reaction.users.unwrap_or_default();
            let unnamed = reaction.count.unwrap_or(0).saturating_sub(users.len() as u64);
            self.omitted.record(omission::UNNAMED_REACTIONS, unnamed, None);
            let short_code = text::line(&reaction.name.unwrap_or_default(), MAX_ID_BYTES);
            for user in users {
                let user = text::id(Some(user), "reactions.users")?;
                self.users.refer(&user, None)?;
                reactions.push(PostedReaction { user, short_code: short_code.clone(), time_us: None });
            }
        }
        let files = record.files.unwrap_or_else(|| vec![record.file]).into_iter().flatten();
        let is_pinned = record.pinned_to.is_some_and(|channels| channels.contains(&self.channel.id));
        let pin = record.pinned_info.filter(|_| is_pinned).map(|pin| pin.resolve(self.users)).transpose()?;
        let root_us = record.thread_ts.as_deref().and_then(time_us).filter(|root_us| *root_us < own_us);
        Ok(Post {
            author,
            text,
            time_us: own_us,
            edited_us: record.edited.and_then(|edit| time_us(&edit.ts?)),
            root: root_us.map(|root_us| Key::without_post(root_us, MESSAGE)),
            also_in_room: matches!(subtype, "thread_broadcast" | "reply_broadcast"),
            pin: is_pinned.then(|| pin.unwrap_or_default()),
            sender,
            blocks: record.blocks,
            attachments,
            files: files.map(|file| posted_file(*file, &self.media_types)).collect::<Result<_, _>>()?,
            reactions,
        })
    }

    /// Returns the id of a message's author, and the name under which it was posted if that is not the author's.
    fn author(&mut self, record: &mut MessageRecord) -> Result<(String, Option<String>), Problem> {
        let username = text::first_line([record.username.as_deref()], MAX_NAME_BYTES);
        let user = record.user.take().filter(|id| !id.is_empty());
        let bot = record.bot_id.take().filter(|id| !id.is_empty());
        let is_bot = user.is_none() && (bot.is_some() || username.is_some());
        let id = match (user, bot, &username) {
            (Some(user), ..) => text::id(Some(user), "user")?,
            (None, Some(bot), _) => text::id(Some(self.bot_users.get(&bot).cloned().unwrap_or(bot)), "bot_id")?,
            (None, None, Some(name)) => text::line(&format!("bot:{name}"), MAX_ID_BYTES),
            (None, None, None) => UNKNOWN_AUTHOR.to_owned(),
        };
        let mut name = None;
        if self.users.listed(&id).is_none() {
            let profile = record.user_profile.as_ref().or(record.bot_profile.as_ref());
            name = profile.and_then(|profile| profile.best_name()).or_else(|| username.clone());
        }
        let author = self.users.refer(&id, name.as_deref())?;
        author.is_bot |= is_bot && author.email.is_none();
        let sender = username.filter(|username| *username != author.name && (is_bot || author.is_bot));
        if let Some(name) = name {
            self.timeline.profiles.insert(id.clone(), name);
        }
        Ok((id, sender))
    }
}

fn earlier_version(change: &mut MessageRecord) -> MessageRecord {
    *change.original.take().or(change.previous.take()).or(change.previous_message.take()).unwrap_or_default()
}

fn required_time(ts: Option<&str>) -> Result<i64, Problem> {
    ts.and_then(time_us)
        .ok_or_else(|| Problem::record("`ts` must be a time between 1970 and 2100, such as \"1766307600.000100\""))
}

/// Whether Slack added an attachment by itself. A forwarded message is the author's doing.
fn is_preview(attachment: &Value) -> bool {
    (attachment["from_url"].is_string() || attachment["original_url"].is_string()) && attachment["is_share"] != true
}

fn posted_file(file: FileRecord, media_types: &HashMap<String, String>) -> Result<PostedFile, Problem> {
    let name = [file.name, file.title].into_iter().flatten().find(|name| !name.trim().is_empty());
    let first = |urls: [Option<String>; 2]| urls.into_iter().flatten().find(|url| !url.is_empty());
    let is_external = file.is_external == Some(true) || file.mode.as_deref() == Some("external");
    let origin = if file.mode.as_deref() == Some("tombstone") {
        Origin::Deleted
    } else if is_external && let Some(url) = first([file.external_url, file.url_private.clone()]) {
        Origin::External(url)
    } else {
        let id = text::id(file.id, "files.id")?;
        if !id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte)) {
            return Err(Problem::UnsafePath(text::printable(&id)));
        }
        let url = first([file.url_private_download, file.url_private]);
        let media_type = media_types.get(&id).map_or("", String::as_str);
        let kind = FileKind::of(&file.mode.unwrap_or_default(), media_type, name.as_deref().unwrap_or_default());
        Origin::Slack { id, url, bytes: file.size.and_then(|size| size.as_u64()), kind }
    };
    Ok(PostedFile { name: name.as_deref().map(text::file_name), origin })
}
