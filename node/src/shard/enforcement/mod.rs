//! Applies the policy to a room shard: information barriers, content rules and file restrictions.

mod barriers;
mod bots;
mod files;
mod labels;
mod link_previews;
mod screening;
