//! Rebuilds a cluster's state offline, from a backup or from the surviving disks of its nodes.
//!
//! The state is built in a working folder, and moved into the data directory when it is complete. The result is a
//! cluster with one replica of each shard, which starts a new epoch of the audit log. It has a new cluster id, so that
//! no old node can take part, and its seqs are above all seqs that were issued before. Other nodes join it with empty
//! directories.
//!
//! With a [`RestorePlan`], several nodes each rebuild `meta` and their share of the room shards. Only the first keeps
//! `meta`. The others receive it when they join.
//!
//! ```text
//! let rebuild = Rebuild::begin(&config, bytes, &entropy)?;
//! let mut rows = rebuild.rows(shard)?;            // for each shard
//! rows.take(&chunk)?; …
//! let mut replay = rows.end()?.up_to(index, until_us);
//! replay.take(entry)?; …
//! replay.end()?;                                  // the audit log's head, to compare with the original
//! rebuild.finish(&options, &entropy)?;
//! ```
//!
//! All of these calls block.

mod archive;
mod finalize;
mod lost_office;
mod overlay;
mod plan;
mod precautions;
mod released;
mod remains;
mod replay;
mod single_shard;
mod space;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hansard_domain::level::NEWEST;
use hansard_domain::meta::{MetaView, NodeInfo};
use hansard_domain::{ClusterId, NodeId, ShardId};
use hansard_runtime::Entropy;
use hansard_storage::{Disk, FreshIdentity, OpenError, Options, RealDisk, Seams, SnapshotError, Store, StoreError};

pub use archive::ArchiveCheck;
pub use finalize::{BACKUPS, Contents, Erasure, RestoreOptions, takes_backups};
pub use lost_office::{LostChange, OfficeRecovery};
pub use plan::{GivenUp, RestorePlan};
pub use remains::{SurvivingCopy, SurvivingData};
pub use replay::{Replay, Rows};
pub use single_shard::ShardRestore;

use crate::archive::PageCache;
use crate::config::{NodeConfig, fresh_identity};
use crate::error::RunError;
use crate::raft::{Machine, MachineError};

/// The working folder of a rebuild. It is inside the data directory so that both are on the same disk.
const WORK_DIR: &str = "rebuilding";

/// The files and folders that mark a directory as a node's data directory.
const NODE_FILES: [&str; 3] = ["IDENTITY", "log", "state"];

/// Refuses a data directory with an unfinished rebuild. A node would treat it as empty and bootstrap a new cluster.
pub(crate) fn refuse_unfinished(data: &Path) -> Result<(), RunError> {
    // The identity file is moved into place last.
    let is_unfinished = data.join(WORK_DIR).exists() && !data.join(NODE_FILES[0]).exists();
    if is_unfinished { Err(RunError::UnfinishedRestore(data.to_owned())) } else { Ok(()) }
}

/// The reason why a rebuild failed. The data directory is unchanged, except for its `rebuilding` folder.
#[derive(Debug, thiserror::Error)]
pub enum RebuildError {
    #[error(transparent)]
    Config(#[from] RunError),
    #[error("{} already holds a node's data: use an empty directory, or move that data elsewhere", .0.display())]
    Occupied(PathBuf),
    #[error(
        "{} has {} MiB free, but {} MiB are needed: free up space, or use a directory on a larger disk",
        data.display(), *free >> 20, *needed >> 20
    )]
    Full {
        data: PathBuf,
        /// The free space, in bytes.
        free: u64,
        /// The size of the state plus the free space that a node needs to accept messages, in bytes.
        needed: u64,
    },
    #[error(transparent)]
    Open(#[from] OpenError),
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The input is not a valid set of a shard's rows.
    #[error("cannot load the rows of shard {shard}: {source}")]
    Rows { shard: ShardId, source: SnapshotError },
    /// The input is not a valid log of a shard.
    #[error("cannot load the log of shard {shard}: {why}")]
    Log { shard: ShardId, why: String },
    #[error(
        "shard {ordinal} is confined to {}, and must not be stored elsewhere: use a node at such a site, or give \
         the shard up with --give-up-shard {ordinal} --unconfine",
        sites.join(", ")
    )]
    Confined { ordinal: usize, sites: Vec<String> },
    #[error("the cluster has no shard {0}: check the value of --give-up-shard")]
    UnknownShard(usize),
    /// A command did not have the expected effect.
    #[error("{0}")]
    Wrong(String),
    #[error("{what}: {source}")]
    Io { what: String, source: std::io::Error },
}

