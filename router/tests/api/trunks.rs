//! Tests of a trunk's limits, with a client that speaks the raw trunk protocol.

use std::collections::VecDeque;

use crate::support::Stage;
use crate::support::client::TIMEOUT;
use hansard_proto::cluster::v1::Directory;
use hansard_proto::status::reason_of;
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::trunk_input::Input;
use hansard_proto::v1::trunk_output::Output;
use hansard_proto::v1::trunk_service_client::TrunkServiceClient;
use hansard_proto::v1::*;
use hansard_router::limits::{CHANNEL_CREDIT, CHANNEL_INBOUND_FRAMES};
use prost::Message;
use prost::bytes::Bytes;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Request, Streaming};

struct Trunk {
    sender: mpsc::Sender<OpenTrunkRequest>,
    stream: Streaming<OpenTrunkResponse>,
    received: VecDeque<TrunkOutput>,
}

impl Trunk {
    async fn open(stage: &Stage) -> Self {
        stage.node.send_directory(Directory { for_load_tests: true, ..Directory::default() });
        let address = format!("http://{}", stage.router.grpc_addr);
        let mut client = TrunkServiceClient::new(Channel::from_shared(address).unwrap().connect().await.unwrap());
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let (sender, receiver) = mpsc::channel(16);
            let mut request = Request::new(ReceiverStream::new(receiver));
            request.metadata_mut().insert("authorization", format!("Bearer {}", stage.trunk_token()).parse().unwrap());
            match client.open_trunk(request).await {
                Ok(response) => return Self { sender, stream: response.into_inner(), received: VecDeque::new() },
                // The router may not have learned yet that this is a load-test cluster.
                Err(refused) => assert!(Instant::now() < deadline, "{refused}"),
            }
        }
    }

    async fn send_inputs(&self, session: u32, inputs: impl IntoIterator<Item = Input>) {
        let inputs = inputs.into_iter().map(|input| TrunkInput { session, input: Some(input) }).collect();
        self.sender.send(OpenTrunkRequest { inputs }).await.unwrap();
    }

    async fn hello(&mut self, session: u32, token: String) {
        self.send_inputs(session, [Input::Open(encoded(RequestFrame::Hello(Hello { token, ..Hello::default() })))])
            .await;
        assert!(matches!(self.frame(session).await, Frame::Welcome(Welcome { for_load_tests: true, .. })));
    }

    /// Returns the next output, asserting that it belongs to `session`.
    async fn next(&mut self, session: u32) -> Output {
        while self.received.is_empty() {
            self.received.extend(timeout(TIMEOUT, self.stream.message()).await.unwrap().unwrap().unwrap().outputs);
        }
        let next = self.received.pop_front().unwrap();
        assert_eq!(next.session, session, "{next:?}");
        next.output.unwrap()
    }

    async fn frame(&mut self, session: u32) -> Frame {
        match self.next(session).await {
            Output::Frame(frame) => ConnectResponse::decode(frame).unwrap().frame.unwrap(),
            Output::Closed(closed) => panic!("{closed:?}"),
        }
    }

    async fn closed(&mut self, session: u32) -> Option<String> {
        match self.next(session).await {
            Output::Closed(closed) => closed.status.as_ref().and_then(reason_of),
            Output::Frame(frame) => panic!("{:?}", ConnectResponse::decode(frame)),
        }
    }

    async fn pongs(&mut self, session: u32, nonces: impl IntoIterator<Item = u64>) {
        for nonce in nonces {
            assert!(matches!(self.frame(session).await, Frame::Pong(pong) if pong.nonce == nonce));
        }
    }
}

fn encoded(frame: RequestFrame) -> Bytes {
    ConnectRequest { frame: Some(frame) }.encode_to_vec().into()
}

fn ping(nonce: u64) -> Input {
    Input::Frame(encoded(RequestFrame::Ping(Ping { nonce })))
}

// Promise clients-are-isolated: A trunk session without credit falls behind, but does not delay other sessions.
#[tokio::test]
async fn trunk_session_without_credit_waits_without_blocking_others() {
    let stage = Stage::new().await;
    let mut trunk = Trunk::open(&stage).await;
    trunk.hello(1, stage.token("alice")).await;
    trunk.hello(2, stage.token("bob")).await;
    let credit = u64::from(CHANNEL_CREDIT);
    trunk.send_inputs(1, (1..credit + 10).map(ping)).await;
    // The `welcome` frame used one credit.
    trunk.pongs(1, 1..credit).await;
    trunk.send_inputs(2, [ping(7)]).await;
    trunk.pongs(2, [7]).await;
    trunk.send_inputs(1, [Input::Credit(10)]).await;
    trunk.pongs(1, credit..credit + 10).await;
}

// Promise resources-are-bounded.
#[tokio::test]
async fn ended_trunk_session_frees_its_number_and_leaves_others_open() {
    let stage = Stage::new().await;
    let mut trunk = Trunk::open(&stage).await;
    trunk.hello(1, stage.token("alice")).await;
    trunk.hello(2, stage.token("mallory")).await;
    trunk.send_inputs(2, (0..=CHANNEL_INBOUND_FRAMES as u64).map(ping)).await;
    assert!(matches!(trunk.frame(2).await, Frame::Reconnect(_)));
    assert_eq!(trunk.closed(2).await.as_deref(), Some("OVERLOADED"));

    let forged = encoded(RequestFrame::Hello(Hello { token: "forged".into(), ..Hello::default() }));
    trunk.send_inputs(2, [ping(1), Input::Open(forged)]).await;
    assert!(trunk.closed(2).await.is_some_and(|reason| reason.starts_with("TOKEN_")));

    trunk.hello(2, stage.token("bob")).await;
    trunk.send_inputs(2, [Input::Close(TrunkClose::default())]).await;
    assert_eq!(trunk.closed(2).await, None);
    trunk.send_inputs(1, [ping(3)]).await;
    trunk.pongs(1, [3]).await;
}
