//! A file store in a local directory, for this crate's tests.

use crate::Files;
use crate::metadata::UploadMetadata;

pub(crate) fn store() -> (tempfile::TempDir, Files) {
    let folder = tempfile::tempdir().unwrap();
    let files = Files::open(folder.path().join("files").to_str().unwrap()).unwrap();
    (folder, files)
}

pub(crate) fn metadata(bytes: usize) -> UploadMetadata {
    UploadMetadata { name: "notes.txt".into(), bytes: bytes as u64, uploader: [7; 16], started_s: 1 }
}

/// Generates lowercase letters in an irregular pattern, so that a read at the wrong offset is noticed.
pub(crate) fn text(bytes: usize) -> Vec<u8> {
    (0..bytes).map(|at| b'a' + (at * at / 1_000 % 26) as u8).collect()
}
