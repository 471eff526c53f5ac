//! The sending half of an open link to a node, and the calls that await responses on it.

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures_util::Stream;
use hansard_domain::{PersonId, Refusal, ShardId};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{self as wire, LinkHello, LinkRequest, NodeCall, NodeReply};
use hansard_proto::hot::ProposeCall;
use hansard_proto::methods::{BATCHED_HISTORY, BATCHED_READS, PUBLIC_READS};
use hansard_proto::{convert, status};
use hansard_runtime::telemetry::Parents;
use prost::Message;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;
use tonic::Code;

use super::batch::{self, Batches, Item};
use super::caller::{Caller, ResponseBatch};
use super::marks::{self, Marks};
use super::near::RoundTrip;
use super::read_limit::PING_PAUSE;
use super::waiting::{Waiting, WaitingCalls};
use super::window::{Class, HeldCall, QueuedCall, Window};
use crate::conn_id::ConnId;
use crate::inbox::{CallResult, Lost};
use crate::limits::HELD_MIN_TIME_LEFT;
use crate::reason;
use crate::requests::proposal::Committed;

/// A link is busy while more calls than this are in flight.
const BUSY_CALLS: usize = 4;
/// A link is also busy for this long after a write. This covers signals and subscriptions, which are not calls.
const BUSY_AFTER_WRITE: Duration = Duration::from_micros(500);
/// How often a request that must not be dropped is offered to a full queue.
const FULL_QUEUE_PAUSE: Duration = Duration::from_millis(10);

#[derive(Debug)]
pub struct Conn {
    pub id: ConnId,
    /// The newest link protocol version that the node supports.
    protocol: u32,
    outgoing: Arc<Outgoing>,
    pub(super) round_trip: RoundTrip,
    /// Notified when a read has to wait for the window.
    read_held: Notify,
}

/// The state that the connection shares with its writer.
#[derive(Debug, Default)]
pub(super) struct Outgoing(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    waiting: WaitingCalls,
    window: Window,
    batches: Batches,
    closed: bool,
}

impl Conn {
    pub(super) fn new(id: ConnId, protocol: u32, outgoing: Arc<Outgoing>) -> Self {
        Self { id, protocol, outgoing, round_trip: RoundTrip::default(), read_held: Notify::new() }
    }

    /// Sends a call and waits for its response until `deadline`, or a little longer: see [`Conn::expire`]. Dropping the
    /// future abandons the call.
    pub(super) async fn call(&self, shard: ShardId, mut call: NodeCall, deadline: Instant) -> CallResult {
        if !self.knows_later_actions()
            && let Some(Call::Propose(wanted)) = &mut call.call
        {
            match convert::to_legacy_form(wanted) {
                Some(spelled_out) => *wanted = spelled_out,
                // The node only supports the first feature level, so the cluster is at that level too.
                None => return Ok(Outcome::Status(status::from_refusal(Refusal::LevelTooLow))),
            }
        }
        if self.protocol < PUBLIC_READS && matches!(call.call, Some(Call::Read(_))) {
            let text = "the node's release does not support this request";
            return Ok(Outcome::Status(status::new(Code::Unimplemented, reason::METHOD_UNKNOWN, text)));
        }
        let (caller, receiver) = oneshot::channel();
        let waiting = Waiting { shard, deadline, caller: Caller::Call(caller), place: None };
        let (class, person) = (Class::of(&call), batch::person_of(&call));
        let id = self.put(class, person, waiting, |id| Item::Call(Box::new(NodeCall { id, ..call })))?;
        self.kick();
        let forget = ForgetOnDrop { conn: self, id };
        let (response, reported) = receiver.await.unwrap_or((Err(Lost::Unknown), Marks::default()));
        marks::add(reported, matches!(response, Ok(Outcome::Status(_))));
        // The code that delivered the response has already removed the call, so the guard must not run.
        std::mem::forget(forget);
        response
    }

    /// Returns whether the node supports actions of feature levels above the first.
    pub(super) fn knows_later_actions(&self) -> bool {
        self.protocol >= convert::ENCODED_ACTIONS
    }

    /// Whether the node can read several shards in one call.
    pub(super) fn supports_batched_reads(&self) -> bool {
        self.protocol >= BATCHED_READS
    }

