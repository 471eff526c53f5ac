//! A flood of valid, permitted requests.

use futures_util::future::join_all;
use hansard_proto::v1::{
    GetClusterStatusRequest, GetClusterStatusResponse, Send, Visibility, connect_request::Frame as Up,
    connect_response::Frame as Down,
};

use crate::{
    Target,
    harness::{Conn, Over, Person, reason, request_id},
};

/// The flooding user's session count. Together they can have twice as many requests in flight as a node accepts from a
/// router.
const SESSIONS: usize = 64;
/// The maximum number of requests in flight per session.
const MAX_IN_FLIGHT: usize = 256;
/// Slots of the table that maps rooms to shards; see docs/contribute/data-model.md#ids-and-placement.
const SLOTS: usize = 4_096;

/// Floods a room in the honest users' shard from many sessions of one valid token. Only the flooder may be refused: the
/// honest users treat a refusal as a test failure.
pub(crate) async fn permitted_sends(target: &Target<'_>) -> u64 {
    let mut mallory = Person::connect(target.cluster, Over::Grpc, 0, "mallory").await;
    let room = room_in_same_shard(&mut mallory, &target.room).await;
    let floods = (0..SESSIONS).map(|_| flood(target, &room));
    let meanwhile = async {
        target.wait_until_served().await;
        target.wait_until_served().await;
    };
    let (sent, ()) = tokio::join!(join_all(floods), meanwhile);
    sent.into_iter().sum()
}

/// Sends the maximum number of requests that a session may have in flight, and waits for every response.
async fn flood(target: &Target<'_>, room: &str) -> u64 {
    let token = target.cluster.token("mallory");
    let conn = Conn::open(Over::Grpc, &target.cluster.ready.routers[0]).await;
    let mut session = Person::hello(conn, token, &[]).await.expect("a good token");
    for _ in 0..MAX_IN_FLIGHT {
        let send =
            Send { request_id: request_id(), room: room.to_owned(), text: "more".to_owned(), ..Default::default() };
        session.conn.send(Up::Send(send)).await;
    }
    for _ in 0..MAX_IN_FLIGHT {
        match session.conn.recv().await.expect("the session stays open") {
            Down::Ack(_) => {}
            Down::Refusal(refusal) => {
                let why = reason(&refusal.status.unwrap_or_default());
                assert!(matches!(why.as_str(), "OVERLOADED" | "OUTCOME_UNKNOWN" | "DEADLINE_EXCEEDED"), "{why}");
            }
            other => panic!("{other:?} is not a response to a send"),
        }
    }
    MAX_IN_FLIGHT as u64
}

/// Creates a room in the same shard as `other`. Room ids are random, so this takes about one attempt per shard.
async fn room_in_same_shard(person: &mut Person, other: &str) -> String {
    let request = GetClusterStatusRequest {};
    let status: GetClusterStatusResponse =
        person.call("ClusterService/GetClusterStatus", &request).await.expect("the cluster status");
    let shards = status.shards.iter().filter(|shard| shard.name != "meta").count();
    let shard_of = |room: &str| usize::from_str_radix(&room[..3], 16).expect("an id") * shards / SLOTS;
    loop {
        let room = person.create_room("flooded", Visibility::Private).await.id;
        if shard_of(&room) == shard_of(other) {
            return room;
        }
    }
}
