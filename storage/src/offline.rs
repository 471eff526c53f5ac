//! Read-only access to the data directory of a node that is not running.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::archive::PageSource;
use hansard_domain::{Rows, ShardId, Table};

use crate::disk::{Disk, DiskLock, RealDisk};
use crate::encryption::{Encryptor, Keyring, decrypt_value};
use crate::engine::{RocksEngine, RocksOptions, View, Visit};
use crate::error::{OpenError, StoreError};
use crate::identity::Identity;
use crate::state::archived::{Source, merged};
use crate::state::directory::{self, Keyspace, PREFIX, row_key};

/// A data directory that is open read-only. No node can start on it while this value exists.
pub struct OfflineStore {
    identity: Identity,
    shards: BTreeMap<ShardId, OfflineRows>,
    _lock: Option<Box<dyn DiskLock>>,
}

/// The rows of one shard as of the last flush. Later changes exist only in the log until the node starts again.
#[derive(Clone)]
pub struct OfflineRows {
    view: Arc<dyn View>,
    keyspace: Keyspace,
    encryptor: Option<Arc<Encryptor>>,
    source: Source,
}

impl OfflineRows {
    /// Like [`ShardRows::with_pages`](crate::ShardRows::with_pages).
    #[must_use]
    pub fn with_pages(self, source: Arc<dyn PageSource>) -> Self {
        Self { source: Some(source), ..self }
    }
}

impl OfflineStore {
    /// Opens a directory. `keys` is required if it is encrypted. Returns `None` if it is not a node's data directory.
    ///
    /// # Errors
    /// Fails if a node is running on the directory, if it cannot be read, or if a required key is missing.
    pub fn open(dir: &Path, keys: Option<&Keyring>) -> Result<Option<Self>, OpenError> {
        let disk: Arc<dyn Disk> = Arc::new(RealDisk::new(dir));
        let Some(identity) = Identity::read(disk.as_ref())? else { return Ok(None) };
        let lock = match disk.lock("LOCK") {
            Ok(None) => return Err(OpenError::Locked(dir.to_owned())),
            // No lock is needed, because no node can run on a read-only copy.
            Err(error) if matches!(error.kind(), ErrorKind::ReadOnlyFilesystem | ErrorKind::PermissionDenied) => None,
            lock => lock.map_err(OpenError::io("locking the data directory"))?,
        };
        let encryptor = Encryptor::open(&disk, keys)?;
        let mut shards = BTreeMap::new();
        if let Some(view) = RocksEngine::open_read_only(&dir.join("state"), &RocksOptions::default())? {
            let listed = directory::list(&*view).map_err(|error| OpenError::damaged(error.to_string(), "state/"))?;
            for (id, listed) in listed.into_iter().filter(|(_, listed)| !listed.row.removed) {
                shards.insert(
                    id,
                    OfflineRows {
                        view: view.clone(),
                        keyspace: listed.row.keyspace,
                        encryptor: encryptor.clone(),
                        source: None,
                    },
                );
            }
        }
        Ok(Some(Self { identity, shards, _lock: lock }))
    }

    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    pub fn shards(&self) -> &BTreeMap<ShardId, OfflineRows> {
        &self.shards
    }
}

impl Rows for OfflineRows {
    type Error = StoreError;

    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        Ok(merged(self, &self.source).get(table, key)?)
    }

    fn scan(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), StoreError> {
        Ok(merged(self, &self.source).scan(table, from, to, reverse, visit)?)
    }

    fn get_local(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let row = self.view.get(&row_key(self.keyspace, table as u8, key))?;
        Ok(decrypt_value(self.encryptor.as_deref(), &*self.view, self.keyspace, (table as u8, key), row)?)
    }

    fn scan_local(
        &self,
        table: Table,
        from: &[u8],
        to: &[u8],
        reverse: bool,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        let (from, to) = (row_key(self.keyspace, table as u8, from), row_key(self.keyspace, table as u8, to));
        let mut failed = None;
        self.view.scan(&from, &to, reverse, &mut |key, row| {
            let table_and_key = (table as u8, &key[PREFIX..]);
            let decrypted = self
                .encryptor
                .as_ref()
                .map(|encryptor| encryptor.decrypt_row(&*self.view, self.keyspace, table_and_key, row));
            match decrypted.transpose() {
                Ok(decrypted) => visit(table_and_key.1, decrypted.flatten().as_deref().unwrap_or(row)),
                Err(error) => {
                    failed = Some(error);
                    false
                }
            }
        })?;
        failed.map_or(Ok(()), |error| Err(error.into()))
    }
}
