use std::sync::{Arc, Mutex};
use std::time::Duration;

use hansard_domain::limits::{MAX_FOLLOWS, MAX_TEXT_BYTES};
use hansard_domain::{PersonId, RequestId, RoomId};
use hansard_proto::status::{code_of, has_reason, reason_of, retry_after};
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{Call, ConnectRequest, Cursor, Follow, Hello, Ping, Send, SetReadMark, Unfollow};
use hansard_router_base::limits::{FIRST_PAGES_PER_PAGE, MAX_CALLS, MAX_PAGES, MAX_SENDS};
use hansard_router_base::pace::MessageRates;
use hansard_router_base::principal::Principal;
use tokio::time::Instant;
use tonic::Code;

use super::*;
use crate::codec::spelling::Spelling;
use crate::hub::Read;

pub(super) const ROOM: RoomId = RoomId::from_bytes([7; 16]);
pub(super) const REQUEST: RequestId = RequestId::from_bytes([8; 16]);

pub(super) struct NoRings;

impl Rings for NoRings {
    fn read(&self, _room: RoomId, _cursor: u64, _max: usize) -> Read {
        Read::NotReady
    }
}

pub(super) fn hello() -> RequestFrame {
    RequestFrame::Hello(Hello { token: "t".into(), ..Hello::default() })
}

pub(super) fn admission(now: Instant) -> Admission {
    let principal = Principal {
        person: PersonId::from_bytes([1; 16]),
        epoch: 1,
        operator: false,
        issuer: "i".into(),
        token_id: None,
        issued_s: 0,
        expires_s: 100,
        scopes: hansard_router_base::principal::Scopes::ALL,
        notice: 0,
        program: false,
        owner: None,
    };
    Admission {
        principal: principal.into(),
        rate: Arc::new(Mutex::new(Pace::new(&Rates::default(), &MessageRates::default(), now))),
        session: "s".into(),
        alternates: hansard_router_base::directory::Alternates {
            urls: vec!["http://other".into()],
            ..Default::default()
        },
        for_load_tests: false,
        has_homes: false,
    }
}

pub(super) fn handle_frame(session: &mut Session, now: Instant, frame: RequestFrame) -> Vec<Effect> {
    let mut out = Vec::new();
    session.on_frame(now, Ok(ConnectRequest { frame: Some(frame) }.into()), &mut out);
    out
}

pub(super) fn opened(cursors: Vec<Cursor>) -> (Session, Instant, Vec<Effect>) {
    let now = Instant::now();
    let mut session = Session::new(now, &Rates::default());
    handle_frame(&mut session, now, RequestFrame::Hello(Hello { token: "t".into(), cursors, ..Hello::default() }));
    let mut out = Vec::new();
    session.on_admitted(now, Ok(admission(now)), &mut out);
    (session, now, out)
}

pub(super) fn sent(out: &[Effect]) -> Vec<&Frame> {
    out.iter().filter_map(|effect| if let Effect::Send(frame) = effect { Some(frame.as_ref()) } else { None }).collect()
}

#[track_caller]
fn ended(out: &[Effect]) -> (&str, Code, bool) {
    let Some(Effect::End(end)) = out.last() else { panic!("not ended: {out:?}") };
    let status = end.status.as_ref().unwrap();
    let reason = reason_of(status).unwrap();
    (Box::leak(reason.into_boxed_str()), code_of(status), end.welcomed)
}

#[track_caller]
pub(super) fn refused(out: &[Effect]) -> String {
    assert!(matches!(out[0], Effect::Refused(_)), "the refusal is recorded: {out:?}");
    match sent(out)[..] {
        [Frame::Refusal(refusal)] => reason_of(refusal.status.as_ref().unwrap()).unwrap(),
        [Frame::Reply(v1::Reply { outcome: Some(reply::Outcome::Status(status)), .. })] => reason_of(status).unwrap(),
        ref other => panic!("{other:?}"),
    }
}

pub(super) fn send_frame(room: &str, text: &str) -> RequestFrame {
    RequestFrame::Send(Send {
        request_id: REQUEST.to_string(),
        room: room.into(),
        text: text.into(),
        ..Send::default()
    })
}

#[test]
fn first_frame_must_be_hello() {
    let now = Instant::now();
    for first in [RequestFrame::Ping(Ping { nonce: 1 }), send_frame("x", "y")] {
        let mut session = Session::new(now, &Rates::default());
        let out = handle_frame(&mut session, now, first);
        assert_eq!(ended(&out), ("HELLO_EXPECTED", Code::InvalidArgument, false));
        assert!(session.is_over() && handle_frame(&mut session, now, hello()).is_empty());
    }
}

