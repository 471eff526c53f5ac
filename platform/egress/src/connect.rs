//! Opens connections to checked addresses, or through a proxy.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use data_encoding::BASE64;
use http::Uri;
use http_body_util::Full;
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::dns::Name;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::rt::TokioIo;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tower::{ServiceExt, service_fn};

use crate::address::Access;
use crate::error::{ConfigError, Error};

/// The scheme, host and port of a URL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    is_secure: bool,
    /// An IPv6 address is in brackets.
    host: String,
    port: u16,
}

impl Origin {
    pub(crate) fn of(url: &Uri) -> Option<Self> {
        let (is_secure, default_port) = match url.scheme_str()? {
            "https" => (true, 443),
            "http" => (false, 80),
            _ => return None,
        };
        let authority = url.authority().filter(|authority| !authority.as_str().contains('@'))?;
        // `Uri` reports a port that is out of range as absent.
        let port = if authority.as_str() == authority.host() { default_port } else { authority.port_u16()? };
        Some(Self { is_secure, host: authority.host().to_ascii_lowercase(), port })
    }

    fn bare_host(&self) -> &str {
        self.host.trim_start_matches('[').trim_end_matches(']')
    }
}

pub(crate) struct Connection {
    pub(crate) origin: Origin,
    /// The server's address, or `None` if the proxy chose it.
    peer: Option<IpAddr>,
    pub(crate) sender: SendRequest<Full<Bytes>>,
}

pub(crate) struct Connector {
    tls: TlsConnector,
    proxy: Option<Tunnel<HttpConnector>>,
}

impl Connector {
    pub(crate) fn new(ca: Option<&Path>, proxy: &str) -> Result<Self, ConfigError> {
        let mut roots = RootCertStore::empty();
        if let Some(path) = ca {
            let pem = hansard_text::utf8(std::fs::read(path).unwrap_or_default());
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
        Ok(Self { tls, proxy })
    }

    fn proxy_for(&self, access: &Access) -> Option<&Tunnel<HttpConnector>> {
        self.proxy.as_ref().filter(|_| !access.names_networks())
    }

    /// Whether a request with this access could have opened the connection itself.
    pub(crate) fn may_reuse(&self, connection: &Connection, access: &Access) -> bool {
        match (self.proxy_for(access), connection.peer) {
            (None, Some(peer)) => access.allows(peer),
            (Some(_), None) => check_for_proxy(&connection.origin, access).is_ok(),
            _ => false,
        }
    }

    pub(crate) async fn connect(&self, origin: Origin, access: &Access) -> Result<Connection, Error> {
        let (stream, peer) = match self.proxy_for(access) {
            Some(proxy) => (connect_by_proxy(proxy.clone(), &origin, access).await?, None),
            None => {
                let stream = connect_directly(&origin, access).await?;
                let peer = stream.peer_addr().map_err(|error| Error::Connect(error.into()))?;
                (stream, Some(peer.ip()))
            }
        };
        let sender = if origin.is_secure {
            let name = ServerName::try_from(origin.bare_host().to_owned()).map_err(|_| Error::Url)?;
            handshake(self.tls.connect(name, stream).await.map_err(Error::Tls)?).await?
        } else {
            handshake(stream).await?
        };
        Ok(Connection { origin, peer, sender })
    }
}

async fn connect_directly(origin: &Origin, access: &Access) -> Result<TcpStream, Error> {
    let resolved = tokio::net::lookup_host((origin.bare_host(), origin.port)).await.map_err(Error::Resolve)?;
    let (allowed, refused): (Vec<SocketAddr>, Vec<_>) = resolved.partition(|address| access.allows(address.ip()));
    if let (None, Some(address)) = (allowed.first(), refused.first()) {
        return Err(Error::Forbidden(address.ip()));
    }
    // The connector races IPv6 against IPv4. It never sees the host name, so it cannot resolve it a second time.
    let resolver = service_fn(move |_: Name| std::future::ready(Ok::<_, !>(allowed.clone().into_iter())));
    let mut connector = HttpConnector::new_with_resolver(resolver);
    connector.set_nodelay(true);
    let placeholder: Uri = format!("http://checked.invalid:{}", origin.port).parse().map_err(|_| Error::Url)?;
    Ok(connector.oneshot(placeholder).await.map_err(|error| Error::Connect(error.into()))?.into_inner())
}

async fn connect_by_proxy(proxy: Tunnel<HttpConnector>, origin: &Origin, access: &Access) -> Result<TcpStream, Error> {
    check_for_proxy(origin, access)?;
    let target: Uri = format!("https://{}:{}", origin.host, origin.port).parse().map_err(|_| Error::Url)?;
    Ok(proxy.oneshot(target).await.map_err(|error| Error::Connect(error.into()))?.into_inner())
}

/// Checks a host that is written as an address. The proxy resolves names, so only the proxy can check them.
fn check_for_proxy(origin: &Origin, access: &Access) -> Result<(), Error> {
    match origin.bare_host().parse() {
        Ok(address) if !access.allows(address) => Err(Error::Forbidden(address)),
        _ => Ok(()),
    }
}

async fn handshake<S>(stream: S) -> Result<SendRequest<Full<Bytes>>, Error>
where
    S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
{
    let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    // The connection task exits when its sender is dropped.
    tokio::spawn(connection);
    Ok(sender)
}

fn tunnel(proxy: &str) -> Option<Tunnel<HttpConnector>> {
    let rest = proxy.strip_prefix("http://")?;
    let (login, host) = rest.rsplit_once('@').unwrap_or(("", rest));
    let mut connector = HttpConnector::new();
    connector.set_nodelay(true);
    let tunnel = Tunnel::new(format!("http://{host}").parse().ok()?, connector);
    if login.is_empty() {
        return Some(tunnel);
    }
    let login: Vec<u8> = percent_encoding::percent_decode_str(login).collect();
    Some(tunnel.with_auth(format!("Basic {}", BASE64.encode(&login)).parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origin(url: &str) -> Option<(bool, String, u16)> {
        Origin::of(&url.parse().unwrap()).map(|origin| (origin.is_secure, origin.bare_host().to_owned(), origin.port))
    }

    #[test]
    fn origin_has_the_default_port_of_its_scheme() {
        assert_eq!(origin("https://Example.com/a"), Some((true, "example.com".to_owned(), 443)));
        assert_eq!(origin("http://[::1]"), Some((false, "::1".to_owned(), 80)));
        assert_eq!(origin("http://[::1]:81/"), Some((false, "::1".to_owned(), 81)));
    }

    #[test]
    fn ambiguous_url_has_no_origin() {
        for url in ["/path", "ftp://example.com/", "https://a@example.com/", "https://example.com:65536/"] {
            assert_eq!(origin(url), None, "{url}");
        }
    }
}
