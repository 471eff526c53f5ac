//! The errors that stop the index.

use std::path::PathBuf;

use hansard_record::RecordError;

#[derive(Debug, thiserror::Error)]
pub enum SearchError {
    #[error("another process is using the search index in {}: use a separate directory for this process", .0.display())]
    Locked(PathBuf),
    #[error("cannot use the search index in {}: {source}", .folder.display())]
    Folder { folder: PathBuf, source: std::io::Error },
    #[error("search index error: {0}")]
    Index(#[from] tantivy::TantivyError),
    /// A file of the index was damaged after it was opened.
    #[error("the search index is damaged: restart to rebuild it from the audit log")]
    Damaged,
    #[error(transparent)]
    Record(#[from] RecordError),
}
