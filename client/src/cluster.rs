//! Cluster administration calls. All except the status call require the operator role.

use hansard_proto::v1::{
    Act, AddShardsRequest, AddShardsResponse, DeclareShardLostRequest, DeclareShardLostResponse,
    DecommissionNodeRequest, DecommissionNodeResponse, GetClusterStatusRequest, GetClusterStatusResponse,
    JoinNodeRequest, JoinNodeResponse, ListUnreachedOfficesRequest, ListUnreachedOfficesResponse, LostShard,
    MeasureClusterRequest, MeasureClusterResponse, MoveReplicaRequest, MoveReplicaResponse, Office,
    RebalanceShardRequest, RebalanceShardResponse, Rescue, RescueOfficeRequest, RescueOfficeResponse,
    RevokeTokenRequest, RevokeTokenResponse, SetOfficeRequest, SetOfficeResponse, SetShardWeightRequest,
    SetShardWeightResponse, TransferLeaderRequest, TransferLeaderResponse, UnreachedOffice, UpgradeClusterRequest,
    UpgradeClusterResponse, revoke_token_request::Target,
};

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// Returns the cluster's nodes, shards and leaders.
    pub async fn cluster_status(&self) -> Result<GetClusterStatusResponse, ClientError> {
        self.call("hansard.v1.ClusterService/GetClusterStatus", &GetClusterStatusRequest {}, None).await
    }

    /// Returns each shard's size and growth rate.
    pub async fn measure_cluster(&self) -> Result<MeasureClusterResponse, ClientError> {
        self.call("hansard.v1.ClusterService/MeasureCluster", &MeasureClusterRequest {}, None).await
    }

    /// Gives a standby node its share of the shards.
    pub async fn join_node(&self, node: u64) -> Result<JoinNodeResponse, ClientError> {
        let request = JoinNodeRequest { request_id: self.request_id().to_string(), node };
        self.call("hansard.v1.ClusterService/JoinNode", &request, Some(&request.request_id)).await
    }

    /// Moves every replica off a node, then removes the node permanently. Returns as soon as the request is recorded.
    pub async fn decommission_node(&self, node: u64) -> Result<DecommissionNodeResponse, ClientError> {
        let request = DecommissionNodeRequest { request_id: self.request_id().to_string(), node };
        self.call("hansard.v1.ClusterService/DecommissionNode", &request, Some(&request.request_id)).await
    }

    /// Transfers a shard's leadership to `to_node`, where it stays until the shard is rebalanced.
    pub async fn transfer_leader(&self, shard: &str, to_node: u64) -> Result<TransferLeaderResponse, ClientError> {
        let request =
            TransferLeaderRequest { request_id: self.request_id().to_string(), shard: shard.to_owned(), to_node };
        self.call("hansard.v1.ClusterService/TransferLeader", &request, Some(&request.request_id)).await
    }

    /// Moves a shard's replica from one node to another, where it stays until the shard is rebalanced.
    pub async fn move_replica(
        &self,
        shard: &str,
        from_node: u64,
        to_node: u64,
    ) -> Result<MoveReplicaResponse, ClientError> {
        let request = MoveReplicaRequest {
            request_id: self.request_id().to_string(),
            shard: shard.to_owned(),
            from_node,
            to_node,
        };
        self.call("hansard.v1.ClusterService/MoveReplica", &request, Some(&request.request_id)).await
    }

    /// Restores automatic placement of a shard after [`Client::transfer_leader`] or [`Client::move_replica`].
    pub async fn rebalance_shard(&self, shard: &str) -> Result<RebalanceShardResponse, ClientError> {
        let request = RebalanceShardRequest { request_id: self.request_id().to_string(), shard: shard.to_owned() };
        self.call("hansard.v1.ClusterService/RebalanceShard", &request, Some(&request.request_id)).await
    }

    /// Adds `count` empty shards, and returns as soon as the request is recorded. They receive new rooms and users once
    /// [`Client::cluster_status`] no longer lists them as forming. Shards cannot be removed.
    ///
    /// `office` is their home office, or empty to spread them over the sites. If `confined` is not empty, only those
    /// sites store their content.
    pub async fn add_shards(
        &self,
        count: u32,
        office: &str,
        confined: &[String],
    ) -> Result<AddShardsResponse, ClientError> {
        let request = AddShardsRequest {
            request_id: self.request_id().to_string(),
            count,
            office: office.to_owned(),
            confined: confined.to_vec(),
        };
        self.call("hansard.v1.ClusterService/AddShards", &request, Some(&request.request_id)).await
    }

    /// Sets a shard's share of new rooms and users. With 0, it keeps those that it has, and receives no new ones.
    pub async fn set_shard_weight(&self, shard: &str, weight: u32) -> Result<SetShardWeightResponse, ClientError> {
        let request = SetShardWeightRequest {
            request_id: self.request_id().to_string(),
            shard: shard.to_owned(),
            weight: Some(weight),
        };
        self.call("hansard.v1.ClusterService/SetShardWeight", &request, Some(&request.request_id)).await
    }

    /// Requests that all of an office's settings be set. A second operator approves with [`Client::confirm_act`].
    pub async fn set_office(&self, office: Office) -> Result<SetOfficeResponse, ClientError> {
        self.set_office_with(office, None).await
    }

    /// Like [`Client::set_office`], and turns strict mode on or off. `None` keeps the mode.
    pub async fn set_office_with(
        &self,
        office: Office,
        strict: Option<bool>,
    ) -> Result<SetOfficeResponse, ClientError> {
        let request = SetOfficeRequest { request_id: self.request_id().to_string(), office: Some(office), strict };
        self.call("hansard.v1.ClusterService/SetOffice", &request, Some(&request.request_id)).await
    }

    /// Returns the offices that have not received recent changes to accounts, tokens and policy. Call it after revoking
    /// access.
    pub async fn unreached_offices(&self) -> Result<Vec<UnreachedOffice>, ClientError> {
        let response: ListUnreachedOfficesResponse =
            self.call("hansard.v1.ClusterService/ListUnreachedOffices", &ListUnreachedOfficesRequest {}, None).await?;
        Ok(response.offices)
    }

    /// For operators: requests a forced failover of a destroyed office's shards to their off-site replicas. With
    /// `gone`, the failover does not wait for the office's lease to expire. A second operator must approve.
    pub async fn ask_to_rescue(&self, office: &str, gone: bool) -> Result<Act, ClientError> {
        let rescue = Some(Rescue { office: office.to_owned(), gone });
        let request = RescueOfficeRequest { request_id: self.request_id().to_string(), rescue };
        let response: RescueOfficeResponse =
            self.call("hansard.v1.ClusterService/RescueOffice", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// For operators: requests that a shard without a quorum restart from its best surviving replica, or else empty.
    /// With `unconfine`, its confinement ends if its sites have no active node. A second operator must approve.
    pub async fn declare_shard_lost(&self, shard: &str, unconfine: bool) -> Result<Act, ClientError> {
        let lost_shard = Some(LostShard { shard: shard.to_owned(), unconfine });
        let request = DeclareShardLostRequest { request_id: self.request_id().to_string(), lost_shard };
        let response: DeclareShardLostResponse =
            self.call("hansard.v1.ClusterService/DeclareShardLost", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// Raises the cluster's feature level to the highest that all nodes support. Earlier releases can then no longer
    /// serve its data. Fails with `UPGRADE_WAITS` while a node, router or worker runs an earlier release.
    pub async fn upgrade_cluster(&self) -> Result<UpgradeClusterResponse, ClientError> {
        self.upgrade_cluster_with(false).await
    }

    /// Like [`Client::upgrade_cluster`]. With `force`, routers and workers of earlier releases do not prevent it, and
    /// those workers stop.
    pub async fn upgrade_cluster_with(&self, force: bool) -> Result<UpgradeClusterResponse, ClientError> {
        let request = UpgradeClusterRequest { request_id: self.request_id().to_string(), force };
        self.call("hansard.v1.ClusterService/UpgradeCluster", &request, Some(&request.request_id)).await
    }

    /// Revokes one token, or all of a user's tokens issued up to the end of the current second. If a second operator
    /// must approve, the call fails with `SECOND_PERSON`, and the `act` metadata names the approval request.
    pub async fn revoke(&self, target: Target) -> Result<RevokeTokenResponse, ClientError> {
        let request = RevokeTokenRequest { request_id: self.request_id().to_string(), target: Some(target) };
        self.call("hansard.v1.ClusterService/RevokeToken", &request, Some(&request.request_id)).await
    }
}
