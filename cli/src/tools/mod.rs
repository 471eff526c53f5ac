//! Small standalone commands, one per file.

pub(crate) mod debug;
pub(crate) mod key;
pub(crate) mod load;
pub(crate) mod proto;