    /// Whether the node can read the history of several rooms in one call.
    pub(super) fn supports_batched_history(&self) -> bool {
        self.protocol >= BATCHED_HISTORY
    }

    /// Queues a proposal, whose response goes to `caller`. It is sent after the next [`Conn::kick`]. Returns the call's
    /// id.
    pub(super) fn propose(&self, call: ProposeCall<'_>, deadline: Instant, caller: Caller) -> Result<u64, Lost> {
        let waiting = Waiting { shard: call.shard, deadline, caller, place: None };
        self.put(Class::General, call.person, waiting, |id| Item::Propose(ProposeCall { id, ..call }))
    }

    fn put<'a>(
        &self,
        class: Class,
        person: PersonId,
        mut waiting: Waiting,
        item: impl FnOnce(u64) -> Item<'a>,
    ) -> Result<u64, Lost> {
        let mut state = self.outgoing.lock();
        if state.closed {
            return Err(Lost::Down);
        }
        let lane = state.window.lane(waiting.shard, class);
        let Some(place) = state.window.enter(lane, person) else {
            let (id, refused) = state.hold(lane, person, waiting, item)?;
            drop(state);
            if class == Class::Read {
                self.read_held.notify_one();
            }
            return if fail_evicted(refused, Lost::Full, id) { Err(Lost::Full) } else { Ok(id) };
        };
        waiting.place = Some(place);
        let Some(id) = state.waiting.add(waiting) else {
            state.window.done(place);
            return Err(Lost::Full);
        };
        if !state.batches.put(item(id)) {
            state.remove(id);
            return Err(Lost::Full);
        }
        Ok(id)
    }

    /// Wakes the writer to send what was queued.
    pub fn kick(&self) {
        let writer = self.outgoing.lock().batches.writer.take();
        wake(writer);
    }

    /// Queues an item that gets no response, and wakes the writer. Never blocks.
    pub(super) fn send(&self, item: Item<'_>) -> Result<(), Lost> {
        {
            let mut state = self.outgoing.lock();
            if state.closed {
                return Err(Lost::Down);
            }
            if !state.batches.put(item) {
                return Err(Lost::Full);
            }
        }
        self.kick();
        Ok(())
    }

    /// Queues a request that must not be dropped, and waits while the queue is full. Does nothing on a closed link.
    pub async fn send_reliably(&self, request: LinkRequest) {
        while matches!(self.send(Item::Control(&request)), Err(Lost::Full)) {
            tokio::time::sleep(FULL_QUEUE_PAUSE).await;
        }
    }

    /// Delivers a batch of responses: the committed proposals, and all other replies.
    pub fn deliver_responses(&self, committed: wire::Committed, others: Vec<NodeReply>) {
        let wire::Committed { calls, seqs, times_us } = committed;
        let mut responses = ResponseBatch::default();
        let mut state = self.outgoing.lock();
        for (id, (seq, time_us)) in calls.into_iter().zip(seqs.into_iter().zip(times_us)) {
            if let Some(waiting) = state.remove(id) {
                responses.committed(waiting.caller, Committed { seq, time_us, provisional: false });
            }
        }
        for NodeReply { id, outcome, provisional, unrecorded } in others {
            if let Some(outcome) = outcome
                && let Some(waiting) = state.remove(id)
            {
                if let Some(place) = waiting.place.filter(|_| !matches!(outcome, Outcome::Status(_))) {
                    state.window.record_progress(place.lane);
                }
                let provisional =
                    provisional || matches!(&outcome, Outcome::Proposed(proposed) if proposed.provisional);
                responses.deliver(waiting.caller, Ok(outcome), Marks { provisional, unrecorded });
            }
        }
        let writer = state.release_held();
        drop(state);
        wake(writer);
        responses.wake_sessions();
    }

    /// Fails the calls whose deadline has passed. A periodic scan is cheaper than a timer for each call.
    pub(super) fn expire(&self, now: Instant) {
        self.fail_calls(Lost::Late, |call| call.deadline <= now);
    }

    /// Fails the shard's pending calls with an unknown outcome. This node no longer leads the shard, and may never
    /// respond to them.
    pub(super) fn deposed(&self, shard: ShardId) {
        self.fail_calls(Lost::Unknown, |call| call.shard == shard);
    }

    fn fail_calls(&self, why: Lost, which: impl Fn(&Waiting) -> bool) {
        let (lost, writer) = {
            let mut state = self.outgoing.lock();
            let lost = state.waiting.extract(which);
            lost.iter().filter_map(|call| call.place).for_each(|place| state.window.done(place));
            (lost, state.release_held())
        };
        wake(writer);
        let mut responses = ResponseBatch::default();
        lost.into_iter().for_each(|call| responses.deliver(call.caller, Err(why), Marks::default()));
        responses.wake_sessions();
    }

    /// Removes a call whose caller has stopped waiting. A read that was sent keeps its place in the window until it
    /// ends, because the node is still working on it.
    pub fn forget(&self, id: u64) {
        let writer = {
            let mut state = self.outgoing.lock();
            let place = state.waiting.get_mut(id).and_then(|call| call.place);
            if place.is_some_and(|place| state.window.class(place.lane) == Class::Read) {
                return;
            }
            state.remove(id);
            state.release_held()
        };
        wake(writer);
    }

    /// Marks the link as closed, and fails all waiting calls with an unknown outcome.
    pub fn close(&self) {
        self.outgoing.close();
        self.fail_calls(Lost::Unknown, |_| true);
    }

    pub(super) fn in_flight(&self) -> usize {
        self.outgoing.lock().waiting.len()
    }

    pub(super) fn has_read_backlog(&self, now: Instant) -> bool {
        self.outgoing.lock().window.has_read_backlog(now)
    }

    /// Pings the node and adjusts the limit on reads, for as long as reads press against it. Never returns.
    pub async fn regulate_reads(&self) {
        loop {
            self.read_held.notified().await;
            while !self.adjust_read_limit(self.ping().await) {
                tokio::time::sleep(PING_PAUSE).await;
            }
        }
    }

    /// Returns whether the limit has settled.
    fn adjust_read_limit(&self, round_trip: Option<Duration>) -> bool {
        let mut state = self.outgoing.lock();
        let in_flight = state.window.reads_in_flight();
        state.window.read_limit.adjust(round_trip, in_flight, Instant::now());
        let (is_settled, writer) = (state.window.read_limit.is_settled(in_flight), state.release_held());
        drop(state);
        wake(writer);
        is_settled
    }
}

