//! The options that decide what is imported.

use std::collections::BTreeMap;
use std::path::PathBuf;

/// The contents of a `--map` file: an account for each user id, or an empty string for none.
pub type Overrides = BTreeMap<String, String>;

/// An export, and how to import it. It must be the same for the request and the run.
#[derive(Clone)]
pub struct Input {
    /// A ZIP archive, or the directory that it was unpacked to.
    pub path: PathBuf,
    /// The directory with the downloaded files of a Slack export.
    pub files: Option<PathBuf>,
    pub overrides: Overrides,
    /// Whether public channels become private rooms.
    pub private: bool,
    /// Whether unmatched users get accounts that their first sign-in claims.
    pub create_accounts: bool,
    /// Replaces the export's own name for the installation that made it.
    pub workspace: Option<String>,
    /// Larger files are left out.
    pub max_file_bytes: u64,
}
