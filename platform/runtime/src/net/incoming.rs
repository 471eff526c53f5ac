//! Accepted connections, after their handshakes, as a stream that tonic can serve.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use prometheus_client::metrics::counter::Counter;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::mpsc;
use tokio_stream::Stream;
use tonic::transport::server::Connected;

use super::handshakes::{Handshakes, MAX_HANDSHAKES, host_of};
use super::proxy_protocol::ProxiedListener;
use super::tls_names::check_site;
use super::unadmitted::{AdmissionDeadline, UnadmittedConnections};
use super::{Admittance, BoxIo, Listener, Proxies, Role, Tls, ip_of};
use crate::turnstile::{PER_ROUND, Turnstile};

pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of connections that have completed their handshakes and wait to be served.
const READY_QUEUE_LEN: usize = 64;
/// The pause after a failed accept (for example when out of file descriptors), so that the loop does not spin.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Information about a connection's peer. Every request carries it as an extension.
#[derive(Debug, Clone)]
pub struct PeerInfo {
    /// The role in the peer's certificate. `None` on plaintext and public listeners.
    pub role: Option<Role>,
    /// The office in the peer's certificate, if any.
    pub office: Option<String>,
    pub encrypted: bool,
    pub address: String,
    /// Used to mark the connection as admitted. Only public listeners require that.
    pub admittance: Admittance,
    /// Shared by the connection and its requests. A weak reference shows whether any of them still exists.
    pub connection: Arc<()>,
}

impl PeerInfo {
    /// Returns whether the peer may act as `role`: either its certificate has that role, or the listener is plaintext
    /// and cannot authenticate any peer.
    pub fn may_act_as(&self, role: Role) -> bool {
        self.role == Some(role) || !self.encrypted
    }

    /// Checks the site that the peer claims against the office in its certificate.
    ///
    /// # Errors
    /// Returns a message for the peer's operator if they differ.
    pub fn check_site(&self, site: &str) -> Result<(), String> {
        check_site(self.office.as_deref(), site).map_err(|why| format!("the caller's certificate is refused: {why}"))
    }

    /// Returns the key by which connections from the same host are counted together.
    pub fn host(&self) -> String {
        host_of(&self.address)
    }

    /// Returns the peer of one request that this peer, a trusted reverse proxy, sent for the client at `address`. Until
    /// it is admitted or dropped, it counts towards the client's limit of unadmitted connections. Returns `None` if the
    /// client has reached that limit.
    pub fn forwarded_for(&self, address: String) -> Option<Self> {
        let admittance = self.admittance.forwarded_for(&address)?;
        Some(Self { address, admittance, office: self.office.clone(), connection: self.connection.clone(), ..*self })
    }
}

pub struct PeerIo {
    io: BoxIo,
    info: PeerInfo,
    /// Set until the client is admitted, on public listeners only.
    admission_deadline: Option<AdmissionDeadline>,
}

impl PeerIo {
    pub fn info(&self) -> &PeerInfo {
        &self.info
    }

    /// Returns the raw stream without the admission deadline. The caller must enforce its own deadline.
    pub fn into_parts(self) -> (BoxIo, PeerInfo) {
        (self.io, self.info)
    }
}

impl std::fmt::Debug for PeerIo {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PeerIo").field("info", &self.info).finish_non_exhaustive()
    }
}

/// The stream of accepted connections. It never ends and never yields an error. Dropping it closes the listener.
#[derive(Debug)]
pub struct Incoming {
    ready: mpsc::Receiver<PeerIo>,
    refused: Counter,
    local: String,
}

impl Incoming {
    /// Returns a counter to register with the metrics. It counts handshakes and PROXY protocol headers that failed or
    /// timed out, and connections that exceeded their address's limit on handshakes or on unadmitted connections.
    pub fn refused(&self) -> Counter {
        self.refused.clone()
    }

    /// Returns the bound address, with the actual port.
    pub fn local_addr(&self) -> &str {
        &self.local
    }
}

impl Stream for Incoming {
    type Item = io::Result<PeerIo>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.ready.poll_recv(cx).map(|next| next.map(Ok))
    }
}

/// Accepts connections from `listener` until the stream is dropped. Each handshake runs in its own task.
pub fn incoming(listener: Box<dyn Listener>, tls: Option<Arc<Tls>>) -> Incoming {
    accept(listener, tls, None, Counter::default())
}

/// Like [`incoming`], for a listener that is open to all clients. Connections without an admitted client are limited
/// per address and in time.
pub fn public_incoming(listener: Box<dyn Listener>, tls: Option<Arc<Tls>>, proxies: Arc<dyn Proxies>) -> Incoming {
    let refused = Counter::default();
    accept(Box::new(ProxiedListener::new(listener, proxies.clone(), refused.clone())), tls, Some(proxies), refused)
}

/// Only a public listener has `proxies`.
fn accept(
    listener: Box<dyn Listener>,
    tls: Option<Arc<Tls>>,
    proxies: Option<Arc<dyn Proxies>>,
    refused: Counter,
) -> Incoming {
    let (sender, ready) = mpsc::channel(READY_QUEUE_LEN);
    let local = listener.local_addr();
    tokio::spawn(accept_all(listener, tls, proxies, sender, refused.clone()));
    Incoming { ready, refused, local }
}

