//! Reads an unpacked export. Symbolic links are refused, because they could attach any of the operator's files.

use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use super::{Entry, Listing, Position, code_pages};
use crate::error::{Error, Problem};

pub(super) fn list(root: &Path, listing: &mut Listing) -> Result<(), Error> {
    let mut directories = vec![PathBuf::new()];
    while let Some(directory) = directories.pop() {
        let unreadable = |path: &Path, error| Error::at_path(&root.join(path), Problem::Unreadable(error));
        for child in fs::read_dir(root.join(&directory)).map_err(|error| unreadable(&directory, error))? {
            let child = child.map_err(|error| unreadable(&directory, error))?;
            let on_disk = directory.join(child.file_name());
            let raw = on_disk.as_os_str().as_bytes();
            let name: Vec<String> = code_pages::components(raw).map(code_pages::default_name).collect();
            let Some(path) = listing.admit(&name.join("/"))? else { continue };
            // This does not follow a link.
            let metadata = child.metadata().map_err(|error| unreadable(&on_disk, error))?;
            if metadata.is_dir() {
                directories.push(on_disk);
            } else if metadata.is_file() {
                let position = Position::Disk(on_disk.as_path().into());
                listing.entries.push(Entry::new(path, raw, metadata.len(), position));
            } else {
                return Err(listing.error(&path, Problem::SpecialFile));
            }
        }
    }
    Ok(())
}

/// Opens a file that was listed, unless something else has replaced it.
pub(super) fn open(path: &Path) -> Result<File, Problem> {
    if !fs::symlink_metadata(path).map_err(Problem::Unreadable)?.is_file() {
        return Err(Problem::SpecialFile);
    }
    File::open(path).map_err(Problem::Unreadable)
}
