//! A simulated WAN link that a test can partition, and a clock shared by all nodes that a test can advance.

use std::{
    io,
    sync::atomic::{AtomicI64, Ordering},
};

use hansard_runtime::{
    Clock, SystemClock,
    net::{BoxFuture, BoxIo, Listener, TcpTransport, Transport},
};
use tokio::sync::watch;

/// One node's transport. During a partition, its connections to the addresses in `across` break, and new ones fail.
pub(crate) struct WanLink {
    pub(crate) across: Vec<String>,
    pub(crate) is_partitioned: watch::Receiver<bool>,
}

impl Transport for WanLink {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxIo>> {
        let connecting = TcpTransport.connect(address);
        if !self.across.iter().any(|far| far == address) {
            return connecting;
        }
        let mut is_partitioned = self.is_partitioned.clone();
        Box::pin(async move {
            if *is_partitioned.borrow() {
                return Err(io::ErrorKind::HostUnreachable.into());
            }
            let (mut far, (mut pipe, near)) = (connecting.await?, tokio::io::duplex(64 << 10));
            tokio::spawn(async move {
                tokio::select! {
                    biased;
                    _ = is_partitioned.wait_for(|is_partitioned| *is_partitioned) => {}
                    _ = tokio::io::copy_bidirectional(&mut pipe, &mut far) => {}
                }
            });
            Ok(Box::new(near) as BoxIo)
        })
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        TcpTransport.listen(address)
    }
}

/// The system's wall and uptime clocks, both advanced by an offset, as if the machine had been suspended.
#[derive(Default)]
pub(crate) struct OffsetClock(AtomicI64);

impl OffsetClock {
    pub(crate) fn advance(&self, seconds: i64) {
        self.0.fetch_add(seconds * 1_000_000, Ordering::SeqCst);
    }
}

impl Clock for OffsetClock {
    fn now_us(&self) -> i64 {
        SystemClock.now_us() + self.0.load(Ordering::SeqCst)
    }

    fn uptime_us(&self) -> i64 {
        SystemClock.uptime_us() + self.0.load(Ordering::SeqCst)
    }
}
