//! Takes one backup of a running cluster.
//!
//! A full backup copies each shard's rows from any replica, and then its Raft log up to the [`BackupPoint`]. The log is
//! copied while the rows are still arriving, since nodes may purge it before the rows are done. An incremental backup
//! copies only the log up to a later backup point, and the whole log of a shard that was added meanwhile. Each backup
//! lists the content erased since the previous backup.
//!
//! If the nodes have purged a shard's log, an incremental backup copies that shard's rows again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::ShardId;
use hansard_domain::part::Part;
use hansard_node::rebuild::takes_backups;
use hansard_record::{Record, RecordError, ShardRows};
use hansard_storage::{BackupKey, ChunkHead, LogEntry};
use tokio::sync::{Mutex, watch};

use super::attachments::AttachmentCopier;
use super::erasures::{self, Listed};
use super::manifest::{Manifest, Shard};
use super::pack::{PackWriter, StoredObject, Throttle};
use super::point::{BackupPoint, find_unreachable, shards_of};
use super::repository::Repository;

/// The number of shards whose rows are copied concurrently, so that a slow shard does not delay the others.
const ROW_CONCURRENCY: usize = 4;

const LOG_CONCURRENCY: usize = 4;

/// The interval at which new log entries are fetched while rows are being copied.
const LOG_POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The maximum number of attempts to copy a shard's rows, from different replicas.
const MAX_ATTEMPTS: usize = 5;

/// One backup in progress.
pub(super) struct BackupRun<'a> {
    pub(super) record: &'a Record,
    pub(super) repository: &'a Repository,
    pub(super) throttle: Throttle,
    pub(super) attachments: Option<&'a AttachmentCopier>,
    pub(super) key: Option<BackupKey>,
    /// The shards that this backup leaves out.
    pub(super) unreachable: BTreeSet<ShardId>,
}

/// A full backup whose rows have been copied.
pub(super) struct FullCopy {
    id: String,
    /// The forced failovers as of the start of the backup.
    failovers: BTreeMap<ShardId, u64>,
    shards: Vec<ShardCopy>,
}

/// The point from which a new backup must list erasures. Earlier backups list those before it.
pub(super) enum ErasureBaseline<'a> {
    /// The repository has no backups.
    Nothing,
    /// The newest backup lists the erasures up to its backup point.
    Until(&'a Manifest),
    /// The newest backup is unreadable, or predates a forced failover.
    Unknown,
}

/// The progress of copying one shard.
struct ShardCopy {
    shard: ShardId,
    rows: Vec<StoredObject>,
    /// Whether the log is copied from its first entry.
    from_start: bool,
    /// The index of the last Raft log entry copied.
    index: u64,
    log: PackWriter,
}

const FAILED_OVER: &str = "a shard was failed over during this backup; run the backup again";

