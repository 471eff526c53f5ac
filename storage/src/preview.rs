//! Reads a data directory's identity and incarnations without opening the store.

use crate::disk::Disk;
use crate::error::OpenError;
use crate::identity::Identity;
use crate::incarnations::Incarnations;
use crate::log;

/// The information that can be read from a data directory without opening or modifying it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Preview {
    pub identity: Identity,
    pub incarnations: Incarnations,
    /// The sequence number of the log's last record.
    pub last_lsn: u64,
}

impl Preview {
    /// Reads the preview of a directory. Returns `None` if the directory is new or in use.
    ///
    /// # Errors
    /// Fails if the files cannot be read. Opening the store gives a more detailed error.
    pub fn of(disk: &dyn Disk) -> Result<Option<Self>, OpenError> {
        let Some(identity) = Identity::read(disk)? else { return Ok(None) };
        let Some(_lock) = disk.lock("LOCK").map_err(OpenError::io("locking the data directory"))? else {
            return Ok(None);
        };
        Ok(Some(Self {
            identity,
            incarnations: Incarnations::read(disk)?,
            last_lsn: log::last_record(disk, identity.store)?,
        }))
    }
}