impl State {
    /// Removes a call, and frees its place in the window.
    fn remove(&mut self, id: u64) -> Option<Waiting> {
        let waiting = self.waiting.remove(id)?;
        if let Some(place) = waiting.place {
            self.window.done(place);
        }
        Some(waiting)
    }

    /// Holds a call back until the window has room. Returns its id, and the calls that were evicted from the queue.
    fn hold<'a>(
        &mut self,
        lane: usize,
        person: PersonId,
        waiting: Waiting,
        item: impl FnOnce(u64) -> Item<'a>,
    ) -> Result<(u64, Vec<(u64, Waiting)>), Lost> {
        let id = self.waiting.add(waiting).ok_or(Lost::Full)?;
        let item = item(id);
        let span = Parents::named(item.traceparent()).start("router_queue");
        let call = if let Item::Call(call) = item {
            HeldCall::Other(call)
        } else {
            let mut encoded = BytesMut::new();
            item.encode(&mut encoded);
            HeldCall::Proposal(encoded)
        };
        let evicted = self.window.hold(lane, person, QueuedCall { id, call, _span: span });
        Ok((id, evicted.into_iter().filter_map(|held| Some((held.id, self.waiting.remove(held.id)?))).collect()))
    }

    /// Queues held calls for sending while the window has room. Returns the writer's waker if any were queued.
    fn release_held(&mut self) -> Option<Waker> {
        let mut any = false;
        while let Some((place, held)) = self.window.next() {
            let now = Instant::now();
            // Skip a call whose caller has stopped waiting, or that is about to expire.
            let Some(waiting) = self.waiting.get_mut(held.id).filter(|call| now + HELD_MIN_TIME_LEFT <= call.deadline)
            else {
                self.window.done(place);
                continue;
            };
            waiting.place = Some(place);
            let encoded = match held.call {
                HeldCall::Proposal(encoded) => encoded,
                HeldCall::Other(mut call) => {
                    call.deadline_ms = u32::try_from((waiting.deadline - now).as_millis()).unwrap_or(u32::MAX);
                    let mut encoded = BytesMut::new();
                    Item::Call(call).encode(&mut encoded);
                    encoded
                }
            };
            self.batches.put_held(&encoded);
            any = true;
        }
        if any { self.batches.writer.take() } else { None }
    }
}

