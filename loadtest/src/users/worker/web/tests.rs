//! Runs one simulated user against a mock router, and compares the frames on its WebSocket with the recording.

use futures_util::StreamExt;
use hansard_client::{
    Message,
    wire::{self, Event, Events, Sockets},
};
use hansard_proto::{json, v1, v1::connect_request::Frame};
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::handshake::server::{ErrorResponse, Request, Response},
};

use super::{
    PING_AFTER, PageTimer, Situation,
    recording::{LIST_HISTORY, SEND_MESSAGE, SYNC_ROOMS, TEMPLATES},
};
use crate::{
    results::Sessions,
    users::{
        checker::RoomState,
        clock::Clock,
        protocol::{Access, Job, Router, Step},
        scenario::{SECOND, Source},
        worker::{carriers, crowd::Crowd},
    },
};

const USER: &str = "000000000000000000000000000000aa";
const ROOM: &str = "000000000000000000000000000000bb";

fn accept_subprotocol(request: &Request, mut response: Response) -> Result<Response, ErrorResponse> {
    let name = "sec-websocket-protocol";
    response.headers_mut().insert(name, request.headers()[name].clone());
    Ok(response)
}

fn job(settings: &str) -> Job {
    let text = format!("count = 1\nduration = \"1h\"\nrooms = [{{ private = true }}]\n{settings}");
    // An Ed25519 key whose seed is all zeros.
    let (label, key) = ("PRIVATE KEY", format!("MC4CAQAwBQYDK2VwBCIEI{}", "A".repeat(43)));
    let access = Access {
        routers: vec![Router::default()],
        ca_pem: None,
        trunk_token: String::new(),
        issuer_pem: format!("-----BEGIN {label}-----\n{key}\n-----END {label}-----\n").into_bytes(),
        issuer: String::new(),
        audience: String::new(),
    };
    let source = Source { text, ..Source::default() };
    Job { source, seed: 1, run: 1, epoch: 0, worker: 0, workers: 1, access, office_routers: vec![vec![0]] }
}

struct Fixture {
    crowd: Crowd,
    level: u32,
    listener: TcpListener,
    socket: Option<WebSocketStream<TcpStream>>,
    sessions: wire::Sessions,
    events: Events,
    /// The names and bodies of the frames since the last assertion.
    received: Vec<(String, Value)>,
}

