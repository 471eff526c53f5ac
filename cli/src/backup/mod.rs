//! `hansard backup`: takes, lists and verifies backups, and restores a backup as a new cluster.

mod attachments;
mod catalog;
#[cfg(test)]
mod catalog_tests;
mod chain_end;
mod create;
mod cursors;
mod deletion;
mod erasures;
mod gaps;
mod job;
mod keys;
mod layout;
mod list;
mod log_gaps;
mod manifest;
mod operators;
mod pack;
mod parts;
mod plan;
mod point;
mod recover;
mod recover_office;
mod recovery_share;
mod repository;
mod restore;
mod restore_shard;
mod restored_files;
pub(crate) mod schedule;
mod scratch;
mod source;
mod store_args;
#[cfg(test)]
mod testing;
mod verify;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result};
use chrono::Utc;
use clap::{Args, Subcommand};
use hansard_command::descriptors;
use hansard_domain::part::Part;
use hansard_node::NodeConfig;
use hansard_node::rebuild::{RestoreOptions, RestorePlan};
use hansard_runtime::telemetry;

use self::attachments::{AttachmentCopier, Extent, FileStoreArgs};
use self::catalog::{Catalog, shard_list};
use self::gaps::GiveUpArgs;
use self::job::BackupJob;
use self::manifest::format_time;
use self::plan::{PlanArgs, PlanFile};
pub(crate) use self::recover::{RecoverArgs, run as recover};
pub(crate) use self::recover_office::{RecoverOfficeArgs, run as recover_office};
use self::restore_shard::RestoreShardArgs;
use self::store_args::{PointArgs, StoreArgs, StoresArgs};
use self::verify::VerifyArgs;
use crate::exit::Exit;
use crate::output::{Output, print};
use crate::parse::duration;
use crate::settings::node::OfflineNodeArgs;
use crate::settings::worker::WorkerArgs;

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

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    place: StoreArgs,
    #[command(flatten)]
    files: FileStoreArgs,
    /// Take a full backup instead of an incremental one.
    #[arg(long)]
    full: bool,
    /// Limit the read rate, in MiB per second [default: unlimited].
    #[arg(long, value_name = "MIB")]
    pace: Option<u64>,
    /// Permanently delete backups older than this, such as 30d. The latest full backup is always kept [default: keep
    /// all].
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    keep: Option<Duration>,
    #[command(flatten)]
    common: WorkerArgs,
}

#[derive(Debug, Args)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    point: PointArgs,
    /// Restore only this node's share of the shards, following a file from `hansard backup plan`.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["id", "moment", "allow_older_shards", "give_up_shard"])]
    plan: Option<PathBuf>,
    /// Also apply the erasures recorded in this other backup store, so that erased messages do not reappear. Use it if
    /// later backups went to another store, for example after an earlier restore. Can be repeated.
    #[arg(long, value_name = "PLACE")]
    erased_in: Vec<String>,
    #[command(flatten)]
    files: FileStoreArgs,
    #[command(flatten)]
    lost: GiveUpArgs,
    #[command(flatten)]
    by: Operators,
    #[command(flatten)]
    node: OfflineNodeArgs,
}

/// The operators who authorise a restore. They are named on the command line, since a cluster that is down cannot
/// collect approvals.
#[derive(Debug, Args)]
pub(crate) struct Operators {
    /// The name of an operator who authorised this. Pass it twice, with different names. Both are recorded permanently
    /// in the audit log.
    #[arg(long, value_name = "NAME", required = true)]
    by: Vec<String>,
    /// Keep existing tokens valid. By default all are revoked, because recent revocations may be missing from the data.
    #[arg(long)]
    keep_tokens: bool,
}

impl Operators {
    fn names(&self) -> Result<[String; 2]> {
        operators::two_names(&self.by)
    }

    fn revokes_tokens(&self) -> bool {
        !self.keep_tokens
    }
}

pub(crate) async fn run(command: BackupCommand) -> Result<Exit> {
    // Rebuilding the state can use half of the default file descriptor limit of many systems.
    descriptors::raise();
    match command {
        BackupCommand::Create(args) => create(*args).await,
        BackupCommand::List { places, output } => list::run(&places.store, output).await,
        BackupCommand::Verify(args) => verify::run(*args).await,
        BackupCommand::Plan(args) => plan::run(*args).await,
        BackupCommand::Restore(args) => restore(*args).await,
        BackupCommand::RestoreShard(args) => restore_shard::run(*args).await,
    }
}

/// The maximum difference between two correct clocks.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(60);

/// The age of a chain after which `backup create` takes a full backup.
const FULL_EVERY: Duration = Duration::from_secs(86_400);

/// The interval between the incremental backups that `backup create` takes during a full backup.
const INCREMENT_EVERY: Duration = Duration::from_secs(60);

