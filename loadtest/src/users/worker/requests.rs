//! Pending requests. Each is resent with the same id, across sessions, until it gets a response.

use std::ops::RangeInclusive;

use hansard_client::{
    Message, Name,
    v1::{
        Call, JoinRoomRequest, ListHistoryRequest, ListThreadRequest, SearchMessagesRequest, SetReadMark,
        connect_request::Frame,
    },
    wire::Any,
};

use super::{
    crowd::{Crowd, Timer},
    sessions::RETRY,
    web::TemplateId,
};
use crate::{
    results::Operation,
    users::{
        clock::between,
        rng::Draw,
        text::{Stamp, push_word},
    },
};

/// The maximum number of pending requests per worker. Further requests fail, so that an outage cannot exhaust memory.
const MAX_PENDING: usize = 1 << 20;
/// The page size for history, which fills a screen or two.
const PAGE: i32 = 50;
/// The error reason for an operation that was dropped because too many were in flight.
pub(super) const OVERRUN: &str = "TOO_MUCH_UNDER_WAY";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Join,
    Send,
    /// Sends a message to the thread of this seq.
    Reply(u32),
    /// Reads the first page of the thread of this seq.
    Thread(u32),
    /// Moves the read mark to this seq.
    ReadMark(u64),
    /// Reads the history page below this seq.
    History(u64),
    Search,
    /// Tries to read the history of a private room that the user is not in.
    Probe,
    /// A call of the web client, with the operation that it is part of, and its argument.
    Recorded(TemplateId, Operation, u64),
}

impl Kind {
    pub(super) fn operation(self) -> Operation {
        match self {
            Self::Join => Operation::Join,
            Self::Send | Self::Reply(_) => Operation::Send,
            Self::Thread(_) => Operation::Thread,
            Self::ReadMark(_) => Operation::ReadMark,
            Self::History(_) | Self::Probe => Operation::History,
            Self::Search => Operation::Search,
            Self::Recorded(_, operation, _) => operation,
        }
    }

    /// Returns the seq of the message that this request replies to, or 0.
    pub(super) fn thread(self) -> u32 {
        if let Self::Reply(root) = self { root } else { 0 }
    }
}

/// A pending request, with the data needed to rebuild its frame.
#[derive(Clone, Copy, Debug)]
pub(super) struct Request {
    pub(super) kind: Kind,
    pub(super) room: u32,
    pub(super) intended: u64,
    /// When the request was first sent.
    pub(super) sent: Option<u64>,
    /// Whether the current session has sent the request and awaits the response.
    pub(super) is_in_flight: bool,
}

pub(super) fn all_of(person: u32) -> RangeInclusive<(u32, u32)> {
    (person, 0)..=(person, u32::MAX)
}

pub(super) fn call<M: Message + Name>(number: u32, method: &str, body: &M) -> Frame {
    let body = Any { type_url: M::type_url(), value: body.encode_to_vec() };
    Frame::Call(Call { id: number.into(), method: format!("hansard.v1.{method}"), body: Some(body) })
}

impl Crowd {
    pub(super) fn has_requests(&self, person: u32) -> bool {
        self.requests.range(all_of(person)).next().is_some()
    }

    pub(super) fn next_number(&mut self, person: u32) -> u32 {
        let state = self.person_mut(person);
        state.requests += 1;
        state.requests
    }

    pub(super) fn request(&mut self, person: u32, kind: Kind, room: u32, intended: u64) {
        if self.requests.len() >= MAX_PENDING && kind != Kind::Join {
            return self.recorder.error(kind.operation(), OVERRUN);
        }
        let number = self.next_number(person);
        self.requests.insert((person, number), Request { kind, room, intended, sent: None, is_in_flight: false });
        self.transmit(person, number);
    }

    pub(super) fn join_rooms(&mut self, person: u32, now: u64) {
        for follow in self.follows.of(person) {
            let room = self.follows.room(follow);
            if !self.plan.is_invited(person, room) {
                self.request(person, Kind::Join, room, now);
            }
        }
    }

    /// Sends a request, if the user is online and the request is not already in flight.
    pub(super) fn transmit(&mut self, person: u32, number: u32) {
        let request = self.requests.get(&(person, number)).filter(|request| !request.is_in_flight);
        let (Some(&request), Some(session)) = (request, self.session(person)) else { return };
        // The low 32 bits of the id are the request's number, which matches the response to the request.
        let id = u128::from(self.job.run) << 64 | u128::from(person) << 32 | u128::from(number);
        let (room_id, intended) = (|| self.follows.room_id(request.room), request.intended.saturating_sub(self.start));
        let (request_id, room) = (|| format!("{id:032x}"), || room_id().to_owned());
        let history = |before_seq| {
            let request = ListHistoryRequest { room: room(), before_seq, page_size: PAGE, ..Default::default() };
            call(number, "MessageService/ListHistory", &request)
        };
        let outcome = match request.kind {
            Kind::Send if !self.is_web() => {
                session.send_text(person, id, room_id(), &Stamp { person, number, intended }.text(&self.plan))
            }
            Kind::Send | Kind::Recorded(..) => session.send(person, self.recorded_frame(person, id, &request)),
            Kind::Reply(root) => {
                session.send(person, self.reply_frame(Stamp { person, number, intended }, request_id(), room(), root))
            }
            Kind::Thread(root) => {
                let request = ListThreadRequest { room: room(), root_seq: root.into(), ..Default::default() };
                session.send(person, call(number, "MessageService/ListThread", &request))
            }
            Kind::ReadMark(seq) => {
                session.send(person, Frame::ReadMark(SetReadMark { request_id: request_id(), room: room(), seq }))
            }
            Kind::Join => {
                let request = JoinRoomRequest { request_id: request_id(), room: room() };
                session.send(person, call(number, "RoomService/JoinRoom", &request))
            }
            Kind::History(before_seq) => session.send(person, history(before_seq)),
            Kind::Probe => session.send(person, history(0)),
            Kind::Search => {
                let mut request = SearchMessagesRequest::default();
                push_word(&mut request.text, &mut self.plan.rng(Draw::Text, person, intended));
                session.send(person, call(number, "SearchService/SearchMessages", &request))
            }
        };
        let now = self.clock.now();
        if outcome.is_ok() {
            let request = Request { sent: request.sent.or(Some(now)), is_in_flight: true, ..request };
            self.requests.insert((person, number), request);
        } else {
            self.set_timer(now + RETRY, Timer::Resend(person, number));
        }
    }

    pub(super) fn transmit_all(&mut self, person: u32) {
        let numbers: Vec<_> = self.requests.range(all_of(person)).map(|(key, _)| key.1).collect();
        numbers.into_iter().for_each(|number| self.transmit(person, number));
    }

    /// Marks a user's requests as no longer in flight after the session has ended, so that they are resent.
    pub(super) fn reset_in_flight(&mut self, person: u32) {
        self.requests.range_mut(all_of(person)).for_each(|(_, request)| request.is_in_flight = false);
    }

    pub(super) fn abandon_requests(&mut self, now: u64) {
        self.tally.unanswered = (self.requests.len() + self.transfers.len()) as u64;
        for request in std::mem::take(&mut self.requests).into_values() {
            self.recorder.error(request.kind.operation(), "NO_ANSWER");
            self.recorder.unfinished(request.kind.operation(), between(request.intended, now));
        }
        for due in std::mem::take(&mut self.transfer_starts).into_values() {
            self.recorder.error(Operation::Upload, "NO_ANSWER");
            self.recorder.unfinished(Operation::Upload, between(due, now));
        }
        self.transfers = tokio::task::JoinSet::new();
    }
}
