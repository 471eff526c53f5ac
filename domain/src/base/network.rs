//! Ranges of IP addresses in CIDR notation.

use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::fmt;
use std::str::FromStr;

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum NetworkError {
    #[error("expected a network such as 10.0.0.0/8 or fd00::/8, or a single address")]
    Syntax,
    #[error("the address has bits beyond the prefix: write {0} for the network, or omit the prefix for one address")]
    HostBits(Network),
    #[error("write an IPv4-mapped network in IPv4 notation, such as 10.0.0.0/8")]
    Mapped,
}

/// The addresses that share a prefix.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Network {
    /// The first address.
    first: IpAddr,
    /// The length of the prefix in bits.
    prefix: u8,
}

impl Network {
    /// Returns the IPv4 network that contains an address. `prefix` must be at most 32.
    pub const fn v4([a, b, c, d]: [u8; 4], prefix: u8) -> Self {
        Self::containing(IpAddr::V4(Ipv4Addr::new(a, b, c, d)), prefix)
    }

    /// Returns the IPv6 network that contains an address. `prefix` must be at most 128.
    pub const fn v6([a, b, c, d, e, f, g, h]: [u16; 8], prefix: u8) -> Self {
        Self::containing(IpAddr::V6(Ipv6Addr::new(a, b, c, d, e, f, g, h)), prefix)
    }

    /// Returns the network that consists of one address.
    pub const fn single(address: IpAddr) -> Self {
        let first = address.to_canonical();
        Self { first, prefix: bits(first) }
    }

    /// Whether the address is in the network. An IPv4-mapped IPv6 address counts as the IPv4 address that it reaches.
    pub fn contains(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        address.is_ipv4() == self.first.is_ipv4() && Self::containing(address, self.prefix) == *self
    }

    const fn containing(address: IpAddr, prefix: u8) -> Self {
        assert!(prefix <= bits(address), "the prefix is longer than the address");
        let host_bits = (bits(address) - prefix) as u32;
        let first = match address {
            IpAddr::V4(address) => {
                IpAddr::V4(Ipv4Addr::from_bits(address.to_bits() & u32::MAX.unbounded_shl(host_bits)))
            }
            IpAddr::V6(address) => {
                IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() & u128::MAX.unbounded_shl(host_bits)))
            }
        };
        Self { first, prefix }
    }
}

const fn bits(address: IpAddr) -> u8 {
    if address.is_ipv4() { 32 } else { 128 }
}

impl FromStr for Network {
    type Err = NetworkError;

    fn from_str(text: &str) -> Result<Self, NetworkError> {
        let (address, prefix) = text.split_once('/').map_or((text, None), |(address, prefix)| (address, Some(prefix)));
        let address: IpAddr = address.parse().map_err(|_| NetworkError::Syntax)?;
        if address.to_canonical() != address {
            return Err(NetworkError::Mapped);
        }
        let Some(prefix) = prefix else { return Ok(Self::single(address)) };
        let prefix = prefix.parse::<u8>().ok().filter(|prefix| *prefix <= bits(address));
        let network = Self::containing(address, prefix.ok_or(NetworkError::Syntax)?);
        if network.first == address { Ok(network) } else { Err(NetworkError::HostBits(network)) }
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.first, self.prefix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn network_contains_exactly_addresses_with_its_prefix() {
        for (network, inside, outside) in [
            ("172.16.0.0/12", "172.31.255.255", "172.32.0.0"),
            ("172.16.0.0/12", "::ffff:172.16.0.0", "172.15.255.255"),
            ("192.0.2.1", "192.0.2.1", "192.0.2.0"),
            ("0.0.0.0/0", "255.255.255.255", "2001:db8::1"),
            ("fc00::/7", "fdff::1", "fe00::"),
            ("::/0", "2001:db8::1", "::ffff:192.0.2.1"),
            ("2001:db8::1", "2001:db8::1", "192.0.2.1"),
        ] {
            let network: Network = network.parse().expect(network);
            assert!(network.contains(inside.parse().expect(inside)), "{network} {inside}");
            assert!(!network.contains(outside.parse().expect(outside)), "{network} {outside}");
            assert_eq!(network.to_string().parse::<Network>(), Ok(network));
        }
        assert_eq!("fc00::/7".parse::<Network>(), Ok(Network::v6([0xfc00, 0, 0, 0, 0, 0, 0, 0], 7)));
    }

    #[test]
    fn invalid_networks_are_refused() {
        for text in ["", "example.com/8", "10.0.0/8", "10.0.0.0/", "10.0.0.0/33", "fc00::/129"] {
            assert_eq!(text.parse::<Network>(), Err(NetworkError::Syntax), "{text:?}");
        }
        assert_eq!("10.1.2.3/8".parse::<Network>(), Err(NetworkError::HostBits(Network::v4([10, 0, 0, 0], 8))));
        assert_eq!("::ffff:10.0.0.0/104".parse::<Network>(), Err(NetworkError::Mapped));
    }
}
