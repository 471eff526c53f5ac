//! Serves the Merkle tree hashes that proofs of single entries need, to clients without a worker's certificate.

use hansard_proto::{audit_fields, v1};
use hansard_router_base::refuse::Fault;

use super::{Cx, Serve};

impl Serve for v1::ListRecordHashesRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let shard = audit_fields::shard("shard", &self.shard)?;
        if cx.edge.directory().target_of(shard).is_none() {
            cx.require_all_shards().await?;
        }
        let target = cx.edge.directory().target_of(shard).ok_or_else(|| audit_fields::unknown_shard("shard"))?;
        cx.read(target, &self).await
    }
}
