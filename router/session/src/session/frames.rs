//! Handles each kind of frame that an open session receives.

use hansard_domain::RoomId;
use hansard_domain::limits::{MAX_FOLLOWS, MAX_HELLO_CURSORS};
use hansard_proto::FrameIds;
use hansard_proto::fields;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{
    Availability, Call, Follow, Hello, OwnChange, Pong, ReadMark, Refusal, Reply, Send, SetPresence, SetReadMark,
    Typing, reply,
};
use hansard_router_base::inbox::SoftEvent;
use hansard_router_base::limits::{MAX_AGENT_BYTES, MAX_CALLS, MAX_SENDS, MAX_TOKEN_BYTES};
use hansard_router_base::own_update::{OwnUpdate, ROOM_CREATED_SEQ};
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, overloaded, too_long, unauthenticated};
use hansard_router_base::requests::proposal::Proposal;
use hansard_router_base::requests::proposals;
use hansard_router_base::trace;
use tonic::Code;

use super::{Effect, Open};
use crate::codec::spelling::{self, Spelling};
use crate::hub::Joins;

pub(super) fn check_hello(hello: &Hello) -> Result<(), Status> {
    if hello.token.is_empty() {
        return Err(unauthenticated(reason::TOKEN_MISSING, "`hello` needs a token"));
    }
    if hello.token.len() > MAX_TOKEN_BYTES {
        return Err(unauthenticated(reason::TOKEN_INVALID, "the token is too long"));
    }
    let (agent, cursors) = (hello.agent.len(), hello.cursors.len());
    if agent > MAX_AGENT_BYTES {
        return Err(too_long(reason::AGENT_TOO_LONG, "agent", agent, MAX_AGENT_BYTES, "bytes").into_status());
    }
    if cursors > MAX_HELLO_CURSORS {
        return Err(too_long(reason::TOO_MANY_CURSORS, "cursors", cursors, MAX_HELLO_CURSORS, "items").into_status());
    }
    Ok(())
}

impl Open {
    pub(super) fn on_frame(&mut self, frame: RequestFrame, out: &mut Vec<Effect>) {
        match frame {
            RequestFrame::Send(send) => self.send(&send, out),
            RequestFrame::ReadMark(mark) => self.read_mark(&mark, out),
            RequestFrame::Follow(follow) => self.follow(follow, out),
            RequestFrame::Unfollow(unfollow) => match fields::room(&unfollow.room) {
                Ok(room) => self.follows.stop(room, out),
                Err(fault) => refused("", &unfollow.room, fault.into(), out),
            },
            RequestFrame::Typing(typing) => match fields::room(&typing.room) {
                // Only users who may read a room may signal typing there. A live follow proves that access.
                Ok(room) if self.follows.is_live(room) => out.push(Effect::Typing(room)),
                Ok(_) => {}
                Err(fault) => refused("", &typing.room, fault.into(), out),
            },
            RequestFrame::Presence(presence) => set_presence(&presence, out),
            RequestFrame::Ping(ping) => {
                out.push(Effect::Send(Box::new(Frame::Pong(Pong { nonce: ping.nonce, ..Pong::default() }))))
            }
            RequestFrame::Call(call) => self.call(call, out),
            RequestFrame::Hello(_) => unreachable!("the session handles hello frames"),
        }
    }

    pub(super) fn follow(&mut self, follow: Follow, out: &mut Vec<Effect>) {
        let room = match fields::room(&follow.room) {
            Ok(room) => room,
            Err(fault) => return refused("", &follow.room, fault.into(), out),
        };
        let joins = if follow.skip_joins { Joins::Skipped } else { Joins::Delivered };
        if !self.follows.start(room, follow.after_seq, follow.from_now, joins, out) {
            let text =
                format!("a session can follow at most {MAX_FOLLOWS} rooms; unfollow some, or open another session");
            let limit = [("limit", MAX_FOLLOWS.to_string())];
            let status = status::with_metadata(Code::ResourceExhausted, reason::TOO_MANY_FOLLOWS, text, limit);
            refused("", &follow.room, Fault::Router(status), out);
        }
    }

    /// Converts a soft event to a frame, or returns `None` if this session should not receive it.
    pub(super) fn soft(&self, soft: SoftEvent) -> Option<Frame> {
        let own = self.principal.person;
        let mark = |room: RoomId, seq| Some(Frame::ReadMark(ReadMark { room: room.to_string(), seq }));
        match soft {
            SoftEvent::Typing { room, person } => (person != own && self.follows.is_live(room))
                .then(|| Frame::Typing(Typing { room: room.to_string(), person: person.to_string() })),
            SoftEvent::Own(OwnUpdate::ReadMark { room, seq }) => mark(room, seq),
            SoftEvent::Own(OwnUpdate::Added { room }) => mark(room, ROOM_CREATED_SEQ),
            SoftEvent::Own(OwnUpdate::Left { .. }) | SoftEvent::Presence { .. } => None,
            SoftEvent::Own(OwnUpdate::Changed { state, room }) => Some(Frame::OwnChange(OwnChange {
                state: state.into(),
                room: room.map(|room| room.to_string()).unwrap_or_default(),
                person: String::new(),
            })),
            SoftEvent::Profile(person) => Some(Frame::OwnChange(OwnChange {
                state: hansard_proto::v1::OwnState::People.into(),
                room: String::new(),
                person: person.map(|person| person.to_string()).unwrap_or_default(),
            })),
        }
    }

