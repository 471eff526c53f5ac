//! Reads the PROXY protocol header, version 1 or 2, with which a TCP load balancer names the client of a connection.

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{AbortHandle, Abortable, abortable};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use prometheus_client::metrics::counter::Counter;
use proxy_header::{Error, ParseConfig, ProxyHeader};
use tokio::io::{AsyncBufReadExt, BufReader};

use super::{BoxFuture, BoxIo, Listener, Proxies, ip_of};

/// How long a load balancer may take to send the header.
pub const PROXY_HEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum size of a header in bytes. The addresses take at most 232, and the rest is for optional fields.
pub const MAX_PROXY_HEADER_BYTES: usize = 4_096;
/// A connection that still lacks its header is closed once this many newer ones have arrived. Some load balancers send
/// the header only with the client's first bytes, so refusing the newest would let silent clients lock others out.
pub const MAX_AWAITED_PROXY_HEADERS: usize = 8_192;
/// The size of the read buffer, which a connection keeps. It holds any header of version 1, and larger reads bypass it.
const BUFFER_BYTES: usize = 128;

type Accepted = (BoxIo, String);

/// A listener that reports each connection from a load balancer after its header, with the client's address. Other
/// connections pass unchanged.
pub(super) struct ProxiedListener {
    listener: Box<dyn Listener>,
    proxies: Arc<dyn Proxies>,
    awaited: FuturesUnordered<Abortable<BoxFuture<'static, Option<Accepted>>>>,
    /// The load balancers' latest connections, oldest first.
    latest: VecDeque<AbortHandle>,
    refused: Counter,
}

impl ProxiedListener {
    pub(super) fn new(listener: Box<dyn Listener>, proxies: Arc<dyn Proxies>, refused: Counter) -> Self {
        Self { listener, proxies, awaited: FuturesUnordered::new(), latest: VecDeque::new(), refused }
    }

    async fn next(&mut self) -> io::Result<Accepted> {
        loop {
            let (io, address) = tokio::select! {
                // During a burst, new connections wait in the kernel's backlog.
                biased;
                Some(read) = self.awaited.next() => {
                    match read {
                        Ok(Some(accepted)) => return Ok(accepted),
                        Ok(None) => {}
                        Err(_) => _ = self.refused.inc(),
                    }
                    continue;
                }
                accepted = self.listener.accept() => accepted?,
            };
            if !ip_of(&address).is_some_and(|ip| self.proxies.sends_proxy_header(ip)) {
                return Ok((io, address));
            }
            if self.latest.len() == MAX_AWAITED_PROXY_HEADERS
                && let Some(oldest) = self.latest.pop_front()
            {
                oldest.abort();
            }
            let (read, abort) = abortable(identify(io, address, self.refused.clone()).boxed());
            self.awaited.push(read);
            self.latest.push_back(abort);
        }
    }
}

impl Listener for ProxiedListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<Accepted>> {
        self.next().boxed()
    }

    fn local_addr(&self) -> String {
        self.listener.local_addr()
    }
}

/// Returns the rest of the stream and the client's address, or `None` if the connection has no valid header.
async fn identify(io: BoxIo, balancer: String, refused: Counter) -> Option<Accepted> {
    let mut io = BufReader::with_capacity(BUFFER_BYTES, io);
    let why = match tokio::time::timeout(PROXY_HEADER_TIMEOUT, read_header(&mut io)).await {
        Ok(Ok(client)) => return Some((Box::new(io), client.map_or(balancer, |client| client.to_string()))),
        // A TCP health check closes or resets its connection without sending anything.
        Ok(Err(HeaderError::Closed)) => return None,
        Ok(Err(HeaderError::Invalid)) => "is missing or invalid",
        Ok(Err(HeaderError::TooLarge)) => "is too large",
        Err(_) => "did not arrive in time",
    };
    refused.inc();
    tracing::info!(
        address = %balancer,
        "connection refused: its PROXY protocol header {why}; check the load balancer and proxy_protocol_from"
    );
    None
}

enum HeaderError {
    Closed,
    Invalid,
    TooLarge,
}

/// Consumes the header and nothing more. A header for the load balancer's own connection (`LOCAL` or `UNKNOWN`) has no
/// client address.
async fn read_header(io: &mut BufReader<BoxIo>) -> Result<Option<SocketAddr>, HeaderError> {
    let mut received = Vec::new();
    while received.len() < MAX_PROXY_HEADER_BYTES {
        let (before, chunk) = (received.len(), io.fill_buf().await.unwrap_or_default());
        if chunk.is_empty() {
            return Err(if before == 0 { HeaderError::Closed } else { HeaderError::Invalid });
        }
        received.extend(chunk.iter().take(MAX_PROXY_HEADER_BYTES - before));
        match ProxyHeader::parse(&received, ParseConfig::default()) {
            Ok((header, length)) => {
                io.consume(length - before);
                return Ok(header.proxied_address().map(|addresses| addresses.source));
            }
            Err(Error::BufferTooShort) => io.consume(received.len() - before),
            Err(_) => return Err(HeaderError::Invalid),
        }
    }
    Err(HeaderError::TooLarge)
}
