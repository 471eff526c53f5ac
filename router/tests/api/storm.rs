//! A crowd that comes at once, from one address.

use crate::support::{Carrier, Client, Stage, person};
use futures_util::future::join_all;
use hansard_proto::v1::Hello;
use hansard_proto::v1::connect_request::Frame as Ask;
use hansard_proto::v1::connect_response::Frame;

/// Both ends of so many connections fit into the 1,024 descriptors that a process usually has.
const CROWD: usize = 300;

#[tokio::test(flavor = "multi_thread")]
async fn all_of_a_crowd_get_in_and_who_is_in_goes_on_talking() {
    let stage = Stage::new().await;
    let mut alice = stage.client(Carrier::Proto, "alice").await;
    let room = alice.room("general").await;
    let tokens: Vec<String> = (0..CROWD).map(|number| stage.token(&format!("p{number}"))).collect();
    let mut crowd = join_all(tokens.into_iter().zip(Carrier::ALL.into_iter().cycle()).map(async |(token, carrier)| {
        let mut client = Client::connect(carrier, &stage.router).await;
        client.say(Ask::Hello(Hello { token, ..Hello::default() })).await;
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