    fn send(&mut self, send: &Send, out: &mut Vec<Effect>) {
        self.propose(proposals::send(send), &send.request_id, &send.room, out);
    }

    fn read_mark(&mut self, mark: &SetReadMark, out: &mut Vec<Effect>) {
        self.propose(proposals::mark_read(&mark.request_id, &mark.room, mark.seq), &mark.request_id, &mark.room, out);
    }

    fn propose(&mut self, proposal: Result<Proposal, Fault>, request_id: &str, room: &str, out: &mut Vec<Effect>) {
        match proposal.and_then(|proposal| self.reserve_send_slot(proposal)) {
            Ok(proposal) => out.push(Effect::Propose(proposal, Spelling::of(request_id))),
            Err(fault) => refused(request_id, room, fault, out),
        }
    }

    /// Handles a send that has already been validated.
    pub(super) fn on_send(&mut self, proposal: Proposal, out: &mut Vec<Effect>) {
        let (request, room) = (proposal.request, proposal.room);
        match self.reserve_send_slot(proposal) {
            Ok(proposal) => out.push(Effect::Propose(proposal, Spelling::default())),
            Err(fault) => refused(&request.to_string(), &room.to_string(), fault, out),
        }
    }

    fn reserve_send_slot(&mut self, proposal: Proposal) -> Result<Proposal, Fault> {
        if self.sends >= MAX_SENDS {
            return Err(Fault::Router(overloaded("sends and read marks per session", MAX_SENDS)));
        }
        self.sends += 1;
        Ok(proposal)
    }

    fn call(&mut self, call: Call, out: &mut Vec<Effect>) {
        if self.calls >= MAX_CALLS {
            return refuse_call(call.id, overloaded("calls per session", MAX_CALLS), out);
        }
        self.calls += 1;
        out.push(Effect::Call(call));
    }
}

fn set_presence(presence: &SetPresence, out: &mut Vec<Effect>) {
    match Availability::try_from(presence.availability) {
        Ok(Availability::Unspecified) | Err(_) => {
            let fault =
                field(reason::INVALID_ARGUMENT, "availability", "`availability` is missing or has an unknown value");
            refused("", "", fault, out);
        }
        Ok(availability) => out.push(Effect::Presence {
            availability: availability.into(),
            answer_at_s: presence.answer_at.map_or(0, |at| at.seconds),
        }),
    }
}

pub(super) fn refuse(frame: &RequestFrame, status: Status, out: &mut Vec<Effect>) {
    let (request_id, room) = match frame {
        RequestFrame::Call(call) => return refuse_call(call.id, status, out),
        RequestFrame::Send(send) => (send.request_id.as_str(), send.room.as_str()),
        RequestFrame::ReadMark(mark) => (mark.request_id.as_str(), mark.room.as_str()),
        RequestFrame::Follow(follow) => ("", follow.room.as_str()),
        RequestFrame::Unfollow(unfollow) => ("", unfollow.room.as_str()),
        RequestFrame::Typing(_) | RequestFrame::Presence(_) | RequestFrame::Ping(_) | RequestFrame::Hello(_) => {
            ("", "")
        }
    };
    refused(request_id, room, Fault::Router(status), out);
}

pub(super) fn refuse_send(send: &Proposal, status: Status, out: &mut Vec<Effect>) {
    refused(&send.request.to_string(), &send.room.to_string(), Fault::Router(status), out);
}

/// Refuses a malformed frame, addressing the error to the ids in `about`.
pub(super) fn refuse_malformed(about: FrameIds, status: Status, out: &mut Vec<Effect>) {
    let FrameIds { request_id, room, call } = about;
    match call {
        Some(id) => refuse_call(id, status, out),
        None => refused(&request_id, &room, Fault::Router(status), out),
    }
}

fn refuse_call(id: u64, status: Status, out: &mut Vec<Effect>) {
    out.push(Effect::Refused(status.clone()));
    let outcome = Some(reply::Outcome::Status(status));
    out.push(Effect::Send(Box::new(Frame::Reply(Reply { id, provisional: false, outcome }))));
}

fn refused(request_id: &str, room: &str, fault: Fault, out: &mut Vec<Effect>) {
    let status = fault.into_status();
    if !request_id.is_empty() {
        trace::refused(request_id, &status);
    }
    out.push(Effect::Refused(status.clone()));
    let (request_id, request_id_as_sent) = spelling::fields(request_id);
    let refusal = Refusal { request_id, room: room.to_owned(), status: Some(status), request_id_as_sent };
    out.push(Effect::Send(Box::new(Frame::Refusal(refusal))));
}
