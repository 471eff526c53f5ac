//! The data model of rooms: rooms, members, content and per-message state, each with its encoding.

pub(crate) mod acknowledgement;
pub mod content;
pub(crate) mod cursor;
pub(crate) mod draft;
pub mod entry;
pub(crate) mod field;
pub mod file;
pub(crate) mod group_link;
pub mod hook;
pub mod import;
pub mod link_preview;
pub(crate) mod member;
pub(crate) mod mentions;
pub(crate) mod pins;
pub(crate) mod policy_head;
pub(crate) mod reactions;
pub mod room;
pub(crate) mod row;
pub(crate) mod schedule;
pub(crate) mod thread;
pub(crate) mod time_index;
pub(crate) mod timer;
pub(crate) mod visible_ranges;
