//! Sessions learn the cluster's feature level from the router.

use std::time::Instant;

use crate::support::client::TIMEOUT;
use crate::support::{Carrier, Client, Stage};
use hansard_proto::cluster::v1::Directory;
use hansard_proto::v1::connect_response::Frame;
use hansard_proto::v1::{Ping, connect_request};

#[tokio::test(flavor = "multi_thread")]
async fn welcome_and_pong_report_the_feature_level() {
    let stage = Stage::new().await;
    let mut alice = stage.client(Carrier::Grpc, "alice").await;
    stage.node.send_directory(Directory { revision: 1, feature_level: 4, ..Directory::default() });
    let deadline = Instant::now() + TIMEOUT;
    while Client::connect(Carrier::Grpc, &stage.router).await.hello(&stage.token("bob")).await.feature_level != 4 {
        assert!(Instant::now() < deadline, "no welcome reported the new level");
    }
    alice.send_frame(connect_request::Frame::Ping(Ping { nonce: 1 })).await;
    let pong = alice.wait(|frame| if let Frame::Pong(pong) = frame { Some(pong) } else { None }).await;
    assert_eq!(pong.feature_level, 4);
}
