//! The node's storage: one log for all shards, key-value tables per shard, and snapshots.
//!
//! This crate knows nothing about rooms, users or consensus. It stores rows as bytes ([`ShardRows`], an implementation
//! of [`hansard_domain::Rows`]), and entries and votes in one node-wide segmented log ([`ShardLog`]).
//!
//! It gives these guarantees, each of which has a test:
//! * The callback of [`ShardLog::append`] runs only after the fsync that covers the entries.
//! * A shard's appends, votes, truncations and purges take effect in the order in which they were submitted.
//! * The log is purged only up to the point that a flush of the state has made durable.
//! * A removed replica's vote and last log position still bind the next replica of that shard on this node.
//! * A damaged directory is refused with [`OpenError::Damaged`], and left unchanged.
//! * A storage error is reported, and then terminates the process through [`FatalHook`]. Nothing is retried.

mod aside;
mod codec;
mod damage;
mod durations;
mod encryption;
mod entry;
mod error;
#[cfg(test)]
mod golden;
mod identity;
mod incarnations;
mod mark;
mod offline;
mod open;
mod options;
mod pressure;
mod preview;
mod repair;
mod scrub;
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

use std::sync::{Mutex, MutexGuard, PoisonError};

pub use aside::{put_in_place, set_aside};
pub use codec::CodecError;
pub use damage::{DamageMarker, is_damage};
pub use disk::{Disk, DiskFile, RealDisk, SimDisk, disk_bytes};
pub use durations::DurationHistogram;
pub use encryption::{
    BackupKey, ClusterKey, EncryptionStatus, KEY_BYTES, KeyError, KeyFile, KeyId, KeySource, Keyring, keys_needed,
};
pub use engine::{Engine, EngineError, RocksEngine, RocksOptions, SimEngine, View, WriteBatch, WriteOp};
pub use entry::{EntryError, LogEntry, MAX_ENTRY_BYTES};
pub use error::{OpenError, SnapshotError, StoreError};
pub use identity::Identity;
pub use incarnations::{Incarnation, Incarnations, PeerIncarnation};
pub use log::Done;
pub use mark::{AppliedMark, LogBounds, LogPosition, Vote};
pub use offline::{OfflineRows, OfflineStore};
pub use options::{CheckState, FatalHook, FreshIdentity, OpenEngine, Options, Seams, WriterMode};
pub use pressure::StorePressure;
pub use preview::Preview;
pub use repair::{Repair, RepairError};
pub use scrub::Scrub;
pub use seeds::Seeds;
pub use shard::{Durable, ShardLog, ShardStore};
pub use snapshot::{
    CHUNK_BYTES, ChunkHead, PartialSnapshot, SnapshotProgress, SnapshotReader, SnapshotSource, SnapshotWriter,
};
pub use state::{RowsView, ShardRows};
pub use stats::{Stats, StatsView};
pub use store::{Store, StoreLock};

/// Locks `mutex`, even if a thread panicked while holding it.
fn locked<T: ?Sized>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
