//! Tests that a node sends each router only the signals and revocations that it needs.

use hansard_domain::{Action, PersonId, RequestId, ShardId};
use hansard_proto::{
    cluster::v1::{self as wire, LinkRequest, Signal, node_call::Call, operate::Command},
    convert::bytes,
    topic::Topic,
};

use crate::{
    harness::{Cluster, eventually},
    link::{Link, SELECTIVE},
    router::{Router, random_bytes},
};

/// Sends a request, and waits until the node has handled it.
async fn send_and_wait(link: &Link, request: LinkRequest) {
    link.send(request).await;
    link.call(ShardId::META, 0, None, Call::Ping(wire::Done::default())).await.unwrap();
}

async fn router_with_session_of(cluster: &Cluster, person: PersonId) -> Link {
    let link = Link::open_as(&cluster.address(0), SELECTIVE).await.unwrap();
    let declarations = vec![Topic::Sessions(person).declaration(false)];
    send_and_wait(&link, LinkRequest { declarations, declared_all: true, ..LinkRequest::default() }).await;
    link
}

/// Returns the number of own updates and of room list changes that the node has sent.
async fn sent(cluster: &Cluster) -> [u64; 2] {
    let page = cluster.probe(0, "/metrics").await;
    ["hansard_node_own_signals_sent_total ", "hansard_node_list_changes_sent_total "]
        .map(|name| page.lines().find_map(|line| line.strip_prefix(name)).expect(name).parse().unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn signals_per_read_mark_do_not_grow_with_routers() {
    const MARKS: u64 = 5;
    let cluster = Cluster::start(1).await;
    let (router, mut counts) = (Router::new(&cluster), Vec::new());
    for routers in [2, 4, 8] {
        let (reader, writer) = (PersonId::from_bytes(random_bytes()), PersonId::from_bytes(random_bytes()));
        let room = router.create_room(writer).await;
        let propose =
            |action| router.propose(reader, RequestId::from_bytes(random_bytes()), action, Default::default());
        propose(Action::Join { room }).await.unwrap();
        let mut seqs = Vec::new();
        for _ in 0..MARKS {
            seqs.push(router.send_message(writer, room, "unread").await);
        }
        // The reader has sessions at the first two routers.
        let mut links = Vec::new();
        for at in 0..routers {
            let person = if at < 2 { reader } else { PersonId::from_bytes(random_bytes()) };
            links.push(router_with_session_of(&cluster, person).await);
        }
        let before = sent(&cluster).await;
        for seq in seqs {
            propose(Action::MarkRead { room, seq }).await.unwrap();
            let mark = Signal { person: bytes(reader), room: bytes(room), read_seq: seq, ..Signal::default() };
            send_and_wait(&links[0], LinkRequest { signals: vec![mark.clone()], ..LinkRequest::default() }).await;
            let mut received = links[1].signals.lock().await;
            // Skip the late copy of the reader's join.
            while received.recv().await.unwrap() != mark {}
        }
        // A node acks an entry before it publishes the entry's changes. The next ack shows that it has done both.
        router.send_message(writer, room, "after the last mark").await;
        let watch = wire::WatchChanges { shard: bytes(router.shard_of(room).await), term: 0, index: 0 };
        for link in &links {
            send_and_wait(link, LinkRequest { watches: vec![watch.clone()], ..LinkRequest::default() }).await;
        }
        let after = sent(&cluster).await;
        counts.push([after[0] - before[0], after[1] - before[1]]);
    }
    // Each mark is relayed to the reader's other router, and to the link of `router`, which declares nothing. Both of
    // the reader's routers find the marks and the join among the shard's changes.
    assert_eq!(counts, [[2 * MARKS, 2 * (MARKS + 1)]; 3]);
    cluster.shutdown().await;
}

// Promise revoked-within-a-second.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn new_link_gets_only_the_revocations_that_its_router_lacks() {
    let cluster = Cluster::start(1).await;
    let router = Router::new(&cluster);
    let revoke =
        |id: &str| router.operate(Command::RevokeToken(wire::RevokeTokenId { token_id: id.into(), expires_s: 0 }));
    let open_after = async |revision| {
        let link = Link::open_as(&cluster.address(0), SELECTIVE).await.unwrap();
        link.send(LinkRequest { revocations_after: Some(revision), ..LinkRequest::default() }).await;
        link
    };
    let tokens_up_to = async |link: &Link, last: &str| {
        let tokens = || link.directory.lock().unwrap().revoked.iter().map(|it| it.token_id.clone()).collect::<Vec<_>>();
        eventually("the revocation arrives", || tokens().iter().any(|token| token == last)).await;
        tokens()
    };
    revoke("first").await.unwrap();
    let link = open_after(0).await;
    assert_eq!(tokens_up_to(&link, "first").await, ["first"]);
    let revision = link.directory.lock().unwrap().revision;
    drop(link);
    revoke("missed").await.unwrap();
    let link = open_after(revision).await;
    revoke("live").await.unwrap();
    assert_eq!(tokens_up_to(&link, "live").await, ["missed", "live"]);
    cluster.shutdown().await;
}
