//! Tests that need no router. The others are in `tests/system/tests/system/trunks.rs`.

use std::{
    net::IpAddr,
    task::{Context, Poll, Waker},
};

use futures_util::{SinkExt, StreamExt};
use hansard_proto::v1::{
    self, ConnectResponse, OpenTrunkRequest, OpenTrunkResponse, TrunkClose, TrunkOutput, connect_response,
    trunk_input::Input, trunk_output::Output,
};
use prost::bytes::Bytes;
use rustls::{HandshakeKind, ServerConfig, crypto::aws_lc_rs, pki_types::PrivatePkcs8KeyDer};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_tungstenite::tungstenite::{
    Message as SocketMessage,
    handshake::server::{Request, Response},
};

use super::{trunk_state::TrunkState, *};

fn frame(frame: connect_response::Frame) -> Frame {
    Frame(ConnectResponse { frame: Some(frame) }.encode_to_vec().into())
}

#[test]
fn view_reads_events_and_acks_and_skips_other_fields() {
    let (room, time) = ("0a".repeat(16), Some(Timestamp { seconds: 5, nanos: 6_000 }));
    let (kind, sender, text) = ("message", "me", "Grüße");
    let event = frame(connect_response::Frame::Event(v1::Event {
        room: room.clone(),
        seq: 300,
        time,
        kind: kind.into(),
        sender: sender.into(),
        text: text.into(),
        thread_seq: 200,
        mention_all: true,
        gone_seqs: vec![1, 2],
        ..Default::default()
    }));
    assert_eq!(event.view(), View::Event(EventView { room: &room, seq: 300, time_us: 5_000_006, kind, sender, text }));
    assert_eq!(event.thread_seq(), 200);
    for len in 0..event.0.len() {
        assert_eq!(Frame(event.0.slice(..len)).view(), View::Other);
    }
    let (request_id, request_id_as_sent) = (format!("{:032x}", u128::MAX - 1), "another form".into());
    let ack = v1::Ack { request_id, room: room.clone(), seq: 7, time, request_id_as_sent, provisional: false };
    let view = AckView { request: u128::MAX - 1, room: &room, seq: 7, time_us: 5_000_006 };
    assert_eq!(frame(connect_response::Frame::Ack(ack)).view(), View::Ack(view));
    let pong = connect_response::Frame::Pong(v1::Pong { nonce: 1, ..v1::Pong::default() });
    assert_eq!(frame(pong.clone()).view(), View::Other);
    assert_eq!(frame(pong.clone()).decode().unwrap(), Some(pong));
}

/// Takes the messages that are queued for writing.
fn written(trunk: &mut TrunkState) -> Vec<Bytes> {
    let next = || match trunk.poll_message(&Context::from_waker(Waker::noop())) {
        Poll::Ready(message) => Some(message),
        Poll::Pending => None,
    };
    std::iter::from_fn(next).collect()
}

fn inputs(trunk: &mut TrunkState) -> Vec<(u32, Input)> {
    let inputs = written(trunk).into_iter().flat_map(|message| OpenTrunkRequest::decode(message).unwrap().inputs);
    inputs.map(|input| (input.session, input.input.unwrap())).collect()
}

/// Simulates receiving `output` from the router `times` times. Returns the number of resulting events.
fn receive(trunk: &mut TrunkState, session: u32, output: Output, times: usize) -> Option<usize> {
    let outputs = vec![TrunkOutput { session, output: Some(output) }; times];
    let mut batch = vec![];
    trunk.receive(&OpenTrunkResponse { outputs }.encode_to_vec().into(), &mut batch).map(|()| batch.len())
}

#[test]
fn trunk_returns_flow_control_credit_in_steps_unless_session_is_paused() {
    let (mut trunk, frame) = (TrunkState::default(), || Output::Frame("x".into()));
    trunk.open(0, vec![1]).unwrap();
    assert_eq!(receive(&mut trunk, 0, frame(), 130), Some(130));
    assert_eq!(inputs(&mut trunk)[1..], [(0, Input::Credit(64)), (0, Input::Credit(64))]);
    trunk.set_paused(0, true);
    receive(&mut trunk, 0, frame(), 254).unwrap();
    assert_eq!(inputs(&mut trunk), []);
    trunk.set_paused(0, false);
    assert_eq!(inputs(&mut trunk), [(0, Input::Credit(256))]);
    assert_eq!(receive(&mut trunk, 1, frame(), 1), None, "no such session");
}

#[test]
fn session_number_is_reusable_after_closed_event() {
    let mut trunk = TrunkState::default();
    assert_eq!(trunk.send(3, vec![1]), Err(WireError::NotOpen));
    trunk.open(3, vec![1]).unwrap();
    trunk.close(3);
    trunk.close(3);
    assert_eq!((trunk.open(3, vec![1]), trunk.send(3, vec![1])), (Err(WireError::InUse), Err(WireError::NotOpen)));
    assert_eq!(inputs(&mut trunk)[1..], [(3, Input::Close(TrunkClose::default()))]);
    receive(&mut trunk, 3, Output::Closed(TrunkClose::default()), 1).unwrap();
    assert_eq!(trunk.open(3, vec![1]), Ok(()));
}

