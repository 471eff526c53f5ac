//! Takes, lists, tests and restores backups, and recovers a cluster from its surviving disks.
//!
//! A backup reads a running cluster as a worker does. A restore writes the data directory of a stopped node, through
//! `hansard_node::rebuild`. Functions return their results, and print only warnings and progress, to standard error.

pub mod archive;
mod attachments;
mod catalog;
#[cfg(test)]
mod catalog_tests;
mod chain_end;
mod create;
mod cursors;
mod deletion;
mod erasures;
pub mod escrow;
mod gaps;
mod job;
mod keys;
mod layout;
pub mod list;
mod log_gaps;
mod manifest;
mod operators;
mod pack;
mod parts;
pub mod plan;
mod point;
pub mod recover;
mod recovery_share;
mod repository;
mod restore;
pub mod restore_cluster;
pub mod restore_shard;
mod restored_files;
pub mod schedule;
mod scratch;
pub mod single;
mod source;
mod target;
#[cfg(test)]
mod testing;
pub mod verify;

pub use self::attachments::FileStores;
pub use self::catalog::shard_list;
pub use self::gaps::PointChoice;
pub use self::manifest::{format_time, moment};
pub use self::operators::two_names;
pub use self::restore::OnFiles;
pub use self::restored_files::FileCounts;
pub use self::target::Target;
