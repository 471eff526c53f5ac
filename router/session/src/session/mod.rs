//! The state machine of one client's session, independent of its transport. It is sans-IO: the inputs are frames,
//! responses, notifications and time, and the outputs are [`Effect`]s.
//!
//! ```text
//! new ──hello──▶ admitting ──on_admitted──▶ open ──end──▶ over
//! ```

mod effect;
mod follow;
#[cfg(test)]
mod follow_tests;
mod frames;
mod page;
mod pending_follows;
#[cfg(test)]
mod rate_tests;
#[cfg(test)]
mod response_tests;
mod room_map;
#[cfg(test)]
mod splice_tests;
#[cfg(test)]
mod tests;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hansard_domain::limits::MAX_FRAME_BYTES;
use hansard_proto::FrameIds;
use hansard_proto::fields;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{self, ConnectRequest, Refusal, Reply, Welcome, connect_request, reply};
use hansard_router_base::inbox::SoftEvent;
use hansard_router_base::limits::{FOLLOW_COST, HELLO_TIMEOUT, IDLE_TIMEOUT, MAX_MALFORMED, PING_INTERVAL, Rates};
use hansard_router_base::own_update::OwnUpdate;
use hansard_router_base::pace::Pace;
use hansard_router_base::principal::Principal;
use hansard_router_base::requests::proposal::{Committed, Proposal};
use hansard_router_base::{convert, reason, refuse};
use hansard_runtime::bucket::Bucket;
use tokio::time::Instant;
use tonic::Code;

pub use effect::{Admission, Effect, End, PageRequest, Rings, Secret};
pub use follow::Follows;
pub use page::{Item, Page};

use crate::codec::{ClientFrame, FrameFault, Tag, UserPresence};
use pending_follows::PendingFollows;

/// The protocol state of one client connection.
#[derive(Debug)]
pub struct Session {
    state: State,
    bucket: Bucket,
    last_received: Instant,
    last_probed: Instant,
    /// Whether the session probes its client and has an idle timeout. On a trunk, the shared connection does this
    /// instead.
    pings: bool,
    malformed: u32,
}

#[derive(Debug)]
enum State {
    /// Waiting for the `hello` frame, which must arrive by this deadline.
    New(Instant),
    /// The token is being checked.
    Admitting(Vec<v1::Cursor>),
    Open(Box<Open>),
    Over,
}

/// The state of an authenticated session.
#[derive(Debug)]
struct Open {
    principal: Arc<Principal>,
    /// The user's rate limiter, shared by all their sessions on this router.
    rate: Arc<Mutex<Pace>>,
    follows: Follows,
    pending_follows: PendingFollows,
    sends: usize,
    calls: usize,
}

impl Session {
    pub fn new(now: Instant, rates: &Rates) -> Self {
        let bucket = Bucket::new(rates.session_per_second, rates.session_burst, now);
        Self {
            state: State::New(now + HELLO_TIMEOUT),
            bucket,
            last_received: now,
            last_probed: now,
            pings: true,
            malformed: 0,
        }
    }

    /// Disables keepalive probes and the idle timeout.
    #[must_use]
    pub fn without_pings(self) -> Self {
        Self { pings: false, ..self }
    }

    /// Returns the follows of an open session. They must be detached when the connection closes.
    pub fn follows(&self) -> Option<&Follows> {
        match &self.state {
            State::Open(open) => Some(&open.follows),
            _ => None,
        }
    }

    #[cfg(test)]
    pub(crate) fn is_over(&self) -> bool {
        matches!(self.state, State::Over)
    }

