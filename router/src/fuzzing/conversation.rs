//! A session without a connection, hubs or nodes.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use hansard_domain::{PersonId, RoomId};
use hansard_proto::cluster::v1::HistoryPage;
use hansard_proto::v1::{Call, ConnectResponse};
use hansard_router_base::inbox::SoftEvent;
use hansard_router_base::limits::Rates;
use hansard_router_base::pace::{MessageRates, Pace};
use hansard_router_base::principal::Principal;
use hansard_router_session::codec::Codec;
use hansard_router_session::hub::Read;
use hansard_router_session::session::{Admission, Effect, Page, PageRequest, Rings, Session};
use tokio::time::Instant;

/// A simulated client session with a router that has no nodes. It takes frames and returns the router's actions.
pub struct Conversation {
    session: Session,
    codec: Codec,
    now: Instant,
    /// Pending page requests, oldest first.
    pages: VecDeque<PageRequest>,
}

#[derive(Debug)]
pub enum RouterAction {
    /// The router proposes a change to a node.
    Propose,
    Call(Call),
    /// The router reads a page of a room's history.
    Page(RoomId),
    /// The router publishes the client's presence or typing. Holds the frame that others receive, or `None` for typing.
    Broadcast(Option<ConnectResponse>),
    Respond(ConnectResponse),
    /// The router ends the session. Holds the final frame, if there is one.
    End(Option<ConnectResponse>),
}

struct NoRings;

impl Rings for NoRings {
    fn read(&self, _room: RoomId, _cursor: u64, _max: usize) -> Read {
        Read::NotReady
    }
}

impl Conversation {
    /// Creates a session that accepts every token. Frames are JSON if `json` is set, and protobuf otherwise.
    pub fn new(json: bool) -> Self {
        let now = Instant::now();
        let codec = if json { Codec::Json } else { Codec::Proto };
        Self { session: Session::new(now, &Rates::default()), codec, now, pages: VecDeque::new() }
    }

    /// Handles an encoded client frame, and returns the router's actions.
    pub fn handle_frame(&mut self, frame: &[u8]) -> Vec<RouterAction> {
        let mut effects = Vec::new();
        self.session.on_frame(self.now, self.codec.decode(frame), &mut effects);
        if effects.iter().any(|effect| matches!(effect, Effect::Admit(_))) {
            self.session.on_admitted(self.now, Ok(self.admission()), &mut effects);
        }
        self.actions(effects)
    }

    /// Answers the oldest pending page request with this page. Does nothing if none is pending.
    pub fn page(&mut self, page: &HistoryPage) -> Vec<RouterAction> {
        let Some(request) = self.pages.pop_front() else { return vec![] };
        let mut effects = Vec::new();
        self.session.on_page(self.now, request, Ok(Page::from_wire(request.room, page)), &mut effects);
        self.actions(effects)
    }

    fn actions(&mut self, mut effects: Vec<Effect>) -> Vec<RouterAction> {
        self.session.pump(usize::MAX, &NoRings, &mut effects);
        effects.into_iter().filter_map(|effect| self.action(effect)).collect()
    }

    /// Encodes a frame as it would be sent to the client.
    pub fn encode(&self, frame: ConnectResponse) -> Vec<u8> {
        frame.frame.map(|frame| self.codec.encode(frame).to_vec()).unwrap_or_default()
    }

    fn admission(&self) -> Admission {
        let principal = Principal {
            person: PersonId::from_bytes([7; 16]),
            epoch: 0,
            operator: false,
            issuer: Arc::from("issuer"),
            token_id: None,
            issued_s: 0,
            expires_s: 4_000_000_000,
            scopes: hansard_router_base::principal::Scopes::ALL,
            notice: 0,
            program: false,
            owner: None,
        };
        Admission {
            principal: principal.into(),
            rate: Arc::new(Mutex::new(Pace::new(&Rates::default(), &MessageRates::default(), self.now))),
            session: "session".to_owned(),
            alternates: Default::default(),
            for_load_tests: false,
            has_homes: false,
        }
    }

    fn action(&mut self, effect: Effect) -> Option<RouterAction> {
        let response = |frame| ConnectResponse { frame: Some(frame) };
        Some(match effect {
            Effect::Propose(..) => RouterAction::Propose,
            Effect::Call(call) => RouterAction::Call(call),
            Effect::Page(request) => {
                self.pages.push_back(request);
                RouterAction::Page(request.room)
            }
            Effect::Typing(_) => RouterAction::Broadcast(None),
            Effect::Presence { availability, answer_at_s } => {
                // Render the presence as another user's session would receive it, using this session as a stand-in.
                let soft = SoftEvent::Presence { person: PersonId::from_bytes([8; 16]), availability, answer_at_s };
                let mut effects = Vec::new();
                self.session.on_soft(soft, &mut effects);
                let frame = effects.into_iter().find_map(|effect| match effect {
                    Effect::SendPresence(presence) => Some(presence.frame()),
                    _ => None,
                });
                RouterAction::Broadcast(frame.map(response))
            }
            Effect::Send(frame) => RouterAction::Respond(response(*frame)),
            Effect::SendPresence(presence) => RouterAction::Respond(response(presence.frame())),
            Effect::End(end) => RouterAction::End(end.reconnect_frame().map(response)),
            Effect::Admit(_)
            | Effect::Attach(..)
            | Effect::Detach(_)
            | Effect::ObservedMembers(..)
            | Effect::Probe
            | Effect::Refused(_)
            | Effect::Ack(..)
            | Effect::Event(_) => return None,
        })
    }
}
