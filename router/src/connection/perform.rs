//! Performs a session's effects.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use hansard_domain::{Action, RoomId};
use hansard_proto::cluster::v1::ReadHistory;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::convert::bytes;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router_base::directory::{NoticeStanding, Target};
use hansard_router_base::inbox::{Inbox, ProposalOutcome};
use hansard_router_base::limits::{PAGE_BYTES, PAGE_ENTRIES};
use hansard_router_base::metrics::Carrier;
use hansard_router_base::own_news::OwnNews;
use hansard_router_base::pace::Pace;
use hansard_router_base::principal::Principal;
use hansard_router_base::requests::proposal::{Committed, Proposal};
use hansard_router_base::upstream::{Caller, Conn, FailedTry};
use hansard_router_base::{reason, refuse};
use hansard_router_session::codec::spelling::Spelling;
use hansard_router_session::codec::{Codec, Tag};
use hansard_router_session::hub::Read;
use hansard_router_session::session::{Admission, Effect, End, Page, PageRequest, Rings, Secret, Session};
use hansard_runtime::net::PeerInfo;
use hansard_runtime::telemetry;
use prometheus_client::metrics::counter::Counter;
use tokio::time::Instant;
use tonic::Code;
use tracing::Instrument;

use super::Outbound;
use super::calls::Calls;
use super::flights::{Flight, Flights};
use crate::edge::Edge;
use crate::{notice, unary};

/// How long a connection tries to say why it ends.
pub(super) const LAST_WORDS: Duration = Duration::from_secs(2);

/// Whether the proposal was a read mark, and the result of committing it.
pub(super) type Commit = (bool, Result<Committed, Status>);

/// The result of a finished asynchronous operation.
pub(super) enum Done {
    Admitted(Result<Admission, Status>),
    Committed(Tag, Commit),
    /// The reply to a call, with the bytes that were reserved for it.
    Reply(u64, usize, Result<prost_types::Any, Status>),
    Page(PageRequest, Result<Page, Status>),
}

/// Performs the effects of one session, and keeps the work that they have started.
pub(super) struct Performer {
    pub(super) edge: Arc<Edge>,
    pub(super) inbox: Arc<Inbox>,
    pub(super) work: FuturesUnordered<BoxFuture<'static, Done>>,
    pub(super) frames_out: Counter,
    flights: Flights,
    calls: Calls,
    /// Links with proposals that are not on their way yet.
    queued: Vec<Arc<Conn>>,
    codec: Codec,
    peer: PeerInfo,
    websocket: bool,
    principal: Option<Arc<Principal>>,
    /// The person's rate limiter, shared by all their sessions.
    pace: Option<Arc<Mutex<Pace>>>,
    /// Reading from the client is paused until this time, because the person has exceeded their write rate.
    pub(super) paused: Option<Instant>,
}

impl Performer {
    pub(super) fn new(edge: Arc<Edge>, peer: PeerInfo, codec: Codec, carrier: &Carrier) -> Self {
        let inbox = Arc::new(Inbox::new(edge.sessions.number()));
        let frames_out = edge.metrics.frames_out.get_or_create_owned(carrier);
        let (flights, calls, queued) = (Flights::default(), Calls::default(), Vec::new());
        let (work, websocket) = (FuturesUnordered::new(), carrier.is_websocket());
        let (principal, pace, paused) = (None, None, None);
        Self { edge, inbox, work, frames_out, flights, calls, queued, codec, peer, websocket, principal, pace, paused }
    }

    /// Does all effects; returns the end, which is the last of them.
    pub(super) fn perform(&mut self, effects: &mut Vec<Effect>, out: &mut Outbound) -> Option<End> {
        let end = self.perform_all(effects, out);
        // Now that all of them are queued: each link's writer is woken once.
        self.queued.drain(..).for_each(|conn| conn.kick());
        end
    }

    fn perform_all(&mut self, effects: &mut Vec<Effect>, out: &mut Outbound) -> Option<End> {
        for effect in effects.drain(..) {
            match effect {
                Effect::Send(frame) => out.push(self.codec.encode_bounded(*frame)),
                Effect::Ack(tag, committed) => out.push(self.codec.ack(tag, committed)),
                Effect::Event(event) => out.push(event.encoded(self.codec)),
                Effect::Admit(token) => self.admit(token),
                Effect::Propose(proposal, spelling) => self.propose(proposal, spelling),
                Effect::Probe => out.probe = true,
                Effect::Call(call) => self.calls.push(call),
                Effect::Page(request) => self.page(request),
                Effect::End(end) => return Some(end),
                effect => self.tell(effect),
            }
        }
        None
    }

