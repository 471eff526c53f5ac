//! Rebuilds a cluster's state from a backup, and compares each shard's audit log with the root hash in the manifest.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use chrono::Utc;
use data_encoding::HEXLOWER;
use futures_util::{StreamExt, stream};
use hansard_command::exit::Failure;
use hansard_command::progress::with_progress;
use hansard_domain::meta::MetaView;
use hansard_domain::{ClusterId, ShardId};
use hansard_files::Stores;
use hansard_node::NodeConfig;
use hansard_node::rebuild::{Erasure, GivenUp, Rebuild, RebuildError, RestoreOptions, RestorePlan};
use hansard_runtime::OsEntropy;
use hansard_storage::Keyring;
use tokio::task::{JoinSet, block_in_place};

use super::archive;
use super::catalog::{Catalog, RestorePoint};
use super::keys;
use super::manifest::format_time;
use super::pack::{StoredObject, open};
use super::repository::Repository;
use super::restored_files::{self, FileCounts};
use super::source::Source;

/// The number of shards restored concurrently. Each needs a thread to apply its log.
const SHARD_CONCURRENCY: usize = 2;

/// The number of objects read ahead for each shard.
const READ_AHEAD: usize = 3;

/// The maximum difference between two correct clocks.
const CLOCK_TOLERANCE: Duration = Duration::from_secs(60);

/// Receives the numbers of the attachments that were restored to the stores.
pub type OnFiles = fn(FileCounts, &Stores) -> Result<()>;

/// Chooses the room shards to rebuild, given the restored state of `meta`.
type Choice<'a> = &'a dyn Fn(&Rebuild, &MetaView) -> Result<Vec<ShardId>>;

/// What the tasks of a restore share.
struct Loader {
    rebuild: Rebuild,
    point: RestorePoint,
    ring: Option<Arc<Keyring>>,
}

/// Restores this node's shards, which are all shards unless there is a plan. Returns the number of audit log entries
/// and the new cluster id. `later` has the stores of clusters that were restored from this one.
pub(super) async fn restore(
    catalog: &Catalog,
    later: &[Catalog],
    point: &RestorePoint,
    (config, files): (&NodeConfig, Option<(&Stores, OnFiles)>),
    plan: Option<RestorePlan>,
    given_up: GivenUp,
    mut options: RestoreOptions,
) -> Result<(u64, ClusterId)> {
    let choose = |rebuild: &Rebuild, view: &MetaView| {
        let empty = given_up.shards(view).map_err(refusal)?;
        Ok(rebuild.own_shards(view).map_err(refusal)?.into_iter().filter(|shard| !empty.contains(shard)).collect())
    };
    let (rebuild, entries, shards) = load(catalog, point, config, plan, given_up.clone(), &choose).await?;
    if let Err(error) = archive::warn_if_unreadable(&rebuild, &shards).await {
        discard(rebuild);
        return Err(error);
    }
    if let Some((stores, on_files)) = files {
        match Box::pin(restored_files::process(&rebuild, (catalog, point), &shards, Some(stores))).await {
            Ok(counts) => on_files(counts, stores)?,
            Err(error) => {
                discard(rebuild);
                return Err(error.context("nothing was restored; without --files, only the messages are restored"));
            }
        }
    } else if point.manifest.shards.values().any(|copy| copy.files.is_some()) {
        eprintln!("note: this backup also has attachments; if the file store is lost, restore with --files");
    }
    let catalogs: Vec<&Catalog> = std::iter::once(catalog).chain(later).collect();
    let released = erasures_of_released(&rebuild, &shards, &catalogs, config, &options.erasures).await;
    options.erasures.extend(released);
    let options = RestoreOptions { now_us: Utc::now().timestamp_micros(), ..options };
    Ok((entries, block_in_place(|| rebuild.finish(&options, &OsEntropy))?))
}

/// Restores `meta` and the chosen room shards, and deletes them again. Returns the number of audit log entries,
/// those room shards, and the state of their attachments.
pub(super) async fn verify(
    catalog: &Catalog,
    point: &RestorePoint,
    config: &NodeConfig,
    choose: &dyn Fn(&MetaView) -> Vec<ShardId>,
) -> Result<(u64, Vec<ShardId>, FileCounts)> {
    let (rebuild, entries, shards) =
        load(catalog, point, config, None, GivenUp::default(), &|_, view| Ok(choose(view))).await?;
    let files = async {
        if let Some(problem) = archive::check_restored(&rebuild, &shards).await? {
            return Err(Failure::refused(format!("backup {} is incomplete: {problem}", point.manifest.id)).into());
        }
        Box::pin(restored_files::process(&rebuild, (catalog, point), &shards, None)).await
    };
    let files = files.await;
    block_in_place(|| rebuild.abandon())?;
    Ok((entries, shards, files?))
}

