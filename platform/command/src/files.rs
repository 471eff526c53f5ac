//! Writes small files atomically, and creates private directories.

use std::fs::{self, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::exit::Failure;

/// Writes a file atomically, readable by every user who can access its directory.
pub fn write(path: &Path, bytes: &[u8]) -> Result<()> {
    replace(path, bytes, 0o644)
}

/// Writes a file atomically, readable only by its owner.
pub fn write_private(path: &Path, bytes: &[u8]) -> Result<()> {
    replace(path, bytes, 0o600)
}

/// Writes a private file. Refuses to overwrite an existing file, which may be the only copy of a key.
pub fn write_new(path: &Path, text: &str) -> Result<()> {
    if path.exists() {
        let message = format!(
            "{} already exists; choose another file, or move it away if it is no longer needed",
            path.display()
        );
        return Err(Failure::usage(message).into());
    }
    write_private(path, text.as_bytes())
}

/// Creates a directory that only its owner can access.
pub fn private_directory(path: &Path) -> Result<()> {
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
        .with_context(|| format!("cannot create the directory {}", path.display()))
}

fn replace(path: &Path, bytes: &[u8], mode: u32) -> Result<()> {
    let mut temp_path = path.as_os_str().to_owned();
    temp_path.push(format!(".{}", std::process::id()));
    let temp_path = PathBuf::from(temp_path);
    // Remove any temporary file of an earlier process with the same pid, because it may have different permissions.
    let _ = fs::remove_file(&temp_path);
    let write = || -> std::io::Result<()> {
        let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&temp_path)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        fs::rename(&temp_path, path)
    };
    write().with_context(|| format!("cannot write {}", path.display()))
}
