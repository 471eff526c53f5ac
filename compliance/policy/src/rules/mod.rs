//! The policy file, and the policy's effect on rooms and messages.

mod content_rules;
mod evictions;
mod file_rules;
mod format;
mod hook_targets;
mod outbound;
mod screen;
mod text;
#[cfg(test)]
mod text_tests;

pub use evictions::{RoomMember, can_discover_public_room, members_to_evict};
pub use format::write;
pub use outbound::{Outbound, hook_target};
pub use screen::{Screen, ScreenMatch};
pub use text::{Draft, TextError};