async fn accept_all(
    mut listener: Box<dyn Listener>,
    tls: Option<Arc<Tls>>,
    proxies: Option<Arc<dyn Proxies>>,
    ready: mpsc::Sender<PeerIo>,
    refused: Counter,
) {
    let unadmitted = proxies.as_ref().map(|_| UnadmittedConnections::default());
    let handshakes = Arc::new(Handshakes::default());
    let turnstile = Turnstile::new(MAX_HANDSHAKES);
    for count in 1_usize.. {
        if count % PER_ROUND == 0 {
            // During a burst, connections wait in the kernel's backlog, where they delay no task and their timeouts
            // have not started.
            tokio::task::yield_now().await;
        }
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = ready.closed() => return,
        };
        let (io, address) = match accepted {
            Ok(connection) => connection,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        let Some(admittance) = unadmitted.as_ref().map_or(Some(Admittance::default()), |all| all.take(&address)) else {
            refused.inc();
            tracing::debug!(%address, "too many unauthenticated connections from this address");
            continue;
        };
        let admission_deadline = unadmitted.as_ref().map(|_| admittance.deadline());
        let Some(tls) = tls.clone() else {
            // Without a handshake, no peer can stall this loop. If the channel is full, further connections wait in the
            // backlog.
            let info = PeerInfo {
                role: None,
                office: None,
                encrypted: false,
                address,
                admittance,
                connection: Arc::default(),
            };
            if ready.send(PeerIo { io, info, admission_deadline }).await.is_err() {
                return;
            }
            continue;
        };
        let info =
            PeerInfo { role: None, office: None, encrypted: true, address, admittance, connection: Arc::default() };
        let handshake =
            PendingHandshake { tls, io, info, admission_deadline, ready: ready.clone(), refused: refused.clone() };
        let turnstile = turnstile.clone();
        let address = &handshake.info.address;
        let share = handshakes.try_take_share(address);
        // A reverse proxy makes the handshakes for all its clients, and none of them can stall one.
        let is_proxy = || proxies.as_ref().zip(ip_of(address)).is_some_and(|(all, ip)| all.forwards_requests(ip));
        if share.is_some() || is_proxy() {
            // One client cannot fill all slots, so only a proxy or several addresses together can make this wait.
            let slot = tokio::select! {
                slot = handshakes.slot() => slot,
                () = ready.closed() => return,
            };
            tokio::spawn(async move {
                let _held = (share, slot);
                handshake.run(&turnstile).await;
            });
            continue;
        }
        let queued = unadmitted.as_ref().and_then(|_| handshakes.try_enqueue(&handshake.info.address));
        let Some(queued) = queued else {
            handshake.refuse("too many concurrent handshakes from this address");
            continue;
        };
        let handshakes = handshakes.clone();
        tokio::spawn(async move {
            let Some(share) = handshakes.wait_for_share(&handshake.info.address).await else {
                return handshake.refuse("timed out waiting for other handshakes from this address");
            };
            let _held = (share, handshakes.slot().await);
            drop(queued);
            handshake.run(&turnstile).await;
        });
    }
}

/// A connection whose handshake has not started yet.
struct PendingHandshake {
    tls: Arc<Tls>,
    io: BoxIo,
    info: PeerInfo,
    admission_deadline: Option<AdmissionDeadline>,
    ready: mpsc::Sender<PeerIo>,
    refused: Counter,
}

impl PendingHandshake {
    async fn run(self, turnstile: &Turnstile) {
        // The turnstile has a place for every handshake slot, so this cannot fail. The timeout starts only afterwards.
        turnstile.pass().await;
        let Self { tls, io, mut info, admission_deadline, ready, refused } = self;
        match tokio::time::timeout(HANDSHAKE_TIMEOUT, tls.accept(io)).await {
            Ok(Ok((io, holder))) => {
                if let Some(holder) = holder {
                    (info.role, info.office) = (Some(holder.role), holder.office);
                }
                // If the receiver is gone, the connection is dropped and closes.
                let _ = ready.send(PeerIo { io, info, admission_deadline }).await;
            }
            Ok(Err(error)) => {
                refused.inc();
                tracing::info!(address = %info.address, %error, "handshake refused");
            }
            Err(_) => {
                refused.inc();
                tracing::info!(address = %info.address, "handshake timed out");
            }
        }
    }

    fn refuse(self, why: &str) {
        self.refused.inc();
        tracing::debug!(address = %self.info.address, "{why}");
    }
}

impl Connected for PeerIo {
    type ConnectInfo = PeerInfo;

    fn connect_info(&self) -> PeerInfo {
        self.info.clone()
    }
}

impl AsyncRead for PeerIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match self.admission_deadline.as_mut().map(|admission_deadline| admission_deadline.poll(cx)) {
            // Report end of file, so that responses in progress are still sent.
            Some(Poll::Ready(true)) => return Poll::Ready(Ok(())),
            Some(Poll::Ready(false)) => self.admission_deadline = None,
            Some(Poll::Pending) | None => {}
        }
        Pin::new(&mut self.io).poll_read(cx, buf)
    }
}

impl AsyncWrite for PeerIo {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}