async fn create(args: CreateArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let record = record.for_any_kind();
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", "backup")?;
    let repository = args.place.open().await?;
    let extent = if args.full { Extent::All } else { Extent::New };
    let job = BackupJob {
        record: &record,
        repository: &repository,
        attachments: AttachmentCopier::open(&args.files, &repository.store, extent)?,
        pace: args.pace,
        every: INCREMENT_EVERY,
        full_every: FULL_EVERY,
        worker: None,
    };
    let taken = job.take(args.full, None).await?;
    let (id, until) = (&taken.id, &taken.until);
    let unreachable = taken.unreachable();
    if !unreachable.is_empty() {
        eprintln!(
            "error: {id} is incomplete, because {} could not be reached; see `hansard cluster status`. This process's \
             other shards are backed up to {until}, and no backup was deleted",
            shard_list(&unreachable)
        );
        return Ok(Exit::Unreachable);
    }
    let lacks_files = job.attachments.is_some()
        && taken.shards.values().any(|copy| copy.files.is_some_and(|files| files.complete_size() < copy.size));
    if lacks_files {
        eprintln!("error: {id} has the messages, but lacks attachments; check the file store, and run this again");
    } else if repository.part == Part::ONLY && taken.others.is_empty() {
        print::line(&format!("{id} contains all changes acknowledged up to {until}"))?;
    } else {
        print::line(&format!(
            "{id} contains this process's shards, up to {until}; `hansard backup list` shows the complete backups"
        ))?;
    }
    if let Some(keep) = args.keep {
        job.prune(keep, taken).await.0.context("the backup succeeded, but expired backups could not be deleted")?;
    }
    Ok(if lacks_files { Exit::Unreachable } else { Exit::Ok })
}

async fn restore(args: RestoreArgs) -> Result<Exit> {
    let by = args.by.names()?;
    let config = args.node.config()?;
    let file = args.plan.as_deref().map(PlanFile::read).transpose()?;
    if file.as_ref().is_some_and(|file| file.recovers.is_some()) {
        return Err(crate::exit::Failure::usage("this is the plan of a recovery; use `hansard recover --plan`").into());
    }
    let plan = file.as_ref().map(PlanFile::plan).transpose()?;
    let given_up = plan.as_ref().map_or_else(|| args.lost.given_up(), |plan| plan.given_up.clone());
    let catalog = Catalog::open(&args.point.places.store).await?;
    let files = args.files.create_for_restore(&catalog).await?;
    let mut point = match &file {
        // A node may lack the stores of other nodes' shards. Its own are checked once `meta` is restored.
        Some(file) => catalog.find(Some(&file.backup), None, &|_| false).await?.at(file.moment_us),
        None => catalog.choose(&args.point, &given_up.ordinals).await?,
    };
    if file.is_some_and(|file| file.allow_older_shards) {
        point = catalog.with_older_shards(point, &given_up.ordinals).await?;
    }
    gaps::warn_of_loss(&given_up);
    let older_shards = point.manifest.positions().filter_map(|(id, shard)| Some((id.parse().ok()?, shard.until_us?)));
    let until_us = point.until_us();
    warn_if_in_future(until_us);
    let mut erased = catalog.erasures_since(&point).await?;
    let mut later = Vec::new();
    for store in &args.erased_in {
        let other = Catalog::open(std::slice::from_ref(store)).await?;
        erased.extend(other.erasures_since(&point).await?);
        later.push(other);
    }
    let options = RestoreOptions {
        source: format!("backup {}", point.manifest.id),
        by,
        until_us: Some(until_us),
        older_shards: older_shards.collect(),
        now_us: 0,
        revoke_tokens: args.by.revokes_tokens(),
        erasures: erased,
        // The decisions that `meta` recorded since the backup are lost, and even the newest backup may be a day old.
        lacks_decisions: true,
    };
    let (entries, cluster) =
        restore::restore(&catalog, &later, &point, (&config, files.as_ref()), plan.clone(), given_up, options).await?;
    print::line(&format!("restored {entries} audit log entries, up to {}", format_time(until_us)))?;
    match plan.filter(|plan| plan.nodes.len() > 1) {
        Some(plan) => print_remaining_nodes(&plan, &config)?,
        None => print_next_steps(&cluster.to_string(), &config)?,
    }
    Ok(Exit::Ok)
}

fn print_remaining_nodes(plan: &RestorePlan, config: &NodeConfig) -> Result<()> {
    let others: Vec<&str> = plan.nodes.iter().map(|node| &*node.name).filter(|name| *name != config.name).collect();
    print::line(&format!(
        "{} has its share of cluster {}. Restore the same plan on {}, unless you already have. Then start all nodes, \
         and restart all routers.",
        config.name,
        plan.cluster,
        others.join(", ")
    ))
}

/// Warns if the restored state is dated in the future. This is not an error, since the cluster's clocks may have been
/// ahead.
fn warn_if_in_future(until_us: i64) {
    let now_us = Utc::now().timestamp_micros();
    if until_us > now_us + CLOCK_TOLERANCE.as_micros() as i64 {
        eprintln!(
            "note: the restored data runs up to {}, but this machine's clock shows {}. If this clock is wrong, \
             correct it and start again; otherwise old tokens would remain valid",
            format_time(until_us),
            format_time(now_us)
        );
    }
}

fn print_next_steps(cluster: &str, config: &NodeConfig) -> Result<()> {
    print::line(&format!(
        "{} is the first node of cluster {cluster}. Start it, start the other nodes with empty data directories, and \
         restart all routers.",
        config.name
    ))
}
