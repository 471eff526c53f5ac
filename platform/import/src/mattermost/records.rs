//! The lines of a Mattermost bulk export. Any field may be absent or null, and unknown fields are ignored.

use serde::Deserialize;
use serde_json::Value;

/// A line has the field that its type names.
#[derive(Deserialize)]
pub(super) struct Line {
    #[serde(rename = "type")]
    pub(super) kind: Option<String>,
    pub(super) version: Option<i64>,
    pub(super) team: Option<Box<TeamRecord>>,
    pub(super) channel: Option<Box<ChannelRecord>>,
    pub(super) user: Option<Box<UserRecord>>,
    pub(super) bot: Option<Box<UserRecord>>,
    pub(super) emoji: Option<EmojiRecord>,
    pub(super) direct_channel: Option<Box<DirectChannelRecord>>,
    pub(super) post: Option<Box<PostRecord>>,
    pub(super) direct_post: Option<Box<PostRecord>>,
}

#[derive(Deserialize)]
pub(super) struct TeamRecord {
    pub(super) name: Option<String>,
    pub(super) display_name: Option<String>,
    #[serde(rename = "type")]
    pub(super) kind: Option<String>,
    pub(super) allow_open_invite: Option<bool>,
    /// The e-mail domains of the users who may join, separated by commas or spaces.
    pub(super) allowed_domains: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct ChannelRecord {
    pub(super) team: Option<String>,
    pub(super) name: Option<String>,
    pub(super) display_name: Option<String>,
    #[serde(rename = "type")]
    pub(super) kind: Option<String>,
    pub(super) header: Option<String>,
    pub(super) purpose: Option<String>,
    pub(super) deleted_at: Option<i64>,
}

/// A user or a bot.
#[derive(Deserialize)]
pub(super) struct UserRecord {
    pub(super) username: Option<String>,
    pub(super) email: Option<String>,
    pub(super) first_name: Option<String>,
    pub(super) last_name: Option<String>,
    pub(super) nickname: Option<String>,
    pub(super) display_name: Option<String>,
    pub(super) roles: Option<String>,
    pub(super) delete_at: Option<i64>,
    pub(super) teams: Option<Vec<Membership>>,
}

/// A user's membership of a team, or of a channel in it.
#[derive(Deserialize)]
pub(super) struct Membership {
    pub(super) name: Option<String>,
    pub(super) roles: Option<String>,
    pub(super) channels: Option<Vec<Self>>,
}

#[derive(Deserialize)]
pub(super) struct EmojiRecord {
    pub(super) name: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct DirectChannelRecord {
    pub(super) members: Option<Vec<String>>,
    pub(super) participants: Option<Vec<Participant>>,
    pub(super) header: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Participant {
    pub(super) username: Option<String>,
}

/// A post, a direct post or a reply. Times are in milliseconds.
#[derive(Deserialize)]
pub(super) struct PostRecord {
    pub(super) team: Option<String>,
    pub(super) channel: Option<String>,
    pub(super) channel_members: Option<Vec<String>>,
    pub(super) user: Option<String>,
    #[serde(rename = "type")]
    pub(super) kind: Option<String>,
    pub(super) message: Option<String>,
    pub(super) props: Option<Props>,
    pub(super) create_at: Option<i64>,
    pub(super) edit_at: Option<i64>,
    pub(super) delete_at: Option<i64>,
    pub(super) is_pinned: Option<bool>,
    pub(super) flagged_by: Option<Vec<String>>,
    pub(super) reactions: Option<Vec<ReactionRecord>>,
    pub(super) attachments: Option<Vec<AttachmentRecord>>,
    pub(super) replies: Option<Vec<Self>>,
}

/// Integrations can store any value in these.
#[derive(Default, Deserialize)]
pub(super) struct Props {
    pub(super) attachments: Option<Value>,
    pub(super) card: Option<Value>,
    pub(super) override_username: Option<Value>,
}

#[derive(Deserialize)]
pub(super) struct ReactionRecord {
    pub(super) user: Option<String>,
    pub(super) emoji_name: Option<String>,
    pub(super) create_at: Option<i64>,
}

#[derive(Deserialize)]
pub(super) struct AttachmentRecord {
    pub(super) path: Option<String>,
}
