//! A shard's newest checkpoint, for clients that remember an earlier one.

use std::sync::Arc;

use bytes::Bytes;
use hansard_domain::{ShardId, read, tree::Hash};
use hansard_evidence::{consistency, range_hash};
use hansard_proto::{
    cluster::v1 as wire,
    convert::{bytes, id_of_bytes},
    rpc::Status,
};
use hansard_storage::{ShardRows, StoreError};

use super::reply;
use crate::{
    checkpoints::{Signed, voters},
    state::Node,
};

/// Returns the checkpoint, with a consistency proof from the one that the caller already has.
pub(super) async fn read(
    node: &Arc<Node>,
    shard: &[u8],
    wanted: &wire::ReadRecordCheckpoint,
) -> Result<wire::RecordCheckpoint, Status> {
    let shard: ShardId = id_of_bytes("shard", shard)?;
    let replica = node.member.host.replica(shard).ok_or_else(|| reply::not_leader(None))?;
    if !replica.is_leader() {
        return Err(reply::not_leader(replica.leadership().borrow().leader));
    }
    let Some(Signed { checkpoint, note, made_us }) = node.checkpoints.newest(shard) else {
        return Ok(wire::RecordCheckpoint { shard: bytes(shard), ..Default::default() });
    };
    let known = wanted.known.iter().find(|known| known.shard[..] == shard.as_bytes()[..]).map_or(0, |known| known.size);
    let prove = move |rows: &ShardRows| prove(rows, shard, known, checkpoint.size);
    let proof = replica.read_applied(prove).await.map_err(reply::reading)?;
    let voters = node.member.view().map(|view| voters(&view, shard)).unwrap_or_default();
    Ok(wire::RecordCheckpoint {
        note,
        consistency: proof.iter().map(|hash| Bytes::copy_from_slice(hash)).collect(),
        voters: voters.into_values().flatten().map(|voter| voter.to_string()).collect(),
        shard: bytes(shard),
        made_us,
    })
}

fn prove(rows: &ShardRows, shard: ShardId, old: u64, size: u64) -> Result<Vec<Hash>, StoreError> {
    let ranges = consistency(old, size).into_iter();
    ranges
        .map(|range| {
            range_hash(range, |at| {
                let hash = read::subtrees(rows, shard, at.height, at.index, 1)?.pop();
                Ok(hash.expect("a checkpoint is of entries that are applied"))
            })
        })
        .collect()
}
