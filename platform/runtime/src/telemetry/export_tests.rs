//! Tests that signals reach collectors of every kind, using small mock collectors on loopback.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use opentelemetry::logs::{Logger, LoggerProvider};
use opentelemetry::trace::{Tracer, TracerProvider};
use opentelemetry_proto::tonic::collector::logs::v1::ExportLogsServiceRequest;
use opentelemetry_proto::tonic::collector::metrics::v1::ExportMetricsServiceRequest;
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{TraceService, TraceServiceServer};
use opentelemetry_proto::tonic::collector::trace::v1::{ExportTraceServiceRequest, ExportTraceServiceResponse};
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use opentelemetry_sdk::trace::SdkTracerProvider;
use prost::Message;
use rcgen::{CertificateParams, KeyPair};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use super::collector::{Collector, Protocol, parse_headers};
use super::export;
use super::metrics::MetricsExporter;

/// A header whose value is not ASCII, as configured and as it appears in an HTTP request.
const HEADER: &str = "office=z%C3%BCrich";
const HEADER_LINE: &str = "\r\noffice: zürich\r\n";

/// Writes a self-signed certificate for localhost. Returns its path, and an acceptor that presents it.
fn tls(dir: &tempfile::TempDir, protocol: &str) -> (PathBuf, TlsAcceptor) {
    let key = KeyPair::generate().unwrap();
    let certificate = CertificateParams::new(vec!["localhost".to_owned()]).unwrap().self_signed(&key).unwrap();
    let path = dir.path().join("roots.pem");
    std::fs::write(&path, certificate.pem()).unwrap();
    let mut config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], PrivateKeyDer::try_from(key.serialize_der()).unwrap())
        .unwrap();
    config.alpn_protocols = vec![protocol.into()];
    (path, TlsAcceptor::from(Arc::new(config)))
}

/// Sends one span, and waits until the export succeeds or fails.
async fn send(endpoint: String, protocol: Protocol, roots: Option<PathBuf>) -> OTelSdkResult {
    let exporter = export::spans(&Collector { endpoint, protocol, roots, headers: parse_headers(HEADER) }).unwrap();
    let provider = SdkTracerProvider::builder().with_batch_exporter(exporter).build();
    drop(provider.tracer("test").start("a span"));
    // The flush blocks, and the mock collector runs on this runtime.
    tokio::task::spawn_blocking(move || provider.force_flush()).await.unwrap()
}

fn names(request: ExportTraceServiceRequest) -> Vec<String> {
    let scopes = request.resource_spans.into_iter().flat_map(|group| group.scope_spans);
    scopes.flat_map(|scope| scope.spans).map(|span| span.name).collect()
}

/// Serves one HTTP request, and returns its head in lower case and its message.
async fn serve_one<M: Message + Default>(mut io: impl AsyncRead + AsyncWrite + Unpin) -> (String, M) {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(io.read_u8().await.unwrap());
    }
    let head = String::from_utf8(head).unwrap().to_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).unwrap().parse().unwrap();
    assert!(head.contains("content-type: application/x-protobuf") && head.contains("\r\nhost: localhost:"), "{head}");
    assert!(head.contains(HEADER_LINE), "{head}");
    let mut body = vec![0; length];
    io.read_exact(&mut body).await.unwrap();
    io.write_all(b"HTTP/1.1 200 OK\r\ncontent-type: application/x-protobuf\r\ncontent-length: 0\r\n\r\n")
        .await
        .unwrap();
    (head, M::decode(&body[..]).unwrap())
}

async fn listen() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    (listener, address)
}

