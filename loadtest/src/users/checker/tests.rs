//! Injects each kind of fault, and checks that it is reported as exactly that kind.

use std::num::NonZeroU64;

use hansard_client::{
    v1::{Event, Gap, ListHistoryResponse},
    wire::EventView,
};

use super::*;
use crate::{
    results::{Recorder, Sessions},
    users::{plan::Plan, scenario::Source, text::Stamp},
};

/// The head seq of both rooms before any message is sent.
const BASE: u64 = 10;

/// Four users in two rooms. One user reads `room0`, to which four messages are sent.
struct Fixture {
    plan: Plan,
    reader: u32,
}

impl Fixture {
    fn new() -> Self {
        let text = "count = 4\nduration = \"1s\"\n[[rooms]]\nsmallest = 2\nprivate = true";
        let plan = Plan::new(Source { text: text.into(), ..Source::default() }.read().unwrap(), 1);
        Self { reader: plan.rooms.member(0, 0), plan }
    }

    fn room(number: u32) -> RoomState {
        RoomState { id: format!("room{number}"), head: BASE, ..RoomState::default() }
    }

    /// Returns message `number` at seq `BASE + offset`.
    fn message(&self, offset: u64, number: u32) -> Event {
        let text = Stamp { person: self.reader, number, intended: number.into() }.text(&self.plan);
        Event { room: "room0".into(), seq: BASE + offset, kind: MESSAGE.into(), text, ..Event::default() }
    }

    fn messages(&self, offsets: &[u32]) -> Vec<Event> {
        offsets.iter().map(|offset| self.message((*offset).into(), *offset)).collect()
    }

