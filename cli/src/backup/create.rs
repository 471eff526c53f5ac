//! Takes a backup of a running cluster.
//!
//! A full backup copies each shard's rows from any replica, and then its Raft log up to the backup point: a moment at
//! which all shards were briefly paused (`Cut`). The log is copied while the rows are still arriving, since nodes may
//! purge it before the rows are done. An incremental backup copies only the log up to a later backup point. Each backup
//! lists the content erased since the previous backup.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use data_encoding::HEXLOWER;
use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_domain::ShardId;
use hansard_node::rebuild::takes_backups;
use hansard_objects::ObjectsError;
use hansard_record::{ConsistentPoint, Record, RecordError, ShardRows};
use hansard_storage::{BackupKey, ChunkHead, LogEntry};
use tokio::sync::{Mutex, watch};

use super::manifest::{Manifest, Shard};
use super::pack::{PackWriter, Part, Throttle};
use super::repository::Repository;
use super::{erasures, keys};
use crate::exit::Failure;

/// The number of shards whose rows are copied concurrently, so that a slow shard does not delay the others.
const ROW_CONCURRENCY: usize = 4;

const LOG_CONCURRENCY: usize = 4;

/// The interval at which new log entries are fetched while rows are being copied.
const LOG_POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The maximum number of attempts to copy a shard's rows, from different replicas.
const MAX_ATTEMPTS: usize = 5;

pub(super) struct BackupJob<'a> {
    pub(super) record: &'a Record,
    pub(super) repository: &'a Repository,
    pub(super) throttle: Throttle,
    /// The age of a chain after which the next backup is a full backup.
    pub(super) full_every: Duration,
}

/// One backup in progress.
struct BackupRun<'a> {
    record: &'a Record,
    repository: &'a Repository,
    throttle: &'a Throttle,
    key: Option<BackupKey>,
}

/// The point from which a new backup must list erasures. Earlier backups list those before it.
enum ErasureBaseline<'a> {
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
    rows: Vec<Part>,
    /// The index of the last Raft log entry copied.
    index: u64,
    log: PackWriter,
}

const FAILED_OVER: &str = "a shard was failed over during this backup; run the backup again";