#[test]
fn trunk_send_queue_is_batched_and_bounded() {
    let mut trunk = TrunkState::default();
    let opened = (0..).take_while(|&number| trunk.open(number, vec![0; 400]).is_ok()).count();
    assert!((10_000..11_000).contains(&opened), "{opened}");
    assert_eq!(trunk.send(0, vec![1]), Err(WireError::Full));
    assert!(written(&mut trunk).len() <= 65);
    for len in [60 << 10, MAX_FRAME_BYTES, MAX_FRAME_BYTES] {
        trunk.send(0, vec![0; len]).unwrap();
    }
    assert!(written(&mut trunk).iter().all(|message| message.len() < 1 << 20));
}

fn accept_subprotocol(
    request: &Request,
    mut response: Response,
) -> Result<Response, tokio_tungstenite::tungstenite::http::Response<Option<String>>> {
    let name = "sec-websocket-protocol";
    response.headers_mut().insert(name, request.headers()[name].clone());
    Ok(response)
}

#[tokio::test]
async fn socket_resumes_tls_after_abort() {
    let certified = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = PrivatePkcs8KeyDer::from(certified.signing_key.serialize_der());
    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certified.cert.der().clone()], key.into());
    let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("wss://{}", listener.local_addr().unwrap());
    let sources: Vec<IpAddr> = vec![[127, 0, 0, 1].into(), [127, 0, 0, 2].into()];
    let sockets = Sockets::new(Some(certified.cert.pem().into()), sources.clone());

    for (number, handshake) in [(0, HandshakeKind::Full), (1, HandshakeKind::Full), (0, HandshakeKind::Resumed)] {
        let (sessions, mut events) = sockets.connect(&address).await.unwrap();
        sessions.open(number, Hello::default()).unwrap();
        assert_eq!(sessions.open(number, Hello::default()), Err(WireError::InUse));
        let (tcp, peer) = listener.accept().await.unwrap();
        assert_eq!(peer.ip(), sources[number as usize]);
        let tls = acceptor.accept(tcp).await.unwrap();
        assert_eq!(tls.get_ref().1.handshake_kind(), Some(handshake));
        let mut socket = tokio_tungstenite::accept_hdr_async(tls, accept_subprotocol).await.unwrap();
        assert!(socket.next().await.unwrap().unwrap().is_binary());
        socket.send(SocketMessage::Ping(Bytes::new())).await.unwrap();
        assert!(socket.next().await.unwrap().unwrap().is_pong());

        // The runtime is single-threaded, so the queue is not drained during this loop.
        let sent = (0..).take_while(|&id| sessions.send_text(number, id, "room", "text").is_ok()).count();
        assert_eq!((sent, sessions.send_text(number, 0, "room", "text")), (256, Err(WireError::Full)));
        sessions.abort();
        assert!(socket.next().await.unwrap().is_err());
        let mut batch = vec![];
        events.next(&mut batch).await.unwrap();
        assert_eq!(batch, [(number, Event::Closed(Some(aborted())))]);
        assert_eq!(events.next(&mut batch).await, Err(aborted()));
        assert_eq!(sessions.open(number, Hello::default()), Err(WireError::Ended));
    }
}

#[tokio::test]
async fn json_socket_converts_frames_in_both_directions() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("ws://{}", listener.local_addr().unwrap());
    let (sessions, mut events) = Sockets::new(None, vec![]).with_json().connect(&address).await.unwrap();
    sessions.open(0, Hello { token: "t".into(), ..Hello::default() }).unwrap();
    let tcp = listener.accept().await.unwrap().0;
    let mut socket = tokio_tungstenite::accept_hdr_async(tcp, accept_subprotocol).await.unwrap();
    assert_eq!(socket.next().await.unwrap().unwrap(), SocketMessage::text(r#"{"hello":{"token":"t"}}"#));

    for text in [r#"{"pong":{"nonce":"7"}}"#, r#"{"unknown":{}}"#] {
        socket.send(SocketMessage::text(text)).await.unwrap();
    }
    let mut batch = vec![];
    while batch.len() < 2 {
        events.next(&mut batch).await.unwrap();
    }
    let pong = v1::Pong { nonce: 7, ..Default::default() };
    assert_eq!(batch[0].1, Event::Frame(frame(connect_response::Frame::Pong(pong))));
    assert!(matches!(&batch[1].1, Event::Closed(Some(status)) if status.message.contains("cannot read a frame")));
}

#[tokio::test]
async fn invalid_addresses_and_keys_give_helpful_errors() {
    for address in ["", "127.0.0.1:1", "http://127.0.0.1:1"] {
        let error = Sockets::new(None, vec![]).connect(address).await.err().unwrap();
        assert!(error.to_string().contains("ws://host:port"), "{error}");
    }
    let other_curve = rcgen::KeyPair::generate().unwrap().serialize_pem();
    for pem in ["", &other_curve] {
        let error = Issuer::from_pem(pem.as_bytes(), "issuer", "audience").err().unwrap();
        assert!(error.to_string().contains("Ed25519"), "{error}");
    }
}
