//! The command line of `hansard import`.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::{Args, Subcommand};
use hansard_importer::{Input, read_overrides};

use crate::connect::{ConnectArgs, RetryArgs};
use crate::output::print::shell_word;

/// The default of the routers' setting `files_max_bytes`.
const MAX_FILE_BYTES: u64 = 256 << 20;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub(crate) struct ImportArgs {
    #[command(subcommand)]
    pub(super) command: Option<ImportCommand>,
    #[command(flatten)]
    pub(super) run: RunArgs,
    #[command(flatten)]
    pub(super) options: ConnectArgs,
}

#[derive(Debug, Subcommand)]
pub(super) enum ImportCommand {
    /// Read an export, and report what an import would do. Changes nothing.
    ///
    /// Reports the matched and unmatched users, changes of access, what would be left out or refused, what retention
    /// would erase at once, and how long the import takes. Exits with status 1 if the export is damaged.
    Check(CheckArgs),
    /// Download the files that a Slack export links to.
    ///
    /// Do this before the import, because a later import can only add a message's files in a reply. Files
    /// that the directory already has are skipped, unless they differ from the size or type that the export states.
    /// Exits with status 1 if a file could not be downloaded.
    Fetch(FetchArgs),
    /// Request the import of an export. Requires approval by a second operator.
    ///
    /// The approval covers this file, this mapping of users to accounts and the omission of unusable records. It lasts
    /// seven days.
    Request {
        #[command(flatten)]
        export: ExportArgs,
        #[command(flatten)]
        retry: RetryArgs,
    },
    /// Run an approved import. `hansard import FILE` does the same.
    ///
    /// If it stops, run it again: it continues, and adds nothing twice. Exits with status 0 when the import has
    /// finished, even if the report lists items that were left out, and with status 3 if it is not approved or
    /// a room's access must be corrected first.
    Run(RunArgs),
    /// List imports and their status.
    List,
    /// Cancel an import. History that it has already written remains.
    Cancel {
        /// The import's number, as shown by `hansard import list`.
        number: u64,
        #[command(flatten)]
        retry: RetryArgs,
    },
    /// Remove what an import has added. Requires approval by a second operator.
    ///
    /// The first run requests the approval. After that, the command erases the import's messages, reactions and files,
    /// and ends the memberships that it made. Messages under a legal hold or a minimum retention period are only hidden
    /// from users; the command then exits with status 3. Run it again to erase them when that has ended.
    Withdraw {
        /// The import's number, as shown by `hansard import list`.
        number: u64,
        #[command(flatten)]
        retry: RetryArgs,
    },
}

/// The options that decide what is imported. They must be the same for the request and the run.
#[derive(Debug, Clone, Args)]
pub(super) struct ExportArgs {
    /// The export: a ZIP archive, or the directory that it was unpacked to.
    // Optional only because `hansard import` has no FILE of its own when a subcommand follows.
    #[arg(required = true)]
    file: Option<PathBuf>,
    /// The directory into which `hansard import fetch` has downloaded a Slack export's files.
    #[arg(long, value_name = "DIR")]
    pub(super) files: Option<PathBuf>,
    /// A TOML file that assigns the export's users to accounts, with lines such as U012AB = "ann@example.com". It
    /// overrides matching by e-mail address. An empty value leaves the user unmatched.
    #[arg(long, value_name = "FILE")]
    pub(super) map: Option<PathBuf>,
    /// Import public channels as private rooms, which only their members can read.
    #[arg(long)]
    pub(super) private: bool,
    /// Create an account for each employee who has none. The first sign-in with the same verified e-mail address claims
    /// it, with its history.
    #[arg(long)]
    pub(super) create_accounts: bool,
    /// A name for the installation that made the export. Exports with the same name fill the same rooms [default:
    /// Slack's team id, or `mattermost`].
    #[arg(long, value_name = "NAME")]
    pub(super) workspace: Option<String>,
    /// Leave out files that are larger than this. Set it to the routers' `files_max_bytes`, or to 0 to import no files.
    #[arg(long, value_name = "BYTES", default_value_t = MAX_FILE_BYTES)]
    pub(super) max_file_bytes: u64,
}

impl ExportArgs {
    pub(super) fn path(&self) -> &Path {
        self.file.as_deref().expect("clap requires FILE")
    }

    /// Reads the `--map` file, and returns the importer's options.
    pub(super) fn input(&self) -> Result<Input> {
        Ok(Input {
            path: self.path().to_owned(),
            files: self.files.clone(),
            overrides: read_overrides(self.map.as_deref())?,
            private: self.private,
            create_accounts: self.create_accounts,
            workspace: self.workspace.clone(),
            max_file_bytes: self.max_file_bytes,
        })
    }

    /// Returns the command line that repeats these options, for a subcommand such as `request`.
    pub(super) fn command_line(&self, subcommand: &str) -> String {
        let text = |path: &Path| path.to_string_lossy().into_owned();
        let mut line = format!("hansard import {subcommand} {}", shell_word(&text(self.path())));
        let max_file_bytes = (self.max_file_bytes != MAX_FILE_BYTES).then(|| self.max_file_bytes.to_string());
        for (flag, value) in [
            ("--files", self.files.as_deref().map(text)),
            ("--map", self.map.as_deref().map(text)),
            ("--workspace", self.workspace.clone()),
            ("--max-file-bytes", max_file_bytes),
        ] {
            if let Some(value) = value {
                line += &format!(" {flag} {}", shell_word(&value));
            }
        }
        if self.private {
            line += " --private";
        }
        if self.create_accounts {
            line += " --create-accounts";
        }
        line
    }
}

#[derive(Debug, Args)]
pub(super) struct CheckArgs {
    #[command(flatten)]
    pub(super) export: ExportArgs,
    /// Check only the export, without connecting to a cluster. This is the default if no router is specified.
    #[arg(long)]
    pub(super) offline: bool,
    /// Write the mapping of all users to a new file, which you can edit and pass to --map.
    #[arg(long, value_name = "FILE", conflicts_with = "offline")]
    pub(super) write_map: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(super) struct RunArgs {
    #[command(flatten)]
    pub(super) export: ExportArgs,
    /// The home office of the new rooms, or `*` for company-wide rooms [default: the router's office].
    #[arg(long, value_name = "SITE")]
    pub(super) home: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct FetchArgs {
    /// The Slack export: a ZIP archive, or the directory that it was unpacked to.
    pub(super) file: PathBuf,
    /// The directory for the files. It is created if it does not exist.
    #[arg(long, value_name = "DIR")]
    pub(super) files: PathBuf,
    /// Download only from this server, such as https://files.example.com. Can be repeated [default: HTTPS servers under
    /// slack.com].
    #[arg(long, value_name = "URL")]
    pub(super) file_host: Vec<String>,
    /// An HTTP proxy for the downloads, such as http://proxy.example.com:3128.
    #[arg(long, value_name = "URL")]
    pub(super) proxy: Option<String>,
    /// Skip files that are larger than this.
    #[arg(long, value_name = "BYTES", default_value_t = MAX_FILE_BYTES)]
    pub(super) max_file_bytes: u64,
}
