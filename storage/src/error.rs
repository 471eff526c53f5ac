//! The store's error types. Their messages tell the operator what to do.

use std::io;
use std::path::PathBuf;

use hansard_domain::ClusterId;
use hansard_domain::archive::{MergeError, PageId};
use hansard_domain::level::{self, Release};

use crate::codec::CodecError;
use crate::encryption::KeyId;
use crate::engine::EngineError;

/// An error from opening a data directory. The directory is unchanged, except after an `Io` error.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("{} is in use by another process: stop that process, or use a separate data directory for this node", .0.display())]
    Locked(PathBuf),
    /// The data was written by a newer release.
    #[error(
        "{what} has format version {found}, but this release supports versions up to {known}: start a newer release"
    )]
    NewerFormat {
        /// The file or component that was read.
        what: &'static str,
        found: u8,
        known: u8,
    },
    /// The cluster has moved to a feature level that this release does not support.
    #[error(
        "this data directory is at feature level {level}, but this release supports levels up to {newest}: start \
         Hansard {release} or later; nothing was changed",
        newest = level::NEWEST
    )]
    NewerLevel {
        level: u64,
        /// The first release that supports the level.
        release: Release,
    },
    #[error(
        "this data directory is encrypted with cluster key {id}, but {}: set cluster_key (--cluster-key, \
         HANSARD_CLUSTER_KEY) to a file that contains the key. Copy the file from another node, or recover it from \
         escrow with `hansard key restore`. Nothing was changed",
        if *has_others { "the key file does not contain that key" } else { "no key file was given" }
    )]
    KeyMissing {
        id: KeyId,
        /// Whether a key file with other keys was provided.
        has_others: bool,
    },
    /// The data was written by a release that is too old.
    #[error(
        "{what} has format version {found}, but this release requires at least version {oldest}: start the release \
         that wrote it"
    )]
    OlderFormat {
        /// The file or component that was read.
        what: &'static str,
        found: u8,
        oldest: u8,
    },
    #[error("this directory belongs to cluster {found}, not to {expected}: check this node's data directory setting")]
    ForeignCluster { found: ClusterId, expected: ClusterId },
    #[error(
        "the disk is full: {free} bytes are free, but a node needs {needed} to start: free up space, or use a larger \
         disk"
    )]
    Full {
        /// The free space, in bytes.
        free: u64,
        /// The required free space, in bytes.
        needed: u64,
    },
    /// Data that the directory records as durable is missing or corrupt.
    #[error("damaged data: {what} in {place}. Nothing was changed. {advice}")]
    Damaged {
        what: String,
        /// The file and offset, or the part of the store.
        place: String,
        advice: &'static str,
    },
    #[error("bad storage option: {0}")]
    BadOption(String),
    #[error("{what}: {source}; check the disk, its permissions and its free space")]
    Io {
        /// The operation that failed.
        what: String,
        source: io::Error,
    },
    /// The data is intact, but this binary must not open it.
    #[error(transparent)]
    Library(EngineError),
    /// The state engine failed to open or to read.
    #[error("the state could not be opened: {0}. {advice}", advice = KEEP_AND_REJOIN)]
    Engine(#[from] EngineError),
}

/// The advice for a damaged directory. The shards normally survive on other nodes, but this may be the last copy.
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

/// An error from reading or writing the state. A failed write has already called the fatal hook.
#[derive(Clone, Debug, thiserror::Error)]
pub enum StoreError {
    #[error("the state engine failed: {0}")]
    Engine(#[from] EngineError),
    /// One of the store's own metadata rows cannot be decoded.
    #[error("a storage metadata row is unreadable: {0}; restart the node, and replace it if the error persists")]
    Row(#[from] CodecError),
    #[error("the shard is no longer on this node")]
    ShardGone,
    /// The log has failed, and the process is about to exit.
    #[error("the log failed: {0}")]
    Log(String),
    #[error("a snapshot is being installed into this shard: wait for it to finish")]
    Installing,
    /// The read has reached archived history that is unavailable. The rows are intact, and it can be repeated.
    #[error("the history of {0} is archived, and is unavailable: check the backup store")]
    NeedsPage(PageId),
}

impl From<MergeError<Self>> for StoreError {
    fn from(error: MergeError<Self>) -> Self {
        match error {
            MergeError::Store(error) => error,
            MergeError::NeedsPage(page) => Self::NeedsPage(page),
        }
    }
}

#[derive(Clone, Debug, thiserror::Error)]
pub enum SnapshotError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("chunk {number} is unreadable: {source}; fetch the snapshot again")]
    Chunk {
        /// The expected chunk number.
        number: u32,
        source: CodecError,
    },
    #[error("expected chunk {expected}, received {found}; fetch the snapshot again")]
    Order { expected: u32, found: u32 },
    /// Chunks or rows are missing, surplus or out of order.
    #[error("the snapshot is incomplete or has extra data; fetch it again")]
    Incomplete,
    /// The stored partial snapshot is missing, or is not at the position from which the caller wants to resume.
    #[error("cannot resume the snapshot at this position: query the transfer's progress again")]
    CannotResume,
    /// The shard has already applied entries after the end of the snapshot.
    #[error("the snapshot is not needed: it ends at {offered}, and the shard has already applied {applied}")]
    Old {
        /// The index of the last applied entry.
        applied: u64,
        /// The index of the snapshot's last entry.
        offered: u64,
    },
    /// The shard has applied no entries yet, so it has no state for a snapshot.
    #[error("the shard is empty; apply an entry first")]
    Empty,
    #[error("a row of {0} bytes does not fit in a snapshot chunk")]
    RowTooLong(usize),
}
