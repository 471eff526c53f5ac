//! Takes one backup, outside a schedule.

use std::time::Duration;

use anyhow::{Context, Result};
use hansard_domain::part::Part;
use hansard_record::Record;

use super::attachments::{AttachmentCopier, Extent, FileStores};
use super::cursors;
use super::job::BackupJob;
use super::target::Target;

/// The age of a chain after which `backup create` takes a full backup.
const FULL_EVERY: Duration = Duration::from_secs(86_400);

/// The interval between the incremental backups that `backup create` takes during a full backup.
const INCREMENT_EVERY: Duration = Duration::from_secs(60);

pub struct Backup<'a> {
    pub target: Target<'a>,
    pub files: FileStores<'a>,
    /// Whether to take a full backup, even if an incremental one is possible.
    pub full: bool,
    /// The limit on the read rate, in MiB per second.
    pub pace: Option<u64>,
    /// The age after which backups are deleted.
    pub keep: Option<Duration>,
}

/// What a backup contains.
pub enum Coverage {
    Everything,
    /// The shards of this process. Other processes back up the rest.
    OwnShards,
    /// The messages, but not all attachments.
    LacksFiles,
    /// The shards of this process, except for these unreachable ones.
    LacksShards(Vec<String>),
}

/// A backup that was just taken.
pub struct Outcome {
    pub id: String,
    /// The time up to which it contains all changes.
    pub until: String,
    pub coverage: Coverage,
}

impl Backup<'_> {
    /// Takes the backup, and calls `on_done`. Then deletes the expired backups, unless a shard was unreachable.
    pub async fn take(&self, record: &Record, on_done: impl FnOnce(&Outcome) -> Result<()>) -> Result<Outcome> {
        let repository = self.target.open().await?;
        let extent = if self.full { Extent::All } else { Extent::New };
        let job = BackupJob {
            record,
            repository: &repository,
            attachments: AttachmentCopier::open(&self.files, &repository.store, extent)?,
            pace: self.pace,
            every: INCREMENT_EVERY,
            full_every: FULL_EVERY,
            worker: None,
        };
        let manifest = job.take(self.full, None).await?;
        let unreachable = manifest.unreachable();
        let lacks_files = job.attachments.is_some()
            && manifest.shards.values().any(|copy| copy.files.is_some_and(|files| files.complete_size() < copy.size));
        let keep = self.keep.filter(|_| unreachable.is_empty());
        let coverage = if !unreachable.is_empty() {
            Coverage::LacksShards(unreachable)
        } else if lacks_files {
            Coverage::LacksFiles
        } else if repository.part == Part::ONLY && manifest.others.is_empty() {
            Coverage::Everything
        } else {
            Coverage::OwnShards
        };
        if matches!(coverage, Coverage::Everything | Coverage::OwnShards) {
            cursors::report_success(record, &manifest).await;
        }
        let outcome = Outcome { id: manifest.id.clone(), until: manifest.until.clone(), coverage };
        on_done(&outcome)?;
        if let Some(keep) = keep {
            job.prune(keep, manifest)
                .await
                .0
                .context("the backup succeeded, but expired backups could not be deleted")?;
        }
        Ok(outcome)
    }
}