    /// Effects that are done at once, for an admitted person.
    fn tell(&self, effect: Effect) {
        let (edge, Some(who)) = (&self.edge, &self.principal) else { return };
        match effect {
            Effect::Attach(room) => edge.presence.attach(room, who.person, &self.inbox),
            Effect::Saw(room, seq, people) => edge.presence.saw(room, who.person, seq, people),
            Effect::Detach(room) => edge.hubs.detach(room, self.inbox.session, edge.upstream.as_ref()),
            Effect::Typing(room) => edge.typing(room, who.person),
            Effect::Presence { availability, answer_at_s } => edge.presence.set(who.person, availability, answer_at_s),
            Effect::Refused(status) => edge.refusals.add(who, &status),
            _ => {}
        }
    }

    /// Tells the session of something that is done.
    pub(super) fn done(&mut self, done: Done, session: &mut Session, effects: &mut Vec<Effect>) {
        match done {
            Done::Admitted(answer) => {
                if let Ok(admission) = &answer {
                    self.principal = Some(Arc::new(admission.principal.clone()));
                    self.pace = Some(admission.rate.clone());
                }
                session.on_admitted(Instant::now(), answer, effects);
            }
            Done::Committed(tag, commit) => self.committed(tag, commit, session, effects),
            Done::Reply(id, reserve, answer) => {
                self.calls.answered(reserve);
                session.on_reply(id, answer, effects);
            }
            Done::Page(request, answer) => session.on_page(Instant::now(), request, answer, effects),
        }
    }

    /// Tells the session what nodes answered its proposals, or tries those again that were not committed.
    pub(super) fn answered(
        &mut self,
        answers: Vec<(u32, ProposalOutcome)>,
        session: &mut Session,
        effects: &mut Vec<Effect>,
    ) {
        if answers.is_empty() {
            return;
        }
        let now = Instant::now();
        for (number, answer) in answers {
            let Some(flight) = self.flights.take(number) else { continue };
            match answer {
                ProposalOutcome::Committed(committed) => {
                    self.edge.upstream.submitted(now - flight.started);
                    self.committed(flight.tag, (is_mark(&flight.proposal), Ok(committed)), session, effects);
                }
                ProposalOutcome::Otherwise(answer) => {
                    let Flight { tag, proposal, started, ticket, span } = flight;
                    self.go_on(tag, proposal, started, ticket.first(*answer), span);
                }
            }
        }
    }

    fn committed(&self, tag: Tag, (mark, answer): Commit, session: &mut Session, effects: &mut Vec<Effect>) {
        if let (true, Ok(committed), Some(who)) = (mark, &answer, &self.principal) {
            let mark = OwnNews::ReadMark { room: tag.room, seq: committed.seq };
            self.edge.tell_own(who.person, Some(self.inbox.session), mark);
        }
        session.on_committed(tag, answer, effects);
    }

    /// The rings that this session reads.
    pub(super) fn rings(&self) -> impl Rings + use<> {
        HubRings { edge: self.edge.clone(), session: self.inbox.session }
    }

    /// Releases everything that the session held.
    pub(super) fn leave(&mut self, session: &Session) {
        self.flights.drain().for_each(|flight| flight.ticket.conn.forget(flight.ticket.call));
        for room in session.follows().into_iter().flat_map(|follows| follows.rooms()) {
            self.edge.hubs.detach(room, self.inbox.session, self.edge.upstream.as_ref());
        }
        if let Some(person) = self.edge.sessions.leave(self.inbox.session) {
            self.edge.presence.gone(person);
        }
    }

    fn admit(&self, Secret(token): Secret) {
        let (edge, inbox, peer, websocket) = (self.edge.clone(), self.inbox.clone(), self.peer.clone(), self.websocket);
        self.work.push(Box::pin(async move { Done::Admitted(admit(&edge, inbox, &peer, &token, websocket).await) }));
    }

    /// Queues a proposal, in the order in which the client sent it.
    fn propose(&mut self, proposal: Proposal, spelling: Spelling) {
        let (Some(who), Some(pace)) = (&self.principal, &self.pace) else { return };
        if let Some(wait) = self.edge.paced(who, pace, &proposal.action) {
            self.paused = Some(Instant::now() + wait);
        }
        let (tag, started) = (Tag { request: proposal.request, room: proposal.room, spelling }, Instant::now());
        let proposal = self.edge.upstream.as_sent(proposal);
        let span = tracing::debug_span!("propose");
        let traceparent = telemetry::traceparent(&span);
        let number = self.flights.number();
        let caller = Caller::Session(self.inbox.clone(), number);
        match self.edge.upstream.submit(who, &proposal, traceparent.as_deref(), started, caller) {
            Ok(ticket) => {
                if !self.queued.iter().any(|conn| Arc::ptr_eq(conn, &ticket.conn)) {
                    self.queued.push(ticket.conn.clone());
                }
                self.flights.put(number, Flight { tag, proposal, started, ticket, span });
            }
            Err(first) => {
                self.flights.take(number);
                self.go_on(tag, proposal, started, first, span);
            }
        }
    }

