//! Tests of feeds that move between nodes, of the rings' common budget, and of large rooms.

use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use hansard_domain::{Content, Kind};
use hansard_proto::cluster::v1::{Entry, SubscribedAt};
use hansard_proto::convert::bytes;
use hansard_router_base::limits::{COALESCE_DELAY, CROWD_TYPISTS, PRESENCE_FOLLOWERS, RING_ENTRIES};
use hansard_router_base::upstream::Start;

use super::*;
use crate::codec::Codec;

const CONN: ConnId = ConnId { node: 1, generation: 1 };
const BUDGET: usize = 64 << 10;

struct OneNode;

impl Feeds for OneNode {
    fn subscribe(&self, _room: RoomId, _start: Start) -> Option<ConnId> {
        Some(CONN)
    }

    fn unsubscribe(&self, _conn: ConnId, _room: RoomId) {}

    fn leader(&self, _room: RoomId) -> Option<u64> {
        Some(CONN.node)
    }
}

fn room(number: u8) -> RoomId {
    RoomId::from_bytes([number; 16])
}

/// Creates hubs for this number of rooms, each with one follower and a confirmed feed.
fn hubs(rooms: u8) -> Hubs {
    let hubs = Hubs::new(BUDGET, PRESENCE_FOLLOWERS, 1);
    for number in 1..=rooms {
        hubs.attach(room(number), PersonId::from_bytes([number; 16]), Arc::new(Inbox::new(1)), Joins::Delivered);
    }
    hubs.subscribe_wanted(&OneNode, Instant::now());
    for number in 1..=rooms {
        let subscribed = Some(SubscribedAt { after_seq: 0 });
        hubs.on_feed(CONN, room(number), RoomFeed { subscribed, ..RoomFeed::default() }, &OneNode);
    }
    hubs
}

fn feed_message(hubs: &Hubs, number: u8, seq: u64) {
    let entry = Entry {
        seq,
        kind: Kind::Message.number().into(),
        actor: bytes(PersonId::from_bytes([9; 16])),
        content: Content::text("x".repeat(1_000)).encode(),
        ..Entry::default()
    };
    let feed = RoomFeed { room: Bytes::new(), entries: vec![entry], ..RoomFeed::default() };
    assert!(!hubs.on_feed(CONN, room(number), feed, &OneNode).hole);
}

fn read(hubs: &Hubs, number: u8, cursor: u64) -> Option<Vec<Arc<SharedEvent>>> {
    match hubs.read(room(number), 1, cursor, 100) {
        Read::Entries { entries, .. } => Some(entries),
        _ => None,
    }
}

const NEXT: ConnId = ConnId { node: 2, generation: 1 };

/// A mock in which the second node is the leader. It counts subscription requests.
#[derive(Default)]
struct Moved(AtomicUsize);

impl Feeds for Moved {
    fn subscribe(&self, _room: RoomId, _start: Start) -> Option<ConnId> {
        self.0.fetch_add(1, Ordering::Relaxed);
        Some(NEXT)
    }

    fn unsubscribe(&self, _conn: ConnId, _room: RoomId) {}

    fn leader(&self, _room: RoomId) -> Option<u64> {
        Some(NEXT.node)
    }
}

#[test]
fn late_confirmation_from_former_leader_does_not_stop_resubscription() {
    let (hubs, moved) = (hubs(1), Moved::default());
    hubs.on_leaders(&moved);
    let subscribed = || RoomFeed { subscribed: Some(SubscribedAt { after_seq: 0 }), ..RoomFeed::default() };
    hubs.on_feed(CONN, room(1), subscribed(), &moved);
    hubs.subscribe_wanted(&moved, Instant::now());
    assert_eq!(moved.0.load(Ordering::Relaxed), 1, "the hub subscribes at the new leader");
    hubs.on_feed(CONN, room(1), subscribed(), &moved);
    hubs.subscribe_wanted(&moved, Instant::now() + hansard_router_base::limits::SUBSCRIBE_TIMEOUT);
    assert_eq!(moved.0.load(Ordering::Relaxed), 2, "an unconfirmed subscription is retried");
    hubs.on_feed(NEXT, room(1), subscribed(), &moved);
    hubs.subscribe_wanted(&moved, Instant::now() + 2 * hansard_router_base::limits::SUBSCRIBE_TIMEOUT);
    assert_eq!(moved.0.load(Ordering::Relaxed), 2, "a confirmed subscription is not retried");
}

