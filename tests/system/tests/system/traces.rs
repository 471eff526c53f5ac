//! Tracing: the spans of a message from the router through the leader to apply, as an OTLP collector receives them.

use std::process::Command;

use hansard_proto::v1::{CreateRoomRequest, Visibility, room_service_client::RoomServiceClient};
use tonic::Request;

use crate::harness::otlp::{Collector, Span};
use crate::harness::{Cluster, Over, Person, binary, eventually, request_id};

async fn start(nodes: &str) -> (Collector, Cluster) {
    let (collector, hansard) = Collector::start().await;
    (collector, Cluster::start_with_command(hansard, &["--nodes", nodes, "--routers", "1"]))
}

/// Returns whether the router's `root` span has descendants for an attempt, and for each step at one leader.
fn is_complete(trace: &[Span], root: &str) -> bool {
    let parent = |span: &Span| trace.iter().find(|parent| parent.id == span.parent);
    let descends_from_root = |leaf: &Span| {
        let path: Vec<&Span> = std::iter::successors(Some(leaf), |span| parent(span)).collect();
        let [_, commit, call, attempt, .., top] = path[..] else { return false };
        [&commit.name, &call.name, &attempt.name, &top.name] == ["commit", "call", "attempt", root]
            && top.parent.is_empty()
            && (leaf.service == "hansard-node" && leaf.instance == call.instance && top.service == "hansard-router")
    };
    let has = |name: &str| trace.iter().any(|span| span.name == name && descends_from_root(span));
    ["proposer_queue", "fsync", "apply"].into_iter().all(has)
}

// Promise faults-are-visible: A message's trace covers router, leader and apply. A caller's own trace is only linked,
// and has no other influence.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn message_trace_spans_router_leader_and_apply() {
    let (collector, cluster) = start("3").await;
    for over in [Over::Grpc, Over::WebSocketJson] {
        let mut alice = Person::connect(&cluster, over, 0, "alice").await;
        let room = alice.create_room("traced", Visibility::Private).await.id;
        let sent = || collector.received().traces.values().filter(|trace| is_complete(trace, "propose")).count();
        let before = sent();
        // Pipeline the sends so that several share a Raft entry. Each must still get its own trace.
        const MESSAGES: usize = 20;
        for n in 0..MESSAGES {
            use hansard_proto::v1::{Send, connect_request::Frame};
            let send = Send { request_id: request_id(), room: room.clone(), text: n.to_string(), ..Default::default() };
            alice.conn.send(Frame::Send(send)).await;
        }
        eventually("every message has a complete trace", || sent() >= before + MESSAGES).await;
        assert_eq!(sent(), before + MESSAGES, "and no more than one");
    }
}

// Promise faults-are-visible.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_callers_trace_is_linked_to_and_never_continued() {
    let (collector, cluster) = start("1").await;
    let channel = tonic::transport::Endpoint::from_shared(cluster.ready.routers[0].grpc.clone()).unwrap();
    let mut rooms = RoomServiceClient::new(channel.connect().await.unwrap());
    let create = CreateRoomRequest { request_id: request_id(), name: "traced".to_owned(), ..Default::default() };
    let mut request = Request::new(create);
    let bearer = format!("Bearer {}", cluster.token("alice"));
    request.metadata_mut().insert("authorization", bearer.parse().unwrap());
    let callers = "00-33333333333333333333333333333333-4444444444444444-01";
    request.metadata_mut().insert("traceparent", callers.parse().unwrap());
    rooms.create_room(request).await.unwrap();
    let callers = "33".repeat(16);
    let linked = |trace: &[Span]| trace.iter().any(|span| span.parent.is_empty() && span.links == [callers.clone()]);
    let has_complete_trace =
        || collector.received().traces.values().any(|trace| linked(trace) && is_complete(trace, "grpc"));
    eventually("the call has a complete trace of its own, linked to the caller's", has_complete_trace).await;
    let received = collector.received();
    assert!(!received.traces.contains_key(&callers));
    assert!(received.metrics.is_empty() && received.logs.is_empty(), "an endpoint by itself asks only for traces");
}

// Promise faults-are-visible.
/// Neither an unreachable collector nor an invalid URL prevents startup, and the log reports the problem.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_starts_with_an_unreachable_or_invalid_collector() {
    // Bound so that no other process takes the port, but not listening.
    let unreachable = tokio::net::TcpSocket::new_v4().unwrap();
    unreachable.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    for (endpoint, expected) in [
        (format!("http://{}", unreachable.local_addr().unwrap()), "trace export failed"),
        ("http://[no address".to_owned(), "cannot export traces to"),
    ] {
        let mut hansard = Command::new(binary());
        hansard.env("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint).env("OTEL_BSP_SCHEDULE_DELAY", "100");
        let cluster = Cluster::start_with_command(hansard, &["--nodes", "1", "--routers", "1"]);
        let log = cluster.data().join("logs/node1.log");
        eventually(expected, || std::fs::read_to_string(&log).unwrap().contains(expected)).await;
    }
}
