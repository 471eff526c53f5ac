//! The lightweight sessions of load generators, both on trunks and on individual sockets.

use std::{
    collections::{HashMap, VecDeque},
    time::Duration,
};

use futures_util::{StreamExt, future::try_join_all, stream};
use hansard_client::{
    Client, ClientError, Config,
    wire::{self, Event, Events, Frame, Issuer, Sessions, Sockets, Status, Trunk, View, WireError},
};
use hansard_proto::{
    status,
    v1::{
        ConnectRequest, Cursor, Hello, OpenTrunkRequest, Ping, RevokeTokenRequest, RevokeTokenResponse, TrunkInput,
        Visibility, connect_request::Frame as Up, connect_response::Frame as Down, revoke_token_request::Target,
        trunk_input::Input, trunk_service_client::TrunkServiceClient,
    },
};
use prost::Message;
use tokio::time::timeout;

use crate::harness::{
    Cluster, ExtraRouter, LoadTests, Router, TEST_TIMEOUT, TlsRouter, reason, request_id, shared,
    shared_for_load_tests as cluster,
};

const HOUR: Duration = Duration::from_secs(3_600);

/// A set of sessions at one router, whose events can be awaited per session.
struct Crowd {
    sessions: Sessions,
    events: Events,
    unread: HashMap<u32, VecDeque<Event>>,
}

impl Crowd {
    fn new((sessions, events): (Sessions, Events)) -> Self {
        Self { sessions, events, unread: HashMap::new() }
    }

    async fn on_trunk(router: &Router, ca: Option<Vec<u8>>) -> Self {
        Self::new(Trunk::new(&load_tests().trunk_token, ca).connect(&router.grpc).await.unwrap())
    }

    async fn on_sockets(router: &Router, ca: Option<Vec<u8>>) -> Self {
        Self::new(Sockets::new(ca, vec![]).connect(&router.ws).await.unwrap())
    }

    /// Opens a session, and returns its user's id.
    async fn open(&mut self, number: u32, token: &str, cursors: &[(&str, u64)]) -> String {
        let cursors = cursors.iter().map(|&(room, after_seq)| Cursor { room: room.to_owned(), after_seq }).collect();
        self.sessions.open(number, Hello { token: token.to_owned(), cursors, ..Hello::default() }).unwrap();
        match self.frame(number).await.decode().unwrap() {
            Some(Down::Welcome(welcome)) => welcome.person,
            other => panic!("{other:?} instead of a welcome"),
        }
    }

    /// Reads one batch of events into `unread`.
    async fn read(&mut self) -> Result<(), Status> {
        let mut batch = vec![];
        timeout(TEST_TIMEOUT, self.events.next(&mut batch)).await.expect("an event")?;
        for (number, event) in batch {
            self.unread.entry(number).or_default().push_back(event);
        }
        Ok(())
    }

    async fn next(&mut self, number: u32) -> Event {
        loop {
            match self.unread.get_mut(&number).and_then(VecDeque::pop_front) {
                Some(event) => return event,
                None => self.read().await.expect("the sessions are open"),
            }
        }
    }

    async fn frame(&mut self, number: u32) -> Frame {
        match self.next(number).await {
            Event::Frame(frame) => frame,
            Event::Closed(status) => panic!("session {number} was closed: {status:?}"),
        }
    }

    /// Returns the frames up to and including the first that matches `is_last`.
    async fn frames_until(&mut self, number: u32, is_last: impl Fn(&Down) -> bool) -> Vec<Down> {
        let mut frames = vec![];
        while !frames.last().is_some_and(&is_last) {
            frames.extend(self.frame(number).await.decode().unwrap());
        }
        frames
    }

    /// Sends a ping, and returns the frames up to and including the pong.
    async fn round_trip(&mut self, number: u32) -> Vec<Down> {
        self.sessions.send(number, Up::Ping(Ping { nonce: 1 })).unwrap();
        self.frames_until(number, |frame| matches!(frame, Down::Pong(_))).await
    }

    /// Returns the texts of the events with these seqs. Panics unless each arrives once, in order.
    async fn texts(&mut self, number: u32, seqs: impl IntoIterator<Item = u64>) -> Vec<String> {
        let mut texts = vec![];
        for seq in seqs {
            loop {
                if let View::Event(event) = self.frame(number).await.view() {
                    assert_eq!(event.seq, seq, "each event once, in order");
                    break texts.push(event.text.to_owned());
                }
            }
        }
        texts
    }

    /// Waits until a session closes, and returns its status.
    async fn end(&mut self, number: u32) -> Option<Status> {
        loop {
            if let Event::Closed(status) = self.next(number).await {
                return status;
            }
        }
    }
}

fn load_tests() -> &'static LoadTests {
    cluster().ready.load_tests.as_ref().expect("a cluster for load tests")
}

