//! Decides which IP addresses a request may reach.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

/// The IPv4 ranges that are not public, from IANA's special-purpose address registry unless noted.
const SPECIAL_V4: [Network; 16] = [
    v4([0, 0, 0, 0], 8),        // This network. Linux connects 0.0.0.0 to the local host.
    v4([10, 0, 0, 0], 8),       // Private.
    v4([100, 64, 0, 0], 10),    // Carrier-grade NAT.
    v4([127, 0, 0, 0], 8),      // Loopback.
    v4([168, 63, 129, 16], 32), // Azure's host services. It is not in the registry.
    v4([169, 254, 0, 0], 16),   // Link-local, which includes the metadata services of clouds.
    v4([172, 16, 0, 0], 12),    // Private.
    v4([192, 0, 0, 0], 24),     // Protocol assignments.
    v4([192, 0, 2, 0], 24),     // Documentation.
    v4([192, 88, 99, 0], 24),   // 6to4 relays.
    v4([192, 168, 0, 0], 16),   // Private.
    v4([198, 18, 0, 0], 15),    // Benchmarking.
    v4([198, 51, 100, 0], 24),  // Documentation.
    v4([203, 0, 113, 0], 24),   // Documentation.
    v4([224, 0, 0, 0], 4),      // Multicast.
    v4([240, 0, 0, 0], 4),      // Reserved, and broadcast.
];

/// All public IPv6 addresses are in this range. It excludes loopback, unique local, link-local, multicast, IPv4-mapped
/// and NAT64 addresses.
const GLOBAL_V6: Network = v6(0x2000, 0, 3);

/// The ranges within [`GLOBAL_V6`] that are not public.
const SPECIAL_V6: [Network; 4] = [
    v6(0x2001, 0, 23),     // Protocol assignments, including Teredo.
    v6(0x2001, 0xdb8, 32), // Documentation.
    v6(0x2002, 0, 16),     // 6to4, which embeds any IPv4 address.
    v6(0x3fff, 0, 20),     // Documentation.
];

const fn v4([a, b, c, d]: [u8; 4], prefix: u32) -> Network {
    Network { address: IpAddr::V4(Ipv4Addr::new(a, b, c, d)), prefix }
}

const fn v6(a: u16, b: u16, prefix: u32) -> Network {
    Network { address: IpAddr::V6(Ipv6Addr::new(a, b, 0, 0, 0, 0, 0, 0)), prefix }
}

/// The addresses that a request may reach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Access {
    /// Any address. Use this only for a host that an operator has named.
    Any,
    /// Public addresses, and the addresses in these networks.
    PublicOr(Vec<Network>),
}

impl Access {
    pub fn allows(&self, address: IpAddr) -> bool {
        let Self::PublicOr(networks) = self else { return true };
        // A connection to an IPv4-mapped address reaches the IPv4 address, so only an IPv4 network can allow it.
        is_public(address) || networks.iter().any(|network| network.contains(address.to_canonical()))
    }

    /// Whether the host is expected in a private network, where a proxy for the internet is of no use.
    pub(crate) fn names_networks(&self) -> bool {
        matches!(self, Self::PublicOr(networks) if !networks.is_empty())
    }
}

fn is_public(address: IpAddr) -> bool {
    let is_in = |networks: &[Network]| networks.iter().any(|network| network.contains(address));
    match address {
        IpAddr::V4(_) => !is_in(&SPECIAL_V4),
        IpAddr::V6(_) => GLOBAL_V6.contains(address) && !is_in(&SPECIAL_V6),
    }
}

/// A range of addresses in CIDR notation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network {
    address: IpAddr,
    prefix: u32,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid network {0:?}: expected an address and a prefix length, such as 10.0.0.0/8 or fd00::/8")]
pub struct NetworkError(String);