impl Fixture {
    /// Completes the setup phases. The scenario starts far in the future, so that no timer fires by itself.
    async fn start(settings: &str, level: u32) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("ws://{}", listener.local_addr().unwrap());
        let (sessions, events) = Sockets::new(None, Vec::new()).connect(&address).await.unwrap();
        let mut crowd = Crowd::new(job(settings), Clock::new()).unwrap();
        crowd.carriers.fill(Some(sessions.clone()));
        crowd.follows.update_rooms(0, vec![RoomState { id: ROOM.into(), head: 5, digest: 0, last_send: 0 }]);
        let mut fixture = Self { crowd, level, listener, socket: None, sessions, events, received: Vec::new() };
        for step in [Step::Join, Step::Follow] {
            fixture.crowd.begin(step);
            fixture.exchange().await;
            assert!(fixture.crowd.finish_step().unwrap(), "{step:?} is incomplete");
        }
        fixture.crowd.begin(Step::Run(fixture.crowd.clock.now() + 3_600 * SECOND));
        fixture
    }

    /// Responds to frames until the user sends no more.
    async fn exchange(&mut self) {
        self.crowd.work();
        if self.socket.is_none() {
            let stream = self.listener.accept().await.unwrap().0;
            self.socket = Some(tokio_tungstenite::accept_hdr_async(stream, accept_subprotocol).await.unwrap());
        }
        loop {
            let before = self.received.len();
            // Users never unfollow, so this frame marks the end of what they have sent.
            self.sessions.send(0, Frame::Unfollow(v1::Unfollow::default())).unwrap();
            loop {
                let bytes = self.socket.as_mut().unwrap().next().await.unwrap().unwrap().into_data();
                match v1::ConnectRequest::decode(bytes).unwrap().frame.unwrap() {
                    Frame::Unfollow(_) => break,
                    frame => self.respond(frame),
                }
            }
            if self.received.len() == before {
                return;
            }
        }
    }

    fn respond(&mut self, frame: Frame) {
        let text = json::encode(&v1::ConnectRequest { frame: Some(frame) }).unwrap();
        assert!(!text.contains('$'), "unknown placeholder in {text}");
        let fields: serde_json::Map<String, Value> = serde_json::from_str(&text).unwrap();
        let (mut name, mut body) = fields.into_iter().next().unwrap();
        let response = match name.clone().as_str() {
            "hello" => json!({ "welcome": { "person": USER, "featureLevel": self.level } }),
            "follow" => json!({ "followed": { "room": ROOM } }),
            "ping" => json!({ "pong": body }),
            "call" => {
                name = body["method"].as_str().unwrap().replace("hansard.v1.", "");
                let mut reply = reply_to(&name);
                reply["id"] = body["id"].take();
                body = body["body"].take();
                json!({ "reply": reply })
            }
            _ => json!({}),
        };
        self.received.push((name, body));
        let bytes = json::to_binary("hansard.v1.ConnectResponse", &response.to_string()).unwrap();
        self.deliver(vec![(0, Event::Frame(wire::Frame(bytes)))]);
    }

    fn deliver(&mut self, events: Vec<(u32, Event)>) {
        self.crowd.on_carrier_update(0, carriers::CarrierUpdate::Events(events)).unwrap();
    }

    async fn disconnect(&mut self) {
        let now = self.crowd.clock.now();
        self.crowd.interrupt(0, now, now);
        self.socket = None;
        let mut batch = Vec::new();
        self.events.next(&mut batch).await.unwrap();
        self.deliver(batch);
    }

    /// Asserts that the user has sent exactly these frames, and returns their bodies by name.
    async fn expect(&mut self, mut expected: Vec<&str>) -> Value {
        self.exchange().await;
        let mut names: Vec<_> = self.received.iter().map(|(name, _)| name.as_str()).collect();
        names.sort_unstable();
        expected.sort_unstable();
        assert_eq!(names, expected, "the simulated user (left) differs from the recording (right)");
        Value::Object(std::mem::take(&mut self.received).into_iter().collect())
    }

    /// Asserts that these operations were timed, and that no operation failed.
    fn expect_timed(&mut self, names: &[&str]) {
        let interval = serde_json::to_value(self.crowd.recorder.take(Sessions::default())).unwrap();
        for name in names {
            assert!(interval["operations"].get(name).is_some(), "{name} was not timed");
        }
        let operations = interval["operations"].to_string();
        assert!(!operations.contains("errors") && !operations.contains("refusals"), "{operations}");
    }
}

/// The mock's user is not an approver.
fn reply_to(method: &str) -> Value {
    let mut body = match method {
        SEND_MESSAGE => json!({ "commit": { "seq": 6 } }),
        LIST_HISTORY => json!({ "events": [{ "seq": 4, "sender": USER }, { "seq": 5, "sender": USER }] }),
        SYNC_ROOMS => json!({ "rooms": [{ "id": ROOM, "version": 9, "unread": { "readSeq": 3 } }] }),
        "PolicyService/ListContacts" => return json!({ "status": { "code": 7 } }),
        _ => json!({}),
    };
    body["@type"] = format!("type.googleapis.com/hansard.v1.{}Response", method.split_once('/').unwrap().1).into();
    json!({ "body": body })
}

fn recorded(situations: &[Situation]) -> Vec<&'static str> {
    situations.iter().flat_map(|situation| situation.templates()).map(|(_, template)| template.name).collect()
}

