//! Tests of the limits on concurrent handshakes, in total and per address. The paused clock advances only when all
//! tasks are idle, so an operation that is not blocked takes no time.

mod support;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use hansard_runtime::net::{
    ADMISSION_TIMEOUT, BoxFuture, BoxIo, HANDSHAKE_TIMEOUT, Incoming, Listener, MAX_HANDSHAKES,
    MAX_HANDSHAKES_PER_ADDRESS, MAX_UNADMITTED_PER_ADDRESS, Role, Tls, incoming, public_incoming,
};
use support::{NODE, ca, identity};
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_stream::StreamExt;

/// A listener whose connections and peer addresses are supplied by the test.
struct FakeListener(mpsc::UnboundedReceiver<(BoxIo, String)>);

impl Listener for FakeListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxIo, String)>> {
        Box::pin(async move { self.0.recv().await.ok_or_else(|| io::ErrorKind::NotConnected.into()) })
    }

    fn local_addr(&self) -> String {
        "here:1".to_owned()
    }
}

/// A listener under test, and the channel through which the test connects to it.
struct Harness {
    dialed: mpsc::UnboundedSender<(BoxIo, String)>,
    incoming: Incoming,
}

impl Harness {
    fn new(tls: Option<Arc<Tls>>) -> Harness {
        Harness::with_listener(|crowd| incoming(crowd, tls))
    }

    fn with_listener(listen: impl FnOnce(Box<dyn Listener>) -> Incoming) -> Harness {
        let (dialed, crowd) = mpsc::unbounded_channel();
        Harness { dialed, incoming: listen(Box::new(FakeListener(crowd))) }
    }

    /// Opens a connection from `address` without sending anything.
    fn dial(&self, address: &str) -> DuplexStream {
        let (near, far) = tokio::io::duplex(16 << 10);
        self.dialed.send((Box::new(far), address.to_owned())).unwrap();
        near
    }

    /// Opens `count` silent connections from `host`, each from a different port.
    fn silent(&self, host: &str, count: usize) -> Vec<DuplexStream> {
        (0..count).map(|port| self.dial(&format!("{host}:{port}"))).collect()
    }

    /// Completes a handshake from `address`.
    async fn handshake(&mut self, tls: &Tls, address: &str) {
        let _client = tls.connect(Box::new(self.dial(address)), "node1:7400", Role::Node).await.unwrap();
        assert_eq!(self.incoming.next().await.unwrap().unwrap().info().address, address);
    }
}

fn node() -> Arc<Tls> {
    let (directory, ca) = (tempfile::tempdir().unwrap(), ca());
    Tls::load(&identity(directory.path(), "node", &ca, &ca, NODE)).unwrap()
}

async fn closed(stream: &mut DuplexStream) {
    stream.read_to_end(&mut Vec::new()).await.unwrap();
}

