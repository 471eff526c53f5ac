//! Calls that need no session. Routers show operators the cluster status even while they refuse all sessions, and show
//! any user the notice that must be accepted before opening a session.

use std::time::Duration;

use hansard_proto::{
    hot::BytesCodec,
    status,
    v1::{
        AcceptNoticeRequest, AcceptNoticeResponse, GetClusterStatusRequest, GetClusterStatusResponse, GetNoticeRequest,
        GetNoticeResponse,
    },
};
use prost::{Message, bytes::Bytes};
use tonic::{
    Request,
    client::Grpc,
    codegen::http::uri::PathAndQuery,
    metadata::{Ascii, MetadataValue},
    transport::Channel,
};

use crate::{
    ClientError, Config, RequestId,
    dial::{DialError, connect},
};

const STATUS: PathAndQuery = PathAndQuery::from_static("/hansard.v1.ClusterService/GetClusterStatus");
const GET_NOTICE: PathAndQuery = PathAndQuery::from_static("/hansard.v1.AuditService/GetNotice");
const ACCEPT_NOTICE: PathAndQuery = PathAndQuery::from_static("/hansard.v1.AuditService/AcceptNotice");

/// The timeout for a status call. The router first waits for a quorum, and then queries each node.
const STATUS_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the cluster status from the first router that responds, or `None` if none does. Connect a [`crate::Client`]
/// to find out why.
pub async fn look_at_cluster(config: &Config) -> Option<GetClusterStatusResponse> {
    let token: MetadataValue<Ascii> = format!("Bearer {}", config.token.get().await.ok()?).parse().ok()?;
    for router in &config.routers {
        let response = tokio::time::timeout(STATUS_TIMEOUT, get_status(config, router, token.clone())).await;
        if let Ok(Some(status)) = response {
            return Some(status);
        }
    }
    None
}

async fn get_status(config: &Config, router: &str, token: MetadataValue<Ascii>) -> Option<GetClusterStatusResponse> {
    let channel = connect(config, router).await.ok()?;
    call(channel, STATUS, &GetClusterStatusRequest {}, token).await.ok()
}

async fn call<Response: Message + Default>(
    channel: Channel,
    path: PathAndQuery,
    request: &impl Message,
    token: MetadataValue<Ascii>,
) -> Result<Response, tonic::Status> {
    let mut client = Grpc::new(channel);
    client.ready().await.map_err(|error| tonic::Status::unavailable(error.to_string()))?;
    let mut request = Request::new(Bytes::from(request.encode_to_vec()));
    request.metadata_mut().insert("authorization", token);
    let response: Bytes = client.unary(request, path, BytesCodec).await?.into_inner();
    Response::decode(response).map_err(|error| tonic::Status::internal(error.to_string()))
}

/// Returns the notice, and whether the user has accepted it. A user cannot open a session before accepting it.
///
/// # Errors
/// Fails like any other call: see [`ClientError`].
pub async fn read_notice(config: &Config) -> Result<GetNoticeResponse, ClientError> {
    call_any_router(config, GET_NOTICE, &GetNoticeRequest {}, None).await
}

/// Accepts this version of the notice for the user and their bots. Reuse `id` when retrying.
///
/// # Errors
/// Fails like any other call: see [`ClientError`].
pub async fn accept_notice(config: &Config, version: u64, id: RequestId) -> Result<(), ClientError> {
    let request = AcceptNoticeRequest { request_id: id.to_string(), version };
    let _: AcceptNoticeResponse = call_any_router(config, ACCEPT_NOTICE, &request, Some(id.to_string())).await?;
    Ok(())
}

/// Makes a call at the first reachable router.
async fn call_any_router<Response: Message + Default>(
    config: &Config,
    path: PathAndQuery,
    request: &impl Message,
    id: Option<String>,
) -> Result<Response, ClientError> {
    let token = config.token.get().await.map_err(ClientError::Invalid)?;
    let token: MetadataValue<Ascii> = format!("Bearer {token}")
        .parse()
        .map_err(|_| ClientError::Invalid("the token contains invalid characters".to_owned()))?;
    let mut last_error = "no router is configured".to_owned();
    for router in &config.routers {
        match connect(config, router).await {
            Ok(channel) => {
                let response = call(channel, path.clone(), request, token.clone()).await;
                return response.map_err(|error| ClientError::from_status(&status::from_tonic(&error), id));
            }
            Err(DialError::Absent(reason) | DialError::Lost(reason) | DialError::Busy(reason, _)) => {
                last_error = reason
            }
            Err(DialError::Unauthenticated(status) | DialError::OfficeIsolated(status)) => {
                return Err(ClientError::from_status(&status, id));
            }
            Err(DialError::Fatal(error)) => return Err(error),
        }
    }
    Err(ClientError::Unreachable(last_error))
}
