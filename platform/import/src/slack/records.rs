//! The records of a Slack export. Any field may be absent or null, and unknown fields are ignored.

use hansard_slack::history;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use crate::error::Problem;
use crate::limits::MAX_NAME_BYTES;
use crate::post::PostedPin;
use crate::users::Users;
use crate::{json, post, text};

#[derive(Deserialize)]
pub(super) struct UserRecord {
    pub(super) id: Option<String>,
    pub(super) team_id: Option<String>,
    pub(super) name: Option<String>,
    pub(super) real_name: Option<String>,
    pub(super) profile: Option<Profile>,
    pub(super) enterprise_user: Option<EnterpriseUser>,
    pub(super) deleted: Option<bool>,
    pub(super) is_bot: Option<bool>,
    pub(super) is_primary_owner: Option<bool>,
    pub(super) is_restricted: Option<bool>,
    pub(super) is_ultra_restricted: Option<bool>,
    pub(super) is_stranger: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct EnterpriseUser {
    pub(super) enterprise_id: Option<String>,
}

/// The profile of a user or a bot.
#[derive(Default, Deserialize)]
pub(super) struct Profile {
    pub(super) real_name: Option<String>,
    pub(super) display_name: Option<String>,
    pub(super) name: Option<String>,
    pub(super) email: Option<String>,
    pub(super) bot_id: Option<String>,
}

impl Profile {
    pub(super) fn best_name(&self) -> Option<String> {
        text::first_line([&self.real_name, &self.display_name, &self.name].map(Option::as_deref), MAX_NAME_BYTES)
    }
}

#[derive(Deserialize)]
pub(super) struct ConversationRecord {
    pub(super) id: Option<String>,
    pub(super) name: Option<String>,
    /// Seconds, as a number or a string.
    pub(super) created: Option<Value>,
    pub(super) creator: Option<String>,
    pub(super) members: Option<Vec<String>>,
    pub(super) topic: Option<Label>,
    pub(super) purpose: Option<Label>,
    pub(super) pins: Option<Vec<Pin>>,
    pub(super) is_archived: Option<bool>,
    pub(super) is_private: Option<bool>,
    pub(super) is_mpim: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct Label {
    pub(super) value: Option<String>,
    pub(super) creator: Option<String>,
    pub(super) last_set: Option<Value>,
}

#[derive(Deserialize)]
pub(super) struct Pin {
    /// The `ts` of a message, or the id of a file.
    pub(super) id: Option<String>,
    #[serde(alias = "pinned_by")]
    user: Option<String>,
    #[serde(alias = "pinned_ts")]
    created: Option<Value>,
}

impl Pin {
    /// Returns who pinned the message and when, and adds that user.
    pub(super) fn resolve(self, users: &mut Users) -> Result<PostedPin, Problem> {
        let user = text::id(self.user, "user").ok();
        if let Some(user) = &user {
            users.refer(user, None)?;
        }
        Ok(PostedPin { user, time_us: self.created.and_then(seconds_to_us) })
    }
}

#[derive(Default, Deserialize)]
pub(super) struct MessageRecord {
    #[serde(rename = "type")]
    pub(super) kind: Option<String>,
    pub(super) subtype: Option<String>,
    pub(super) ts: Option<String>,
    pub(super) thread_ts: Option<String>,
    pub(super) user: Option<String>,
    pub(super) user_profile: Option<Box<Profile>>,
    pub(super) bot_id: Option<String>,
    pub(super) bot_profile: Option<Box<Profile>>,
    pub(super) username: Option<String>,
    pub(super) text: Option<String>,
    /// Empty if `text` says the same.
    #[serde(default, deserialize_with = "list_or_null")]
    pub(super) blocks: Vec<Value>,
    pub(super) attachments: Option<Vec<Value>>,
    pub(super) files: Option<Vec<Option<Box<FileRecord>>>>,
    /// The only file, in old exports.
    pub(super) file: Option<Box<FileRecord>>,
    pub(super) comment: Option<Comment>,
    pub(super) reactions: Option<Vec<ReactionRecord>>,
    pub(super) pinned_to: Option<Vec<String>>,
    pub(super) pinned_info: Option<Pin>,
    pub(super) edited: Option<Edit>,
    /// In a logged change, the message after it.
    pub(super) message: Option<Box<Self>>,
    /// In a logged change, the message before it. Slack has used each of these three names.
    pub(super) original: Option<Box<Self>>,
    pub(super) previous: Option<Box<Self>>,
    pub(super) previous_message: Option<Box<Self>>,
    /// In a logged change, the `ts` of the message.
    pub(super) original_ts: Option<String>,
    pub(super) deleted_ts: Option<String>,
}

impl MessageRecord {
    /// Parses a record. Most have blocks that only repeat plain text, and are not worth spooling and converting.
    pub(super) fn parse(source: &[u8]) -> Result<Self, Problem> {
        let mut record: Self = json::parse(source)?;
        if record.text.as_deref().is_some_and(|text| history::is_prose(text) && only_text(&record.blocks) == Some(text))
        {
            record.blocks.clear();
        }
        Ok(record)
    }
}

/// Returns the text of blocks that are one paragraph without styles, links or references.
fn only_text(blocks: &[Value]) -> Option<&str> {
    fn only<'v>(items: &'v [Value], kind: &str) -> Option<&'v Value> {
        items.first().filter(|item| items.len() == 1 && item["type"] == kind)
    }
    let section = only(only(blocks, "rich_text")?["elements"].as_array()?, "rich_text_section")?;
    let element = only(section["elements"].as_array()?, "text")?;
    element["text"].as_str().filter(|_| element["style"].is_null())
}

fn list_or_null<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Value>, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

#[derive(Deserialize)]
pub(super) struct Edit {
    pub(super) ts: Option<String>,
}

/// A comment on a file, in old exports.
#[derive(Deserialize)]
pub(super) struct Comment {
    pub(super) user: Option<String>,
    pub(super) comment: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct FileRecord {
    pub(super) id: Option<String>,
    pub(super) name: Option<String>,
    pub(super) title: Option<String>,
    pub(super) mode: Option<String>,
    pub(super) size: Option<Value>,
    pub(super) is_external: Option<bool>,
    pub(super) external_url: Option<String>,
    pub(super) url_private: Option<String>,
    pub(super) url_private_download: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct ReactionRecord {
    pub(super) name: Option<String>,
    pub(super) users: Option<Vec<String>>,
    pub(super) count: Option<u64>,
}

/// Converts a time in seconds, which is a number or a string.
pub(super) fn seconds_to_us(time: Value) -> Option<i64> {
    time_us(&if let Value::String(time) = time { time } else { time.to_string() })
}

/// Converts a `ts`, which is seconds with up to six decimals. A float would lose the last of them.
pub(super) fn time_us(ts: &str) -> Option<i64> {
    let (seconds, decimals) = ts.split_once('.').unwrap_or((ts, ""));
    let scale = 10_i64.pow(u32::try_from(6_usize.checked_sub(decimals.len())?).ok()?);
    let digits = seconds.chars().chain(decimals.chars());
    let number = digits.into_iter().try_fold(0_i64, |sum, c| sum.checked_mul(10)?.checked_add(c.to_digit(10)?.into()));
    post::time_us(number?, scale)
}
