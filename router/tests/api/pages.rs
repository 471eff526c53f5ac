//! Tests of the limits on history pages that one user requests.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crate::support::client::TIMEOUT;
use crate::support::{Carrier, Client, Stage, person};
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{Cursor, Follow};
use hansard_router::Rates;
use hansard_router::limits::{MAX_PAGES, PAGES_PER_PERSON};

async fn eventually(what: &str, mut done: impl FnMut() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !done() {
        assert!(Instant::now() < deadline, "{what}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

async fn followed(client: &mut Client) -> String {
    client.wait(|frame| if let Frame::Followed(followed) = frame { Some(followed.room) } else { None }).await
}

// Promise clients-are-isolated.
#[tokio::test(flavor = "multi_thread")]
async fn history_reads_in_flight_are_limited_per_user() {
    let stage = Stage::new().await;
    let mut alice = stage.client(Carrier::Grpc, "alice").await;
    let hers = alice.room("hers").await;
    let mut mallory = stage.client(Carrier::Grpc, "mallory").await;
    let mut rooms = Vec::new();
    for _ in 0..MAX_PAGES {
        rooms.push(mallory.room("r").await);
    }
    let mut sessions = Vec::new();
    for _ in 0..PAGES_PER_PERSON / MAX_PAGES + 2 {
        sessions.push(stage.client(Carrier::Proto, "mallory").await);
    }
    *stage.node.holds_pages_of.lock().unwrap() = Some(person("mallory"));
    for session in &mut sessions {
        for room in &rooms {
            session.send_frame(RequestFrame::Follow(Follow { room: room.clone(), ..Follow::default() })).await;
        }
    }
    eventually("the user's page limit is reached", || stage.node.held() >= PAGES_PER_PERSON).await;
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert_eq!(stage.node.held(), PAGES_PER_PERSON, "the limit is not exceeded");
    alice.follow(&hers, 0).await;
    stage.node.release_pages();
    for session in &mut sessions {
        for _ in &rooms {
            followed(session).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn repeated_follows_request_one_history_page_at_a_time() {
    let stage = Stage::new().await;
    let mut mallory = stage.client(Carrier::Grpc, "mallory").await;
    let room = mallory.room("r").await;
    *stage.node.holds_pages_of.lock().unwrap() = Some(person("mallory"));
    for _ in 0..500 {
        mallory.send_frame(RequestFrame::Follow(Follow { room: room.clone(), ..Follow::default() })).await;
    }
    // Frames are handled in order, so the pong shows that all follows were handled.
    mallory.send_frame(RequestFrame::Ping(hansard_proto::v1::Ping { nonce: 1 })).await;
    mallory.wait(|frame| matches!(frame, Frame::Pong(_)).then_some(())).await;
    eventually("a page request is in flight", || stage.node.held() > 0).await;
    assert_eq!(stage.node.held(), 1);
    stage.node.release_pages();
    followed(&mut mallory).await;
    assert_eq!(mallory.event().await.seq, 1);
    assert_eq!(stage.node.pages.load(Ordering::SeqCst), 2, "one for the first follow and one for the last");
}

// Promise clients-are-isolated.
#[tokio::test(flavor = "multi_thread")]
async fn hello_cursors_over_rate_limit_are_all_followed() {
    let stage = Stage::with(Rates { session_per_second: 200, session_burst: 50, ..Rates::default() }).await;
    let mut alice = stage.client(Carrier::Grpc, "alice").await;
    let mut rooms = Vec::new();
    for _ in 0..20 {
        rooms.push(alice.room("r").await);
    }
    let cursors = rooms.iter().map(|room| Cursor { room: room.clone(), after_seq: 0 }).collect();
    let mut back = Client::connect(Carrier::Json, &stage.router).await;
    back.hello_with(&stage.token("alice"), cursors).await;
    let mut got = Vec::new();
    while got.len() < rooms.len() {
        match back.frame().await {
            Frame::Followed(followed) => got.push(followed.room),
            Frame::Event(_) => {}
            other => panic!("{other:?}"),
        }
    }
    got.sort();
    rooms.sort();
    assert_eq!(got, rooms);
}

// Promise resources-are-bounded.
#[tokio::test(flavor = "multi_thread")]
async fn follower_misses_nothing_when_ring_budget_is_exhausted() {
    // With a one-byte ring budget, every entry is evicted immediately, so all entries are delivered from pages.
    let stage = Stage::with_rings(Rates::default(), 1).await;
    let mut alice = stage.client(Carrier::Grpc, "alice").await;
    let rooms = [alice.room("r").await, alice.room("s").await];
    let mut followers = Vec::new();
    for carrier in Carrier::ALL {
        let mut follower = stage.client(carrier, "alice").await;
        for room in &rooms {
            follower.follow(room, 1).await;
        }
        followers.push(follower);
    }
    const SENDS: u64 = 100;
    for number in 0..SENDS {
        for room in &rooms {
            alice.send(room, &format!("text {number}")).await;
        }
    }
    for _ in 0..2 * SENDS {
        alice.ack().await;
    }
    for follower in &mut followers {
        let mut last = [1, 1];
        while last != [SENDS + 1; 2] {
            let event = follower.event().await;
            let at = rooms.iter().position(|room| *room == event.room).unwrap();
            last[at] += 1;
            assert_eq!(event.seq, last[at], "each once, in order");
        }
    }
}