    /// Audits the `stored` events, given that messages 1 to 4 were acked in order and message 9 was refused.
    fn audit(&self, stored: &[Event]) -> (RoomState, Vec<(&'static str, u64)>) {
        let receipt =
            |number, seq| Receipt { room: 0, person: self.reader, number, thread: 0, seq: NonZeroU64::new(seq) };
        let receipts: Vec<_> = (1..=4).map(|n| receipt(n, BASE + u64::from(n))).chain([receipt(9, 0)]).collect();
        let mut audit = RoomAudit::new(&self.plan, Self::room(0));
        stored.iter().for_each(|event| audit.on_event(event));
        let (room, findings) = audit.finish(stored[stored.len() - 1].seq, &receipts);
        (room, findings.into_iter().map(|(kind, (count, _))| (kind.name(), count)).collect())
    }

    /// Delivers `events` to the reader and runs `more`, with a correct audit log. Returns the violations found.
    fn deliver_and(&self, events: &[Event], more: impl FnOnce(&mut Follows, &mut Recorder)) -> String {
        let (mut follows, mut recorder) =
            (Follows::new(&self.plan.rooms, self.reader..self.reader + 1), Recorder::new());
        follows.update_rooms(0, vec![Self::room(0), Self::room(1)]);
        follows.begin();
        for Event { room, seq, kind, sender, text, thread_seq, .. } in events {
            follows.on_event(
                self.reader,
                &EventView { room, seq: *seq, time_us: 0, kind, sender, text },
                *thread_seq,
                &mut recorder,
            );
        }
        more(&mut follows, &mut recorder);
        follows.update_rooms(0, vec![self.audit(&self.messages(&[1, 2, 3, 4])).0]);
        follows.finish(&mut recorder);
        let interval = serde_json::to_value(recorder.take(Sessions::default())).unwrap();
        let kinds = interval["correctness"].as_object().unwrap().iter();
        kinds.map(|(kind, violations)| format!("{kind} {}", violations["count"])).collect::<Vec<_>>().join(", ")
    }

    fn deliver(&self, events: &[Event]) -> String {
        self.deliver_and(events, |_, _| {})
    }
}

#[test]
fn lost_duplicated_and_reordered_deliveries_are_detected() {
    let fixture = Fixture::new();
    for (offsets, expected) in [
        (&[1, 2, 3, 4][..], ""),
        (&[1, 2], "lost 2"),
        (&[], "lost 4"),
        (&[1, 2, 2, 3, 4, 1], "doubled 2"),
        (&[4, 2, 1, 3], "reordered 3"),
        (&[1, 4], "holes 2"),
        (&[4, 2, 2], "doubled 1, holes 2, reordered 1"),
    ] {
        assert_eq!(fixture.deliver(&fixture.messages(offsets)), expected, "{offsets:?}");
    }
    let gap = Gap { room: "room0".into(), from_seq: BASE + 3, to_seq: BASE + 4, reason: 1 };
    let found = fixture.deliver_and(&fixture.messages(&[1, 2]), |follows, to| follows.on_gap(fixture.reader, &gap, to));
    assert_eq!(found, "holes 2");
}

#[test]
fn delivery_that_differs_from_stored_message_is_detected() {
    let fixture = Fixture::new();
    let mut other_sender = fixture.messages(&[1, 2, 3, 4]);
    other_sender[1].sender = "somebody".into();
    let mut other_thread = fixture.messages(&[1, 2, 3, 4]);
    other_thread[1].thread_seq = BASE + 1;
    let swapped = [fixture.message(1, 1), fixture.message(2, 3), fixture.message(3, 2), fixture.message(4, 4)];
    for events in [&other_sender[..], &other_thread, &swapped, &fixture.messages(&[1, 2, 3, 4, 5])] {
        assert_eq!(fixture.deliver(events), "lost 1");
    }
}

#[test]
fn deliveries_to_non_members_and_incomplete_history_pages_are_detected() {
    let fixture = Fixture::new();
    let (reader, mut events) = (fixture.reader, fixture.messages(&[1, 2, 3, 4]));
    let page =
        ListHistoryResponse { events: fixture.messages(&[1, 3]), from_seq: 11, to_seq: 13, ..Default::default() };
    assert_eq!(fixture.deliver_and(&events, |follows, to| follows.on_page(reader, 0, &page, to)), "holes 1");
    assert_eq!(fixture.deliver_and(&events, |follows, to| follows.on_page(reader, 1, &page, to)), "forbidden 1");
    for (room, expected) in [("room0", ""), ("room1", "forbidden 1"), ("of an earlier run", "")] {
        assert_eq!(fixture.deliver_and(&events, |follows, to| follows.on_search_hit(reader, room, to)), expected);
    }
    events.push(Event { room: "room1".into(), ..fixture.message(1, 7) });
    assert_eq!(fixture.deliver(&events), "forbidden 1");
}

#[test]
fn audit_detects_mismatches_between_acks_and_stored_messages() {
    let fixture = Fixture::new();
    let with = |last| [fixture.messages(&[1, 2, 3, 4]), vec![last]].concat();
    let garbled = Event { text: fixture.message(5, 5).text.replace('.', "!"), ..fixture.message(5, 5) };
    let moved = [fixture.message(1, 2), fixture.message(2, 1), fixture.message(3, 3), fixture.message(4, 4)];
    assert_eq!(fixture.audit(&with(fixture.message(5, 5))).1, [], "a message with an unknown outcome may be stored");
    assert_eq!(fixture.audit(&fixture.messages(&[1, 2, 3])).1, [("lost", 1)]);
    assert_eq!(fixture.audit(&moved).1, [("lost", 2)]);
    assert_eq!(fixture.audit(&with(garbled)).1, [("lost", 1)]);
    assert_eq!(fixture.audit(&with(fixture.message(5, 2))).1, [("doubled", 1)]);
    assert_eq!(fixture.audit(&with(fixture.message(7, 7))).1, [("holes", 2)]);
    assert_eq!(fixture.audit(&with(fixture.message(3, 3))).1, [("reordered", 1)]);
    assert_eq!(fixture.audit(&with(fixture.message(5, 9))).1, [("forbidden", 1)]);
}

#[test]
fn undelivered_messages_are_dated_by_the_last_send_of_their_room() {
    let fixture = Fixture::new();
    fixture.deliver_and(&fixture.messages(&[1]), |follows, _| {
        follows.update_rooms(0, vec![fixture.audit(&fixture.messages(&[1, 2, 3, 4])).0]);
        assert_eq!(follows.undelivered(fixture.reader).collect::<Vec<_>>(), [(3, 4)]);
    });
}

#[test]
fn audit_detects_misplaced_replies_and_wrong_thread_listings() {
    let (fixture, root) = (Fixture::new(), BASE + 1);
    // Messages 2 and 4 were sent as replies to message 1.
    let audit = |stored_replies: &[u64], listed: &[u64]| {
        let (mut audit, mut receipts) = (RoomAudit::new(&fixture.plan, Fixture::room(0)), Vec::new());
        for number in 1..=4 {
            let event = fixture.message(number.into(), number);
            let (thread, seq) = (if number % 2 == 0 { root as u32 } else { 0 }, NonZeroU64::new(event.seq));
            receipts.push(Receipt { room: 0, person: fixture.reader, number, thread, seq });
            let thread_seq = if stored_replies.contains(&number.into()) { root } else { 0 };
            audit.on_event(&Event { thread_seq, ..event });
        }
        assert_eq!(audit.thread_roots(), [root]);
        audit.on_thread(root, &listed.iter().map(|offset| BASE + offset).collect::<Vec<_>>());
        let findings = audit.finish(BASE + 4, &receipts).1;
        findings.into_iter().map(|(kind, (count, _))| (kind.name(), count)).collect::<Vec<_>>()
    };
    assert_eq!(audit(&[2, 4], &[2, 4]), []);
    assert_eq!(audit(&[2, 4], &[2, 4, 5]), [], "a reply with an unknown outcome may be stored later");
    assert_eq!(audit(&[2, 3], &[2, 3]), [("lost", 2)]);
    assert_eq!(audit(&[2, 4], &[2]), [("lost", 1)]);
    assert_eq!(audit(&[2, 4], &[2, 3, 4]), [("lost", 1)]);
    assert_eq!(audit(&[2, 4], &[2, 2, 4]), [("doubled", 1)]);
    assert_eq!(audit(&[2, 4], &[4, 2]), [("reordered", 1)]);
}
