//! Reports that are computed from the audit log, which this crate reads from the nodes as a worker.
//!
//! Functions return their results, and print only warnings and progress, to standard error.

pub mod dry_run;
pub mod statistics;
