//! Calls that preview, change and undo the cluster's layout. They require the operator role.

use hansard_proto::v1::{
    Act, CancelShardsRequest, CancelShardsResponse, PreviewLayoutRequest, PreviewLayoutResponse, RemoveOfficeRequest,
    RemoveOfficeResponse, SetShardRequest, SetShardResponse, ShardChange, preview_layout_request::Change,
};

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// Predicts what the cluster would survive after a change, without making it.
    pub async fn preview_layout(&self, change: Change) -> Result<PreviewLayoutResponse, ClientError> {
        self.call("hansard.v1.ClusterService/PreviewLayout", &PreviewLayoutRequest { change: Some(change) }, None).await
    }

    /// Cancels the addition of all shards that are not open yet.
    pub async fn cancel_shards(&self) -> Result<CancelShardsResponse, ClientError> {
        let request = CancelShardsRequest { request_id: self.request_id().to_string() };
        self.call("hansard.v1.ClusterService/CancelShards", &request, Some(&request.request_id)).await
    }

    /// Requests a change to a shard's home office or sites. A second operator must approve it.
    pub async fn set_shard(&self, change: ShardChange) -> Result<Act, ClientError> {
        let request = SetShardRequest { request_id: self.request_id().to_string(), change: Some(change) };
        let response: SetShardResponse =
            self.call("hansard.v1.ClusterService/SetShard", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// Requests the removal of an office whose nodes are all decommissioned. A second operator must approve it.
    pub async fn remove_office(&self, site: &str) -> Result<Act, ClientError> {
        let request = RemoveOfficeRequest { request_id: self.request_id().to_string(), site: site.to_owned() };
        let response: RemoveOfficeResponse =
            self.call("hansard.v1.ClusterService/RemoveOffice", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }
}
