//! Replaces a damaged state database while the store is closed (ADR 59).
//!
//! The engine can neither rewrite nor drop a single damaged file, so a repair builds a new database beside the old one.
//! It copies the intact shards, and takes the others from snapshots. The log, with its votes and entries, is unchanged.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::{ShardId, level};

use crate::disk::{Disk, DiskLock, RealDisk, free_bytes};
use crate::encryption::{self, Encryptor, Keyring};
use crate::engine::{Engine, EngineError, RocksEngine, RocksOptions, View, WriteBatch, WriteOp};
use crate::error::{OpenError, SnapshotError, StoreError};
use crate::identity::{Identity, IdentityFile};
use crate::snapshot::partial::PartialRow;
use crate::snapshot::{CHUNK_BYTES, decode_rows};
use crate::state::directory::{self, Keyspace, ListedShard, ShardRow, keyspace_start};
use crate::state::tables::drop_keyspace;

const STATE: &str = "state";
const NEW_STATE: &str = "state.new";
pub(crate) const OLD_STATE: &str = "state.damaged";
/// The space that must remain beside both databases.
const RESERVE_BYTES: u64 = 512 << 20;

/// Why a repair failed. The old database is intact.
#[derive(Debug, thiserror::Error)]
pub enum RepairError {
    #[error("a repair needs {needed} bytes of free space, but the disk has {free}")]
    NoSpace { free: u64, needed: u64 },
    #[error("the snapshot has feature level {0}, which needs a later release")]
    NewerLevel(u64),
    #[error(transparent)]
    Open(#[from] OpenError),
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// A repair in progress. All methods block. After dropping it, call [`Repair::recover`].
pub struct Repair {
    dir: PathBuf,
    old: Arc<dyn View>,
    new: RocksEngine,
    identity: IdentityFile,
    encryptor: Option<Arc<Encryptor>>,
    intact: Vec<Keyspace>,
    damaged: BTreeMap<ShardId, ListedShard>,
    /// The keyspace and the progress of the snapshot that is being received.
    incoming: (Keyspace, Option<PartialRow>),
    _lock: Box<dyn DiskLock>,
}

impl Repair {
    /// Checks that the disk has room for a second database.
    pub fn check_space(dir: &Path) -> Result<(), RepairError> {
        let files = fs::read_dir(dir.join(STATE))?.filter_map(|file| file.ok()?.metadata().ok());
        let (free, needed) = (free_bytes(dir)?, files.map(|file| file.len()).sum::<u64>() + RESERVE_BYTES);
        if free < needed { Err(RepairError::NoSpace { free, needed }) } else { Ok(()) }
    }

    /// Reads all rows to find the damaged shards.
    ///
    /// # Errors
    /// Fails if the store's own metadata is unreadable. It includes votes, which no other node can supply.
    pub fn begin(dir: &Path, keys: Option<&Keyring>, rocks: &RocksOptions) -> Result<Self, RepairError> {
        Self::recover(dir)?;
        let (lock, disk): (_, Arc<dyn Disk>) = (lock(dir)?, Arc::new(RealDisk::new(dir)));
        Self::check_space(dir)?;
        let missing = |name| OpenError::damaged("a file is missing", name);
        let identity = Identity::read(&*disk)?.ok_or_else(|| missing("IDENTITY"))?;
        let old = RocksEngine::open_read_only(&dir.join(STATE), rocks)?.ok_or_else(|| missing("state/"))?;
        let encryptor = Encryptor::open(&disk, keys)?;
        if let Some(encryptor) = encryptor.as_ref().filter(|_| identity.level >= encryption::LEVEL) {
            encryptor.activate()?;
        }
        let (shards, next) = (directory::list(&*old)?, directory::next_keyspace(&*old)?);
        let mut repair = Self {
            dir: dir.to_owned(),
            old,
            new: RocksEngine::open(&dir.join(NEW_STATE), rocks)?,
            identity: IdentityFile::new(disk, Arc::new(|_| ()), identity, encryptor.clone()),
            encryptor,
            intact: Vec::new(),
            damaged: BTreeMap::new(),
            incoming: (next, None),
            _lock: lock,
        };
        repair.copy(0)?;
        for (shard, listed) in shards {
            // Unfinished snapshots are not copied.
            repair.write(
                [directory::partial_key(shard), directory::base_key(shard)]
                    .map(|key| WriteOp::Delete(key.into()))
                    .into(),
            )?;
            if listed.row.removed {
                continue;
            }
            let keyspace = listed.row.keyspace;
            match repair.old.scan(&keyspace_start(keyspace), &keyspace_start(keyspace + 1), false, &mut |_, _| true) {
                Ok(()) => repair.intact.push(keyspace),
                Err(error) => {
                    tracing::warn!(%shard, %error, "the shard is damaged, and must be fetched from another node");
                    repair.damaged.insert(shard, listed);
                }
            }
        }
        Ok(repair)
    }

    /// Returns the shards that still need a snapshot.
    pub fn damaged(&self) -> Vec<ShardId> {
        self.damaged.keys().copied().collect()
    }

    /// Prepares for the first chunk of a snapshot, and discards an unfinished one.
    pub fn start_snapshot(&mut self) -> Result<(), RepairError> {
        if self.incoming.1.take().is_some() {
            self.write(drop_keyspace(self.incoming.0))?;
        }
        self.incoming.0 += 1;
        Ok(self.write(vec![put(directory::next_key(), (self.incoming.0 + 1).to_be_bytes().into())])?)
    }

    /// Writes the next chunk of a damaged shard's snapshot, whose rows have the feature level `level`. Returns whether
    /// the snapshot is complete.
    ///
    /// # Errors
    /// Fails if the snapshot is invalid, or older than the damaged rows.
    pub fn write_chunk(&mut self, shard: ShardId, level: u64, chunk: &[u8]) -> Result<bool, RepairError> {
        if level > level::NEWEST {
            return Err(RepairError::NewerLevel(level));
        }
        self.identity.raise(level)?;
        let listed = self.damaged.get(&shard).ok_or(StoreError::ShardGone)?;
        let (mut ops, row) = decode_rows(self.encryptor.as_deref(), self.incoming.0, self.incoming.1.as_ref(), chunk)?;
        if let Some(applied) =
            listed.mark.as_ref().filter(|applied| applied.index > row.mark.index || applied.term > row.mark.term)
        {
            return Err(SnapshotError::Old { applied: applied.index, offered: row.mark.index }.into());
        }
        if !row.complete {
            self.incoming.1 = Some(row);
            self.write(ops)?;
            return Ok(false);
        }
        let installed = ShardRow { keyspace: row.keyspace, removed: false, installed: Some(row.mark.position()) };
        // The snapshot may skip erasures whose text is still in the log, so a scrub must follow.
        let erasures = directory::pending_erasures(&self.new)?.unwrap_or_default();
        ops.extend([
            put(directory::shard_key(shard), installed.encode()),
            put(directory::mark_key(shard), directory::mark_row(&row.mark, listed.logged)),
            put(directory::pending_erasures_key(), erasures.encode()),
        ]);
        self.write(ops)?;
        self.incoming.1 = None;
        self.damaged.remove(&shard);
        Ok(true)
    }

    /// Copies the intact shards, and switches to the new database. The old one stays until [`Repair::delete_old`].
    ///
    /// # Errors
    /// Fails if a shard still needs a snapshot.
    pub fn finish(self) -> Result<(), RepairError> {
        if !self.damaged.is_empty() {
            return Err(SnapshotError::Incomplete.into());
        }
        self.intact.iter().try_for_each(|keyspace| self.copy(*keyspace))?;
        self.new.flush()?;
        drop((self.old, self.new));
        rename(&self.dir, STATE, OLD_STATE)?;
        Ok(rename(&self.dir, NEW_STATE, STATE)?)
    }

    /// Completes an interrupted switch, or deletes an unfinished database. Call it before opening the store.
    pub fn recover(dir: &Path) -> Result<(), OpenError> {
        if !dir.join(NEW_STATE).exists() {
            return Ok(());
        }
        let _lock = lock(dir)?;
        let is_switching = dir.join(OLD_STATE).exists() && !dir.join(STATE).exists();
        let done = if is_switching { rename(dir, NEW_STATE, STATE) } else { fs::remove_dir_all(dir.join(NEW_STATE)) };
        done.map_err(OpenError::io("cleaning up after a repair"))
    }

    /// Whether a repair has switched databases, and the old one still exists.
    pub fn is_finished(dir: &Path) -> bool {
        dir.join(OLD_STATE).exists()
    }

    /// Deletes the replaced database. Call it only after the store has opened with the new one.
    pub fn delete_old(dir: &Path) -> io::Result<()> {
        fs::remove_dir_all(dir.join(OLD_STATE))
    }

    fn write(&self, ops: Vec<WriteOp>) -> Result<(), EngineError> {
        self.new.write(WriteBatch { ops })
    }

    fn copy(&self, keyspace: Keyspace) -> Result<(), EngineError> {
        let (mut ops, mut bytes, mut written) = (Vec::new(), 0, Ok(()));
        self.old.scan(&keyspace_start(keyspace), &keyspace_start(keyspace + 1), false, &mut |key, value| {
            ops.push(WriteOp::Put(Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
            bytes += key.len() + value.len();
            if bytes >= CHUNK_BYTES {
                (written, bytes) = (self.write(std::mem::take(&mut ops)), 0);
            }
            written.is_ok()
        })?;
        written.and_then(|()| self.write(ops))
    }
}

fn put(key: Vec<u8>, value: Vec<u8>) -> WriteOp {
    WriteOp::Put(key.into(), value.into())
}

fn lock(dir: &Path) -> Result<Box<dyn DiskLock>, OpenError> {
    let lock = RealDisk::new(dir).lock("LOCK").map_err(OpenError::io("locking the data directory"))?;
    lock.ok_or_else(|| OpenError::Locked(dir.to_owned()))
}

fn rename(dir: &Path, from: &str, to: &str) -> io::Result<()> {
    fs::rename(dir.join(from), dir.join(to))?;
    File::open(dir)?.sync_all()
}
