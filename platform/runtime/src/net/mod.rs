//! An injectable network layer: connecting, listening, and identifying the peer.
//!
//! The product uses [`TcpTransport`], and a simulation supplies its own [`Transport`]. TLS, HTTP/2 and roles are
//! layered over the transport's streams, so they also run in simulations.

mod channel;
mod coalesce;
mod handshakes;
mod incoming;
mod proxy_protocol;
mod reach;
mod relay;
mod tcp;
mod tls;
mod tls_check;
mod tls_files;
mod tls_names;
pub mod tunnel;
mod unadmitted;

use std::fmt;
use std::io;
use std::net::{IpAddr, SocketAddr};

pub use channel::{LINK_FRAME, OfficeCheck, channel, checked_channel};
pub use coalesce::Coalesced;
pub use futures_util::future::BoxFuture;
pub use handshakes::{MAX_HANDSHAKES, MAX_HANDSHAKES_PER_ADDRESS};
pub use incoming::{HANDSHAKE_TIMEOUT, Incoming, PeerInfo, PeerIo, incoming, public_incoming};
pub use proxy_protocol::{MAX_AWAITED_PROXY_HEADERS, MAX_PROXY_HEADER_BYTES, PROXY_HEADER_TIMEOUT};
pub use reach::{Reach, ReachError, check_reach, is_wrong_reach};
pub use relay::{RELAY_PERIOD, Relayed, RemoteNode};
pub use tcp::TcpTransport;
pub use tls::{Expiry, Holder, Http, Tls, TlsError};
pub use tls_files::TlsPaths;
pub use tls_names::office_name;
use tokio::io::{AsyncRead, AsyncWrite};
pub use unadmitted::{ADMISSION_TIMEOUT, Admittance, MAX_UNADMITTED_PER_ADDRESS};

/// A byte stream of any transport.
pub trait Io: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Io for T {}

pub type BoxIo = Box<dyn Io>;

/// Opens connections and listeners. Addresses are `host:port`.
pub trait Transport: Send + Sync + 'static {
    /// Connects to `address`, resolving its name on every call.
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>>;

    /// Listens on `address`. Port 0 selects a free port.
    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>>;

    /// Returns the address that this process connects to instead of the advertised `address`, if the `reach` setting
    /// maps it.
    fn redirect_for(&self, _address: &str) -> Option<&str> {
        None
    }

    /// Called when a [`channel`] has connected to `address` and completed its TLS handshake, or has given up.
    fn record_attempt(&self, _address: &str, _succeeded: bool) {}
}

pub trait Listener: Send + 'static {
    /// Returns the next connection and its peer's address. Cancel safe.
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxIo, String)>>;

    /// Returns the bound address, with the actual port.
    fn local_addr(&self) -> String;
}

/// The trusted peers of a public listener that connect on behalf of clients.
pub trait Proxies: Send + Sync + 'static {
    /// Whether every connection from `peer` starts with a PROXY protocol header.
    fn sends_proxy_header(&self, peer: IpAddr) -> bool;

    /// Whether `peer` is a reverse proxy, which names the client of each request: see [`PeerInfo::forwarded_for`].
    fn forwards_requests(&self, peer: IpAddr) -> bool;
}

/// Returns `None` for a transport without IP addresses.
fn ip_of(address: &str) -> Option<IpAddr> {
    address.parse::<SocketAddr>().ok().map(|socket| socket.ip())
}

/// The role that a certificate grants its holder, through a DNS subject alternative name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Role {
    /// Stores replicas of shards.
    Node,
    /// Acts on behalf of users.
    Router,
    /// Reads the whole audit log.
    Worker,
}

impl Role {
    pub const ALL: [Self; 3] = [Self::Node, Self::Router, Self::Worker];

    /// The DNS name that a certificate of this role carries.
    pub const fn dns_name(self) -> &'static str {
        match self {
            Self::Node => "node.hansard.internal",
            Self::Router => "router.hansard.internal",
            Self::Worker => "worker.hansard.internal",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Node => "node",
            Self::Router => "router",
            Self::Worker => "worker",
        })
    }
}
