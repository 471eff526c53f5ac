//! Checks that the disk has room for a rebuild.

use std::path::Path;
use std::{fs, io};

use hansard_storage::{Disk, FreshIdentity, Options, RealDisk};

use super::{RebuildError, WORK_DIR};

/// Fails unless the data directory's disk has room for `bytes`, plus the free space that a node needs to accept
/// messages.
pub(super) fn check(data: &Path, bytes: u64) -> Result<(), RebuildError> {
    let io = |source| RebuildError::Io { what: format!("checking the free space in {}", data.display()), source };
    let existing = data.ancestors().find(|dir| dir.exists()).unwrap_or(Path::new("."));
    // Leftovers of an aborted attempt count as free, since they are removed before the next attempt.
    let leftovers = used_bytes(&data.join(WORK_DIR)).map_err(io)?;
    let free = RealDisk::new(existing).free_bytes().map_err(io)?.saturating_add(leftovers);
    let options = Options::new(data, FreshIdentity { store: [0; 16], node: 0 });
    let needed = bytes.saturating_add(options.stop_accepting_below);
    if free < needed { Err(RebuildError::Full { data: data.to_owned(), free, needed }) } else { Ok(()) }
}

/// Estimates the bytes that `copied` of a directory's `held` shards take. All shards share the same files, so each is
/// assumed to be the same size.
pub(super) fn share(directory: &Path, copied: usize, held: usize) -> Result<u64, RebuildError> {
    let what = || format!("measuring the size of {}", directory.display());
    let bytes = used_bytes(directory).map_err(|source| RebuildError::Io { what: what(), source })?;
    Ok(bytes / held.max(1) as u64 * copied as u64)
}

/// Returns the total size of a data directory's tables, blob files and log, in bytes, or 0 if it has none.
fn used_bytes(data: &Path) -> io::Result<u64> {
    let mut bytes = 0_u64;
    for part in ["state", "log"] {
        let files = match fs::read_dir(data.join(part)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            files => files?,
        };
        for file in files {
            match file?.metadata() {
                // The store is open and may delete files meanwhile.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                found => bytes = bytes.saturating_add(found?.len()),
            }
        }
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates a sparse file of this length.
    fn put(file: &Path, bytes: u64) {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::File::create(file).unwrap().set_len(bytes).unwrap();
    }

    #[test]
    fn leftovers_of_aborted_rebuild_count_as_free_space() {
        let folder = tempfile::tempdir().unwrap();
        let free = RealDisk::new(folder.path()).free_bytes().unwrap();
        assert!(matches!(check(folder.path(), free), Err(RebuildError::Full { .. })));
        put(&folder.path().join(WORK_DIR).join("state/000009.blob"), 1 << 40);
        check(folder.path(), free).unwrap();
    }

    #[test]
    fn size_estimate_is_copied_shards_share_of_data_files() {
        let folder = tempfile::tempdir().unwrap();
        let (directory, files) = (folder.path().to_owned(), ["state/7.sst", "state/8.blob", "log/1.seg", "BALLAST"]);
        assert_eq!(share(&directory, 0, 0).unwrap(), 0);
        files.iter().zip([100, 700, 100, 9]).for_each(|(file, bytes)| put(&directory.join(file), bytes));
        assert_eq!([share(&directory, 9, 9).unwrap(), share(&directory, 3, 9).unwrap()], [900, 300]);
    }
}
