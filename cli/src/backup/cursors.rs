//! A schedule reports its progress as cursors in the cluster. An alert fires if one of them stops advancing.

use anyhow::Result;
use hansard_domain::ShardId;
use hansard_node::rebuild::{BACKUPS, takes_backups};
use hansard_record::{Record, RecordError};

use super::manifest::Manifest;

/// The name of the cursor that stands in a confined shard until a schedule at one of its sites takes the shard.
const UNCOVERED: &str = "backup-uncovered";

/// Creates the missing cursors of all parts of a schedule, so that an alert fires if one of them never takes a backup.
/// They replace the cursors that all schedules shared before schedules had names, and start at the same positions.
pub(super) async fn register(record: &Record, worker: &str) -> Result<(), RecordError> {
    let rooms = record.room_shard_list().await?;
    let cursors = record.cursors().await?;
    let shards = rooms.iter().map(|room| (room.id, room.is_withheld)).chain([(ShardId::META, false)]);
    for (shard, is_withheld) in shards {
        let existing = || cursors.iter().filter(move |cursor| cursor.shard == shard && takes_backups(&cursor.worker));
        let index_of = |name: &str| existing().find(|cursor| cursor.worker == name).map(|cursor| cursor.index);
        if is_withheld {
            if existing().next().is_none() {
                record.move_cursor(UNCOVERED, shard, 0).await?;
            }
            continue;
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
    }
    Ok(())
}

/// Advances the cursors of the shards that a backup has copied.
pub(super) async fn advance(record: &Record, worker: &str, taken: &Manifest) -> Result<()> {
    for shard in taken.shard_ids()? {
        match record.move_cursor(worker, shard, taken.shard(shard)?.size).await {
            // The cluster's feature level has no cursors yet.
            Err(RecordError::Refused { .. }) => return Ok(()),
            moved => moved?,
        };
    }
    Ok(())
}
