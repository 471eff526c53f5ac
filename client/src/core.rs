//! The client's state, shared by its handles, the driver and the outgoing stream. No IO happens here.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Arc, Mutex, MutexGuard},
    task::{Context, Poll, Waker},
    time::Duration,
};

use hansard_proto::{
    hot::AckFrame,
    rpc::Status,
    status,
    v1::{Ack, ConnectRequest, Cursor, Reconnect, Welcome, connect_request, connect_response, reply},
};
use prost::{Message, bytes::Bytes};
use tokio::{
    sync::{Notify, Semaphore, broadcast, mpsc, oneshot, watch},
    time::{Instant, sleep_until},
};
use tonic::Code;

use crate::{
    ClientError, Config, Item, RequestId, Start,
    follow::Shared,
    follows::{Counts, Ended, Follows},
    lock,
    provisional::Provisional,
    requests::{Key, Outcome, Requests, ServerResponse},
};

/// The maximum outbox length at which typing and presence frames are still queued. They are of little use if late.
const SOFT_FRAMES: usize = 256;
/// The number of signals buffered for a slow receiver before the oldest are dropped.
const SIGNAL_BUFFER: usize = 256;

enum Outbound {
    Request(Key),
    Frame(connect_request::Frame),
}

enum Retry {
    Request(Key),
    Follow(String),
}

