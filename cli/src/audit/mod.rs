//! `hansard audit`: the commands of records officers and auditors. Those that check the record are in `verify`.

mod args;
mod collect;
mod compliance;
mod confirmations;
mod cuts;
mod exports;
mod forget;
mod quarantine;
mod queue;
mod report;
mod retention;
mod show;

use anyhow::Result;
use clap::Subcommand;

use self::args::ComplianceCommand;
pub(crate) use self::show::{at_least, keep_less};
use crate::exit::Exit;
use crate::settings::worker::WorkerArgs;
use crate::verify::command::{self, VerifyArgs};
use crate::verify::{keys, watch};

/// What can be checked.
#[derive(Debug, Subcommand)]
pub(crate) enum AuditCommand {
    /// Check an export, the proof of a message, a witness's folder, or the folder of a node that is stopped: that nothing was changed, left out or
    /// put in. It says of what it speaks, until when, and by whose keys.
    ///
    /// It needs no cluster and trusts none: all hashes are computed again, and compared with what the nodes have signed. With --known also a
    /// history is found out that was written anew as a whole.
    Verify(VerifyArgs),
    /// Watch a running cluster: compute its records' hashes again as they grow, and say at once when something does not fit.
    ///
    /// It ends as well when a shard shows no checkpoint that can be verified for as long as --patience-seconds, and says which.
    Watch(Box<watch::WatchArgs>),
    /// Print what the nodes sign with, to be handed to those who will verify exports.
    Keys(Box<WorkerArgs>),
    #[command(flatten)]
    Compliance(Box<ComplianceCommand>),
}

/// Runs what was asked for.
pub(crate) async fn run(command: AuditCommand) -> Result<Exit> {
    match command {
        AuditCommand::Verify(args) => tokio::task::block_in_place(|| command::run(&args)),
        AuditCommand::Watch(args) => watch::run(*args).await,
        AuditCommand::Keys(common) => keys::run(&common).await,
        AuditCommand::Compliance(command) => compliance::run(*command).await,
    }
}