    /// Retries a proposal whose first attempt failed, or reports why it cannot be retried.
    fn go_on(&self, tag: Tag, proposal: Proposal, started: Instant, first: FailedTry, span: tracing::Span) {
        let Some(who) = self.principal.clone() else { return };
        let (edge, mark) = (self.edge.clone(), is_mark(&proposal));
        let work =
            async move { Done::Committed(tag, (mark, edge.upstream.go_on(&who, proposal, started, first).await)) };
        self.work.push(Box::pin(work.instrument(span)));
    }

    /// Starts the queued calls whose replies fit into the outbound queue.
    pub(super) fn start_calls(&mut self, out: &Outbound) {
        while let Some((call, reserve)) = self.calls.start(out.bytes()) {
            self.call(call, reserve);
        }
    }

    fn call(&self, call: hansard_proto::v1::Call, reserve: usize) {
        let Some(who) = self.principal.clone() else { return };
        let (edge, session) = (self.edge.clone(), self.inbox.session);
        // Trace only known method names: any other name is arbitrary text from the caller.
        let span = tracing::debug_span!("call", method = unary::method(&call.method).unwrap_or("unknown"));
        let work = async move {
            let answer = unary::call_any(&edge, &who, session, &call.method, call.body).await;
            Done::Reply(call.id, reserve, answer)
        };
        self.work.push(Box::pin(work.instrument(span)));
    }

    fn page(&self, request: PageRequest) {
        let Some(who) = self.principal.clone() else { return };
        let edge = self.edge.clone();
        let work = async move { Done::Page(request, page(&edge, &who, request).await) };
        self.work.push(Box::pin(work.instrument(tracing::debug_span!("replay"))));
    }
}

fn is_mark(proposal: &Proposal) -> bool {
    matches!(proposal.action, Action::MarkRead { .. })
}

async fn admit(
    edge: &Edge,
    inbox: Arc<Inbox>,
    peer: &PeerInfo,
    token: &str,
    websocket: bool,
) -> Result<Admission, Status> {
    let checked = edge.identity.auth.check(token, &peer.host()).await?;
    let mut principal = edge.identity.auth.identify(checked, &edge.upstream).await?;
    if !principal.scopes.chat {
        let text = "this token may not be used for sessions: make one with the scope \"chat\"";
        return Err(status::new(Code::PermissionDenied, reason::SCOPE_MISSING, text));
    }
    notice::check(&edge.directory, &edge.upstream, &principal).await?;
    if let NoticeStanding::Until(until_s) = edge.directory.judge(&principal) {
        principal.expires_s = principal.expires_s.min(until_s);
    }
    let session = inbox.session;
    edge.sessions.enter(principal.clone(), inbox)?;
    // Check again: a revocation that arrived before the session was registered would have missed it.
    if let Err(error) = edge.identity.auth.check_revoked(&principal, 0) {
        edge.sessions.leave(session);
        return Err(error.into_status());
    }
    peer.admittance.admit();
    Ok(Admission {
        rate: edge.sessions.rate(principal.person),
        session: session_name(edge, session),
        alternates: match websocket {
            true => edge.directory.ws_alternates(&edge.advertise_ws),
            false => edge.directory.alternates(&edge.advertise),
        },
        principal,
    })
}

/// Unique enough to find a session in the logs of all routers.
fn session_name(edge: &Edge, session: u64) -> String {
    format!("{:08x}-{session}", edge.entropy.next_u64() >> 32)
}

async fn page(edge: &Edge, who: &Principal, request: PageRequest) -> Result<Page, Status> {
    let PageRequest { room, after, from_now, .. } = request;
    let call = Call::ReadHistory(ReadHistory {
        room: bytes(room),
        after_seq: after,
        limit: PAGE_ENTRIES,
        limit_bytes: PAGE_BYTES,
        from_now,
        ..ReadHistory::default()
    });
    match edge.upstream.call(Some(who), Target::Room(room), call).await? {
        Outcome::History(page) => Ok(Page::from_wire(room, &page)),
        _ => Err(refuse::wrong_answer().into_status()),
    }
}

struct HubRings {
    edge: Arc<Edge>,
    session: u64,
}

impl Rings for HubRings {
    fn read(&self, room: RoomId, cursor: u64, max: usize) -> Read {
        self.edge.hubs.read(room, self.session, cursor, max)
    }
}
