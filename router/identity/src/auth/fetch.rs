//! A small HTTP and HTTPS client for identity providers, over the transport seam.

use std::io;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use hansard_router_base::limits::JWKS_BYTES;
use hansard_runtime::net::{BoxIo, Transport};
use hansard_runtime::text;
use http::request::Builder;
use http::{Request, StatusCode, Uri, header};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

const TIMEOUT: Duration = Duration::from_secs(10);
/// The path of the system's CA bundle on Debian.
const SYSTEM_ROOTS: &str = "/etc/ssl/certs/ca-certificates.crt";
/// Some firewalls block requests without a `User-Agent`.
const USER_AGENT: &str = concat!("hansard/", env!("CARGO_PKG_VERSION"));

/// Why a request to the identity provider failed.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    #[error("{url:?} is not a valid http or https URL: {why}")]
    Url { url: String, why: String },
    #[error("cannot read the CA certificates in {path}: {why}; set `jwks_ca` to a PEM file")]
    Roots { path: PathBuf, why: String },
    #[error("{url} reports the issuer {issuer:?}; if this is the right provider, set `issuer` to exactly that value")]
    OtherIssuer {
        /// The URL of the provider's metadata.
        url: String,
        issuer: String,
    },
    #[error("cannot fetch {url}: {why}")]
    Exchange { url: String, why: String },
}

/// A parsed URL that can be fetched repeatedly.
pub(crate) struct Fetch {
    url: String,
    host: String,
    /// The host and port exactly as in the URL. Providers derive their issuer name from this `Host` header.
    authority: String,
    address: String,
    path: String,
    /// For an https URL, the file with the trusted CA certificates.
    roots: Option<PathBuf>,
    transport: Arc<dyn Transport>,
}

impl Fetch {
    /// Parses the URL. For https, also checks that the CA certificates can be read from `roots`, or else from the
    /// system's bundle.
    pub(crate) fn new(url: &str, roots: Option<&Path>, transport: Arc<dyn Transport>) -> Result<Self, FetchError> {
        let invalid = |why: &str| FetchError::Url { url: url.to_owned(), why: why.to_owned() };
        let uri: Uri = url.parse().map_err(|error: http::uri::InvalidUri| invalid(&error.to_string()))?;
        let authority = uri.authority().map(|all| all.as_str().rsplit('@').next().unwrap_or_default().to_owned());
        let (host, authority) = uri.host().zip(authority).ok_or_else(|| invalid("the host is missing"))?;
        let (roots, port) = match uri.scheme_str() {
            Some("http") => (None, 80),
            Some("https") => (Some(roots.unwrap_or(Path::new(SYSTEM_ROOTS)).to_owned()), 443),
            _ => return Err(invalid("unsupported scheme")),
        };
        if let Some(roots) = &roots {
            connector(roots)?;
        }
        let address = format!("{host}:{}", uri.port_u16().unwrap_or(port));
        let path = uri.path_and_query().map_or_else(|| "/".to_owned(), ToString::to_string);
        // Certificates list IPv6 addresses without the brackets that URLs use.
        let host = host.trim_matches(['[', ']']).to_owned();
        Ok(Self { url: url.to_owned(), host, authority, address, path, roots, transport })
    }

    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    /// Returns whether another URL has the same scheme, host and port.
    pub(super) fn is_same_origin(&self, url: &str) -> bool {
        let server =
            |url: &str| url.parse::<Uri>().ok().and_then(|uri| Some((uri.scheme()?.clone(), uri.authority()?.clone())));
        server(url).is_some_and(|there| server(&self.url) == Some(there))
    }

    pub(crate) async fn get(&self) -> Result<Vec<u8>, FetchError> {
        self.get_with_token(None).await
    }

