//! The trusted load balancers and reverse proxies. Finds a client's address behind the latter, from the
//! `X-Forwarded-For` header.

use std::net::{IpAddr, SocketAddr};

use hansard_domain::Network;
use hansard_proto::rpc::Status;
use hansard_runtime::net::{MAX_UNADMITTED_PER_ADDRESS, PeerInfo, Proxies};
use http::HeaderMap;

use crate::refuse;

#[derive(Debug, Clone, Default)]
pub struct TrustedProxies {
    /// The reverse proxies whose `X-Forwarded-For` header is trusted.
    pub(crate) reverse_proxies: Vec<Network>,
    /// The load balancers that send a PROXY protocol header.
    pub(crate) load_balancers: Vec<Network>,
}

/// Parses IP addresses and networks in CIDR notation. An error describes the first entry that is neither.
pub(crate) fn parse_networks(entries: &[String]) -> Result<Vec<Network>, String> {
    entries.iter().map(|entry| entry.parse().map_err(|error| format!("{entry:?}: {error}"))).collect()
}

impl Proxies for TrustedProxies {
    fn sends_proxy_header(&self, peer: IpAddr) -> bool {
        self.load_balancers.iter().any(|network| network.contains(peer))
    }

    fn forwards_requests(&self, peer: IpAddr) -> bool {
        self.reverse_proxies.iter().any(|network| network.contains(peer))
    }
}

impl TrustedProxies {
    /// Returns the peer of one request: the connection's peer, or its client if that peer is a trusted proxy.
    ///
    /// # Errors
    /// Refuses the request if the proxy's client has too many unauthenticated requests and connections.
    pub fn client(&self, peer: &PeerInfo, headers: &HeaderMap) -> Result<PeerInfo, Status> {
        let Some(ip) = self.forwarded(&peer.address, headers) else { return Ok(peer.clone()) };
        let full = || refuse::overloaded("unauthenticated connections from this address", MAX_UNADMITTED_PER_ADDRESS);
        peer.forwarded_for(SocketAddr::new(ip, 0).to_string()).ok_or_else(full)
    }

    /// Each proxy appends the address of its own peer, so the header is read from the right. Whatever precedes the
    /// first untrusted address may be the client's own invention.
    fn forwarded(&self, peer: &str, headers: &HeaderMap) -> Option<IpAddr> {
        let mut address = parse_address(peer).filter(|ip| self.forwards_requests(*ip))?;
        let lines = headers.get_all("x-forwarded-for").iter().rev();
        for hop in lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b',')) {
            let Some(hop) = str::from_utf8(hop).ok().and_then(parse_address) else { break };
            address = hop;
            if !self.forwards_requests(hop) {
                break;
            }
        }
        Some(address)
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
        let proxies = TrustedProxies { reverse_proxies: parse_networks(&trusted).unwrap(), ..Default::default() };
        proxies.client(&peer, &headers).unwrap().host()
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
            let error = parse_networks(&[wrong.to_owned()]).unwrap_err();
            assert!(error.starts_with(&format!("{wrong:?}: expected a network")), "{error}");
        }
    }
}
