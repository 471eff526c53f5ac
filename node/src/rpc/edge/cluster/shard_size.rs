//! Measures a shard's size on disk and its growth, for capacity forecasts.

use std::{ops::Range, sync::Arc};

use hansard_domain::archive::{MergeError, Merged};
use hansard_domain::{Rows, ShardId, Table, read};
use hansard_proto::{
    cluster::v1::{ShardMeasures, ShardStatus},
    rpc::Status,
};
use hansard_storage::{ShardRows, StoreError};

use crate::{member::archive_status::archived_entries, metrics::shard_bytes, rpc::reply, state::Node};

/// The period over which growth is measured. A month includes both holidays and busy weeks.
const RECENT_US: i64 = 30 * 86_400 * 1_000_000;

/// Adds measurements to the status of each shard that has a replica on this node.
pub(super) async fn measure_all(node: &Arc<Node>, shards: &mut [ShardStatus]) -> Result<(), Status> {
    let bytes = shard_bytes(node);
    for status in shards {
        let Some(replica) = ShardId::from_slice(&status.shard).ok().and_then(|shard| node.member.host.replica(shard))
        else {
            continue;
        };
        let (shard, size, now_us) = (replica.id(), replica.status().record.size, node.member.seams.clock.now_us());
        let measured = replica.read_applied(move |rows| measure(rows, shard, size, now_us)).await;
        let measures = measured.map_err(reply::reading)?;
        status.measures = Some(ShardMeasures { bytes: bytes.get(&shard).copied().unwrap_or(0), ..measures });
    }
    Ok(())
}

/// Counts a shard's rooms, or the users in `meta`, and the entries of the last month. Reads only keys and a few
/// entries. It leaves out archived entries, so that it needs no store.
fn measure(rows: &ShardRows, shard: ShardId, size: u64, now_us: i64) -> Result<ShardMeasures, StoreError> {
    let first = first_since(rows, shard, archived_entries(rows)?.min(size)..size, i64::MIN)?;
    let (first_us, since_us) = (time_of(rows, shard, first)?.unwrap_or(now_us), now_us.saturating_sub(RECENT_US));
    let before = if first_us >= since_us { first } else { first_since(rows, shard, first..size, since_us)? };
    let (rooms, people) = match shard == ShardId::META {
        true => (0, count(rows, Table::Person)?),
        false => (count(rows, Table::Room)?, 0),
    };
    Ok(ShardMeasures {
        bytes: 0,
        rooms,
        people,
        recent_entries: size - before,
        recent_s: u64::try_from((now_us - first_us.max(since_us)) / 1_000_000).unwrap_or(0),
    })
}

/// Returns the index of the first local entry from `since_us` onwards. Entry times increase with the index, so a binary
/// search works.
fn first_since(rows: &ShardRows, shard: ShardId, indexes: Range<u64>, since_us: i64) -> Result<u64, StoreError> {
    let (mut older, mut newer) = (indexes.start, indexes.end);
    while older < newer {
        let middle = older + (newer - older) / 2;
        match time_of(rows, shard, middle)? {
            Some(time_us) if time_us >= since_us => newer = middle,
            _ => older = middle + 1,
        }
    }
    Ok(older)
}

/// Returns the time of an entry, unless it is archived.
fn time_of(rows: &ShardRows, shard: ShardId, index: u64) -> Result<Option<i64>, StoreError> {
    match read::leaf(&Merged::without_source(rows), shard, index) {
        Ok(leaf) => Ok(leaf.map(|leaf| leaf.header.time_us)),
        Err(MergeError::NeedsPage(_)) => Ok(None),
        Err(MergeError::Store(error)) => Err(error),
    }
}

fn count(rows: &ShardRows, table: Table) -> Result<u64, StoreError> {
    let mut found = 0;
    rows.scan(table, &[], &[0xff; 17], false, &mut |_, _| {
        found += 1;
        true
    })?;
    Ok(found)
}
