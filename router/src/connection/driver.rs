//! Drives one session over its transport.
//!
//! The driver never blocks on the client. Outbound frames wait in a bounded queue. At the queue's soft limit, follows
//! stay at their cursors and no pages are read. At its hard limit, no call starts and no more frames are read. A client
//! is disconnected if it reads nothing for 30 s, or too little of a large backlog. A slow client therefore costs one
//! bounded queue, and delays no other client. Reading also pauses when a client exceeds its message rate.
//!
//! An idle driver holds no buffer, no future and no timer.

use std::ops::ControlFlow;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use hansard_proto::status;
use hansard_router_base::inbox::CloseOrder;
use hansard_router_base::limits::{OUTBOUND_BYTES, OUTBOUND_FRAMES, OUTBOUND_HARD_BYTES, OUTBOUND_HARD_FRAMES};
use hansard_router_base::metrics::Metrics;
use hansard_router_base::reason;
use hansard_router_session::codec::ClientFrame;
use hansard_router_session::session::{Effect, End, Session};
use tokio::time::{Instant, Sleep, sleep_until};
use tonic::Code;

use super::perform::Performer;
use super::read_deadline::ReadDeadline;
use super::{Connection, Disconnected, Outbound, Transport};

/// Maximum frames read from a client before the session's effects run. It is small, as each frame may cause several.
const FRAMES_AT_ONCE: usize = 32;
/// Maximum live entries taken between checks of the outbound size. They hold at most 1 MiB of text.
const ENTRIES_AT_ONCE: usize = 64;
/// The maximum number of steps that a busy session runs before yielding to other tasks.
const STEPS_AT_ONCE: usize = 8;
/// How long an ended session tries to send its remaining frames and the reason for closing.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// A session and all its pending work. Dropping the driver releases the session's resources on the router.
pub(crate) struct Driver {
    session: Session,
    performer: Performer,
    outbound: Outbound,
    read_deadline: ReadDeadline,
    /// Whether the transport has buffered frames that are not flushed yet.
    unflushed: bool,
    /// The timer for deadlines that need more precision than the periodic sweep offers. `None` if there is no such
    /// deadline.
    timer: Option<Pin<Box<Sleep>>>,
    /// When the sweep wakes this session next.
    swept_at: Option<Instant>,
    closing: Option<Box<Closing>>,
}

/// The state of a connection whose session has ended, while its last frames are sent.
struct Closing {
    /// The reason for closing, until it has been passed to the transport.
    end: Option<End>,
    deadline: Instant,
}

/// How to continue after a step that did not end the session.
#[derive(PartialEq)]
enum Next {
    /// Run another step now: work remains, and no waker will signal it.
    Step,
    Wait,
}

impl Driver {
    pub(crate) fn new(connection: Arc<Connection>) -> Self {
        connection.sessions.inc();
        let session = Session::new(Instant::now(), connection.edge.sessions.rates());
        Self {
            session: if connection.carrier.is_trunk() { session.without_pings() } else { session },
            performer: Performer::new(connection),
            outbound: Outbound::default(),
            read_deadline: ReadDeadline::default(),
            unflushed: false,
            timer: None,
            swept_at: None,
            closing: None,
        }
    }

    /// Ends the session at its next poll.
    pub(crate) fn order(&self, order: CloseOrder) {
        self.performer.inbox.order(order);
    }

    /// Performs all work that is possible now. Returns `Ready` once the session has ended and the client has been
    /// notified or is unreachable.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>, transport: &mut impl Transport) -> Poll<()> {
        let mut effects = Vec::new();
        for _ in 0..STEPS_AT_ONCE {
            if self.closing.is_some() {
                return self.poll_close(cx, transport);
            }
            match self.step(cx, transport, &mut effects) {
                ControlFlow::Continue(Next::Wait) => return Poll::Pending,
                ControlFlow::Continue(Next::Step) => {}
                ControlFlow::Break(end) => self.begin_closing(end),
            }
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    }

