//! The URL of a webhook's target.
//!
//! The policy checks, and the worker contacts, the host that this one parser finds. It accepts only URLs that have a
//! single reading, and refuses the spellings on which general URL parsers and resolvers disagree.

use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::fmt;
use std::str::FromStr;

use crate::limits::MAX_HOOK_URL_BYTES;

/// Bytes in a host name: the DNS limit.
const MAX_NAME_BYTES: usize = 253;
/// Bytes in one label of a host name: the DNS limit.
const MAX_LABEL_BYTES: usize = 63;

/// The reason why a URL or host is invalid. It never repeats the URL, whose path may contain a secret.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum UrlError {
    #[error("the URL is longer than {MAX_HOOK_URL_BYTES} bytes")]
    TooLong,
    #[error("the URL must start with https:// or http://")]
    Scheme,
    #[error("the URL must not contain a user name or password: verify the signature of each request instead")]
    UserInfo,
    #[error(
        "the host must be a name such as ci.example.com (in Punycode if it is not ASCII), or an address such as \
         192.0.2.1 or [2001:db8::1]"
    )]
    Host,
    #[error("the port must be a number from 1 to 65535")]
    Port,
    #[error("the URL must not have a fragment: remove the `#` and the text after it")]
    Fragment,
    #[error("the URL's path or query contains a space or another special character: percent-encode it")]
    Path,
}

/// A host in its canonical form.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Host {
    /// A DNS name in lower-case ASCII, without a final dot.
    Name(String),
    /// An IP address. An IPv4-mapped IPv6 address is stored as IPv4.
    Address(IpAddr),
}

impl FromStr for Host {
    type Err = UrlError;

    fn from_str(text: &str) -> Result<Self, UrlError> {
        if let Some(address) = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            let address: Ipv6Addr = address.parse().map_err(|_| UrlError::Host)?;
            return Ok(Self::Address(address.to_canonical()));
        }
        if let Ok(address) = text.parse::<Ipv4Addr>() {
            return Ok(Self::Address(address.into()));
        }
        let is_label = |label: &str| {
            (1..=MAX_LABEL_BYTES).contains(&label.len())
                && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
        };
        let name = text.to_ascii_lowercase();
        // Resolvers read names that end in a number, such as `127.1` or `0x7f000001`, as IPv4 addresses.
        let last = name.rsplit('.').next().unwrap_or_default();
        let is_number = last.starts_with("0x") || last.bytes().all(|byte| byte.is_ascii_digit());
        if name.len() > MAX_NAME_BYTES || is_number || !name.split('.').all(is_label) {
            return Err(UrlError::Host);
        }
        Ok(Self::Name(name))
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name(name) => f.write_str(name),
            Self::Address(IpAddr::V4(address)) => write!(f, "{address}"),
            Self::Address(IpAddr::V6(address)) => write!(f, "[{address}]"),
        }
    }
}

/// An HTTP or HTTPS URL. Its path may contain a secret, so it has no `Display`, and `Debug` omits the path.
#[derive(Clone, PartialEq, Eq)]
pub struct HookUrl {
    is_tls: bool,
    host: Host,
    port: u16,
    path_and_query: String,
}

impl HookUrl {
    /// Whether the scheme is `https`.
    pub const fn is_tls(&self) -> bool {
        self.is_tls
    }

    pub const fn host(&self) -> &Host {
        &self.host
    }

    /// Returns the port, which is the scheme's default if the URL has none.
    pub const fn port(&self) -> u16 {
        self.port
    }

    pub const fn has_default_port(&self) -> bool {
        self.port == default_port(self.is_tls)
    }

    /// Returns the host, with the port unless it is the default. This is the value of the `Host` header.
    pub fn authority(&self) -> String {
        if self.has_default_port() { self.host.to_string() } else { format!("{}:{}", self.host, self.port) }
    }

    /// Returns the request target, which starts with a slash.
    pub fn path_and_query(&self) -> &str {
        &self.path_and_query
    }
}

impl FromStr for HookUrl {
    type Err = UrlError;

