//! Keeps what is on disk private to the user that Hansard runs as.
//!
//! The one exception is a folder that is shared with a group on purpose, which its set-group-ID bit says: so Kubernetes prepares a volume
//! for `fsGroup`. There the group keeps what it may, and may read what is new. What is below a folder that others can't enter needs
//! no rights of its own.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::Path;

const SET_GROUP_ID: u32 = 0o2000;
/// A folder that the group may read, and a file.
const GROUP_READS: [u32; 2] = [0o050, 0o040];

/// Makes a folder, durably, unless it is there, and closes it to others.
pub(crate) fn create_private_dir(dir: &Path) -> io::Result<()> {
    create(dir)?;
    let mode = fs::metadata(dir)?.permissions().mode() & 0o7777;
    let private = mode & !(if mode & SET_GROUP_ID == 0 { 0o077 } else { 0o007 });
    if private != mode
        && let Err(error) = fs::set_permissions(dir, Permissions::from_mode(private))
    {
        // A volume's own folder often belongs to root; what is made in it is closed all the same.
        tracing::warn!(%error, dir = %dir.display(), "other users can list this directory: restrict its permissions (chmod o= DIR)");
    }
    Ok(())
}

/// The rights of a new file in a folder.
pub(super) fn file_mode(dir: &Path) -> io::Result<u32> {
    let shared = fs::metadata(dir)?.permissions().mode() & SET_GROUP_ID != 0;
    Ok(if shared { 0o600 | GROUP_READS[1] } else { 0o600 })
}

/// Makes a folder unless it is there. Its name is durable once the folder above was synced, which somebody who made it may not have
/// come to while it is empty.
fn create(dir: &Path) -> io::Result<()> {
    if fs::read_dir(dir).is_ok_and(|mut inside| inside.next().is_some()) {
        return Ok(());
    }
    let above = dir.parent().filter(|above| !above.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if !above.exists() {
        create(above)?;
    }
    match DirBuilder::new().mode(0o700).create(dir) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        Err(_) => {}
        Ok(()) => {
            // The bit comes from the folder above.
            let mode = fs::metadata(dir)?.permissions().mode();
            if mode & SET_GROUP_ID != 0 {
                fs::set_permissions(dir, Permissions::from_mode(mode | GROUP_READS[0]))?;
            }
        }
    }
    match File::open(above).and_then(|above| above.sync_all()) {
        // Who may not read it can't sync it.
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
    fn a_folder_is_closed_to_others_whether_it_is_new_or_was_there() {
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
    fn a_folder_that_is_shared_with_a_group_stays_so() {
        let volume = tempfile::tempdir().unwrap();
        fs::set_permissions(volume.path(), Permissions::from_mode(0o2775)).unwrap();
        create_private_dir(volume.path()).unwrap();
        assert_eq!(mode(volume.path()), 0o2770);
        let data = volume.path().join("data");
        create_private_dir(&data).unwrap();
        assert_eq!((mode(&data), file_mode(&data).unwrap()), (0o2750, 0o640));
    }
}
