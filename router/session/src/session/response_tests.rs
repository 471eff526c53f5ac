//! Tests that clients can match responses to their requests, and that a client that answers probes stays connected.

use hansard_proto::FrameIds;
use hansard_proto::v1::Send;
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;

use super::tests::{REQUEST, ROOM, handle_frame, opened, refused, sent};
use super::*;
use crate::codec::Codec;

#[test]
fn malformed_frame_refusal_carries_the_frames_ids() {
    let (mut session, now, _) = opened(vec![]);
    let mut respond = |about: FrameIds| {
        let mut out = Vec::new();
        session.on_frame(now, Err(FrameFault::Malformed("no".into(), about)), &mut out);
        assert_eq!(refused(&out), "FRAME_MALFORMED");
        sent(&out)[0].clone()
    };
    let (uuid, digits) = ("08080808-0808-0808-0808-080808080808", REQUEST.to_string());
    let send = respond(FrameIds { request_id: uuid.into(), room: ROOM.to_string(), call: None });
    let Frame::Refusal(refusal) = send else { panic!("{send:?}") };
    assert_eq!((refusal.request_id, refusal.request_id_as_sent, refusal.room), (digits, uuid.into(), ROOM.to_string()));
    let call = respond(FrameIds { call: Some(77), ..FrameIds::default() });
    assert!(matches!(call, Frame::Reply(reply) if reply.id == 77));
}

// Promise protocol-is-enough: A client can match each response to its request, however it formats its ids, and even if
// the request was malformed.
/// Browsers' `crypto.randomUUID()` produces ids with hyphens.
#[test]
fn response_has_canonical_and_original_request_id() {
    let (mut session, now, _) = opened(vec![]);
    let uuid = "08080808-0808-0808-0808-080808080808";
    let (request_id, room) = (uuid.to_owned(), ROOM.to_string());
    let send = |text: &str| {
        RequestFrame::Send(Send {
            request_id: request_id.clone(),
            room: room.clone(),
            text: text.into(),
            ..Send::default()
        })
    };
    let out = handle_frame(&mut session, now, send("x"));
    let [Effect::Propose(_, spelling)] = out[..] else { panic!("{out:?}") };
    let tag = Tag { request: REQUEST, room: ROOM, spelling };
    for codec in [Codec::Json, Codec::Proto] {
        let ack = codec.ack(tag, Committed { seq: 9, time_us: 1, provisional: false });
        let ack: v1::ConnectResponse = match codec {
            Codec::Json => hansard_proto::json::decode(std::str::from_utf8(&ack).unwrap()).unwrap(),
            Codec::Proto => prost::Message::decode(ack).unwrap(),
        };
        let Some(Frame::Ack(ack)) = ack.frame else { panic!("{ack:?}") };
        assert_eq!((ack.request_id, ack.request_id_as_sent.as_str()), (REQUEST.to_string(), uuid));
    }
    let mut out = Vec::new();
    session.on_committed(tag, Err(status::unknown_outcome("x")), &mut out);
    out.extend(handle_frame(&mut session, now, send("")));
    for frame in sent(&out) {
        let Frame::Refusal(refusal) = frame else { panic!("{frame:?}") };
        assert_eq!((&refusal.request_id, refusal.request_id_as_sent.as_str()), (&REQUEST.to_string(), uuid));
    }
}

#[test]
fn session_without_pings_is_never_probed_or_timed_out() {
    let (session, start, _) = opened(vec![]);
    let (mut session, mut out) = (session.without_pings(), Vec::new());
    assert_eq!((session.next_tick(), session.next_liveness_check()), (None, None));
    session.on_tick(start + PING_INTERVAL * 100, &mut out);
    assert!(out.is_empty(), "{out:?}");
}

// Promise protocol-is-enough.
/// Timers in hidden browser tabs run only once a minute, and client libraries use the transport's keepalive frames.
#[test]
fn client_that_only_answers_probes_stays_connected() {
    let (mut session, start, _) = opened(vec![]);
    for answer in 0..3 {
        let now = start + Duration::from_secs(answer * 30);
        let mut out = Vec::new();
        session.on_frame(now, Ok(crate::codec::ClientFrame::Keepalive), &mut out);
        assert!(out.is_empty());
        assert_eq!(session.next_liveness_check(), Some(now + PING_INTERVAL));
        session.on_tick(now + PING_INTERVAL, &mut out);
        assert!(matches!(out[..], [Effect::Probe]), "{out:?}");
        out.clear();
        session.on_tick(now + PING_INTERVAL * 2 - Duration::from_millis(1), &mut out);
        assert!(out.is_empty(), "the client is probed once per interval");
    }
}
