//! Moves a node's data aside without deleting it, and moves prepared data into an empty directory.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use crate::damage::DamageMarker;
use crate::disk::{Disk, RealDisk, create_private_dir};
use crate::error::OpenError;
use crate::identity::{self, Identity};
use crate::{encryption, incarnations, repair, seeds};

/// The files and directories that hold a node's data. `IDENTITY` is moved last, so that an interrupted move can be
/// retried.
const FILES: [&str; 6] = ["log", "state", encryption::FILE, incarnations::FILE, seeds::FILE, identity::FILE];

/// Moves the data of `node` into a subdirectory of `dir`, so that the next start creates a new node. Returns that
/// subdirectory, or `None` if `dir` is empty or belongs to another node.
///
/// # Errors
/// Fails if the directory is in use or the file system fails. The call can be retried.
pub fn set_aside(dir: &Path, node: u64) -> Result<Option<PathBuf>, OpenError> {
    let disk = RealDisk::new(dir);
    if Identity::read(&disk)?.is_none_or(|identity| identity.node != node) {
        return Ok(None);
    }
    let lock = disk.lock("LOCK").map_err(OpenError::io("locking the data directory"))?;
    let _lock = lock.ok_or_else(|| OpenError::Locked(dir.to_owned()))?;
    let aside = dir.join(format!("kept-{node}"));
    let move_files = || -> io::Result<()> {
        create_private_dir(&aside)?;
        for name in
            [repair::OLD_STATE, DamageMarker::Damaged.name(), DamageMarker::Repair.name()].into_iter().chain(FILES)
        {
            match fs::rename(dir.join(name), aside.join(name)) {
                // An earlier attempt already moved the file, or it never existed.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                moved => moved?,
            }
            File::open(&aside)?.sync_all()?;
            File::open(dir)?.sync_all()?;
        }
        Ok(())
    };
    move_files().map_err(OpenError::io(format!("moving the data of node {node} aside")))?;
    Ok(Some(aside))
}

/// Moves the data prepared in the subdirectory `staging` into `dir`, which must hold no node's data, and deletes
/// `staging`. `IDENTITY` is moved last, so a partly filled directory is refused at start, and can be emptied and
/// rebuilt.
///
/// # Errors
/// Fails if `dir` is in use or the file system fails.
pub fn put_in_place(staging: &Path, dir: &Path) -> Result<(), OpenError> {
    let lock = RealDisk::new(dir).lock("LOCK").map_err(OpenError::io("locking the data directory"))?;
    let _lock = lock.ok_or_else(|| OpenError::Locked(dir.to_owned()))?;
    let move_files = || -> io::Result<()> {
        for name in FILES {
            match fs::rename(staging.join(name), dir.join(name)) {
                // The other files are optional: a node creates them when it needs them.
                Err(error)
                    if error.kind() == io::ErrorKind::NotFound && !["log", "state", identity::FILE].contains(&name) => {
                }
                moved => moved?,
            }
            File::open(dir)?.sync_all()?;
        }
        fs::remove_dir_all(staging)
    };
    move_files().map_err(OpenError::io(format!("moving the rebuilt data into {}", dir.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise stale-nodes-stay-out.
    #[test]
    fn set_aside_preserves_files_of_matching_node_only() {
        let dir = tempfile::tempdir().unwrap();
        let disk = RealDisk::new(dir.path());
        Identity::new([1; 16], 7).write(&disk).unwrap();
        fs::create_dir(dir.path().join("log")).unwrap();
        fs::write(dir.path().join("log/entry"), "the last copy").unwrap();
        assert_eq!(set_aside(dir.path(), 8).unwrap(), None);
        let lock = disk.lock("LOCK").unwrap();
        assert!(matches!(set_aside(dir.path(), 7), Err(OpenError::Locked(_))));
        drop(lock);
        let aside = set_aside(dir.path(), 7).unwrap().expect("the directory belongs to node 7");
        assert_eq!(fs::read_to_string(aside.join("log/entry")).unwrap(), "the last copy");
        assert_eq!(Identity::read(&disk).unwrap(), None);
        assert_eq!(set_aside(dir.path(), 7).unwrap(), None, "a second call has nothing to move");
    }
}