impl Network {
    fn contains(self, address: IpAddr) -> bool {
        let common_bits = match (self.address, address) {
            (IpAddr::V4(own), IpAddr::V4(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            (IpAddr::V6(own), IpAddr::V6(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            _ => return false,
        };
        common_bits >= self.prefix
    }
}

impl FromStr for Network {
    type Err = NetworkError;

    fn from_str(text: &str) -> Result<Self, NetworkError> {
        let parsed = text
            .split_once('/')
            .and_then(|(address, prefix)| Some(Self { address: address.parse().ok()?, prefix: prefix.parse().ok()? }));
        parsed
            .filter(|network| network.prefix <= if network.address.is_ipv4() { 32 } else { 128 })
            .ok_or_else(|| NetworkError(text.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allows(networks: &[&str], address: &str) -> bool {
        Access::PublicOr(networks.iter().map(|text| text.parse().unwrap()).collect()).allows(address.parse().unwrap())
    }

    #[test]
    fn addresses_that_are_not_public_are_refused() {
        let addresses = "0.0.0.0 0.255.255.255 10.0.0.0 10.255.255.255 100.64.0.0 100.127.255.255 127.0.0.1 \
            127.255.255.255 168.63.129.16 169.254.0.0 169.254.255.255 172.16.0.0 172.31.255.255 192.0.0.192 192.0.2.1 \
            192.88.99.1 192.168.0.0 192.168.255.255 198.18.0.0 198.19.255.255 198.51.100.1 203.0.113.1 224.0.0.1 \
            239.255.255.255 240.0.0.1 255.255.255.255 :: ::1 ::10.0.0.1 ::ffff:127.0.0.1 ::ffff:11.0.0.1 \
            ::ffff:0:10.0.0.1 64:ff9b::10.0.0.1 64:ff9b:1::1 100::1 2001::1 2001:1ff::1 2001:db8::1 2002:a00:1::1 \
            3fff::1 5f00::1 fc00::1 fd12::1 fe80::1 fec0::1 ff02::1";
        for address in addresses.split_whitespace() {
            assert!(!allows(&[], address), "{address}");
        }
    }

    #[test]
    fn public_addresses_next_to_special_ranges_are_allowed() {
        let addresses = "1.0.0.0 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 126.255.255.255 128.0.0.0 \
            169.253.255.255 169.255.0.0 172.15.255.255 172.32.0.0 192.167.255.255 192.169.0.0 198.17.255.255 \
            198.20.0.0 223.255.255.255 2001:200::1 2001:db9::1 2003::1 2a00::1";
        for address in addresses.split_whitespace() {
            assert!(allows(&[], address), "{address}");
        }
    }

    #[test]
    fn network_allows_only_its_own_addresses() {
        assert!(allows(&["10.1.0.0/16"], "10.1.255.255") && !allows(&["10.1.0.0/16"], "10.2.0.0"));
        assert!(allows(&["127.0.0.1/32"], "127.0.0.1") && !allows(&["127.0.0.1/32"], "127.0.0.2"));
        assert!(allows(&["10.0.0.0/8", "fd00::/8"], "fd12::1") && !allows(&["fd00::/8"], "fc00::1"));
        assert!(allows(&["0.0.0.0/0"], "10.0.0.1") && !allows(&["0.0.0.0/0"], "::1"));
    }

    #[test]
    fn mapped_address_needs_its_ipv4_network() {
        assert!(allows(&["10.0.0.0/8"], "::ffff:10.0.0.1"));
        assert!(!allows(&["::/0"], "::ffff:10.0.0.1"));
        assert!(!allows(&["10.0.0.0/8"], "64:ff9b::10.0.0.1"));
    }

    #[test]
    fn malformed_network_is_an_error() {
        for text in ["", "10.0.0.0", "10.0.0.0/33", "::/129", "10.0.0/8", "example.com/8", "10.0.0.0/-1"] {
            assert_eq!(text.parse::<Network>(), Err(NetworkError(text.to_owned())));
        }
    }
}