#[test]
fn late_or_repeated_hello_ends_session() {
    let (now, mut out) = (Instant::now(), Vec::new());
    let mut session = Session::new(now, &Rates::default());
    session.on_tick(session.next_tick().unwrap() - Duration::from_millis(1), &mut out);
    assert!(out.is_empty());
    session.on_tick(now + HELLO_TIMEOUT, &mut out);
    assert_eq!(ended(&out).0, "HELLO_MISSING");

    let (mut session, now, _) = opened(vec![]);
    assert_eq!(ended(&handle_frame(&mut session, now, hello())), ("FRAME_OUT_OF_ORDER", Code::InvalidArgument, true));
    let mut session = Session::new(now, &Rates::default());
    handle_frame(&mut session, now, hello());
    assert_eq!(ended(&handle_frame(&mut session, now, RequestFrame::Ping(Ping::default()))).0, "FRAME_OUT_OF_ORDER");
}

#[test]
fn hello_without_token_or_with_oversized_fields_ends_session() {
    let now = Instant::now();
    let cases = [
        (Hello::default(), "TOKEN_MISSING"),
        (Hello { token: "t".repeat(20_000), ..Hello::default() }, "TOKEN_INVALID"),
        (Hello { token: "t".into(), agent: "a".repeat(129), ..Hello::default() }, "AGENT_TOO_LONG"),
        (Hello { token: "t".into(), cursors: vec![Cursor::default(); 1_001], ..Hello::default() }, "TOO_MANY_CURSORS"),
    ];
    for (hello, reason) in cases {
        let mut session = Session::new(now, &Rates::default());
        assert_eq!(ended(&handle_frame(&mut session, now, RequestFrame::Hello(hello))).0, reason);
    }
}

#[test]
fn admission_sends_welcome_and_follows_hello_cursors() {
    let cursor = Cursor { room: ROOM.to_string(), after_seq: 5 };
    let (mut session, _, out) = opened(vec![cursor, Cursor { room: "nonsense".into(), after_seq: 1 }]);
    let frames = sent(&out);
    assert!(
        matches!(frames[0], Frame::Welcome(welcome) if welcome.person == "01".repeat(16) && welcome.alternates.len() == 1)
    );
    assert!(matches!(frames[1], Frame::Refusal(refusal) if has_reason(refusal.status.as_ref().unwrap(), "BAD_ID")));
    let mut out = Vec::new();
    session.pump(100, &NoRings, &mut out);
    assert!(matches!(out[..], [Effect::Page(PageRequest { room: ROOM, after: 5, from_now: false, .. })]));
}

#[test]
fn failed_admission_ends_session_with_reason() {
    let now = Instant::now();
    let mut session = Session::new(now, &Rates::default());
    handle_frame(&mut session, now, hello());
    let mut out = Vec::new();
    session.on_admitted(now, Err(refuse::unauthenticated("TOKEN_REVOKED", "x")), &mut out);
    assert_eq!(ended(&out), ("TOKEN_REVOKED", Code::Unauthenticated, false));
}

#[test]
fn silent_client_is_disconnected_after_idle_timeout() {
    let (mut session, now, _) = opened(vec![]);
    handle_frame(&mut session, now + Duration::from_secs(30), RequestFrame::Ping(Ping { nonce: 4 }));
    let mut out = Vec::new();
    session.on_tick(now + Duration::from_secs(89), &mut out);
    assert!(matches!(out[..], [Effect::Probe]), "{out:?}");
    session.reset_idle_timer(now + Duration::from_secs(35));
    session.on_tick(now + Duration::from_secs(94), &mut out);
    assert!(
        !out.iter().any(|effect| matches!(effect, Effect::End(_))),
        "time in which the router was not reading does not count"
    );
    session.on_tick(now + Duration::from_secs(95), &mut out);
    assert_eq!(ended(&out).0, "IDLE");
    assert!(matches!(out.last(), Some(Effect::End(end)) if end.should_reconnect()));
}

