//! Takes backups at an interval, prunes old ones, and reports its progress as cursors.

use std::time::{Duration, Instant};

use anyhow::Result;
use hansard_command::exit::{Exit, Failure, until_stopped};
use hansard_node::rebuild::BACKUPS;
use hansard_record::{Record, RecordError};

use super::attachments::{AttachmentCopier, Extent, FileStores};
use super::cursors;
use super::job::BackupJob;
use super::manifest::Manifest;
use super::target::Target;

pub struct Schedule<'a> {
    pub target: Target<'a>,
    pub files: FileStores<'a>,
    /// The result of [`worker_name`].
    pub worker: &'a str,
    /// The interval between backups.
    pub every: Duration,
    /// The interval between full backups.
    pub full_every: Duration,
    /// The age after which backups are deleted.
    pub keep: Duration,
    /// The limit on the read rate, in MiB per second.
    pub pace: Option<u64>,
}

/// Validates the name that distinguishes a schedule from others.
pub fn schedule_name(text: &str) -> Result<String, String> {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    match (1..=64).contains(&text.len()) && text.bytes().all(fits) {
        true => Ok(text.to_owned()),
        false => Err("expected 1 to 64 letters, digits, dots, dashes or underscores".to_owned()),
    }
}

/// Returns the worker name under which a schedule's cursors record its progress.
pub fn worker_name(name: Option<&str>, store: &str) -> String {
    let bucket = || store.strip_prefix("s3://")?.split(['/', '?']).next();
    name.or_else(bucket).map_or_else(|| BACKUPS.to_owned(), |name| format!("{BACKUPS}-{name}"))
}

/// After this many backups the chain is checked for missing objects, which reads all of its manifests.
const MAX_UNCHECKED_BACKUPS: u32 = 10;

/// The maximum time between checks for missing objects, for schedules that take few backups.
const MAX_CHECK_INTERVAL: Duration = Duration::from_secs(600);

/// Takes backups until a stop signal arrives. A failed backup is logged and retried, unless the error is permanent.
pub async fn run(record: &Record, schedule: Schedule<'_>) -> Result<Exit> {
    let register = async || {
        let result = cursors::register(record, schedule.worker).await;
        result
            .inspect_err(|error| tracing::warn!(%error, "cannot register the backup schedule with the cluster yet"))
            .is_ok()
    };
    let mut is_registered = register().await;
    let repository = schedule.target.open().await?;
    let job = BackupJob {
        record,
        repository: &repository,
        attachments: AttachmentCopier::open(&schedule.files, &repository.store, Extent::Limited)?,
        pace: schedule.pace,
        every: schedule.every,
        full_every: schedule.full_every,
        worker: Some(schedule.worker),
    };
    let mut ticks = tokio::time::interval(schedule.every);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let check_interval = schedule.every.saturating_mul(MAX_UNCHECKED_BACKUPS).min(MAX_CHECK_INTERVAL);
    let work = async {
        let (mut last, mut checked) = (None, Instant::now());
        loop {
            ticks.tick().await;
            if checked.elapsed() > check_interval {
                // Added shards need cursors too.
                (last, checked, is_registered) = (None, Instant::now(), false);
            }
            // The nodes may have been unreachable at startup, for example after a power failure.
            // Do not wait twice in each round for a shard that is known to be unreachable.
            if last.as_ref().is_none_or(|last: &Manifest| last.unreachable().is_empty()) {
                is_registered = is_registered || register().await;
            }
            last = match take_and_prune(&job, schedule.keep, last).await {
                Ok(taken) => Some(taken),
                // Retrying would give the same error.
                Err(error) if error.is::<Failure>() || is_restored(&error) => return Err(error),
                Err(error) => {
                    tracing::error!(error = format!("{error:#}"), "backup failed; will retry");
                    None
                }
            };
        }
    };
    until_stopped(work).await
}

fn is_restored(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(RecordError::Restored { .. }))
}

/// Returns the newest backup.
async fn take_and_prune(job: &BackupJob<'_>, keep: Duration, last: Option<Manifest>) -> Result<Manifest> {
    let taken = job.take(false, last).await?;
    // Only entire chains are deleted, so it is enough to prune when a chain begins.
    if taken.after.is_some() {
        return Ok(taken);
    }
    let (pruned, newest) = job.prune(keep, taken).await;
    match pruned {
        Ok(deleted) => tracing::info!(gone = deleted, "deleted expired backups"),
        Err(error) => tracing::error!(
            error = format!("{error:#}"),
            "cannot delete expired backups; will retry after the next full backup"
        ),
    }
    Ok(newest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn worker_name_derives_from_schedule_name_or_bucket() {
        let bucket = "s3://acme-chat/backup?region=eu-central-1";
        assert_eq!(worker_name(None, "/srv/backup"), "backup");
        assert_eq!(worker_name(None, bucket), "backup-acme-chat");
        assert_eq!(worker_name(Some("night"), bucket), "backup-night");
        let names = ["backup", "backup-night", "backups", "export"].map(hansard_node::rebuild::takes_backups);
        assert_eq!(names, [true, true, false, false]);
        assert!(schedule_name("a b").is_err() && schedule_name("").is_err());
    }
}
