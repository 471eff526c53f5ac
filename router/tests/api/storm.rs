//! Tests a burst of simultaneous connections from one address.

use crate::support::{Carrier, Client, Stage, person};
use futures_util::future::join_all;
use hansard_proto::v1::Hello;
use hansard_proto::v1::connect_request::Frame as RequestFrame;
use hansard_proto::v1::connect_response::Frame;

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