/// Rebuilds `meta` and one room shard.
pub(super) async fn load_shard(
    catalog: &Catalog,
    point: &RestorePoint,
    config: &NodeConfig,
    shard: ShardId,
) -> Result<Rebuild> {
    Ok(Box::pin(load(catalog, point, config, None, GivenUp::default(), &|_, _| Ok(vec![shard]))).await?.0)
}

/// Returns the erasures of the held texts in `rebuild` that were later released and erased. A shard that may have such
/// a text is rebuilt once more, from its newest backup. Damage to that backup must not prevent the restore.
pub(super) async fn erasures_of_released(
    rebuild: &Rebuild,
    shards: &[ShardId],
    catalogs: &[&Catalog],
    config: &NodeConfig,
    erasures: &[Erasure],
) -> Vec<Erasure> {
    let (scratch, mut found) = (NodeConfig { data: rebuild.scratch_dir(), ..config.clone() }, Vec::new());
    let search = async |catalog: &Catalog, shard: ShardId| {
        let held = block_in_place(|| rebuild.held_in_erased_rooms(shard, erasures))?;
        let point = if held.is_empty() { None } else { catalog.newest_with(None, shard).await? };
        let Some(point) = point else { return Ok(Vec::new()) };
        let newest = load_shard(catalog, &point, &scratch, shard).await?;
        let released = block_in_place(|| newest.erasures_of_released(shard, &held, erasures));
        discard(newest);
        anyhow::Ok(released?)
    };
    for catalog in catalogs {
        for &shard in shards {
            match search(catalog, shard).await {
                Ok(released) => found.extend(released),
                Err(error) => eprintln!(
                    "note: erased messages may reappear in the review queue, because the newest backup of shard \
                     {shard} cannot be read: {error:#}"
                ),
            }
        }
    }
    // The directory exists only if a shard was rebuilt.
    let _ = std::fs::remove_dir_all(&scratch.data);
    found
}

/// Rebuilds `meta` first, because only it says which shards existed at the restore point and where they may be stored.
async fn load(
    catalog: &Catalog,
    point: &RestorePoint,
    config: &NodeConfig,
    plan: Option<RestorePlan>,
    given_up: GivenUp,
    choose: Choice<'_>,
) -> Result<(Rebuild, u64, Vec<ShardId>)> {
    point.manifest.check_level()?;
    let (meta, meta_bytes) = sources(catalog, point, config, &[ShardId::META]).await?;
    let rebuild = block_in_place(|| match plan {
        Some(plan) => Rebuild::begin_planned(config, meta_bytes, plan, &OsEntropy),
        None => Rebuild::begin(config, meta_bytes, &OsEntropy),
    })?;
    let loader =
        Arc::new(Loader { rebuild: rebuild.giving_up(given_up), point: point.clone(), ring: config.keys.clone() });
    let result = async {
        let entries = restore_shards(&loader, meta, &AtomicUsize::new(0)).await?;
        let shards = choose(&loader.rebuild, &block_in_place(|| loader.rebuild.view())?)?;
        let (rooms, bytes) = sources(catalog, point, config, &shards).await?;
        loader.rebuild.check_space(meta_bytes.saturating_add(bytes))?;
        let (done, count) = (AtomicUsize::new(0), shards.len());
        let progress = || format!("restored {} of {count} shards", done.load(Ordering::Relaxed));
        anyhow::Ok((entries + with_progress(restore_shards(&loader, rooms, &done), progress).await?, shards))
    };
    let result = result.await;
    let Loader { rebuild, .. } = Arc::into_inner(loader).context("a shard is still being restored")?;
    match result {
        Ok((entries, shards)) => Ok((rebuild, entries, shards)),
        Err(error) => {
            discard(rebuild);
            Err(error)
        }
    }
}

/// Finds the backups of `shards`, and checks that their keys are available. Also returns their total size, which is
/// about the disk space that they need.
pub(super) async fn sources(
    catalog: &Catalog,
    point: &RestorePoint,
    config: &NodeConfig,
    shards: &[ShardId],
) -> Result<(BTreeMap<ShardId, Source>, u64)> {
    let (sources, mut bytes) = (catalog.sources(point, shards).await?, 0);
    for (shard, source) in &sources {
        source.lineage.iter().try_for_each(|backup| keys::require(backup, config.keys.as_deref()))?;
        bytes = source.objects(*shard).map(|object| object.bytes).fold(bytes, u64::saturating_add);
    }
    Ok((sources, bytes))
}

