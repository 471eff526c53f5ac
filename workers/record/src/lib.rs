//! The client library for workers: processes that read the whole audit log, such as exports, search and virus scans.
//!
//! A worker implements [`Worker`], and [`run`] gives it every shard's entries in order, each once, across changes of
//! leaders, replicas and placement. The cluster stores the worker's progress as its cursor.

mod archive;
mod backup;
mod error;
mod export;
mod files;
mod follow;
mod held_messages;
mod hooks;
mod levels;
mod link;
mod locations;
mod parts;
mod person;
mod push;
pub mod quiet;
mod relays;
mod run;
mod searches;
mod shards;
pub mod time_zone;
mod tree;

pub use archive::{ArchiveListing, ArchivedObject};
pub use backup::{ConsistentPoint, ShardLog, ShardPosition, ShardRows};
pub use error::RecordError;
pub use export::ExportNote;
pub use follow::{Entries, Follow};
pub use link::{Cursor, Record, RecordConfig};
pub use locations::ShardInfo;
pub use person::VisibleRoom;
pub use run::{Until, Worker, run, run_to};
pub use searches::{SearchHandler, answer_searches};
pub use shards::SHARD_POLL_INTERVAL;
pub use tree::Run;
