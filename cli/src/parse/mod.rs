//! Parsers for argument values that several commands share.

pub(crate) mod archive;
pub(crate) mod duration;
pub(crate) mod format;
pub(crate) mod timestamp;
