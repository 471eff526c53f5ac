//! Message delivery to members on other routers, and to clients that reconnect.

use std::{sync::Arc, time::Duration};

use hansard_proto::v1::{
    Follow, Gap, GapReason, Visibility, connect_request::Frame as Up, connect_response::Frame as Down,
};

use crate::{
    both,
    harness::{Cluster, Item, Over, Person, metric, shared},
};

both! {
    // Promise delivered-once.
    a_message_reaches_members_on_the_other_router,
    // Promise delivered-once: A reconnecting client receives each missed event once, in order, and then the live
    // stream.
    reconnecting_client_gets_missed_events_once_then_live_events,
    // Promise delivered-once: No event is lost between a reconnecting client's catch-up and the live stream.
    resuming_from_a_cursor_under_load_misses_no_event,
    // Promise clients-are-isolated.
    slow_reader_delays_no_other_client_and_misses_nothing,
    // Promise one-order: A session's pipelined sends are stored in order, unless the leader changes.
    pipelined_sends_keep_their_order,
    // Promise delivered-once: A follow that skips joins gets one gap for them, and every other event.
    skipped_joins_become_one_gap_before_the_next_message,
}

async fn a_message_reaches_members_on_the_other_router(over: Over) {
    let cluster = shared();
    let mut alice = Person::connect(cluster, over, 0, "alice").await;
    let mut bob = Person::connect(cluster, over, 1, "bob").await;
    let room = alice.create_room("offices", Visibility::Public).await.id;
    bob.join(&room).await;
    bob.follow(&room, 2).await;
    let acked = alice.say(&room, "hello, Denver").await;
    let event = bob.next_event(&room).await;
    assert_eq!((event.seq, event.text.as_str(), event.sender), (acked.seq, "hello, Denver", alice.id.clone()));
    assert_eq!(event.time, acked.time);
}

async fn reconnecting_client_gets_missed_events_once_then_live_events(over: Over) {
    let cluster = shared();
    let mut alice = Person::connect(cluster, over, 0, "alice").await;
    let room = alice.create_room("return", Visibility::Public).await.id;
    let mut bob = Person::connect(cluster, over, 1, "bob").await;
    bob.join(&room).await;
    bob.follow(&room, 0).await;
    bob.events(&room, 1, 2).await;
    drop(bob);
    for n in 3..=40 {
        alice.say(&room, &n.to_string()).await;
    }
    let mut bob = Person::resume(cluster, over, 0, "bob", &[(&room, 2)]).await;
    for n in 41..=60 {
        alice.say(&room, &n.to_string()).await;
    }
    let texts: Vec<String> = bob.events(&room, 3, 60).await.into_iter().map(|event| event.text).collect();
    assert_eq!(texts, (3..=60).map(|n| n.to_string()).collect::<Vec<_>>());
    assert!(bob.drain_items(&room).await.is_empty(), "nothing twice");
}

async fn resuming_from_a_cursor_under_load_misses_no_event(over: Over) {
    let cluster = shared();
    let mut alice = Person::connect(cluster, over, 0, "alice").await;
    let room = Arc::new(alice.create_room("splice", Visibility::Public).await.id);
    let mut bob = Person::connect(cluster, over, 1, "bob").await;
    bob.join(&room).await;
    const LAST: u64 = 402;
    let target = Arc::clone(&room);
    let sender = tokio::spawn(async move { while alice.say(&target, "on and on").await.seq < LAST {} });
    // Bob repeatedly reconnects from his cursor while Alice sends. He must receive each seq exactly once.
    let mut cursor = 0;
    let mut visit = 0;
    while cursor < LAST {
        visit += 1;
        let mut who = Person::resume(cluster, over, visit % 2, "bob", &[(&room, cursor)]).await;
        let until = (cursor + 40).min(LAST);
        who.events(&room, cursor + 1, until).await;
        cursor = until;
    }
    sender.await.unwrap();
}