impl BackupRun<'_> {
    pub(super) fn cluster_key(&self) -> Option<String> {
        self.key.as_ref().map(|key| key.cluster_key().to_string())
    }

    pub(super) async fn point(&self) -> Result<BackupPoint> {
        BackupPoint::take(self.record, self.repository.part, self.unreachable.clone()).await
    }

    fn writer(&self, name: String) -> PackWriter {
        PackWriter::new(&self.repository.objects, name, self.key.clone())
    }

    /// Whether `backup` may contain entries that a later forced failover discarded. Such a backup cannot be continued.
    pub(super) async fn predates_failover(&self, backup: &Manifest) -> Result<bool> {
        let is_before = |(shard, term): (&ShardId, &u64)| backup.shard(*shard).is_ok_and(|copy| copy.term < *term);
        Ok(self.record.failovers().await?.iter().any(is_before))
    }

    /// Takes an incremental backup: the log from `previous` up to the backup point.
    pub(super) async fn increment(&self, previous: &Manifest, point: &BackupPoint) -> Result<Manifest> {
        if self.predates_failover(previous).await? {
            bail!(FAILED_OVER);
        }
        if !point.continues(previous)? {
            bail!("this worker may no longer read all shards of backup {}", previous.id);
        }
        let id = self.repository.next_id(Some(&previous.chain)).await?;
        let prefix = format!("{}/{id}", previous.chain);
        let shards =
            point.shards_after(previous).into_iter().map(|(shard, index)| self.log_copy(&prefix, shard, index));
        let manifest = point.manifest((&previous.chain, &id), Some(previous), previous.cluster.clone())?;
        self.complete(manifest, shards.collect(), point, &ErasureBaseline::Until(previous)).await
    }

    /// Like [`Self::increment`], but copies the rows of the shards whose logs no longer reach back to `previous`. Takes
    /// a full backup if that applies to all shards.
    pub(super) async fn increment_after_purge(&self, previous: &Manifest, point: &BackupPoint) -> Result<Manifest> {
        let id = self.repository.next_id(Some(&previous.chain)).await?;
        let (prefix, baseline) = (format!("{}/{id}", previous.chain), ErasureBaseline::Until(previous));
        let failovers = self.record.failovers().await?;
        let mut continued = Vec::new();
        for (shard, index) in point.shards_after(previous) {
            let mut copy = self.log_copy(&prefix, shard, index);
            match self.follow(&mut copy, 0).await {
                Err(error) if is_purged(&error) => tracing::warn!(%shard, "copying all rows of this shard again"),
                followed => continued.push(followed.map(|()| copy)?),
            }
        }
        if continued.is_empty() {
            return self.full(previous.cluster.clone(), &baseline).await;
        }
        let mut shards = self.copy_all_rows(&prefix, continued).await?;
        let point = self.point().await?;
        if self.record.failovers().await? != failovers || self.predates_failover(previous).await? {
            bail!(FAILED_OVER);
        }
        self.add_new_shards(&prefix, &point, &mut shards);
        let manifest = point.manifest((&previous.chain, &id), Some(previous), previous.cluster.clone())?;
        self.complete(manifest, shards, &point, &baseline).await
    }

    /// Starts copies of the shards that were added after the rows were copied.
    fn add_new_shards(&self, prefix: &str, point: &BackupPoint, shards: &mut Vec<ShardCopy>) {
        for shard in point.own_shards() {
            if !shards.iter().any(|copy| copy.shard == shard) {
                shards.push(self.log_copy(prefix, shard, None));
            }
        }
    }

    /// Takes a full backup, when there is no chain to extend meanwhile.
    pub(super) async fn full(&self, cluster: String, baseline: &ErasureBaseline<'_>) -> Result<Manifest> {
        Ok(self.end_full(self.begin_full().await?, cluster, baseline).await?.0)
    }

    /// Does the slow half of a full backup.
    pub(super) async fn begin_full(&self) -> Result<FullCopy> {
        let id = self.repository.next_id(None).await?;
        let failovers = self.record.failovers().await?;
        Ok(FullCopy { shards: self.copy_all_rows(&format!("{id}/{id}"), Vec::new()).await?, id, failovers })
    }

    /// Completes a full backup, and also returns its backup point.
    pub(super) async fn end_full(
        &self,
        copy: FullCopy,
        cluster: String,
        baseline: &ErasureBaseline<'_>,
    ) -> Result<(Manifest, BackupPoint)> {
        let FullCopy { id, failovers, mut shards } = copy;
        // Copying the rows can take hours, so further shards may have become unreachable.
        let mut unreachable = find_unreachable(self.record, self.repository.part, &self.unreachable).await?;
        unreachable.extend(&self.unreachable);
        shards.retain(|copy| !unreachable.contains(&copy.shard));
        let point = BackupPoint::take(self.record, self.repository.part, unreachable).await?;
        if self.record.failovers().await? != failovers {
            bail!(FAILED_OVER);
        }
        self.add_new_shards(&format!("{id}/{id}"), &point, &mut shards);
        let manifest = point.manifest((&id, &id), None, cluster)?;
        Ok((self.complete(manifest, shards, &point, baseline).await?, point))
    }

    /// Copies the shards' logs up to the backup point, and writes the manifest.
    async fn complete(
        &self,
        mut manifest: Manifest,
        shards: Vec<ShardCopy>,
        point: &BackupPoint,
        baseline: &ErasureBaseline<'_>,
    ) -> Result<Manifest> {
        let added =
            point.rooms.iter().filter(|room| shards.iter().any(|copy| copy.from_start && copy.shard == room.id));
        self.repository.check_confinement(added).await?;
        let shards = stream::iter(shards).map(|copy| self.finish_shard(copy, point, baseline));
        manifest.shards.extend(shards.buffer_unordered(LOG_CONCURRENCY).try_collect::<Vec<_>>().await?);
        manifest.cluster_key = self.cluster_key();
        manifest.site = (self.repository.part != Part::ONLY).then(|| self.record.site().to_owned());
        self.repository.write(&manifest).await?;
        Ok(manifest)
    }

    /// Copies the rows of this process's shards apart from those in `continued`, and all their Raft logs up to now.
    async fn copy_all_rows(&self, prefix: &str, continued: Vec<ShardCopy>) -> Result<Vec<ShardCopy>> {
        let (all, (ended, mut is_ended)) = (Mutex::new(continued), watch::channel(false));
        let rows = async {
            let done = self.copy_missing_rows(prefix, &all).await;
            ended.send_replace(true);
            done
        };
        // This loop is never cancelled, since stopping within a batch would leave a hole in the copied log.
        let logs = async {
            while tokio::time::timeout(LOG_POLL_INTERVAL, is_ended.wait_for(|ended| *ended)).await.is_err() {
                for copy in all.lock().await.iter_mut() {
                    self.follow_or_restart(prefix, copy).await?;
                }
            }
            anyhow::Ok(())
        };
        let (rows, logs) = tokio::join!(rows, logs);
        rows.and(logs)?;
        let mut copied = all.into_inner();
        for copy in &mut copied {
            self.follow_or_restart(prefix, copy).await?;
        }
        Ok(copied)
    }

    /// Copies rows until `copied` has all of this process's shards, including those that are added meanwhile.
    async fn copy_missing_rows(&self, prefix: &str, copied: &Mutex<Vec<ShardCopy>>) -> Result<()> {
        loop {
            let rooms = self.record.room_shard_list().await?;
            let done: Vec<ShardId> = copied.lock().await.iter().map(|copy| copy.shard).collect();
            let mut missing = shards_of(self.repository.part, &rooms);
            missing.retain(|shard| !done.contains(shard) && !self.unreachable.contains(shard));
            if missing.is_empty() {
                return Ok(());
            }
            self.repository.check_confinement(rooms.iter().filter(|room| missing.contains(&room.id))).await?;
            let each = stream::iter(missing).map(|shard| async move {
                let copy = self.rows(prefix, shard, 0).await?;
                copied.lock().await.push(copy);
                anyhow::Ok(())
            });
            each.buffer_unordered(self.throttle.concurrency(ROW_CONCURRENCY)).try_collect::<()>().await?;
        }
    }

    /// Starts a copy of a shard's log after `index`, or from its first entry.
    fn log_copy(&self, prefix: &str, shard: ShardId, index: Option<u64>) -> ShardCopy {
        let log = self.writer(format!("{prefix}/{shard}-log"));
        ShardCopy { shard, rows: Vec::new(), from_start: index.is_none(), index: index.unwrap_or(0), log }
    }

    async fn follow_or_restart(&self, prefix: &str, copy: &mut ShardCopy) -> Result<()> {
        for restarts in 1..MAX_ATTEMPTS {
            match self.follow(copy, 0).await {
                Err(error) if is_purged(&error) => *copy = self.rows(prefix, copy.shard, restarts).await?,
                done => return done,
            }
        }
        bail!(
            "the log of shard {} is purged faster than it can be copied; omit --pace, or run the backup when traffic \
             is low",
            copy.shard
        )
    }

    /// Copies a shard's rows, and the log entries written meanwhile. `restarts` is the number of earlier copies that
    /// had to be discarded.
    async fn rows(&self, prefix: &str, shard: ShardId, restarts: usize) -> Result<ShardCopy> {
        let mut tries = 0;
        loop {
            match self.try_copy_rows(prefix, shard, (restarts, tries)).await {
                Err(error) if (is_transient(&error) || is_purged(&error)) && tries + 1 < MAX_ATTEMPTS => {
                    tracing::info!(%shard, error = format!("{error:#}"), "retrying the shard copy from another replica");
                    tries += 1;
                }
                copied => return copied,
            }
        }
    }

    async fn try_copy_rows(
        &self,
        prefix: &str,
        shard: ShardId,
        (restarts, tries): (usize, usize),
    ) -> Result<ShardCopy> {
        let writer = |what: &str| self.writer(format!("{prefix}/{shard}-{what}-{restarts}{tries}"));
        let mut rows = self.record.rows(shard, tries).await?;
        let first = rows.next().await?.with_context(|| format!("shard {shard} has no rows"))?;
        let mark =
            head(shard, &first)?.mark.with_context(|| format!("the rows of shard {shard} arrived out of order"))?;
        let mut copy = ShardCopy { shard, rows: Vec::new(), from_start: false, index: mark.index, log: writer("log") };
        let (ended, mut is_ended) = watch::channel(false);
        let rows = async {
            let objects = self.pack_chunks(shard, first, rows, writer("rows")).await?;
            ended.send_replace(true);
            anyhow::Ok(objects)
        };
        let log = async {
            while tokio::time::timeout(LOG_POLL_INTERVAL, is_ended.wait_for(|ended| *ended)).await.is_err() {
                self.follow(&mut copy, 0).await?;
            }
            anyhow::Ok(())
        };
        let (objects, ()) = tokio::try_join!(rows, log)?;
        copy.rows = objects;
        Ok(copy)
    }

    async fn pack_chunks(
        &self,
        shard: ShardId,
        first: Bytes,
        mut rows: ShardRows,
        mut writer: PackWriter,
    ) -> Result<Vec<StoredObject>> {
        let (mut chunk, mut number) = (first, 0);
        loop {
            let head = head(shard, &chunk)?;
            if head.number != number {
                bail!("the rows of shard {shard} arrived out of order");
            }
            writer.add(&chunk, &self.throttle).await?;
            let next = rows.next().await?;
            match next {
                Some(_) if head.last => bail!("the rows of shard {shard} arrived out of order"),
                None if head.last => return writer.finish().await,
                None => {
                    let why = format!("the transfer of shard {shard} ended early");
                    bail!(RecordError::Unreachable { waited_s: 0, why });
                }
                Some(next) => (chunk, number) = (next, number + 1),
            }
        }
    }

    /// Copies a shard's Raft log up to index `to`, or up to the newest entry if `to` is 0.
    async fn follow(&self, copy: &mut ShardCopy, to: u64) -> Result<()> {
        if to != 0 && to <= copy.index {
            return Ok(());
        }
        let mut log = self.record.log(copy.shard, copy.index, to);
        while let Some(entries) = log.next().await? {
            for frame in entries {
                let entry = LogEntry::decode(frame.clone()).context("received a corrupt log entry")?;
                if entry.index != copy.index + 1 {
                    bail!(
                        "received entry {} of shard {}, but expected entry {}",
                        entry.index,
                        copy.shard,
                        copy.index + 1
                    );
                }
                copy.log.add(&frame, &self.throttle).await?;
                copy.index = entry.index;
            }
        }
        Ok(())
    }

    /// Completes a shard's copy, makes it durable, and returns its entry for the manifest.
    async fn finish_shard(
        &self,
        mut copy: ShardCopy,
        point: &BackupPoint,
        baseline: &ErasureBaseline<'_>,
    ) -> Result<(String, Shard)> {
        let position = point.describe(copy.shard)?;
        self.follow(&mut copy, position.index).await?;
        let ShardCopy { shard, rows, from_start, index, log } = copy;
        if index < position.index {
            bail!("the log of shard {shard} ended at entry {index}, before the backup point");
        }
        // Finish the log first, so that its buffer is not held while the erasures are read.
        let log = log.finish().await?;
        let Listed { messages: gone, held_texts: unsaid, avatars: faces } =
            self.erasures(baseline, shard, position.size).await?;
        let mut files = match baseline {
            ErasureBaseline::Until(newest) => newest.shard(shard).ok().and_then(|copy| copy.files),
            _ => None,
        };
        if let Some(copier) = self.attachments.filter(|_| shard != ShardId::META) {
            files = Some(
                Box::pin(copier.copy(self.record, shard, files.unwrap_or_default(), position.size, &self.throttle))
                    .await,
            );
        }
        Ok((shard.to_string(), Shard { files, gone, unsaid, faces, from_start, rows, log, ..position }))
    }

    /// Finds the erasures among the first `size` entries of a shard that earlier backups do not list.
    async fn erasures(&self, baseline: &ErasureBaseline<'_>, shard: ShardId, size: u64) -> Result<Listed> {
        let from = match baseline {
            // Other repositories may have older backups, if the cluster was restored or the backups were moved.
            ErasureBaseline::Nothing => match erasures::all_legal(self.record, shard, size).await {
                // Lost archived history must not prevent all backups.
                Err(error) if is_transient(&error) => {
                    tracing::warn!(%shard, %error, "cannot list earlier erasures; older backups can bring them back");
                    self.scheduled_size(shard).await?.unwrap_or(size)
                }
                listed => return listed,
            },
            ErasureBaseline::Until(newest) => newest.shard(shard).map_or(0, |shard| shard.size),
            ErasureBaseline::Unknown => 0,
        };
        erasures::between(self.record, shard, from, size).await
    }

    /// Returns the audit log size that all backup schedules have reached, if there are any.
    async fn scheduled_size(&self, shard: ShardId) -> Result<Option<u64>> {
        if self.unreachable.contains(&self.record.cursor_shard(shard).await?) {
            return Ok(Some(0));
        }
        let cursors = self.record.cursors_in(shard).await?.into_iter();
        Ok(cursors.filter(|cursor| takes_backups(&cursor.worker)).map(|cursor| cursor.index).min())
    }
}

fn head(shard: ShardId, chunk: &[u8]) -> Result<ChunkHead> {
    ChunkHead::read(chunk).with_context(|| format!("received corrupt rows for shard {shard}"))
}

pub(super) fn is_purged(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(RecordError::Purged { .. }))
}

fn is_transient(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(RecordError::Unreachable { .. }))
}
