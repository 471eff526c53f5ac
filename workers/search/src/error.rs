//! The errors that stop the index.

use std::path::PathBuf;

use hansard_record::RecordError;

/// Why the index cannot go on.
#[derive(Debug, thiserror::Error)]
pub enum SearchError {
    /// Another process writes to it.
    #[error("another process is using the search index in {}: use a separate directory for this process", .0.display())]
    Locked(PathBuf),
    /// The folder can't be used.
    #[error("cannot use the search index in {}: {source}", .folder.display())]
    Folder {
        /// Which.
        folder: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// The index can't be read or written.
    #[error("search index error: {0}")]
    Index(#[from] tantivy::TantivyError),
    /// A file of the index was damaged after it was opened.
    #[error("the search index is damaged: restart to rebuild it from the audit log")]
    Damaged,
    /// The record can't be followed.
    #[error(transparent)]
    Record(#[from] RecordError),
}
