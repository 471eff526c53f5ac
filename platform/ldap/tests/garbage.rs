//! Tests with invalid server responses: the request fails at once, and the next request uses a new connection.

use std::time::Duration;

use hansard_ldap::{Config, Directory, Secret};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

/// Responses to a connection's first request, each with the expected error text.
const RESPONSES: [(&[u8], &str); 6] = [
    // The start of a 4 GiB message.
    (&[0x30, 0x84, 0xff, 0xff, 0xff, 0xff], "not valid LDAP"),
    // A message without an operation, on which ldap3 panics in the driver task.
    (&[0x30, 3, 2, 1, 1], "not valid LDAP"),
    // A response without a result, on which ldap3 panics in the calling task.
    (&[0x30, 5, 2, 1, 1, 0x61, 0], "not valid LDAP"),
    // A TLS alert, as sent by a port that expects TLS.
    (&[0x15, 3, 1, 0, 2, 2, 70], "not valid LDAP"),
    (&[], "closed the connection"),
    // A valid bind response with the code invalidCredentials.
    (&[0x30, 12, 2, 1, 1, 0x61, 7, 10, 1, 49, 4, 0, 4, 0], "ldap_password"),
];

fn directory_at(listener: &TcpListener, plaintext: bool) -> Directory {
    let config = Config {
        urls: vec![format!("ldap://{}", listener.local_addr().unwrap())],
        plaintext,
        // The system may have no CA certificates.
        ca: Some(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/ca.pem").into()),
        user: "cn=reader".to_owned(),
        password: Secret("secret".to_owned()),
        base: "dc=example".to_owned(),
        ..Config::default()
    };
    Directory::new(config).unwrap()
}

/// Returns the client's error when the server sends `response` to the connection's first request.
async fn error_for(response: &[u8], listener: &TcpListener, directory: &Directory) -> String {
    let server = async {
        let (mut connection, _) = listener.accept().await.unwrap();
        assert!(connection.read(&mut [0; 1024]).await.unwrap() > 0);
        if !response.is_empty() {
            connection.write_all(response).await.unwrap();
            // Wait for the client to close the connection.
            while connection.read(&mut [0; 1024]).await.is_ok_and(|bytes| bytes > 0) {}
        }
    };
    let both = async { tokio::join!(server, directory.find("ann")) };
    // This is shorter than the client's response timeout.
    let both = tokio::time::timeout(Duration::from_secs(10), both).await;
    both.expect("neither side hangs").1.err().unwrap().to_string()
}

#[tokio::test]
async fn invalid_response_fails_at_once_and_next_request_reconnects() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let directory = directory_at(&listener, true);
    for (response, expected) in RESPONSES {
        let error = error_for(response, &listener, &directory).await;
        assert!(error.contains(expected), "{response:02x?}: {error}");
    }
}

// Promise bad-input-is-refused.
#[tokio::test]
async fn deeply_nested_response_does_not_overflow_stack() {
    let sequence = |depth: u32| [&[0x30, 0x84][..], &(6 * depth).to_be_bytes()].concat();
    let nested: Vec<u8> = (0..500_000).rev().flat_map(sequence).collect();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    for plaintext in [true, false] {
        let error = error_for(&nested, &listener, &directory_at(&listener, plaintext)).await;
        assert!(error.contains("not valid LDAP"), "{error}");
    }
}

#[tokio::test]
async fn refused_starttls_fails_before_password_is_sent() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let refusal = b"\x30\x0f\x02\x01\x01\x78\x0a\x0a\x01\x02\x04\x00\x04\x03why";
    let error = error_for(refusal, &listener, &directory_at(&listener, false)).await;
    assert!(error.contains("the server refused StartTLS: why"), "{error}");
}
