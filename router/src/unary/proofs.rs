//! Serves the Merkle tree hashes that proofs of single entries need, to clients without a worker's certificate.

use hansard_proto::{audit_fields, v1};
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;

use super::{Cx, Serve};

impl Serve for v1::ListRecordHashesRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let shard = audit_fields::shard("shard", &self.shard)?;
        let is_wanted_shard =
            |target: &Target| cx.edge.directory().route(*target).is_some_and(|route| route.shard == shard);
        let mut targets = std::iter::once(Target::Meta).chain((0..cx.edge.directory().shards()).map(Target::Ordinal));
        let target = targets.find(is_wanted_shard).ok_or_else(|| audit_fields::unknown_shard("shard"))?;
        cx.read(target, &self).await
    }
}
