//! The forced failover of a destroyed office, or of a lost shard.

use hansard_domain::meta::SiteName;
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::identity::AccountAction;
use hansard_proto::cluster::v1 as wire;
use hansard_proto::{fields, v1};
use hansard_router_base::refuse::{Fault, invalid_argument};

use super::{Cx, Serve, account};

impl Serve for v1::RescueOfficeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, v1::Rescue { office, gone }) =
            (fields::request(&self.request_id)?, self.rescue.unwrap_or_default());
        cx.only_operators()?;
        let unnamed =
            || invalid_argument("rescue.office", "specify the office by its site name, as shown in the cluster status");
        let change = ApprovalAction::Failover { site: SiteName::new(&office).ok_or_else(unnamed)?, destroyed: gone };
        Ok(v1::RescueOfficeResponse {
            act: account::commit_with_approval(cx, request, &AccountAction::RequestApproval(change)).await?,
        })
    }
}

impl Serve for v1::DeclareShardLostRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let (request, v1::LostShard { shard, unconfine }) =
            (fields::request(&self.request_id)?, self.lost_shard.unwrap_or_default());
        cx.only_operators()?;
        let unnamed = |_| {
            invalid_argument("lost_shard.shard", "specify a room shard by its number, as shown in the cluster status")
        };
        let change = ApprovalAction::DeclareLost { ordinal: shard.parse().map_err(unnamed)?, unconfine };
        Ok(v1::DeclareShardLostResponse {
            act: account::commit_with_approval(cx, request, &AccountAction::RequestApproval(change)).await?,
        })
    }
}

pub(super) fn shown(status: wire::RescueStatus) -> v1::RescueStatus {
    let wire::RescueStatus { office, gone, shards, waits_for, left_ms } = status;
    let left = std::time::Duration::from_millis(left_ms).try_into().ok();
    v1::RescueStatus { rescue: Some(v1::Rescue { office, gone }), shards, waits_for, left }
}
