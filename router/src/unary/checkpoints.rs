//! `ClusterService.GetCheckpoints`: the checkpoints of all shards' records.

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;

use super::Cx;
use super::lists::AT_ONCE;

pub(super) async fn get(cx: &Cx<'_>, asked: v1::GetCheckpointsRequest) -> Result<v1::GetCheckpointsResponse, Fault> {
    let targets = std::iter::once(Target::Meta).chain((0..cx.edge.directory.shards()).map(Target::Ordinal));
    let reads = targets.map(|target| cx.read(target, &asked));
    let shards: Vec<_> = stream::iter(reads).buffered(AT_ONCE).try_collect().await?;
    Ok(v1::GetCheckpointsResponse { checkpoints: shards.into_iter().flat_map(|shard| shard.checkpoints).collect() })
}