// Promise resources-are-bounded: A router's total memory for followed rooms is bounded. A follower that falls behind
// its room's ring reads from storage, and gets each entry once.
#[test]
fn rings_stay_within_budget_by_evicting_quiet_rooms() {
    let hubs = hubs(10);
    for number in 1..=10 {
        for seq in 1..=20 {
            feed_message(&hubs, number, seq);
            assert!(hubs.used_bytes() <= BUDGET, "{} bytes", hubs.used_bytes());
        }
        assert_eq!(
            read(&hubs, number, 0).map(|entries| entries.len()),
            Some(20),
            "the active room keeps all its entries"
        );
    }
    assert!(hubs.used_bytes() > BUDGET / 2, "entries that fit the budget are kept");
    assert!(read(&hubs, 1, 0).is_none(), "a follower that is behind must read from storage");
    assert_eq!(
        read(&hubs, 1, 20).map(|entries| entries.len()),
        Some(0),
        "a follower that has caught up waits for updates"
    );
    // The least recently active room gets new messages, so another room's entries are evicted.
    for seq in 21..=40 {
        feed_message(&hubs, 1, seq);
    }
    assert_eq!(read(&hubs, 1, 20).map(|entries| entries.len()), Some(20));
    assert!(hubs.used_bytes() <= BUDGET);
}

#[test]
fn json_copies_count_towards_ring_budget() {
    let hubs = hubs(2);
    (1..=20).for_each(|seq| feed_message(&hubs, 1, seq));
    let before = hubs.used_bytes();
    let json: usize = read(&hubs, 1, 0).unwrap().iter().map(|entry| entry.encoded(Codec::Json).len()).sum();
    assert!(json > 20_000);
    assert_eq!(hubs.used_bytes(), before + json);
    // Encoding the entries again reuses the same JSON copies.
    read(&hubs, 1, 0).unwrap().iter().for_each(|entry| drop(entry.encoded(Codec::Json)));
    assert_eq!(hubs.used_bytes(), before + json);
    (1..=40).for_each(|seq| feed_message(&hubs, 2, seq));
    assert!(hubs.used_bytes() <= BUDGET);
}

#[test]
fn unfollowed_rooms_release_their_memory() {
    let hubs = hubs(3);
    (1..=3).for_each(|number| (1..=3).for_each(|seq| feed_message(&hubs, number, seq)));
    let held = read(&hubs, 2, 2).unwrap();
    (1..=3).for_each(|number| hubs.detach(room(number), 1, &OneNode));
    assert!(hubs.used_bytes() > 0, "a reader still holds an entry");
    drop(held);
    assert_eq!(hubs.used_bytes(), 0);
    assert_eq!(hubs.budget.least_recently_active(), None);
}

// Promise delivered-once.
#[test]
fn large_room_wakes_each_follower_once_and_limits_typing() {
    let hubs = hubs(1);
    let person = |session: u64| PersonId::from_bytes(u128::from(session).to_be_bytes());
    let crowd: Vec<_> = (2..20_000).map(|session| Arc::new(Inbox::new(session))).collect();
    for inbox in &crowd {
        hubs.attach(room(1), person(inbox.session), inbox.clone(), Joins::Delivered);
        hubs.observe_member(room(1), person(inbox.session), 0);
        assert_eq!(inbox.take().updated_rooms, [room(1)]);
        hubs.read(room(1), inbox.session, 0, 9);
    }
    let (gone, staying) = crowd.split_at(5_000);
    gone.iter().for_each(|inbox| hubs.detach(room(1), inbox.session, &OneNode));
    (1..=2).for_each(|seq| feed_message(&hubs, 1, seq));
    assert!(gone.iter().all(|inbox| Arc::strong_count(inbox) == 1 && inbox.take().updated_rooms.is_empty()));
    for inbox in staying {
        assert_eq!(inbox.take().updated_rooms, [room(1)]);
        assert!(matches!(hubs.read(room(1), inbox.session, 0, 9), Read::Entries { entries, .. } if entries.len() == 2));
    }

    // The last follower joined after the hub reached its limit of tracked members.
    let (removed, recipient) = (&crowd[crowd.len() - 1], &staying[0]);
    let (kind, removed_id) = (Kind::Removed.number().into(), bytes(person(removed.session)));
    let entries = vec![Entry { seq: 3, kind, person: removed_id, ..Entry::default() }];
    hubs.on_feed(CONN, room(1), RoomFeed { entries, ..RoomFeed::default() }, &OneNode);
    let now = Instant::now();
    assert_eq!((2..100).filter(|typist| hubs.typing(room(1), person(*typist), now)).count(), CROWD_TYPISTS);
    hubs.broadcast_about(person(2), &SoftEvent::Presence { person: person(2), availability: 1, answer_at_s: 0 });
    assert_eq!((recipient.take().soft.len(), removed.take().soft.len()), (CROWD_TYPISTS, 0));
    assert!(hubs.members(room(1)).is_empty(), "a new follower receives no presence");
}

