//! Creates gRPC channels over a [`Transport`].

use std::io;
use std::sync::Arc;
use std::time::Duration;

use hyper_util::rt::TokioIo;
use tonic::transport::{Channel, Endpoint, Uri};
use tower::service_fn;

use super::{Role, Tls, Transport, reach};

/// The timeout for connecting, including the TLS handshake.
pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// The interval between HTTP/2 pings on an idle connection.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(2);
/// How long a ping may stay unanswered before the connection is closed.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(4);
/// The flow-control window of one stream, in bytes. It is enough to keep 1 MiB pages in flight over 240 ms round trips.
const STREAM_WINDOW: u32 = 4 << 20;
/// The flow-control window of the connection, in bytes.
const CONNECTION_WINDOW: u32 = 16 << 20;
/// The maximum HTTP/2 frame size between processes, in bytes. With its header, a frame fills four TLS records, which
/// are sent in one write.
pub const LINK_FRAME: u32 = (64 << 10) - 9;

/// Creates a channel to the process at `address` (`host:port`). With `tls`, the peer must have `role`.
///
/// The channel connects on first use, and reconnects after the connection is lost. While it cannot connect, calls fail
/// at once with `UNAVAILABLE`. HTTP/2 pings detect a dead peer within 6 s, even on an idle connection.
///
/// # Errors
/// Fails if `address` is not `host:port`.
pub fn channel(transport: Arc<dyn Transport>, address: &str, tls: Option<Arc<Tls>>, role: Role) -> io::Result<Channel> {
    open(transport, address, tls, role, None)
}

/// Examines the office in a server's certificate. An error closes the connection before any request is sent.
pub type OfficeCheck = Arc<dyn Fn(Option<String>) -> io::Result<()> + Send + Sync>;

/// Like [`channel`], and calls `check` for each connection. Without `tls`, it gets no office.
pub fn checked_channel(
    transport: Arc<dyn Transport>,
    address: &str,
    tls: Option<Arc<Tls>>,
    role: Role,
    check: OfficeCheck,
) -> io::Result<Channel> {
    open(transport, address, tls, role, Some(check))
}

fn open(
    transport: Arc<dyn Transport>,
    address: &str,
    tls: Option<Arc<Tls>>,
    role: Role,
    check: Option<OfficeCheck>,
) -> io::Result<Channel> {
    let uri: Uri = format!("http://{address}").parse().map_err(|error| {
        io::Error::new(io::ErrorKind::InvalidInput, format!("invalid address {address:?}, expected host:port: {error}"))
    })?;
    let mut endpoint = Endpoint::from(uri)
        .connect_timeout(CONNECT_TIMEOUT)
        .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
        .keep_alive_timeout(KEEPALIVE_TIMEOUT)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .max_frame_size(LINK_FRAME);
    if let Some(target) = transport.redirect_for(address) {
        endpoint = endpoint.user_agent(reach::user_agent(address, target)).map_err(io::Error::other)?;
    }
    let address = address.to_owned();
    Ok(endpoint.connect_with_connector_lazy(service_fn(move |_: Uri| {
        let (transport, tls, address, check) = (transport.clone(), tls.clone(), address.clone(), check.clone());
        async move {
            let attempt = Attempt { transport: &*transport, address: &address, succeeded: false };
            let connect = async {
                let io = transport.connect(&address).await?;
                match (tls, check) {
                    (Some(tls), Some(check)) => {
                        let (io, office) = tls.connect_to_office(io, &address, role).await?;
                        check(office).map(|()| io)
                    }
                    (Some(tls), None) => tls.connect(io, &address, role).await,
                    (None, Some(check)) => check(None).map(|()| io),
                    (None, None) => Ok(io),
                }
            };
            let timed_out = |_| {
                let via =
                    transport.redirect_for(&address).map(|target| format!(" via {target} (reach)")).unwrap_or_default();
                io::Error::new(io::ErrorKind::TimedOut, format!("timed out connecting to {address}{via}"))
            };
            let connected = tokio::time::timeout(CONNECT_TIMEOUT, connect).await.map_err(timed_out)?;
            attempt.finish(connected.is_ok());
            connected.map(TokioIo::new)
        }
    })))
}

/// Reports a connection attempt when it is dropped, because a caller's own timeout may cancel the attempt.
struct Attempt<'a> {
    transport: &'a dyn Transport,
    address: &'a str,
    succeeded: bool,
}

impl Attempt<'_> {
    fn finish(mut self, succeeded: bool) {
        self.succeeded = succeeded;
    }
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        self.transport.record_attempt(self.address, self.succeeded);
    }
}
