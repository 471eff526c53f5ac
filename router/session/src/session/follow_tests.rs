//! Tests of how follows request pages, and of when they attach to the hub.

use hansard_domain::{Interval, PersonId, RoomId, VisibleRanges};
use hansard_proto::status::{has_reason, reason_of};
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::{Cursor, Event, Follow, GapReason, SetPresence, SetTyping, Unfollow};

use super::tests::{NoRings, ROOM, handle_frame, opened, refused, sent};
use super::*;
use crate::hub::{Read, SharedEvent};

// Promise clients-are-isolated.
#[test]
fn refollowing_a_room_keeps_one_history_request_in_flight() {
    let (mut session, now, _) = opened(vec![]);
    let follow = |after_seq| {
        RequestFrame::Follow(Follow { room: ROOM.to_string(), after_seq, from_now: false, skip_joins: false })
    };
    let unfollow = || RequestFrame::Unfollow(Unfollow { room: ROOM.to_string() });
    let mut requests = Vec::new();
    for after_seq in 0..100 {
        assert!(handle_frame(&mut session, now, follow(after_seq)).is_empty());
        session.pump(10, &NoRings, &mut requests);
        handle_frame(&mut session, now, unfollow());
        session.pump(10, &NoRings, &mut requests);
    }
    handle_frame(&mut session, now, follow(100));
    session.pump(10, &NoRings, &mut requests);
    let [Effect::Page(first)] = requests[..] else { panic!("{requests:?}") };
    assert_eq!(first.after, 0);
    let page = || Ok(Page { items: vec![], head: 100, ended: false, sight: VisibleRanges::all() });
    let mut out = Vec::new();
    session.on_page(now, first, page(), &mut out);
    assert!(out.is_empty(), "a page for an ended follow is ignored");
    session.pump(10, &NoRings, &mut out);
    let [Effect::Page(second)] = out[..] else { panic!("{out:?}") };
    assert_eq!(second.after, 100);
    out.clear();
    session.on_page(now, second, page(), &mut out);
    assert!(matches!(sent(&out)[..], [Frame::Followed(followed)] if followed.after_seq == 100), "{out:?}");
    // A late page for a room that is no longer followed does not block the next follow.
    handle_frame(&mut session, now, follow(5));
    out.clear();
    session.pump(10, &NoRings, &mut out);
    let [Effect::Page(third)] = out[..] else { panic!("{out:?}") };
    handle_frame(&mut session, now, unfollow());
    session.on_page(now, third, page(), &mut Vec::new());
    handle_frame(&mut session, now, follow(6));
    out.clear();
    session.pump(10, &NoRings, &mut out);
    assert!(matches!(out[..], [Effect::Page(PageRequest { after: 6, .. })]), "{out:?}");
}

#[test]
fn failed_history_request_of_a_follow_is_retried() {
    let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 0 }]);
    let mut out = Vec::new();
    session.pump(10, &NoRings, &mut out);
    let Effect::Page(request) = out[0] else { panic!() };
    out.clear();
    session.on_page(now, request, Err(status::unknown_outcome("x")), &mut out);
    session.pump(10, &NoRings, &mut out);
    assert!(out.is_empty());
    let due = session.next_tick().unwrap();
    assert!(due <= now + Duration::from_secs(1));
    session.on_tick(due, &mut out);
    session.pump(10, &NoRings, &mut out);
    assert!(matches!(out[..], [Effect::Page(_)]));
}

#[test]
fn follow_of_unknown_room_or_with_cursor_ahead_is_refused() {
    let cases = [
        (Err(status::new(Code::NotFound, "ROOM_UNKNOWN", "x")), "ROOM_UNKNOWN"),
        (Ok(Page { items: vec![], head: 4, ended: false, sight: VisibleRanges::all() }), "CURSOR_AHEAD"),
    ];
    for (response, reason) in cases {
        let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 5 }]);
        let mut out = Vec::new();
        session.pump(10, &NoRings, &mut out);
        let Effect::Page(request) = out.remove(0) else { panic!() };
        session.on_page(now, request, response, &mut out);
        let [Frame::Refusal(refusal)] = sent(&out)[..] else { panic!("{out:?}") };
        assert_eq!(
            (refusal.room.clone(), reason_of(refusal.status.as_ref().unwrap()).unwrap()),
            (ROOM.to_string(), reason.into())
        );
        assert!(session.follows().unwrap().rooms().next().is_none());
    }
}

