//! TLS between clients and routers. Plaintext is allowed only on loopback, unless it is explicitly enabled.

use std::{process::Command, sync::Arc};

use futures_util::{SinkExt, StreamExt};
use hansard_patience::within;
use hansard_proto::{
    json,
    v1::{ConnectRequest, ConnectResponse, Hello, connect_request::Frame as Up, connect_response::Frame as Down},
};
use tokio::net::TcpStream;
use tokio_rustls::{
    TlsConnector,
    client::TlsStream,
    rustls::{
        ClientConfig, RootCertStore,
        crypto::aws_lc_rs,
        pki_types::{CertificateDer, ServerName, pem::PemObject},
    },
};
use tokio_tungstenite::tungstenite::{Message, client::IntoClientRequest};

use crate::harness::{ExtraRouter, TlsRouter, hansard, shared};

/// Builds a client command that runs as Alice against a TLS router.
fn command(router: &TlsRouter, args: &[&str]) -> Command {
    let mut command = hansard();
    command.args(args).env("HANSARD_ROUTER", &router.extra.router.grpc).env("HANSARD_TOKEN", shared().token("alice"));
    command
}

// Promise links-are-encrypted: Clients get TLS, over gRPC and over WebSocket.
#[test]
fn cli_commands_connect_to_a_router_over_tls() {
    let router = TlsRouter::start(shared());
    let run = |args: &[&str]| {
        let output = command(&router, args).arg("--ca").arg(router.ca()).output().unwrap();
        assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    let room = run(&["room", "create", "sealed", "--output", "json"]);
    let room: serde_json::Value = serde_json::from_str(room.trim()).unwrap();
    let room = room["id"].as_str().unwrap();
    run(&["send", room, "over an encrypted line"]);
    assert!(run(&["tail", room, "--count", "2"]).contains("over an encrypted line"));
    // The system's trust store works too.
    let output = command(&router, &["send", room, "trusted here"]).env("SSL_CERT_FILE", router.ca()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let begun = std::time::Instant::now();
    let output = command(&router, &["send", room, "trusting whom?"]).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success() && stderr.contains("--ca"), "{stderr}");
    assert!(begun.elapsed() < within(std::time::Duration::from_secs(20)), "an untrusted certificate fails fast");
}

/// Opens a TLS connection to one of the router's URLs, offering the given ALPN protocols.
async fn connect(router: &TlsRouter, url: &str, protocols: &[&[u8]]) -> TlsStream<TcpStream> {
    let address = url.split("//").nth(1).unwrap().split('/').next().unwrap();
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(router.authority.pem().as_bytes()).unwrap()).unwrap();
    let mut config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    config.alpn_protocols = protocols.iter().map(|name| name.to_vec()).collect();
    let tcp = TcpStream::connect(address).await.unwrap();
    let name = ServerName::try_from("127.0.0.1").unwrap();
    TlsConnector::from(Arc::new(config)).connect(name, tcp).await.unwrap()
}

// Promise protocol-is-enough.
/// ALPN must select the protocol that the listener serves. A browser that opens the WebSocket's address offers both.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_listener_negotiates_its_own_http_version() {
    let router = TlsRouter::start(shared());
    for (url, wanted) in [(&router.extra.router.ws, &b"http/1.1"[..]), (&router.extra.router.grpc, b"h2")] {
        let tls = connect(&router, url, &[b"h2", b"http/1.1"]).await;
        assert_eq!(tls.get_ref().1.alpn_protocol(), Some(wanted), "{url}");
    }
}

// Promise links-are-encrypted.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn websocket_connects_to_a_router_over_tls() {
    let router = TlsRouter::start(shared());
    let url = &router.extra.router.ws;
    let tls = connect(&router, url, &[]).await;
    let mut request = url.as_str().into_client_request().unwrap();
    request.headers_mut().insert("sec-websocket-protocol", "hansard.v1.json".parse().unwrap());
    let (mut socket, _) = tokio_tungstenite::client_async(request, tls).await.unwrap();
    let hello = Hello { token: shared().token("alice"), ..Hello::default() };
    let hello = json::encode(&ConnectRequest { frame: Some(Up::Hello(hello)) }).unwrap();
    socket.send(Message::text(hello)).await.unwrap();
    let response = socket.next().await.unwrap().unwrap().into_text().unwrap();
    let response: ConnectResponse = json::decode(&response).unwrap();
    assert!(matches!(response.frame, Some(Down::Welcome(_))), "{response:?}");
}

// Promise links-are-encrypted.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tls_router_refuses_plaintext_clients() {
    let router = TlsRouter::start(shared());
    let plain = router.extra.router.grpc.replace("https://", "http://");
    let token = shared().token("alice");
    let mut config = hansard_client::Config::new([plain], token);
    config.connect_deadline = std::time::Duration::from_secs(2);
    assert!(hansard_client::Client::connect(config).await.is_err());
    let plain = router.extra.router.ws.replace("wss://", "ws://");
    assert!(tokio_tungstenite::connect_async(plain).await.is_err());
}

// Promise links-are-encrypted.
#[test]
fn router_without_tls_outside_loopback_starts_only_with_allow_plaintext() {
    let cluster = shared();
    for (args, setting) in [
        (["--grpc-listen", "0.0.0.0:0"], "grpc_listen"),
        (["--ws-listen", "[::]:0"], "ws_listen"),
        (["--jwks", "http://keys.example/jwks"], "jwks"),
    ] {
        let output = ExtraRouter::command(cluster, &args).output().unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success() && stderr.contains(setting) && stderr.contains("allow_plaintext"), "{stderr}");
    }
    let plaintext_router = ExtraRouter::start(cluster, &["--grpc-listen", "0.0.0.0:0", "--allow-plaintext"]);
    let url = plaintext_router.router.grpc.replace("0.0.0.0", "127.0.0.1");
    let output = cluster.command("alice", 0, &["room", "list"]).env("HANSARD_ROUTER", url).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