#[derive(Debug)]
pub(crate) enum Control {
    Reconnect(Reconnect),
    ProtocolViolation(&'static str),
}

#[derive(Default)]
struct State {
    /// The current session's number. The outgoing streams of older sessions end.
    generation: u64,
    online: bool,
    /// Whether the driver checks for an unresponsive router more often than the regular pings do.
    watched: bool,
    ended: Option<ClientError>,
    person: String,
    is_old_router: bool,
    /// Bounded by the number of requests in flight, the number of follows, and [`SOFT_FRAMES`].
    outbox: VecDeque<Outbound>,
    waker: Option<Waker>,
    requests: Requests,
    follows: Follows,
    retries: BTreeMap<(Instant, u64), Retry>,
    retries_made: u64,
    calls_made: u64,
    sessions: u64,
}

pub(crate) struct Core {
    state: Mutex<State>,
    /// Limits the sends in flight.
    pub(crate) sends: Semaphore,
    /// Limits the calls in flight.
    pub(crate) calls: Semaphore,
    /// Wakes the driver when the client is closed, and when it should watch the session closely.
    pub(crate) wake_driver: Notify,
    /// Wakes [`Self::enforce_deadlines`] when the client is closed, or when a new request has an earlier deadline.
    deadlines: Notify,
    pub(crate) signals: broadcast::Sender<connect_response::Frame>,
    /// The nonce of the newest pong.
    pub(crate) pongs: watch::Sender<u64>,
    /// Changes when a session is established, and when the client ends.
    pub(crate) session_changes: watch::Sender<()>,
    pub(crate) provisional: Provisional,
    max_follows: usize,
    follow_buffer: usize,
}

impl Core {
    pub(crate) fn new(config: &Config) -> Arc<Self> {
        Arc::new(Self {
            state: Mutex::default(),
            sends: Semaphore::new(config.max_sends.max(1)),
            calls: Semaphore::new(config.max_calls.max(1)),
            wake_driver: Notify::new(),
            deadlines: Notify::new(),
            signals: broadcast::channel(SIGNAL_BUFFER).0,
            pongs: watch::Sender::default(),
            session_changes: watch::Sender::default(),
            provisional: Provisional::new(),
            max_follows: config.max_follows,
            follow_buffer: config.follow_buffer.max(4),
        })
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    /// Submits a request. It is sent now, or as soon as a session is established.
    pub(crate) fn submit(
        &self,
        id: RequestId,
        frame: Bytes,
        deadline: Instant,
    ) -> Result<(Key, oneshot::Receiver<Outcome>), ClientError> {
        let state = self.lock();
        state.check_open()?;
        self.enqueue(state, Key::Frame(id), frame, None, deadline)
    }

    /// Submits a call. `frame` builds the frame from the call's number.
    pub(crate) fn submit_call(
        &self,
        request_id: Option<String>,
        frame: impl FnOnce(u64) -> connect_request::Frame,
        deadline: Instant,
    ) -> Result<(Key, oneshot::Receiver<Outcome>), ClientError> {
        let mut state = self.lock();
        state.check_open()?;
        state.calls_made += 1;
        let key = Key::Call(state.calls_made);
        let frame = encode(frame(state.calls_made));
        self.enqueue(state, key, frame, request_id, deadline)
    }

    fn enqueue(
        &self,
        mut state: MutexGuard<'_, State>,
        key: Key,
        frame: Bytes,
        request_id: Option<String>,
        deadline: Instant,
    ) -> Result<(Key, oneshot::Receiver<Outcome>), ClientError> {
        let response = state.requests.insert(key, frame, request_id, deadline)?;
        state.send(Outbound::Request(key));
        self.watch(&mut state);
        let sooner = state.requests.register_deadline(deadline);
        drop(state);
        if sooner {
            self.deadlines.notify_one();
        }
        Ok((key, response))
    }

    /// Fails requests as their deadlines pass, until the client ends.
    pub(crate) async fn enforce_deadlines(&self) {
        loop {
            let due = {
                let mut state = self.lock();
                if state.ended.is_some() {
                    return;
                }
                state.requests.expire_due(Instant::now())
            };
            let due = async {
                match due {
                    Some(due) => sleep_until(due).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                () = due => {}
                () = self.deadlines.notified() => {}
            }
        }
    }

    pub(crate) fn forget(&self, key: Key) {
        self.lock().requests.forget(key);
    }

    /// Sends a frame that has no response. Drops the frame if the client is offline or the outbox is full.
    pub(crate) fn send_soft(&self, frame: connect_request::Frame) {
        let mut state = self.lock();
        if state.outbox.len() < SOFT_FRAMES {
            state.send(Outbound::Frame(frame));
        }
    }

    pub(crate) fn add_follow(
        &self,
        room: &str,
        start: Start,
    ) -> Result<(u64, mpsc::Receiver<Item>, Arc<Shared>, usize), ClientError> {
        let mut state = self.lock();
        state.check_open()?;
        let (id, items, shared) = state.follows.add(room, start, self.follow_buffer, self.max_follows)?;
        if state.online {
            let frame = state.follows.request(room);
            state.send_frame(frame);
        }
        Ok((id, items, shared, self.follow_buffer))
    }

    pub(crate) fn resume_follow(&self, room: &str, id: u64) {
        let mut state = self.lock();
        let online = state.online;
        let frame = state.follows.caught_up(room, id, online);
        state.send_frame(frame);
    }

    pub(crate) fn end_follow(&self, room: &str, id: u64) {
        let mut state = self.lock();
        let frame = state.follows.remove(room, id);
        state.send_frame(frame);
    }

    /// Ends the client permanently. If called again, keeps the first cause.
    pub(crate) fn end(&self, cause: ClientError) {
        let mut state = self.lock();
        if state.ended.is_none() {
            state.requests.end(&cause);
            state.follows.end(&cause);
            state.ended = Some(cause);
        }
        state.next_generation();
        drop(state);
        self.sends.close();
        self.calls.close();
        self.session_changes.send_replace(());
        self.wake_driver.notify_one();
        self.deadlines.notify_one();
    }

    /// Makes the driver watch the session closely, so that a pending request does not wait long for a dead router.
    fn watch(&self, state: &mut State) {
        if !state.watched {
            state.watched = true;
            self.wake_driver.notify_one();
        }
    }

    /// Returns whether any request is pending, and stops the close watch on the session if none is.
    pub(crate) fn still_watched(&self) -> bool {
        let mut state = self.lock();
        state.watched = state.requests.len() > 0;
        state.watched
    }

    /// Waits until the client has ended.
    pub(crate) async fn closed(&self) {
        while self.ended().is_none() {
            self.wake_driver.notified().await;
        }
    }

    pub(crate) fn ended(&self) -> Option<ClientError> {
        self.lock().ended.clone()
    }

    /// Returns the user's id, which is empty until the first session is established.
    pub(crate) fn person(&self) -> String {
        self.lock().person.clone()
    }

    /// Returns the number of sessions established, the follow counters, and the number of requests in flight.
    pub(crate) fn stats(&self) -> (u64, Counts, usize) {
        let state = self.lock();
        (state.sessions, state.follows.counts, state.requests.len())
    }

    /// Begins a session. Returns its generation and the cursors for its hello frame.
    pub(crate) fn begin(&self) -> (u64, Vec<Cursor>) {
        let mut state = self.lock();
        state.next_generation();
        let cursors = state.follows.cursors();
        (state.generation, cursors)
    }

    /// Marks the session as established, and resends all pending requests in their original order.
    pub(crate) fn welcome(&self, welcome: &Welcome) {
        let mut state = self.lock();
        state.online = true;
        state.sessions += 1;
        state.person.clone_from(&welcome.person);
        state.is_old_router = welcome.feature_level == 0;
        state.retries.clear();
        for frame in state.follows.request_remaining() {
            state.outbox.push_back(Outbound::Frame(frame));
        }
        for key in state.requests.keys_in_order() {
            state.outbox.push_back(Outbound::Request(key));
        }
        state.wake();
        self.session_changes.send_replace(());
    }

    /// Whether the latest session's router reported no feature level.
    pub(crate) fn is_old_router(&self) -> bool {
        self.lock().is_old_router
    }

    pub(crate) fn offline(&self) {
        self.lock().next_generation();
    }

    /// Returns when the next retry is due, and whether the session is watched closely.
    pub(crate) fn timers(&self) -> (Option<Instant>, bool) {
        let state = self.lock();
        let retry = state.retries.first_key_value().map(|((at, _), _)| *at);
        (retry, state.watched)
    }

    /// Resends the requests and follows whose retry time has come.
    pub(crate) fn retry_due(&self, now: Instant) {
        let mut state = self.lock();
        while let Some(first) = state.retries.first_entry() {
            if first.key().0 > now {
                break;
            }
            match first.remove() {
                Retry::Request(key) => state.send(Outbound::Request(key)),
                Retry::Follow(room) => {
                    let frame = state.follows.request(&room);
                    state.send_frame(frame);
                }
            }
        }
    }

    /// Polls for the next outgoing frame of session `generation`. Yields `None` when that session is over.
    pub(crate) fn poll_outgoing(&self, generation: u64, cx: &mut Context<'_>) -> Poll<Option<Bytes>> {
        let mut state = self.lock();
        if state.generation != generation {
            return Poll::Ready(None);
        }
        while let Some(out) = state.outbox.pop_front() {
            let frame = match out {
                Outbound::Frame(frame) => Some(encode(frame)),
                Outbound::Request(key) => state.requests.next_attempt(key),
            };
            if frame.is_some() {
                return Poll::Ready(frame);
            }
        }
        if !state.waker.as_ref().is_some_and(|waker| waker.will_wake(cx.waker())) {
            state.waker = Some(cx.waker().clone());
        }
        Poll::Pending
    }

    pub(crate) fn acked(&self, ack: &AckFrame<'_>) {
        let AckFrame { request, room, seq, time } = *ack;
        let key = Key::Frame(RequestId::from_bytes(request.as_bytes()));
        let response = ServerResponse::Ack { room: room.to_owned(), seq, time: Some(time), provisional: false };
        self.lock().settle(key, response);
    }

    /// Handles a frame from the server. Returns an action if the driver must end the session.
    pub(crate) fn receive(&self, frame: connect_response::Frame) -> Option<Control> {
        use connect_response::Frame;
        let mut state = self.lock();
        match frame {
            Frame::Ack(Ack { request_id, room, seq, time, provisional, .. }) => match request_id.parse::<RequestId>() {
                Ok(id) => state.settle(Key::Frame(id), ServerResponse::Ack { room, seq, time, provisional }),
                Err(_) => return Some(Control::ProtocolViolation("received an ack without a request id")),
            },
            Frame::Refusal(refusal) => {
                let status = refusal.status.unwrap_or_else(no_reason);
                match refusal.request_id.parse::<RequestId>() {
                    Ok(id) => state.fail(Key::Frame(id), status),
                    Err(_) => state.follow_ended(&refusal.room, Some(&status)),
                }
            }
            Frame::Reply(reply) => {
                if reply.provisional {
                    self.provisional.report_call();
                }
                state.reply(reply.id, reply.outcome);
            }
            Frame::Event(event) => {
                let pause = state.follows.event(event);
                state.send_frame(pause);
            }
            Frame::Gap(gap) => {
                let pause = state.follows.gap(gap);
                state.send_frame(pause);
            }
            Frame::Followed(followed) => state.follows.followed(&followed),
            Frame::Unfollowed(ended) => state.follow_ended(&ended.room, ended.status.as_ref()),
            Frame::Reconnect(reconnect) => return Some(Control::Reconnect(reconnect)),
            Frame::Welcome(_) => return Some(Control::ProtocolViolation("received a second welcome frame")),
            Frame::Pong(pong) => self.pongs.send_modify(|nonce| *nonce = pong.nonce),
            signal @ (Frame::Typing(_) | Frame::Presence(_) | Frame::ReadMark(_) | Frame::OwnChange(_)) => {
                drop(state);
                // It is fine if there is no receiver.
                let _ = self.signals.send(signal);
            }
        }
        None
    }
}

impl State {
    fn check_open(&self) -> Result<(), ClientError> {
        self.ended.clone().map_or(Ok(()), Err)
    }

    fn send(&mut self, out: Outbound) {
        if self.online {
            self.outbox.push_back(out);
            self.wake();
        }
    }

    fn send_frame(&mut self, frame: Option<connect_request::Frame>) {
        if let Some(frame) = frame {
            self.send(Outbound::Frame(frame));
        }
    }

    fn wake(&mut self) {
        if let Some(waker) = &self.waker {
            waker.wake_by_ref();
        }
    }

    fn next_generation(&mut self) {
        self.generation += 1;
        self.online = false;
        self.outbox.clear();
        self.retries.clear();
        self.follows.offline();
        self.requests.offline();
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    fn retry_in(&mut self, delay: Duration, retry: Retry) {
        self.retries_made += 1;
        self.retries.insert((Instant::now() + delay, self.retries_made), retry);
    }

    fn settle(&mut self, key: Key, response: ServerResponse) {
        if let Some(delay) = self.requests.settle(key, response) {
            self.retry_in(delay, Retry::Request(key));
        }
    }

    fn fail(&mut self, key: Key, error: Status) {
        if let Some(delay) = self.requests.fail(key, error) {
            self.retry_in(delay, Retry::Request(key));
        }
    }

    fn reply(&mut self, id: u64, outcome: Option<reply::Outcome>) {
        let key = Key::Call(id);
        match outcome {
            Some(reply::Outcome::Body(body)) => self.settle(key, ServerResponse::Reply(body)),
            Some(reply::Outcome::Status(status)) => self.fail(key, status),
            None => self.requests.reject(key, ClientError::Protocol("received a reply without an outcome".into())),
        }
    }

    fn follow_ended(&mut self, room: &str, status: Option<&Status>) {
        match self.follows.unfollowed(room, status) {
            Ended::Settled => {}
            Ended::Request(frame) => self.send(Outbound::Frame(frame)),
            Ended::Later(delay) => self.retry_in(delay, Retry::Follow(room.to_owned())),
        }
    }
}

fn encode(frame: connect_request::Frame) -> Bytes {
    ConnectRequest { frame: Some(frame) }.encode_to_vec().into()
}

fn no_reason() -> Status {
    status::new(Code::Internal, "INTERNAL", "the server refused the request without giving a reason")
}