impl RebuildError {
    fn log(shard: ShardId, why: &impl ToString) -> Self {
        Self::Log { shard, why: why.to_string() }
    }

    fn machine(shard: ShardId, error: MachineError) -> Self {
        match error {
            MachineError::Store(error) => Self::Store(error),
            other => Self::log(shard, &other),
        }
    }
}

/// Aborts the process after a storage failure, because a failed write is never retried. No node uses this data yet.
fn abort(what: &str) {
    eprintln!(
        "hansard: storage failed: {what}; no data has been installed. Check the disk and its free space, then run \
         the command again, which removes the partial data first"
    );
    std::process::abort();
}

/// A rebuild in progress, in a working folder inside the data directory.
pub struct Rebuild {
    store: Store,
    data: PathBuf,
    node: NodeInfo,
    plan: RestorePlan,
    cache_bytes: usize,
    pages: Arc<PageCache>,
}

impl Rebuild {
    /// Checks that a rebuild can begin in the data directory, without changing anything.
    ///
    /// # Errors
    /// As for [`begin`](Self::begin).
    pub fn check(config: &NodeConfig, bytes: u64) -> Result<(), RebuildError> {
        config.check()?;
        if NODE_FILES.iter().any(|name| config.data.join(name).exists()) {
            return Err(RebuildError::Occupied(config.data.clone()));
        }
        space::check(&config.data, bytes)
    }

    /// Begins a rebuild in the configured data directory, which must be empty. Leftovers of an earlier attempt are
    /// removed. `bytes` is the expected size of the data, as far as it is known.
    ///
    /// # Errors
    /// Fails if the directory holds a node's data or is unusable, or if the disk is too small.
    pub fn begin(config: &NodeConfig, bytes: u64, entropy: &dyn Entropy) -> Result<Self, RebuildError> {
        let fresh = fresh_identity(entropy);
        Self::open(config, bytes, RestorePlan::single(config, ClusterId::from_bytes(entropy.id()), fresh.node), fresh)
    }

    /// Like [`begin`](Self::begin), for the node of `plan` that has the configured name.
    ///
    /// # Errors
    /// Also fails if the plan has no such node at the configured site.
    pub fn begin_planned(
        config: &NodeConfig,
        bytes: u64,
        plan: RestorePlan,
        entropy: &dyn Entropy,
    ) -> Result<Self, RebuildError> {
        let node = plan.own_id(config)?;
        Self::open(config, bytes, plan, FreshIdentity { node, ..fresh_identity(entropy) })
    }

    fn open(config: &NodeConfig, bytes: u64, plan: RestorePlan, fresh: FreshIdentity) -> Result<Self, RebuildError> {
        Self::check(config, bytes)?;
        let work = config.data.join(WORK_DIR);
        let io = |what: &str| {
            let what = format!("{what} {}", work.display());
            move |source| RebuildError::Io { what, source }
        };
        if work.exists() {
            // Take the lock first, since another process may be running a rebuild there.
            let lock = RealDisk::new(&work).lock("LOCK").map_err(io("locking"))?;
            let _lock = lock.ok_or_else(|| OpenError::Locked(work.clone()))?;
            fs::remove_dir_all(&work).map_err(io("emptying"))?;
        }
        let rocks = config.engine_options();
        let options = Options { keys: config.keys.clone(), ..Options::new(&work, fresh) };
        let seams = Seams { fatal: Arc::new(abort), ..Seams::real(&options, rocks) };
        let store = Store::open(options, seams)?;
        // The rebuild ends at the newest level, so raise the level now. Nothing is encrypted below the second level, so
        // rows written before the raise would stay unencrypted.
        store.shard(ShardId::META)?.raise_level(NEWEST)?;
        let node = plan::node_info(config, fresh.node);
        let pages = PageCache::new(config.history.clone(), config.history_cache_bytes);
        Ok(Self { store, data: config.data.clone(), node, plan, cache_bytes: config.memory.shard_cache, pages })
    }