// Promise clients-are-isolated: Stalled TLS handshakes never delay another address, and delay their own address only
// while they last.
#[tokio::test(start_paused = true)]
async fn stalled_handshakes_do_not_delay_other_addresses() {
    let tls = node();
    let (mut harness, started) = (Harness::new(Some(tls.clone())), Instant::now());
    let mut silent = harness.silent("10.0.0.1", 2 * MAX_HANDSHAKES);
    harness.handshake(&tls, "10.0.0.2:1").await;
    let over = &mut silent[MAX_HANDSHAKES_PER_ADDRESS..];
    for stream in &mut *over {
        closed(stream).await;
    }
    assert_eq!(started.elapsed(), Duration::ZERO, "silent connections do not delay others");
    assert_eq!(harness.incoming.refused().get(), over.len() as u64);
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn an_address_gets_its_share_back_when_its_handshakes_end() {
    let tls = node();
    let (mut harness, started) = (Harness::new(Some(tls.clone())), Instant::now());
    let mut silent = harness.silent("10.0.0.1", MAX_HANDSHAKES_PER_ADDRESS);
    closed(&mut harness.dial("10.0.0.1:1000")).await;
    silent[0].write_all(b"this is no TLS").await.unwrap();
    closed(&mut silent[0]).await;
    harness.handshake(&tls, "10.0.0.1:1001").await;
    assert_eq!(started.elapsed(), Duration::ZERO, "a refusal, a failure and a success take no time");

    for stream in &mut silent {
        closed(stream).await;
    }
    assert!(started.elapsed() >= HANDSHAKE_TIMEOUT, "the others waited for the timeout");
    let ended = MAX_HANDSHAKES_PER_ADDRESS as u64 + 1;
    assert_eq!(harness.incoming.refused().get(), ended);
    let _again = harness.silent("10.0.0.1", MAX_HANDSHAKES_PER_ADDRESS);
    closed(&mut harness.dial("10.0.0.1:1002")).await;
    assert_eq!(harness.incoming.refused().get(), ended + 1, "the share is as large as before");
}

#[tokio::test(start_paused = true)]
async fn plaintext_listener_has_no_handshake_limit() {
    let mut harness = Harness::new(None);
    let crowd = harness.silent("10.0.0.1", 2 * MAX_HANDSHAKES);
    for _ in &crowd {
        assert!(!harness.incoming.next().await.unwrap().unwrap().info().encrypted);
    }
    assert_eq!(harness.incoming.refused().get(), 0);
}

// Promise clients-are-isolated: Unadmitted connections are limited per address and time out. A token that waits for an
// unknown key does not occupy a call slot.
#[tokio::test(start_paused = true)]
async fn unadmitted_connections_are_limited_and_time_out() {
    let mut harness = Harness::with_listener(|crowd| public_incoming(crowd, None));
    let (mut crowd, started) = (harness.silent("10.0.0.1", MAX_UNADMITTED_PER_ADDRESS), Instant::now());
    let mut accepted = Vec::new();
    for _ in &crowd {
        accepted.push(harness.incoming.next().await.unwrap().unwrap());
    }
    closed(&mut harness.dial("10.0.0.1:9")).await;
    let _other = harness.dial("10.0.0.2:9");
    assert_eq!(harness.incoming.next().await.unwrap().unwrap().info().address, "10.0.0.2:9");
    accepted[0].info().admittance.admit();
    let _next = harness.dial("10.0.0.1:10");
    assert_eq!(harness.incoming.next().await.unwrap().unwrap().info().address, "10.0.0.1:10");
    assert_eq!((started.elapsed(), harness.incoming.refused().get()), (Duration::ZERO, 1));

    let read = async |peer: &mut _| tokio::io::AsyncReadExt::read(peer, &mut [0; 8]).await.unwrap();
    assert_eq!(read(&mut accepted[1]).await, 0, "an unadmitted connection reads EOF");
    assert!(started.elapsed() >= ADMISSION_TIMEOUT);
    crowd[0].write_all(b"here").await.unwrap();
    assert_eq!(read(&mut accepted[0]).await, 4, "an admitted connection stays open");
}

#[tokio::test(start_paused = true)]
async fn public_listener_queues_handshakes_over_address_limit() {
    let (tls, started) = (node(), Instant::now());
    let mut harness = Harness::with_listener(|crowd| public_incoming(crowd, Some(tls.clone())));
    let _silent = harness.silent("10.0.0.1", MAX_HANDSHAKES_PER_ADDRESS);
    harness.handshake(&tls, "10.0.0.2:1").await;
    assert_eq!(started.elapsed(), Duration::ZERO, "others don't wait");
    harness.handshake(&tls, "10.0.0.1:1000").await;
    assert!((HANDSHAKE_TIMEOUT..2 * HANDSHAKE_TIMEOUT).contains(&started.elapsed()), "{:?}", started.elapsed());
    assert_eq!(harness.incoming.refused().get(), MAX_HANDSHAKES_PER_ADDRESS as u64, "only silent peers are refused");
}
