//! Errors in writing or reading an export.

use std::error::Error;
use std::{fmt, io};

use hansard_domain::IdError;

pub(crate) type Result<T, E = ExportError> = std::result::Result<T, E>;

/// Why an export was not written, or cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// It can't be done as it was asked for: why, and what to do.
    #[error("{0}")]
    Refused(String),
    /// What was to be exported is not on the record.
    #[error("{0}")]
    NotFound(String),
    /// No checkpoint covers what was to be exported.
    #[error("no signed checkpoint covers these entries yet; try again, or see the alert HansardCheckpointsBehind")]
    Unsigned,
    /// The cluster's answer makes no sense to this release.
    #[error("{0}; use the same release as the cluster, or report a bug")]
    Unreadable(String),
    /// Something failed on the way.
    #[error("{doing}")]
    Failed {
        /// What was being done.
        doing: String,
        /// Why it failed.
        source: Box<dyn Error + Send + Sync>,
    },
    /// A file can't be read or written.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// A line is no JSON.
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    /// A page can't be put into words.
    #[error(transparent)]
    Text(#[from] fmt::Error),
    /// The manifest names a shard by something that is no id.
    #[error(transparent)]
    Id(#[from] IdError),
}

/// Adds to an error what was being done.
pub(crate) trait ErrorContext<T> {
    fn doing(self, what: impl FnOnce() -> String) -> Result<T>;
}

impl<T, E: Error + Send + Sync + 'static> ErrorContext<T> for Result<T, E> {
    fn doing(self, what: impl FnOnce() -> String) -> Result<T> {
        self.map_err(|source| ExportError::Failed { doing: what(), source: source.into() })
    }
}