// Promise delivered-once.
#[tokio::test(start_paused = true)]
async fn delayed_followers_are_woken_by_the_deadline_or_by_a_removal() {
    let hubs = hubs(1);
    let crowd: Vec<_> = (2..1_002).map(|session| Arc::new(Inbox::new(session))).collect();
    crowd.iter().for_each(|inbox| hubs.attach(room(1), PersonId::SYSTEM, inbox.clone(), Joins::Delivered));
    let count_woken = || {
        let woken: Vec<_> = crowd.iter().filter(|inbox| !inbox.take().updated_rooms.is_empty()).collect();
        for inbox in &woken {
            hubs.read(room(1), inbox.session, 0, 1);
        }
        woken.len()
    };
    let scenario = async {
        (1..=4).for_each(|seq| feed_message(&hubs, 1, seq));
        assert_eq!(count_woken(), 1_000);
        feed_message(&hubs, 1, 5);
        assert_eq!(count_woken(), 500);
        tokio::time::sleep(Duration::from_millis(5)).await;
        feed_message(&hubs, 1, 6);
        assert_eq!(count_woken(), 0);
        tokio::time::sleep(COALESCE_DELAY + Duration::from_millis(2)).await;
        assert_eq!(count_woken(), 1_000);

        feed_message(&hubs, 1, 7);
        assert_eq!(count_woken(), 500);
        let (kind, person) = (Kind::Removed.number().into(), bytes(PersonId::from_bytes([9; 16])));
        let entries = vec![Entry { seq: 8, kind, person, ..Entry::default() }];
        hubs.on_feed(CONN, room(1), RoomFeed { entries, ..RoomFeed::default() }, &OneNode);
        assert_eq!(count_woken(), 1_000);
    };
    tokio::select! {
        biased;
        () = hubs.flush_delayed() => unreachable!("it never returns"),
        () = scenario => {}
    }
    assert!(lock(&hubs.deadlines).is_empty());
}

// Promise delivered-once.
#[test]
fn filling_a_room_costs_each_follower_one_gap() {
    const MEMBERS: u64 = 3 * RING_ENTRIES as u64;
    let (hubs, mut members) = (hubs(1), Vec::new());
    for seq in 1..=MEMBERS {
        let person = PersonId::from_bytes(u128::from(seq).to_be_bytes());
        let entries = vec![Entry { seq, kind: Kind::Joined.number().into(), actor: bytes(person), ..Entry::default() }];
        hubs.on_feed(CONN, room(1), RoomFeed { entries, ..RoomFeed::default() }, &OneNode);
        let inbox = Arc::new(Inbox::new(seq + 1));
        hubs.attach(room(1), person, inbox.clone(), Joins::Skipped);
        inbox.take();
        hubs.read(room(1), inbox.session, seq, 9);
        members.push((inbox, seq));
    }
    assert!(members.iter().all(|(inbox, _)| inbox.take().updated_rooms.is_empty()), "joins wake no follower");
    assert_eq!(read(&hubs, 1, MEMBERS - 2).unwrap().len(), 2, "other followers receive the joins");

    feed_message(&hubs, 1, MEMBERS + 1);
    hubs.flush_room(room(1), Instant::now() + COALESCE_DELAY);
    for (inbox, cursor) in members {
        assert_eq!(inbox.take().updated_rooms, [room(1)]);
        let read = |cursor| hubs.read(room(1), inbox.session, cursor, 9);
        assert!(cursor == MEMBERS || matches!(read(cursor), Read::Joins { to: MEMBERS }), "after seq {cursor}");
        assert!(matches!(read(MEMBERS), Read::Entries { entries, more: false } if entries.len() == 1));
    }
}
