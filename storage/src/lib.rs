//! The node's storage: one log for all shards, tables of bytes per shard, snapshots.
//!
//! Storage knows nothing of rooms, people or consensus. It keeps what it is given in tables of bytes
//! ([`ShardRows`], an implementation of [`hansard_domain::Rows`]), and entries and votes in one
//! node-wide segmented log ([`ShardLog`]).
//!
//! The promises, each with a test:
//! * a callback of [`ShardLog::append`] runs after the fsync that covers the entries, never before;
//! * appends, votes, truncations and purges of one shard take effect in the order they were submitted;
//! * the log is purged only up to what a flush of the state made durable;
//! * what a replica has promised holds for the next one of its shard on this node;
//! * a damaged directory is refused with [`OpenError::Damaged`] and left as it is;
//! * a storage error is reported, then ends the process through [`FatalHook`]; nothing is retried.

mod aside;
mod codec;
mod durations;
mod entry;
mod error;
mod forget;
#[cfg(test)]
mod golden;
mod identity;
mod lives;
mod mark;
mod offline;
mod open;
mod options;
mod pressure;
mod preview;
mod seal;
mod seeds;
mod shard;
mod stats;
mod store;

pub mod disk;
pub mod engine;
#[doc(hidden)]
pub mod fuzzing;
mod log;
mod snapshot;
mod state;

pub use aside::{put_in_place, set_aside};
pub use codec::CodecError;
pub use disk::{Disk, DiskFile, RealDisk, SimDisk, disk_bytes};
pub use durations::Durations;
pub use engine::{Engine, EngineError, RocksEngine, RocksOptions, SimEngine, View, WriteBatch, WriteOp};
pub use entry::{EntryError, LogEntry, MAX_ENTRY_BYTES};
pub use error::{OpenError, SnapshotError, StoreError};
pub use forget::Forgetting;
pub use identity::Identity;
pub use lives::{Life, Lives, Noted};
pub use log::Done;
pub use mark::{AppliedMark, LogBounds, LogPosition, Vote};
pub use offline::{OfflineRows, OfflineStore};
pub use options::{CheckState, FatalHook, FreshIdentity, OpenEngine, Options, Seams, WriterMode};
pub use pressure::StorePressure;
pub use preview::Preview;
pub use seal::{
    BackupKey, ClusterKey, KEY_BYTES, KeyError, KeyFile, KeyId, KeySource, Keyring, SealedWith, keys_needed,
};
pub use seeds::Seeds;
pub use shard::{Durable, ShardLog, ShardStore};
pub use snapshot::{
    CHUNK_BYTES, ChunkHead, ChunkPrint, Partial, SnapshotProgress, SnapshotReader, SnapshotSource, SnapshotWriter,
};
pub use state::{RowsView, ShardRows};
pub use stats::{Stats, StatsView};
pub use store::Store;
