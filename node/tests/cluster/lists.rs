//! Tests for lists that read several shards in one call.

use bytes::Bytes;
use hansard_domain::{PersonId, RoomId, ShardId};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
    convert::bytes,
    methods::Unary,
    v1,
};
use prost::Message;

use crate::{
    harness::Cluster,
    router::{Router, principal, random_bytes},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_call_serves_a_list_from_all_shards_of_a_node() {
    let cluster = Cluster::start(1).await;
    let (router, user) = (Router::new(&cluster), PersonId::from_bytes(random_bytes()));
    for _ in 0..6 {
        router.create_room(user).await;
    }
    // The node does not have the first shard, whose request also applies to the others.
    let mut shards =
        vec![wire::ShardRequest { shard: random_bytes().to_vec().into(), epoch: 0, request: Some(Bytes::new()) }];
    for place in router.placement().await.shards {
        let read = Call::Read(wire::Read { method: v1::ListRoomsRequest::PATH.to_owned(), ..Default::default() });
        // This call waits until the shard has a leader.
        router.call(ShardId::from_slice(&place.shard).unwrap(), principal(user), read).await.unwrap();
        shards.push(wire::ShardRequest { shard: place.shard, epoch: place.epoch, request: None });
    }
    let read = async |method: &str, limit: u32| {
        let call = Call::ReadShards(wire::ReadShards { method: method.to_owned(), shards: shards.clone(), limit });
        let outcome = router.call(ShardId::from_slice(&shards[1].shard).unwrap(), principal(user), call).await;
        outcome.map(|outcome| {
            let Outcome::ShardResponses(responses) = outcome else { panic!("unexpected reply: {outcome:?}") };
            assert_eq!(responses.shards[0].response, None);
            responses.shards.into_iter().skip(1).map(|shard| shard.response.unwrap()).collect::<Vec<Bytes>>()
        })
    };
    for (limit, expected) in [(100, 6), (4, 4), (0, 6)] {
        let pages = read(v1::ListRoomsRequest::PATH, limit).await.unwrap();
        let rooms = pages.into_iter().flat_map(|page| v1::ListRoomsResponse::decode(page).unwrap().rooms);
        assert_eq!(rooms.count(), expected);
    }
    for method in [
        v1::SyncRoomsRequest::PATH,
        v1::ListUnreadRequest::PATH,
        v1::ListMentionsRequest::PATH,
        v1::ListInboxRequest::PATH,
        v1::ListSavedRequest::PATH,
        v1::ListScheduledRequest::PATH,
        v1::ListUnacknowledgedRequest::PATH,
        v1::ListFollowedThreadsRequest::PATH,
        v1::ListNotificationsRequest::PATH,
    ] {
        assert_eq!(read(method, 100).await.unwrap().len(), shards.len() - 1, "{method}");
    }
    assert!(read(v1::ListCutsRequest::PATH, 100).await.is_err(), "the user has no audit role");
    cluster.shutdown().await;
}

// Promise delivered-once: A batch returns the same pages as separate calls, and none of a room that the user may not read.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_call_reads_the_history_of_many_rooms_up_to_its_size_limit() {
    let cluster = Cluster::start(1).await;
    let (router, [user, other]) = (Router::new(&cluster), [(); 2].map(|()| PersonId::from_bytes(random_bytes())));
    let mut rooms = vec![router.create_room(other).await];
    for _ in 0..8 {
        let room = router.create_room(user).await;
        router.send_message(user, room, &"x".repeat(16_000)).await;
        rooms.push(room);
    }
    let placement = router.placement().await;
    let request = |room: &RoomId| {
        let (shard, epoch) = Router::shard_in(&placement, room.slot());
        let read = wire::ReadHistory { room: bytes(*room), limit: 10, limit_bytes: 8_192, ..Default::default() };
        wire::ShardHistory { shard: bytes(shard), epoch, read: Some(read) }
    };
    let mut reads: Vec<_> = rooms.iter().map(request).collect();
    reads[1].shard = random_bytes().to_vec().into();

    let call = Call::ReadHistories(wire::ReadHistories { reads: reads.clone() });
    let reply = router.call(router.shard_of(rooms[0]).await, principal(user), call).await;
    let Ok(Outcome::Histories(pages)) = reply else { panic!("unexpected reply: {reply:?}") };
    let has_page: Vec<bool> = pages.results.iter().map(|result| result.page.is_some()).collect();
    assert_eq!(has_page, [false, false, true, true, true, true, true, false, false]);
    for index in 2..7 {
        let call = Call::ReadHistory(reads[index].read.clone().unwrap());
        let alone = router.call(router.shard_of(rooms[index]).await, principal(user), call).await.unwrap();
        assert_eq!(pages.results[index].page.clone().map(Outcome::History), Some(alone));
    }
    cluster.shutdown().await;
}
