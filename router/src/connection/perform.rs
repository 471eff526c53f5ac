//! Performs a session's effects.

mod attach;

use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use hansard_domain::{Action, RoomId};
use hansard_proto::cluster::v1::HistoryPages;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{Pong, Welcome};
use hansard_router_base::directory::NoticeStanding;
use hansard_router_base::inbox::{Inbox, ProposalOutcome};
use hansard_router_base::metrics::Metrics;
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::pace::Pace;
use hansard_router_base::principal::Principal;
use hansard_router_base::reason;
use hansard_router_base::requests::proposal::{Committed, Proposal};
use hansard_router_base::trace;
use hansard_router_base::upstream::{Caller, Conn, FailedAttempt};
use hansard_router_session::codec::Tag;
use hansard_router_session::codec::spelling::Spelling;
use hansard_router_session::hub::Read;
use hansard_router_session::session::{Admission, Effect, End, Page, PageRequest, Rings, Secret, Session};
use hansard_runtime::telemetry;
use tokio::time::Instant;
use tonic::Code;
use tracing::Instrument;

use self::attach::Snapshot;
use super::calls::Calls;
use super::flights::{Flight, Flights};
use super::{Connection, Outbound, pages};
use crate::edge::Edge;
use crate::read_turns::{self, QueuePosition, ReadKind};
use crate::{notice, unary};

/// Whether the proposal was a read mark, and the result of committing it.
type Commit = (bool, Result<Committed, Status>);

enum Done {
    Admitted(Result<Admission, Status>),
    Committed(Tag, Commit),
    /// The reply to a call, with the bytes that were reserved for it.
    Reply(u64, usize, Result<(prost_types::Any, bool), Status>),
    Page(PageRequest, Result<Page, Status>),
    /// The reply to a batch of first pages. A request without a page needs a call of its own.
    FirstPages(Vec<PageRequest>, Result<HistoryPages, Status>),
    /// The wait for the session's turn to read has ended. Holds its place in the queue if the wait timed out.
    ReadTurn(ReadKind, Option<QueuePosition>),
    /// The session may send the presence of the rooms in `Work::without_presence`.
    SnapshotTurn,
}

/// A session's progress through one queue of [`read_turns`].
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReadTurn {
    NotRequested,
    Waiting,
    Granted,
}

/// A session's pending asynchronous work.
#[derive(Default)]
struct Work {
    futures: FuturesUnordered<BoxFuture<'static, Done>>,
    /// Whether a future has been added since `futures` was last polled.
    unpolled: bool,
    flights: Flights,
    calls: Calls,
    /// The reads that wait for the session's turn. The session's limits on calls and pages bound their number.
    deferred: Vec<Effect>,
    /// The first pages that follows have just requested. They are read together.
    first_pages: Vec<PageRequest>,
    /// The attached rooms whose members' presence has not been sent yet.
    without_presence: Vec<RoomId>,
    /// Node links that have newly queued proposals, and whose writers have not been woken yet.
    queued: Vec<Arc<Conn>>,
}

/// Performs the effects of one session, and tracks the work that they start.
pub(super) struct Performer {
    pub(super) connection: Arc<Connection>,
    pub(super) inbox: Arc<Inbox>,
    /// `None` while no work is pending.
    work: Option<Box<Work>>,
    principal: Option<Arc<Principal>>,
    /// The user's rate limiter, shared by all their sessions.
    pace: Option<Arc<Mutex<Pace>>>,
    /// Reading from the client is paused until this time, because the user has exceeded their write rate or filled a
    /// queue.
    pub(super) paused: Option<Instant>,
    /// Indexed by [`ReadKind`].
    read_turns: [ReadTurn; 2],
    snapshot: Snapshot,
}

