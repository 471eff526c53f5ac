//! Limits the handshakes in progress, in total and per address, so that a silent peer cannot use up the slots of
//! others.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use crate::shares::{Share, Shares};

/// Handshakes that may run at once; further connections wait in the kernel's backlog.
pub const MAX_HANDSHAKES: usize = 256;
/// Of these, handshakes from one address; further connections from there are closed at once.
pub const MAX_HANDSHAKES_PER_ADDRESS: usize = MAX_HANDSHAKES / 4;

/// Connections from one address that wait for one of these, where a listener is open to everybody: behind an address there may be an
/// office that comes to work, or comes back after a pause. Further ones are closed at once.
const MAX_WAITING_PER_ADDRESS: usize = 1_024;
/// How long they wait.
const PATIENCE: Duration = Duration::from_secs(10);

/// The handshakes of one listener.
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
    /// Room for one more handshake from `address`; `None` if those under way from there are as many as may be.
    pub(super) fn share_of(&self, address: &str) -> Option<Share> {
        self.shares.take(host_of(address))
    }

    /// A place among those who wait for that; `None` if they are as many as may be.
    pub(super) fn queue_of(&self, address: &str) -> Option<Share> {
        self.waiting.take(host_of(address))
    }

    /// That room, as soon as it is there; `None` if it takes too long.
    pub(super) async fn turn_of(&self, address: &str) -> Option<Share> {
        self.shares.wait(host_of(address), Instant::now() + PATIENCE).await
    }

    /// One of all slots, as soon as one is free. Dropping it gives it back. Cancel safe.
    pub(super) async fn slot(&self) -> Option<OwnedSemaphorePermit> {
        // Never closed, hence never an error.
        self.slots.clone().acquire_owned().await.ok()
    }
}

/// Whose share a connection from `address` takes: ports are free to whoever has an address, and so is all of the /64 that an
/// IPv6 host is given. A transport that knows no IPs has names instead; where all have one name, they share.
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
    fn a_port_makes_no_other_host() {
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
    fn a_share_is_bounded_and_comes_back() {
        let handshakes = Handshakes::default();
        let take = |count: usize| -> Vec<Option<Share>> { (0..count).map(|_| handshakes.share_of("a:1")).collect() };
        let mut held = take(MAX_HANDSHAKES_PER_ADDRESS);
        assert!(held.iter().all(Option::is_some));
        assert!(handshakes.share_of("a:2").is_none() && handshakes.share_of("b:1").is_some());
        held.pop();
        held.extend(take(1));
        assert!(held.iter().all(Option::is_some) && handshakes.share_of("a:1").is_none());
    }
}
