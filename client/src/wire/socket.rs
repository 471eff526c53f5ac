//! The task that runs one session's WebSocket.

use std::{
    io,
    net::{IpAddr, SocketAddr},
    pin::pin,
    sync::Arc,
    time::Duration,
};

use futures_util::{Sink, SinkExt, Stream, StreamExt};
use hansard_proto::{json, status, v1::connect_response};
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
/// The timeout for connecting, including the TLS and WebSocket handshakes. An overloaded router queues handshakes.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to wait for the router's response to a close frame.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// The initial size of a socket's read buffer in bytes. It is small because most sockets are idle, and grows as needed.
const READ_BUFFER: usize = 1 << 10;
/// The first byte of a `reconnect` frame: field 12, length-delimited.
const RECONNECT_KEY: u8 = 12 << 3 | 2;

/// The encoding of the frames on a socket.
#[derive(Clone, Copy)]
pub(super) enum Encoding {
    Protobuf,
    Json,
}

impl Encoding {
    fn subprotocol(self) -> &'static str {
        match self {
            Self::Protobuf => "hansard.v1.proto",
            Self::Json => "hansard.v1.json",
        }
    }

    /// Converts an encoded `ConnectRequest` to a WebSocket message.
    fn message(self, frame: Vec<u8>) -> Result<Message, json::JsonError> {
        match self {
            Self::Protobuf => Ok(Message::binary(frame)),
            Self::Json => json::encode_dynamic("hansard.v1.ConnectRequest", &frame).map(Message::text),
        }
    }
}

/// The remote and local addresses that sockets use.
pub(super) struct Target {
    uri: Uri,
    addresses: Vec<SocketAddr>,
    sources: Vec<IpAddr>,
    encoding: Encoding,
    tls: Option<(ServerName<'static>, Arc<Tickets>)>,
}

impl Target {
    pub(super) async fn resolve(
        address: &str,
        sources: Vec<IpAddr>,
        encoding: Encoding,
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
        Ok(Self { uri, addresses, sources, encoding, tls })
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
        let request = ClientRequestBuilder::new(self.uri.clone()).with_sub_protocol(self.encoding.subprotocol());
        let config = WebSocketConfig::default().read_buffer_size(READ_BUFFER).write_buffer_size(0);
        Ok(client_async_with_config(request, stream, Some(config)).await?.0)
    }

    /// Connects to the first of the host's addresses that accepts the connection.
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

/// The socket task's side of a session.
pub(super) struct Socket {
    pub(super) number: u32,
    /// The frames to write, starting with the hello. Closing this channel closes the session.
    pub(super) frames: mpsc::Receiver<Vec<u8>>,
    pub(super) paused: watch::Receiver<bool>,
    pub(super) events: mpsc::Sender<(u32, Event)>,
}

impl Socket {
    pub(super) async fn run(mut self, target: Arc<Target>) {
        // Boxed, so that the task does not hold several kilobytes of handshake state for its whole life.
        let connected = Box::pin(timeout(CONNECT_TIMEOUT, target.connect(self.number))).await;
        let failed = |reason| status::new(Code::Unavailable, CONNECT_FAILED, format!("{}: {reason}", target.uri));
        let end = match connected.map(|connected| connected.map(StreamExt::split)) {
            Ok(Ok((sink, stream))) => self.exchange_frames(target.encoding, sink, stream).await,
            Ok(Err(error)) => failed(error.to_string()),
            Err(_) => failed(format!("connection timed out after {CONNECT_TIMEOUT:?}")),
        };
        let end = (!self.frames.is_closed()).then_some(end);
        // Ignore the error if the event reader is gone.
        let _ = self.events.send((self.number, Event::Closed(end))).await;
    }

    /// Reads and writes concurrently, and returns the status with which the socket ended.
    async fn exchange_frames(
        &mut self,
        encoding: Encoding,
        mut sink: impl Sink<Message> + Unpin,
        mut stream: impl Stream<Item = Result<Message, tungstenite::Error>> + Unpin,
    ) -> Status {
        let Self { number, frames, paused, events } = self;
        let mut reading = pin!(async {
            let mut last = None;
            loop {
                let message = stream.next().await;
                // The sender is dropped only after this task has ended.
                let _ = paused.wait_for(|paused| !paused).await;
                let frame = match message {
                    Some(Ok(Message::Binary(bytes))) => Frame(bytes),
                    Some(Ok(Message::Text(text))) => match json::to_binary("hansard.v1.ConnectResponse", &text) {
                        Ok(bytes) => Frame(bytes),
                        Err(error) => return lost(format!("cannot read a frame: {error}")),
                    },
                    Some(Ok(Message::Close(Some(close)))) => return close_status(&close, last),
                    Some(Ok(Message::Close(None))) | None => return lost("the router closed the socket"),
                    // The library responds to pings automatically.
                    Some(Ok(_)) => continue,
                    Some(Err(error)) => return lost(error.to_string()),
                };
                last = reconnect_status(&frame);
                let _ = events.send((*number, Event::Frame(frame))).await;
            }
        });
        let writing = async {
            while let Some(frame) = frames.recv().await {
                if sink.send(encoding.message(frame)?).await.is_err() {
                    return Ok(());
                }
            }
            let _ = sink.close().await;
            Ok::<_, json::JsonError>(())
        };
        tokio::select! {
            end = &mut reading => return end,
            written = writing => if let Err(error) = written {
                return lost(format!("cannot encode a frame: {error}"));
            }
        }
        // Keep reading. After a close, dropping a socket with unread frames would reset it, and the router could lose
        // the last writes. After a write error, the router's last frames explain more than the error does.
        timeout(CLOSE_TIMEOUT, reading).await.unwrap_or_else(|_| lost("cannot write to the socket"))
    }
}

/// Returns the status of a `reconnect` frame, with which a router explains why it is closing the socket.
fn reconnect_status(frame: &Frame) -> Option<Status> {
    frame.0.first().filter(|&&key| key == RECONNECT_KEY)?;
    match frame.decode().ok()?? {
        connect_response::Frame::Reconnect(reconnect) => reconnect.status,
        _ => None,
    }
}

/// Returns the status for a socket that the router closed. A close frame holds only the reason, so the full status
/// comes from the preceding `reconnect` frame.
fn close_status(close: &CloseFrame, reconnect_status: Option<Status>) -> Status {
    let reason = close.reason.as_str();
    if reason.is_empty() {
        return lost(format!("the router closed the socket with code {}", close.code));
    }
    let code = if close.code == CloseCode::Away { Code::Unavailable } else { Code::FailedPrecondition };
    let reconnect_status = reconnect_status.filter(|status| status::has_reason(status, reason));
    reconnect_status.unwrap_or_else(|| status::new(code, reason, "the router closed the socket"))
}
