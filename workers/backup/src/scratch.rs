//! The directory into which `hansard backup verify` restores. All runs share it, so that each run removes any
//! unencrypted audit log that an aborted run left behind.

use std::fs::{self, DirBuilder};
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hansard_command::exit::Failure;

const NAME: &str = "hansard-verify";

/// Creates or reuses the private scratch directory inside `dir`, which other users may share.
pub(super) fn folder(dir: &Path) -> Result<PathBuf> {
    let folder = dir.join(NAME);
    let unusable = || format!("cannot create {}; choose another directory with --scratch", folder.display());
    let mut private = DirBuilder::new();
    private.mode(0o700).recursive(true).create(dir).with_context(unusable)?;
    match private.recursive(false).create(&folder) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
        created => {
            created.with_context(unusable)?;
            return Ok(folder);
        }
    }
    // Another user who owned the folder could read what is put into it, or redirect it.
    let is_ours = |found: fs::Metadata| found.is_dir() && found.uid() == rustix::process::geteuid().as_raw();
    if !fs::symlink_metadata(&folder).is_ok_and(is_ours) {
        let what = format!("{} is not a directory that you own; choose another with --scratch", folder.display());
        return Err(Failure::refused(what).into());
    }
    Ok(folder)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn scratch_directory_is_reused_but_symlink_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let scratch = dir.path().join("not/there");
        let created = folder(&scratch).unwrap();
        assert_eq!(fs::metadata(&created).unwrap().permissions().mode() & 0o777, 0o700);
        assert_eq!(folder(&scratch).unwrap(), created);
        fs::remove_dir(&created).unwrap();
        symlink(dir.path(), &created).unwrap();
        assert!(folder(&scratch).unwrap_err().is::<Failure>(), "a symlink is refused");
    }
}
