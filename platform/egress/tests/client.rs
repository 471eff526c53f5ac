//! The client against servers on the loopback interface.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use hansard_egress::{Access, Client, ConfigError, Error, Limits, Response};
use http::Request;
use rustls::ServerConfig;
use rustls::pki_types::PrivatePkcs8KeyDer;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

const LIMITS: Limits =
    Limits { timeout: Duration::from_secs(30), max_body_bytes: 4, max_idle_time: Duration::from_secs(30) };
const OK: &str = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok";
const PUBLIC: Access = Access::PublicOr(Vec::new());

/// The request heads that a server has received, by connection.
type Connections = Arc<Mutex<Vec<Vec<String>>>>;

/// A server that gives every request the same response. It also acts as a proxy that tunnels to itself.
struct Server {
    port: u16,
    connections: Connections,
}

impl Server {
    async fn start(response: &'static str, tls: Option<TlsAcceptor>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = Self { port: listener.local_addr().unwrap().port(), connections: Arc::default() };
        let connections = server.connections.clone();
        tokio::spawn(async move {
            for index in 0..usize::MAX {
                let (stream, _) = listener.accept().await.unwrap();
                connections.lock().unwrap().push(Vec::new());
                if let Some(tls) = &tls {
                    let Ok(stream) = tls.accept(stream).await else { continue };
                    tokio::spawn(serve(stream, response, connections.clone(), index));
                } else {
                    tokio::spawn(serve(stream, response, connections.clone(), index));
                }
            }
        });
        server
    }

    fn url(&self, scheme_and_host: &str) -> String {
        format!("{scheme_and_host}:{}", self.port)
    }

    fn requests_by_connection(&self) -> Vec<usize> {
        self.connections.lock().unwrap().iter().map(Vec::len).collect()
    }
}

async fn serve(stream: impl AsyncRead + AsyncWrite + Unpin, response: &str, connections: Connections, index: usize) {
    let (mut stream, mut head) = (BufReader::new(stream), String::new());
    while stream.read_line(&mut head).await.is_ok_and(|bytes| bytes > 0) {
        if head.ends_with("\r\n\r\n") {
            let response = if head.starts_with("CONNECT") { "HTTP/1.1 200 OK\r\n\r\n" } else { response };
            connections.lock().unwrap()[index].push(std::mem::take(&mut head));
            stream.write_all(response.as_bytes()).await.unwrap();
            stream.flush().await.unwrap();
        }
    }
}

fn within(network: &str) -> Access {
    Access::PublicOr(vec![network.parse().unwrap()])
}

async fn get(client: &Client, url: &str, access: &Access) -> Result<Response, Error> {
    client.send(Request::get(url).body(Bytes::new()).unwrap(), access, LIMITS).await
}

#[tokio::test]
async fn address_outside_the_networks_gets_no_connection() {
    let (server, client) = (Server::start(OK, None).await, Client::new(None, "").unwrap());
    for host in ["http://127.0.0.1", "http://localhost", "http://[::ffff:127.0.0.1]"] {
        for access in [PUBLIC, within("127.0.0.2/32")] {
            let result = get(&client, &server.url(host), &access).await;
            assert!(matches!(result, Err(Error::Forbidden(_))), "{host}: {result:?}");
        }
    }
    let response = get(&client, &server.url("http://localhost"), &within("127.0.0.1/32")).await.unwrap();
    assert_eq!(response.body.unwrap(), "ok");
    assert_eq!(server.requests_by_connection(), [1]);
}

