//! Restricts files and directories to the OS user that Hansard runs as.
//!
//! The exception is a directory with the set-group-ID bit, which is deliberately shared with a group. Kubernetes
//! prepares a volume for `fsGroup` this way. The group then keeps its permissions, and may read new files. Files below
//! a directory that other users cannot enter need no restrictions of their own.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::Path;

const SET_GROUP_ID: u32 = 0o2000;
/// The group's read permission bits for a directory and for a file.
const GROUP_READS: [u32; 2] = [0o050, 0o040];

/// Durably creates a directory unless it exists, and removes other users' access to it.
pub(crate) fn create_private_dir(dir: &Path) -> io::Result<()> {
    create(dir)?;
    let mode = fs::metadata(dir)?.permissions().mode() & 0o7777;
    let private = mode & !(if mode & SET_GROUP_ID == 0 { 0o077 } else { 0o007 });
    if private != mode
        && let Err(error) = fs::set_permissions(dir, Permissions::from_mode(private))
    {
        // A volume's top directory often belongs to root. Files created inside it are still private.
        tracing::warn!(%error, dir = %dir.display(), "other users can list this directory: restrict its permissions (chmod o= DIR)");
    }
    Ok(())
}

/// Returns the permission bits for a new file in `dir`.
pub(super) fn file_mode(dir: &Path) -> io::Result<u32> {
    let shared = fs::metadata(dir)?.permissions().mode() & SET_GROUP_ID != 0;
    Ok(if shared { 0o600 | GROUP_READS[1] } else { 0o600 })
}

/// Creates a directory unless it exists, and syncs its parent to make the name durable. The parent of an existing empty
/// directory is synced too, because its creator may have crashed before doing so.
fn create(dir: &Path) -> io::Result<()> {
    if fs::read_dir(dir).is_ok_and(|mut inside| inside.next().is_some()) {
        return Ok(());
    }
    let parent = dir.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if !parent.exists() {
        create(parent)?;
    }
    match DirBuilder::new().mode(0o700).create(dir) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        Err(_) => {}
        Ok(()) => {
            // The set-group-ID bit is inherited from the parent.
            let mode = fs::metadata(dir)?.permissions().mode();
            if mode & SET_GROUP_ID != 0 {
                fs::set_permissions(dir, Permissions::from_mode(mode | GROUP_READS[0]))?;
            }
        }
    }
    match File::open(parent).and_then(|parent| parent.sync_all()) {
        // Without read permission, the parent cannot be synced.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(()),
        synced => synced,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o7777
    }

    // Promise secrets-stay-secret.
    #[test]
    fn new_and_existing_directories_are_made_private() {
        let top = tempfile::tempdir().unwrap();
        let new = top.path().join("a/b");
        create_private_dir(&new).unwrap();
        assert_eq!(mode(&new), 0o700);
        fs::set_permissions(&new, Permissions::from_mode(0o755)).unwrap();
        create_private_dir(&new).unwrap();
        assert_eq!((mode(&new), file_mode(&new).unwrap()), (0o700, 0o600));
    }

    // Promise secrets-stay-secret.
    #[test]
    fn setgid_directory_keeps_group_access() {
        let volume = tempfile::tempdir().unwrap();
        fs::set_permissions(volume.path(), Permissions::from_mode(0o2775)).unwrap();
        create_private_dir(volume.path()).unwrap();
        assert_eq!(mode(volume.path()), 0o2770);
        let data = volume.path().join("data");
        create_private_dir(&data).unwrap();
        assert_eq!((mode(&data), file_mode(&data).unwrap()), (0o2750, 0o640));
    }
}
