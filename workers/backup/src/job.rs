//! Decides whether the next backup is full or incremental, and keeps incremental backups going during long tasks.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use hansard_command::exit::Failure;
use hansard_domain::level::{ADDED_SHARDS, LOST_SHARDS};
use hansard_domain::part::Part;
use hansard_domain::{Action, ShardId};
use hansard_record::Record;
use tokio::sync::watch;

use super::attachments::AttachmentCopier;
use super::catalog::shard_list;
use super::chain_end::ChainEnd;
use super::create::{BackupRun, ErasureBaseline, is_purged};
use super::manifest::Manifest;
use super::pack::Throttle;
use super::point::find_unreachable;
use super::repository::Repository;
use super::{cursors, keys};

pub(super) struct BackupJob<'a> {
    pub(super) record: &'a Record,
    pub(super) repository: &'a Repository,
    pub(super) attachments: Option<AttachmentCopier>,
    /// The limit on the read rate in MiB per second. It applies separately to full and incremental backups, so that
    /// neither waits for the other.
    pub(super) pace: Option<u64>,
    /// The interval between incremental backups while a full backup or pruning is in progress.
    pub(super) every: Duration,
    /// The age of a chain after which the next backup is a full backup.
    pub(super) full_every: Duration,
    /// The name under which a schedule reports its progress.
    pub(super) worker: Option<&'a str>,
}

