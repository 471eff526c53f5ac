//! Operating system helpers: descriptor limits, atomic file writes, restarts, and detection of the parent's exit.

pub(crate) mod descriptors;
pub(crate) mod files;
pub(crate) mod parent;
pub(crate) mod restart;
