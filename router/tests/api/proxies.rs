//! Tests of client addresses behind load balancers and reverse proxies.

use futures_util::future::try_join_all;
use hansard_proto::v1::ConnectRequest;
use hansard_proto::v1::session_service_client::SessionServiceClient;
use hansard_router::limits::STREAMS;
use hansard_runtime::net::MAX_UNADMITTED_PER_ADDRESS;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::transport::Channel;
use tonic::{Code, Request};
use tower::ServiceExt;

use crate::support::Stage;

#[tokio::test]
async fn listed_load_balancer_must_send_a_proxy_header() {
    let stage = Stage::new().await;
    let router = stage.router_with(|config| config.proxy_protocol_from = vec!["127.0.0.1".into()]).await;
    let status = async |address: &str, header: &str| {
        let (mut stream, mut response) = (TcpStream::connect(address).await.unwrap(), Vec::new());
        let request = format!("{header}GET /nowhere HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        // A refused connection may be reset.
        let _ = stream.read_to_end(&mut response).await;
        String::from_utf8_lossy(&response).split(' ').nth(1).map(str::to_owned)
    };
    let header = "PROXY TCP4 192.0.2.1 127.0.0.1 4711 443\r\n";
    assert_eq!(status(&router.ws_addr, header).await.as_deref(), Some("404"));
    assert_eq!(status(&router.ws_addr, "").await, None);
    assert_eq!(status(&stage.router.ws_addr, header).await.as_deref(), Some("400"), "the protocol is off by default");
}

// Promise clients-are-isolated.
#[tokio::test]
async fn client_of_a_reverse_proxy_exhausts_only_its_own_limit() {
    let stage = Stage::new().await;
    let router = stage.router_with(|config| config.trusted_proxies = vec!["127.0.0.1".into()]).await;
    // A blocking task keeps the paused clock from advancing, so no session times out on a slow machine.
    let (_release, released) = std::sync::mpsc::channel::<()>();
    tokio::task::spawn_blocking(move || released.recv());
    tokio::time::pause();

    let endpoint = Channel::from_shared(format!("http://{}", router.grpc_addr)).unwrap();
    let open = async |channel: &Channel, client: &str| {
        let mut request = Request::new(futures_util::stream::pending::<ConnectRequest>());
        request.metadata_mut().insert("x-forwarded-for", client.parse().unwrap());
        SessionServiceClient::new(channel.clone()).connect(request).await
    };
    let mut silent = Vec::new();
    while silent.len() < MAX_UNADMITTED_PER_ADDRESS {
        let channel = endpoint.connect().await.unwrap();
        silent.extend(try_join_all((0..STREAMS).map(|_| open(&channel, "192.0.2.1"))).await.unwrap());
    }
    let channel = endpoint.connect().await.unwrap();
    assert_eq!(open(&channel, "192.0.2.1").await.unwrap_err().code(), Code::ResourceExhausted);
    let download = http::Request::get("/v1/files/a/1/1").header("x-forwarded-for", "192.0.2.1");
    let download = channel.clone().oneshot(download.body(Default::default()).unwrap()).await.unwrap();
    assert_eq!(download.status(), 429);
    open(&channel, "192.0.2.2").await.unwrap();
}
