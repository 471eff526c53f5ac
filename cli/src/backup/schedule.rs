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
    /// What this schedule is called among others of the same cluster; metrics and alerts name it `backup-NAME` [default: a bucket's name; of a
    /// directory none].
    #[arg(long, value_name = "NAME", value_parser = schedule_name)]
    name: Option<String>,
    /// How often; what was said since the last backup is what a disaster can take.
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = duration::parse)]
    every: Duration,
    /// How often everything is copied anew.
    #[arg(long, value_name = "TIME", default_value = "1d", value_parser = duration::parse)]
    full_every: Duration,
    /// How long backups are kept; the newest full one is in any case.
    #[arg(long, value_name = "TIME", default_value = "30d", value_parser = duration::parse)]
    keep: Duration,
    /// Read no more than so many MiB a second [default: as fast as the disks allow].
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
        false => Err("1 to 64 letters, digits, dots, dashes and underscores".to_owned()),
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
        begun.inspect_err(|error| tracing::warn!(%error, "the cluster does not know of this schedule yet")).is_ok()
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
                    tracing::error!(error = format!("{error:#}"), "no backup was taken; it is tried again");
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
    tracing::info!(id = taken.id, until = taken.until, "a backup is there");
    // The backup exists, whatever becomes of the remaining steps.
    if let Err(error) = move_cursors(job.record, worker, &taken).await {
        tracing::warn!(error = format!("{error:#}"), "the cluster was not told of it; the next one tells");
    }
    // Backups are deleted by whole chains, so it is enough to prune when a chain begins.
    if taken.after.is_none() {
        match job.prune(keep, &taken).await {
            Ok(gone) => tracing::info!(gone, "backups that were kept long enough are deleted"),
            Err(error) => tracing::error!(
                error = format!("{error:#}"),
                "no backup was deleted, however old; it is tried again after the next full one"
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