#[tokio::test]
async fn idle_connection_is_reused_only_with_access_to_its_address() {
    let (server, client) = (Server::start(OK, None).await, Client::new(None, "").unwrap());
    let url = server.url("http://127.0.0.1") + "?a=b";
    get(&client, &url, &within("127.0.0.0/8")).await.unwrap();
    assert!(matches!(get(&client, &url, &PUBLIC).await, Err(Error::Forbidden(_))));
    get(&client, &url, &Access::Any).await.unwrap();
    let head = format!("GET /?a=b HTTP/1.1\r\nhost: 127.0.0.1:{}\r\n\r\n", server.port);
    assert_eq!(*server.connections.lock().unwrap(), [[head.clone(), head]]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn closing_connection_does_not_fail_the_next_request() {
    let server = Server::start("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 2\r\n\r\nok", None).await;
    let client = Client::new(None, "").unwrap();
    for _ in 0..200 {
        get(&client, &server.url("http://127.0.0.1"), &Access::Any).await.unwrap();
    }
    assert_eq!(server.requests_by_connection(), [1; 200]);
}

#[tokio::test]
async fn redirect_is_returned_and_not_followed() {
    let server = Server::start("HTTP/1.1 307 Moved\r\nlocation: /other\r\ncontent-length: 0\r\n\r\n", None).await;
    let response = get(&Client::new(None, "").unwrap(), &server.url("http://127.0.0.1"), &Access::Any).await.unwrap();
    assert_eq!((response.status.as_u16(), server.requests_by_connection()), (307, vec![1]));
}

#[tokio::test]
async fn oversized_body_is_dropped_with_its_connection() {
    let server = Server::start("HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nlarge", None).await;
    let client = Client::new(None, "").unwrap();
    for _ in 0..2 {
        let response = get(&client, &server.url("http://127.0.0.1"), &Access::Any).await.unwrap();
        assert_eq!((response.status.as_u16(), response.body), (200, None));
    }
    assert_eq!(server.requests_by_connection(), [1, 1]);
}

#[tokio::test]
async fn unfinished_response_times_out() {
    let server = Server::start("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\no", None).await;
    let request = Request::get(server.url("http://127.0.0.1")).body(Bytes::new()).unwrap();
    let limits = Limits { timeout: Duration::from_secs(2), ..LIMITS };
    let result = Client::new(None, "").unwrap().send(request, &Access::Any, limits).await;
    assert!(matches!(result, Err(Error::BodyTimeout(status)) if status == 200), "{result:?}");
}

#[tokio::test]
async fn silent_server_times_out() {
    let server = Server::start("", None).await;
    let request = Request::get(server.url("http://127.0.0.1")).body(Bytes::new()).unwrap();
    let limits = Limits { timeout: Duration::from_millis(100), ..LIMITS };
    let result = Client::new(None, "").unwrap().send(request, &Access::Any, limits).await;
    assert!(matches!(result, Err(Error::Timeout)), "{result:?}");
}

#[tokio::test]
async fn proxy_gets_names_but_not_forbidden_addresses_or_private_targets() {
    let (proxy, server) = (Server::start(OK, None).await, Server::start(OK, None).await);
    let client = Client::new(None, &proxy.url("http://ann:p%40ss@127.0.0.1")).unwrap();
    get(&client, &server.url("http://localhost"), &PUBLIC).await.unwrap();
    let head = proxy.connections.lock().unwrap()[0][0].clone();
    assert!(head.starts_with(&server.url("CONNECT localhost")) && head.contains("Basic YW5uOnBAc3M="), "{head}");

    let result = get(&client, &server.url("http://127.0.0.1"), &PUBLIC).await;
    assert!(matches!(result, Err(Error::Forbidden(_))), "{result:?}");
    get(&client, &server.url("http://localhost"), &within("127.0.0.1/32")).await.unwrap();
    assert_eq!((proxy.requests_by_connection(), server.requests_by_connection()), (vec![2], vec![1]));
}

#[tokio::test]
async fn certificate_needs_a_trusted_authority_and_the_host_name() {
    let identity = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let key = PrivatePkcs8KeyDer::from(identity.signing_key.serialize_der());
    let config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![identity.cert.der().clone()], key.into())
        .unwrap();
    let server = Server::start(OK, Some(TlsAcceptor::from(Arc::new(config)))).await;
    let (ca, access) = (tempfile::NamedTempFile::new().unwrap(), within("127.0.0.1/32"));
    assert!(matches!(Client::new(Some(ca.path()), ""), Err(ConfigError::Authorities(_))));
    std::fs::write(ca.path(), identity.cert.pem()).unwrap();

    let (trusting, other) = (Client::new(Some(ca.path()), "").unwrap(), Client::new(None, "").unwrap());
    assert_eq!(get(&trusting, &server.url("https://localhost"), &access).await.unwrap().status, 200);
    assert!(matches!(get(&trusting, &server.url("https://127.0.0.1"), &access).await, Err(Error::Tls(_))));
    assert!(matches!(get(&other, &server.url("https://localhost"), &access).await, Err(Error::Tls(_))));
}
