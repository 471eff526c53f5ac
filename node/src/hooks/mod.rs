//! Decides what webhooks may do now, finds those with events to deliver, and grants workers' claims on them.
//!
//! An event's text leaves a node only in a claim, after the audit log has recorded it.

mod access;
mod claim;
mod due;

pub(crate) use access::HookAccess;
pub(crate) use claim::claim;
pub(crate) use due::{HookKey, summary, wait_for_due};