impl BackupJob<'_> {
    /// Takes an incremental backup, or a full backup if one is requested, is due, or is the only option.
    ///
    /// `last` is the newest backup, if it is known to be intact. Without it the store is searched, which is slow if
    /// there are many backups.
    pub(super) async fn take(&self, full: bool, last: Option<Manifest>) -> Result<Manifest> {
        let cluster = self.record.cluster().await?;
        let is_intact = last.is_some();
        let newest = match last {
            Some(last) => Some(last),
            None => match self.repository.newest().await {
                // A damaged backup must not prevent the next backup.
                Err(error) if !error.is::<ObjectsError>() => {
                    tracing::warn!(error = format!("{error:#}"), "falling back to a full backup");
                    return self.start(None).await?.full(cluster, &ErasureBaseline::Unknown, None).await;
                }
                found => found?,
            },
        };
        let Some(newest) = newest else {
            return self.start(None).await?.full(cluster, &ErasureBaseline::Nothing, None).await;
        };
        if newest.cluster != cluster {
            let what = format!(
                "{} contains backups of cluster {}, but this is cluster {cluster}",
                self.repository.objects.location(),
                newest.cluster
            );
            let advice = "use a separate --store for each cluster; a restored cluster counts as a new one";
            return Err(Failure::refused(format!("{what}: {advice}")).into());
        }
        let run = self.start(newest.cluster_key.as_deref()).await?;
        if run.predates_failover(&newest).await? {
            return run.full(cluster, &ErasureBaseline::Unknown, None).await;
        }
        let baseline = ErasureBaseline::Until(&newest);
        // A new cluster key starts a new chain, so that the old key can be retired when the old chains expire.
        if full || run.cluster_key() != newest.cluster_key {
            return run.full(cluster, &baseline, Some(&newest)).await;
        }
        if !is_intact {
            // An incremental backup could not be restored if its chain has a missing object.
            let lost = match self.repository.first_missing_object(&newest).await {
                Err(error) if !error.is::<ObjectsError>() => Some(format!("{error:#}")),
                lost => lost?,
            };
            if let Some(lost) = lost {
                tracing::warn!(
                    lost,
                    backup = newest.id,
                    "the latest backup is no longer restorable; falling back to a full backup"
                );
                return run.full(cluster, &baseline, None).await;
            }
        }
        let cut = self.record.consistent_point().await?;
        let first = self.repository.read(&newest.chain, &newest.chain).await;
        // The chain's age is measured by the nodes' clocks. If they were ahead when the chain began, the age is
        // negative and a new chain starts.
        let age_us = first.ok().and_then(|first| u64::try_from(cut.at_us - first.until_us).ok());
        if age_us.is_none_or(|age_us| Duration::from_micros(age_us) >= self.full_every) {
            return run.full(cluster, &baseline, Some(&newest)).await;
        }
        match run.increment(&newest, &cut).await {
            Err(error) if is_purged(&error) => {
                tracing::info!(%error, "falling back to a full backup");
                run.full(cluster, &baseline, None).await
            }
            taken => taken,
        }
    }

    /// Deletes backups older than `keep`, and returns their number.
    pub(super) async fn prune(&self, keep: Duration, newest: &Manifest) -> Result<usize> {
        // Nodes of earlier releases do not report the trusted cluster time, so use the newest backup's time.
        let trusted_now_us = self.record.trusted_time_us().await?.unwrap_or(newest.until_us);
        self.repository.prune(keep, trusted_now_us).await
    }

    async fn start(&self, previous_key: Option<&str>) -> Result<BackupRun<'_>> {
        let key = keys::fetch(self.record, previous_key).await?;
        Ok(BackupRun { record: self.record, repository: self.repository, throttle: &self.throttle, key })
    }
}

