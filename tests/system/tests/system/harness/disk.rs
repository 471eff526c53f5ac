//! Searches the files that a cluster has written.

use std::path::{Path, PathBuf};
use std::process::Command;

/// Returns the files below `folder` that contain `text`. It uses grep, because test code is not optimised.
pub fn files_with(folder: &Path, text: &str) -> Vec<PathBuf> {
    assert!(folder.exists(), "{} does not exist", folder.display());
    let found = Command::new("grep").env("LC_ALL", "C").args(["-rlFe", text]).arg(folder).output().unwrap();
    String::from_utf8(found.stdout).unwrap().lines().map(PathBuf::from).collect()
}
