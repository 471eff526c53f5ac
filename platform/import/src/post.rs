//! A message as the export has it, in the same form for every messenger, before it is converted.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::limits::MAX_TIME_US;
use crate::spool::Key;
use crate::stated::FileKind;

/// The fields have short names, because every post is written to the spool.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Post {
    #[serde(rename = "a")]
    pub(crate) author: String,
    #[serde(rename = "t")]
    pub(crate) text: String,
    #[serde(rename = "u")]
    pub(crate) time_us: i64,
    #[serde(rename = "e", skip_serializing_if = "Option::is_none")]
    pub(crate) edited_us: Option<i64>,
    /// The thread's first post. For Slack, only its time is set.
    #[serde(rename = "r", skip_serializing_if = "Option::is_none")]
    pub(crate) root: Option<Key>,
    #[serde(skip_serializing_if = "is_false")]
    pub(crate) also_in_room: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) pin: Option<PostedPin>,
    /// The name under which an integration posted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) sender: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) blocks: Vec<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) attachments: Vec<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) files: Vec<PostedFile>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) reactions: Vec<PostedReaction>,
}

fn is_false(flag: &bool) -> bool {
    !flag
}

#[derive(Serialize, Deserialize)]
pub(crate) struct PostedFile {
    /// Safe as a component of a path. Absent if the export does not name the file.
    pub(crate) name: Option<String>,
    pub(crate) origin: Origin,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Origin {
    /// A file in Slack, whose id is safe as a component of a path. Its URL is secret.
    Slack {
        id: String,
        url: Option<String>,
        bytes: Option<u64>,
        kind: FileKind,
    },
    /// A normalised path, relative to Mattermost's data directory.
    Mattermost(String),
    /// A link to a file in another service.
    External(String),
    Deleted,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct PostedReaction {
    pub(crate) user: String,
    pub(crate) short_code: String,
    pub(crate) time_us: Option<i64>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct PostedPin {
    pub(crate) user: Option<String>,
    pub(crate) time_us: Option<i64>,
}

/// Converts a time to microseconds, unless it is implausible.
pub(crate) fn time_us(time: i64, unit_us: i64) -> Option<i64> {
    time.checked_mul(unit_us).filter(|time_us| (1..MAX_TIME_US).contains(time_us))
}
