//! Errors that keep a scan from reaching a verdict, or a scanner from passing its self-test.

use std::io;

/// The scan gave no verdict, so the file must be scanned again.
#[derive(Debug, thiserror::Error)]
pub enum ScanError {
    /// The scanner is unreachable or busy, or sent an invalid response.
    #[error("{scanner}: {why}")]
    Unavailable {
        /// The scanner's address.
        scanner: String,
        why: String,
    },
    #[error("cannot read the file: {0}")]
    Content(#[source] io::Error),
}

#[derive(Debug, thiserror::Error)]
pub enum SelfTestError {
    /// The scanner reported a test file as clean that it should have flagged. It must not be used.
    #[error("{scanner} reports {what} as clean, so it could miss viruses: {remedy}")]
    Unfit {
        /// The scanner's address.
        scanner: String,
        /// A description of the test file that the scanner missed.
        what: String,
        /// The change to the scanner's configuration that fixes the problem.
        remedy: String,
    },
    /// The self-test could not be completed, and should be retried.
    #[error(transparent)]
    Scan(#[from] ScanError),
}