    /// Handles a frame from the client, or a failure to decode one.
    pub fn on_frame(&mut self, now: Instant, frame: Result<ClientFrame, FrameFault>, out: &mut Vec<Effect>) {
        self.last_received = now;
        let frame = match frame {
            Ok(ClientFrame::Keepalive) => return,
            Ok(ClientFrame::Send(send)) => return self.on_send(now, send, out),
            Ok(ClientFrame::Frame(ConnectRequest { frame: Some(frame) })) => frame,
            Ok(ClientFrame::Frame(ConnectRequest { frame: None })) => {
                return self.on_malformed("the frame is empty".into(), FrameIds::default(), out);
            }
            Err(FrameFault::Malformed(why, about)) => return self.on_malformed(why, about, out),
            Err(FrameFault::Broken(why)) => {
                return self.end(Some(refuse::frame(reason::FRAME_MALFORMED, why)), None, out);
            }
            Err(FrameFault::TooLarge) => {
                let text = format!("a frame may have at most {MAX_FRAME_BYTES} bytes");
                let metadata = [("limit", MAX_FRAME_BYTES.to_string())];
                let too_large = status::with_metadata(Code::InvalidArgument, reason::FRAME_TOO_LARGE, text, metadata);
                return self.end(Some(too_large), None, out);
            }
        };
        match &mut self.state {
            State::New(_) => self.on_first(frame, out),
            State::Admitting(_) => self.end(Some(frame_before_welcome()), None, out),
            State::Open(_) if matches!(frame, connect_request::Frame::Hello(_)) => {
                let twice = refuse::frame(
                    reason::FRAME_OUT_OF_ORDER,
                    "`hello` is only allowed as the first frame of a session",
                );
                self.end(Some(twice), None, out);
            }
            State::Open(open) => match charge_rate_limit(&mut self.bucket, open, cost(&frame), now) {
                Ok(()) => {
                    open.pending_follows.cancel_if_superseded(&frame);
                    open.on_frame(frame, out);
                }
                Err(wait) => frames::refuse(&frame, refuse::rate_limited(wait), out),
            },
            State::Over => {}
        }
    }

    fn on_send(&mut self, now: Instant, send: Proposal, out: &mut Vec<Effect>) {
        match &mut self.state {
            State::New(_) => self.end(Some(hello_expected()), None, out),
            State::Admitting(_) => self.end(Some(frame_before_welcome()), None, out),
            State::Open(open) => match charge_rate_limit(&mut self.bucket, open, 1, now) {
                Ok(()) => open.on_send(send, out),
                Err(wait) => frames::refuse_send(&send, refuse::rate_limited(wait), out),
            },
            State::Over => {}
        }
    }

    pub fn on_closed(&mut self, out: &mut Vec<Effect>) {
        self.end(None, None, out);
    }

    /// Handles the result of authenticating the token.
    pub fn on_admitted(&mut self, now: Instant, result: Result<Admission, Status>, out: &mut Vec<Effect>) {
        let State::Admitting(cursors) = &mut self.state else { return };
        let cursors = std::mem::take(cursors);
        let Admission { principal, rate, session, alternates, for_load_tests, has_homes } = match result {
            Ok(admission) => admission,
            Err(status) => {
                let after = status::retry_after(&status);
                return self.end(Some(status), after, out);
            }
        };
        let welcome = Welcome {
            person: principal.person.to_string(),
            session,
            alternates: alternates.urls,
            routers: alternates.by_site,
            site: alternates.site,
            ping_interval: Some(convert::duration(PING_INTERVAL)),
            expires: Some(convert::timestamp_s(principal.expires_s)),
            alone: None,
            feature_level: 0,
            for_load_tests,
            has_homes,
        };
        out.push(Effect::Send(Box::new(Frame::Welcome(welcome))));
        let (follows, pending_follows) = (Follows::default(), PendingFollows::default());
        let mut open = Open { principal, rate, follows, pending_follows, sends: 0, calls: 0 };
        for v1::Cursor { room, after_seq } in cursors {
            match fields::room(&room) {
                Ok(room) => open.pending_follows.push(room, after_seq),
                // This follow will be refused without reading a page, so it is not charged to the rate limit.
                Err(_) => open.follow(v1::Follow { room, after_seq, from_now: false, skip_joins: false }, out),
            }
        }
        open.resume(&mut self.bucket, now, out);
        self.state = State::Open(Box::new(open));
    }