impl BackupRun<'_> {
    fn cluster_key(&self) -> Option<String> {
        self.key.as_ref().map(|key| key.cluster_key().to_string())
    }

    fn writer(&self, name: String) -> PackWriter {
        PackWriter::new(&self.repository.objects, name, self.key.clone())
    }

    /// Whether `backup` may contain entries that a later forced failover discarded. Such a backup cannot be continued.
    async fn predates_failover(&self, backup: &Manifest) -> Result<bool> {
        let is_before = |(shard, term): (&ShardId, &u64)| backup.shard(*shard).is_ok_and(|copy| copy.term < *term);
        Ok(self.record.failovers().await?.iter().any(is_before))
    }

    /// Takes an incremental backup: the log from `previous` up to the backup point.
    async fn increment(&self, previous: &Manifest, cut: &ConsistentPoint) -> Result<Manifest> {
        if self.predates_failover(previous).await? {
            bail!(FAILED_OVER);
        }
        let id = self.repository.next_id(Some(&previous.chain)).await?;
        let mut manifest =
            Manifest::new((&previous.chain, &id), Some(previous.id.clone()), previous.cluster.clone(), cut);
        manifest.cluster_key = self.cluster_key();
        let shards = stream::iter(previous.shard_ids()?).map(|shard| {
            let prefix = format!("{}/{id}", previous.chain);
            async move {
                let (rows, index) = (Vec::new(), previous.shard(shard)?.index);
                let mut copy = ShardCopy { shard, rows, index, log: self.log(&prefix, shard) };
                let position = cut.shards.get(&shard).with_context(|| format!("shard {shard} no longer exists"))?;
                self.follow(&mut copy, position.index).await?;
                anyhow::Ok(copy)
            }
        });
        let shards: Vec<ShardCopy> = shards.buffer_unordered(LOG_CONCURRENCY).try_collect().await?;
        for copy in shards {
            let (shard, copied) = self.finish_shard(copy, cut, &ErasureBaseline::Until(previous)).await?;
            manifest.shards.insert(shard, copied);
        }
        self.repository.write(&manifest).await?;
        Ok(manifest)
    }

    /// Copies the rows of all shards, and their Raft logs up to now.
    async fn copy_all_rows(&self, id: &str) -> Result<Vec<ShardCopy>> {
        let shards = self.record.shards().await?;
        let (all, (ended, mut is_ended)) = (Mutex::new(Vec::<ShardCopy>::new()), watch::channel(false));
        let copied = &all;
        let rows = async {
            let each = stream::iter(shards).map(|shard| async move {
                let copy = self.rows(id, shard, 0).await?;
                copied.lock().await.push(copy);
                anyhow::Ok(())
            });
            let done = each.buffer_unordered(self.throttle.concurrency(ROW_CONCURRENCY)).try_collect::<()>().await;
            ended.send_replace(true);
            done
        };
        // This loop is never cancelled, since stopping within a batch would leave a hole in the copied log.
        let logs = async {
            while tokio::time::timeout(LOG_POLL_INTERVAL, is_ended.wait_for(|ended| *ended)).await.is_err() {
                for copy in copied.lock().await.iter_mut() {
                    self.follow_or_restart(id, copy).await?;
                }
            }
            anyhow::Ok(())
        };
        let (rows, logs) = tokio::join!(rows, logs);
        rows.and(logs)?;
        let mut copied = all.into_inner();
        for copy in &mut copied {
            self.follow_or_restart(id, copy).await?;
        }
        Ok(copied)
    }

    /// Takes a full backup. Also extends the previous chain to the same backup point, so that point-in-time restore has
    /// no gap.
    async fn full(
        &self,
        cluster: String,
        baseline: &ErasureBaseline<'_>,
        previous: Option<&Manifest>,
    ) -> Result<Manifest> {
        let id = self.repository.next_id(None).await?;
        let failovers = self.record.failovers().await?;
        let copied = self.copy_all_rows(&id).await?;
        let cut = self.record.consistent_point().await?;
        if self.record.failovers().await? != failovers {
            bail!(FAILED_OVER);
        }
        let mut manifest = Manifest::new((&id, &id), None, cluster, &cut);
        manifest.cluster_key = self.cluster_key();
        for mut copy in copied {
            let position =
                cut.shards.get(&copy.shard).with_context(|| format!("shard {} no longer exists", copy.shard))?;
            self.follow(&mut copy, position.index).await?;
            let (shard, copied) = self.finish_shard(copy, &cut, baseline).await?;
            manifest.shards.insert(shard, copied);
        }
        self.repository.write(&manifest).await?;
        if let Some(previous) = previous
            && let Err(error) = self.increment(previous, &cut).await
        {
            tracing::info!(%error, "point-in-time restore is not possible between the last two backups");
        }
        Ok(manifest)
    }

    fn log(&self, prefix: &str, shard: ShardId) -> PackWriter {
        self.writer(format!("{prefix}/{shard}-log"))
    }

    async fn follow_or_restart(&self, id: &str, copy: &mut ShardCopy) -> Result<()> {
        for restarts in 1..MAX_ATTEMPTS {
            match self.follow(copy, 0).await {
                Err(error) if is_purged(&error) => *copy = self.rows(id, copy.shard, restarts).await?,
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
    async fn rows(&self, id: &str, shard: ShardId, restarts: usize) -> Result<ShardCopy> {
        let mut tries = 0;
        loop {
            match self.try_copy_rows(id, shard, (restarts, tries)).await {
                Err(error) if (is_transient(&error) || is_purged(&error)) && tries + 1 < MAX_ATTEMPTS => {
                    tracing::info!(%shard, error = format!("{error:#}"), "retrying the shard copy from another replica");
                    tries += 1;
                }
                copied => return copied,
            }
        }
    }

    async fn try_copy_rows(&self, id: &str, shard: ShardId, (restarts, tries): (usize, usize)) -> Result<ShardCopy> {
        let writer = |what: &str| self.writer(format!("{id}/{id}/{shard}-{what}-{restarts}{tries}"));
        let mut rows = self.record.rows(shard, tries).await?;
        let first = rows.next().await?.with_context(|| format!("shard {shard} has no rows"))?;
        let mark =
            head(shard, &first)?.mark.with_context(|| format!("the rows of shard {shard} arrived out of order"))?;
        let mut copy = ShardCopy { shard, rows: Vec::new(), index: mark.index, log: writer("log") };
        let (ended, mut is_ended) = watch::channel(false);
        let rows = async {
            let parts = self.pack_chunks(shard, first, rows, writer("rows")).await?;
            ended.send_replace(true);
            anyhow::Ok(parts)
        };
        let log = async {
            while tokio::time::timeout(LOG_POLL_INTERVAL, is_ended.wait_for(|ended| *ended)).await.is_err() {
                self.follow(&mut copy, 0).await?;
            }
            anyhow::Ok(())
        };
        let (parts, ()) = tokio::try_join!(rows, log)?;
        copy.rows = parts;
        Ok(copy)
    }

    async fn pack_chunks(
        &self,
        shard: ShardId,
        first: Bytes,
        mut rows: ShardRows,
        mut writer: PackWriter,
    ) -> Result<Vec<Part>> {
        let (mut chunk, mut number) = (first, 0);
        loop {
            let head = head(shard, &chunk)?;
            if head.number != number {
                bail!("the rows of shard {shard} arrived out of order");
            }
            writer.add(&chunk, self.throttle).await?;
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
                copy.log.add(&frame, self.throttle).await?;
                copy.index = entry.index;
            }
        }
        Ok(())
    }

    /// Makes a shard's copy durable, and returns its part of the manifest.
    async fn finish_shard(
        &self,
        copy: ShardCopy,
        cut: &ConsistentPoint,
        baseline: &ErasureBaseline<'_>,
    ) -> Result<(String, Shard)> {
        let ShardCopy { shard, rows, index, log } = copy;
        let position = &cut.shards[&shard];
        if index < position.index {
            bail!("the log of shard {shard} ended at entry {index}, before the backup point");
        }
        let (term, size) = (position.term, position.size);
        let from = self.baseline_size(baseline, shard, size).await?;
        let (erased, held_texts) = erasures::between(self.record, shard, from, size).await?;
        let avatars = erasures::avatars_between(self.record, shard, from, size).await?;
        let (root, log) = (HEXLOWER.encode(&position.root), log.finish().await?);
        Ok((
            shard.to_string(),
            Shard {
                term,
                index: position.index,
                size,
                root,
                gone: erased,
                unsaid: held_texts,
                faces: avatars,
                rows,
                log,
            },
        ))
    }

    /// Returns the audit log size up to which earlier backups list erasures.
    async fn baseline_size(&self, baseline: &ErasureBaseline<'_>, shard: ShardId, current_size: u64) -> Result<u64> {
        Ok(match baseline {
            // Backups in another repository may list erasures, if the cluster was restored or the backups were moved.
            ErasureBaseline::Nothing => {
                let cursors = self.record.cursors().await?.into_iter();
                let reached = cursors.filter(|cursor| cursor.shard == shard && takes_backups(&cursor.worker));
                reached.map(|cursor| cursor.index).min().unwrap_or(current_size)
            }
            ErasureBaseline::Until(newest) => newest.shard(shard).map_or(0, |shard| shard.size),
            ErasureBaseline::Unknown => 0,
        })
    }
}

fn head(shard: ShardId, chunk: &[u8]) -> Result<ChunkHead> {
    ChunkHead::read(chunk).with_context(|| format!("received corrupt rows for shard {shard}"))
}

fn is_purged(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(RecordError::Purged { .. }))
}

fn is_transient(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(RecordError::Unreachable { .. }))
}
