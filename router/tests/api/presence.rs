//! Tests that presence reaches the members of a user's rooms on every router, and no other users.

use std::time::Duration;

use crate::support::client::request_id;
use crate::support::{Carrier, Client, Stage, person};
use hansard_domain::RoomId;
use hansard_proto::cluster::v1::Signal;
use hansard_proto::convert::bytes;
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::*;

/// Returns the user and availability of a presence frame, or `None` for any other frame.
fn presence_of(frame: Frame) -> Option<(String, Availability)> {
    match frame {
        Frame::Presence(presence) => Some((presence.person.clone(), presence.availability())),
        _ => None,
    }
}

async fn set_presence(client: &mut Client, availability: Availability) {
    client.send_frame(RequestFrame::Presence(SetPresence { availability: availability.into(), answer_at: None })).await;
}

async fn invite(owner: &mut Client, room: &str, subject: &str) -> u64 {
    let resolve = ResolvePersonRequest { request_id: request_id(), subject: subject.to_owned(), only_known: false };
    let resolved: ResolvePersonResponse = owner.call("hansard.v1.PersonService/ResolvePerson", &resolve).await.unwrap();
    let person = resolved.person.unwrap().id;
    let invite = InviteMemberRequest { request_id: request_id(), room: room.to_owned(), person, role: 0 };
    let invited: InviteMemberResponse = owner.call("hansard.v1.RoomService/InviteMember", &invite).await.unwrap();
    invited.commit.unwrap().seq
}

// Promise presence-is-current: Presence reaches the members at every router, even if the user has never sent a message.
#[tokio::test(flavor = "multi_thread")]
async fn presence_of_silent_member_reaches_other_routers() {
    let stage = Stage::new().await;
    let denver = stage.another_router().await;
    stage.wait_until_ready(&denver).await;
    let mut alice = stage.client(Carrier::Json, "alice").await;
    let room = alice.room("r").await;
    invite(&mut alice, &room, "bob").await;
    let head = invite(&mut alice, &room, "carol").await;
    let mut carol = Client::connect(Carrier::Json, &denver).await;
    carol.hello(&stage.token("carol")).await;
    carol.follow(&room, head).await;
    // Bob sets his presence before he follows the room. The order must not matter.
    let mut bob = stage.client(Carrier::Grpc, "bob").await;
    set_presence(&mut bob, Availability::Available).await;
    bob.follow(&room, head).await;
    let of_bob = |availability| (person("bob").to_string(), availability);
    assert_eq!(carol.wait(presence_of).await, of_bob(Availability::Available));
    set_presence(&mut bob, Availability::Busy).await;
    assert_eq!(carol.wait(presence_of).await, of_bob(Availability::Busy));
    // A client that connects to Denver now has missed those changes, and receives the current presence immediately.
    let mut later = Client::connect(Carrier::Proto, &denver).await;
    later.hello(&stage.token("alice")).await;
    later.follow(&room, head).await;
    assert_eq!(later.wait(presence_of).await, of_bob(Availability::Busy));
    drop(bob);
    assert_eq!(carol.wait(presence_of).await, of_bob(Availability::Offline));
    denver.shutdown().await;
}

