//! Mutual TLS between processes, and server-side TLS for users' clients. Certificates are reloaded when their files
//! change. Established connections keep the certificates with which they were opened.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{ClientConfig, ServerConfig, SupportedProtocolVersion};
use tokio::io::BufReader;
use tokio_rustls::client::TlsStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::tls_files::TlsFiles;
use super::tls_names::{RoleVerifier, office_of, server_name};
use super::{BoxIo, Role, TlsPaths};

const DAY_S: u64 = 86_400;

/// The number of days before a certificate expires at which warnings start.
const WARN_DAYS: u64 = 14;

const WARN_EVERY: Duration = Duration::from_secs(DAY_S);

/// The minimum interval between checks for changed files. Each check reads a few KiB.
const RELOAD_EVERY: Duration = Duration::from_secs(1);

/// Links between processes use only TLS 1.3. Users' clients may be older, and may also use TLS 1.2.
const BETWEEN_PROCESSES: &[&SupportedProtocolVersion] = &[&rustls::version::TLS13];

/// The read buffer size for links between processes. Without it, rustls would read 4 KiB at a time.
const READ_BUFFER_BYTES: usize = 64 << 10;

#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file is missing, unreadable or invalid.
    #[error("cannot use {path}: {reason}")]
    Read { path: PathBuf, reason: String },
    /// The certificate, key and CA files do not form a usable identity.
    #[error("the TLS identity in {cert} is not usable: {reason}; check that the key belongs to the certificate")]
    Identity { cert: PathBuf, reason: String },
    /// Peers would refuse the certificate.
    #[error("peers will refuse the certificate in {cert}: {reason}")]
    Refused { cert: PathBuf, reason: String },
}

/// The HTTP version of a listener. ALPN offers only this version, because the client must use the negotiated one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Http {
    /// HTTP/1.1, for WebSocket.
    Http1,
    /// HTTP/2, for gRPC.
    Http2,
}

impl Http {
    const fn alpn(self) -> &'static [u8] {
        match self {
            Self::Http1 => b"http/1.1",
            Self::Http2 => b"h2",
        }
    }
}

/// The role and office that a certificate gives its holder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    pub role: Role,
    /// `None` if the certificate names no office.
    pub office: Option<String>,
}

/// A TLS identity: this process's certificate and key, and the CAs that it trusts. Share it in an [`Arc`].
#[derive(Debug)]
pub struct Tls {
    paths: TlsPaths,
    http: Http,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    loaded: Loaded,
    /// The file contents from which `loaded` was built.
    files: TlsFiles,
    checked_at: Instant,
    /// When the expiry was last checked for a warning.
    warned_at: Option<Instant>,
}

/// When an identity's certificates expire, in Unix seconds. A field is `None` if the date cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Expiry {
    /// The expiry of this process's own certificate.
    pub own_s: Option<u64>,
    /// The latest expiry among the trusted CAs. Older CAs may only be listed for a rotation.
    pub authority_s: Option<u64>,
}

#[derive(Debug, Clone)]
struct Loaded {
    server: Arc<ServerConfig>,
    /// `None` for a public listener, which never opens connections.
    client: Option<Arc<ClientConfig>>,
}

impl Tls {
    /// Loads and validates an identity for gRPC.
    pub fn load(paths: &TlsPaths) -> Result<Arc<Self>, TlsError> {
        Self::load_for(paths, Http::Http2)
    }

    /// Loads and validates an identity for a listener that speaks `http`.
    pub fn load_for(paths: &TlsPaths, http: Http) -> Result<Arc<Self>, TlsError> {
        let files = paths.read()?;
        let state = State { loaded: load(paths, &files, http)?, files, checked_at: Instant::now(), warned_at: None };
        let tls = Self { paths: paths.clone(), http, state: Mutex::new(state) };
        tls.warn(&mut tls.lock());
        Ok(Arc::new(tls))
    }

    /// Returns when the certificates in use expire.
    pub fn expiry(&self) -> Expiry {
        self.current();
        self.lock().files.expiry()
    }

    /// Performs the server side of a handshake on `io`. With mutual TLS, the client's certificate must name exactly one
    /// role, and its role and office are returned.
    ///
    /// # Errors
    /// Fails if the handshake fails, or if the certificate names no role, several roles or several offices.
    pub async fn accept(&self, io: BoxIo) -> io::Result<(BoxIo, Option<Holder>)> {
        let server = self.current().server;
        let io = if self.paths.ca.is_some() { buffered(io) } else { io };
        let stream = TlsAcceptor::from(server).accept(io).await?;
        let holder = self.paths.ca.as_ref().map(|_| holder_of(stream.get_ref().1.peer_certificates())).transpose()?;
        Ok((Box::new(stream), holder))
    }

    /// Performs the client side of a handshake on `io` with the server that advertises `address`. The server's
    /// certificate must have `role`.
    ///
    /// # Errors
    /// Fails if the handshake fails, or if the server has another role.
    pub async fn connect(&self, io: BoxIo, address: &str, role: Role) -> io::Result<BoxIo> {
        Ok(Box::new(self.handshake(io, address, role).await?))
    }

    /// Like [`Tls::connect`], and also returns the office that the server's certificate names.
    pub(super) async fn connect_to_office(
        &self,
        io: BoxIo,
        address: &str,
        role: Role,
    ) -> io::Result<(BoxIo, Option<String>)> {
        let stream = self.handshake(io, address, role).await?;
        let leaf = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
        let office = leaf.map(office_of).transpose()?.flatten();
        Ok((Box::new(stream), office))
    }

