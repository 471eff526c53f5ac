//! An HTTPS client with connection reuse and optional proxy tunnelling. It does not follow redirects.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use data_encoding::BASE64;
use http::{Request, Uri, response};
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::rt::TokioIo;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::time::Instant;
use tokio_rustls::TlsConnector;
use tower::{BoxError, ServiceExt};

use crate::config::ConfigError;

/// A connection that has been idle for longer is not reused, because a firewall may have silently dropped it.
const MAX_IDLE_TIME: Duration = Duration::from_secs(30);
/// The maximum number of idle connections, over all services.
const MAX_IDLE: usize = 128;
/// The maximum size of a response body. The body is read only so that the connection can be reused.
const MAX_RESPONSE_BYTES: usize = 16 << 10;

struct IdleConnection {
    authority: String,
    since: Instant,
    sender: SendRequest<Full<Bytes>>,
}

pub(crate) struct Https {
    tls: TlsConnector,
    proxy: Option<Tunnel<HttpConnector>>,
    /// The idle connections, newest first.
    idle: Mutex<VecDeque<IdleConnection>>,
}

impl Https {
    pub(crate) fn new(ca: Option<&Path>, proxy: &str) -> Result<Self, ConfigError> {
        let mut roots = RootCertStore::empty();
        if let Some(path) = ca {
            let pem = hansard_runtime::text::utf8(std::fs::read(path).unwrap_or_default());
            roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&pem).flatten());
            if roots.is_empty() {
                return Err(ConfigError::Authorities(path.to_owned()));
            }
        }
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
        let config =
            config.with_safe_default_protocol_versions().expect("the default provider has the default versions");
        let tls = TlsConnector::from(Arc::new(config.with_root_certificates(roots).with_no_client_auth()));
        let proxy = (!proxy.is_empty()).then(|| tunnel(proxy).ok_or(ConfigError::Proxy)).transpose()?;
        Ok(Self { tls, proxy, idle: Mutex::default() })
    }

    pub(crate) async fn send(
        &self,
        authority: &str,
        request: Request<Full<Bytes>>,
    ) -> Result<response::Parts, BoxError> {
        let mut sender = match self.take_idle(authority) {
            Some(sender) => sender,
            None => self.connect(authority).await?,
        };
        sender.ready().await?;
        let (head, body) = sender.send_request(request).await?.into_parts();
        if Limited::new(body, MAX_RESPONSE_BYTES).collect().await.is_ok() {
            let mut idle = self.idle();
            idle.push_front(IdleConnection { authority: authority.to_owned(), since: Instant::now(), sender });
            idle.truncate(MAX_IDLE);
        }
        Ok(head)
    }

    fn idle(&self) -> MutexGuard<'_, VecDeque<IdleConnection>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take_idle(&self, authority: &str) -> Option<SendRequest<Full<Bytes>>> {
        let mut idle = self.idle();
        idle.retain(|it| it.since.elapsed() < MAX_IDLE_TIME && !it.sender.is_closed());
        let at = idle.iter().position(|it| it.authority == authority)?;
        idle.remove(at).map(|it| it.sender)
    }

    async fn connect(&self, authority: &str) -> Result<SendRequest<Full<Bytes>>, BoxError> {
        let origin: Uri = format!("https://{authority}").parse()?;
        let name = ServerName::try_from(origin.host().unwrap_or_default().to_owned())?;
        let plain = match self.proxy.clone() {
            Some(proxy) => proxy.oneshot(origin).await?,
            None => tcp().oneshot(origin).await?,
        };
        let secure = self.tls.connect(name, plain.into_inner()).await?;
        let (sender, connection) = http1::handshake(TokioIo::new(secure)).await?;
        // The connection task exits when its sender is dropped.
        tokio::spawn(connection);
        Ok(sender)
    }
}

fn tcp() -> HttpConnector {
    let mut connector = HttpConnector::new();
    connector.enforce_http(false);
    connector.set_nodelay(true);
    connector
}

fn tunnel(proxy: &str) -> Option<Tunnel<HttpConnector>> {
    let rest = proxy.strip_prefix("http://")?;
    let (login, host) = rest.rsplit_once('@').unwrap_or(("", rest));
    let tunnel = Tunnel::new(format!("http://{host}").parse().ok()?, tcp());
    if login.is_empty() {
        return Some(tunnel);
    }
    let login: Vec<u8> = percent_encoding::percent_decode_str(login).collect();
    Some(tunnel.with_auth(format!("Basic {}", BASE64.encode(&login)).parse().ok()?))
}
