//! `hansard backup`: takes, lists and verifies backups, and restores a backup as a new cluster.

pub(crate) mod args;
mod create;
mod list;
mod plan;
mod recover;
mod recover_office;
mod restore;
mod restore_shard;
mod verify;

use anyhow::Result;
use clap::Subcommand;
use hansard_command::descriptors;

use self::args::StoresArgs;
use self::create::CreateArgs;
use self::plan::PlanArgs;
pub(crate) use self::recover::{RecoverArgs, run as recover};
pub(crate) use self::recover_office::{RecoverOfficeArgs, run as recover_office};
use self::restore::RestoreArgs;
use self::restore_shard::RestoreShardArgs;
use self::verify::VerifyArgs;
use crate::exit::Exit;
use crate::output::Output;

/// The subcommands of `hansard backup`.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// Back up a running cluster.
    ///
    /// The first backup is full, and later ones are incremental. Requires a worker certificate.
    ///
    /// If some shards are unreachable, the command backs up the others and exits with status 7. That requires feature
    /// level 5.
    ///
    /// Backups are encrypted if the nodes have a cluster key and the feature level is 4 or later. This command does not
    /// need the key, but a restore does.
    Create(Box<CreateArgs>),
    /// List the backups in a store, and the cluster key of each full backup.
    List {
        #[command(flatten)]
        places: StoresArgs,
        /// The output format.
        #[arg(long, value_enum, default_value_t)]
        output: Output,
    },
    /// Test a backup: restore it to a temporary directory, verify every shard, and delete the copy.
    Verify(Box<VerifyArgs>),
    /// Plan a restore on several nodes at once, and print the plan.
    ///
    /// Save the output as a file, and pass it to `hansard backup restore --plan` on each of the nodes. Use each plan
    /// for only one restore, because it determines the id of the new cluster.
    Plan(Box<PlanArgs>),
    /// Restore a backup as the first node of a new cluster.
    ///
    /// WARNING: the new cluster does not contain messages or other changes made after the restore point. Existing
    /// tokens are revoked unless you pass --keep-tokens.
    ///
    /// Run this on the first node's machine, with that node's settings and an empty data directory. Start that node.
    /// Then start the other nodes with empty data directories and with the first node in their `seeds`; they receive
    /// their replicas automatically. Finally, restart all routers.
    ///
    /// With --plan, run this on each node of the plan instead, and start all of them.
    ///
    /// If the backup is encrypted, the node's `cluster_key` file must contain the backup's key.
    Restore(Box<RestoreArgs>),
    /// Restore one shard that has lost all its replicas, while the rest of the cluster keeps running.
    ///
    /// Stop one active node at a site that the shard allows, and run this on its machine with its settings. Start the
    /// node again, and run `hansard cluster declare-lost`. The shard then resumes from the copy, unless a replica
    /// survives. Requires feature level 5.
    ///
    /// WARNING: the shard loses all changes made after its backup, including deletions and removals of members.
    RestoreShard(Box<RestoreShardArgs>),
}

pub(crate) async fn run(command: BackupCommand) -> Result<Exit> {
    // Rebuilding the state can use half of the default file descriptor limit of many systems.
    descriptors::raise();
    match command {
        BackupCommand::Create(args) => create::run(*args).await,
        BackupCommand::List { places, output } => list::run(&places.store, output).await,
        BackupCommand::Verify(args) => verify::run(*args).await,
        BackupCommand::Plan(args) => plan::run(*args).await,
        BackupCommand::Restore(args) => restore::run(*args).await,
        BackupCommand::RestoreShard(args) => restore_shard::run(*args).await,
    }
}