impl Performer {
    pub(super) fn new(connection: Arc<Connection>) -> Self {
        let inbox = Arc::new(Inbox::new(connection.edge.sessions.next_number()));
        Self {
            connection,
            inbox,
            work: None,
            principal: None,
            pace: None,
            paused: None,
            read_turns: [ReadTurn::NotRequested; 2],
            snapshot: Snapshot::NotNeeded,
        }
    }

    /// Performs all effects. If the session ended, returns its `End`, which is always the last effect.
    pub(super) fn perform(&mut self, effects: &mut Vec<Effect>, out: &mut Outbound) -> Option<End> {
        let end = self.perform_all(effects, out);
        self.read_first_pages();
        if end.is_none() {
            self.continue_snapshot(out);
        }
        // Wake each link's writer only once, now that all proposals are queued.
        self.work.iter_mut().flat_map(|work| work.queued.drain(..)).for_each(|conn| conn.kick());
        end
    }

    /// Passes the results of all finished work to the session.
    pub(super) fn poll_work(&mut self, cx: &mut Context<'_>, session: &mut Session, effects: &mut Vec<Effect>) {
        while let Some(work) = &mut self.work {
            work.unpolled = false;
            let Poll::Ready(Some(done)) = work.futures.poll_next_unpin(cx) else { break };
            self.done(done, session, effects);
        }
    }

    /// Frees the work state if no work is pending. Returns whether there is work that has never been polled.
    pub(super) fn release_if_idle(&mut self) -> bool {
        self.work.take_if(|work| work.futures.is_empty() && work.flights.is_empty() && work.calls.is_empty());
        self.work.as_ref().is_some_and(|work| work.unpolled)
    }

    fn work(&mut self) -> &mut Work {
        self.work.get_or_insert_default()
    }

    fn start(&mut self, future: impl Future<Output = Done> + Send + 'static) {
        let work = self.work();
        work.futures.push(Box::pin(future));
        work.unpolled = true;
    }

    fn perform_all(&mut self, effects: &mut Vec<Effect>, out: &mut Outbound) -> Option<End> {
        for effect in effects.drain(..) {
            if let Some(kind) = self.awaited_turn(&effect) {
                self.defer(kind, effect);
                continue;
            }
            match effect {
                Effect::Send(mut frame) => {
                    if let Frame::Welcome(Welcome { alone, feature_level, .. })
                    | Frame::Pong(Pong { alone, feature_level, .. }) = &mut *frame
                    {
                        *feature_level = u32::try_from(self.connection.edge.directory().feature_level()).unwrap_or(0);
                        *alone = self.connection.edge.office_isolation();
                    }
                    out.push(self.connection.codec.encode_bounded(*frame));
                }
                Effect::Ack(tag, committed) => out.push(self.connection.codec.ack(tag, committed)),
                Effect::SendPresence(presence) => out.push(self.connection.codec.presence(presence)),
                Effect::Event(event) => out.push(event.encoded(self.connection.codec)),
                Effect::Admit(token) => self.admit(token),
                Effect::Propose(proposal, spelling) => self.propose(proposal, spelling),
                Effect::Probe => out.probe = true,
                Effect::Call(call) => self.work().calls.push(call),
                Effect::Page(request) if request.is_first => self.work().first_pages.push(request),
                Effect::Page(request) => self.page(request),
                Effect::Attach(room, joins) => self.attach(room, joins, out),
                Effect::Detach(room) => self.detach(room),
                Effect::End(end) => return Some(end),
                effect => self.perform_sync(effect),
            }
        }
        None
    }

    /// Performs an effect that completes synchronously. Does nothing if the session is not authenticated.
    fn perform_sync(&self, effect: Effect) {
        let (edge, Some(who)) = (&self.connection.edge, &self.principal) else { return };
        match effect {
            Effect::ObservedMembers(room, seq, people) => edge.presence.observe_members(room, who.person, seq, people),
            Effect::Typing(_) | Effect::Presence { .. } if edge.presence.is_disabled => {}
            Effect::Typing(room) => edge.typing(room, who.person),
            Effect::Presence { availability, answer_at_s } => edge.presence.set(who.person, availability, answer_at_s),
            Effect::Refused(status) => edge.refusals().add(who, &status),
            _ => {}
        }
    }

