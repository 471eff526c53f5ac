//! The HTTP client that posts batches for OTLP over HTTP.

use std::fmt;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, Uri, header};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use opentelemetry_http::{Bytes, HttpClient, HttpError, Request, Response};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio_rustls::TlsConnector;

const TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a response body, which only reports rejected items.
const MAX_RESPONSE_BYTES: usize = 64 << 10;

/// Posts each batch over a new connection, since there is only one batch every few seconds.
pub(super) struct Http {
    /// The runtime for the requests, because the exporter calls from a thread outside it.
    runtime: Handle,
    tls: Option<TlsConnector>,
    headers: HeaderMap,
}

impl Http {
    /// Creates a client that adds `headers` to each request. It uses TLS if `roots` gives CA certificates in PEM
    /// format. Must be called inside a tokio runtime.
    pub(super) fn new(roots: Option<&[u8]>, headers: HeaderMap) -> Result<Self, String> {
        Ok(Self { runtime: Handle::current(), tls: roots.map(connector).transpose()?, headers })
    }
}

fn connector(roots: &[u8]) -> Result<TlsConnector, String> {
    let mut store = RootCertStore::empty();
    // Skip the certificates in the bundle that rustls cannot parse.
    store.add_parsable_certificates(CertificateDer::pem_slice_iter(roots).flatten());
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = config.map_err(|error| error.to_string())?.with_root_certificates(store).with_no_client_auth();
    Ok(TlsConnector::from(Arc::new(config)))
}

impl fmt::Debug for Http {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Http")
    }
}

#[tonic::async_trait]
impl HttpClient for Http {
    async fn send_bytes(&self, mut request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        request.headers_mut().extend(self.headers.clone());
        let tls = self.tls.clone();
        let response = self.runtime.spawn(async { tokio::time::timeout(TIMEOUT, post(request, tls)).await });
        Ok(response.await???)
    }
}

async fn post(request: Request<Bytes>, tls: Option<TlsConnector>) -> io::Result<Response<Bytes>> {
    let host = request.uri().host().ok_or_else(|| io::Error::other("the URL has no host"))?;
    // Strip the brackets of an IPv6 address.
    let host = host.trim_matches(['[', ']']).to_owned();
    let port = request.uri().port_u16().unwrap_or(if tls.is_some() { 443 } else { 80 });
    let plain = TcpStream::connect((&host[..], port)).await?;
    let Some(tls) = tls else { return exchange(plain, request).await };
    let name = ServerName::try_from(host).map_err(io::Error::other)?;
    exchange(tls.connect(name, plain).await?, request).await
}

async fn exchange<T>(io: T, mut request: Request<Bytes>) -> io::Result<Response<Bytes>>
where
    T: AsyncRead + AsyncWrite + Send + Unpin + 'static,
{
    let parts = request.uri().clone().into_parts();
    if let Some(authority) = parts.authority.and_then(|authority| authority.as_str().parse().ok()) {
        request.headers_mut().insert(header::HOST, authority);
    }
    // A request to a server that is not a proxy has only the path as its target.
    *request.uri_mut() = parts.path_and_query.map(Uri::from).unwrap_or_default();
    let (mut sender, connection) = http1::handshake(TokioIo::new(io)).await.map_err(io::Error::other)?;
    let round_trip = async {
        let response = sender.send_request(request.map(Body::from)).await.map_err(io::Error::other)?;
        let (head, body) = response.into_parts();
        let body = axum::body::to_bytes(Body::new(body), MAX_RESPONSE_BYTES).await.map_err(io::Error::other)?;
        Ok(Response::from_parts(head, body))
    };
    let mut round_trip = pin!(round_trip);
    tokio::select! {
        response = &mut round_trip => response,
        // The server may close the connection directly after its response.
        _ = connection => round_trip.await,
    }
}
