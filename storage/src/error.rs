//! The errors of the store. Their messages say what to do.

use std::io;
use std::path::PathBuf;

use hansard_domain::ClusterId;
use hansard_domain::level::{self, Release};

use crate::codec::CodecError;
use crate::engine::EngineError;
use crate::seal::KeyId;

/// Why a data directory was not opened. Nothing in it was changed, except by `Io` in a directory that was new.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// Another process holds the directory.
    #[error("{} is in use by another process: stop that process, or use a separate data directory for this node", .0.display())]
    Locked(PathBuf),
    /// Written by a newer program.
    #[error(
        "{what} has format version {found}, but this release supports versions up to {known}: start a newer release"
    )]
    NewerFormat {
        /// What was read.
        what: &'static str,
        /// Its version.
        found: u8,
        /// The newest version this program reads.
        known: u8,
    },
    /// The cluster has risen to a feature level that this program cannot serve.
    #[error(
        "this data directory is at feature level {level}, but this release supports levels up to {newest}: start \
         Hansard {release} or later; nothing was changed",
        newest = level::NEWEST
    )]
    NewerLevel {
        /// The level.
        level: u64,
        /// The first release that serves it.
        release: Release,
    },
    /// Something in the directory is sealed with a key that is not there.
    #[error(
        "this data directory is encrypted with cluster key {id}, but {}: set cluster_key (--cluster-key, \
         HANSARD_CLUSTER_KEY) to a file that contains the key. Copy the file from another node, or recover it from \
         escrow with `hansard key restore`. Nothing was changed",
        if *has_others { "the key file does not contain that key" } else { "no key file was given" }
    )]
    KeyMissing {
        /// What the key is called.
        id: KeyId,
        /// There are other keys.
        has_others: bool,
    },
    /// Written by a program that is too old.
    #[error(
        "{what} has format version {found}, but this release requires at least version {oldest}: start the release \
         that wrote it"
    )]
    OlderFormat {
        /// What was read.
        what: &'static str,
        /// Its version.
        found: u8,
        /// The oldest version this program reads.
        oldest: u8,
    },
    /// The directory belongs to another cluster.
    #[error("this directory belongs to cluster {found}, not to {expected}: check this node's data directory setting")]
    ForeignCluster {
        /// The cluster in the directory.
        found: ClusterId,
        /// The cluster that was asked for.
        expected: ClusterId,
    },
    /// The disk has no room for what a node writes.
    #[error(
        "the disk is full: {free} bytes are free, but a node needs {needed} to start: free up space, or use a larger \
         disk"
    )]
    Full {
        /// Bytes that can still be written.
        free: u64,
        /// Bytes that are needed.
        needed: u64,
    },
    /// What the directory says was durable is not there, or is not what was written.
    #[error("damaged data: {what} in {place}. Nothing was changed. {advice}")]
    Damaged {
        /// What is wrong.
        what: String,
        /// File and offset, or the part of the store.
        place: String,
        /// What the operator should do.
        advice: &'static str,
    },
    /// An option that can't work.
    #[error("bad storage option: {0}")]
    BadOption(String),
    /// The file system failed.
    #[error("{what}: {source}; check the disk, its permissions and its free space")]
    Io {
        /// What was tried.
        what: String,
        /// How it failed.
        source: io::Error,
    },
    /// The state engine failed to open or to read.
    #[error("the state could not be opened: {0}. {advice}", advice = KEEP_AND_REJOIN)]
    Engine(#[from] EngineError),
}

/// Advice for damage: the replica is not lost for others, and its data may be the last copy.
pub(crate) const KEEP_AND_REJOIN: &str = "Keep this directory: it may hold the last copy of some data. Run `hansard cluster status`. If every shard has a \
     leader, start this node with --rejoin and its id, which moves these files aside and joins as a new node. \
     Otherwise, restore the missing data, or ask for help";

impl OpenError {
    pub(crate) fn damaged(what: impl Into<String>, place: impl Into<String>) -> Self {
        Self::Damaged { what: what.into(), place: place.into(), advice: KEEP_AND_REJOIN }
    }

    pub(crate) fn io(what: impl Into<String>) -> impl FnOnce(io::Error) -> Self {
        let what = what.into();
        move |source| Self::Io { what, source }
    }
}

/// Why a read or a write of the state failed. Writes that fail have called the fatal hook before.
#[derive(Clone, Debug, thiserror::Error)]
pub enum StoreError {
    /// The engine failed.
    #[error("the state engine failed: {0}")]
    Engine(#[from] EngineError),
    /// Stored bytes of storage's own rows can't be read.
    #[error("a storage metadata row is unreadable: {0}; restart the node, and replace it if the error persists")]
    Row(#[from] CodecError),
    /// The shard was removed from this node.
    #[error("the shard is no longer on this node")]
    ShardGone,
    /// The log failed before; the process is about to end.
    #[error("the log failed: {0}")]
    Log(String),
    /// Another snapshot is being installed into this shard.
    #[error("a snapshot is being installed into this shard: wait for it to finish")]
    Installing,
}

/// Why a snapshot could not be read or installed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum SnapshotError {
    /// Storage failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A chunk is not one of this format.
    #[error("chunk {number} is unreadable: {source}; fetch the snapshot again")]
    Chunk {
        /// The number expected.
        number: u32,
        /// What is wrong with it.
        source: CodecError,
    },
    /// Chunks or rows came out of order.
    #[error("expected chunk {expected}, received {found}; fetch the snapshot again")]
    Order {
        /// The number expected.
        expected: u32,
        /// The number found.
        found: u32,
    },
    /// The snapshot does not end as it should.
    #[error("the snapshot is incomplete or has extra data; fetch it again")]
    Incomplete,
    /// Nothing, or something else, is kept of it.
    #[error("cannot resume the snapshot at this position: query the transfer's progress again")]
    NotKept,
    /// The shard is already past it.
    #[error("the snapshot is not needed: it ends at {offered}, and the shard has already applied {applied}")]
    Old {
        /// Index of the last applied entry.
        applied: u64,
        /// Index of the snapshot.
        offered: u64,
    },
    /// Nothing was applied yet, so there is nothing to take a snapshot of.
    #[error("the shard is empty; apply an entry first")]
    Empty,
    /// A row that does not fit a chunk.
    #[error("a row of {0} bytes does not fit in a snapshot chunk")]
    RowTooLong(usize),
}
