//! Finds a client's address behind trusted reverse proxies, from the `X-Forwarded-For` header.

use std::net::{IpAddr, SocketAddr};

use hansard_domain::Network;
use hansard_runtime::net::PeerInfo;
use http::HeaderMap;

/// The networks of the proxies whose `X-Forwarded-For` header is trusted.
#[derive(Debug, Clone, Default)]
pub struct TrustedProxies(Vec<Network>);

impl TrustedProxies {
    /// Parses IP addresses and networks in CIDR notation.
    ///
    /// # Errors
    /// Describes the first entry that is neither.
    pub fn parse(entries: &[String]) -> Result<Self, String> {
        let network = |entry: &String| entry.parse::<Network>().map_err(|error| format!("{entry:?}: {error}"));
        entries.iter().map(network).collect::<Result<_, _>>().map(Self)
    }

    /// Returns the peer of one request: the connection's peer, with the client's address if that peer is a trusted
    /// proxy.
    pub fn client(&self, peer: &PeerInfo, headers: &HeaderMap) -> PeerInfo {
        let mut client = peer.clone();
        if let Some(ip) = self.forwarded(&peer.address, headers) {
            client.address = SocketAddr::new(ip, 0).to_string();
        }
        client
    }

    /// Each proxy appends the address of its own peer, so the header is read from the right. Whatever precedes the
    /// first untrusted address may be the client's own invention.
    fn forwarded(&self, peer: &str, headers: &HeaderMap) -> Option<IpAddr> {
        let mut address = parse_address(peer).filter(|ip| self.trusts(*ip))?;
        let lines = headers.get_all("x-forwarded-for").iter().rev();
        for hop in lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b',')) {
            let Some(hop) = str::from_utf8(hop).ok().and_then(parse_address) else { break };
            address = hop;
            if !self.trusts(hop) {
                break;
            }
        }
        Some(address)
    }

    fn trusts(&self, ip: IpAddr) -> bool {
        self.0.iter().any(|network| network.contains(ip))
    }
}

/// Parses an IP address with an optional port, which some load balancers add.
fn parse_address(text: &str) -> Option<IpAddr> {
    let text = text.trim();
    text.parse().ok().or_else(|| text.parse::<SocketAddr>().ok().map(|socket| socket.ip()))
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    fn host(trusted: &[&str], peer: &str, lines: &[&str]) -> String {
        let trusted: Vec<_> = trusted.iter().map(|entry| (*entry).to_owned()).collect();
        let mut headers = HeaderMap::new();
        for line in lines {
            headers.append("x-forwarded-for", HeaderValue::from_bytes(line.as_bytes()).unwrap());
        }
        let (address, admittance) = (peer.to_owned(), Default::default());
        let peer = PeerInfo {
            role: None,
            office: None,
            encrypted: false,
            address,
            admittance,
            connection: Default::default(),
        };
        TrustedProxies::parse(&trusted).unwrap().client(&peer, &headers).host()
    }

    #[test]
    fn header_of_an_untrusted_peer_is_ignored() {
        assert_eq!(host(&[], "10.0.0.1:9", &["192.0.2.1"]), "10.0.0.1");
        assert_eq!(host(&["10.0.0.2"], "10.0.0.1:9", &["192.0.2.1"]), "10.0.0.1");
    }

    #[test]
    fn client_is_the_last_untrusted_address() {
        let behind = |lines| host(&["10.0.0.0/24", "::1"], "10.0.0.1:9", lines);
        assert_eq!(behind(&["192.0.2.1"]), "192.0.2.1");
        assert_eq!(behind(&["198.51.100.7, 192.0.2.1, 10.0.0.2"]), "192.0.2.1");
        assert_eq!(behind(&["198.51.100.7", "192.0.2.1:4711", "::1"]), "192.0.2.1");
        assert_eq!(behind(&["caf\u{e9}, 192.0.2.1"]), "192.0.2.1");
        assert_eq!(behind(&["[2001:db8::7]:4711"]), "2001:db8::");
        assert_eq!(host(&["10.0.0.1"], "[::ffff:10.0.0.1]:9", &["192.0.2.1"]), "192.0.2.1");
    }

    #[test]
    fn missing_or_malformed_address_counts_as_the_proxy() {
        for lines in [&[][..], &[""], &["192.0.2.1, unknown"]] {
            assert_eq!(host(&["10.0.0.1"], "10.0.0.1:9", lines), "10.0.0.1");
        }
    }

    #[test]
    fn entry_that_is_no_network_is_refused() {
        for wrong in ["proxy.example", "10.0.0.0/33", "10.0.0.1:80", ""] {
            let error = TrustedProxies::parse(&[wrong.to_owned()]).unwrap_err();
            assert!(error.starts_with(&format!("{wrong:?}: expected a network")), "{error}");
        }
    }
}