#[test]
fn history_page_with_a_hole_ends_the_follow() {
    let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 0 }]);
    let mut out = Vec::new();
    session.pump(10, &NoRings, &mut out);
    let Effect::Page(request) = out.remove(0) else { panic!() };
    let event = |seq| Item::Event(Event { seq, ..Event::default() });
    session.on_page(
        now,
        request,
        Ok(Page { items: vec![event(1), event(3)], head: 3, ended: false, sight: VisibleRanges::all() }),
        &mut out,
    );
    assert!(
        matches!(sent(&out).last(), Some(Frame::Unfollowed(end)) if has_reason(end.status.as_ref().unwrap(), "HISTORY_HOLE"))
    );
}

fn page_of(seqs: std::ops::RangeInclusive<u64>, head: u64, ended: bool) -> Page {
    let event = |seq| Item::Event(Event { seq, sender: "05".repeat(16), ..Event::default() });
    Page { items: seqs.map(event).collect(), head, ended, sight: VisibleRanges::all() }
}

/// Responds with `page` to the next page request of the session's only follow.
fn answer(session: &mut Session, now: Instant, page: Page) -> Vec<Effect> {
    let mut out = Vec::new();
    session.pump(10, &NoRings, &mut out);
    let Effect::Page(request) = out.remove(0) else { panic!() };
    session.on_page(now, request, Ok(page), &mut out);
    out
}

fn is_hub_effect(effect: &Effect) -> bool {
    matches!(effect, Effect::Attach(..) | Effect::Detach(_) | Effect::ObservedMembers(..))
}

struct OneEntry(Event);

impl Rings for OneEntry {
    fn read(&self, _room: RoomId, cursor: u64, _max: usize) -> Read {
        let new = (cursor < self.0.seq).then(|| Arc::new(SharedEvent::new(&self.0, None, None)));
        Read::Entries { entries: new.into_iter().collect(), more: false }
    }
}

#[test]
fn edit_of_invisible_message_becomes_a_gap() {
    let since_4 = VisibleRanges::new(vec![Interval { from: 4, to: None }]);
    for (target_seq, shown) in [(3, false), (4, true)] {
        let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 3 }]);
        answer(&mut session, now, Page { sight: since_4.clone(), ..page_of(4..=5, 5, false) });
        let mut out = Vec::new();
        let edit = Event { seq: 6, kind: "edit".into(), text: "said before".into(), target_seq, ..Event::default() };
        session.pump(10, &OneEntry(edit), &mut out);
        match &out[..] {
            [Effect::Event(event)] => assert!(shown && event.seq == 6),
            [Effect::Send(frame)] => {
                let Frame::Gap(gap) = frame.as_ref() else { panic!("{frame:?}") };
                assert_eq!((shown, gap.from_seq, gap.to_seq, gap.reason()), (false, 6, 6, GapReason::Withheld));
            }
            other => panic!("{other:?}"),
        }
    }
}

/// Otherwise their presence would be shown to users who join later.
#[test]
fn departed_senders_in_replay_are_not_reported_as_members() {
    let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 0 }]);
    let person = |number: u8| PersonId::from_bytes([number; 16]);
    let event = |seq, kind: &str, sender, about| {
        let (sender, person) = (person(sender).to_string(), person(about).to_string());
        Item::Event(Event { seq, kind: kind.into(), sender, person, ..Event::default() })
    };
    let items = vec![event(1, "message", 2, 0), event(2, "message", 3, 0), event(3, "message", 4, 0)];
    answer(&mut session, now, Page { items, head: 9, ended: false, sight: VisibleRanges::all() });
    let items = vec![event(4, "left", 2, 0), event(5, "removed", 4, 3)];
    let out = answer(&mut session, now, Page { items, head: 5, ended: false, sight: VisibleRanges::all() });
    let Some(Effect::ObservedMembers(ROOM, 5, people)) = out.last() else { panic!("{out:?}") };
    assert_eq!(people.members().collect::<Vec<_>>(), [person(4)]);
    // What a gap hides may have ended any membership from before it.
    let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 0 }]);
    let items = vec![event(1, "message", 2, 0), Item::Gap { from: 2, to: 5, reason: 2 }, event(6, "joined", 3, 0)];
    let out = answer(&mut session, now, Page { items, head: 6, ended: false, sight: VisibleRanges::all() });
    let Some(Effect::ObservedMembers(ROOM, 6, people)) = out.last() else { panic!("{out:?}") };
    assert_eq!(people.members().collect::<Vec<_>>(), [person(3)]);
}

