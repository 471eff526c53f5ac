//! Tests of a session's rate limits.

use std::time::Duration;

use hansard_domain::limits::MAX_FOLLOWS;
use hansard_domain::{RoomId, VisibleRanges};
use hansard_proto::status::retry_after;
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{Cursor, Follow, Hello, Ping, Unfollow};
use tokio::time::Instant;

use super::tests::{NoRings, ROOM, admission, handle_frame, hello, opened, refused, send_frame, sent};
use super::*;

#[test]
fn rate_limited_frame_is_refused_with_retry_delay() {
    let now = Instant::now();
    let mut session = Session::new(now, &Rates { session_per_second: 10, session_burst: 2, ..Rates::default() });
    handle_frame(&mut session, now, hello());
    session.on_admitted(now, Ok(admission(now)), &mut Vec::new());
    for _ in 0..2 {
        assert!(matches!(
            sent(&handle_frame(&mut session, now, RequestFrame::Ping(Ping::default())))[..],
            [Frame::Pong(_)]
        ));
    }
    let out = handle_frame(&mut session, now, send_frame(&ROOM.to_string(), "x"));
    assert_eq!(refused(&out), "RATE_LIMITED");
    assert!(matches!(&out[0], Effect::Refused(status) if retry_after(status).is_some()));
}

#[test]
fn default_burst_covers_cost_of_maximum_follows() {
    let follow = || RequestFrame::Follow(Follow { room: ROOM.to_string(), ..Follow::default() });
    let (mut session, now, _) = opened(vec![]);
    let rates = Rates::default();
    let at_once = (rates.session_burst / FOLLOW_COST) as usize;
    assert!(at_once > MAX_FOLLOWS && rates.person_burst >= rates.session_burst);
    for _ in 0..at_once {
        assert!(handle_frame(&mut session, now, follow()).is_empty());
    }
    assert_eq!(refused(&handle_frame(&mut session, now, follow())), "RATE_LIMITED");
}

#[test]
fn hello_cursors_start_as_the_rate_limit_allows() {
    let now = Instant::now();
    let rates = Rates { session_per_second: 100, session_burst: 5 * FOLLOW_COST, ..Rates::default() };
    let mut session = Session::new(now, &rates);
    let room = |number: u8| RoomId::from_bytes([number; 16]);
    let cursor = |number: u8| Cursor { room: room(number).to_string(), after_seq: number.into() };
    let cursors = (1..=20).map(cursor).collect();
    handle_frame(&mut session, now, RequestFrame::Hello(Hello { token: "t".into(), cursors, ..Hello::default() }));
    let mut out = Vec::new();
    session.on_admitted(now, Ok(admission(now)), &mut out);
    assert!(matches!(sent(&out)[..], [Frame::Welcome(_)]), "nothing is refused: {out:?}");
    let followed = |session: &Session| session.follows().unwrap().rooms().count();
    assert_eq!(followed(&session), 5, "the burst covers five follows");
    assert_eq!(refused(&handle_frame(&mut session, now, send_frame(&ROOM.to_string(), "x"))), "RATE_LIMITED");

    // An explicit follow or unfollow overrides the pending cursor for the same room.
    let unfollow = RequestFrame::Unfollow(Unfollow { room: room(20).to_string() });
    let effects = handle_frame(&mut session, now + Duration::from_millis(20), unfollow);
    assert!(matches!(sent(&effects)[..], [Frame::Unfollowed(_)]), "{effects:?}");
    let follow =
        RequestFrame::Follow(Follow { room: room(19).to_string(), after_seq: 7, from_now: false, skip_joins: false });
    assert!(handle_frame(&mut session, now + Duration::from_millis(200), follow).is_empty());

    let mut at = now + Duration::from_millis(200);
    while followed(&session) < 19 {
        at = at.max(session.next_tick().unwrap());
        assert!(at < now + Duration::from_secs(3), "the pending follows start in time");
        session.on_tick(at, &mut Vec::new());
    }
    assert!(at > now + Duration::from_secs(1), "not faster than a client may follow");
    assert_eq!(session.next_tick(), None, "no follows are pending");
    let mut requested = Vec::new();
    loop {
        let mut out = Vec::new();
        session.pump(100, &NoRings, &mut out);
        let pages = out.iter().filter_map(|effect| if let Effect::Page(page) = effect { Some(*page) } else { None });
        let pages: Vec<PageRequest> = pages.collect();
        if pages.is_empty() {
            break;
        }
        for page in pages {
            requested.push((page.room, page.after));
            let response = Page { items: vec![], head: page.after, ended: false, sight: VisibleRanges::all() };
            session.on_page(at, page, Ok(response), &mut Vec::new());
        }
    }
    let mut wanted: Vec<_> = (1..=18).map(|number| (room(number), u64::from(number))).collect();
    wanted.push((room(19), 7));
    requested.sort_unstable();
    assert_eq!(requested, wanted);
}
