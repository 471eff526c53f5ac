//! Rebuilds a cluster's state from a backup, and compares each shard's audit log with the root hash in the manifest.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result, bail};
use chrono::Utc;
use data_encoding::HEXLOWER;
use futures_util::{StreamExt, stream};
use hansard_domain::ShardId;
use hansard_node::NodeConfig;
use hansard_node::rebuild::{Rebuild, RestoreOptions};
use hansard_runtime::OsEntropy;
use hansard_storage::Keyring;
use tokio::task::{JoinSet, block_in_place};

use super::keys;
use super::manifest::Manifest;
use super::pack::{Part, open};
use super::repository::Repository;
use crate::exit::Failure;
use crate::output::progress::with_progress;

/// The number of shards restored concurrently. Each needs a thread to apply its log.
const SHARD_CONCURRENCY: usize = 2;

/// The number of objects read ahead for each shard.
const READ_AHEAD: usize = 3;

pub(super) struct Restored {
    /// The total number of audit log entries.
    pub(super) entries: u64,
    /// The cluster's new id, or `None` if the backup was only verified.
    pub(super) cluster: Option<String>,
}

/// Restores a backup, up to `moment_us` if given. Without `options` the backup is only verified, and the restored data
/// is deleted.
pub(super) async fn restore(
    repository: Arc<Repository>,
    target: Manifest,
    moment_us: Option<i64>,
    config: &NodeConfig,
    options: Option<RestoreOptions>,
) -> Result<Restored> {
    let lineage = repository.lineage(target).await?;
    lineage.iter().try_for_each(|backup| keys::require(backup, config.keys.as_deref()))?;
    let shards = lineage[lineage.len() - 1].shard_ids()?;
    let bytes = lineage.iter().map(Manifest::bytes).fold(0, u64::saturating_add);
    let lineage: Arc<[Manifest]> = lineage.into();
    let rebuild = Arc::new(block_in_place(|| Rebuild::begin(config, bytes, &OsEntropy))?);
    let (done, count) = (AtomicUsize::new(0), shards.len());
    let result = restore_shards(&repository, &lineage, &rebuild, config.keys.as_ref(), shards, moment_us, &done);
    let result = with_progress(result, || format!("restored {} of {count} shards", done.load(Ordering::Relaxed))).await;
    let rebuild = Arc::into_inner(rebuild).context("a shard is still being restored")?;
    let entries = match result {
        Ok(entries) => entries,
        Err(error) => {
            discard(rebuild);
            return Err(error);
        }
    };
    let cluster = block_in_place(|| match options {
        Some(options) => {
            let options = RestoreOptions { now_us: Utc::now().timestamp_micros(), ..options };
            rebuild.finish(&options, &OsEntropy).map(|cluster| Some(cluster.to_string()))
        }
        None => rebuild.abandon().map(|()| None),
    })?;
    Ok(Restored { entries, cluster })
}

/// Deletes an unfinished rebuild, since it takes up space and may be unencrypted.
pub(super) fn discard(rebuild: Rebuild) {
    if let Err(error) = block_in_place(|| rebuild.abandon()) {
        eprintln!("note: some partial data remains, and the next attempt will remove it: {error}");
    }
}

/// Restores all shards, and returns the total number of audit log entries. No task is left running on return: a write
/// into a directory that is being emptied would abort the process before the error is printed.
async fn restore_shards(
    repository: &Arc<Repository>,
    lineage: &Arc<[Manifest]>,
    rebuild: &Arc<Rebuild>,
    ring: Option<&Arc<Keyring>>,
    shards: Vec<ShardId>,
    moment_us: Option<i64>,
    done: &AtomicUsize,
) -> Result<u64> {
    let (mut waiting, mut tasks, mut entries) = (shards.into_iter(), JoinSet::new(), 0);
    loop {
        while tasks.len() < SHARD_CONCURRENCY
            && let Some(shard) = waiting.next()
        {
            tasks.spawn(restore_shard(
                repository.clone(),
                lineage.clone(),
                rebuild.clone(),
                ring.cloned(),
                shard,
                moment_us,
            ));
        }
        match tasks.join_next().await {
            None => return Ok(entries),
            Some(Ok(Ok(size))) => {
                entries += size;
                done.fetch_add(1, Ordering::Relaxed);
            }
            Some(failed) => {
                tasks.shutdown().await;
                return failed?;
            }
        }
    }
}

/// Restores one shard, and returns the size of its audit log.
async fn restore_shard(
    repository: Arc<Repository>,
    lineage: Arc<[Manifest]>,
    rebuild: Arc<Rebuild>,
    ring: Option<Arc<Keyring>>,
    shard: ShardId,
    moment_us: Option<i64>,
) -> Result<u64> {
    let first = lineage[0].shard(shard)?;
    if first.rows.is_empty() {
        bail!("backup {} is damaged: it has no rows for shard {shard}", lineage[0].id);
    }
    let mut rows = block_in_place(|| rebuild.rows(shard))?;
    let mut parts = read(&repository, ring.clone(), first.rows.clone());
    while let Some(frames) = parts.next().await {
        let frames = frames?;
        block_in_place(|| frames.iter().try_for_each(|chunk| rows.take(chunk)))?;
    }
    let mut replay = block_in_place(|| rows.end(moment_us))?;
    loop {
        for manifest in lineage.iter() {
            let mut parts = read(&repository, ring.clone(), manifest.shard(shard)?.log.clone());
            while let Some(frames) = parts.next().await {
                let frames = frames?;
                block_in_place(|| frames.into_iter().try_for_each(|entry| replay.take(entry)))?;
            }
        }
        if !replay.needs_another_pass() {
            break;
        }
    }
    let record = block_in_place(|| replay.end())?;
    let expected = lineage[lineage.len() - 1].shard(shard)?;
    let same = (record.size, HEXLOWER.encode(&record.root)) == (expected.size, expected.root.clone());
    if !same && moment_us.is_none() {
        let what = format!(
            "the audit log of shard {shard} does not match the state recorded in backup {}",
            lineage[lineage.len() - 1].id
        );
        return Err(
            Failure::refused(format!("{what}: nothing was restored; use another backup, and report this")).into()
        );
    }
    Ok(record.size)
}

/// Streams the frames of `parts` in order, with read-ahead.
fn read(
    repository: &Arc<Repository>,
    ring: Option<Arc<Keyring>>,
    parts: Vec<Part>,
) -> impl futures_util::Stream<Item = Result<Vec<bytes::Bytes>>> + Unpin + Send + use<> {
    let repository = repository.clone();
    let read = stream::iter(parts).map(move |part| {
        let (repository, ring) = (repository.clone(), ring.clone());
        async move { open(&part, &repository.objects.read(&part.name).await?, ring.as_deref()) }
    });
    Box::pin(read.buffered(READ_AHEAD))
}