// Promise presence-is-current: A user whose router is gone does not stay present for ever.
/// Simulates the crash of a router that no node knew about any more, so that no node reports its users as offline.
#[tokio::test(flavor = "multi_thread")]
async fn presence_expires_unless_repeated() {
    let stage = Stage::new().await;
    let mut alice = stage.client(Carrier::Json, "alice").await;
    let room = alice.room("r").await;
    let head = invite(&mut alice, &room, "bob").await;
    alice.follow(&room, head).await;
    let signal = Signal {
        person: bytes(person("bob")),
        availability: 1,
        rooms: vec![bytes(room.parse::<RoomId>().unwrap())],
        member_seqs: vec![head],
        holds_s: 1,
        said_ms: 5,
        ..Signal::default()
    };
    let began = std::time::Instant::now();
    for _ in 0..4 {
        stage.node.signal(&signal);
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let of_bob = |availability| (person("bob").to_string(), availability);
    assert_eq!(alice.wait(presence_of).await, of_bob(Availability::Available));
    assert_eq!(alice.wait(presence_of).await, of_bob(Availability::Offline));
    assert!(began.elapsed() > Duration::from_secs(2), "the repetitions kept the presence alive");
}

// Promise presence-is-current.
#[tokio::test(flavor = "multi_thread")]
async fn presence_reaches_router_that_starts_later() {
    let stage = Stage::new().await;
    let denver = stage.another_router().await;
    stage.wait_until_ready(&denver).await;
    let mut alice = stage.client(Carrier::Json, "alice").await;
    let room = alice.room("r").await;
    alice.follow(&room, 0).await;
    set_presence(&mut alice, Availability::Away).await;
    // A router that starts now has missed the original announcement.
    tokio::time::sleep(Duration::from_secs(2)).await;
    let late = stage.another_router().await;
    stage.wait_until_ready(&late).await;
    let mut phone = Client::connect(Carrier::Grpc, &late).await;
    phone.hello(&stage.token("alice")).await;
    phone.follow(&room, 1).await;
    assert_eq!(phone.wait(presence_of).await, (person("alice").to_string(), Availability::Away));
    late.shutdown().await;
    denver.shutdown().await;
}

// Promise presence-is-current: Once a user has left a room or was removed, neither current nor future members receive
// their presence.
#[tokio::test(flavor = "multi_thread")]
async fn removed_members_presence_is_not_forwarded() {
    let stage = Stage::new().await;
    let denver = stage.another_router().await;
    stage.wait_until_ready(&denver).await;
    let mut alice = stage.client(Carrier::Json, "alice").await;
    let room = alice.room("r").await;
    let mut far = Client::connect(Carrier::Grpc, &denver).await;
    far.hello(&stage.token("alice")).await;
    let mut bob = stage.client(Carrier::Grpc, "bob").await;
    let mut eve = stage.client(Carrier::Proto, "eve").await;
    let join = |room: &str| JoinRoomRequest { request_id: request_id(), room: room.to_owned() };
    let _: JoinRoomResponse = bob.call("hansard.v1.RoomService/JoinRoom", &join(&room)).await.unwrap();
    for client in [&mut alice, &mut far, &mut bob] {
        client.follow(&room, 0).await;
    }
    bob.send(&room, "here I am").await;
    set_presence(&mut bob, Availability::Available).await;
    let bob_id = person("bob").to_string();
    for client in [&mut alice, &mut far] {
        assert_eq!(client.wait(presence_of).await, (bob_id.clone(), Availability::Available));
    }
    let remove = RemoveMemberRequest {
        request_id: request_id(),
        room: room.clone(),
        person: bob_id.clone(),
        reason: String::new(),
    };
    // Use a session without follows, because a test client discards events while it waits for a response.
    let mut owner = stage.client(Carrier::Json, "alice").await;
    let _: RemoveMemberResponse = owner.call("hansard.v1.RoomService/RemoveMember", &remove).await.unwrap();
    for client in [&mut alice, &mut far] {
        client.wait(|frame| matches!(frame, Frame::Event(event) if event.kind == "removed").then_some(())).await;
    }
    set_presence(&mut bob, Availability::Away).await;
    // A new user joins the public room later, and reads its whole history.
    let _: JoinRoomResponse = eve.call("hansard.v1.RoomService/JoinRoom", &join(&room)).await.unwrap();
    eve.follow(&room, 0).await;
    // Wait longer than both the presence rate limit and the repetition interval.
    tokio::time::sleep(Duration::from_secs(6)).await;
    set_presence(&mut alice, Availability::Busy).await;
    for client in [&mut alice, &mut far, &mut eve] {
        assert_eq!(
            client.wait(presence_of).await,
            (person("alice").to_string(), Availability::Busy),
            "Bob's presence is not forwarded"
        );
    }
    denver.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn disable_presence_ignores_presence_and_typing() {
    let stage = Stage::new().await;
    let restricted = stage.router_with(|config| config.disable_presence = true).await;
    stage.wait_until_ready(&restricted).await;
    let mut alice = stage.client(Carrier::Json, "alice").await;
    let room = alice.room("r").await;
    invite(&mut alice, &room, "bob").await;
    let head = invite(&mut alice, &room, "carol").await;
    alice.follow(&room, head).await;
    let mut bob = Client::connect(Carrier::Json, &restricted).await;
    let mut carol = Client::connect(Carrier::Json, &restricted).await;
    for (client, name) in [(&mut bob, "bob"), (&mut carol, "carol")] {
        client.hello(&stage.token(name)).await;
        client.follow(&room, head).await;
    }
    set_presence(&mut bob, Availability::Busy).await;
    bob.send_frame(RequestFrame::Typing(SetTyping { room: room.clone() })).await;
    // The ack shows that the router has handled both frames.
    bob.send_frame(RequestFrame::ReadMark(SetReadMark { request_id: request_id(), room, seq: head })).await;
    bob.ack().await;
    set_presence(&mut alice, Availability::Busy).await;
    let sender = |frame| match frame {
        Frame::Presence(Presence { person, .. }) | Frame::Typing(Typing { person, .. }) => Some(person),
        _ => None,
    };
    assert_eq!(carol.wait(sender).await, person("alice").to_string());
    restricted.shutdown().await;
}