// Promise faults-are-visible.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn spans_arrive_over_http_and_https() {
    let dir = tempfile::tempdir().unwrap();
    for secure in [false, true] {
        let (listener, address) = listen().await;
        let (roots, acceptor) = tls(&dir, "http/1.1");
        let collector = tokio::spawn(async move {
            let (io, _) = listener.accept().await.unwrap();
            if secure { serve_one(acceptor.accept(io).await.unwrap()).await } else { serve_one(io).await }
        });
        let scheme = if secure { "https" } else { "http" };
        send(format!("{scheme}://localhost:{}/v1/traces", address.port()), Protocol::Http, Some(roots)).await.unwrap();
        let (head, request) = collector.await.unwrap();
        assert!(head.starts_with("post /v1/traces http/1.1"), "{head}");
        assert_eq!(names(request), ["a span"]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_and_logs_arrive_over_http() {
    let (listener, address) = listen().await;
    let collector = |signal: &str| Collector {
        endpoint: format!("http://localhost:{}/v1/{signal}", address.port()),
        protocol: Protocol::Http,
        roots: None,
        headers: parse_headers(HEADER),
    };
    let exporter = MetricsExporter::new(&collector("metrics"), &super::resource("test", "one")).unwrap();
    let sent = tokio::spawn(async move { exporter.export(crate::Metrics::new()).await });
    let (head, request): (_, ExportMetricsServiceRequest) = serve_one(listener.accept().await.unwrap().0).await;
    sent.await.unwrap().unwrap();
    assert!(head.starts_with("post /v1/metrics "), "{head}");
    let metrics = &request.resource_metrics[0].scope_metrics[0].metrics;
    assert!(metrics.iter().any(|metric| metric.name == "process_cpu_seconds"), "{metrics:?}");

    let provider = SdkLoggerProvider::builder().with_batch_exporter(export::logs(&collector("logs")).unwrap()).build();
    let logger = provider.logger("test");
    logger.emit(logger.create_log_record());
    let sent = tokio::task::spawn_blocking(move || provider.force_flush());
    let (head, request): (_, ExportLogsServiceRequest) = serve_one(listener.accept().await.unwrap().0).await;
    sent.await.unwrap().unwrap();
    assert!(head.starts_with("post /v1/logs "), "{head}");
    assert_eq!(request.resource_logs[0].scope_logs[0].log_records.len(), 1);
}

/// A gRPC collector that forwards the names of the received spans.
struct Grpc(mpsc::UnboundedSender<Vec<String>>);

#[tonic::async_trait]
impl TraceService for Grpc {
    async fn export(
        &self,
        request: tonic::Request<ExportTraceServiceRequest>,
    ) -> Result<tonic::Response<ExportTraceServiceResponse>, tonic::Status> {
        assert_eq!(request.metadata().get("office").unwrap().as_encoded_bytes(), "zürich".as_bytes());
        self.0.send(names(request.into_inner())).unwrap();
        Ok(tonic::Response::new(ExportTraceServiceResponse::default()))
    }
}

// Promise faults-are-visible.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn spans_arrive_over_grpc_with_tls() {
    let dir = tempfile::tempdir().unwrap();
    let (roots, acceptor) = tls(&dir, "h2");
    let (listener, address) = listen().await;
    let (sender, mut spans) = mpsc::unbounded_channel();
    let incoming = tokio_stream::StreamExt::then(
        tokio_stream::wrappers::TcpListenerStream::new(listener),
        move |io: io::Result<tokio::net::TcpStream>| {
            let acceptor = acceptor.clone();
            async move { acceptor.accept(io?).await }
        },
    );
    let server = tonic::transport::Server::builder().add_service(TraceServiceServer::new(Grpc(sender)));
    let server = tokio::spawn(server.serve_with_incoming(incoming));
    send(format!("https://localhost:{}", address.port()), Protocol::Grpc, Some(roots)).await.unwrap();
    assert_eq!(spans.recv().await.unwrap(), ["a span"]);
    server.abort();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unreachable_collector_only_fails_the_export() {
    // Bind the port without listening, so that connections are refused and no other process can take it.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    for protocol in [Protocol::Http, Protocol::Grpc] {
        send(format!("http://{}", closed.local_addr().unwrap()), protocol, None).await.unwrap_err();
    }
}
