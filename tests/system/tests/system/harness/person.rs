//! A user's session, through which a test sends and receives frames.

use std::{collections::VecDeque, time::Duration};

use hansard_proto::{
    rpc::Status,
    status,
    v1::{
        Ack, Call, CreateRoomRequest, CreateRoomResponse, Cursor, Event, Follow, Gap, Hello, InviteMemberRequest,
        InviteMemberResponse, JoinRoomRequest, JoinRoomResponse, Refusal, ResolvePersonRequest, ResolvePersonResponse,
        Role, Room, Send, Visibility, connect_request::Frame as Up, connect_response::Frame as Down, reply::Outcome,
    },
};

use super::{Cluster, Conn, Over, archiving::Archiving, request_id};

/// Parts of the names of the methods that read or change old messages.
const HISTORY_METHODS: [&str; 7] = ["Audit", "Edit", "History", "React", "Redact", "Search", "Thread"];

#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "a test holds few of them")]
pub enum Item {
    Event(Event),
    Gap(Gap),
}

pub struct Person {
    pub conn: Conn,
    pub id: String,
    /// Frames that arrived while the test was waiting for a different frame.
    buffered: VecDeque<Down>,
    next_call: u64,
    archiving: Archiving,
}

impl Person {
    /// Connects to a router and sends a hello.
    pub async fn connect(cluster: &Cluster, over: Over, router: usize, subject: &str) -> Person {
        Person::resume(cluster, over, router, subject, &[]).await
    }

    /// Connects, and resumes each room from its cursor.
    pub async fn resume(
        cluster: &Cluster,
        over: Over,
        router: usize,
        subject: &str,
        cursors: &[(&str, u64)],
    ) -> Person {
        let token = cluster.token(subject);
        let router = &cluster.ready.routers[router];
        let conn = Conn::open(over, router).await;
        let person = Person::hello(conn, token, cursors).await.expect("a session");
        Person { archiving: cluster.archiving.clone(), ..person }
    }

    /// Sends a hello on an open connection. The error describes why the session was refused.
    pub async fn hello(mut conn: Conn, token: String, cursors: &[(&str, u64)]) -> Result<Person, String> {
        let cursors = cursors.iter().map(|(room, seq)| Cursor { room: (*room).to_owned(), after_seq: *seq }).collect();
        conn.send(Up::Hello(Hello { token, cursors, agent: "system-test/1".to_owned() })).await;
        match conn.recv().await? {
            Down::Welcome(welcome) => Ok(Person {
                conn,
                id: welcome.person,
                buffered: VecDeque::new(),
                next_call: 1,
                archiving: Archiving::default(),
            }),
            Down::Reconnect(r) => Err(reason(&r.status.unwrap_or_default())),
            other => Err(format!("{other:?} instead of a welcome")),
        }
    }

    /// Makes a unary call over the session.
    pub async fn call<Q, A>(&mut self, method: &str, request: &Q) -> Result<A, Status>
    where
        Q: prost::Message + prost::Name,
        A: prost::Message + Default + prost::Name,
    {
        if HISTORY_METHODS.iter().any(|part| method.contains(part)) {
            self.archiving.catch_up();
        }
        let id = self.next_call;
        self.next_call += 1;
        let body = Some(status::pack(request));
        self.conn.send(Up::Call(Call { id, method: format!("hansard.v1.{method}"), body })).await;
        let reply = self.wait_for(|frame| match frame {
            Down::Reply(reply) if reply.id == id => Ok(reply),
            other => Err(other),
        });
        match reply.await.outcome.expect("an outcome") {
            Outcome::Body(any) => Ok(status::unpack(&any).expect("a body of the method's response type")),
            Outcome::Status(status) => Err(status),
        }
    }

    /// Waits for the first frame that `pick` accepts, in order of arrival. Other frames are buffered for later.
    async fn wait_for<T>(&mut self, mut pick: impl FnMut(Down) -> Result<T, Down>) -> T {
        for _ in 0..self.buffered.len() {
            let frame = self.buffered.pop_front().expect("counted");
            match pick(frame) {
                Ok(got) => {
                    return got;
                }
                Err(other) => self.buffered.push_back(other),
            }
        }
        loop {
            let frame = self.conn.recv().await.expect("the session is open");
            match pick(frame) {
                Ok(got) => return got,
                Err(other) => self.buffered.push_back(other),
            }
        }
    }

    pub async fn create_room(&mut self, name: &str, visibility: Visibility) -> Room {
        let request = CreateRoomRequest {
            request_id: request_id(),
            name: name.to_owned(),
            visibility: visibility.into(),
            ..Default::default()
        };
        let response: CreateRoomResponse = self.call("RoomService/CreateRoom", &request).await.expect("created");
        response.room.expect("a room")
    }

    pub async fn join(&mut self, room: &str) -> u64 {
        let request = JoinRoomRequest { request_id: request_id(), room: room.to_owned() };
        let response: JoinRoomResponse = self.call("RoomService/JoinRoom", &request).await.expect("joined");
        response.commit.expect("a commit").seq
    }

