//! Errors in writing or reading an export.

use std::error::Error;
use std::{fmt, io};

use hansard_domain::IdError;

pub(crate) type Result<T, E = ExportError> = std::result::Result<T, E>;

#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// The export cannot be made as requested. The message gives the reason and the remedy.
    #[error("{0}")]
    Refused(String),
    /// The requested data is not in the audit log.
    #[error("{0}")]
    NotFound(String),
    /// No signed checkpoint covers the requested entries.
    #[error("no signed checkpoint covers these entries yet; try again, or see the alert HansardCheckpointsBehind")]
    Unsigned,
    /// This release cannot decode the cluster's response.
    #[error("{0}; use the same release as the cluster, or report a bug")]
    Unreadable(String),
    #[error("{doing}")]
    Failed { doing: String, source: Box<dyn Error + Send + Sync> },
    #[error(transparent)]
    Io(#[from] io::Error),
    /// A line is not valid JSON.
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error(transparent)]
    Text(#[from] fmt::Error),
    /// The manifest contains an invalid shard id.
    #[error(transparent)]
    Id(#[from] IdError),
}

/// Adds a description of the failed operation to an error.
pub(crate) trait ErrorContext<T> {
    fn doing(self, what: impl FnOnce() -> String) -> Result<T>;
}

impl<T, E: Error + Send + Sync + 'static> ErrorContext<T> for Result<T, E> {
    fn doing(self, what: impl FnOnce() -> String) -> Result<T> {
        self.map_err(|source| ExportError::Failed { doing: what(), source: source.into() })
    }
}
