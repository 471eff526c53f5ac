//! One session's WebSocket, from connecting to its end.

use std::{
    io,
    net::{IpAddr, SocketAddr},
    pin::pin,
    sync::Arc,
    time::Duration,
};

use futures_util::{Sink, SinkExt, Stream, StreamExt};
use hansard_proto::{status, v1::connect_response};
use rustls::pki_types::ServerName;
use tokio::{
    net::{TcpSocket, TcpStream, lookup_host},
    sync::{mpsc, watch},
    time::timeout,
};
use tokio_rustls::TlsConnector;
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{
        self, ClientRequestBuilder, Message,
        http::Uri,
        protocol::{CloseFrame, WebSocketConfig, frame::coding::CloseCode},
    },
};
use tonic::Code;

use super::{CONNECT_FAILED, Event, Frame, Status, lost, tickets::Tickets};
use crate::{ClientError, Io};

const PATH: &str = "/v1/connect";
const SUBPROTOCOL: &str = "hansard.v1.proto";
/// How long connecting and both handshakes may take. Routers under a rush let them wait for their turn.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the router may take to answer a close.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// A socket's buffer for reading, bytes: small, as most are idle. It grows for a larger frame.
const READ_BUFFER: usize = 1 << 10;
/// The first byte of a `reconnect`: field 12, with a length.
const RECONNECT_KEY: u8 = 12 << 3 | 2;

/// Where sockets connect to, and from.
pub(super) struct Target {
    uri: Uri,
    addresses: Vec<SocketAddr>,
    sources: Vec<IpAddr>,
    tls: Option<(ServerName<'static>, Arc<Tickets>)>,
}

impl Target {
    pub(super) async fn resolve(
        address: &str,
        sources: Vec<IpAddr>,
        tickets: impl FnOnce() -> Result<Arc<Tickets>, ClientError>,
    ) -> Result<Self, ClientError> {
        let invalid =
            || ClientError::Invalid(format!("invalid address {address:?}: expected ws://host:port or wss://host:port"));
        let base = address.trim_end_matches('/').trim_end_matches(PATH);
        let uri: Uri = format!("{base}{PATH}").parse().map_err(|_| invalid())?;
        let host = uri.host().ok_or_else(invalid)?.trim_matches(['[', ']']);
        let (port, tls) = match uri.scheme_str() {
            Some("ws") => (80, None),
            Some("wss") => (443, Some((ServerName::try_from(host.to_owned()).map_err(|_| invalid())?, tickets()?))),
            _ => return Err(invalid()),
        };
        let addresses = lookup_host((host, uri.port_u16().unwrap_or(port))).await;
        let addresses = addresses.map_err(|error| ClientError::Unreachable(format!("{address}: {error}")))?.collect();
        Ok(Self { uri, addresses, sources, tls })
    }

    async fn connect(&self, number: u32) -> Result<WebSocketStream<Box<dyn Io>>, tungstenite::Error> {
        let tcp = self.tcp(number).await?;
        tcp.set_nodelay(true)?;
        let stream: Box<dyn Io> = match &self.tls {
            Some((name, tickets)) => {
                Box::new(TlsConnector::from(tickets.config(number)).connect(name.clone(), tcp).await?)
            }
            None => Box::new(tcp),
        };
        let request = ClientRequestBuilder::new(self.uri.clone()).with_sub_protocol(SUBPROTOCOL);
        let config = WebSocketConfig::default().read_buffer_size(READ_BUFFER).write_buffer_size(0);
        Ok(client_async_with_config(request, stream, Some(config)).await?.0)
    }

