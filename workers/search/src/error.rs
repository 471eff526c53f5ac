//! The errors that stop the index.

use std::path::PathBuf;

use hansard_record::RecordError;

/// Why the index cannot go on.
#[derive(Debug, thiserror::Error)]
pub enum SearchError {
    /// Another process writes to it.
    #[error("another process keeps the search index in {}: give this one a folder of its own", .0.display())]
    Locked(PathBuf),
    /// The folder can't be used.
    #[error("the search index in {}: {source}", .folder.display())]
    Folder {
        /// Which.
        folder: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// The index can't be read or written.
    #[error("the search index: {0}")]
    Index(#[from] tantivy::TantivyError),
    /// A file of the index was damaged after it was opened.
    #[error("the search index is damaged: the next start makes it anew from the record")]
    Damaged,
    /// The record can't be followed.
    #[error(transparent)]
    Record(#[from] RecordError),
}