    /// Fetches the URL's body, with a bearer token if one is given. Any status other than 200 is an error.
    pub(crate) async fn get_with_token(&self, token: Option<&str>) -> Result<Vec<u8>, FetchError> {
        let mut request = Request::get(&self.path);
        if let Some(token) = token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        }
        match self.send(request, Body::empty()).await? {
            (StatusCode::OK, response) => Ok(response),
            (code, _) => Err(self.failed(format!("HTTP status {code}"))),
        }
    }

    /// Posts a form, and returns the response's status and body.
    pub(crate) async fn post(
        &self,
        authorization: Option<String>,
        form: String,
    ) -> Result<(StatusCode, Vec<u8>), FetchError> {
        let mut request = Request::post(&self.path).header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        if let Some(authorization) = authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        self.send(request, form.into()).await
    }

    async fn send(&self, request: Builder, body: Body) -> Result<(StatusCode, Vec<u8>), FetchError> {
        // The CA file is read for each fetch, since it may be updated while the router runs. Fetches are rare.
        let tls = self.roots.as_deref().map(connector).transpose()?;
        let request = request.header(header::HOST, &self.authority).header(header::USER_AGENT, USER_AGENT);
        let request = request.header(header::ACCEPT, "application/json");
        let request = request.body(body).map_err(|error| self.failed(error.to_string()))?;
        match tokio::time::timeout(TIMEOUT, self.exchange(tls, request)).await {
            Ok(exchanged) => exchanged.map_err(|error| self.failed(error.to_string())),
            Err(_) => Err(self.failed(format!("no response within {} s", TIMEOUT.as_secs()))),
        }
    }

    fn failed(&self, why: String) -> FetchError {
        FetchError::Exchange { url: self.url.clone(), why }
    }

    async fn exchange(&self, tls: Option<TlsConnector>, request: Request<Body>) -> io::Result<(StatusCode, Vec<u8>)> {
        let plain = self.transport.connect(&self.address).await?;
        let io: BoxIo = match tls {
            None => plain,
            Some(tls) => {
                let name = ServerName::try_from(self.host.clone()).map_err(io::Error::other)?;
                Box::new(tls.connect(name, plain).await?)
            }
        };
        let (mut sender, connection) = http1::handshake(TokioIo::new(io)).await.map_err(io::Error::other)?;
        let round_trip = async {
            let response = sender.send_request(request).await.map_err(io::Error::other)?;
            let code = response.status();
            let body = axum::body::to_bytes(Body::new(response.into_body()), JWKS_BYTES).await;
            Ok((code, body.map_err(io::Error::other)?.into()))
        };
        let mut round_trip = pin!(round_trip);
        tokio::select! {
            result = &mut round_trip => result,
            // A server may close right after its response; if it closed earlier, the request reports the error.
            _ = connection => round_trip.await,
        }
    }
}

fn connector(roots: &Path) -> Result<TlsConnector, FetchError> {
    let failed = |why: String| FetchError::Roots { path: roots.to_owned(), why };
    let mut store = RootCertStore::empty();
    let pem = text::utf8(std::fs::read(roots).map_err(|error| failed(error.to_string()))?);
    // Skip the certificates that cannot be parsed or that the TLS library refuses, which real bundles contain.
    store.add_parsable_certificates(CertificateDer::pem_slice_iter(&pem).flatten());
    if store.is_empty() {
        return Err(failed("the file contains no certificates".to_owned()));
    }
    let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|error| failed(error.to_string()))?
        .with_root_certificates(store)
        .with_no_client_auth();
    Ok(TlsConnector::from(Arc::new(config)))
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use futures_util::future::BoxFuture;
    use hansard_runtime::net::Listener;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
    use tokio::sync::mpsc;

    use super::*;

    /// A transport that hands the server end of each connection to the test.
    struct Wire(mpsc::UnboundedSender<(String, DuplexStream)>);

    impl Transport for Wire {
        fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
            let (here, there) = tokio::io::duplex(1 << 16);
            let sent = self.0.send((address.to_owned(), there));
            async move { sent.map(|()| Box::new(here) as BoxIo).map_err(io::Error::other) }.boxed()
        }

        fn listen(&self, _: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
            async { Err(io::ErrorKind::Unsupported.into()) }.boxed()
        }
    }

    #[tokio::test]
    async fn host_header_matches_the_url_authority() {
        for (url, authority, address) in [
            ("http://id.example/a?b=c", "id.example", "id.example:80"),
            ("http://id.example:80/", "id.example:80", "id.example:80"),
            ("http://[::1]:8080", "[::1]:8080", "[::1]:8080"),
        ] {
            let (sender, mut connections) = mpsc::unbounded_channel();
            let fetch = Fetch::new(url, None, Arc::new(Wire(sender))).unwrap();
            let serve = async {
                let (dialled, mut there) = connections.recv().await.unwrap();
                let mut head = Vec::new();
                while !head.ends_with(b"\r\n\r\n") {
                    head.push(there.read_u8().await.unwrap());
                }
                there.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nhi").await.unwrap();
                (dialled, String::from_utf8(head).unwrap().to_ascii_lowercase())
            };
            let (response, (dialled, head)) = tokio::join!(fetch.get_with_token(Some("t0k")), serve);
            assert_eq!((response.unwrap().as_slice(), dialled.as_str()), (&b"hi"[..], address));
            let has = |line: &str| head.lines().any(|one| one == line);
            assert!(has(&format!("host: {authority}")) && has("authorization: bearer t0k"), "{head}");
            assert!(head.contains("\r\nuser-agent: hansard/"), "{head}");
        }
    }
}
