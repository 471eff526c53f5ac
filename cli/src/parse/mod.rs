//! Parsers for argument values that several commands share.

pub(crate) mod duration;
pub(crate) mod timestamp;