// Promise members-only.
/// A node gives former members pages up to their removal. Only the last page shows that their membership has ended.
#[test]
fn former_members_are_not_attached_and_exchange_no_typing() {
    let typing = || RequestFrame::Typing(SetTyping { room: ROOM.to_string() });
    let count_typing_frames = |session: &mut Session| {
        let mut out = Vec::new();
        session.on_soft(SoftEvent::Typing { room: ROOM, person: PersonId::from_bytes([2; 16]) }, &mut out);
        out.len()
    };
    for pages in [vec![page_of(1..=3, 3, true)], vec![page_of(1..=2, 3, false), page_of(3..=3, 3, true)]] {
        let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 0 }]);
        let mut all = Vec::new();
        for page in pages {
            all.extend(answer(&mut session, now, page));
            assert!(handle_frame(&mut session, now, typing()).is_empty());
            assert_eq!(count_typing_frames(&mut session), 0);
        }
        assert!(!all.iter().any(is_hub_effect), "{all:?}");
        let frames = sent(&all);
        assert!(matches!(frames[0], Frame::Followed(followed) if (followed.after_seq, followed.head_seq) == (0, 3)));
        assert!(matches!(frames[frames.len() - 1], Frame::Unfollowed(_)), "the follow had been confirmed: {frames:?}");
    }
}

// Promise members-only.
#[test]
fn member_is_attached_to_hub_once_replay_reaches_the_head() {
    let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 0 }]);
    let first = answer(&mut session, now, page_of(1..=2, 3, false));
    assert!(matches!(sent(&first)[0], Frame::Followed(_)) && !first.iter().any(is_hub_effect));
    let second = answer(&mut session, now, page_of(3..=3, 3, false));
    let [Effect::Send(_), Effect::Attach(ROOM, _), Effect::ObservedMembers(ROOM, 3, people)] = &second[..] else {
        panic!("{second:?}")
    };
    assert_eq!(people.member_at(PersonId::from_bytes([5; 16])), Some(3));
    assert!(matches!(
        handle_frame(&mut session, now, RequestFrame::Typing(SetTyping { room: ROOM.to_string() }))[..],
        [Effect::Typing(ROOM)]
    ));
    assert!(
        handle_frame(&mut session, now, RequestFrame::Unfollow(Unfollow { room: ROOM.to_string() }))
            .iter()
            .any(is_hub_effect)
    );
}

#[test]
fn typing_requires_a_live_follow() {
    let (mut session, now, _) = opened(vec![Cursor { room: ROOM.to_string(), after_seq: 0 }]);
    let typing = || RequestFrame::Typing(SetTyping { room: ROOM.to_string() });
    assert!(handle_frame(&mut session, now, typing()).is_empty(), "not before the follow is live");
    let mut out = Vec::new();
    session.pump(10, &NoRings, &mut out);
    let Effect::Page(request) = out.remove(0) else { panic!() };
    session.on_page(
        now,
        request,
        Ok(Page { items: vec![], head: 0, ended: false, sight: VisibleRanges::all() }),
        &mut out,
    );
    assert!(matches!(handle_frame(&mut session, now, typing())[..], [Effect::Typing(ROOM)]));
    let mut out = Vec::new();
    for person in [1, 2] {
        session.on_soft(SoftEvent::Typing { room: ROOM, person: PersonId::from_bytes([person; 16]) }, &mut out);
    }
    assert!(matches!(sent(&out)[..], [Frame::Typing(_)]), "own typing is not echoed");
    let presence = |availability| RequestFrame::Presence(SetPresence { availability, answer_at: None });
    assert_eq!(refused(&handle_frame(&mut session, now, presence(0))), "INVALID_ARGUMENT");
    assert!(matches!(handle_frame(&mut session, now, presence(2))[..], [Effect::Presence { availability: 2, .. }]));
}
