//! Commands for `meta` that an office accepts while it is isolated: revocations and new browser sessions. They are
//! stored in the office's first shard and apply in that office immediately. When the partition ends, they are forwarded
//! to `meta` under their original request ids.

mod logout;
mod queue;
#[cfg(test)]
mod queue_tests;
mod revocations;
mod rows;
#[cfg(test)]
mod tests;
mod trial;

pub use logout::Logout;
pub use queue::Queue;
pub use revocations::{LOCKED_OUT, Subject, revoked_activity_request};
pub use rows::{Deferred, DeferredHead, MAX_DEFERRED, all, head};
pub use trial::{Trial, dry_run, is_deferrable, trial};

pub(crate) use rows::{capacity, key, read_content};