#[tokio::test]
async fn simulated_users_send_the_web_clients_recorded_frames_by_default() {
    let mut user = Fixture::start("", 4).await;
    let due = user.crowd.start;
    user.expect(recorded(&[Situation::SignIn, Situation::OpenRoom])).await;

    user.crowd.on_page_timer(0, PageTimer::OpenRoom, due);
    let bodies = user.expect(recorded(&[Situation::OpenRoom])).await;
    assert_eq!(bodies["PersonService/GetPeople"]["ids"], json!([USER]));
    user.crowd.on_page_timer(0, PageTimer::Inbox, due);
    user.expect(recorded(&[Situation::Inbox])).await;
    user.crowd.mark_read(0, 0, due);
    user.expect(recorded(&[Situation::Read])).await;
    user.crowd.write(0, 0, due);
    user.expect(recorded(&[Situation::Send])).await;
    assert_eq!(user.crowd.receipts[0].seq.map(u64::from), Some(6));

    user.crowd.note_frame(0, due);
    user.crowd.on_page_timer(0, PageTimer::KeepAlive, due + PING_AFTER - 1);
    user.crowd.on_page_timer(0, PageTimer::Poll, due);
    user.expect(Vec::new()).await;
    user.crowd.on_page_timer(0, PageTimer::KeepAlive, due + PING_AFTER);
    user.expect(recorded(&[Situation::Idle])).await;

    user.disconnect().await;
    let bodies = user.expect(recorded(&[Situation::Reconnect])).await;
    assert_eq!(bodies[SYNC_ROOMS]["known"], json!([format!("{ROOM}.5.3.9")]));
    user.expect_timed(&["sign_in", "open_room", "inbox", "read_mark", "send", "ping", "resync"]);
}

#[tokio::test]
async fn history_and_presence_actions_send_the_web_clients_recorded_frames() {
    for (action, situation) in [("history", Situation::ScrollBack), ("presence", Situation::SetStatus)] {
        let mut user = Fixture::start(&format!("habits = [{{ actions = {{ {action} = 1 }} }}]"), 4).await;
        user.received.clear();
        user.crowd.act(0, user.crowd.start);
        user.expect(recorded(&[situation])).await;
        user.expect_timed(&[action]);
    }
}

#[tokio::test]
async fn users_list_and_poll_their_rooms_on_older_servers() {
    let mut user = Fixture::start("", 0).await;
    let mut expected = recorded(&[Situation::SignIn, Situation::OpenRoom, Situation::Poll]);
    expected.retain(|name| *name != SYNC_ROOMS);
    user.expect(expected).await;
    user.crowd.on_page_timer(0, PageTimer::Poll, user.crowd.start);
    user.expect(recorded(&[Situation::Poll])).await;
    user.expect_timed(&["sign_in", "resync"]);
}

#[tokio::test]
async fn the_minimal_client_makes_no_calls_and_has_no_page_state() {
    let mut user = Fixture::start("client = \"minimal\"", 4).await;
    user.expect(vec!["hello", "follow"]).await;
    user.disconnect().await;
    user.expect(vec!["hello"]).await;
    user.crowd.write(0, 0, user.crowd.start);
    user.crowd.mark_read(0, 0, user.crowd.start);
    user.expect(vec!["send", "readMark"]).await;
    assert!(user.crowd.web.pages.is_empty() && user.crowd.web.rooms.is_empty());
}

#[test]
fn recorded_hello_and_follow_frames_match_session_code() {
    for template in TEMPLATES.iter() {
        match template.name {
            "hello" => assert_eq!(template.body, "{}", "update `sign_in` in sessions.rs"),
            "follow" => assert_eq!(template.body, r#"{"afterSeq":"$seq","room":"$room"}"#, "update `follow_rooms`"),
            _ => {}
        }
    }
    assert_eq!(recorded(&[Situation::Idle]), ["ping"], "an idle page must make no calls");
}
