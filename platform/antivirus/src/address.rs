//! The address of a virus scanner.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

/// The address of a scanner. `Display` and `FromStr` use the same format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Address {
    /// A local clamd's Unix socket, such as `/run/clamav/clamd.ctl`.
    Socket(PathBuf),
    /// A clamd server on TCP: `clamd://HOST:PORT`.
    Clamd(String),
    /// A service of an ICAP server: `icap://HOST:PORT/SERVICE`.
    Icap {
        /// `HOST:PORT`.
        host: String,
        /// The path of the service, without the leading slash.
        service: String,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid scanner address {0:?}: expected a clamd socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or \
     icap://HOST:1344/SERVICE"
)]
pub struct AddressError(String);

impl FromStr for Address {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        let invalid = || AddressError(text.to_owned());
        // The address is inserted into request lines, so it must not contain spaces or control characters.
        if text.contains(|c: char| c.is_control() || c == ' ') && !text.starts_with('/') {
            return Err(invalid());
        }
        if text.starts_with('/') {
            return Ok(Self::Socket(text.into()));
        }
        if let Some(host) = text.strip_prefix("clamd://") {
            return with_port(host.trim_end_matches('/'), 3310).map(Self::Clamd).ok_or_else(invalid);
        }
        let (host, service) = text.strip_prefix("icap://").and_then(|rest| rest.split_once('/')).ok_or_else(invalid)?;
        let host = with_port(host, 1344).filter(|_| !service.is_empty()).ok_or_else(invalid)?;
        Ok(Self::Icap { host, service: service.to_owned() })
    }
}

/// Returns `HOST:PORT`, using `default_port` if `host` has no port. Returns `None` if `host` is invalid.
fn with_port(host: &str, default_port: u16) -> Option<String> {
    let (name, port) = match host.rsplit_once(':') {
        // In an IPv6 address without a port, the last colon is inside the brackets.
        Some((name, port)) if !port.ends_with(']') => (name, port.parse().ok()?),
        _ => (host, default_port),
    };
    let bare = name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(name);
    let is_valid =
        !bare.is_empty() && !bare.contains(['/', '@', '[', ']']) && (name.starts_with('[') || !name.contains(':'));
    (is_valid && port > 0).then(|| format!("{name}:{port}"))
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Socket(path) => write!(f, "{}", path.display()),
            Self::Clamd(host) => write!(f, "clamd://{host}"),
            Self::Icap { host, service } => write!(f, "icap://{host}/{service}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parsing_adds_default_ports_and_rejects_invalid_addresses() {
        for (text, expected) in [
            ("/run/clamav/clamd.ctl", "/run/clamav/clamd.ctl"),
            ("clamd://scanner.example.com", "clamd://scanner.example.com:3310"),
            ("clamd://[::1]:7", "clamd://[::1]:7"),
            ("icap://[::1]/avscan?allow204=on", "icap://[::1]:1344/avscan?allow204=on"),
        ] {
            assert_eq!(text.parse::<Address>().map(|address| address.to_string()).as_deref(), Ok(expected));
        }
        for text in [
            "",
            "clamd",
            "clamd://",
            "clamd://:3310",
            "clamd://host:port",
            "clamd://host:0",
            "clamd://::1",
            "icap://host",
            "icap://host/",
            "icap://host/a b",
            "icap://host/a\r\nX: y",
            "http://host/a",
        ] {
            assert!(text.parse::<Address>().is_err(), "{text:?}");
        }
    }
}
