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
use super::tls_names::check_site;
use super::unadmitted::{AdmissionDeadline, UnadmittedConnections};
use super::{Admittance, BoxIo, Listener, Role, Tls};
use crate::turnstile::{PER_ROUND, Turnstile};

/// The longest a handshake may take.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Connections that may wait to be served after their handshakes.
const READY: usize = 64;
/// Pause after a failed accept (no file descriptors left, say), so that it does not spin.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// What is known of the other side; every request carries it as an extension.
#[derive(Debug, Clone)]
pub struct PeerInfo {
    /// The role its certificate names; `None` on plaintext and on public listeners.
    pub role: Option<Role>,
    /// The office that its certificate names, if any.
    pub office: Option<String>,
    /// Whether the connection is encrypted.
    pub encrypted: bool,
    /// Where it came from.
    pub address: String,
    /// To say that somebody was admitted; only a public listener asks.
    pub admittance: Admittance,
}

impl PeerInfo {
    /// Whether the peer may do what `role` may: its certificate says so, or the listener was made for plaintext, where
    /// nothing can be known of anybody.
    pub fn may_act_as(&self, role: Role) -> bool {
        self.role == Some(role) || !self.encrypted
    }

    /// Checks the site at which the peer says that it stands against its certificate.
    ///
    /// # Errors
    /// What is wrong, for the peer's operator.
    pub fn check_site(&self, site: &str) -> Result<(), String> {
        check_site(self.office.as_deref(), site).map_err(|why| format!("the caller's certificate is refused: {why}"))
    }

    /// Whose connections count together with this one.
    pub fn host(&self) -> String {
        host_of(&self.address)
    }
}

/// An accepted connection.
pub struct PeerIo {
    io: BoxIo,
    info: PeerInfo,
    /// While it is a stranger's.
    patience: Option<AdmissionDeadline>,
}

impl PeerIo {
    /// What is known of the other side.
    pub fn info(&self) -> &PeerInfo {
        &self.info
    }

    /// The bare stream, for a caller that itself bounds the time until somebody is admitted.
    pub fn into_parts(self) -> (BoxIo, PeerInfo) {
        (self.io, self.info)
    }
}

impl std::fmt::Debug for PeerIo {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PeerIo").field("info", &self.info).finish_non_exhaustive()
    }
}

/// The stream of accepted connections; it never ends and never yields an error. Dropping it closes the listener.
#[derive(Debug)]
pub struct Incoming {
    ready: mpsc::Receiver<PeerIo>,
    refused: Counter,
    local: String,
}

impl Incoming {
    /// Counts handshakes that failed or took too long, and connections of an address that had its share of handshakes
    /// under way, or of strangers; register it with the metrics.
    pub fn refused(&self) -> Counter {
        self.refused.clone()
    }

    /// Where the listener listens, with the real port.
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

/// Accepts from `listener` until the result is dropped; every connection does its handshake in a task of its own.
pub fn incoming(listener: Box<dyn Listener>, tls: Option<Arc<Tls>>) -> Incoming {
    accept(listener, tls, None)
}

/// The same for a listener that is open to everybody: connections on which nobody is admitted are bounded by their
/// address, and in time.
pub fn public_incoming(listener: Box<dyn Listener>, tls: Option<Arc<Tls>>) -> Incoming {
    accept(listener, tls, Some(UnadmittedConnections::default()))
}

fn accept(listener: Box<dyn Listener>, tls: Option<Arc<Tls>>, strangers: Option<UnadmittedConnections>) -> Incoming {
    let (sender, ready) = mpsc::channel(READY);
    let refused = Counter::default();
    let local = listener.local_addr();
    tokio::spawn(accept_all(listener, tls, strangers, sender, refused.clone()));
    Incoming { ready, refused, local }
}

async fn accept_all(
    mut listener: Box<dyn Listener>,
    tls: Option<Arc<Tls>>,
    strangers: Option<UnadmittedConnections>,
    ready: mpsc::Sender<PeerIo>,
    refused: Counter,
) {
    let handshakes = Arc::new(Handshakes::default());
    let turnstile = Turnstile::new(MAX_HANDSHAKES);
    for count in 1_usize.. {
        if count % PER_ROUND == 0 {
            // A crowd waits in the kernel's backlog, where it delays nobody and none of its deadlines here has begun.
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
        let Some(admittance) = strangers.as_ref().map_or(Some(Admittance::default()), |all| all.take(&address)) else {
            refused.inc();
            tracing::debug!(%address, "too many unauthenticated connections from this address");
            continue;
        };
        let patience = strangers.as_ref().map(|_| admittance.patience());
        let Some(tls) = tls.clone() else {
            // Without a handshake nobody can be slow: what is not taken yet waits here, and behind it in the backlog.
            let info = PeerInfo { role: None, office: None, encrypted: false, address, admittance };
            if ready.send(PeerIo { io, info, patience }).await.is_err() {
                return;
            }
            continue;
        };
        let info = PeerInfo { role: None, office: None, encrypted: true, address, admittance };
        let greeting = PendingHandshake { tls, io, info, patience, ready: ready.clone(), refused: refused.clone() };
        let turnstile = turnstile.clone();
        if let Some(share) = handshakes.share_of(&greeting.info.address) {
            // However many come from one address, they never fill the slots: only several together can make others wait here.
            let slot = tokio::select! {
                slot = handshakes.slot() => slot,
                () = ready.closed() => return,
            };
            tokio::spawn(async move {
                let _held = (share, slot);
                greeting.go_on(&turnstile).await;
            });
            continue;
        }
        let queued = strangers.as_ref().and_then(|_| handshakes.queue_of(&greeting.info.address));
        let Some(queued) = queued else {
            greeting.refuse("too many concurrent handshakes from this address");
            continue;
        };
        let handshakes = handshakes.clone();
        tokio::spawn(async move {
            let Some(share) = handshakes.turn_of(&greeting.info.address).await else {
                return greeting.refuse("timed out waiting for other handshakes from this address");
            };
            let _held = (share, handshakes.slot().await);
            drop(queued);
            greeting.go_on(&turnstile).await;
        });
    }
}

/// A connection that has not done its handshake.
struct PendingHandshake {
    tls: Arc<Tls>,
    io: BoxIo,
    info: PeerInfo,
    patience: Option<AdmissionDeadline>,
    ready: mpsc::Sender<PeerIo>,
    refused: Counter,
}

impl PendingHandshake {
    async fn go_on(self, turnstile: &Turnstile) {
        // There is a place for each handshake under way. Its time begins with its turn.
        turnstile.pass().await;
        let Self { tls, io, mut info, patience, ready, refused } = self;
        match tokio::time::timeout(HANDSHAKE_TIMEOUT, tls.accept(io)).await {
            Ok(Ok((io, holder))) => {
                if let Some(holder) = holder {
                    (info.role, info.office) = (Some(holder.role), holder.office);
                }
                // Nobody listens any more: the connection closes with the stream.
                let _ = ready.send(PeerIo { io, info, patience }).await;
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

    /// Closes the connection.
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
        match self.patience.as_mut().map(|patience| patience.poll(cx)) {
            // As if it had ended: what is being answered is answered.
            Some(Poll::Ready(true)) => return Poll::Ready(Ok(())),
            Some(Poll::Ready(false)) => self.patience = None,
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
