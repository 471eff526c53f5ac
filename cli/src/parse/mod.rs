//! Parsers for the values that several commands take.

pub(crate) mod duration;
pub(crate) mod timestamp;
