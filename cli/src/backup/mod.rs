//! `hansard backup`: takes, lists and verifies backups, and restores a backup as a new cluster.

mod create;
mod erasures;
mod keys;
mod manifest;
mod pack;
mod recover;
mod recover_office;
mod repository;
mod restore;
pub(crate) mod schedule;
mod scratch;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use chrono::Utc;
use clap::{Args, Subcommand};
use hansard_domain::restored;
use hansard_node::NodeConfig;
use hansard_node::rebuild::RestoreOptions;
use hansard_runtime::telemetry;
use hansard_storage::{KeyFile, KeySource};

use self::create::BackupJob;
use self::manifest::{Manifest, format_time, moment};
use self::pack::Throttle;
pub(crate) use self::recover::{RecoverArgs, run as recover};
pub(crate) use self::recover_office::{RecoverOfficeArgs, run as recover_office};
use self::repository::Repository;
use crate::exit::{Exit, Failure};
use crate::os::descriptors;
use crate::output::{Output, print, render};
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
    /// Backups are encrypted if the nodes have a cluster key and the feature level is 4 or later. This command does not
    /// need the key, but a restore does.
    Create(Box<CreateArgs>),
    /// List the backups in a store, and the cluster key of each full backup.
    List {
        #[command(flatten)]
        place: StoreArgs,
        /// The output format.
        #[arg(long, value_enum, default_value_t)]
        output: Output,
    },
    /// Test a backup: restore it to a temporary directory, verify every shard, and delete the copy.
    Verify(Box<VerifyArgs>),
    /// Restore a backup as the first node of a new cluster.
    ///
    /// WARNING: the new cluster does not contain messages or other changes made after the restore point. Existing
    /// tokens are revoked unless you pass --keep-tokens.
    ///
    /// Run this on the first node's machine, with that node's settings and an empty data directory. Start that node.
    /// Then start the other nodes with empty data directories and with the first node in their `seeds`; they receive
    /// their replicas automatically. Finally, restart all routers.
    ///
    /// If the backup is encrypted, the node's `cluster_key` file must contain the backup's key.
    Restore(Box<RestoreArgs>),
}

/// The location of the backups.
#[derive(Debug, Args)]
pub(crate) struct StoreArgs {
    /// The backup store: a directory, or s3://BUCKET/PREFIX?region=REGION&endpoint=URL. S3 credentials are read from
    /// AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from AWS_SHARED_CREDENTIALS_FILE.
    #[arg(long, value_name = "PLACE")]
    store: String,
}

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    place: StoreArgs,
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
pub(crate) struct VerifyArgs {
    #[command(flatten)]
    place: StoreArgs,
    /// The backup's id [default: the latest backup].
    #[arg(value_name = "ID")]
    id: Option<String>,
    /// A directory with enough free space for a temporary copy of all data [default: the system's temporary directory].
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,
    /// The cluster key file. It need not exist unless the backup is encrypted. Without this option, only the checksums
    /// of an encrypted backup are verified.
    #[arg(long, env = "HANSARD_CLUSTER_KEY", value_name = "FILE")]
    cluster_key: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct RestoreArgs {
    #[command(flatten)]
    place: StoreArgs,
    /// The backup's id [default: the latest backup].
    #[arg(long, value_name = "ID", conflicts_with = "moment")]
    id: Option<String>,
    /// Restore to this point in time, according to the nodes' clocks, such as 2026-12-20T14:02:00Z.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    moment: Option<i64>,
    /// Also apply the erasures recorded in this other backup store, so that erased messages do not reappear. Use it if
    /// later backups went to another store, for example after an earlier restore. Can be repeated.
    #[arg(long, value_name = "PLACE")]
    erased_in: Vec<String>,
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
        match &self.by[..] {
            [one, other]
                if one.trim() != other.trim() && restored::is_valid_text(one) && restored::is_valid_text(other) =>
            {
                Ok([one.trim().to_owned(), other.trim().to_owned()])
            }
            _ => Err(Failure::usage(
                "two different operators must authorise this; name both, as in --by \"Ann Smith\" --by \"Bob Jones\"",
            )
            .into()),
        }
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
        BackupCommand::List { place, output } => list(&Repository::open(&place.store)?, output).await,
        BackupCommand::Verify(args) => verify(*args).await,
        BackupCommand::Restore(args) => restore(*args).await,
    }
}

/// The maximum difference between two correct clocks.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(60);

/// The age of a chain after which `backup create` takes a full backup.
const FULL_EVERY: Duration = Duration::from_secs(86_400);

async fn create(args: CreateArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", "backup")?;
    let repository = Repository::open(&args.place.store)?;
    let job = BackupJob {
        record: &record,
        repository: &repository,
        throttle: Throttle::new(args.pace),
        full_every: FULL_EVERY,
    };
    let taken = job.take(args.full, None).await?;
    print::line(&format!("{} contains all changes acknowledged up to {}", taken.id, taken.until))?;
    if let Some(keep) = args.keep {
        job.prune(keep, &taken).await.context("the backup succeeded, but expired backups could not be deleted")?;
    }
    Ok(Exit::Ok)
}