impl BackupJob<'_> {
    /// Takes an incremental backup, or a full backup if one is requested, is due, or is the only option.
    ///
    /// `last` is the newest backup, if it is known to be intact. Without it the store is searched, which is slow if
    /// there are many backups.
    pub(super) async fn take(&self, full: bool, last: Option<Manifest>) -> Result<Manifest> {
        let taken = self.take_next(full, last).await?;
        self.report(&taken).await;
        Ok(taken)
    }

    async fn take_next(&self, full: bool, last: Option<Manifest>) -> Result<Manifest> {
        let cluster = self.record.cluster().await?;
        let end = match last {
            Some(last) => ChainEnd::Intact(last),
            None => self.repository.chain_end().await?,
        };
        let (is_damaged, is_restorable) =
            (!matches!(end, ChainEnd::Intact(_)), !matches!(end, ChainEnd::Unrestorable(_)));
        let newest = match end {
            ChainEnd::Absent => return self.take_first(cluster).await,
            ChainEnd::Unreadable => return self.start(None).await?.full(cluster, &ErasureBaseline::Unknown).await,
            ChainEnd::Intact(backup) | ChainEnd::BeforeDamage(backup) | ChainEnd::Unrestorable(backup) => backup,
        };
        self.check_cluster(&newest, &cluster)?;
        let run = self.start(newest.cluster_key.as_deref()).await?;
        if run.predates_failover(&newest).await? {
            return run.full(cluster, &ErasureBaseline::Unknown).await;
        }
        let baseline = ErasureBaseline::Until(&newest);
        if !is_restorable {
            return run.full(cluster, &baseline).await;
        }
        let first = self.repository.read(&newest.chain, &newest.chain).await.ok();
        // A new cluster key starts a new chain, so that the old key can be retired when the old chains expire.
        if full || first.iter().chain([&newest]).any(|backup| backup.cluster_key != run.cluster_key()) {
            return self.replace_chain(&run, newest).await;
        }
        let point = run.point().await?;
        if !point.continues(&newest)? {
            tracing::warn!("this worker may no longer read a confined shard; starting a new chain without it");
            return run.full(cluster, &baseline).await;
        }
        if point.has_regained_shard(&newest) {
            return run.full(cluster, &baseline).await;
        }
        // The chain's age is measured by the nodes' clocks. If they were ahead when the chain began, the age is
        // negative and a new chain starts.
        let age_us = first.and_then(|first| u64::try_from(point.positions.at_us - first.until_us).ok());
        let is_old = age_us.is_none_or(|age_us| Duration::from_micros(age_us) >= self.full_every);
        // A new chain would lack the unreachable shards, whereas this one can resume them when they return.
        let is_due = is_damaged || (is_old && run.unreachable.is_empty());
        match run.increment(&newest, &point).await {
            Ok(taken) if is_due => {
                self.report(&taken).await;
                self.replace_chain(&run, taken).await
            }
            Err(error) if is_purged(&error) => {
                tracing::warn!(%error, "the backup chain has a gap; back up more often, or raise the nodes' log_bytes");
                // Earlier releases expect rows only in a full backup.
                match is_due || point.positions.level < LOST_SHARDS {
                    true => run.full(cluster, &baseline).await,
                    false => Box::pin(run.increment_after_purge(&newest, &point)).await,
                }
            }
            Err(error) if is_due => {
                tracing::warn!(error = format!("{error:#}"), "incremental backup failed; will retry");
                self.replace_chain(&run, newest).await
            }
            taken => taken,
        }
    }

    /// Takes the first backup of this part.
    async fn take_first(&self, cluster: String) -> Result<Manifest> {
        if self.repository.part != Part::ONLY {
            let level = self.record.current_positions(&[ShardId::META]).await?.level;
            if level < ADDED_SHARDS {
                return Err(Failure::refused(format!(
                    "backups in parts need feature level {ADDED_SHARDS}, because earlier releases cannot restore them, \
                     but the cluster is at level {level}; omit --part until the upgrade is complete"
                ))
                .into());
            }
        }
        for other in self.repository.all_parts().await? {
            if let Ok(Some(newest)) = other.newest().await {
                self.check_cluster(&newest, &cluster)?;
            }
        }
        // The other layout's backups may have stopped before the latest erasures.
        let has_changed = self.repository.has_other_layout().await?;
        let baseline = if has_changed { ErasureBaseline::Unknown } else { ErasureBaseline::Nothing };
        self.start(None).await?.full(cluster, &baseline).await
    }

    fn check_cluster(&self, backup: &Manifest, cluster: &str) -> Result<()> {
        if backup.cluster == cluster {
            return Ok(());
        }
        let what = format!(
            "{} contains backups of cluster {}, but this is cluster {cluster}",
            self.repository.store, backup.cluster
        );
        let advice = "use a separate --store for each cluster; a restored cluster counts as a new one";
        Err(Failure::refused(format!("{what}: {advice}")).into())
    }

    /// Takes a full backup, and extends the chain of `previous` meanwhile. That chain ends at the same backup point, so
    /// that point-in-time restore has no gap.
    async fn replace_chain(&self, run: &BackupRun<'_>, previous: Manifest) -> Result<Manifest> {
        let (copy, previous) = self.with_increments(previous, run.begin_full()).await;
        let (full, point) = run.end_full(copy?, previous.cluster.clone(), &ErasureBaseline::Until(&previous)).await?;
        if let Err(error) = run.increment(&previous, &point).await {
            tracing::info!(%error, "point-in-time restore is not possible between the last two backups");
        }
        Ok(full)
    }

    /// Deletes backups older than `keep`, and extends the chain of `newest` meanwhile. Returns the number of backups
    /// deleted, and the backup that is then the newest.
    pub(super) async fn prune(&self, keep: Duration, newest: Manifest) -> (Result<usize>, Manifest) {
        if !newest.unreachable().is_empty() {
            return (Ok(0), newest);
        }
        let (until_us, level, shards) = (newest.until_us, newest.level, newest.shard_ids());
        let prune = async {
            // Nodes of earlier releases do not report the trusted cluster time, so use the newest backup's time.
            let trusted_now_us = self.record.trusted_time_us().await?.unwrap_or(until_us);
            let elsewhere = cursors::backed_up_elsewhere(self.record).await?;
            match self.repository.time_for_pruning(trusted_now_us, &elsewhere).await? {
                Some(now_us) => self.repository.prune(keep, now_us, self.has_archive(level, shards?).await?).await,
                None => Ok(0),
            }
        };
        self.with_increments(newest, prune).await
    }

    /// Whether one of the shards of a backup at feature `level` has objects in the history stores.
    async fn has_archive(&self, level: u64, shards: Vec<ShardId>) -> Result<bool> {
        let can_archive = level >= Action::ChangeArchive {}.level();
        for shard in shards.into_iter().filter(|shard| can_archive && *shard != ShardId::META) {
            if !self.record.archived_objects(shard, "").await?.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Awaits `work` while taking incremental backups after `last`. Also returns the last of them.
    async fn with_increments<T>(&self, mut last: Manifest, work: impl Future<Output = T>) -> (T, Manifest) {
        let (ended, mut is_ended) = watch::channel(false);
        let work = async {
            let done = work.await;
            ended.send_replace(true);
            done
        };
        let increments = async {
            while tokio::time::timeout(self.every, is_ended.wait_for(|ended| *ended)).await.is_err() {
                match self.extend(&last).await {
                    Ok(taken) => last = taken,
                    Err(error) if is_purged(&error) => {
                        tracing::warn!(%error, "incremental backups cannot continue until the next full backup");
                        break;
                    }
                    Err(error) => tracing::warn!(error = format!("{error:#}"), "incremental backup failed; will retry"),
                }
            }
        };
        let (done, ()) = tokio::join!(work, increments);
        (done, last)
    }

    async fn extend(&self, last: &Manifest) -> Result<Manifest> {
        let run = self.start(last.cluster_key.as_deref()).await?;
        let taken = run.increment(last, &run.point().await?).await?;
        self.report(&taken).await;
        Ok(taken)
    }

    /// Reports the progress. The backup is complete even if this fails.
    async fn report(&self, taken: &Manifest) {
        let Some(worker) = self.worker else {
            if let Err(error) = cursors::advance_confined(self.record, taken).await {
                let error = format!("{error:#}");
                tracing::warn!(
                    error,
                    "cannot report backup progress; --keep at other sites will not count this backup"
                );
            }
            return;
        };
        let unreachable = taken.unreachable();
        if unreachable.is_empty() {
            tracing::info!(id = taken.id, until = taken.until, full = taken.after.is_none(), "backup completed");
        } else {
            let unreachable = shard_list(&unreachable);
            tracing::error!(id = taken.id, until = taken.until, unreachable, "backup has only the reachable shards");
        }
        if let Err(error) = cursors::advance(self.record, worker, taken, self.attachments.is_some()).await {
            let error = format!("{error:#}");
            tracing::warn!(error, "cannot report backup progress; will retry after the next backup");
        }
    }

    async fn start(&self, previous_key: Option<&str>) -> Result<BackupRun<'_>> {
        let key = keys::fetch(self.record, previous_key).await?;
        let unreachable = find_unreachable(self.record, self.repository.part, &BTreeSet::new()).await?;
        Ok(BackupRun {
            record: self.record,
            repository: self.repository,
            throttle: Throttle::new(self.pace),
            attachments: self.attachments.as_ref(),
            key,
            unreachable,
        })
    }
}
