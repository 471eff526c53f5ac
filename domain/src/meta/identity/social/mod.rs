//! Content that users add themselves: avatars, custom groups and custom emoji.
//!
//! This content has its own tables, which the policy, scopes, retention and the company's directory never read. So a
//! custom group grants no permissions, and never blocks a name for the company's groups. Information barriers and
//! content rules are checked before a command is proposed, as they are for messages.

pub(in crate::meta) mod avatars;
pub(in crate::meta) mod emoji;
pub(in crate::meta) mod groups;
pub(in crate::meta) mod profile;
mod read;
#[cfg(test)]
mod tests;
pub(in crate::meta) mod usage;

pub use crate::meta::command::social::{SocialAction, is_handle};
pub use crate::meta::model::social::{CustomEmoji, CustomGroup, Digest, Picture, Usage};
pub use profile::{ProfileField, ProfileItem, emoji_in, history_request, profile_items, replaced_picture};
pub use read::{avatar, emoji, emoji_picture, group, is_name_allowed, is_reserved, list_emoji, list_groups};
