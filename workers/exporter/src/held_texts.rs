//! Exports a user's texts that were held for review and never released. They belong to no room, so they are requested
//! from the nodes separately.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Result;
use hansard_domain::{PersonId, ShardId};
use hansard_record::{Record, RecordError};

/// Writes the held texts of the user who has the ids in `person`, from those of `shards` that the worker may read.
pub(super) async fn write(
    record: &Record,
    folder: &Path,
    person: &BTreeSet<PersonId>,
    shards: impl Iterator<Item = ShardId>,
) -> Result<()> {
    let mut items = Vec::new();
    for shard in shards.filter(|shard| *shard != ShardId::META && !record.is_withheld(*shard)) {
        match record.held_messages(shard, person).await {
            Err(RecordError::Refused { why, .. }) => {
                eprintln!(
                    "note: undelivered messages that were held for review are omitted, because the nodes run an \
                     earlier release: {why}"
                );
                return Ok(());
            }
            found => items.extend(found?),
        }
    }
    Ok(hansard_export::held_messages::write(folder, &items)?)
}
