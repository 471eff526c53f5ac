//! The policy file, and the policy's effect on rooms and messages.

mod content_rules;
mod evictions;
mod file_rules;
mod screen;
mod text;

pub use evictions::{Present, finds_public, who_leaves};
pub use screen::{Screen, ScreenMatch};
pub use text::{Draft, TextError, write};
