//! Calls about the cluster. All but the status ask for the role "operator".

use hansard_proto::v1::{
    Act, DecommissionNodeRequest, DecommissionNodeResponse, GetClusterStatusRequest, GetClusterStatusResponse,
    JoinNodeRequest, JoinNodeResponse, ListUnreachedOfficesRequest, ListUnreachedOfficesResponse,
    MeasureClusterRequest, MeasureClusterResponse, MoveReplicaRequest, MoveReplicaResponse, Office,
    RebalanceShardRequest, RebalanceShardResponse, Rescue, RescueOfficeRequest, RescueOfficeResponse,
    RevokeTokenRequest, RevokeTokenResponse, SetOfficeRequest, SetOfficeResponse, TransferLeaderRequest,
    TransferLeaderResponse, UnreachedOffice, UpgradeClusterRequest, UpgradeClusterResponse,
    revoke_token_request::Target,
};

use crate::{Client, ClientError, rooms::required};

impl Client {
    /// Nodes, shards, and who leads what.
    pub async fn cluster_status(&self) -> Result<GetClusterStatusResponse, ClientError> {
        self.call("hansard.v1.ClusterService/GetClusterStatus", &GetClusterStatusRequest {}, None).await
    }

    /// What each shard takes, and how it grows.
    pub async fn measure_cluster(&self) -> Result<MeasureClusterResponse, ClientError> {
        self.call("hansard.v1.ClusterService/MeasureCluster", &MeasureClusterRequest {}, None).await
    }

    /// Gives a standby node its share of the shards.
    pub async fn join_node(&self, node: u64) -> Result<JoinNodeResponse, ClientError> {
        let request = JoinNodeRequest { request_id: self.request_id().to_string(), node };
        self.call("hansard.v1.ClusterService/JoinNode", &request, Some(&request.request_id)).await
    }

    /// Moves every replica off a node, then removes it for good. Returns when the intent is recorded.
    pub async fn decommission_node(&self, node: u64) -> Result<DecommissionNodeResponse, ClientError> {
        let request = DecommissionNodeRequest { request_id: self.request_id().to_string(), node };
        self.call("hansard.v1.ClusterService/DecommissionNode", &request, Some(&request.request_id)).await
    }

    /// Asks a shard's leader to hand over; the shard stays with the new one until it is rebalanced.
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

    /// Has the cluster place a shard by itself again, after [`Client::transfer_leader`] and [`Client::move_replica`].
    pub async fn rebalance_shard(&self, shard: &str) -> Result<RebalanceShardResponse, ClientError> {
        let request = RebalanceShardRequest { request_id: self.request_id().to_string(), shard: shard.to_owned() };
        self.call("hansard.v1.ClusterService/RebalanceShard", &request, Some(&request.request_id)).await
    }

    /// Asks for an office to be set, with all that it says. Another operator says yes by [`Client::confirm_act`].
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

    /// The offices that have not received recent changes to accounts, tokens and policy. Call it after taking access away.
    pub async fn unreached_offices(&self) -> Result<Vec<UnreachedOffice>, ClientError> {
        let response: ListUnreachedOfficesResponse =
            self.call("hansard.v1.ClusterService/ListUnreachedOffices", &ListUnreachedOfficesRequest {}, None).await?;
        Ok(response.offices)
    }

    /// For operators: asks that the shards of an office that is lost go on from their copies outside; with `gone`,
    /// without waiting for its lease. It waits for a second operator.
    pub async fn ask_to_rescue(&self, office: &str, gone: bool) -> Result<Act, ClientError> {
        let rescue = Some(Rescue { office: office.to_owned(), gone });
        let request = RescueOfficeRequest { request_id: self.request_id().to_string(), rescue };
        let response: RescueOfficeResponse =
            self.call("hansard.v1.ClusterService/RescueOffice", &request, Some(&request.request_id)).await?;
        required(response.act, "act")
    }

    /// Raises the cluster's feature level to the newest that all nodes can serve: earlier releases cannot serve its
    /// data from then on.
    pub async fn upgrade_cluster(&self) -> Result<UpgradeClusterResponse, ClientError> {
        let request = UpgradeClusterRequest { request_id: self.request_id().to_string() };
        self.call("hansard.v1.ClusterService/UpgradeCluster", &request, Some(&request.request_id)).await
    }

    /// Ends a token, or all tokens of a person issued until now, the whole of this second included.
    /// If a second operator must approve, it fails with `SECOND_PERSON`, and the `act` metadata names the request.
    pub async fn revoke(&self, target: Target) -> Result<RevokeTokenResponse, ClientError> {
        let request = RevokeTokenRequest { request_id: self.request_id().to_string(), target: Some(target) };
        self.call("hansard.v1.ClusterService/RevokeToken", &request, Some(&request.request_id)).await
    }
}
