//! Moves a node's data aside without deleting it, and moves prepared data into an empty directory.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use crate::disk::{Disk, RealDisk, create_private_dir};
use crate::error::OpenError;
use crate::identity::{self, Identity};
use crate::{lives, seal, seeds};

/// All that a node has in its directory, but for what holds nothing of it. Whose it is goes last: until then it can be gone on with.
const FILES: [&str; 6] = ["log", "state", seal::FILE, lives::FILE, seeds::FILE, identity::FILE];

/// Puts what is in `dir` into a directory beside it, if it is that of `node`, so that the next start is that of a new node. Where it is
/// then; none if the directory is another node's, or empty.
///
/// # Errors
/// The directory is in use, or the file system failed: try again.
pub fn set_aside(dir: &Path, node: u64) -> Result<Option<PathBuf>, OpenError> {
    let disk = RealDisk::new(dir);
    if Identity::read(&disk)?.is_none_or(|identity| identity.node != node) {
        return Ok(None);
    }
    let lock = disk.lock("LOCK").map_err(OpenError::io("locking the data directory"))?;
    let _lock = lock.ok_or_else(|| OpenError::Locked(dir.to_owned()))?;
    let aside = dir.join(format!("kept-{node}"));
    let put = || -> io::Result<()> {
        create_private_dir(&aside)?;
        for name in FILES {
            match fs::rename(dir.join(name), aside.join(name)) {
                // An attempt before this one put it there, or there was none.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                moved => moved?,
            }
            File::open(&aside)?.sync_all()?;
            File::open(dir)?.sync_all()?;
        }
        Ok(())
    };
    put().map_err(OpenError::io(format!("moving the data of node {node} aside")))?;
    Ok(Some(aside))
}

/// Gives `dir`, which has no node's data, what was made in a directory below it. Whose it is comes last: a directory that has less is
/// refused, and can be emptied and made anew. `made` goes.
///
/// # Errors
/// `dir` is in use, or the file system failed.
pub fn put_in_place(made: &Path, dir: &Path) -> Result<(), OpenError> {
    let lock = RealDisk::new(dir).lock("LOCK").map_err(OpenError::io("locking the data directory"))?;
    let _lock = lock.ok_or_else(|| OpenError::Locked(dir.to_owned()))?;
    let put = || -> io::Result<()> {
        for name in FILES {
            match fs::rename(made.join(name), dir.join(name)) {
                // What else there is a node writes when it has something to say.
                Err(error)
                    if error.kind() == io::ErrorKind::NotFound && !["log", "state", identity::FILE].contains(&name) => {
                }
                moved => moved?,
            }
            File::open(dir)?.sync_all()?;
        }
        fs::remove_dir_all(made)
    };
    put().map_err(OpenError::io(format!("moving the rebuilt data into {}", dir.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    // Promise stale-nodes-stay-out.
    #[test]
    fn only_the_named_nodes_files_go_aside_and_all_of_them_are_kept() {
        let dir = tempfile::tempdir().unwrap();
        let disk = RealDisk::new(dir.path());
        Identity::new([1; 16], 7).write(&disk).unwrap();
        fs::create_dir(dir.path().join("log")).unwrap();
        fs::write(dir.path().join("log/entry"), "the last copy").unwrap();
        assert_eq!(set_aside(dir.path(), 8).unwrap(), None);
        let held = disk.lock("LOCK").unwrap();
        assert!(matches!(set_aside(dir.path(), 7), Err(OpenError::Locked(_))));
        drop(held);
        let aside = set_aside(dir.path(), 7).unwrap().expect("it is that node's");
        assert_eq!(fs::read_to_string(aside.join("log/entry")).unwrap(), "the last copy");
        assert_eq!(Identity::read(&disk).unwrap(), None);
        assert_eq!(set_aside(dir.path(), 7).unwrap(), None, "once is enough");
    }
}
