//! Tests of invalid input from unauthenticated or buggy clients. Each gets a typed error, and no other client is
//! harmed.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crate::support::client::{request_id, websocket};
use crate::support::{Carrier, Client, Stage, person};
use futures_util::StreamExt;
use hansard_patience::within;
use hansard_proto::cluster::v1::{Directory, OfficeNews, Revocation};
use hansard_proto::status;
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::*;
use hansard_router::Rates;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::Message;

#[tokio::test(flavor = "multi_thread")]
async fn session_requires_hello_with_valid_token() {
    let stage = Stage::new().await;
    for carrier in Carrier::ALL {
        let mut client = Client::connect(carrier, &stage.router).await;
        client.send_frame(RequestFrame::Ping(Ping { nonce: 1 })).await;
        assert_eq!(client.end().await, "HELLO_EXPECTED", "{carrier:?}");
        for (token, reason) in [
            (stage.token_with("alice", "a", -1), "TOKEN_EXPIRED"),
            ("nonsense".to_owned(), "TOKEN_INVALID"),
            (String::new(), "TOKEN_MISSING"),
        ] {
            let mut client = Client::connect(carrier, &stage.router).await;
            client.send_frame(RequestFrame::Hello(Hello { token, ..Hello::default() })).await;
            assert_eq!(client.end().await, reason, "{carrier:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn expired_or_revoked_token_ends_open_session() {
    let stage = Stage::new().await;
    for carrier in Carrier::ALL {
        let mut brief = Client::connect(carrier, &stage.router).await;
        brief.hello(&stage.token_with("alice", "brief", 2)).await;
        let id = format!("revoked {carrier:?}");
        let token = stage.token_with("bob", &id, 600);
        let mut revoked = Client::connect(carrier, &stage.router).await;
        revoked.hello(&token).await;
        let revoke = Revocation { token_id: id, ..Revocation::default() };
        let at = Instant::now();
        stage.node.send_directory(Directory { revision: 1, revoked: vec![revoke], ..Directory::default() });
        assert_eq!(revoked.end().await, "TOKEN_REVOKED", "{carrier:?}");
        assert!(at.elapsed() < within(Duration::from_secs(1)));
        let mut again = Client::connect(carrier, &stage.router).await;
        again.send_frame(RequestFrame::Hello(Hello { token, ..Hello::default() })).await;
        assert_eq!(again.end().await, "TOKEN_REVOKED");
        assert_eq!(brief.end().await, "TOKEN_EXPIRED");
    }
    let mut carol = stage.client(Carrier::Grpc, "carol").await;
    let person = person("carol").as_bytes().to_vec().into();
    let revoke = Revocation { person, not_before_s: i64::MAX, epoch: 1, ..Revocation::default() };
    stage.node.send_directory(Directory { revision: 1, revoked: vec![revoke], ..Directory::default() });
    assert_eq!(carol.end().await, "TOKEN_REVOKED");
}

// Promise bad-input-is-refused.
#[tokio::test(flavor = "multi_thread")]
async fn malformed_and_oversized_frames_are_refused() {
    let stage = Stage::new().await;
    let mut witness = stage.client(Carrier::Grpc, "witness").await;
    let mut json = stage.client(Carrier::Json, "alice").await;
    for garbage in ["{", "[]", "{\"nonsense\":1}", "{\"send\":{\"text\":7}}", &"[".repeat(10_000)] {
        json.raw(Message::text(garbage)).await;
        assert_eq!(json.refusal().await, "FRAME_MALFORMED", "{garbage:.20}");
    }
    json.raw(Message::binary(vec![1, 2, 3])).await;
    assert_eq!(json.refusal().await, "FRAME_MALFORMED");
    let mut proto = stage.client(Carrier::Proto, "alice").await;
    for garbage in [vec![0xff; 9], vec![0x12, 0x7f, 1], vec![0x12, 0x04, 0x1a, 0x02, 0xff, 0xfe]] {
        proto.raw(Message::binary(garbage)).await;
        assert_eq!(proto.refusal().await, "FRAME_MALFORMED");
    }
    for bytes in [65 << 10, 3 << 20] {
        let mut json = stage.client(Carrier::Json, "alice").await;
        json.raw(Message::text(" ".repeat(bytes))).await;
        assert_eq!(json.end().await, "FRAME_TOO_LARGE", "{bytes}");
        let mut grpc = stage.client(Carrier::Grpc, "alice").await;
        grpc.send(&"00".repeat(16), &"x".repeat(bytes)).await;
        assert_eq!(grpc.end().await, "FRAME_TOO_LARGE", "{bytes}");
    }
    witness.send_frame(RequestFrame::Ping(Ping { nonce: 7 })).await;
    assert!(matches!(witness.frame().await, Frame::Pong(Pong { nonce: 7, .. })), "others are not harmed");
}

// Promise bad-input-is-refused.
#[tokio::test(flavor = "multi_thread")]
async fn websocket_violations_get_the_close_codes_of_rfc_6455() {
    // A mask of zeros leaves the payload unchanged.
    let frame = |first: u8, payload: &[u8]| [&[first, 0x80 | payload.len() as u8, 0, 0, 0, 0], payload].concat();
    let huge = [&[0x81_u8, 0xff][..], &(2_u64 << 20).to_be_bytes(), &[0; 4], &vec![b' '; 2 << 20]].concat();
    let stage = Stage::new().await;
    for (what, bytes, code) in [
        ("a reserved bit", frame(0xc1, b"{}"), 1002),
        ("a reserved opcode", frame(0x83, b""), 1002),
        ("a continuation without a start", frame(0x80, b"a"), 1002),
        ("no mask", b"\x81\x02{}".to_vec(), 1002),
        ("a close frame of one byte", frame(0x88, b"\x03"), 1002),
        ("a ping of 126 bytes", [&[0x89_u8, 0xfe, 0, 126][..], &[0; 130]].concat(), 1002),
        ("invalid UTF-8", frame(0x81, b"\xff"), 1007),
        ("invalid UTF-8 in an unfinished message", frame(0x01, b"\xff"), 1007),
        ("a message of 2 MiB", huge, 1009),
    ] {
        let mut socket = websocket(&stage.router, Some("hansard.v1.json")).await.unwrap();
        socket.get_mut().write_all(&bytes).await.expect(what);
        let close = loop {
            if let Message::Close(close) = socket.next().await.expect(what).expect(what) {
                break close.expect(what);
            }
        };
        assert_eq!(u16::from(close.code), code, "{what}");
        assert_eq!(socket.get_mut().read(&mut [0; 1]).await.expect(what), 0, "{what}: ends without a reset");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_websocket_version_error_names_the_supported_one() {
    let stage = Stage::new().await;
    let mut socket = TcpStream::connect(&stage.router.ws_addr).await.unwrap();
    let request = "GET /v1/connect HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket\r\n\
                   sec-websocket-version: 8\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
    socket.write_all(request.as_bytes()).await.unwrap();
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(socket.read_u8().await.unwrap().into());
    }
    assert!(head.starts_with("HTTP/1.1 400") && head.contains("sec-websocket-version: 13\r\n"), "{head}");
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_subprotocol_error_lists_supported_ones() {
    let stage = Stage::new().await;
    for subprotocol in [None, Some("chat"), Some("hansard.v2.json")] {
        let (status, text) = websocket(&stage.router, subprotocol).await.unwrap_err();
        assert_eq!(status, 400);
        assert!(text.contains("hansard.v1.json") && text.contains("hansard.v1.proto"), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn router_refusals_have_reasons_and_are_reported_to_nodes() {
    let stage = Stage::with(Rates { session_per_second: 20, session_burst: 60, ..Rates::default() }).await;
    stage.node.world.lock().unwrap().lost_reports = 3;
    for carrier in Carrier::ALL {
        let mut client = stage.client(carrier, "alice").await;
        let unknown = "ab".repeat(16);
        client.send(&unknown, &"x".repeat(16_385)).await;
        assert_eq!(client.refusal().await, "TEXT_TOO_LONG");
        client.send("lobby", "x").await;
        assert_eq!(client.refusal().await, "BAD_ID");
        client.send(&unknown, "x").await;
        assert_eq!(client.refusal().await, "ROOM_UNKNOWN");
        client.send_frame(RequestFrame::Follow(Follow { room: unknown.clone(), ..Follow::default() })).await;
        assert_eq!(client.refusal().await, "ROOM_UNKNOWN");
        let operate = JoinNodeRequest { request_id: request_id(), node: 1 };
        let refused =
            client.call::<_, JoinNodeResponse>("hansard.v1.ClusterService/JoinNode", &operate).await.unwrap_err();
        assert!(status::has_reason(&refused, "NOT_OPERATOR"), "{refused:?}");
        let refused = client.call::<_, JoinNodeResponse>("hansard.v1.Nothing/Here", &operate).await.unwrap_err();
        assert!(status::has_reason(&refused, "METHOD_UNKNOWN"));
        for _ in 0..80 {
            client.send_frame(RequestFrame::Typing(SetTyping { room: unknown.clone() })).await;
        }
        assert_eq!(client.refusal().await, "RATE_LIMITED");
    }
    let deadline = Instant::now() + Duration::from_secs(15);
    loop {
        let reported = stage.node.world.lock().unwrap().reported.clone();
        let of =
            |reason: &str| reported.iter().filter(|(found, _)| found == reason).map(|(_, count)| count).sum::<u64>();
        if of("TEXT_TOO_LONG") == 3 && of("BAD_ID") == 3 && of("NOT_OPERATOR") == 3 {
            assert_eq!(of("ROOM_UNKNOWN"), 0, "the router does not report a node's refusals");
            assert_eq!(stage.node.world.lock().unwrap().lost_reports, 0, "failed reports were retried");
            break;
        }
        assert!(Instant::now() < deadline, "{reported:?}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_reader_delays_no_others_and_misses_no_events() {
    let stage = Stage::new().await;
    let mut alice = stage.client(Carrier::Grpc, "alice").await;
    let room = alice.room("r").await;
    let mut slow = stage.client(Carrier::Json, "alice").await;
    slow.follow(&room, 0).await;
    let mut quick = stage.client(Carrier::Proto, "alice").await;
    quick.follow(&room, 0).await;
    let text = "x".repeat(8_000);
    let total = 2_000_u64;
    assert_eq!(quick.event().await.seq, 1);
    for batch in 0..total / 100 {
        for _ in 0..100 {
            alice.send(&room, &text).await;
        }
        for number in 0..100 {
            alice.ack().await;
            assert_eq!(quick.event().await.seq, 2 + batch * 100 + number, "the fast reader keeps up");
        }
    }
    for seq in 1..=total + 1 {
        assert_eq!(slow.event().await.seq, seq, "the slow reader gets each event once, in order");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn stale_directory_refuses_new_sessions() {
    let stage = Stage::new().await;
    stage.node.silent.store(true, Ordering::SeqCst);
    stage.node.break_links();
    let deadline = Instant::now() + Duration::from_secs(30);
    // The router reconnects and gets one fresh directory, but no more heartbeats. Wait until that directory is stale.
    loop {
        let mut client = Client::connect(Carrier::Grpc, &stage.router).await;
        client.send_frame(RequestFrame::Hello(Hello { token: stage.token("alice"), ..Hello::default() })).await;
        match client.next().await {
            crate::support::client::Received::End(reason) => {
                assert_eq!(reason, "DIRECTORY_STALE");
                break;
            }
            crate::support::client::Received::Frame(Frame::Welcome(_)) => {}
            other => panic!("{other:?}"),
        }
        assert!(Instant::now() < deadline);
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}

// Promise isolation-grants-nothing.
#[tokio::test(flavor = "multi_thread")]
async fn isolated_office_refuses_tokens_issued_after_sign_in_deadline() {
    let stage = Stage::new().await;
    stage.node.silent.store(true, Ordering::SeqCst);
    let deadline = Instant::now() + Duration::from_secs(60);
    for (sign_in_until_us, wanted) in [(1, "OFFICE_ALONE"), (i64::MAX, "welcome")] {
        loop {
            let office = OfficeNews { shard: vec![1; 16].into(), since_us: 1, left_ms: 3_600_000, sign_in_until_us };
            stage.node.send_directory(Directory { revision: 1, office: Some(office), ..Directory::default() });
            let mut client = Client::connect(Carrier::Grpc, &stage.router).await;
            client.send_frame(RequestFrame::Hello(Hello { token: stage.token("alice"), ..Hello::default() })).await;
            let received = match client.next().await {
                crate::support::client::Received::End(reason) => reason,
                crate::support::client::Received::Frame(Frame::Welcome(welcome)) if welcome.alone.is_some() => {
                    "welcome".to_owned()
                }
                other => format!("{other:?}"),
            };
            if received == wanted {
                break;
            }
            assert!(Instant::now() < deadline, "{received}");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn drain_asks_sessions_to_reconnect() {
    let stage = Stage::new().await;
    let mut clients = Vec::new();
    for carrier in Carrier::ALL {
        clients.push(stage.client(carrier, "alice").await);
    }
    #[expect(clippy::disallowed_methods, reason = "a test")]
    let shutdown = tokio::spawn(stage.router.shutdown());
    for client in &mut clients {
        let reconnect =
            client.wait(|frame| if let Frame::Reconnect(reconnect) = frame { Some(reconnect) } else { None });
        let reconnect = reconnect.await;
        assert!(status::has_reason(&reconnect.status.unwrap(), "DRAINING"));
        // With so few sessions the reconnect delay must be short, since clients cannot send while they wait.
        let after = Duration::try_from(reconnect.after.unwrap()).unwrap();
        assert!(after < Duration::from_millis(10), "{after:?}");
    }
    drop(clients);
    tokio::time::timeout(Duration::from_secs(15), shutdown).await.unwrap().unwrap();
}
