//! The test harness: a cluster of real processes, user sessions over each protocol, and external servers.

pub mod archiving;
mod browser;
mod clock;
mod cluster;
mod conn;
mod disk;
mod domain;
mod hooks;
mod http;
mod keys;
mod offices;
pub mod otlp;
mod paths;
mod person;
mod port;
mod provider;
mod receiver;
mod router;
mod shards;
mod slapd;
mod tls_router;

pub use browser::{Browser, Page};
pub use clock::eight_days_ago;
pub use cluster::{Cluster, LoadTests, Router, hansard, shared, shared_for_load_tests};
pub use conn::{Conn, Over, Raw};
pub use disk::files_with;
pub use domain::Domain;
pub use hooks::{Hook, post_json};
pub use http::{get, metric, ready};
pub use keys::{Authority, KeyResponse, KeyServer, Signer};
pub use offices::{BANGALORE, BOSTON, DENVER};
pub use paths::{binary, repository_root};
pub use person::{Item, Person, reason};
pub use port::Port;
pub use provider::Provider;
pub use receiver::{Delivery, Receiver};
pub use router::ExtraRouter;
pub use slapd::{Slapd, dn};
pub use tls_router::TlsRouter;

use std::time::Duration;

/// How long a test waits for any single response. This is far longer than the product promises, so that a lost response
/// fails a test but a slow machine does not.
pub const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Polls until `done` returns true. Panics after [`TEST_TIMEOUT`].
pub async fn eventually(what: &str, mut done: impl FnMut() -> bool) {
    let deadline = std::time::Instant::now() + TEST_TIMEOUT;
    while !done() {
        assert!(std::time::Instant::now() < deadline, "timed out waiting until {what}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Returns a unique request id.
pub fn request_id() -> String {
    use std::sync::atomic::{AtomicU64, Ordering};
    static NEXT: AtomicU64 = AtomicU64::new(1);
    let since = std::time::UNIX_EPOCH.elapsed().unwrap().as_nanos() as u64;
    format!("{since:016x}{:08x}{:08x}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed))
}

/// Runs an async test body `fn(Over)` once over each protocol.
#[macro_export]
macro_rules! both {
    ($($name:ident),* $(,)?) => {
        mod grpc {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn $name() { super::$name($crate::harness::Over::Grpc).await; })*
        }
        mod websocket {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn $name() { super::$name($crate::harness::Over::WebSocketJson).await; })*
        }
    };
}
