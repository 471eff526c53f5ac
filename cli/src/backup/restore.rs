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
const AT_ONCE: usize = 2;

/// The number of objects read ahead for each shard.
const AHEAD: usize = 3;

/// The result of a restore.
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
    told: Option<RestoreOptions>,
) -> Result<Restored> {
    let line = repository.line(target).await?;
    line.iter().try_for_each(|backup| keys::require(backup, config.keys.as_deref()))?;
    let shards = line[line.len() - 1].ids()?;
    let bytes = line.iter().map(Manifest::bytes).fold(0, u64::saturating_add);
    let line: Arc<[Manifest]> = line.into();
    let rebuild = Arc::new(block_in_place(|| Rebuild::begin(config, bytes, &OsEntropy))?);
    let (done, count) = (AtomicUsize::new(0), shards.len());
    let made = restore_shards(&repository, &line, &rebuild, config.keys.as_ref(), shards, moment_us, &done);
    let made = with_progress(made, || format!("restored {} of {count} shards", done.load(Ordering::Relaxed))).await;
    let rebuild = Arc::into_inner(rebuild).context("a shard is still being restored")?;
    let entries = match made {
        Ok(entries) => entries,
        Err(error) => {
            give_up(rebuild);
            return Err(error);
        }
    };
    let cluster = block_in_place(|| match told {
        Some(told) => {
            let told = RestoreOptions { now_us: Utc::now().timestamp_micros(), ..told };
            rebuild.finish(&told, &OsEntropy).map(|cluster| Some(cluster.to_string()))
        }
        None => rebuild.give_up().map(|()| None),
    })?;
    Ok(Restored { entries, cluster })
}

/// Deletes an unfinished rebuild, since it takes up space and may be unencrypted.
pub(super) fn give_up(rebuild: Rebuild) {
    if let Err(left) = block_in_place(|| rebuild.give_up()) {
        eprintln!("note: some partial data remains, and the next attempt will remove it: {left}");
    }
}

/// Restores all shards, and returns the total number of audit log entries. No task is left running on return: a write
/// into a directory that is being emptied would abort the process before the error is printed.
async fn restore_shards(
    repository: &Arc<Repository>,
    line: &Arc<[Manifest]>,
    rebuild: &Arc<Rebuild>,
    ring: Option<&Arc<Keyring>>,
    shards: Vec<ShardId>,
    moment_us: Option<i64>,
    done: &AtomicUsize,
) -> Result<u64> {
    let (mut waiting, mut making, mut entries) = (shards.into_iter(), JoinSet::new(), 0);
    loop {
        while making.len() < AT_ONCE
            && let Some(shard) = waiting.next()
        {
            making.spawn(restore_shard(
                repository.clone(),
                line.clone(),
                rebuild.clone(),
                ring.cloned(),
                shard,
                moment_us,
            ));
        }
        match making.join_next().await {
            None => return Ok(entries),
            Some(Ok(Ok(made))) => {
                entries += made;
                done.fetch_add(1, Ordering::Relaxed);
            }
            Some(failed) => {
                making.shutdown().await;
                return failed?;
            }
        }
    }
}

/// Restores one shard, and returns the size of its audit log.
async fn restore_shard(
    repository: Arc<Repository>,
    line: Arc<[Manifest]>,
    rebuild: Arc<Rebuild>,
    ring: Option<Arc<Keyring>>,
    shard: ShardId,
    moment_us: Option<i64>,
) -> Result<u64> {
    let first = line[0].shard(shard)?;
    if first.rows.is_empty() {
        bail!("backup {} is damaged: it has no rows for shard {shard}", line[0].id);
    }
    let mut rows = block_in_place(|| rebuild.rows(shard))?;
    let mut parts = read(&repository, ring.clone(), first.rows.clone());
    while let Some(frames) = parts.next().await {
        let frames = frames?;
        block_in_place(|| frames.iter().try_for_each(|chunk| rows.take(chunk)))?;
    }
    let mut replay = block_in_place(|| rows.end(moment_us))?;
    loop {
        for manifest in line.iter() {
            let mut parts = read(&repository, ring.clone(), manifest.shard(shard)?.log.clone());
            while let Some(frames) = parts.next().await {
                let frames = frames?;
                block_in_place(|| frames.into_iter().try_for_each(|entry| replay.take(entry)))?;
            }
        }
        if !replay.goes_on() {
            break;
        }
    }
    let record = block_in_place(|| replay.end())?;
    let wanted = line[line.len() - 1].shard(shard)?;
    let same = (record.size, HEXLOWER.encode(&record.root)) == (wanted.size, wanted.root.clone());
    if !same && moment_us.is_none() {
        let what = format!(
            "the audit log of shard {shard} does not match the state recorded in backup {}",
            line[line.len() - 1].id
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
    Box::pin(read.buffered(AHEAD))
}