    /// Connects to the first of the host's addresses that answers.
    async fn tcp(&self, number: u32) -> io::Result<TcpStream> {
        let source = (number as usize).checked_rem(self.sources.len()).map(|index| self.sources[index]);
        let mut failure = io::Error::other("the host has no address with the same IP version as the source address");
        for &address in &self.addresses {
            if source.is_some_and(|source| source.is_ipv4() != address.is_ipv4()) {
                continue;
            }
            let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
            if let Some(source) = source {
                socket.bind(SocketAddr::new(source, 0))?;
            }
            match socket.connect(address).await {
                Ok(stream) => return Ok(stream),
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }
}

/// What a socket's task has of its session.
pub(super) struct Socket {
    pub(super) number: u32,
    /// What is to be written, the hello first. It ends when the session is to be closed.
    pub(super) frames: mpsc::Receiver<Vec<u8>>,
    pub(super) paused: watch::Receiver<bool>,
    pub(super) events: mpsc::Sender<(u32, Event)>,
}

impl Socket {
    pub(super) async fn run(mut self, target: Arc<Target>) {
        // Boxed, so that the handshakes' kilobytes are not part of the task for all its life.
        let connected = Box::pin(timeout(CONNECT_TIMEOUT, target.connect(self.number))).await;
        let failed = |why| status::new(Code::Unavailable, CONNECT_FAILED, format!("{}: {why}", target.uri));
        let end = match connected.map(|connected| connected.map(StreamExt::split)) {
            Ok(Ok((sink, stream))) => self.talk(sink, stream).await,
            Ok(Err(error)) => failed(error.to_string()),
            Err(_) => failed(format!("connection timed out after {CONNECT_TIMEOUT:?}")),
        };
        let end = (!self.frames.is_closed()).then_some(end);
        // If nobody reads events any more, nobody needs to know.
        let _ = self.events.send((self.number, Event::Closed(end))).await;
    }

    /// Reads and writes side by side, and returns how the socket has ended.
    async fn talk(
        &mut self,
        mut sink: impl Sink<Message> + Unpin,
        mut stream: impl Stream<Item = Result<Message, tungstenite::Error>> + Unpin,
    ) -> Status {
        let Self { number, frames, paused, events } = self;
        let mut reading = pin!(async {
            let mut last = None;
            loop {
                let message = stream.next().await;
                // The sender goes only after this task has ended.
                let _ = paused.wait_for(|paused| !paused).await;
                match message {
                    Some(Ok(Message::Binary(bytes))) => {
                        let frame = Frame(bytes);
                        last = farewell(&frame);
                        let _ = events.send((*number, Event::Frame(frame))).await;
                    }
                    Some(Ok(Message::Close(Some(close)))) => return closed(&close, last),
                    Some(Ok(Message::Close(None))) | None => return lost("the router closed the socket"),
                    // The library answers Pings by itself.
                    Some(Ok(_)) => {}
                    Some(Err(error)) => return lost(error.to_string()),
                }
            }
        });
        let writing = async {
            while let Some(frame) = frames.recv().await {
                sink.send(Message::Binary(frame.into())).await?;
            }
            sink.close().await
        };
        tokio::select! {
            end = &mut reading => return end,
            _ = writing => {}
        }
        // After a close, to drop a socket with unread frames would reset it, and the router could lose what was written
        // last. After an error, what the router said before tells more than the error does.
        timeout(CLOSE_TIMEOUT, reading).await.unwrap_or_else(|_| lost("cannot write to the socket"))
    }
}

/// The status of a frame that is a `reconnect`, by which routers say why they close a socket.
fn farewell(frame: &Frame) -> Option<Status> {
    frame.0.first().filter(|&&key| key == RECONNECT_KEY)?;
    match frame.decode().ok()?? {
        connect_response::Frame::Reconnect(reconnect) => reconnect.status,
        _ => None,
    }
}

/// Why the router has closed a socket. A close has room only for the reason; the frame before it has the whole status.
fn closed(close: &CloseFrame, farewell: Option<Status>) -> Status {
    let reason = close.reason.as_str();
    if reason.is_empty() {
        return lost(format!("the router closed the socket with code {}", close.code));
    }
    let code = if close.code == CloseCode::Away { Code::Unavailable } else { Code::FailedPrecondition };
    let farewell = farewell.filter(|status| status::has_reason(status, reason));
    farewell.unwrap_or_else(|| status::new(code, reason, "the router closed the socket"))
}
