//! A schedule reports its progress as cursors in the cluster. An alert fires if one of them stops advancing.

use std::collections::BTreeMap;

use anyhow::Result;
use futures_util::future::join_all;
use hansard_domain::ShardId;
use hansard_domain::stored_text::ON_DEMAND_BACKUPS;
use hansard_node::rebuild::{BACKUPS, takes_backups};
use hansard_record::{Record, RecordError};

use super::manifest::Manifest;

/// The name of the cursor that stands in a confined shard until a schedule at one of its sites takes the shard.
const UNCOVERED: &str = "backup-uncovered";

/// Creates the missing cursors of all parts of a schedule, so that an alert fires if one of them never takes a backup.
/// They replace the cursors that all schedules shared before schedules had names, and start at the same positions.
pub(super) async fn register(record: &Record, worker: &str) -> Result<(), RecordError> {
    let rooms = record.room_shard_list().await?;
    let shards = rooms.iter().map(|room| (room.id, room.is_withheld)).chain([(ShardId::META, false)]);
    // An unreachable shard must not keep the others from being registered.
    join_all(shards.map(|(shard, is_withheld)| register_in(record, worker, shard, is_withheld)))
        .await
        .into_iter()
        .collect()
}

async fn register_in(record: &Record, worker: &str, shard: ShardId, is_withheld: bool) -> Result<(), RecordError> {
    let mut existing = record.cursors_in(shard).await?;
    existing.retain(|cursor| takes_backups(&cursor.worker));
    let index_of = |name: &str| existing.iter().find(|cursor| cursor.worker == name).map(|cursor| cursor.index);
    if is_withheld {
        if existing.is_empty() {
            record.move_cursor(UNCOVERED, shard, 0).await?;
        }
        return Ok(());
    }
    if index_of(worker).is_none() {
        let reached = match index_of(BACKUPS).or(index_of(UNCOVERED)) {
            Some(index) => index,
            None => record.size(shard).await?,
        };
        record.move_cursor(worker, shard, reached).await?;
        if index_of(BACKUPS).is_some() {
            record.end_cursor(BACKUPS, shard).await?;
        }
    }
    if worker != UNCOVERED && index_of(UNCOVERED).is_some() {
        record.end_cursor(UNCOVERED, shard).await?;
    }
    Ok(())
}

/// Advances the cursors of the shards that a backup has copied.
/// With `with_files`, a cursor also waits for the attachments, so that the alert covers them.
pub(super) async fn advance(record: &Record, worker: &str, taken: &Manifest, with_files: bool) -> Result<()> {
    let is_unreachable = |shard| taken.position(shard).is_ok_and(|position| position.unreachable);
    for shard in taken.shard_ids()? {
        if is_unreachable(record.cursor_shard(shard).await?) {
            continue;
        }
        let copy = taken.shard(shard)?;
        match record
            .move_cursor(
                worker,
                shard,
                copy.files.filter(|_| with_files).map_or(copy.size, |files| files.complete_size()),
            )
            .await
        {
            // The cluster's feature level has no cursors yet.
            Err(RecordError::Refused { .. }) => return Ok(()),
            moved => moved?,
        };
    }
    Ok(())
}

/// Records how far `backup create` has copied the confined shards, so that other sites keep the matching backups.
pub(super) async fn advance_confined(record: &Record, taken: &Manifest) -> Result<()> {
    for (shard, copy) in taken.shards.iter().filter(|(_, copy)| !copy.confined.is_empty() && !copy.unreachable) {
        record.move_cursor(ON_DEMAND_BACKUPS, shard.parse()?, copy.size).await?;
    }
    Ok(())
}

/// Records that `backup create` has succeeded, so that the cluster counts as backed up. The cursor's position is the
/// backup's time in seconds, because a position in an idle log would not advance.
pub(super) async fn report_success(record: &Record, taken: &Manifest) {
    let seconds = u64::try_from(taken.until_us / 1_000_000).unwrap_or_default();
    match record.move_cursor(ON_DEMAND_BACKUPS, ShardId::META, seconds).await {
        // After a refusal, the cluster's feature level has no cursors yet.
        Ok(_) | Err(RecordError::Refused { .. }) => {}
        Err(error) => tracing::warn!(%error, "cannot report the backup to the cluster, so alerts will not count it"),
    }
}

/// Returns the audit log size up to which other sites have copied each shard that this worker may not read,
/// by ordinal. Omits the shards that no site has backed up.
pub(super) async fn backed_up_elsewhere(record: &Record) -> Result<BTreeMap<usize, u64>> {
    let mut sizes = BTreeMap::new();
    for room in record.room_shard_list().await?.into_iter().filter(|room| room.is_withheld) {
        let cursors = record.cursors_in(room.id).await?.into_iter();
        let copies = |worker: &str| worker == ON_DEMAND_BACKUPS || (takes_backups(worker) && worker != UNCOVERED);
        sizes.extend(cursors.filter(|cursor| copies(&cursor.worker)).map(|cursor| (room.ordinal, cursor.index)).max());
    }
    Ok(sizes)
}
