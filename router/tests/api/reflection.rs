//! Tests of gRPC reflection, which a router serves only if it is enabled.

use crate::support::Stage;
use tonic::transport::Channel;
use tonic_reflection::pb::v1::ServerReflectionRequest;
use tonic_reflection::pb::v1::server_reflection_client::ServerReflectionClient;
use tonic_reflection::pb::v1::server_reflection_request::MessageRequest;
use tonic_reflection::pb::v1::server_reflection_response::MessageResponse;

async fn reflect(address: &str, message: MessageRequest) -> Result<MessageResponse, tonic::Status> {
    let channel = Channel::from_shared(format!("http://{address}")).unwrap().connect().await.unwrap();
    let request = ServerReflectionRequest { host: String::new(), message_request: Some(message) };
    let responses = ServerReflectionClient::new(channel).server_reflection_info(tokio_stream::once(request)).await?;
    Ok(responses.into_inner().message().await?.unwrap().message_response.unwrap())
}

// Promise protocol-is-enough.
#[tokio::test(flavor = "multi_thread")]
async fn reflection_is_opt_in_and_hides_internal_services() {
    let stage = Stage::new().await;
    let list = || MessageRequest::ListServices(String::new());
    assert!(reflect(&stage.router.grpc_addr, list()).await.is_err(), "reflection is off by default");
    let reflecting = stage.router_with(|config| config.grpc_reflection = true).await;
    let MessageResponse::ListServicesResponse(services) = reflect(&reflecting.grpc_addr, list()).await.unwrap() else {
        panic!("expected a list of services")
    };
    let services: Vec<_> = services.service.into_iter().map(|service| service.name).collect();
    assert!(services.contains(&"hansard.v1.SessionService".to_owned()), "{services:?}");
    assert!(!services.iter().any(|name| name.contains("cluster")), "{services:?}");
    let symbol = |name: &str| MessageRequest::FileContainingSymbol(name.to_owned());
    let found = reflect(&reflecting.grpc_addr, symbol("hansard.v1.ConnectRequest")).await.unwrap();
    assert!(matches!(found, MessageResponse::FileDescriptorResponse(_)), "{found:?}");
    assert!(reflect(&reflecting.grpc_addr, symbol("hansard.cluster.v1.LinkRequest")).await.is_err());
    reflecting.shutdown().await;
}
