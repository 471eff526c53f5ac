//! Removes the temporary files that an interrupted write leaves in a directory store. Listings do not show them.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::{fs, io};

/// Deletes the temporary files below `dir` that were last written before `before_s` (Unix seconds). Blocks.
pub fn remove_staging_files(dir: &Path, before_s: i64) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        match visit(&entry?, before_s) {
            // Another process has renamed or deleted it.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            visited => visited?,
        }
    }
    Ok(())
}

fn visit(entry: &fs::DirEntry, before_s: i64) -> io::Result<()> {
    if entry.file_type()?.is_dir() {
        return remove_staging_files(&entry.path(), before_s);
    }
    let name = entry.file_name();
    let is_staged = name.to_string_lossy().rsplit_once('#').is_some_and(|(_, number)| number.parse::<u64>().is_ok());
    if is_staged && entry.metadata()?.mtime() < before_s { fs::remove_file(entry.path()) } else { Ok(()) }
}