    fn done(&mut self, done: Done, session: &mut Session, effects: &mut Vec<Effect>) {
        match done {
            Done::Admitted(result) => {
                if let Ok(admission) = &result {
                    self.principal = Some(admission.principal.clone());
                    self.pace = Some(admission.rate.clone());
                }
                session.on_admitted(Instant::now(), result, effects);
            }
            Done::Committed(tag, commit) => self.committed(tag, commit, session, effects),
            Done::Reply(id, reserve, result) => {
                self.work().calls.release(reserve);
                session.on_reply(id, result, effects);
            }
            Done::Page(request, result) => session.on_page(Instant::now(), request, result, effects),
            Done::FirstPages(requests, reply) => {
                let now = Instant::now();
                for (index, request) in requests.into_iter().enumerate() {
                    match reply.as_ref().map(|pages| pages.results.get(index)?.page.as_ref()) {
                        Ok(None) => self.page(request),
                        Ok(Some(page)) => {
                            session.on_page(now, request, Ok(Page::from_wire(request.room, page)), effects)
                        }
                        Err(status) => session.on_page(now, request, Err(status.clone()), effects),
                    }
                }
            }
            Done::SnapshotTurn => self.snapshot = Snapshot::Due,
            Done::ReadTurn(kind, None) => {
                self.read_turns[..=kind as usize].fill(ReadTurn::Granted);
                // The reads that still need a turn are deferred again.
                effects.extend(std::mem::take(&mut self.work().deferred));
            }
            Done::ReadTurn(kind, Some(place)) => {
                if kind == ReadKind::Calls {
                    self.refuse_deferred_calls(session, effects);
                }
                self.wait_for_turn(kind, place);
            }
        }
    }

    /// Returns the turn that an effect must wait for, if any.
    fn awaited_turn(&self, effect: &Effect) -> Option<ReadKind> {
        let lacks = |kind: ReadKind| self.read_turns[kind as usize] != ReadTurn::Granted;
        match effect {
            Effect::Page(_) if lacks(ReadKind::Pages) => Some(ReadKind::Pages),
            Effect::Call(call) if lacks(ReadKind::Calls) && unary::is_read(&call.method) => Some(ReadKind::Calls),
            _ => None,
        }
    }

    /// Holds a read back until the session has had its turn.
    fn defer(&mut self, kind: ReadKind, read: Effect) {
        self.work().deferred.push(read);
        if self.read_turns[kind as usize] == ReadTurn::NotRequested {
            self.read_turns[kind as usize] = ReadTurn::Waiting;
            self.wait_for_turn(kind, self.connection.queue_for_reads(kind));
        }
    }

    fn wait_for_turn(&mut self, kind: ReadKind, place: QueuePosition) {
        self.start(async move { Done::ReadTurn(kind, place.wait().await) });
    }

    /// Refuses the calls that wait for the session's turn. Follows have no deadline, so their pages keep waiting.
    fn refuse_deferred_calls(&mut self, session: &mut Session, effects: &mut Vec<Effect>) {
        for read in std::mem::take(&mut self.work().deferred) {
            if let Effect::Call(call) = read {
                let refusal = read_turns::overloaded();
                Metrics::count(&self.connection.edge.metrics.refusals, &refusal);
                session.on_reply(call.id, Err(refusal), effects);
            } else {
                self.work().deferred.push(read);
            }
        }
    }

