//! Finds and reads the local replica that a call addresses.

use hansard_domain::{Refusal, ShardId, meta::MetaView};
use hansard_proto::{cluster::v1 as wire, convert::id_of_bytes, rpc::Status, status};
use hansard_storage::{ShardRows, StoreError};

use super::reply;
use crate::{
    meta,
    shard::{MetaShard, Replica, ShardHandle},
    state::Node,
};

pub(super) fn replica(node: &Node) -> Result<MetaShard, Status> {
    node.member.host.meta().ok_or_else(|| reply::not_leader(None))
}

/// See [`meta::read`].
pub(super) async fn read_meta<T: Send + 'static>(
    node: &Node,
    query: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, Status> {
    meta::read(&node.member, query).await.map_err(reply::reading)
}

/// Returns the local replica of the call's shard. Fails if there is none, or if the router's placement is stale.
pub(super) fn addressed_shard(node: &Node, view: &MetaView, call: &wire::NodeCall) -> Result<ShardHandle, Status> {
    local_shard(node, view, &call.shard, call.epoch)
}

/// Like [`addressed_shard`], for one of the shards that a call lists.
pub(super) fn local_shard(node: &Node, view: &MetaView, shard: &[u8], epoch: u64) -> Result<ShardHandle, Status> {
    let shard: ShardId = id_of_bytes("shard", shard)?;
    check_epoch(view, shard, epoch)?;
    node.member.host.get(shard).ok_or_else(|| reply::not_leader(None))
}

/// Returns the local replica for a worker, unless this node is draining.
pub(super) fn serving(node: &Node, shard: ShardId) -> Result<Replica, tonic::Status> {
    let replica = node.member.host.replica(shard).filter(|_| !node.member.is_draining());
    replica.ok_or_else(|| tonic::Status::unavailable("this node has no replica of the shard"))
}

/// Refuses a call if the router's placement epoch for the shard is older than this node's.
pub(super) fn check_epoch(view: &MetaView, shard: ShardId, known: u64) -> Result<(), Status> {
    let epoch = view.place(shard).map_or(0, |place| place.epoch);
    if known < epoch { Err(reply::stale_epoch(epoch)) } else { Ok(()) }
}

/// Runs a linearizable read, and converts a refusal to a status.
pub(super) async fn read<T: Send + 'static>(
    shard: &ShardHandle,
    read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
) -> Result<T, Status> {
    shard.read(read).await.map_err(reply::reading)?.map_err(status::from_refusal)
}
