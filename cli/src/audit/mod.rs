//! `hansard audit`: the commands for records officers and auditors.

mod archived_pages;
mod args;
mod collect;
mod compliance;
mod confirmations;
mod exports;
mod forget;
mod keys;
mod partitions;
mod quarantine;
mod queue;
mod report;
mod retention;
mod show;
mod verify;
mod watch;

use anyhow::Result;
use clap::Subcommand;

use self::compliance::ComplianceCommand;
pub(crate) use self::show::{describe_keep_at_least, describe_keep_less};
use crate::exit::Exit;
use crate::settings::worker::WorkerArgs;

#[derive(Debug, Subcommand)]
pub(crate) enum AuditCommand {
    /// Verify an export, a message proof, a witness directory or a stopped node's data.
    ///
    /// Checks that no entry was changed, removed or inserted, and reports the entries, period and signing keys that the
    /// check covers. It works offline: it recomputes every hash and compares the result with the nodes' signed
    /// checkpoints.
    ///
    /// To also detect a history that was entirely rewritten and signed again, pass trusted keys or checkpoints with
    /// --known. Exits with status 3 if verification fails.
    Verify(verify::VerifyArgs),
    /// Continuously verify the audit log of a running cluster.
    ///
    /// Recomputes the hashes as entries are added, and exits with an error at the first mismatch. It also exits, naming
    /// the shard, if a shard provides no verifiable checkpoint for --patience-seconds.
    Watch(Box<watch::WatchArgs>),
    /// Print the nodes' public signing keys, for use with `hansard audit verify --known`.
    Keys(Box<WorkerArgs>),
    #[command(flatten)]
    Compliance(Box<ComplianceCommand>),
}

pub(crate) async fn run(command: AuditCommand) -> Result<Exit> {
    match command {
        AuditCommand::Verify(args) => tokio::task::block_in_place(|| verify::run(&args)),
        AuditCommand::Watch(args) => watch::run(*args).await,
        AuditCommand::Keys(common) => keys::run(&common).await,
        AuditCommand::Compliance(command) => compliance::run(*command).await,
    }
}