    pub async fn invite(&mut self, room: &str, person: &str, role: Role) -> u64 {
        let request = InviteMemberRequest {
            request_id: request_id(),
            room: room.to_owned(),
            person: person.to_owned(),
            role: role.into(),
        };
        let response: InviteMemberResponse = self.call("RoomService/InviteMember", &request).await.expect("invited");
        response.commit.expect("a commit").seq
    }

    pub async fn resolve(&mut self, subject: &str) -> String {
        let request = ResolvePersonRequest { request_id: request_id(), subject: subject.to_owned(), only_known: false };
        let response: ResolvePersonResponse =
            self.call("PersonService/ResolvePerson", &request).await.expect("resolved");
        response.person.expect("a person").id
    }

    pub async fn send_with(&mut self, request_id: &str, room: &str, text: &str) -> Result<Ack, Refusal> {
        let (id, room, text) = (request_id.to_owned(), room.to_owned(), text.to_owned());
        let send = Send { request_id: id, room, text, ..Default::default() };
        self.conn.send(Up::Send(send)).await;
        self.wait_for(|frame| match frame {
            Down::Ack(ack) if ack.request_id == request_id => Ok(Ok(ack)),
            Down::Refusal(refusal) if refusal.request_id == request_id => Ok(Err(refusal)),
            other => Err(other),
        })
        .await
    }

    /// Sends a message. Retries with the same id after an unknown outcome, or during a forced failover.
    pub async fn say(&mut self, room: &str, text: &str) -> Ack {
        let id = request_id();
        loop {
            match self.send_with(&id, room, text).await {
                Ok(ack) => return ack,
                Err(refusal) => {
                    let status = refusal.status.expect("a status");
                    let is_transient =
                        status::is_unknown_outcome(&status) || status::has_reason(&status, "RESCUE_UNDER_WAY");
                    assert!(is_transient, "refused: {status:?}");
                    tokio::time::sleep(Duration::from_millis(50)).await;
                }
            }
        }
    }

    pub async fn follow(&mut self, room: &str, after_seq: u64) {
        self.archiving.catch_up();
        self.conn
            .send(Up::Follow(Follow { room: room.to_owned(), after_seq, from_now: false, skip_joins: false }))
            .await;
    }

    pub async fn next_item(&mut self, room: &str) -> Item {
        self.wait_for(|frame| match frame {
            Down::Event(event) if event.room == room => Ok(Item::Event(event)),
            Down::Gap(gap) if gap.room == room => Ok(Item::Gap(gap)),
            other => Err(other),
        })
        .await
    }

    /// Waits for the next event of a room. Panics on a gap.
    pub async fn next_event(&mut self, room: &str) -> Event {
        match self.next_item(room).await {
            Item::Event(event) => event,
            Item::Gap(gap) => panic!("{gap:?} instead of an event"),
        }
    }

    /// Receives a room's events with the seqs `from..=to`. Panics unless each arrives once, in order, without a gap.
    pub async fn events(&mut self, room: &str, from: u64, to: u64) -> Vec<Event> {
        let mut got = Vec::new();
        for seq in from..=to {
            let event = self.next_event(room).await;
            assert_eq!(event.seq, seq, "each event once, in order");
            got.push(event);
        }
        got
    }

    /// Waits until a room's follow is refused or ends, and returns the status.
    pub async fn unfollowed(&mut self, room: &str) -> Option<Status> {
        self.wait_for(|frame| match frame {
            Down::Unfollowed(end) if end.room == room => Ok(end.status),
            Down::Refusal(refusal) if refusal.room == room && refusal.request_id.is_empty() => Ok(refusal.status),
            other => Err(other),
        })
        .await
    }

    /// Waits for a frame that `pick` accepts.
    pub async fn frame<T>(&mut self, mut pick: impl FnMut(&Down) -> Option<T>) -> T {
        self.wait_for(|frame| pick(&frame).ok_or(frame)).await
    }

    /// Returns all of a room's items that were received but not yet consumed. A ping round trip first ensures that no
    /// older frame is still in flight.
    pub async fn drain_items(&mut self, room: &str) -> Vec<Item> {
        let nonce = self.next_call;
        self.next_call += 1;
        self.conn.send(Up::Ping(hansard_proto::v1::Ping { nonce })).await;
        self.frame(|frame| matches!(frame, Down::Pong(p) if p.nonce == nonce).then_some(())).await;
        let mut items = Vec::new();
        self.buffered.retain(|frame| match frame {
            Down::Event(event) if event.room == room => {
                items.push(Item::Event(event.clone()));
                false
            }
            Down::Gap(gap) if gap.room == room => {
                items.push(Item::Gap(gap.clone()));
                false
            }
            _ => true,
        });
        items
    }
}

/// Returns the `ErrorInfo` reason of a status.
pub fn reason(status: &Status) -> String {
    status::reason_of(status).unwrap_or_default().to_owned()
}