async fn list(repository: &Repository, output: Output) -> Result<Exit> {
    let chains = repository.chains().await?;
    let mut rows = Vec::new();
    for (chain, backups) in &chains {
        for (id, listed) in backups.iter().filter(|(_, listed)| listed.is_complete) {
            let kind = if id == chain { "full" } else { "increment" };
            let mut json = serde_json::json!({"id": id, "kind": kind, "chain": chain, "bytes": listed.bytes});
            let mut key = String::new();
            // Only full backups show their key: a store can have tens of thousands of incremental manifests to read.
            if id == chain {
                key = match repository.read(chain, id).await {
                    Ok(full) => full.cluster_key.unwrap_or_else(|| "none".to_owned()),
                    Err(_) => "unknown".to_owned(),
                };
                json["key"] = key.as_str().into();
            }
            if output == Output::Json {
                print::line(&json.to_string())?;
            }
            rows.push(vec![id.clone(), kind.to_owned(), listed.bytes.to_string(), key]);
        }
    }
    if output == Output::Table {
        render::table(&["backup", "kind", "bytes", "key"], rows)?;
    }
    Ok(Exit::Ok)
}

async fn verify(args: VerifyArgs) -> Result<Exit> {
    let repository = Arc::new(Repository::open(&args.place.store)?);
    let target = repository.find(args.id.as_deref(), None).await?;
    if target.cluster_key.is_some() && args.cluster_key.is_none() {
        return verify_checksums(&repository, target).await;
    }
    let keys = match args.cluster_key.map(|file| KeyFile(file).keyring()).transpose() {
        // The supplied restore drills pass a key file whether or not the cluster has one.
        Err(_) if target.cluster_key.is_none() => None,
        keys => keys.with_context(|| format!("backup {} is encrypted, so it needs the nodes' key file", target.id))?,
    };
    let folder = scratch::folder(&args.scratch.unwrap_or_else(std::env::temp_dir))?;
    let config = NodeConfig { keys: keys.map(Arc::new), ..NodeConfig::new("verify", "verify", &folder) };
    let (id, until) = (target.id.clone(), target.until.clone());
    let restored = restore::restore(repository, target, None, &config, None).await;
    // The directory is empty now, unless another verification is using it.
    let _ = std::fs::remove_dir(&folder);
    let entries = restored?.entries;
    print::line(&format!("{id} is valid: verified {entries} audit log entries, up to {until}"))?;
    Ok(Exit::Ok)
}

/// Checks an encrypted backup and the backups it depends on, as far as possible without the key.
async fn verify_checksums(repository: &Repository, target: Manifest) -> Result<Exit> {
    let mut parts = Vec::new();
    for backup in repository.lineage(target.clone()).await? {
        parts.extend(backup.shards.into_values().flat_map(|shard| shard.rows.into_iter().chain(shard.log)));
    }
    for part in &parts {
        pack::check(part, &repository.objects.read(&part.name).await?)?;
    }
    eprintln!(
        "warning: the backup is encrypted with cluster key {}. Its audit log was not verified, and a restore was not \
         tested; pass --cluster-key to do both",
        target.cluster_key.unwrap_or_default()
    );
    let (id, files, until) = (target.id, parts.len(), target.until);
    print::line(&format!("{id} is complete: verified only the checksums of {files} encrypted files, up to {until}"))?;
    Ok(Exit::Ok)
}

async fn restore(args: RestoreArgs) -> Result<Exit> {
    let by = args.by.names()?;
    let config = args.node.config()?;
    let repository = Arc::new(Repository::open(&args.place.store)?);
    let target = repository.find(args.id.as_deref(), args.moment).await?;
    let until_us = args.moment.unwrap_or(target.until_us);
    let moment = args.moment.filter(|moment_us| *moment_us < target.until_us);
    warn_if_in_future(until_us);
    let mut erased = erasures::since(&repository, &target, until_us).await?;
    for place in &args.erased_in {
        erased.extend(erasures::since(&Repository::open(place)?, &target, until_us).await?);
    }
    let source = format!("backup {}", target.id);
    let end_tokens = args.by.revokes_tokens();
    // The decisions that `meta` recorded since the backup are lost, and even the newest backup may be a day old.
    let lacks_decisions = true;
    let options = RestoreOptions {
        source,
        by,
        until_us: Some(until_us),
        now_us: 0,
        revoke_tokens: end_tokens,
        erasures: erased,
        lacks_decisions,
    };
    let restored = restore::restore(repository, target, moment, &config, Some(options)).await?;
    print::line(&format!("restored {} audit log entries, up to {}", restored.entries, format_time(until_us)))?;
    print_next_steps(&restored.cluster.unwrap_or_default(), &config)?;
    Ok(Exit::Ok)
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
