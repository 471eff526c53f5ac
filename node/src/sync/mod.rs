//! Small synchronisation primitives.

mod mutex;
mod quota;

pub(crate) use mutex::Mutex;
pub(crate) use quota::{Quota, Share};