fn router() -> &'static Router {
    &cluster().ready.routers[0]
}

fn new_user_token() -> String {
    let ready = load_tests();
    let issuer = Issuer::load(&ready.issuer_key, &ready.issuer, &ready.audience).unwrap();
    issuer.token(&format!("load \"{}\"", request_id()), "Zoë", HOUR)
}

async fn client(token: &str) -> Client {
    Client::connect(Config {
        connect_deadline: TEST_TIMEOUT,
        deadline: TEST_TIMEOUT,
        ..Config::new([&router().grpc], token)
    })
    .await
    .unwrap()
}

/// Returns a new user's token and client, and the id of a new private room that the user owns.
async fn owner_and_room() -> (String, Client, String) {
    let token = new_user_token();
    let owner = client(&token).await;
    let room = owner.create_room("load", "", Visibility::Private).await.unwrap().id;
    (token, owner, room)
}

fn has_event(frames: &[Down]) -> bool {
    frames.iter().any(|frame| matches!(frame, Down::Event(_) | Down::Gap(_)))
}

#[tokio::test]
async fn load_sessions_have_their_own_identity_and_rights() {
    let tls = TlsRouter::start(cluster());
    for (router, ca) in [(router(), None), (&tls.extra.router, Some(tls.authority.pem().into_bytes()))] {
        for mut crowd in [Crowd::on_trunk(router, ca.clone()).await, Crowd::on_sockets(router, ca).await] {
            let (token, owner, room) = owner_and_room().await;
            assert_eq!(crowd.open(0, &token, &[(&room, 1)]).await, owner.person());
            assert_ne!(crowd.open(u32::MAX, &new_user_token(), &[(&room, 0)]).await, owner.person());

            crowd.sessions.send_text(u32::MAX, 1, &room, "from outside").unwrap();
            let is_refused = |frame: &Down| matches!(frame, Down::Refusal(refusal) if !refusal.request_id.is_empty());
            assert!(!has_event(&crowd.frames_until(u32::MAX, is_refused).await));

            crowd.sessions.send_text(0, 2, &room, "from inside").unwrap();
            let (mut ack, mut event) = (None, None);
            while ack.is_none() || event.is_none() {
                match crowd.frame(0).await.view() {
                    View::Ack(view) => ack = Some((view.request, view.seq, view.time_us)),
                    View::Event(view) => {
                        assert_eq!((view.room, view.sender, view.text), (&*room, &*owner.person(), "from inside"));
                        event = Some((2, view.seq, view.time_us));
                    }
                    View::Other => {}
                }
            }
            assert_eq!(ack, event);
            assert!(!has_event(&crowd.round_trip(u32::MAX).await));

            // A session number can be reused after either side has closed the session.
            crowd.sessions.close(0);
            assert_eq!(crowd.end(0).await, None);
            crowd.sessions.open(0, Hello { token: "forged".to_owned(), ..Hello::default() }).unwrap();
            assert_eq!(reason(&crowd.end(0).await.unwrap()), "TOKEN_INVALID");
            crowd.open(0, &token, &[]).await;

            crowd.sessions.abort();
            for number in [0, u32::MAX] {
                assert_eq!(reason(&crowd.end(number).await.unwrap()), wire::ABORTED);
            }
            assert_eq!(reason(&crowd.read().await.unwrap_err()), wire::ABORTED);
        }
    }
}

#[tokio::test]
async fn a_paused_session_stops_no_other_and_misses_nothing() {
    const PAUSED: u32 = 1;
    // The last seq, chosen so that there are more events than a session's initial flow-control credit.
    const LAST: u64 = 301;
    let (token, owner, room) = owner_and_room().await;
    let mut crowds = [Crowd::on_trunk(router(), None).await, Crowd::on_sockets(router(), None).await];
    for crowd in &mut crowds {
        for number in [PAUSED, 2] {
            crowd.open(number, &token, &[(&room, 1)]).await;
        }
        crowd.sessions.pause(PAUSED);
    }
    try_join_all((2..=LAST).map(|count| owner.send(&room, count.to_string()))).await.unwrap();
    for crowd in &mut crowds {
        let texts = crowd.texts(2, 2..=LAST).await;
        assert!(crowd.unread[&PAUSED].len() < 256, "the welcome has taken one credit");
        crowd.sessions.resume(PAUSED);
        assert_eq!(crowd.texts(PAUSED, 2..=LAST).await, texts);
        assert!(!has_event(&crowd.round_trip(PAUSED).await));
    }
}

