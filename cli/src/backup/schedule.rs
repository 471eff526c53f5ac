//! `hansard worker backup`: takes backups at an interval, prunes old ones, and reports its progress as cursors.

use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Args;
use hansard_node::rebuild::BACKUPS;
use hansard_record::{Record, RecordError};
use hansard_runtime::{stop_signal, telemetry};

use super::StoreArgs;
use super::create::BackupJob;
use super::manifest::Manifest;
use super::pack::Throttle;
use super::repository::Repository;
use crate::exit::{Exit, Failure};
use crate::parse::duration;
use crate::settings::worker::WorkerArgs;

/// `hansard worker backup`.
#[derive(Debug, Args)]
pub(crate) struct ScheduleArgs {
    #[command(flatten)]
    place: StoreArgs,
    /// A name that distinguishes this schedule from others on the same cluster. Metrics and alerts show it as
    /// `backup-NAME` [default: the bucket name, or none for a directory].
    #[arg(long, value_name = "NAME", value_parser = schedule_name)]
    name: Option<String>,
    /// The interval between backups. A disaster can lose all changes since the last backup.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = duration::parse)]
    every: Duration,
    /// The interval between full backups.
    #[arg(long, value_name = "DURATION", default_value = "1d", value_parser = duration::parse)]
    full_every: Duration,
    /// Permanently delete backups older than this. The latest full backup is always kept.
    #[arg(long, value_name = "DURATION", default_value = "30d", value_parser = duration::parse)]
    keep: Duration,
    /// Limit the read rate, in MiB per second [default: unlimited].
    #[arg(long, value_name = "MIB")]
    pace: Option<u64>,
    #[command(flatten)]
    common: WorkerArgs,
}

/// What a schedule may be called.
fn schedule_name(text: &str) -> Result<String, String> {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    match (1..=64).contains(&text.len()) && text.bytes().all(fits) {
        true => Ok(text.to_owned()),
        false => Err("expected 1 to 64 letters, digits, dots, dashes or underscores".to_owned()),
    }
}

/// The name of the cursors that tell how far a schedule has come.
fn worker_of(name: Option<&str>, store: &str) -> String {
    let bucket = || store.strip_prefix("s3://")?.split(['/', '?']).next();
    name.or_else(bucket).map_or_else(|| BACKUPS.to_owned(), |name| format!("{BACKUPS}-{name}"))
}

/// Begins the cursors of a schedule that has none, so that it is missed if it never takes a backup. Before schedules had names they shared
/// one cursor, which says how far backups had come.
async fn begin(record: &Record, worker: &str) -> Result<(), RecordError> {
    for shard in record.shards().await? {
        if record.cursor(worker, shard).await?.is_some() {
            continue;
        }
        let shared = record.cursor(BACKUPS, shard).await?;
        let reached = match shared {
            Some(index) => index,
            None => record.size(shard).await?,
        };
        record.move_cursor(worker, shard, reached).await?;
        if shared.is_some() {
            record.end_cursor(BACKUPS, shard).await?;
        }
    }
    Ok(())
}

/// After this many backups the chain is checked for missing objects, which reads all of its manifests.
const UNCHECKED_BACKUPS: u32 = 10;

/// The longest time between two such checks, for schedules that take few backups.
const UNCHECKED: Duration = Duration::from_secs(600);

/// Takes backups until it is told to stop. One that fails is told, and tried again.
pub(crate) async fn run(args: ScheduleArgs) -> Result<Exit> {
    let (record, telemetry) = args.common.connect()?;
    let worker = worker_of(args.name.as_deref(), &args.place.store);
    let _telemetry = telemetry::init(&telemetry, "hansard-worker", &worker)?;
    let introduce = async || {
        let begun = begin(&record, &worker).await;
        begun
            .inspect_err(|error| tracing::warn!(%error, "cannot register the backup schedule with the cluster yet"))
            .is_ok()
    };
    let mut is_introduced = introduce().await;
    let repository = Repository::open(&args.place.store)?;
    let job = BackupJob {
        record: &record,
        repository: &repository,
        pace: Throttle::new(args.pace),
        full_every: args.full_every,
    };
    let mut rounds = tokio::time::interval(args.every);
    rounds.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let checking = args.every.saturating_mul(UNCHECKED_BACKUPS).min(UNCHECKED);
    let work = async {
        let (mut last, mut checked) = (None, Instant::now());
        loop {
            rounds.tick().await;
            // The nodes may have been away at the start, as after a power cut.
            is_introduced = is_introduced || introduce().await;
            if checked.elapsed() > checking {
                (last, checked) = (None, Instant::now());
            }
            last = match take_and_prune(&job, &worker, args.keep, last).await {
                Ok(taken) => Some(taken),
                // Another try gives the same answer.
                Err(error) if error.is::<Failure>() || is_restored(&error) => return Err(error),
                Err(error) => {
                    tracing::error!(error = format!("{error:#}"), "backup failed; will retry");
                    None
                }
            };
        }
    };
    tokio::select! {
        refused = work => refused,
        signal = stop_signal() => signal.map(|_| Exit::Ok).map_err(Into::into),
    }
}

fn is_restored(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(RecordError::Restored { .. }))
}

async fn take_and_prune(job: &BackupJob<'_>, worker: &str, keep: Duration, last: Option<Manifest>) -> Result<Manifest> {
    let taken = job.take(false, last).await?;
    tracing::info!(id = taken.id, until = taken.until, "backup completed");
    // The backup exists, whatever becomes of the remaining steps.
    if let Err(error) = move_cursors(job.record, worker, &taken).await {
        tracing::warn!(error = format!("{error:#}"), "cannot report backup progress; will retry after the next backup");
    }
    // Backups are deleted by whole chains, so it is enough to prune when a chain begins.
    if taken.after.is_none() {
        match job.prune(keep, &taken).await {
            Ok(gone) => tracing::info!(gone, "deleted expired backups"),
            Err(error) => tracing::error!(
                error = format!("{error:#}"),
                "cannot delete expired backups; will retry after the next full backup"
            ),
        }
    }
    Ok(taken)
}

/// Moves the cursors, so that an alert tells when backups stand still.
async fn move_cursors(record: &Record, worker: &str, taken: &Manifest) -> Result<()> {
    for shard in taken.ids()? {
        match record.move_cursor(worker, shard, taken.shard(shard)?.size).await {
            // The cluster's feature level has no cursors yet.
            Err(RecordError::Refused { .. }) => return Ok(()),
            moved => moved?,
        };
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_schedule_has_a_name_of_its_own() {
        let bucket = "s3://acme-chat/backup?region=eu-central-1";
        assert_eq!(worker_of(None, "/srv/backup"), "backup");
        assert_eq!(worker_of(None, bucket), "backup-acme-chat");
        assert_eq!(worker_of(Some("night"), bucket), "backup-night");
        let names = ["backup", "backup-night", "backups", "export"].map(hansard_node::rebuild::takes_backups);
        assert_eq!(names, [true, true, false, false]);
        assert!(schedule_name("a b").is_err() && schedule_name("").is_err());
    }
}
