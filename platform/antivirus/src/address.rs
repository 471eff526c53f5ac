//! The address of a virus scanner.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

/// The address of a scanner. It is displayed in the form in which it is parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Address {
    /// clamd's socket on this machine: `/run/clamav/clamd.ctl`.
    Socket(PathBuf),
    /// clamd elsewhere: `clamd://HOST:PORT`.
    Clamd(String),
    /// A service of an ICAP server: `icap://HOST:PORT/SERVICE`.
    Icap {
        /// `HOST:PORT`.
        host: String,
        /// The path of the service, without its first slash.
        service: String,
    },
}

/// It is no scanner's address.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid scanner address {0:?}: expected a clamd socket such as /run/clamav/clamd.ctl, clamd://HOST:3310, or \
     icap://HOST:1344/SERVICE"
)]
pub struct AddressError(String);

impl FromStr for Address {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        let wrong = || AddressError(text.to_owned());
        // It becomes a part of lines that are sent.
        if text.contains(|letter: char| letter.is_control() || letter == ' ') && !text.starts_with('/') {
            return Err(wrong());
        }
        if text.starts_with('/') {
            return Ok(Self::Socket(text.into()));
        }
        if let Some(host) = text.strip_prefix("clamd://") {
            return with_port(host.trim_end_matches('/'), 3310).map(Self::Clamd).ok_or_else(wrong);
        }
        let (host, service) = text.strip_prefix("icap://").and_then(|rest| rest.split_once('/')).ok_or_else(wrong)?;
        let host = with_port(host, 1344).filter(|_| !service.is_empty()).ok_or_else(wrong)?;
        Ok(Self::Icap { host, service: service.to_owned() })
    }
}

/// The host with its port, or with the usual one.
fn with_port(host: &str, usual: u16) -> Option<String> {
    let (name, port) = match host.rsplit_once(':') {
        // The colons of a bare IPv6 address are within its brackets.
        Some((name, port)) if !port.ends_with(']') => (name, port.parse().ok()?),
        _ => (host, usual),
    };
    let bare = name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(name);
    let fits =
        !bare.is_empty() && !bare.contains(['/', '@', '[', ']']) && (name.starts_with('[') || !name.contains(':'));
    (fits && port > 0).then(|| format!("{name}:{port}"))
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
    fn addresses_are_read_with_their_usual_ports_and_others_are_refused() {
        for (text, written) in [
            ("/run/clamav/clamd.ctl", "/run/clamav/clamd.ctl"),
            ("clamd://scanner.example.com", "clamd://scanner.example.com:3310"),
            ("clamd://[::1]:7", "clamd://[::1]:7"),
            ("icap://[::1]/avscan?allow204=on", "icap://[::1]:1344/avscan?allow204=on"),
        ] {
            assert_eq!(text.parse::<Address>().map(|address| address.to_string()).as_deref(), Ok(written));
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