    /// Processes pending input, performs the resulting effects, and writes. Breaks with `None` if the client
    /// disconnected.
    fn step(
        &mut self,
        cx: &mut Context<'_>,
        transport: &mut impl Transport,
        effects: &mut Vec<Effect>,
    ) -> ControlFlow<Option<End>, Next> {
        let now = Instant::now();
        let (had_room, was_reading) = (self.has_room(), self.should_read(now));
        self.take_inbox(cx, had_room, effects);
        self.performer.poll_work(cx, &mut self.session, effects);
        let Ok(unread) = self.read(cx, transport, was_reading, now, effects) else {
            return self.on_disconnected(effects);
        };
        self.tick(now, effects);
        if had_room {
            let room = OUTBOUND_FRAMES.saturating_sub(self.outbound.len());
            self.session.pump(room.min(ENTRIES_AT_ONCE), &self.performer, effects);
        }
        if let Some(end) = self.performer.perform(effects, &mut self.outbound) {
            return ControlFlow::Break(Some(end));
        }
        if let Poll::Ready(Err(Disconnected)) = self.poll_write(cx, transport) {
            return self.on_disconnected(effects);
        }
        self.read_deadline.record_pending(self.outbound.len(), self.outbound.bytes(), self.unflushed, || now);
        self.performer.start_calls(&self.outbound);
        self.join_sweep();
        let is_due = self.poll_timer(cx, self.next_tick()).is_ready();
        let can_deliver = self.has_room() && (!had_room || self.session.can_pump());
        let can_read = self.should_read(now) && (!was_reading || unread == Next::Step);
        let more = self.performer.release_if_idle() || is_due || can_deliver || can_read;
        ControlFlow::Continue(if more { Next::Step } else { Next::Wait })
    }

    /// Whether the outbound queue is below its soft limits, so that follows may deliver more entries.
    fn has_room(&self) -> bool {
        self.outbound.bytes() < OUTBOUND_BYTES && self.outbound.len() < OUTBOUND_FRAMES
    }

    /// Whether to read from the client: the outbound queue is below its hard limits, and reading is not paused.
    fn should_read(&self, now: Instant) -> bool {
        self.outbound.len() < OUTBOUND_HARD_FRAMES
            && self.outbound.bytes() < OUTBOUND_HARD_BYTES
            && self.performer.paused.is_none_or(|until| until <= now)
    }

    fn take_inbox(&mut self, cx: &Context<'_>, has_room: bool, effects: &mut Vec<Effect>) {
        let pending = self.performer.inbox.poll(cx.waker(), has_room);
        self.performer.on_proposal_outcomes(pending.outcomes, &mut self.session, effects);
        pending.updated_rooms.into_iter().for_each(|room| self.session.on_update(room));
        pending.soft.into_iter().for_each(|soft| self.session.on_soft(soft, effects));
        if let Some(CloseOrder { status, after }) = pending.order.map(|order| *order) {
            self.session.end(Some(status), after, effects);
        }
    }

    /// Reads the frames that have arrived, so that they are performed as one batch.
    fn read(
        &mut self,
        cx: &mut Context<'_>,
        transport: &mut impl Transport,
        should_read: bool,
        now: Instant,
        effects: &mut Vec<Effect>,
    ) -> Result<Next, Disconnected> {
        if !should_read {
            self.session.reset_idle_timer(now);
            return Ok(Next::Wait);
        }
        self.performer.paused.take_if(|until| *until <= now);
        for _ in 0..FRAMES_AT_ONCE {
            let Poll::Ready(frame) = transport.poll_frame(cx) else { return Ok(Next::Wait) };
            let frame = frame.ok_or(Disconnected)?;
            let is_fault = frame.is_err();
            if !matches!(frame, Ok(ClientFrame::Keepalive)) {
                self.performer.connection.frames_in.inc();
            }
            self.session.on_frame(now, frame, effects);
            if is_fault {
                // Stop reading: the transport may end after a fault, and the client must first be sent the reason.
                break;
            }
        }
        Ok(Next::Step)
    }

    fn tick(&mut self, now: Instant, effects: &mut Vec<Effect>) {
        let is_swept = self.swept_at.take_if(|at| *at <= now).is_some();
        if !is_swept && self.next_tick().is_none_or(|at| now < at) {
            return;
        }
        if let Some(text) = self.read_deadline.violation(now) {
            let stalled = status::new(Code::Aborted, reason::CLIENT_STALLED, text);
            self.session.end(Some(stalled), Some(Duration::ZERO), effects);
        }
        self.session.on_tick(now, effects);
    }

