//! Tests of unary calls over plain gRPC, and of their misuse.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use crate::support::client::TIMEOUT;
use crate::support::{Carrier, Stage};
use bytes::Bytes;
use futures_util::{Stream, stream};
use hansard_proto::hot::BytesCodec;
use hansard_proto::rpc::Status;
use hansard_proto::status;
use hansard_router::limits::{UNARY_BODY_TIMEOUT, UNARY_CALLS_PER_PERSON};
use http::uri::PathAndQuery;
use tokio::task::JoinSet;
use tonic::Request;
use tonic::client::Grpc;
use tonic::transport::Channel;

const LIST_ROOMS: &str = "/hansard.v1.RoomService/ListRooms";

async fn channel(stage: &Stage) -> Channel {
    Channel::from_shared(format!("http://{}", stage.router.grpc_addr)).unwrap().connect().await.unwrap()
}

/// Calls `ListRooms` with `messages` as the request body.
async fn list<S>(channel: &Channel, token: &str, messages: S) -> Result<Bytes, Status>
where
    S: Stream<Item = Bytes> + Send + 'static,
{
    let mut grpc = Grpc::new(channel.clone());
    grpc.ready().await.unwrap();
    let mut request = Request::new(messages);
    request.metadata_mut().insert("authorization", format!("Bearer {token}").parse().unwrap());
    let response = grpc.client_streaming(request, PathAndQuery::from_static(LIST_ROOMS), BytesCodec).await;
    response.map(tonic::Response::into_inner).map_err(|status| status::from_tonic(&status))
}

/// Returns a complete request body with all fields at their defaults.
fn empty_request() -> impl Stream<Item = Bytes> {
    stream::iter([Bytes::new()])
}

// Promise clients-are-isolated.
#[tokio::test(flavor = "multi_thread")]
async fn endless_grpc_request_body_is_refused_after_timeout() {
    let stage = Stage::new().await;
    let (channel, token, start) = (channel(&stage).await, stage.token("alice"), Instant::now());
    let refused = tokio::time::timeout(TIMEOUT, list(&channel, &token, stream::pending())).await.unwrap().unwrap_err();
    assert!(start.elapsed() >= UNARY_BODY_TIMEOUT);
    assert_eq!(status::reason_of(&refused).as_deref(), Some("BODY_TOO_SLOW"), "{refused:?}");
    assert!(status::retry_after(&refused).is_some());
    list(&channel, &token, empty_request()).await.unwrap();
}

// Promise clients-are-isolated: Calls whose bodies never end block only their sender, and only briefly.
#[tokio::test(flavor = "multi_thread")]
async fn endless_bodies_block_only_their_sender() {
    let stage = Stage::new().await;
    let (slow, token, too_slow) = (channel(&stage).await, stage.token("mallory"), Arc::new(AtomicUsize::new(0)));
    let mut slow_ones = JoinSet::new();
    for _ in 0..UNARY_CALLS_PER_PERSON + 8 {
        let (slow, token, too_slow) = (slow.clone(), token.clone(), too_slow.clone());
        #[expect(clippy::disallowed_methods, reason = "a test")]
        slow_ones.spawn(async move {
            loop {
                let refused = list(&slow, &token, stream::pending()).await.unwrap_err();
                match status::reason_of(&refused).as_deref() {
                    Some("BODY_TOO_SLOW") => drop(too_slow.fetch_add(1, Ordering::Relaxed)),
                    Some("OVERLOADED") => tokio::time::sleep(Duration::from_millis(10)).await,
                    _ => panic!("{refused:?}"),
                }
            }
        });
    }
    let deadline = Instant::now() + TIMEOUT;
    let refused = loop {
        assert!(Instant::now() < deadline, "the sender is refused for having too many calls");
        if let Err(refused) = list(&slow, &token, empty_request()).await {
            break refused;
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    };
    assert!(status::has_reason(&refused, "OVERLOADED") && status::retry_after(&refused).is_some(), "{refused:?}");
    list(&channel(&stage).await, &stage.token("alice"), empty_request())
        .await
        .expect("other users have their own slots");
    stage.client(Carrier::Grpc, "mallory").await;
    while too_slow.load(Ordering::Relaxed) == 0 {
        assert!(Instant::now() < deadline, "the slow clients get an error");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    assert!(slow_ones.try_join_next().is_none(), "no slow client got an unexpected error");
}

#[tokio::test(flavor = "multi_thread")]
async fn links_to_node_without_cluster_are_closed() {
    let stage = Stage::new().await;
    stage.node.unjoined.store(3, Ordering::SeqCst);
    stage.node.break_links();
    let one_is_left = async {
        while stage.node.unjoined.load(Ordering::SeqCst) > 0 || stage.node.links() != 1 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let waited = tokio::time::timeout(Duration::from_secs(30), one_is_left).await;
    assert!(waited.is_ok(), "{} links are open", stage.node.links());
}
