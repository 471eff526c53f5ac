//! The stored form of the audit log and of room entries: headers, rows, and the blocks that hold them.

pub(crate) mod event;
pub(crate) mod event_block;
pub(crate) mod head;
pub mod record;
pub(crate) mod record_block;
pub mod restored;
pub(crate) mod selector;
pub(crate) mod subtree;