#[tokio::test]
async fn revoking_a_user_ends_only_that_users_session() {
    let operator = client(&cluster().token("alice")).await;
    for mut crowd in [Crowd::on_trunk(router(), None).await, Crowd::on_sockets(router(), None).await] {
        let person = crowd.open(1, &new_user_token(), &[]).await;
        crowd.open(2, &new_user_token(), &[]).await;
        let request = RevokeTokenRequest { request_id: request_id(), target: Some(Target::Person(person)) };
        let revoked = operator.call("hansard.v1.ClusterService/RevokeToken", &request, Some(&request.request_id));
        let _: RevokeTokenResponse = revoked.await.unwrap();
        let end = crowd.end(1).await.unwrap();
        assert_eq!((status::code_of(&end), &*reason(&end)), (tonic::Code::Unauthenticated, "TOKEN_REVOKED"));
        crowd.round_trip(2).await;
    }
}

#[tokio::test]
async fn revoking_the_credential_ends_the_trunk() {
    let operator = client(&cluster().token("alice")).await;
    let issued = operator.create_token("trunk", &["trunk".to_owned()], HOUR, "").await.unwrap();
    let trunk = Trunk::new(issued.secret, None);
    let mut crowd = Crowd::new(trunk.connect(&router().grpc).await.unwrap());
    crowd.open(1, &new_user_token(), &[]).await;
    operator.end_credential(&issued.credential.id).await.unwrap();
    assert!(crowd.end(1).await.is_some());
    assert_eq!(reason(&crowd.read().await.unwrap_err()), "TOKEN_REVOKED");
    assert_eq!(crowd.sessions.open(1, Hello::default()), Err(WireError::Ended));
    assert!(matches!(trunk.connect(&router().grpc).await, Err(ClientError::Unauthenticated(_))));
}

#[tokio::test]
async fn a_drained_router_sends_every_session_elsewhere() {
    let (token, owner, room) = owner_and_room().await;
    let leaving = ExtraRouter::start(cluster(), &[]);
    let mut crowds = [Crowd::on_trunk(&leaving.router, None).await, Crowd::on_sockets(&leaving.router, None).await];
    for crowd in &mut crowds {
        for number in 0..3 {
            crowd.open(number, &token, &[(&room, 0)]).await;
            crowd.texts(number, [1]).await;
        }
    }
    cluster().signal(leaving.router.pid, "TERM");
    for crowd in &mut crowds {
        for number in 0..3 {
            crowd.frames_until(number, |frame| matches!(frame, Down::Reconnect(_))).await;
            assert_eq!(reason(&crowd.end(number).await.unwrap()), "DRAINING");
        }
    }
    owner.send(&room, "meanwhile").await.unwrap();
    for mut crowd in [Crowd::on_trunk(router(), None).await, Crowd::on_sockets(router(), None).await] {
        for number in 0..3 {
            crowd.open(number, &token, &[(&room, 1)]).await;
            assert_eq!(crowd.texts(number, [2]).await, ["meanwhile"]);
        }
    }
}

#[tokio::test]
async fn a_trunk_needs_its_scope_and_a_cluster_for_load_tests() {
    let refusal = async |cluster: &Cluster, token: String| {
        let error = Trunk::new(token, None).connect(&cluster.ready.routers[0].grpc).await.err().expect("refused");
        error.reason().unwrap().to_owned()
    };
    assert_eq!(refusal(cluster(), new_user_token()).await, "SCOPE_MISSING");
    assert_eq!(refusal(cluster(), cluster().token("alice")).await, "SCOPE_MISSING");
    assert_eq!(refusal(cluster(), "forged".to_owned()).await, "TOKEN_INVALID");
    let token = shared().issue(&["--subject", "alice", "--role", "operator", "--scope", "trunk"]);
    assert_eq!(refusal(shared(), token).await, "NOT_FOR_LOAD_TESTS");
}

/// The SDK never opens the same session number twice, so the test uses the generated client.
#[tokio::test]
async fn duplicate_session_number_ends_the_trunk() {
    let hello = ConnectRequest { frame: Some(Up::Hello(Hello { token: new_user_token(), ..Hello::default() })) };
    let open = TrunkInput { session: 7, input: Some(Input::Open(hello.encode_to_vec().into())) };
    let twice = OpenTrunkRequest { inputs: vec![open; 2] };
    let mut request = tonic::Request::new(stream::iter([twice]).chain(stream::pending()));
    request.metadata_mut().insert("authorization", format!("Bearer {}", load_tests().trunk_token).parse().unwrap());
    let channel = tonic::transport::Endpoint::new(router().grpc.clone()).unwrap().connect().await.unwrap();
    let mut outputs = TrunkServiceClient::new(channel).open_trunk(request).await.unwrap().into_inner();
    let error = loop {
        match timeout(TEST_TIMEOUT, outputs.message()).await.expect("an end") {
            Ok(message) => assert!(message.is_some(), "the trunk has ended without an error"),
            Err(error) => break error,
        }
    };
    assert_eq!(error.code(), tonic::Code::InvalidArgument, "{error}");
}
