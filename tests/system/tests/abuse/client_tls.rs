//! Abuse of a router's TLS listeners, which accept any client but refuse obsolete protocols and time out handshakes.

use std::time::Instant;

use hansard_runtime::net::HANDSHAKE_TIMEOUT;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    time::timeout,
};

use crate::{TEST_TIMEOUT, Target, held_connections::hold_open, http2, raw, tls, websocket};

/// The content type of a TLS handshake record. A server's response starts with it if the `ClientHello` is accepted.
const HANDSHAKE: u8 = 0x16;
/// The name on the router's certificate.
const NAME: &str = "127.0.0.1";
const TLS12: [u8; 2] = [3, 3];

/// Stalls more handshakes at each listener than it allows to be in progress at once.
pub(crate) async fn slow_handshakes(target: &Target<'_>) -> u64 {
    let mut opened = 0;
    for address in [&target.tls.grpc, &target.tls.ws] {
        let meanwhile = async {
            assert_new_clients_served(target).await;
            target.wait_until_served().await;
        };
        opened += hold_open(tls::STALLED_HANDSHAKES, || tls::stalled_handshake(address), &[], meanwhile).await;
    }
    opened
}

/// Tries plaintext, SSL 3.0, TLS 1.0 and TLS 1.1.
pub(crate) async fn downgrade(target: &Target<'_>) -> u64 {
    let old = [[3, 0], [3, 1], [3, 2]].map(|version| client_hello(version, &[]));
    let plain = [http2::opening(), websocket::UPGRADE.to_vec()];
    assert_refused(target, &[&old[..], &plain[..]].concat()).await
}

/// Tries a wrong server name, extensions with false lengths, an oversized record, and garbage.
pub(crate) async fn malformed_handshakes(target: &Target<'_>) -> u64 {
    for address in [&target.tls.grpc, &target.tls.ws] {
        let config = tls::builder(&target.tls.ca, rustls::DEFAULT_VERSIONS).with_no_client_auth();
        let other = tls::tls_connect(address, "elsewhere.example", config).await;
        assert!(other.is_err(), "the certificate is not valid for another name");
    }
    let garbage = [
        // A server_name list of 255 bytes in a 5-byte extension; an extension that is longer than the extension block.
        client_hello(TLS12, &[0, 0, 0, 5, 0, 0xff, 0, 0, 1]),
        client_hello(TLS12, &[0, 0, 0xff, 0xff, 0]),
        [&[HANDSHAKE, 3, 1, 0xff, 0xff][..], &[1; 1 << 10]].concat(),
        [&[HANDSHAKE, 3, 1, 0, 32][..], &[0xaa; 32]].concat(),
    ];
    2 + assert_refused(target, &garbage).await
}

/// Asserts that both listeners refuse each opening, and still accept new clients.
async fn assert_refused(target: &Target<'_>, openings: &[Vec<u8>]) -> u64 {
    for address in [&target.tls.grpc, &target.tls.ws] {
        for bytes in openings {
            let response = response_to(address, bytes).await;
            assert_ne!(response.first(), Some(&HANDSHAKE), "{bytes:02x?} must not start a session");
        }
    }
    assert_new_clients_served(target).await;
    2 * openings.len() as u64
}

/// Sends `bytes`, and returns everything that the router sends until it closes the connection.
async fn response_to(address: &str, bytes: &[u8]) -> Vec<u8> {
    let mut stream = raw::dial_from_elsewhere(address).await;
    let mut response = Vec::new();
    let exchange = async {
        // A connection reset counts as a close.
        let _ = stream.write_all(bytes).await;
        let _ = stream.read_to_end(&mut response).await;
    };
    timeout(TEST_TIMEOUT, exchange).await.expect("the router closes an invalid handshake");
    response
}

/// Asserts that both listeners serve a well-behaved client without waiting for stalled handshakes to time out.
async fn assert_new_clients_served(target: &Target<'_>) {
    let http2 = http2::opening();
    for (address, opening) in [(&target.tls.grpc, &http2[..]), (&target.tls.ws, websocket::UPGRADE)] {
        let start = Instant::now();
        let config = tls::builder(&target.tls.ca, rustls::DEFAULT_VERSIONS).with_no_client_auth();
        let mut stream = tls::tls_connect(address, NAME, config).await.expect("a newcomer is let in");
        assert!(tls::responds(&mut stream, opening).await, "a newcomer is served");
        assert!(start.elapsed() < HANDSHAKE_TIMEOUT / 2, "a newcomer waited {:?}", start.elapsed());
    }
}

/// Builds a record with a ClientHello of this version; see RFC 5246, section 7.4.1.2.
fn client_hello(version: [u8; 2], extensions: &[u8]) -> Vec<u8> {
    // The random bytes; no session; two suites with AES-128, by RSA and ECDHE; no compression.
    let head = [&version[..], &[7; 32], &[0], &[0, 4, 0x00, 0x2f, 0xc0, 0x13], &[1, 0]].concat();
    let body = [&head[..], &(extensions.len() as u16).to_be_bytes(), extensions].concat();
    let message = [&[1][..], &(body.len() as u32).to_be_bytes()[1..], &body[..]].concat();
    [&[HANDSHAKE, 3, 1][..], &(message.len() as u16).to_be_bytes(), &message].concat()
}
