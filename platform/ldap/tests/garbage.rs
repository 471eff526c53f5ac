//! A server may answer anything: whoever asks is told so at once, and the next question is asked anew.

use std::time::Duration;

use hansard_ldap::{Config, Directory, Secret};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

/// What the first question of each connection is answered by, and what is said of it.
const ANSWERS: [(&[u8], &str); 6] = [
    // The beginning of a message of 4 GiB.
    (&[0x30, 0x84, 0xff, 0xff, 0xff, 0xff], "not valid LDAP"),
    // A message that lacks its operation: ldap3 panics in the task that speaks with the server.
    (&[0x30, 3, 2, 1, 1], "not valid LDAP"),
    // An answer that lacks its result: ldap3 panics where it is waited for.
    (&[0x30, 5, 2, 1, 1, 0x61, 0], "not valid LDAP"),
    // What a port says that speaks TLS.
    (&[0x15, 3, 1, 0, 2, 2, 70], "not valid LDAP"),
    (&[], "closed the connection"),
    // The account's password is wrong, says LDAP.
    (&[0x30, 12, 2, 1, 1, 0x61, 7, 10, 1, 49, 4, 0, 4, 0], "ldap_password"),
];

fn directory_at(listener: &TcpListener, plaintext: bool) -> Directory {
    let config = Config {
        urls: vec![format!("ldap://{}", listener.local_addr().unwrap())],
        plaintext,
        user: "cn=reader".to_owned(),
        password: Secret("secret".to_owned()),
        base: "dc=example".to_owned(),
        ..Config::default()
    };
    Directory::new(config).unwrap()
}

/// What is said of a server that answers the first question of a connection so.
async fn said_of(answer: &[u8], listener: &TcpListener, directory: &Directory) -> String {
    let server = async {
        let (mut connection, _) = listener.accept().await.unwrap();
        assert!(connection.read(&mut [0; 1024]).await.unwrap() > 0);
        if !answer.is_empty() {
            connection.write_all(answer).await.unwrap();
            // Whoever asked ends it.
            while connection.read(&mut [0; 1024]).await.is_ok_and(|bytes| bytes > 0) {}
        }
    };
    let both = async { tokio::join!(server, directory.find("ann")) };
    // Sooner than any wait for an answer ends.
    let both = tokio::time::timeout(Duration::from_secs(10), both).await;
    both.expect("neither side hangs").1.err().unwrap().to_string()
}

#[tokio::test]
async fn garbage_is_told_at_once_and_the_next_question_has_a_connection_of_its_own() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let directory = directory_at(&listener, true);
    for (answer, told) in ANSWERS {
        let error = said_of(answer, &listener, &directory).await;
        assert!(error.contains(told), "{answer:02x?}: {error}");
    }
}

// Promise bad-input-is-refused.
#[tokio::test]
async fn an_answer_that_is_nested_without_end_overflows_no_stack_also_before_the_line_is_encrypted() {
    let sequence = |within: u32| [&[0x30, 0x84][..], &(6 * within).to_be_bytes()].concat();
    let nested: Vec<u8> = (0..500_000).rev().flat_map(sequence).collect();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    for plaintext in [true, false] {
        let error = said_of(&nested, &listener, &directory_at(&listener, plaintext)).await;
        assert!(error.contains("not valid LDAP"), "{error}");
    }
}

#[tokio::test]
async fn a_server_that_refuses_to_encrypt_is_told_no_password() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let refusal = b"\x30\x0f\x02\x01\x01\x78\x0a\x0a\x01\x02\x04\x00\x04\x03why";
    let error = said_of(refusal, &listener, &directory_at(&listener, false)).await;
    assert!(error.contains("the server refused StartTLS: why"), "{error}");
}
