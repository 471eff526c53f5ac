//! The directory, which is the store's metadata in keyspace 0. It records each shard's keyspace and applied mark, the
//! progress of incoming snapshots, and the votes and log positions of removed replicas.

use std::collections::BTreeMap;

use hansard_domain::{ClusterId, ShardId};

use crate::codec::{CodecError, Cursor};
use crate::engine::View;
use crate::error::StoreError;
use crate::log::record::{position, put_position};
use crate::mark::{AppliedMark, LogPosition};
use crate::snapshot::partial::PartialRow;
use crate::state::former_replica::FormerReplica;
use crate::state::pending_erasures::PendingErasures;

const STORE: u8 = b'I';
const NEXT: u8 = b'N';
const SHARD: u8 = b'S';
const MARK: u8 = b'A';
const PARTIAL: u8 = b'P';
/// Older releases ignore this row kind and the three below.
const FORMER: u8 = b'F';
const PENDING_ERASURES: u8 = b'E';
const LEFTOVERS: u8 = b'L';
/// A replaced partial snapshot, which releases up to 0.4 keep. A start drops it.
const BASE: u8 = b'B';
const VERSION: u8 = 1;

/// A keyspace's number, which forms the first four bytes of its keys.
pub(crate) type Keyspace = u32;

/// The size of the keyspace and table prefix before a row's own key.
pub(crate) const PREFIX: usize = 5;

/// Builds the engine key of a row.
pub(crate) fn row_key(keyspace: Keyspace, table: u8, key: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(PREFIX + key.len());
    put_row_key(&mut out, keyspace, table, key);
    out
}

/// Appends the engine key of a row to `out`.
pub(crate) fn put_row_key(out: &mut Vec<u8>, keyspace: Keyspace, table: u8, key: &[u8]) {
    out.extend_from_slice(&keyspace.to_be_bytes());
    out.push(table);
    out.extend_from_slice(key);
}

/// Returns the lowest key of `keyspace`.
pub(crate) fn keyspace_start(keyspace: Keyspace) -> Vec<u8> {
    keyspace.to_be_bytes().to_vec()
}

pub(crate) fn store_key() -> Vec<u8> {
    row_key(0, STORE, b"")
}

pub(crate) fn next_key() -> Vec<u8> {
    row_key(0, NEXT, b"")
}

pub(crate) fn shard_key(shard: ShardId) -> Vec<u8> {
    row_key(0, SHARD, shard.as_bytes())
}

pub(crate) fn mark_key(shard: ShardId) -> Vec<u8> {
    row_key(0, MARK, shard.as_bytes())
}

pub(crate) fn partial_key(shard: ShardId) -> Vec<u8> {
    row_key(0, PARTIAL, shard.as_bytes())
}

pub(crate) fn base_key(shard: ShardId) -> Vec<u8> {
    row_key(0, BASE, shard.as_bytes())
}

pub(crate) fn former_key(shard: ShardId) -> Vec<u8> {
    row_key(0, FORMER, shard.as_bytes())
}

pub(crate) fn pending_erasures_key() -> Vec<u8> {
    row_key(0, PENDING_ERASURES, b"")
}

pub(crate) fn leftovers_key() -> Vec<u8> {
    row_key(0, LEFTOVERS, b"")
}

/// Encodes since when rows of removed replicas may remain on the disk, in microseconds UTC. 0 means that the time is
/// not set yet.
pub(crate) fn leftovers_row(since_us: i64) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.extend_from_slice(&since_us.to_be_bytes());
    out
}

pub(crate) fn read_leftovers_row(row: &[u8]) -> Result<i64, CodecError> {
    let mut cursor = Cursor::new(row);
    cursor.version(VERSION)?;
    let since_us = i64::from_be_bytes(cursor.array()?);
    cursor.finish()?;
    Ok(since_us)
}

/// Encodes the ids of the store and cluster that the state belongs to.
pub(crate) fn store_row(store: [u8; 16], cluster: Option<ClusterId>) -> Vec<u8> {
    let mut out = vec![VERSION];
    out.extend_from_slice(&store);
    if let Some(cluster) = cluster {
        out.extend_from_slice(cluster.as_bytes());
    }
    out
}

pub(crate) fn read_store_row(row: &[u8]) -> Result<([u8; 16], Option<ClusterId>), CodecError> {
    let mut cursor = Cursor::new(row);
    cursor.version(VERSION)?;
    let store = cursor.array()?;
    let cluster = if cursor.is_empty() { None } else { Some(ClusterId::from_bytes(cursor.array()?)) };
    cursor.finish()?;
    Ok((store, cluster))
}

/// The directory row that locates a shard's rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ShardRow {
    pub(crate) keyspace: Keyspace,
    /// Whether the shard is being removed from this node.
    pub(crate) removed: bool,
    /// The last entry of the most recently installed snapshot. The log is reset to it after the rows have been
    /// switched.
    pub(crate) installed: Option<LogPosition>,
}

impl ShardRow {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.extend_from_slice(&self.keyspace.to_be_bytes());
        out.push(u8::from(self.removed));
        put_position(&mut out, self.installed);
        out
    }

    pub(crate) fn decode(row: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(row);
        cursor.version(VERSION)?;
        let (keyspace, removed) = (cursor.u32()?, cursor.flag()?);
        let installed = position(&mut cursor)?;
        cursor.finish()?;
        Ok(Self { keyspace, removed, installed })
    }
}