    /// Handles the result of proposing a send or a read mark.
    pub fn on_committed(&mut self, tag: Tag, result: Result<Committed, Status>, out: &mut Vec<Effect>) {
        let State::Open(open) = &mut self.state else { return };
        open.sends -= 1;
        out.push(match result {
            Ok(committed) => Effect::Ack(tag, committed),
            Err(status) => {
                let (request_id, room) = (tag.request.to_string(), tag.room.to_string());
                let request_id_as_sent = tag.spelling.format_if_noncanonical(tag.request);
                let refusal = Refusal { request_id, room, status: Some(status), request_id_as_sent };
                Effect::Send(Box::new(Frame::Refusal(refusal)))
            }
        });
    }

    /// `result` has the response, and whether the call made a provisional change.
    pub fn on_reply(&mut self, id: u64, result: Result<(prost_types::Any, bool), Status>, out: &mut Vec<Effect>) {
        let State::Open(open) = &mut self.state else { return };
        open.calls -= 1;
        let (outcome, provisional) = match result {
            Ok((body, provisional)) => (reply::Outcome::Body(body), provisional),
            Err(status) => (reply::Outcome::Status(status), false),
        };
        out.push(Effect::Send(Box::new(Frame::Reply(Reply { id, outcome: Some(outcome), provisional }))));
    }

    pub fn on_page(&mut self, now: Instant, request: PageRequest, result: Result<Page, Status>, out: &mut Vec<Effect>) {
        if let State::Open(open) = &mut self.state {
            open.follows.page(request, result, now, out);
        }
    }

    /// Handles a notification that a followed room has new entries.
    pub fn on_update(&mut self, room: hansard_domain::RoomId) {
        if let State::Open(open) = &mut self.state {
            open.follows.on_update(room);
        }
    }

    /// Handles a soft event, such as typing, presence or a read mark.
    pub fn on_soft(&mut self, soft: SoftEvent, out: &mut Vec<Effect>) {
        let State::Open(open) = &mut self.state else { return };
        if let SoftEvent::Own(OwnUpdate::Left { room, .. }) = soft {
            open.follows.left(room, out);
        } else if let SoftEvent::Presence { person, availability, answer_at_s } = soft {
            out.push(Effect::SendPresence(UserPresence { person, availability, answer_at_s }));
        } else if let Some(frame) = open.soft(soft) {
            out.push(Effect::Send(Box::new(frame)));
        }
    }

    /// Stops the current silence from counting against the client, because the router is not reading from it.
    pub fn reset_idle_timer(&mut self, now: Instant) {
        self.last_received = now;
    }

    /// Handles the timeouts, probes and retries that are due at `now`.
    pub fn on_tick(&mut self, now: Instant, out: &mut Vec<Effect>) {
        let probe_at = self.probe_at();
        match &mut self.state {
            State::New(by) if now >= *by => {
                let missing = refuse::frame(reason::HELLO_MISSING, "no `hello` received within 10 s");
                self.end(Some(missing), None, out);
            }
            State::Open(_) if self.pings && now >= self.last_received + IDLE_TIMEOUT => {
                let text = "no frame received for three ping intervals; reconnect";
                let idle = status::new(Code::DeadlineExceeded, reason::IDLE, text);
                self.end(Some(idle), Some(Duration::ZERO), out);
            }
            State::Open(open) => {
                if self.pings && now >= probe_at {
                    self.last_probed = now;
                    out.push(Effect::Probe);
                }
                open.follows.tick(now);
                open.resume(&mut self.bucket, now, out);
            }
            _ => {}
        }
    }

    fn probe_at(&self) -> Instant {
        self.last_received.max(self.last_probed) + PING_INTERVAL
    }

    /// Returns when `on_tick` is due to check a silent client. The call may be slightly late. This time never moves
    /// back.
    pub fn next_liveness_check(&self) -> Option<Instant> {
        let is_watched = self.pings && matches!(self.state, State::Open(_));
        is_watched.then(|| self.probe_at().min(self.last_received + IDLE_TIMEOUT))
    }

