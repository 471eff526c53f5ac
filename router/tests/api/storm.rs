//! Tests a burst of simultaneous connections from one address.

use crate::support::client::request_id;
use crate::support::{Carrier, Client, Stage, person};
use futures_util::future::join_all;
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{Availability, Call, Follow, Hello, JoinRoomRequest, JoinRoomResponse, SetPresence};

/// The number of clients. Both ends of their connections must fit into the usual limit of 1,024 file descriptors.
const CROWD: usize = 300;

#[tokio::test(flavor = "multi_thread")]
async fn connection_burst_is_admitted_without_blocking_open_sessions() {
    let stage = Stage::new().await;
    let mut alice = stage.client(Carrier::Proto, "alice").await;
    let room = alice.room("general").await;
    let tokens: Vec<String> = (0..CROWD).map(|number| stage.token(&format!("p{number}"))).collect();
    let mut crowd = join_all(tokens.into_iter().zip(Carrier::ALL.into_iter().cycle()).map(async |(token, carrier)| {
        let mut client = Client::connect(carrier, &stage.router).await;
        client.send_frame(RequestFrame::Hello(Hello { token, ..Hello::default() })).await;
        client
    }))
    .await;
    alice.send(&room, "in the midst of it").await;
    assert_eq!(alice.ack().await.seq, 2);
    for (number, client) in crowd.iter_mut().enumerate() {
        let Frame::Welcome(welcome) = client.frame().await else { panic!("client {number} was not welcomed") };
        assert_eq!(welcome.person, person(&format!("p{number}")).to_string());
    }
}

// Promise presence-is-current.
#[tokio::test(flavor = "multi_thread")]
async fn sessions_that_start_together_get_the_current_presence_and_its_changes() {
    let stage = Stage::new().await;
    let mut alice = stage.client(Carrier::Proto, "alice").await;
    let room = alice.room("general").await;
    alice.follow(&room, 0).await;
    let mut crowd = join_all((0..CROWD).map(async |number| {
        let mut client = stage.client(Carrier::Proto, &format!("p{number}")).await;
        let join = JoinRoomRequest { request_id: request_id(), room: room.clone() };
        let _: JoinRoomResponse = client.call("hansard.v1.RoomService/JoinRoom", &join).await.unwrap();
        client
    }))
    .await;
    let set = |to: Availability| RequestFrame::Presence(SetPresence { availability: to.into(), answer_at: None });
    alice.send_frame(set(Availability::Busy)).await;
    for client in &mut crowd {
        // The call keeps the session in a queue until all follows have had their turn.
        let method = "hansard.v1.MessageService/SyncRooms".to_owned();
        client.send_frame(RequestFrame::Call(Call { id: 1_000, method, body: None })).await;
        let follow = Follow { room: room.clone(), after_seq: CROWD as u64 + 1, ..Follow::default() };
        client.send_frame(RequestFrame::Follow(follow)).await;
    }
    for expected in [Availability::Busy, Availability::Away] {
        let user_of = |frame| match frame {
            Frame::Presence(presence) if presence.availability() == expected => Some(presence.person),
            _ => None,
        };
        for client in &mut crowd {
            assert_eq!(client.wait(user_of).await, person("alice").to_string());
        }
        alice.send_frame(set(Availability::Away)).await;
    }
}