/// Fails these calls with `why`. Returns true if the call `own` is among them. That call is skipped, because its caller
/// gets the error as a return value.
fn fail_evicted(lost: Vec<(u64, Waiting)>, why: Lost, own: u64) -> bool {
    let (mut responses, mut includes_own) = (ResponseBatch::default(), false);
    for (id, call) in lost {
        if id == own {
            includes_own = true;
        } else {
            responses.deliver(call.caller, Err(why), Marks::default());
        }
    }
    responses.wake_sessions();
    includes_own
}

fn wake(writer: Option<Waker>) {
    if let Some(writer) = writer {
        writer.wake();
    }
}

impl Drop for Conn {
    fn drop(&mut self) {
        self.close();
    }
}

impl Outgoing {
    /// Ends the [`Writer`]'s stream, and drops all queued batches.
    pub(super) fn close(&self) {
        let writer = {
            let mut state = self.lock();
            state.closed = true;
            std::mem::take(&mut state.batches).writer
        };
        wake(writer);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The outgoing stream of a link. It yields the hello, and then all queued items in as few batches as possible, until
/// the link is closed.
///
/// On a busy link, it yields to the scheduler once before writing, so that other sessions can add to the batch. On a
/// quiet link, yielding would only wake another worker thread.
#[derive(Debug)]
pub(super) struct Writer {
    hello: Option<LinkHello>,
    last_write: Option<Instant>,
    /// The queue was empty at the last poll.
    was_idle: bool,
    outgoing: Arc<Outgoing>,
}

impl Writer {
    pub(super) fn new(hello: LinkHello, outgoing: Arc<Outgoing>) -> Self {
        Self { hello: Some(hello), last_write: None, was_idle: true, outgoing }
    }
}

impl Stream for Writer {
    type Item = Bytes;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Bytes>> {
        if let Some(hello) = self.hello.take() {
            let hello = LinkRequest { hello: Some(hello), ..LinkRequest::default() };
            return Poll::Ready(Some(hello.encode_to_vec().into()));
        }
        let Self { outgoing, last_write, was_idle, .. } = &mut *self;
        let mut state = outgoing.lock();
        let is_idle = state.batches.is_empty();
        let is_first_batch = std::mem::replace(was_idle, is_idle) && !is_idle;
        if is_first_batch
            && (state.waiting.len() > BUSY_CALLS || last_write.is_some_and(|at| at.elapsed() < BUSY_AFTER_WRITE))
        {
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        if let Some(batch) = state.batches.take() {
            *last_write = Some(Instant::now());
            return Poll::Ready(Some(batch));
        }
        if state.closed {
            return Poll::Ready(None);
        }
        state.batches.writer = Some(cx.waker().clone());
        Poll::Pending
    }
}

struct ForgetOnDrop<'a> {
    conn: &'a Conn,
    id: u64,
}

impl Drop for ForgetOnDrop<'_> {
    fn drop(&mut self) {
        self.conn.forget(self.id);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::{FutureExt, StreamExt};

    use super::*;

    #[test]
    fn writer_yields_only_on_a_busy_link() {
        let outgoing = Arc::<Outgoing>::default();
        let conn = Conn::new(ConnId { node: 1, generation: 1 }, PUBLIC_READS, outgoing.clone());
        let mut writer = Writer::new(LinkHello::default(), outgoing);
        let mut written_calls = || Some(LinkRequest::decode(writer.next().now_or_never()??).unwrap().calls.len());
        let call = || {
            let caller = Caller::Call(oneshot::channel().0);
            let waiting = Waiting { shard: ShardId::META, deadline: Instant::now(), caller, place: None };
            assert!(
                conn.put(Class::General, PersonId::SYSTEM, waiting, |id| Item::Call(Box::new(NodeCall {
                    id,
                    ..NodeCall::default()
                })))
                .is_ok()
            );
        };
        assert_eq!([written_calls(), written_calls()], [Some(0), None], "only the hello");
        call();
        assert_eq!([written_calls(), written_calls()], [Some(1), None]);
        (0..BUSY_CALLS).for_each(|_| call());
        assert_eq!(written_calls(), None);
        call();
        assert_eq!(written_calls(), Some(BUSY_CALLS + 1));
    }
}
