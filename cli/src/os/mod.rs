//! What a process needs from the operating system: limits, page sizes, atomic files, and news of its parent.

pub(crate) mod descriptors;
pub(crate) mod files;
pub(crate) mod memory;
pub(crate) mod parent;
