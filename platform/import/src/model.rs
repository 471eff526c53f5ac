//! The contents of an export, in the same form for every messenger.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The messenger that made an export.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Source {
    Slack,
    Mattermost,
}

impl Source {
    /// The name that the API and the audit log use.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Slack => "slack",
            Self::Mattermost => "mattermost",
        }
    }
}

/// A user or a bot that the export lists or refers to.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct User {
    /// The id in the export, at most 128 bytes.
    pub id: String,
    /// The display name: one line of at most 128 bytes, never empty.
    pub name: String,
    pub email: Option<String>,
    pub is_bot: bool,
    pub is_guest: bool,
    pub is_deactivated: bool,
    /// Whether the user administers the installation, and so can manage any channel of which they are a member.
    pub is_admin: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConversationKind {
    Public,
    Private,
    /// A direct message with any number of members, including one.
    Direct,
}

/// The part of a channel's topic and purpose that one user wrote.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Topic {
    /// At most 1,024 bytes.
    pub text: String,
    pub author: Option<String>,
    /// When it was set, in microseconds UTC.
    pub time_us: Option<i64>,
}

/// A channel or a direct message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Conversation {
    /// The id in the export, at most 512 bytes. It is the same in every export of the workspace.
    pub id: String,
    pub kind: ConversationKind,
    /// One line of at most 128 bytes, never empty. A direct message is named after its members.
    pub name: String,
    /// At most 1,024 bytes.
    pub topic: String,
    /// The same text divided by author, with the current topic last. Empty if the messenger records no authors.
    pub topics: Vec<Topic>,
    /// The id of the user who created the channel, if the export has it.
    pub creator: Option<String>,
    /// The ids of the members at the time of the export, without duplicates.
    pub members: Vec<String>,
    /// The ids of the members who created or administer the conversation.
    pub owners: Vec<String>,
    /// The creation time, in microseconds UTC.
    pub created_us: Option<i64>,
    pub is_archived: bool,
}

/// A public channel that is returned as a private one, because some users could not join it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Restriction {
    /// The channel's name.
    pub name: String,
    /// The id of one such user. Absent if the export's list of users is incomplete.
    pub outsider: Option<String>,
}

/// Identifies an item in its conversation, in every export. It starts with the message's time, so ids mostly ascend.
pub type ItemId = [u8; 16];

/// An attachment whose content is available.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct File {
    /// The display name, without a path.
    pub name: String,
    /// The size in bytes.
    pub bytes: u64,
    /// Where the content is stored. Only [`crate::Files::read_file`] interprets it.
    pub location: String,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Reaction {
    pub id: ItemId,
    pub user: String,
    /// An emoji, or `:name:` for a custom one. At most 40 bytes.
    pub emoji: String,
    /// The message's time, if the export has none for the reaction.
    pub time_us: i64,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Pin {
    pub id: ItemId,
    /// The id of the user who pinned the message, if the export says.
    pub user: Option<String>,
    /// When the message was pinned, in microseconds UTC, if the export says.
    pub time_us: Option<i64>,
}

/// A message that fits Hansard's limits. A longer one continues in replies.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Message {
    pub id: ItemId,
    /// The id in the export, at most 128 bytes.
    pub source_id: String,
    /// The author's id in the export.
    pub author: String,
    /// The original time, in microseconds UTC.
    pub time_us: i64,
    /// The time of the last edit, in microseconds UTC.
    pub edited_us: Option<i64>,
    /// The id of the thread's first message, which the export may lack.
    pub thread: Option<ItemId>,
    pub also_in_room: bool,
    /// At most 16,384 bytes of Hansard's Markdown. It is empty only if there are files.
    pub text: String,
    /// At most 10.
    pub files: Vec<File>,
    pub reactions: Vec<Reaction>,
    pub pin: Option<Pin>,
}

/// What an export contains but cannot be imported, by reason. A reason has lower-case letters and underscores.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Omitted(pub BTreeMap<&'static str, Omission>);

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Omission {
    /// What was left out, in words for an operator.
    pub description: &'static str,
    pub count: u64,
    /// Up to 20 examples, such as the names of missing files. They contain no message text and no links.
    pub examples: Vec<String>,
}
