//! Abuse over raw TCP: garbage bytes, idle connections and slow requests.

use std::{net::SocketAddr, time::Duration};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpSocket, TcpStream},
    time::timeout,
};

use crate::{Target, held_connections::hold_open, http2};

/// How long an attacker waits for a refusal before it continues.
const WAIT: Duration = Duration::from_secs(2);
/// A loopback address other than the honest users' source address, with any port.
const OTHER_SOURCE: ([u8; 4], u16) = ([127, 0, 0, 2], 0);

pub(crate) async fn dial(address: &str) -> TcpStream {
    timeout(crate::TEST_TIMEOUT, TcpStream::connect(address))
        .await
        .expect("a connection within a minute")
        .expect("the server is listening")
}

/// Opens a connection from a source address other than the honest users'.
pub(crate) async fn dial_from_elsewhere(address: &str) -> TcpStream {
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.bind(SocketAddr::from(OTHER_SOURCE)).expect("all of 127.0.0.0/8 is this machine");
    timeout(crate::TEST_TIMEOUT, socket.connect(address.parse().expect("an address")))
        .await
        .expect("a connection within a minute")
        .expect("the server is listening")
}

async fn dial_and_write(address: &str, bytes: &[u8]) -> TcpStream {
    let mut stream = dial(address).await;
    let _ = stream.write_all(bytes).await;
    stream
}

/// The result of flooding a connection.
pub(crate) struct Flood {
    /// How many times the chunk was written.
    pub(crate) written: u64,
    pub(crate) closed: bool,
}

/// Writes `opening`, and then repeats `chunk` until the server closes the connection or `chunks` chunks are written.
/// Unless `read` is set, responses pile up at the server.
pub(crate) async fn flood(address: &str, opening: &[u8], chunk: &[u8], chunks: u64, read: bool) -> Flood {
    let (mut from, mut to) = dial(address).await.into_split();
    let reader = tokio::spawn(async move {
        let mut sink = [0; 16 << 10];
        while read && from.read(&mut sink).await.is_ok_and(|n| n > 0) {}
        from
    });
    let mut written = 0;
    let mut closed = to.write_all(opening).await.is_err();
    while !closed && written < chunks {
        match timeout(WAIT, to.write_all(chunk)).await {
            Ok(Ok(())) => written += 1,
            Ok(Err(_)) => closed = true,
            // The server has stopped reading, which is allowed.
            Err(_) => break,
        }
    }
    closed |= read && timeout(WAIT, reader).await.is_ok();
    Flood { written, closed }
}

/// Writes `bytes` once, and reads until the server closes the connection.
pub(crate) async fn hold(address: &str, bytes: &[u8]) {
    let (mut from, mut to) = dial(address).await.into_split();
    let writes = async {
        let _ = to.write_all(bytes).await;
    };
    let reads = async {
        let mut sink = [0; 16 << 10];
        while from.read(&mut sink).await.is_ok_and(|n| n > 0) {}
    };
    tokio::join!(writes, reads);
}

/// Sends pseudo-random bytes to every port. Each server must close the connection.
pub(crate) async fn garbage(target: &Target<'_>) -> u64 {
    let bytes: Vec<u8> = (0..4_096u32).map(|n| (n.wrapping_mul(2_654_435_761) >> 13) as u8).collect();
    for address in [&target.grpc, &target.ws, &target.metrics, &target.node] {
        let flood = flood(address, &bytes, &bytes, 64, true).await;
        assert!(flood.closed, "{address} ends a connection that speaks no protocol");
    }
    4
}

/// Opens many connections that send nothing, and then closes them.
pub(crate) async fn connection_storm(target: &Target<'_>) -> u64 {
    let mut held = Vec::new();
    for n in 0..600 {
        let address = if n % 2 == 0 { &target.grpc } else { &target.ws };
        // The server may refuse or reset connections.
        held.extend(timeout(WAIT, TcpStream::connect(address)).await.ok().and_then(Result::ok));
    }
    held.len() as u64
}

/// HTTP/1 requests whose heads never end.
pub(crate) async fn slow_heads(target: &Target<'_>) -> u64 {
    const HEAD: &[u8] = b"GET /v1/connect HTTP/1.1\r\nhost: x\r\nx-slow: ";
    hold_open(100, || dial_and_write(&target.ws, HEAD), b"x", target.wait_until_served()).await
}

/// Unary calls by one user whose bodies arrive byte by byte.
pub(crate) async fn slow_bodies(target: &Target<'_>) -> u64 {
    let token = target.cluster.token("mallory");
    let opening = [
        http2::opening(),
        http2::request_as(1, "/hansard.v1.RoomService/ListRooms", &token),
        http2::frame(http2::DATA, 0, 1, &[0, 0, 0, 4, 0]),
    ]
    .concat();
    let byte = http2::frame(http2::DATA, 0, 1, &[0]);
    hold_open(50, || dial_and_write(&target.grpc, &opening), &byte, target.wait_until_served()).await
}