    fn from_str(text: &str) -> Result<Self, UrlError> {
        if text.len() > MAX_HOOK_URL_BYTES {
            return Err(UrlError::TooLong);
        }
        let (is_tls, rest) = match text.split_once("://") {
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("https") => (true, rest),
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("http") => (false, rest),
            _ => return Err(UrlError::Scheme),
        };
        if rest.contains('#') {
            return Err(UrlError::Fragment);
        }
        let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        if authority.contains('@') {
            return Err(UrlError::UserInfo);
        }
        let (host, port) = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
            Some((host, port)) => (host.parse()?, parse_port(port)?),
            None => (authority.parse()?, default_port(is_tls)),
        };
        if !path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~!$&'()*+,;=:@/?%[]".contains(&byte)) {
            return Err(UrlError::Path);
        }
        let path_and_query = if path.starts_with('/') { path.to_owned() } else { format!("/{path}") };
        Ok(Self { is_tls, host, port, path_and_query })
    }
}

impl fmt::Debug for HookUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}/...", if self.is_tls { "https" } else { "http" }, self.authority())
    }
}

const fn default_port(is_tls: bool) -> u16 {
    if is_tls { 443 } else { 80 }
}

fn parse_port(text: &str) -> Result<u16, UrlError> {
    // `u16::from_str` also accepts a sign.
    text.parse().ok().filter(|port| *port != 0 && !text.starts_with('+')).ok_or(UrlError::Port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_is_split_into_canonical_parts() {
        for (text, is_tls, authority, port, path) in [
            ("HTTPS://CI.Example.com", true, "ci.example.com", 443, "/"),
            ("https://ci.example.com:443/Hook?to=a@b", true, "ci.example.com", 443, "/Hook?to=a@b"),
            ("http://build_1:443?next=https://b/", false, "build_1:443", 443, "/?next=https://b/"),
            ("http://192.0.2.1/a%20b", false, "192.0.2.1", 80, "/a%20b"),
            ("https://[2001:DB8:0::1]", true, "[2001:db8::1]", 443, "/"),
            ("https://[::ffff:192.0.2.1]:8443/", true, "192.0.2.1:8443", 8443, "/"),
        ] {
            let url: HookUrl = text.parse().expect(text);
            let parts = (url.is_tls(), url.authority(), url.port(), url.path_and_query());
            assert_eq!(parts, (is_tls, authority.to_owned(), port, path), "{text}");
        }
    }

    #[test]
    fn ambiguous_urls_are_refused() {
        let long = format!("https://example.com/{}", "x".repeat(MAX_HOOK_URL_BYTES));
        for (text, error) in [
            (long.as_str(), UrlError::TooLong),
            ("example.com/hook", UrlError::Scheme),
            ("ftp://example.com", UrlError::Scheme),
            (" https://example.com", UrlError::Scheme),
            ("https://example.com@example.org/", UrlError::UserInfo),
            ("https://example.org#.example.com", UrlError::Fragment),
            ("https://example.org\\.example.com", UrlError::Host),
            ("https://example.org%2f.example.com", UrlError::Host),
            ("https://ex\u{430}mple.com", UrlError::Host),
            ("https://example.com./", UrlError::Host),
            ("https:///hook", UrlError::Host),
            ("https://192.0.513/", UrlError::Host),
            ("https://192.0.2.01/", UrlError::Host),
            ("https://3221225985/", UrlError::Host),
            ("https://0XC0000201/", UrlError::Host),
            ("https://2001:db8::1/", UrlError::Host),
            ("https://[2001:db8::1%eth0]/", UrlError::Host),
            ("https://example.com:/", UrlError::Port),
            ("https://example.com:0/", UrlError::Port),
            ("https://example.com:+443/", UrlError::Port),
            ("https://example.com:65536/", UrlError::Port),
            ("https://example.com/a b", UrlError::Path),
            ("https://example.com/a\r\nb", UrlError::Path),
        ] {
            assert_eq!(text.parse::<HookUrl>(), Err(error), "{text:?}");
        }
    }

    #[test]
    fn debug_output_omits_path_and_query() {
        let url: HookUrl = "https://example.com:8443/secret?token=secret".parse().expect("a URL");
        assert_eq!(format!("{url:?}"), "https://example.com:8443/...");
    }
}
