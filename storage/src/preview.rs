//! Reads a data directory's identity and lives without opening it.

use crate::disk::Disk;
use crate::error::OpenError;
use crate::identity::Identity;
use crate::lives::Lives;
use crate::log;

/// What can be read of a data directory without opening or changing it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Preview {
    /// Whose it is.
    pub identity: Identity,
    /// The node's lives, and what it has noted of others'.
    pub lives: Lives,
    /// The number of the log's last record.
    pub found: u64,
}

impl Preview {
    /// Looks at a directory; none if it is new, or in use.
    ///
    /// # Errors
    /// What it says can't be read. Opening it tells more.
    pub fn of(disk: &dyn Disk) -> Result<Option<Self>, OpenError> {
        let Some(identity) = Identity::read(disk)? else { return Ok(None) };
        let Some(_lock) = disk.lock("LOCK").map_err(OpenError::io("locking the data directory"))? else {
            return Ok(None);
        };
        Ok(Some(Self { identity, lives: Lives::read(disk)?, found: log::last_record(disk, identity.store)? }))
    }
}
