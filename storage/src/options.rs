//! The store's options, with the defaults for production.

use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use hansard_domain::ClusterId;

use crate::disk::{Disk, RealDisk};
use crate::encryption::Keyring;
use crate::engine::{Engine, RocksEngine, RocksOptions, View};
use crate::error::OpenError;

/// Called with a description of the error when a write or sync fails. In production, it logs the error and aborts.
pub type FatalHook = Arc<dyn Fn(&str) + Send + Sync>;

/// Validates the state before anything in it is modified.
pub type CheckState<'a> = dyn FnMut(&dyn View) -> Result<(), OpenError> + 'a;

/// Opens the state engine. It must not modify the disk until the check has accepted the state. Called after the
/// directory has been locked and the log has been read.
pub type OpenEngine = Box<dyn FnOnce(&mut CheckState<'_>) -> Result<Arc<dyn Engine>, OpenError> + Send>;

/// The ids for a new directory. The caller generates them, so that storage needs no source of randomness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FreshIdentity {
    /// The store's random id.
    pub store: [u8; 16],
    /// The node's random id, which must never have been used before.
    pub node: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriterMode {
    /// The store's own threads write the log, prepare segments and flush. Used in production.
    Thread,
    /// The submitting call writes, syncs and runs the callback before it returns. Deterministic, without threads.
    Inline,
    /// Operations wait until [`Store::pump`](crate::Store::pump) is called. Deterministic, without threads, and with
    /// group commit.
    Manual,
}

#[derive(Clone, Debug)]
pub struct Options {
    /// The data directory. Used in error messages and by [`Seams::real`].
    pub dir: PathBuf,
    /// The ids to use if the directory is new.
    pub fresh: FreshIdentity,
    /// The cluster the directory must belong to, if known. A directory without a cluster is accepted.
    pub cluster: Option<ClusterId>,
    /// The cluster keys that encrypt all data containing text. `None` disables encryption.
    pub keys: Option<Arc<Keyring>>,
    /// The size of a log segment. Must be a multiple of 4 KiB.
    pub segment_bytes: u64,
    /// The log size above which entries that pin old segments are copied to the end of the log.
    pub log_target_bytes: u64,
    /// The number of zeroed or used segments that are kept for reuse.
    pub spare_segments: usize,
    /// The number of queued operations at which submitters block.
    pub queue_operations: usize,
    /// The size of queued operations at which submitters block.
    pub queue_bytes: usize,
    /// The maximum size of one synced write.
    pub batch_bytes: usize,
    /// The cache size for recent entries of all shards. Entries that are not on disk yet may exceed it.
    pub tail_cache_bytes: usize,
    /// The cache size for the rows that readers look up most often.
    pub row_cache_bytes: usize,
    /// How long the writer must be idle before it syncs the tail mark separately.
    pub idle_mark_after: Duration,
    /// A background flush starts once this many bytes have been written to the state since the last flush.
    pub flush_after_bytes: u64,
    /// A background flush starts once this many bytes have been written to the log since the last flush. This bounds
    /// the replay at start.
    pub flush_after_log_bytes: u64,
    /// The size of the ballast file, which is deleted when the disk is nearly full. 0 disables it.
    pub ballast_bytes: u64,
    /// With fewer free bytes than this, the store stops accepting proposals.
    pub stop_accepting_below: u64,
    /// With fewer free bytes than this, the ballast file is deleted.
    pub free_ballast_below: u64,
    /// With fewer free bytes than this, the node exits and refuses to start. It exceeds what can be written between two
    /// checks: the state's buffered rows and the next log segment.
    pub exit_below: u64,
}

impl Options {
    /// Returns the production defaults for `dir`.
    pub fn new(dir: impl Into<PathBuf>, fresh: FreshIdentity) -> Self {
        const MIB: u64 = 1 << 20;
        Self {
            dir: dir.into(),
            fresh,
            cluster: None,
            keys: None,
            segment_bytes: 64 * MIB,
            log_target_bytes: 1024 * MIB,
            spare_segments: 2,
            queue_operations: 16_384,
            queue_bytes: 64 << 20,
            batch_bytes: 8 << 20,
            tail_cache_bytes: 64 << 20,
            row_cache_bytes: 24 << 20,
            idle_mark_after: Duration::from_millis(5),
            flush_after_bytes: 64 * MIB,
            flush_after_log_bytes: 256 * MIB,
            ballast_bytes: 64 * MIB,
            stop_accepting_below: 512 * MIB,
            free_ballast_below: 192 * MIB,
            exit_below: 160 * MIB,
        }
    }

    /// Returns small sizes for tests: 64 KiB segments, no ballast, and no free space thresholds.
    pub fn small(dir: impl Into<PathBuf>, fresh: FreshIdentity) -> Self {
        Self {
            segment_bytes: 64 << 10,
            log_target_bytes: 1 << 20,
            batch_bytes: 32 << 10,
            tail_cache_bytes: 64 << 10,
            row_cache_bytes: 256 << 10,
            flush_after_bytes: 1 << 20,
            flush_after_log_bytes: 1 << 20,
            ballast_bytes: 0,
            stop_accepting_below: 0,
            free_ballast_below: 0,
            exit_below: 0,
            ..Self::new(dir, fresh)
        }
    }
}

/// The store's dependencies, which tests and the simulator replace.
pub struct Seams {
    /// Holds the log, the lock file and the identity.
    pub disk: Arc<dyn Disk>,
    pub engine: OpenEngine,
    pub writer: WriterMode,
    pub fatal: FatalHook,
}

impl Seams {
    /// Returns the production setup: the real file system, RocksDB in `state/`, threads, and an abort on storage
    /// errors.
    pub fn real(options: &Options, rocks: RocksOptions) -> Self {
        let state = options.dir.join("state");
        Self {
            disk: Arc::new(RealDisk::new(&options.dir)),
            engine: Box::new(move |check| Ok(Arc::new(RocksEngine::open_checked(&state, &rocks, check)?))),
            writer: WriterMode::Thread,
            fatal: Arc::new(abort),
        }
    }
}

/// The advice for the operator after a fatal storage error.
const ADVICE: &str = "check the disk and its free space, then restart the node. If it fails again and `hansard cluster status` shows \
     a leader for every shard, start the node on a healthy disk with --rejoin and its id, which moves the old data \
     aside";

/// Aborts the process. After a failed write or sync, the in-memory state may no longer match the disk.
fn abort(what: &str) {
    tracing::error!(what, advice = ADVICE, "storage failed, exiting");
    // `eprintln!` panics if the write fails. In a test, it also writes to a buffer that the abort discards.
    let _ = writeln!(io::stderr(), "hansard: storage failed, exiting: {what}; {ADVICE}");
    std::process::abort();
}
