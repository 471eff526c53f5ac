//! Work that is permitted, and far too much of it.

use futures_util::future::join_all;
use hansard_proto::v1::{
    GetClusterStatusRequest, GetClusterStatusResponse, Send, Visibility, connect_request::Frame as Up,
    connect_response::Frame as Down,
};

use crate::{
    Target,
    harness::{Conn, Over, Person, reason, request_id},
};

/// Sessions of the one who floods: together they may have twice as much unanswered as a node takes from a router.
const SESSIONS: usize = 64;
/// What each may have unanswered.
const UNANSWERED: usize = 256;
/// Slots of the table that maps rooms to shards; see docs/integrate/protocol.md and ARCHITECTURE.md.
const SLOTS: usize = 4_096;

/// A good token sends all that it may in many sessions, in a room of the shard that the honest talk in. Nobody but the
/// sender is refused: the honest take a refusal for a failure.
pub(crate) async fn permitted_sends(target: &Target<'_>) -> u64 {
    let mut mallory = Person::connect(target.cluster, Over::Grpc, 0, "mallory").await;
    let room = room_beside(&mut mallory, &target.room).await;
    let floods = (0..SESSIONS).map(|_| flood(target, &room));
    let beside = async {
        target.served().await;
        target.served().await;
    };
    let (sent, ()) = tokio::join!(join_all(floods), beside);
    sent.into_iter().sum()
}

/// Sends all that a session may have unanswered, and hears of each.
async fn flood(target: &Target<'_>, room: &str) -> u64 {
    let token = target.cluster.token("mallory");
    let conn = Conn::open(Over::Grpc, &target.cluster.ready.routers[0]).await;
    let mut session = Person::hello(conn, token, &[]).await.expect("a good token");
    for _ in 0..UNANSWERED {
        let send =
            Send { request_id: request_id(), room: room.to_owned(), text: "more".to_owned(), ..Default::default() };
        session.conn.send(Up::Send(send)).await;
    }
    for _ in 0..UNANSWERED {
        match session.conn.recv().await.expect("the session stands") {
            Down::Ack(_) => {}
            Down::Refusal(refusal) => {
                let why = reason(&refusal.status.unwrap_or_default());
                assert!(matches!(why.as_str(), "OVERLOADED" | "OUTCOME_UNKNOWN" | "DEADLINE_EXCEEDED"), "{why}");
            }
            other => panic!("{other:?} is no answer to a send"),
        }
    }
    UNANSWERED as u64
}

/// A new room in the same shard as another one. Ids are drawn, so it takes as many tries as there are shards.
async fn room_beside(person: &mut Person, other: &str) -> String {
    let asked = GetClusterStatusRequest {};
    let status: GetClusterStatusResponse = person.call("ClusterService/GetClusterStatus", &asked).await.expect("told");
    let shards = status.shards.iter().filter(|shard| shard.name != "meta").count();
    let shard_of = |room: &str| usize::from_str_radix(&room[..3], 16).expect("an id") * shards / SLOTS;
    loop {
        let room = person.create_room("flooded", Visibility::Private).await.id;
        if shard_of(&room) == shard_of(other) {
            return room;
        }
    }
}