    async fn handshake(&self, io: BoxIo, address: &str, role: Role) -> io::Result<TlsStream<BoxIo>> {
        let Some(client) = self.current().client else {
            return Err(io::Error::other("a public TLS identity cannot open connections; configure a CA file"));
        };
        let name = server_name(address, role)?;
        TlsConnector::from(client).connect(name, buffered(io)).await
    }

    /// Returns the newest usable configuration, reloading the files if a check is due.
    fn current(&self) -> Loaded {
        let mut state = self.lock();
        if state.checked_at.elapsed() >= RELOAD_EVERY {
            state.checked_at = Instant::now();
            self.reload(&mut state);
            if state.warned_at.is_none_or(|warned_at| warned_at.elapsed() >= WARN_EVERY) {
                self.warn(&mut state);
            }
        }
        state.loaded.clone()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Logs if this process's own certificate has expired or expires soon. Peers only report that they refuse it.
    fn warn(&self, state: &mut State) {
        state.warned_at = Some(Instant::now());
        let Some(expires_s) = state.files.expiry().own_s else { return };
        let now_s = UnixTime::now().as_secs();
        let cert = self.paths.cert.display();
        if expires_s <= now_s {
            let days_ago = (now_s - expires_s) / DAY_S;
            tracing::error!(%cert, days_ago, "the certificate of this process has expired: peers refuse connections until it is renewed");
        } else if (expires_s - now_s) / DAY_S < WARN_DAYS {
            let days_left = (expires_s - now_s) / DAY_S;
            tracing::warn!(%cert, days_left, "the certificate of this process expires soon: renew it");
        }
    }

    /// Reloads the files if they have changed. If they are inconsistent, for example while the key is still being
    /// written, the old configuration stays in use until the next check.
    fn reload(&self, state: &mut State) {
        let changed = match self.paths.read() {
            Ok(files) if files == state.files => return,
            Ok(files) => load(&self.paths, &files, self.http).map(|loaded| (loaded, files)),
            Err(error) => Err(error),
        };
        match changed {
            Ok((loaded, files)) => {
                tracing::info!(cert = %self.paths.cert.display(), "TLS identity reloaded");
                (state.loaded, state.files, state.warned_at) = (loaded, files, None);
            }
            Err(error) => {
                tracing::warn!(%error, "TLS files changed but cannot be used yet; the old ones stay in use")
            }
        }
    }
}

fn buffered(io: BoxIo) -> BoxIo {
    Box::new(BufReader::with_capacity(READ_BUFFER_BYTES, io))
}

fn load(paths: &TlsPaths, files: &TlsFiles, http: Http) -> Result<Loaded, TlsError> {
    let unusable = |reason: String| TlsError::Identity { cert: paths.cert.clone(), reason };
    let provider: Arc<CryptoProvider> = Arc::new(aws_lc_rs::default_provider());
    let roots = files.roots()?;

    let verifier = match &roots {
        Some(roots) => WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone())
            .build()
            .map_err(|error| unusable(error.to_string()))?,
        None => WebPkiClientVerifier::no_client_auth(),
    };
    let mutual = roots.is_some();
    let mut server = ServerConfig::builder_with_provider(provider.clone())
        .with_protocol_versions(if mutual { BETWEEN_PROCESSES } else { rustls::DEFAULT_VERSIONS })
        .map_err(|error| unusable(error.to_string()))?
        .with_client_cert_verifier(verifier)
        .with_single_cert(files.chain()?, files.key()?)
        .map_err(|error| unusable(error.to_string()))?;
    server.alpn_protocols = vec![http.alpn().to_vec()];
    if !mutual {
        // With session tickets, clients store their own resumption state, so any number of them can resume. The ticket
        // keys never leave this process, rotate every six hours, and are replaced when the certificate is.
        server.ticketer = aws_lc_rs::Ticketer::new().map_err(|error| unusable(error.to_string()))?;
    }

    let client = match roots {
        Some(roots) => {
            let verifier = WebPkiServerVerifier::builder_with_provider(roots, provider.clone()).build();
            let verifier = RoleVerifier(verifier.map_err(|error| unusable(error.to_string()))?);
            let mut client = ClientConfig::builder_with_provider(provider)
                .with_protocol_versions(BETWEEN_PROCESSES)
                .map_err(|error| unusable(error.to_string()))?
                .dangerous()
                .with_custom_certificate_verifier(Arc::new(verifier))
                .with_client_auth_cert(files.chain()?, files.key()?)
                .map_err(|error| unusable(error.to_string()))?;
            client.alpn_protocols = vec![Http::Http2.alpn().to_vec()];
            Some(Arc::new(client))
        }
        None => None,
    };
    Ok(Loaded { server: Arc::new(server), client })
}

pub(super) fn holder_of(chain: Option<&[CertificateDer<'_>]>) -> io::Result<Holder> {
    let refused = |why: &str| io::Error::new(io::ErrorKind::PermissionDenied, why.to_owned());
    let leaf = chain.and_then(<[_]>::first).ok_or_else(|| refused("the client presented no certificate"))?;
    let parsed = ParsedCertificate::try_from(leaf).map_err(io::Error::other)?;
    let holds = |role: &Role| {
        ServerName::try_from(role.dns_name()).is_ok_and(|name| verify_server_name(&parsed, &name).is_ok())
    };
    let mut roles = Role::ALL.into_iter().filter(holds);
    match (roles.next(), roles.next()) {
        (Some(role), None) => Ok(Holder { role, office: office_of(leaf)? }),
        (None, _) => Err(refused(
            "the client's certificate names no role; it needs node.hansard.internal, router.hansard.internal or worker.hansard.internal as a DNS name",
        )),
        (Some(_), Some(_)) => {
            Err(refused("the client's certificate names several roles; use a separate certificate for each role"))
        }
    }
}