    fn next_tick(&self) -> Option<Instant> {
        [self.read_deadline.next_tick(), self.session.next_tick(), self.performer.paused].into_iter().flatten().min()
    }

    fn join_sweep(&mut self) {
        if self.swept_at.is_none()
            && let Some(at) = self.session.next_liveness_check()
        {
            self.swept_at = Some(at);
            self.performer.connection.edge.sessions.sweep.wake_at(at, &self.performer.inbox);
        }
    }

    /// Arranges a wake-up no later than `at`. Returns `Ready` if the timer has fired, which it may do early.
    fn poll_timer(&mut self, cx: &mut Context<'_>, at: Option<Instant>) -> Poll<()> {
        let Some(at) = at else {
            self.timer = None;
            return Poll::Pending;
        };
        let timer = self.timer.get_or_insert_with(|| Box::pin(sleep_until(at)));
        // A timer that fires too early is cheaper than resetting it for every frame.
        if at < timer.deadline() || timer.is_elapsed() {
            timer.as_mut().reset(at);
        }
        timer.as_mut().poll(cx)
    }

    /// Writes the queued frames. Returns `Ready` once all of them are flushed.
    fn poll_write(&mut self, cx: &mut Context<'_>, transport: &mut impl Transport) -> Poll<Result<(), Disconnected>> {
        while !self.outbound.is_empty() || self.outbound.probe {
            ready!(transport.poll_ready(cx))?;
            self.unflushed = true;
            if let Some(frame) = self.outbound.pop() {
                self.read_deadline.taken();
                self.performer.connection.frames_out.inc();
                transport.push(frame)?;
            } else {
                self.outbound.probe = false;
                transport.probe()?;
            }
        }
        if self.unflushed {
            ready!(transport.poll_flush(cx))?;
            self.unflushed = false;
            self.read_deadline.flushed();
        }
        Poll::Ready(Ok(()))
    }

    /// Performs the effects of the frames that the client sent before it disconnected. If one of them ended the
    /// session, the reason is still returned for sending.
    fn on_disconnected(&mut self, effects: &mut Vec<Effect>) -> ControlFlow<Option<End>, Next> {
        self.session.on_closed(effects);
        let end = self.performer.perform(effects, &mut self.outbound);
        ControlFlow::Break(end.filter(|end| end.status.is_some()))
    }

    fn begin_closing(&mut self, end: Option<End>) {
        match end.as_ref().and_then(|end| end.status.as_ref()) {
            Some(status) => Metrics::count(&self.performer.connection.edge.metrics.ended, status),
            None => self.outbound = Outbound::default(),
        }
        self.outbound.probe = false;
        self.closing = Some(Box::new(Closing { end, deadline: Instant::now() + CLOSE_TIMEOUT }));
    }

    /// Sends the queued frames, so that earlier acks are not lost, and then the reason for closing. Both are
    /// best-effort.
    fn poll_close(&mut self, cx: &mut Context<'_>, transport: &mut impl Transport) -> Poll<()> {
        let deadline = self.closing.as_ref().map(|closing| closing.deadline);
        let is_late =
            deadline.is_some_and(|deadline| deadline <= Instant::now()) || self.poll_timer(cx, deadline).is_ready();
        match self.poll_write(cx, transport) {
            Poll::Ready(Err(Disconnected)) => return Poll::Ready(()),
            Poll::Pending if !is_late => return Poll::Pending,
            Poll::Ready(Ok(())) | Poll::Pending => self.outbound = Outbound::default(),
        }
        if let Some(end) = self.closing.as_mut().and_then(|closing| closing.end.take()) {
            transport.close(&end);
        }
        // If there is no reason to send, this flushes the transport's own reply to the client's close.
        if transport.poll_flush(cx).is_ready() || is_late { Poll::Ready(()) } else { Poll::Pending }
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        self.performer.leave(&self.session);
        self.performer.connection.sessions.dec();
    }
}