    /// Replaces these shards with empty ones. The caller must not load them.
    #[must_use]
    pub fn giving_up(mut self, given_up: GivenUp) -> Self {
        self.plan.given_up = given_up;
        self
    }

    /// Returns the state of `meta`, which must have been rebuilt.
    pub fn view(&self) -> Result<MetaView, RebuildError> {
        match replay::load(&self.store.shard(ShardId::META)?, self.cache_bytes)? {
            Machine::Meta(meta, _) if meta.view().cluster.is_some() => Ok(meta.view().clone()),
            _ => Err(RebuildError::Wrong("the meta shard is missing, so the cluster cannot be rebuilt".to_owned())),
        }
    }

    /// Returns the rows of a shard that has been rebuilt.
    pub fn rebuilt_rows(&self, shard: ShardId) -> Result<hansard_storage::ShardRows, RebuildError> {
        Ok(self.rows_with_archive(&self.store.shard(shard)?))
    }

    /// Returns the room shards of `view` that this node must rebuild.
    ///
    /// # Errors
    /// Fails if no node of the plan may hold one of the shards.
    pub fn own_shards(&self, view: &MetaView) -> Result<Vec<ShardId>, RebuildError> {
        let is_own = |(shard, node): (ShardId, NodeId)| (node == self.node.id).then_some(shard);
        if self.plan.assigned.values().any(|node| *node == self.node.id) {
            // The first node has checked the confinement, and its copy of `meta` may be newer.
            return Ok(self.plan.assigned.clone().into_iter().filter_map(is_own).collect());
        }
        Ok(self.plan.placement(view)?.into_iter().filter_map(is_own).collect())
    }

    /// Checks that the disk has room for `bytes` in total, including the data that has been rebuilt so far.
    pub fn check_space(&self, bytes: u64) -> Result<(), RebuildError> {
        space::check(&self.data, bytes)
    }

    /// Starts loading a shard's rows.
    pub fn rows(&self, shard: ShardId) -> Result<Rows, RebuildError> {
        Rows::new(self.store.shard(shard)?, self.cache_bytes)
    }

    /// Starts a shard that has no rows, to be rebuilt entirely from its log, beginning at entry `first`.
    pub fn empty_shard(&self, shard: ShardId, first: u64) -> Result<Replay, RebuildError> {
        Replay::from_empty(self.store.shard(shard)?, self.cache_bytes, first)
    }

    /// Abandons the rebuild and removes its files.
    pub fn abandon(self) -> Result<(), RebuildError> {
        let Self { store, data, .. } = self;
        store.close()?;
        drop(store);
        let work = data.join(WORK_DIR);
        fs::remove_dir_all(&work)
            .map_err(|source| RebuildError::Io { what: format!("emptying {}", work.display()), source })
    }
}

#[cfg(test)]
mod tests {
    use hansard_runtime::OsEntropy;

    use super::*;

    #[test]
    fn rebuild_checks_space_locks_and_cleans_its_folder() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("node");
        let begin = |bytes| Rebuild::begin(&NodeConfig::new("node", "site", &data), bytes, &OsEntropy);
        assert!(matches!(begin(u64::MAX), Err(RebuildError::Full { needed: u64::MAX, .. })));
        assert!(!data.exists(), "nothing was written");
        let left = data.join(WORK_DIR).join("state/left");
        fs::create_dir_all(&left).unwrap();
        let Ok(first) = begin(0) else { panic!("there is enough space") };
        assert!(!left.exists(), "leftovers of an aborted rebuild are removed");
        assert_eq!(first.store.level(), NEWEST, "restored rows are encrypted if there is a key");
        assert!(matches!(refuse_unfinished(&data), Err(RunError::UnfinishedRestore(_))));
        assert!(matches!(begin(0), Err(RebuildError::Open(OpenError::Locked(_)))));
        first.abandon().unwrap();
        assert_eq!(fs::read_dir(&data).unwrap().count(), 0);
        refuse_unfinished(&data).unwrap();
    }
}
