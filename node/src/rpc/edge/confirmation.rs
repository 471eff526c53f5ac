//! Confirms this node's leadership of the shards that a call reads, before the call waits for its page budget. A read
//! then holds that budget only while it builds and sends its response, and not during a round trip to the other voters.

use bytes::Bytes;
use hansard_domain::limits::MAX_SHARDS;
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call},
    rpc::Status,
};

use crate::{
    rpc::{replicas, reply},
    shard::{Replica, ShardHandle},
    state::Node,
};

/// For each shard that a call names, its handle if a quorum has confirmed this node's leadership since the call arrived.
/// It is empty for calls whose handlers confirm it themselves.
pub(crate) type Confirmed = Vec<Result<ShardHandle, Status>>;

pub(super) async fn confirm(node: &Node, call: &wire::NodeCall) -> Confirmed {
    let targets: Vec<(&Bytes, u64)> = match &call.call {
        _ if call.as_of => return Vec::new(),
        Some(Call::ReadHistory(wire::ReadHistory { max_staleness_ms: 0, .. })) => vec![(&call.shard, call.epoch)],
        Some(Call::ReadHistories(batch)) => batch.reads.iter().map(|it| (&it.shard, it.epoch)).collect(),
        Some(Call::ReadShards(batch @ wire::ReadShards { limit: 1.., .. })) => {
            batch.shards.iter().map(|it| (&it.shard, it.epoch)).collect()
        }
        _ => return Vec::new(),
    };
    let view = node.member.view();
    let find = |(shard, epoch): (&Bytes, u64)| {
        replicas::local_shard(node, view.as_ref().ok_or_else(|| reply::not_leader(None))?, shard, epoch)
    };
    let mut shards: Confirmed = targets.into_iter().take(MAX_SHARDS).map(find).collect();
    let hosted: Vec<&Replica> = shards.iter().flatten().map(|shard| -> &Replica { shard }).collect();
    let results = Box::pin(Replica::read_indexes(&hosted)).await;
    for (shard, result) in shards.iter_mut().filter(|shard| shard.is_ok()).zip(results) {
        if let Err(error) = result {
            *shard = Err(reply::reading(error));
        }
    }
    shards
}
