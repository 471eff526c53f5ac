//! Errors that keep a scan from reaching a verdict, or a scanner from passing its self-test.

use std::io;

/// A file was not judged, and is to be scanned again.
#[derive(Debug, thiserror::Error)]
pub enum ScanError {
    /// The scanner is away, busy, or says what nobody understands.
    #[error("{scanner}: {why}")]
    Unavailable {
        /// Its address.
        scanner: String,
        /// What went wrong.
        why: String,
    },
    /// The file itself could not be read.
    #[error("cannot read the file: {0}")]
    Content(#[source] io::Error),
}

/// A scanner has not shown that nothing passes it unseen.
#[derive(Debug, thiserror::Error)]
pub enum ProofError {
    /// It let something pass: no file may be judged by it.
    #[error("{scanner} reports {what} as clean, so it could miss viruses: {remedy}")]
    Unfit {
        /// Its address.
        scanner: String,
        /// What it let pass.
        what: String,
        /// What to change in its configuration.
        remedy: String,
    },
    /// Nothing is shown yet: ask again.
    #[error(transparent)]
    Scan(#[from] ScanError),
}
