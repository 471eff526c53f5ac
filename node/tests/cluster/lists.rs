//! Tests for lists that read several shards in one call.

use bytes::Bytes;
use hansard_domain::{PersonId, ShardId};
use hansard_proto::{
    cluster::v1::{self as wire, node_call::Call, node_reply::Outcome},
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
