//! The errors of the client. None contains a URL's path or the proxy's password, because either can be a secret.

use std::net::IpAddr;
use std::path::PathBuf;

use tower::BoxError;

#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error("invalid proxy: expected http://HOST:PORT or http://USER:PASSWORD@HOST:PORT")]
    Proxy,
    #[error("cannot load a certificate from {0:?}")]
    Authorities(PathBuf),
}

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("invalid URL: expected http:// or https://, a host, and no user name")]
    Url,
    #[error("cannot resolve the host name: {0}")]
    Resolve(std::io::Error),
    /// None of the host's addresses passed the check. This is the first of them.
    #[error("the address {0} is not public, and is not in an allowed network")]
    Forbidden(IpAddr),
    #[error("cannot connect: {0:?}")]
    Connect(BoxError),
    #[error("the TLS handshake failed: {0}")]
    Tls(std::io::Error),
    /// The server may have received the request.
    #[error("no valid response: {0}")]
    Exchange(#[from] hyper::Error),
    /// The server may have received the request.
    #[error("no response in time")]
    Timeout,
    /// The server responded with this status, but did not complete the body in time.
    #[error("no complete response in time")]
    BodyTimeout(http::StatusCode),
}