#[test]
fn sends_are_validated_limited_and_acked() {
    let (mut session, now, _) = opened(vec![]);
    assert_eq!(refused(&handle_frame(&mut session, now, send_frame("lobby", "x"))), "BAD_ID");
    let room = ROOM.to_string();
    assert_eq!(refused(&handle_frame(&mut session, now, send_frame(&room, ""))), "TEXT_EMPTY");
    let long = "x".repeat(MAX_TEXT_BYTES + 1);
    assert_eq!(refused(&handle_frame(&mut session, now, send_frame(&room, &long))), "TEXT_TOO_LONG");
    let anonymous = RequestFrame::Send(Send { room: room.clone(), text: "x".into(), ..Send::default() });
    assert_eq!(refused(&handle_frame(&mut session, now, anonymous)), "BAD_REQUEST_ID");
    for _ in 0..MAX_SENDS {
        assert!(matches!(handle_frame(&mut session, now, send_frame(&room, "x"))[..], [Effect::Propose(..)]));
    }
    let full = handle_frame(&mut session, now, send_frame(&room, "x"));
    let Effect::Refused(status) = &full[0] else { panic!() };
    assert!(retry_after(status).is_some() && has_reason(status, "OVERLOADED"));
    let mark = SetReadMark { request_id: REQUEST.to_string(), room: room.clone(), seq: 0 };
    assert_eq!(refused(&handle_frame(&mut session, now, RequestFrame::ReadMark(mark))), "BAD_SEQ");
    let mut out = Vec::new();
    let tag = Tag { request: REQUEST, room: ROOM, spelling: Spelling::default() };
    session.on_committed(tag, Ok(Committed { seq: 9, time_us: 1, provisional: false }), &mut out);
    let [Effect::Ack(tag, committed)] = out[..] else { panic!("{out:?}") };
    assert_eq!(
        (tag, committed),
        (
            Tag { request: REQUEST, room: ROOM, spelling: Spelling::default() },
            Committed { seq: 9, time_us: 1, provisional: false }
        )
    );
    assert!(matches!(handle_frame(&mut session, now, send_frame(&room, "x"))[..], [Effect::Propose(..)]));
}

#[test]
fn calls_are_bounded_and_answered_by_id() {
    let (mut session, now, _) = opened(vec![]);
    for id in 0..MAX_CALLS as u64 {
        handle_frame(&mut session, now, RequestFrame::Call(Call { id, ..Call::default() }));
    }
    assert_eq!(refused(&handle_frame(&mut session, now, RequestFrame::Call(Call::default()))), "OVERLOADED");
    let mut out = Vec::new();
    session.on_reply(3, Ok(Default::default()), &mut out);
    assert!(matches!(sent(&out)[..], [Frame::Reply(reply)] if reply.id == 3));
}

#[test]
fn follows_over_limit_are_refused_without_ending_session() {
    let (mut session, now, _) = opened(vec![]);
    let follow = |number: usize| {
        let mut id = [0; 16];
        id[..8].copy_from_slice(&(number as u64).to_be_bytes());
        RequestFrame::Follow(Follow { room: RoomId::from_bytes(id).to_string(), ..Follow::default() })
    };
    for number in 0..MAX_FOLLOWS + 100 {
        let out = handle_frame(&mut session, now, follow(number));
        match number < MAX_FOLLOWS {
            true => assert!(out.is_empty()),
            false => assert_eq!(refused(&out), "TOO_MANY_FOLLOWS"),
        }
    }
    let mut out = Vec::new();
    session.pump(1_000, &NoRings, &mut out);
    assert_eq!(out.len(), MAX_PAGES * FIRST_PAGES_PER_PAGE, "concurrent page requests are limited");
    assert!(!session.is_over());
    handle_frame(&mut session, now, RequestFrame::Unfollow(Unfollow { room: RoomId::default().to_string() }));
    assert!(handle_frame(&mut session, now, follow(10_001)).is_empty());
}

#[test]
fn malformed_frames_are_refused_until_there_are_too_many() {
    let (mut session, now, _) = opened(vec![]);
    for _ in 0..MAX_MALFORMED {
        let mut out = Vec::new();
        session.on_frame(now, Err(FrameFault::Malformed("no".into(), FrameIds::default())), &mut out);
        assert_eq!(refused(&out), "FRAME_MALFORMED");
    }
    let mut out = Vec::new();
    session.on_frame(now, Ok(ConnectRequest { frame: None }.into()), &mut out);
    assert_eq!(ended(&out).0, "TOO_MANY_MALFORMED");
    for (fault, reason) in
        [(FrameFault::TooLarge, "FRAME_TOO_LARGE"), (FrameFault::Broken("b".into()), "FRAME_MALFORMED")]
    {
        let (mut session, now, _) = opened(vec![]);
        let mut out = Vec::new();
        session.on_frame(now, Err(fault), &mut out);
        assert_eq!(ended(&out), (reason, Code::InvalidArgument, true));
    }
}