    /// Returns when `on_tick` is due for a reason other than a liveness check. It is `None` for an idle session.
    pub fn next_tick(&self) -> Option<Instant> {
        match &self.state {
            State::New(by) => Some(*by),
            State::Open(open) => open.follows.next_tick().into_iter().chain(open.pending_follows.due()).min(),
            State::Admitting(_) | State::Over => None,
        }
    }

    /// Delivers up to about `budget` live entries, and requests pages. Call it while the client can accept frames.
    pub fn pump(&mut self, budget: usize, rings: &dyn Rings, out: &mut Vec<Effect>) {
        if let State::Open(open) = &mut self.state {
            open.follows.pump(open.principal.person, budget, rings, out);
        }
    }

    pub fn can_pump(&self) -> bool {
        self.follows().is_some_and(Follows::can_pump)
    }

    /// Ends the session. `after` is how long the client should wait before reconnecting.
    pub fn end(&mut self, status: Option<Status>, after: Option<Duration>, out: &mut Vec<Effect>) {
        let welcomed = match std::mem::replace(&mut self.state, State::Over) {
            State::Over => return,
            State::Open(open) => {
                out.extend(open.follows.rooms().map(Effect::Detach));
                true
            }
            State::New(_) | State::Admitting(_) => false,
        };
        out.push(Effect::End(End { status, after, welcomed }));
    }

    fn on_first(&mut self, frame: connect_request::Frame, out: &mut Vec<Effect>) {
        let connect_request::Frame::Hello(hello) = frame else {
            return self.end(Some(hello_expected()), None, out);
        };
        match frames::check_hello(&hello) {
            Ok(()) => {
                self.state = State::Admitting(hello.cursors);
                out.push(Effect::Admit(Secret(hello.token)));
            }
            Err(status) => self.end(Some(status), None, out),
        }
    }

    fn on_malformed(&mut self, why: String, about: FrameIds, out: &mut Vec<Effect>) {
        self.malformed += 1;
        let status = refuse::frame(reason::FRAME_MALFORMED, why);
        match &self.state {
            State::Open(_) if self.malformed <= MAX_MALFORMED => frames::refuse_malformed(about, status, out),
            State::Open(_) => {
                let text = format!("more than {MAX_MALFORMED} malformed frames in one session");
                self.end(Some(refuse::frame(reason::TOO_MANY_MALFORMED, text)), None, out);
            }
            _ => self.end(Some(status), None, out),
        }
    }
}

impl Open {
    /// Starts the follows for the hello's cursors, as far as the rate limit allows.
    fn resume(&mut self, bucket: &mut Bucket, now: Instant, out: &mut Vec<Effect>) {
        loop {
            let rate = &self.rate;
            let Some((room, after_seq)) = self.pending_follows.next(now, || take(bucket, rate, FOLLOW_COST, now))
            else {
                break;
            };
            self.follow(v1::Follow { room: room.to_string(), after_seq, from_now: false, skip_joins: false }, out);
        }
    }
}

fn hello_expected() -> Status {
    refuse::frame(reason::HELLO_EXPECTED, "the first frame must be `hello`, with a token")
}

fn frame_before_welcome() -> Status {
    refuse::frame(reason::FRAME_OUT_OF_ORDER, "wait for `welcome` before sending the next frame")
}

/// A frame's cost against the rate limit. A follow reads a page, which costs a node as much as several sends.
fn cost(frame: &connect_request::Frame) -> u32 {
    match frame {
        connect_request::Frame::Follow(_) => FOLLOW_COST,
        _ => 1,
    }
}

fn charge_rate_limit(bucket: &mut Bucket, open: &Open, cost: u32, now: Instant) -> Result<(), Duration> {
    take(bucket, &open.rate, cost, now)
}

/// Takes `cost` tokens from both the session's bucket and the user's bucket, or from neither.
fn take(bucket: &mut Bucket, person_rate: &Mutex<Pace>, cost: u32, now: Instant) -> Result<(), Duration> {
    bucket.take(cost, now)?;
    let taken = person_rate.lock().unwrap_or_else(PoisonError::into_inner).take(cost, now);
    taken.inspect_err(|_| bucket.refund(cost))
}