async fn slow_reader_delays_no_other_client_and_misses_nothing(over: Over) {
    let cluster = shared();
    let mut alice = Person::connect(cluster, over, 0, "alice").await;
    let room = alice.create_room("slow", Visibility::Public).await.id;
    let mut slow = Person::connect(cluster, over, 1, "bob").await;
    let mut quick = Person::connect(cluster, over, 1, "bob").await;
    slow.join(&room).await;
    slow.follow(&room, 0).await;
    quick.follow(&room, 0).await;
    let text = "x".repeat(12_000);
    const LAST: u64 = 800;
    for seq in 3..=LAST {
        // The quick reader on the same router receives each message before the next is sent. The slow reader leaves
        // about 9 MB unread, far more than the socket and the router can buffer.
        assert_eq!(alice.say(&room, &text).await.seq, seq);
        while quick.next_event(&room).await.seq < seq {}
    }
    tokio::time::timeout(Duration::from_secs(60), slow.events(&room, 1, LAST)).await.expect("it catches up");
}

async fn pipelined_sends_keep_their_order(over: Over) {
    use hansard_proto::v1::{Send, connect_request::Frame as Up, connect_response::Frame as Down};
    let cluster = shared();
    let mut alice = Person::connect(cluster, over, 0, "alice").await;
    let room = alice.create_room("pipeline", Visibility::Public).await.id;
    const MESSAGES: usize = 200;
    let ids: Vec<String> = (0..MESSAGES).map(|_| crate::harness::request_id()).collect();
    for (n, id) in ids.iter().enumerate() {
        let (request_id, room, text) = (id.clone(), room.clone(), n.to_string());
        alice.conn.send(Up::Send(Send { request_id, room, text, ..Default::default() })).await;
    }
    for _ in 0..MESSAGES {
        alice.frame(|frame| matches!(frame, Down::Ack(_)).then_some(())).await;
    }
    alice.follow(&room, 1).await;
    let texts = alice.events(&room, 2, MESSAGES as u64 + 1).await.into_iter().map(|event| event.text);
    assert!(texts.eq((0..MESSAGES).map(|n| n.to_string())), "sent without waiting, stored in that order");
}

async fn skipped_joins_become_one_gap_before_the_next_message(over: Over) {
    let cluster = shared();
    let mut alice = Person::connect(cluster, over, 0, "alice").await;
    let room = alice.create_room("all hands", Visibility::Public).await.id;
    let follow = Follow { room: room.clone(), after_seq: 1, from_now: false, skip_joins: true };
    alice.conn.send(Up::Follow(follow)).await;
    alice.frame(|frame| matches!(frame, Down::Followed(_)).then_some(())).await;
    alice.say(&room, "before").await;
    alice.events(&room, 2, 2).await;

    for name in ["bob", "carol", "dave"] {
        Person::connect(cluster, over, 1, name).await.join(&room).await;
    }
    alice.say(&room, "after").await;
    let joins = Gap { room: room.clone(), from_seq: 3, to_seq: 5, reason: GapReason::Joins.into() };
    assert_eq!(alice.next_item(&room).await, Item::Gap(joins));
    assert_eq!(alice.events(&room, 6, 6).await[0].text, "after");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn resuming_many_rooms_takes_few_calls_to_nodes() {
    const ROOMS: usize = 30;
    let cluster = Cluster::start(&["--nodes", "1", "--routers", "1", "--shards", "4"]);
    let (mut alice, mut rooms) = (Person::connect(&cluster, Over::Grpc, 0, "alice").await, Vec::new());
    for number in 0..ROOMS {
        rooms.push(alice.create_room(&format!("room {number}"), Visibility::Private).await.id);
    }
    let calls = || metric(&cluster.ready.nodes[0].metrics, "hansard_node_calls_total");
    let (before, cursors): (u64, Vec<_>) = (calls(), rooms.iter().map(|room| (room.as_str(), 0)).collect());
    let mut resumed = Person::resume(&cluster, Over::Grpc, 0, "alice", &cursors).await;
    for room in &rooms {
        resumed.events(room, 1, 1).await;
    }
    let made = calls() - before;
    assert!((1..ROOMS as u64 / 2).contains(&made), "{made} calls");
}
