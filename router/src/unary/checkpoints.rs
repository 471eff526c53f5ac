//! `ClusterService.GetCheckpoints`: the audit log checkpoints of all shards.

use hansard_domain::limits::MAX_SHARDS;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;

use super::{Cx, Serve, lists};

impl Serve for v1::GetCheckpointsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        // A caller takes the absence of a shard that it knows for a rewritten history.
        let mut known = self.known.iter().take(MAX_SHARDS + 1).filter_map(|known| known.shard.parse().ok());
        if known.any(|shard| cx.edge.directory().target_of(shard).is_none()) {
            cx.require_all_shards().await?;
        }
        let targets =
            std::iter::once(Target::Meta).chain((0..cx.edge.directory().shards()).map(Target::Ordinal)).collect();
        let shards = lists::read_all(cx, targets, &self).await?;
        Ok(v1::GetCheckpointsResponse { checkpoints: shards.into_iter().flat_map(|shard| shard.checkpoints).collect() })
    }
}
