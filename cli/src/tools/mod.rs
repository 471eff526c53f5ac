//! Small commands that stand by themselves, a file each.

pub(crate) mod debug;
pub(crate) mod key;
pub(crate) mod load;
pub(crate) mod proto;
