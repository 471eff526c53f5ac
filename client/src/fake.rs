//! An in-memory router with fault injection, for this crate's tests.

use std::{
    collections::HashMap,
    pin::Pin,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use futures_util::Stream;
use hansard_proto::{
    any, status,
    v1::{
        Ack, Call, Commit, ConnectRequest, ConnectResponse, Event, Followed, Gap, GetRoomRequest, GetRoomResponse,
        Hello, ListHistoryRequest, ListHistoryResponse, Pong, Reconnect, Refusal, Reply, Room, RouterAddress, Send,
        SendMessageRequest, SendMessageResponse, Unfollowed, Welcome, connect_request,
        connect_response::Frame,
        reply,
        session_service_server::{SessionService, SessionServiceServer},
    },
};
use tokio::{net::TcpListener, sync::mpsc, sync::watch};
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tonic::{Code, Request, Response, Status, Streaming};

/// The faults to inject. Each counter is decremented when its fault occurs.
#[derive(Default)]
pub(crate) struct Faults {
    /// Respond to this many sends with an unknown outcome, without committing them.
    pub(crate) unknown: u32,
    /// Commit this many sends, but drop the session instead of sending the ack.
    pub(crate) lost_acks: u32,
    /// Accept sends, but never respond.
    pub(crate) silent: bool,
    /// Send every event twice.
    pub(crate) duplicates: bool,
    /// Omit the event with this seq.
    pub(crate) hole: Option<u64>,
    /// Send gaps instead of the events up to this seq.
    pub(crate) gap_to: u64,
    /// Accept only this token.
    pub(crate) token: Option<String>,
    /// Ask for a ping every 100 ms, but never respond to pings.
    pub(crate) mute: bool,
    /// Reject one session per code, last code first, with a bare status as a proxy would.
    pub(crate) proxy: Vec<Code>,
    /// Delay all responses by this long.
    pub(crate) latency: Duration,
    /// This router's site and the list of all routers, for the welcome frame.
    pub(crate) sites: (String, Vec<RouterAddress>),
}

#[derive(Default)]
struct State {
    rooms: HashMap<String, Vec<Event>>,
    done: HashMap<String, u64>,
    hellos: Vec<Hello>,
}

pub(crate) struct Fake {
    state: Mutex<State>,
    pub(crate) faults: Mutex<Faults>,
    changed: watch::Sender<u64>,
    /// Ends all sessions, after sending them the reconnect frame if there is one.
    disconnect: watch::Sender<(u64, Option<Reconnect>)>,
}

type Out = mpsc::Sender<Result<ConnectResponse, Status>>;

impl Fake {
    /// Starts a router on loopback, and returns it with its URL.
    pub(crate) async fn start() -> (Arc<Self>, String) {
        let fake = Arc::new(Self {
            state: Mutex::default(),
            faults: Mutex::default(),
            changed: watch::channel(0).0,
            disconnect: watch::channel((0, None)).0,
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let service = SessionServiceServer::new(Service(fake.clone()));
        let serving = tonic::transport::Server::builder().add_service(service);
        tokio::spawn(serving.serve_with_incoming(TcpListenerStream::new(listener)));
        (fake, url)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub(crate) fn events(&self, room: &str) -> Vec<Event> {
        self.state().rooms.get(room).cloned().unwrap_or_default()
    }

    pub(crate) fn hellos(&self) -> Vec<Hello> {
        self.state().hellos.clone()
    }

    pub(crate) fn disconnect(&self, with: Option<Reconnect>) {
        self.disconnect.send_modify(|disconnect| *disconnect = (disconnect.0 + 1, with));
    }

    /// Commits a message, once per request id.
    pub(crate) fn commit(&self, request: &str, room: &str, text: &str) -> u64 {
        let mut state = self.state();
        if let Some(seq) = state.done.get(request) {
            return *seq;
        }
        let events = state.rooms.entry(room.to_owned()).or_default();
        let seq = events.len() as u64 + 1;
        events.push(Event { room: room.into(), seq, kind: "message".into(), text: text.into(), ..Event::default() });
        state.done.insert(request.to_owned(), seq);
        drop(state);
        self.changed.send_modify(|version| *version += 1);
        seq
    }

    /// Returns the responses to a send, or `None` to drop the session.
    fn send(&self, send: Send) -> Option<Vec<Frame>> {
        let mut faults = self.faults.lock().unwrap();
        let refusal = |status| {
            Frame::Refusal(Refusal {
                request_id: send.request_id.clone(),
                room: send.room.clone(),
                status: Some(status),
                ..Refusal::default()
            })
        };
        if send.text == "forbidden" {
            return Some(vec![refusal(status::new(Code::PermissionDenied, "NOT_ALLOWED", "no"))]);
        }
        if faults.silent {
            return Some(Vec::new());
        }
        if faults.unknown > 0 {
            faults.unknown -= 1;
            return Some(vec![refusal(status::unknown_outcome("no leader"))]);
        }
        let seq = self.commit(&send.request_id, &send.room, &send.text);
        if faults.lost_acks > 0 {
            faults.lost_acks -= 1;
            return None;
        }
        Some(vec![Frame::Ack(Ack { request_id: send.request_id, room: send.room, seq, ..Ack::default() })])
    }

    fn call(&self, call: &Call) -> Frame {
        let outcome = match (call.method.as_str(), &call.body) {
            ("hansard.v1.RoomService/GetRoom", Some(body)) => {
                let request: GetRoomRequest = any::unpack(body).unwrap();
                let room = Room { id: request.room, ..Room::default() };
                reply::Outcome::Body(any::pack(&GetRoomResponse { room: Some(room) }))
            }
            ("hansard.v1.MessageService/ListHistory", Some(body)) => {
                let request: ListHistoryRequest = any::unpack(body).unwrap();
                let events = self.events(&request.room).into_iter().skip(request.after_seq as usize).collect();
                reply::Outcome::Body(any::pack(&ListHistoryResponse { events, ..ListHistoryResponse::default() }))
            }
            ("hansard.v1.MessageService/SendMessage", Some(body)) => {
                let request: SendMessageRequest = any::unpack(body).unwrap();
                let seq = self.commit(&request.request_id, &request.room, &request.text);
                let commit = Some(Commit { room: request.room, seq, ..Commit::default() });
                reply::Outcome::Body(any::pack(&SendMessageResponse { commit }))
            }
            _ => reply::Outcome::Status(status::new(Code::Unimplemented, "METHOD_UNKNOWN", "no such call")),
        };
        Frame::Reply(Reply { id: call.id, provisional: false, outcome: Some(outcome) })
    }

    /// Returns the frames that a follow has not received yet.
    fn pump(&self, room: &str, next: &mut u64) -> Vec<Frame> {
        let faults = self.faults.lock().unwrap();
        let mut frames = Vec::new();
        for event in self.events(room).into_iter().skip(*next as usize) {
            *next = event.seq;
            if event.seq <= faults.gap_to {
                frames.push(Frame::Gap(Gap { room: room.into(), from_seq: event.seq, to_seq: event.seq, reason: 2 }));
                continue;
            }
            if faults.hole == Some(event.seq) {
                continue;
            }
            if faults.duplicates {
                frames.push(Frame::Event(event.clone()));
            }
            frames.push(Frame::Event(event));
        }
        frames
    }

    async fn session(
        self: Arc<Self>,
        mut frames: Streaming<ConnectRequest>,
        out: Out,
        mut follows: HashMap<String, u64>,
    ) {
        let (mut changed, mut disconnect) = (self.changed.subscribe(), self.disconnect.subscribe());
        changed.mark_changed();
        loop {
            let responses = tokio::select! {
                frame = frames.message() => match frame {
                    Ok(Some(ConnectRequest { frame: Some(frame) })) => match self.respond(frame, &mut follows) {
                        Some(responses) => responses,
                        None => return,
                    },
                    _ => return,
                },
                _ = changed.changed() => Vec::new(),
                _ = disconnect.changed() => {
                    let last = disconnect.borrow_and_update().1.clone();
                    if let Some(reconnect) = last {
                        let _ = out.send(Ok(frame(Frame::Reconnect(reconnect)))).await;
                        tokio::time::sleep(Duration::from_millis(50)).await;
                    }
                    return;
                }
            };
            let latency = self.faults.lock().unwrap().latency;
            if !latency.is_zero() {
                tokio::time::sleep(latency).await;
            }
            let mut all = responses;
            for (room, next) in &mut follows {
                all.extend(self.pump(room, next));
            }
            for response in all {
                if out.send(Ok(frame(response))).await.is_err() {
                    return;
                }
            }
        }
    }

    fn respond(&self, request: connect_request::Frame, follows: &mut HashMap<String, u64>) -> Option<Vec<Frame>> {
        use connect_request::Frame as Request;
        Some(match request {
            Request::Hello(hello) => {
                self.state().hellos.push(hello.clone());
                let mute = self.faults.lock().unwrap().mute;
                let ping_interval = mute.then_some(prost_types::Duration { seconds: 0, nanos: 100_000_000 });
                let (site, routers) = self.faults.lock().unwrap().sites.clone();
                let welcome = Welcome { person: "p".into(), ping_interval, site, routers, ..Welcome::default() };
                let mut responses = vec![Frame::Welcome(welcome)];
                for cursor in hello.cursors {
                    responses.push(self.followed(&cursor.room, cursor.after_seq, follows));
                }
                responses
            }
            Request::Send(send) => return self.send(send),
            Request::Follow(follow) => {
                let head = self.events(&follow.room).len() as u64;
                let after = if follow.from_now { head } else { follow.after_seq };
                if follow.room.starts_with('f') {
                    let status = Some(status::new(Code::NotFound, "ROOM_UNKNOWN", "no such room"));
                    vec![Frame::Unfollowed(Unfollowed { room: follow.room, status })]
                } else {
                    vec![self.followed(&follow.room, after, follows)]
                }
            }
            Request::Unfollow(unfollow) => {
                follows.remove(&unfollow.room);
                vec![Frame::Unfollowed(Unfollowed { room: unfollow.room, status: None })]
            }
            Request::Ping(_) if self.faults.lock().unwrap().mute => Vec::new(),
            Request::Ping(ping) => vec![Frame::Pong(Pong { nonce: ping.nonce, ..Pong::default() })],
            Request::Call(call) => vec![self.call(&call)],
            _ => Vec::new(),
        })
    }

    fn followed(&self, room: &str, after_seq: u64, follows: &mut HashMap<String, u64>) -> Frame {
        follows.insert(room.to_owned(), after_seq);
        let head_seq = self.events(room).len() as u64;
        Frame::Followed(Followed { room: room.into(), after_seq, head_seq })
    }
}

fn frame(frame: Frame) -> ConnectResponse {
    ConnectResponse { frame: Some(frame) }
}

struct Service(Arc<Fake>);

#[tonic::async_trait]
impl SessionService for Service {
    type ConnectStream = Pin<Box<dyn Stream<Item = Result<ConnectResponse, Status>> + std::marker::Send>>;

    async fn connect(
        &self,
        request: Request<Streaming<ConnectRequest>>,
    ) -> Result<Response<Self::ConnectStream>, Status> {
        if let Some(code) = self.0.faults.lock().unwrap().proxy.pop() {
            return Err(Status::new(code, "grpc-status header missing"));
        }
        let mut frames = request.into_inner();
        let Some(ConnectRequest { frame: Some(connect_request::Frame::Hello(hello)) }) = frames.message().await? else {
            return Err(status::new(Code::InvalidArgument, "HELLO_MISSING", "the first frame must be hello").into());
        };
        let valid_token = self.0.faults.lock().unwrap().token.clone();
        if valid_token.is_some_and(|valid_token| valid_token != hello.token) {
            return Err(status::new(Code::Unauthenticated, "TOKEN_EXPIRED", "the token has expired").into());
        }
        let (out, responses) = mpsc::channel(8);
        let fake = self.0.clone();
        let mut follows = HashMap::new();
        let welcome = fake.respond(connect_request::Frame::Hello(hello), &mut follows).unwrap();
        tokio::spawn(async move {
            for response in welcome {
                let _ = out.send(Ok(frame(response))).await;
            }
            fake.session(frames, out, follows).await;
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(responses))))
    }
}
