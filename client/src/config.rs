//! Client configuration.

use std::{fmt, future::Future, io, pin::Pin, sync::Arc, time::Duration};

use tokio::io::{AsyncRead, AsyncWrite};

/// The future that a token provider returns. It yields a token or an error message.
pub type TokenFuture = Pin<Box<dyn Future<Output = Result<String, String>> + Send>>;

/// The source of a client's tokens.
#[derive(Clone)]
pub enum Token {
    /// A single token. The client ends when the token expires or is revoked.
    Fixed(String),
    /// A function that is called for a token before every session, including after a token has expired.
    Provider(Arc<dyn Fn() -> TokenFuture + Send + Sync>),
}

impl Token {
    pub(crate) async fn get(&self) -> Result<String, String> {
        match self {
            Self::Fixed(token) => Ok(token.clone()),
            Self::Provider(provide) => provide().await,
        }
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Token(hidden)")
    }
}

/// A byte stream to a router.
pub trait Io: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Io for T {}

/// The future that a [`Connector`] returns.
pub type IoFuture = Pin<Box<dyn Future<Output = io::Result<Box<dyn Io>>> + Send>>;

/// Opens a stream to a router's `host:port` instead of TCP, for example through a simulated network.
#[derive(Clone)]
pub struct Connector(pub Arc<dyn Fn(String) -> IoFuture + Send + Sync>);

impl fmt::Debug for Connector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Connector")
    }
}

/// A client's configuration. [`Config::new`] provides the defaults.
#[derive(Clone, Debug)]
pub struct Config {
    /// At least one router, as `http://host:port` or `https://host:port`. The client learns of further routers from
    /// these.
    pub routers: Vec<String>,
    /// The token that authenticates the client.
    pub token: Token,
    /// The client's name and version, at most 128 bytes.
    pub agent: String,
    /// A PEM bundle of certificate authorities to trust for `https://`, instead of the system's.
    pub ca_pem: Option<Vec<u8>>,
    /// A custom transport to `http://` routers. `None` means TCP.
    pub connector: Option<Connector>,
    /// How long [`crate::Client::connect`] keeps trying.
    pub connect_deadline: Duration,
    /// How long to keep trying while no address has a listener with a trusted certificate. A short value reports a
    /// misspelt address quickly. `None` means `connect_deadline`.
    pub absent_deadline: Option<Duration>,
    /// How long a request is retried while its outcome is unknown.
    pub deadline: Duration,
    /// The maximum number of sends in flight; further sends wait. Routers accept 256 per session.
    pub max_sends: usize,
    /// The maximum number of calls in flight; further calls wait. Routers accept 64 per session.
    pub max_calls: usize,
    /// The number of items that each follow buffers. When its buffer is full, only that follow pauses, and it resumes
    /// later.
    pub follow_buffer: usize,
    /// The maximum number of rooms that can be followed at once.
    pub max_follows: usize,
}

impl Config {
    /// Creates a configuration with the default limits.
    pub fn new(routers: impl IntoIterator<Item = impl Into<String>>, token: impl Into<String>) -> Self {
        Self {
            routers: routers.into_iter().map(Into::into).collect(),
            token: Token::Fixed(token.into()),
            agent: concat!("hansard-client/", env!("CARGO_PKG_VERSION")).to_owned(),
            ca_pem: None,
            connector: None,
            connect_deadline: Duration::from_secs(10),
            absent_deadline: None,
            deadline: Duration::from_secs(30),
            max_sends: 256,
            max_calls: 64,
            follow_buffer: 1_024,
            max_follows: 4_096,
        }
    }
}
