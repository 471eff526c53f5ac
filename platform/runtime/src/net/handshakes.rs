//! Limits the handshakes in progress, in total and per address, so that a silent peer cannot use up the slots of
//! others.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use crate::shares::{Share, Shares};

/// The maximum number of concurrent handshakes. Further connections wait in the kernel's backlog.
pub const MAX_HANDSHAKES: usize = 256;
/// The maximum number of concurrent handshakes from one address. Further connections from it are closed at once, or
/// queued on a public listener.
pub const MAX_HANDSHAKES_PER_ADDRESS: usize = MAX_HANDSHAKES / 4;

/// The maximum number of connections from one address that wait for a handshake on a public listener. A whole office
/// may connect from one address at the same time. Further connections are closed at once.
const MAX_WAITING_PER_ADDRESS: usize = 1_024;
/// How long a queued connection waits for its handshake to start.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Handshakes {
    slots: Arc<Semaphore>,
    shares: Shares<String>,
    waiting: Shares<String>,
}

impl Default for Handshakes {
    fn default() -> Self {
        Self {
            slots: Arc::new(Semaphore::new(MAX_HANDSHAKES)),
            shares: Shares::new(MAX_HANDSHAKES_PER_ADDRESS),
            waiting: Shares::new(MAX_WAITING_PER_ADDRESS),
        }
    }
}

impl Handshakes {
    /// Takes one of the address's handshake shares. Returns `None` if all are in use.
    pub(super) fn try_take_share(&self, address: &str) -> Option<Share> {
        self.shares.take(host_of(address))
    }

    /// Takes a place in the address's queue for a share. Returns `None` if the queue is full.
    pub(super) fn try_enqueue(&self, address: &str) -> Option<Share> {
        self.waiting.take(host_of(address))
    }

    /// Waits for one of the address's handshake shares. Returns `None` on timeout.
    pub(super) async fn wait_for_share(&self, address: &str) -> Option<Share> {
        self.shares.wait(host_of(address), Instant::now() + QUEUE_TIMEOUT).await
    }

    /// Waits for one of the listener's global slots. Dropping the permit frees the slot. Cancel safe.
    pub(super) async fn slot(&self) -> Option<OwnedSemaphorePermit> {
        // This cannot fail, because the semaphore is never closed.
        self.slots.clone().acquire_owned().await.ok()
    }
}

/// Returns the key by which connections from `address` are counted. It omits the port and, for IPv6, everything after
/// the /64 prefix, because a host can vary both freely. For a transport without IP addresses, it is the host name.
pub(super) fn host_of(address: &str) -> String {
    match address.parse::<SocketAddr>().map(|socket| socket.ip().to_canonical()) {
        Ok(IpAddr::V4(ip)) => ip.to_string(),
        Ok(IpAddr::V6(ip)) => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).to_string(),
        Err(_) => address.rsplit_once(':').map_or(address, |(host, _)| host).to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_key_ignores_port_and_ipv6_suffix() {
        for (one, other) in [
            ("10.0.0.1:1", "10.0.0.1:2"),
            ("10.0.0.1:1", "[::ffff:10.0.0.1]:1"),
            ("[2001:db8::1]:1", "[2001:db8::ffff:1]:1"),
            ("[fe80::1%2]:1", "[fe80::1%2]:9"),
            ("client:1", "client:2"),
            ("memory", "memory"),
        ] {
            assert_eq!(host_of(one), host_of(other));
        }
        for (one, other) in [
            ("10.0.0.1:1", "10.0.0.2:1"),
            ("[::ffff:10.0.0.1]:1", "[::ffff:10.0.0.2]:1"),
            ("[2001:db8:0:1::1]:1", "[2001:db8:0:2::1]:1"),
            ("client:1", "other:1"),
        ] {
            assert_ne!(host_of(one), host_of(other));
        }
    }

    #[test]
    fn per_address_shares_are_limited_and_released() {
        let handshakes = Handshakes::default();
        let take =
            |count: usize| -> Vec<Option<Share>> { (0..count).map(|_| handshakes.try_take_share("a:1")).collect() };
        let mut held = take(MAX_HANDSHAKES_PER_ADDRESS);
        assert!(held.iter().all(Option::is_some));
        assert!(handshakes.try_take_share("a:2").is_none() && handshakes.try_take_share("b:1").is_some());
        held.pop();
        held.extend(take(1));
        assert!(held.iter().all(Option::is_some) && handshakes.try_take_share("a:1").is_none());
    }
}