/// Encodes an applied mark together with `logged`, the index up to which the log was durable at that time. The state
/// may be ahead of its own log, because a quorum of other nodes can commit an entry. But a log that ends before
/// `logged` has lost entries.
pub(crate) fn mark_row(mark: &AppliedMark, logged: u64) -> Vec<u8> {
    let mut out = logged.to_be_bytes().to_vec();
    out.extend_from_slice(&mark.encode());
    out
}

pub(crate) fn read_mark_row(row: &[u8]) -> Result<(AppliedMark, u64), CodecError> {
    let (logged, mark) = row.split_first_chunk::<8>().ok_or(CodecError::Short)?;
    Ok((AppliedMark::decode(mark)?, u64::from_be_bytes(*logged)))
}

/// A shard's entry in the directory.
#[derive(Clone, Debug)]
pub(crate) struct ListedShard {
    pub(crate) row: ShardRow,
    pub(crate) mark: Option<AppliedMark>,
    pub(crate) logged: u64,
}

pub(crate) fn find(view: &dyn View, shard: ShardId) -> Result<Option<ListedShard>, StoreError> {
    let Some(row) = view.get(&shard_key(shard))? else {
        return Ok(None);
    };
    let row = ShardRow::decode(&row)?;
    let (mark, logged) = match view.get(&mark_key(shard))? {
        Some(bytes) => read_mark_row(&bytes).map(|(mark, logged)| (Some(mark), logged))?,
        None => (None, 0),
    };
    Ok(Some(ListedShard { row, mark, logged }))
}

pub(crate) fn list(view: &dyn View) -> Result<Vec<(ShardId, ListedShard)>, StoreError> {
    let mut shards = Vec::new();
    for id in ids(view, SHARD)? {
        shards.extend(find(view, id)?.map(|listed| (id, listed)));
    }
    Ok(shards)
}

/// Lists the shards that have a directory row of this kind.
fn ids(view: &dyn View, kind: u8) -> Result<Vec<ShardId>, StoreError> {
    let mut ids = Vec::new();
    let visit = &mut |key: &[u8], _: &[u8]| {
        ids.extend(key.get(5..).and_then(|id| <[u8; 16]>::try_from(id).ok()).map(ShardId::from_bytes));
        true
    };
    view.scan(&row_key(0, kind, b""), &row_key(0, kind + 1, b""), false, visit)?;
    Ok(ids)
}

pub(crate) fn partials(view: &dyn View) -> Result<Vec<(ShardId, PartialRow)>, StoreError> {
    partials_of(view, PARTIAL)
}

/// Lists the replaced partial snapshots that an earlier release has left.
pub(crate) fn bases(view: &dyn View) -> Result<Vec<(ShardId, PartialRow)>, StoreError> {
    partials_of(view, BASE)
}

fn partials_of(view: &dyn View, kind: u8) -> Result<Vec<(ShardId, PartialRow)>, StoreError> {
    let mut partials = Vec::new();
    for id in ids(view, kind)? {
        if let Some(row) = view.get(&row_key(0, kind, id.as_bytes()))? {
            partials.push((id, PartialRow::decode(&row)?));
        }
    }
    Ok(partials)
}

/// Returns the vote and log position of the shard's most recently removed replica.
pub(crate) fn former(view: &dyn View, shard: ShardId) -> Result<Option<FormerReplica>, StoreError> {
    let row = view.get(&former_key(shard))?;
    Ok(row.map(|row| FormerReplica::decode(&row)).transpose()?)
}

pub(crate) fn former_replicas(view: &dyn View) -> Result<BTreeMap<ShardId, FormerReplica>, StoreError> {
    let mut former_replicas = BTreeMap::new();
    for id in ids(view, FORMER)? {
        former_replicas.extend(former(view, id)?.map(|former| (id, former)));
    }
    Ok(former_replicas)
}

/// Returns the record of where erased data may still be on the disk, or `None` if no scrub is needed.
pub(crate) fn pending_erasures(view: &dyn View) -> Result<Option<PendingErasures>, StoreError> {
    let row = view.get(&pending_erasures_key())?;
    Ok(row.map(|row| PendingErasures::decode(&row)).transpose()?)
}

pub(crate) fn next_keyspace(view: &dyn View) -> Result<Keyspace, StoreError> {
    match view.get(&next_key())? {
        Some(row) => Ok(Cursor::new(&row).u32()?),
        None => Ok(1),
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    #[test]
    fn directory_rows_match_golden_files() {
        let mark = AppliedMark { term: 3, index: 258, membership: Bytes::from_static(b"voters") };
        crate::golden::check("applied_mark", &mark.encode());
        assert_eq!(AppliedMark::decode(&mark.encode()), Ok(mark.clone()));
        assert_eq!(read_mark_row(&mark_row(&mark, 7)), Ok((mark, 7)));
        let row = ShardRow { keyspace: 5, removed: false, installed: Some((2, 9)) };
        crate::golden::check("shard_row", &row.encode());
        assert_eq!(ShardRow::decode(&row.encode()), Ok(row));
    }
}