/// Warns if the restored state is dated in the future. This is not an error, since the cluster's clocks may have been
/// ahead.
pub(super) fn warn_if_in_future(until_us: i64) {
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

/// Converts the error about a shard that is unknown, or that no node may hold.
pub(super) fn refusal(confined: RebuildError) -> Failure {
    Failure::refused(confined.to_string())
}

/// Deletes an unfinished rebuild, since it takes up space and may be unencrypted.
pub(super) fn discard(rebuild: Rebuild) {
    if let Err(error) = block_in_place(|| rebuild.abandon()) {
        eprintln!("note: some partial data remains, and the next attempt will remove it: {error}");
    }
}

/// Restores shards, and returns the total number of audit log entries. No task is left running on return: a write into
/// a directory that is being emptied would abort the process before the error is printed.
async fn restore_shards(loader: &Arc<Loader>, shards: BTreeMap<ShardId, Source>, done: &AtomicUsize) -> Result<u64> {
    let (mut waiting, mut tasks, mut entries) = (shards.into_iter(), JoinSet::new(), 0);
    loop {
        while tasks.len() < SHARD_CONCURRENCY
            && let Some((shard, source)) = waiting.next()
        {
            tasks.spawn(restore_shard(loader.clone(), shard, source));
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
async fn restore_shard(loader: Arc<Loader>, shard: ShardId, source: Source) -> Result<u64> {
    restore_into(&loader.rebuild, &loader.point, loader.ring.clone(), shard, &source).await
}

pub(super) async fn restore_into(
    rebuild: &Rebuild,
    point: &RestorePoint,
    ring: Option<Arc<Keyring>>,
    shard: ShardId,
    source: &Source,
) -> Result<u64> {
    let (backup, expected) = (&point.manifest.id, point.manifest.position(shard)?);
    let first = source.copies(shard).next().map(|first| (first.from_start, first.rows.clone()));
    let replay = match first {
        // Entry 0 has only the initial voters.
        Some((true, _)) => block_in_place(|| rebuild.empty_shard(shard, 1))?,
        Some((false, objects)) if !objects.is_empty() => {
            let mut rows = block_in_place(|| rebuild.rows(shard))?;
            let mut objects = read(&source.repository, ring.clone(), objects);
            while let Some(frames) = objects.next().await {
                let frames = frames?;
                block_in_place(|| frames.iter().try_for_each(|chunk| rows.take(chunk)))?;
            }
            block_in_place(|| rows.end())?
        }
        _ => bail!("backup {} is damaged: it has no rows for shard {shard}", source.lineage[0].id),
    };
    let mut replay = replay.up_to(expected.index, point.moment_us);
    let log: Vec<StoredObject> = source.copies(shard).flat_map(|copy| copy.log.clone()).collect();
    loop {
        let mut objects = read(&source.repository, ring.clone(), log.clone());
        while let Some(frames) = objects.next().await {
            let frames = frames?;
            block_in_place(|| frames.into_iter().try_for_each(|entry| replay.take(entry)))?;
        }
        if !replay.needs_another_pass() {
            break;
        }
    }
    let record = block_in_place(|| replay.end())?;
    let same = (record.size, HEXLOWER.encode(&record.root)) == (expected.size, expected.root.clone());
    // An older copy from a part without `meta` has no root to compare with.
    let has_root = expected.until_us.is_none() || !expected.root.is_empty();
    if !same && has_root && point.moment_us.is_none() {
        let what = format!("the audit log of shard {shard} does not match the state recorded in backup {backup}");
        return Err(
            Failure::refused(format!("{what}: nothing was restored; use another backup, and report this")).into()
        );
    }
    Ok(record.size)
}

/// Streams the frames of `objects` in order, with read-ahead.
fn read(
    repository: &Arc<Repository>,
    ring: Option<Arc<Keyring>>,
    objects: Vec<StoredObject>,
) -> impl futures_util::Stream<Item = Result<Vec<bytes::Bytes>>> + Unpin + Send + use<> {
    let repository = repository.clone();
    let read = stream::iter(objects).map(move |object| {
        let (repository, ring) = (repository.clone(), ring.clone());
        async move { open(&object, &repository.objects.read(&object.name).await?, ring.as_deref()) }
    });
    Box::pin(read.buffered(READ_AHEAD))
}