    /// Handles the nodes' responses to proposals. Commits are passed to the session, and other outcomes go to the retry
    /// logic.
    pub(super) fn on_proposal_outcomes(
        &mut self,
        outcomes: Vec<(u32, ProposalOutcome)>,
        session: &mut Session,
        effects: &mut Vec<Effect>,
    ) {
        if outcomes.is_empty() {
            return;
        }
        let now = Instant::now();
        for (number, result) in outcomes {
            let Some(flight) = self.work().flights.take(number) else { continue };
            match result {
                ProposalOutcome::Committed(committed) => {
                    let took = now - flight.ticket.started;
                    self.connection.edge.upstream.record_first_attempt_commit(&flight.proposal, took);
                    self.committed(flight.tag, (is_read_mark(&flight.proposal), Ok(committed)), session, effects);
                }
                ProposalOutcome::Other(result) => {
                    let Flight { tag, proposal, ticket, span } = flight;
                    self.retry(tag, proposal, ticket.into_failed_attempt(*result), span);
                }
            }
        }
    }

    fn committed(&self, tag: Tag, (mark, result): Commit, session: &mut Session, effects: &mut Vec<Effect>) {
        if let (true, Ok(committed), Some(who)) = (mark, &result, &self.principal) {
            let mark = OwnUpdate::ReadMark { room: tag.room, seq: committed.seq };
            self.connection.edge.notify_own_sessions(who.person, Some(self.inbox.session), mark);
        }
        session.on_committed(tag, result, effects);
    }

    /// Releases everything that the session held.
    pub(super) fn leave(&mut self, session: &Session) {
        self.inbox.abandon();
        for flight in self.work.iter_mut().flat_map(|work| work.flights.drain()) {
            telemetry::fail(&flight.span, "SESSION_ENDED");
            flight.ticket.conn.forget(flight.ticket.call);
        }
        for room in session.follows().into_iter().flat_map(|follows| follows.rooms()) {
            self.connection.edge.hubs.detach(room, self.inbox.session, self.connection.edge.upstream.as_ref());
        }
        if let Some(person) = self.connection.edge.sessions.leave(self.inbox.session) {
            self.connection.edge.presence.on_last_session_closed(person);
        }
    }

    fn admit(&mut self, Secret(token): Secret) {
        let (connection, inbox) = (self.connection.clone(), self.inbox.clone());
        self.start(async move { Done::Admitted(admit(&connection, inbox, &token).await) });
    }

    /// Queues a proposal, in the order in which the client sent it.
    fn propose(&mut self, proposal: Proposal, spelling: Spelling) {
        let (Some(who), Some(pace)) = (&self.principal, &self.pace) else { return };
        let span = trace::proposal(Some(&proposal.request));
        if let Some(wait) = self.connection.edge.paced(who, pace, &proposal.action) {
            span.record("paused_ms", wait.as_secs_f64() * 1e3);
            self.paused = self.paused.max(Some(Instant::now() + wait));
        }
        let (tag, started) = (Tag { request: proposal.request, room: proposal.room, spelling }, Instant::now());
        let traceparent = telemetry::traceparent(&span);
        let work = self.work.get_or_insert_default();
        let number = work.flights.number();
        let caller = Caller::Session(self.inbox.clone(), number);
        match self.connection.edge.upstream.submit(who, &proposal, traceparent.as_deref(), started, caller) {
            Ok(ticket) => {
                if !work.queued.iter().any(|conn| Arc::ptr_eq(conn, &ticket.conn)) {
                    work.queued.push(ticket.conn.clone());
                }
                work.flights.put(number, Flight { tag, proposal, ticket, span });
            }
            Err(first) => {
                work.flights.take(number);
                self.retry(tag, proposal, first, span);
            }
        }
    }

    /// Retries a proposal whose first attempt failed, or reports why it cannot be retried.
    fn retry(&mut self, tag: Tag, proposal: Proposal, first: FailedAttempt, span: tracing::Span) {
        let Some(who) = self.principal.clone() else { return };
        if first.is_overloaded() {
            // A client that ignores the retry delay would otherwise keep the router busy with refusing it.
            self.paused = self.paused.max(Some(Instant::now() + status::DEFAULT_RETRY));
        }
        let (edge, mark) = (self.connection.edge.clone(), is_read_mark(&proposal));
        let work =
            async move { Done::Committed(tag, (mark, edge.upstream.propose(&who, proposal, Some(first)).await)) };
        self.start(work.instrument(span));
    }

