//! Tests of the limits on new connections, in total and per address, also behind proxies. The paused clock advances
//! only when all tasks are idle, so an operation that is not blocked takes no time.

mod support;

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use hansard_runtime::net::{
    ADMISSION_TIMEOUT, BoxFuture, BoxIo, HANDSHAKE_TIMEOUT, Incoming, Listener, MAX_AWAITED_PROXY_HEADERS,
    MAX_HANDSHAKES, MAX_HANDSHAKES_PER_ADDRESS, MAX_PROXY_HEADER_BYTES, MAX_UNADMITTED_PER_ADDRESS,
    PROXY_HEADER_TIMEOUT, PeerIo, Proxies, Role, Tls, incoming, public_incoming,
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

const BALANCER: &str = "10.0.9.1";
const REVERSE_PROXY: &str = "10.0.9.2";

struct TestProxies;

impl Proxies for TestProxies {
    fn sends_proxy_header(&self, peer: IpAddr) -> bool {
        peer.to_string() == BALANCER
    }

    fn forwards_requests(&self, peer: IpAddr) -> bool {
        peer.to_string() == REVERSE_PROXY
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

    fn public(tls: Option<Arc<Tls>>) -> Harness {
        Harness::with_listener(|crowd| public_incoming(crowd, tls, Arc::new(TestProxies)))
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

    /// Opens a connection from the load balancer, and sends `bytes`.
    async fn balanced(&self, bytes: &[u8]) -> DuplexStream {
        let mut stream = self.dial(&format!("{BALANCER}:1"));
        stream.write_all(bytes).await.unwrap();
        stream
    }

    async fn accepted(&mut self) -> PeerIo {
        self.incoming.next().await.unwrap().unwrap()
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
    let mut harness = Harness::public(None);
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
    let mut harness = Harness::public(Some(tls.clone()));
    let _silent = harness.silent("10.0.0.1", MAX_HANDSHAKES_PER_ADDRESS);
    harness.handshake(&tls, "10.0.0.2:1").await;
    assert_eq!(started.elapsed(), Duration::ZERO, "others don't wait");
    harness.handshake(&tls, "10.0.0.1:1000").await;
    assert!((HANDSHAKE_TIMEOUT..2 * HANDSHAKE_TIMEOUT).contains(&started.elapsed()), "{:?}", started.elapsed());
    assert_eq!(harness.incoming.refused().get(), MAX_HANDSHAKES_PER_ADDRESS as u64, "only silent peers are refused");
}

fn header_v1(client: &str) -> Vec<u8> {
    format!("PROXY TCP4 {client} 10.0.0.9 4711 443\r\n").into_bytes()
}

fn header_v2(command: u8, family: u8, body: &[u8]) -> Vec<u8> {
    [b"\r\n\r\n\0\r\nQUIT\n", &[0x20 | command, family][..], &(body.len() as u16).to_be_bytes(), body].concat()
}

/// Returns a header for 192.0.2.1:4711 that an optional field pads to `size` bytes.
fn padded_header(size: usize) -> Vec<u8> {
    let (addresses, padding) = ([192, 0, 2, 1, 10, 0, 0, 9, 0x12, 0x67, 1, 187], vec![0; size - 31]);
    header_v2(1, 0x11, &[&addresses[..], &[4], &(padding.len() as u16).to_be_bytes(), &padding].concat())
}

#[tokio::test(start_paused = true)]
async fn proxy_header_gives_the_address_and_leaves_the_following_bytes() {
    let (mut harness, own) = (Harness::public(None), format!("{BALANCER}:1"));
    let v6 = [&[0x20, 1, 0xd, 0xb8][..], &[0; 11], &[7], &[0; 16], &[0x12, 0x67, 1, 187]].concat();
    for (header, address) in [
        (header_v1("192.0.2.1"), "192.0.2.1:4711"),
        (b"PROXY TCP6 2001:db8::7 ::1 4711 443\r\n".to_vec(), "[2001:db8::7]:4711"),
        (b"PROXY UNKNOWN\r\n".to_vec(), &own),
        (padded_header(31), "192.0.2.1:4711"),
        (padded_header(MAX_PROXY_HEADER_BYTES), "192.0.2.1:4711"),
        (header_v2(1, 0x21, &v6), "[2001:db8::7]:4711"),
        (header_v2(0, 0, &[]), &own),
        (header_v2(0, 0x21, &v6), &own),
    ] {
        let bytes = [&header[..], &[7; 300]].concat();
        for split in [1, header.len() - 1, header.len(), bytes.len()] {
            let mut client = harness.balanced(&bytes[..split]).await;
            tokio::time::sleep(Duration::from_millis(1)).await;
            client.write_all(&bytes[split..]).await.unwrap();
            client.shutdown().await.unwrap();
            let (mut accepted, mut rest) = (harness.accepted().await, Vec::new());
            accepted.read_to_end(&mut rest).await.unwrap();
            assert_eq!((accepted.info().address.as_str(), &rest[..]), (address, &[7; 300][..]));
        }
    }
    assert_eq!(harness.incoming.refused().get(), 0);
}

// Promise sign-in-is-safe.
#[tokio::test(start_paused = true)]
async fn proxy_header_of_an_unlisted_peer_is_not_interpreted() {
    let (mut harness, header) = (Harness::public(None), header_v1("192.0.2.1"));
    let mut client = harness.dial("10.0.0.1:9");
    client.write_all(&header).await.unwrap();
    let (mut accepted, mut received) = (harness.accepted().await, vec![0; header.len()]);
    accepted.read_exact(&mut received).await.unwrap();
    assert_eq!((accepted.info().address.as_str(), received), ("10.0.0.1:9", header));
}

#[tokio::test(start_paused = true)]
async fn missing_oversized_or_late_proxy_header_closes_the_connection() {
    let (harness, started) = (Harness::public(None), Instant::now());
    let mut health_check = harness.balanced(b"").await;
    health_check.shutdown().await.unwrap();
    closed(&mut health_check).await;
    assert_eq!(harness.incoming.refused().get(), 0, "a TCP health check is no error");
    let wrong = [
        b"GET / HTTP/1.1\r\n".to_vec(),
        header_v1("nowhere"),
        [&b"PROXY TCP4 "[..], &[b'1'; 200]].concat(),
        header_v2(2, 0, &[]),
        padded_header(MAX_PROXY_HEADER_BYTES + 1),
    ];
    for bytes in &wrong {
        closed(&mut harness.balanced(bytes).await).await;
    }
    assert_eq!(started.elapsed(), Duration::ZERO);
    closed(&mut harness.balanced(b"PROXY TCP4 ").await).await;
    assert_eq!((started.elapsed(), harness.incoming.refused().get()), (PROXY_HEADER_TIMEOUT, wrong.len() as u64 + 1));
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn awaited_proxy_headers_are_limited_and_delay_no_other_client() {
    let (mut harness, started) = (Harness::public(None), Instant::now());
    let mut silent = harness.silent(BALANCER, MAX_AWAITED_PROXY_HEADERS);
    let _client = harness.balanced(&header_v1("192.0.2.1")).await;
    assert_eq!(harness.accepted().await.info().host(), "192.0.2.1");
    closed(&mut silent[0]).await;
    assert_eq!((started.elapsed(), harness.incoming.refused().get()), (Duration::ZERO, 1));
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn clients_of_a_load_balancer_have_their_own_handshake_limits() {
    let (tls, started) = (node(), Instant::now());
    let (mut harness, mut stalled) = (Harness::public(Some(tls.clone())), Vec::new());
    for _ in 0..2 * MAX_HANDSHAKES {
        stalled.push(harness.balanced(&header_v1("192.0.2.1")).await);
    }
    for (client, delay) in [("192.0.2.2", Duration::ZERO), ("192.0.2.1", HANDSHAKE_TIMEOUT)] {
        let stream = Box::new(harness.balanced(&header_v1(client)).await);
        let _client = tls.connect(stream, "node1:7400", Role::Node).await.unwrap();
        assert_eq!((harness.accepted().await.info().host(), started.elapsed()), (client.to_owned(), delay));
        stalled.truncate(MAX_HANDSHAKES_PER_ADDRESS);
    }
}

#[tokio::test(start_paused = true)]
async fn reverse_proxy_may_use_all_handshake_slots() {
    let (tls, started) = (node(), Instant::now());
    let mut harness = Harness::public(Some(tls.clone()));
    let _slow = harness.silent(REVERSE_PROXY, MAX_HANDSHAKES - 1);
    harness.handshake(&tls, &format!("{REVERSE_PROXY}:1000")).await;
    assert_eq!(started.elapsed(), Duration::ZERO);
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn unadmitted_connections_of_a_reverse_proxy_count_for_their_clients() {
    let (mut harness, mut connections) = (Harness::public(None), Vec::new());
    let mut request = async |client: &str| {
        let near = harness.dial(&format!("{REVERSE_PROXY}:1"));
        let far = harness.accepted().await;
        let peer = far.info().forwarded_for(format!("{client}:0"));
        connections.push((near, far));
        peer
    };
    let first = request("192.0.2.1").await.unwrap();
    for _ in 1..MAX_UNADMITTED_PER_ADDRESS {
        assert!(request("192.0.2.1").await.is_some());
    }
    for _ in 0..MAX_UNADMITTED_PER_ADDRESS {
        assert!(request("192.0.2.1").await.is_none());
    }
    assert!(request("192.0.2.2").await.is_some(), "neither accepted nor refused requests count for the proxy");
    first.admittance.admit();
    assert!(request("192.0.2.1").await.is_some());
}

// Promise clients-are-isolated.
#[tokio::test(start_paused = true)]
async fn requests_on_an_admitted_connection_of_a_reverse_proxy_are_limited() {
    let mut harness = Harness::public(None);
    let mut near = harness.dial(&format!("{REVERSE_PROXY}:1"));
    let mut far = harness.accepted().await;
    let request = |client: &str| far.info().forwarded_for(format!("{client}:0"));
    request("192.0.2.2").unwrap().admittance.admit();
    let mut requests: Vec<_> = (0..MAX_UNADMITTED_PER_ADDRESS).map(|_| request("192.0.2.1").unwrap()).collect();
    assert!(request("192.0.2.1").is_none());
    requests.pop();
    assert!(request("192.0.2.1").is_some());
    tokio::time::sleep(2 * ADMISSION_TIMEOUT).await;
    near.write_all(b"x").await.unwrap();
    assert_eq!(far.read_u8().await.unwrap(), b'x', "the admitted request keeps the connection open");
}