    /// Starts the queued calls whose replies fit into the outbound queue.
    pub(super) fn start_calls(&mut self, out: &Outbound) {
        while let Some((call, reserve)) = self.work.as_mut().and_then(|work| work.calls.start(out.bytes())) {
            self.call(call, reserve);
        }
    }

    fn call(&mut self, call: hansard_proto::v1::Call, reserve: usize) {
        let Some(who) = self.principal.clone() else { return };
        let (edge, session) = (self.connection.edge.clone(), self.inbox.session);
        // Trace only known method names: any other name is arbitrary text from the caller.
        let span = tracing::debug_span!("call", method = unary::method(&call.method).unwrap_or("unknown"));
        let work = async move {
            let result = unary::call_any(&edge, &who, session, &call.method, call.body).await;
            Done::Reply(call.id, reserve, result.inspect_err(|error| trace::fail(&tracing::Span::current(), error)))
        };
        self.start(work.instrument(span));
    }

    fn page(&mut self, request: PageRequest) {
        let Some(who) = self.principal.clone() else { return };
        let edge = self.connection.edge.clone();
        let work = async move { Done::Page(request, pages::read(&edge, &who, request).await) };
        self.start(work.instrument(tracing::debug_span!("replay")));
    }

    /// Reads the requested first pages with one call to each node.
    fn read_first_pages(&mut self) {
        let Some(work) = self.work.as_mut().filter(|work| !work.first_pages.is_empty()) else { return };
        let requests = std::mem::take(&mut work.first_pages);
        let Some(who) = self.principal.clone() else { return };
        let edge = self.connection.edge.clone();
        let reads = requests.into_iter().map(|request| (request, request.room, pages::to_wire(request)));
        let (batches, others) = edge.upstream.batch_histories(reads);
        others.into_iter().for_each(|request| self.page(request));
        for batch in batches {
            let (edge, who) = (edge.clone(), who.clone());
            let work = async move {
                let reply = edge.upstream.read_histories(&who, &batch).await;
                Done::FirstPages(batch.tags, reply)
            };
            self.start(work.instrument(tracing::debug_span!("replay")));
        }
    }
}

fn is_read_mark(proposal: &Proposal) -> bool {
    matches!(proposal.action, Action::MarkRead { .. })
}

async fn admit(connection: &Connection, inbox: Arc<Inbox>, token: &str) -> Result<Admission, Status> {
    let Connection { edge, peer, carrier, .. } = connection;
    let mut principal = edge.admission.authenticate_hello(token, &peer.host()).await?;
    if !principal.scopes.chat {
        let text = "this token cannot open sessions: create one with the scope \"chat\"";
        return Err(status::new(Code::PermissionDenied, reason::SCOPE_MISSING, text));
    }
    notice::check(edge.directory(), &edge.upstream, &principal).await?;
    if let NoticeStanding::Until(until_s) = edge.directory().notice_standing(&principal) {
        principal.expires_s = principal.expires_s.min(until_s);
    }
    let (session, principal) = (inbox.session, Arc::new(principal));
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
        alternates: match carrier.is_websocket() {
            true => edge.upstream.ws_alternates(),
            false => edge.upstream.alternates(),
        },
        for_load_tests: edge.directory().is_for_load_tests(),
        has_homes: edge.directory().has_homes(),
        principal,
    })
}

/// Generates a session id that is unique enough to find the session in the logs of all routers.
fn session_name(edge: &Edge, session: u64) -> String {
    format!("{:08x}-{session}", edge.entropy().next_u64() >> 32)
}

impl Rings for Performer {
    fn read(&self, room: RoomId, cursor: u64, max: usize) -> Read {
        self.connection.edge.hubs.read(room, self.inbox.session, cursor, max)
    }
}
