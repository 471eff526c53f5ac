//! Tracing: the spans of a message from the router through the leader to apply, as an OTLP collector receives them.

use std::{
    collections::BTreeMap,
    process::Command,
    sync::{Arc, Mutex},
};

use hansard_proto::v1::{CreateRoomRequest, Visibility, room_service_client::RoomServiceClient};
use opentelemetry_proto::tonic::{
    collector::trace::v1::{
        ExportTraceServiceRequest, ExportTraceServiceResponse,
        trace_service_server::{TraceService, TraceServiceServer},
    },
    common::v1::any_value::Value,
    resource::v1::Resource,
};
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status, transport::Server};

use crate::harness::{Cluster, Over, Person, binary, eventually, request_id};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Span {
    /// `hansard-router` or `hansard-node`.
    service: String,
    /// The process's name, such as `node2`.
    instance: String,
    name: String,
    id: Vec<u8>,
    parent: Vec<u8>,
    /// The ids of the traces that the span links to.
    links: Vec<Vec<u8>>,
}

/// The received spans, by trace id.
#[derive(Clone, Default)]
struct Collector(Arc<Mutex<BTreeMap<Vec<u8>, Vec<Span>>>>);

#[tonic::async_trait]
impl TraceService for Collector {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let mut traces = self.0.lock().unwrap();
        for group in request.into_inner().resource_spans {
            let resource = group.resource.unwrap_or_default();
            for span in group.scope_spans.into_iter().flat_map(|scope| scope.spans) {
                traces.entry(span.trace_id).or_default().push(Span {
                    service: attribute(&resource, "service.name"),
                    instance: attribute(&resource, "service.instance.id"),
                    name: span.name,
                    id: span.span_id,
                    parent: span.parent_span_id,
                    links: span.links.into_iter().map(|link| link.trace_id).collect(),
                });
            }
        }
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

fn attribute(resource: &Resource, key: &str) -> String {
    let found = resource.attributes.iter().find(|attribute| attribute.key == key);
    match found.and_then(|attribute| attribute.value.as_ref()?.value.as_ref()) {
        Some(Value::StringValue(text)) => text.clone(),
        other => panic!("{key} is {other:?}"),
    }
}

impl Collector {
    /// Starts a collector, and a cluster that exports to it with the given sampler.
    async fn with_cluster(nodes: &str, sampler: &str) -> (Collector, Cluster) {
        let collector = Collector::default();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut hansard = Command::new(binary());
        hansard
            .env("OTEL_EXPORTER_OTLP_ENDPOINT", format!("http://{}", listener.local_addr().unwrap()))
            .env("OTEL_TRACES_SAMPLER", sampler)
            .env("OTEL_BSP_SCHEDULE_DELAY", "100");
        let service = TraceServiceServer::new(collector.clone());
        tokio::spawn(Server::builder().add_service(service).serve_with_incoming(TcpListenerStream::new(listener)));
        (collector, Cluster::start_with_command(hansard, &["--nodes", nodes, "--routers", "1"]))
    }

    fn traces(&self) -> BTreeMap<Vec<u8>, Vec<Span>> {
        self.0.lock().unwrap().clone()
    }
}

/// Returns the node spans called `name` that are children of `parent`. If `parent` is a node's span, they must be from
/// the same node.
fn children<'a>(trace: &'a [Span], parent: &'a Span, name: &'a str) -> impl Iterator<Item = &'a Span> {
    trace.iter().filter(move |span| {
        let here = parent.service == "hansard-router" || span.instance == parent.instance;
        span.service == "hansard-node" && span.name == name && span.parent == parent.id && here
    })
}

/// Returns whether a trace leads from the router's `root` span through `call` and `commit` to `apply` on one node.
fn is_complete(trace: &[Span], root: &str) -> bool {
    let roots = trace.iter().filter(|span| span.service == "hansard-router" && span.name == root);
    let calls = roots.flat_map(|root| children(trace, root, "call"));
    let commits = calls.flat_map(|call| children(trace, call, "commit"));
    commits.flat_map(|commit| children(trace, commit, "apply")).next().is_some()
}

// Promise faults-are-visible: A message's trace covers router, leader and apply. A caller's own trace is only linked,
// and has no other influence.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn message_trace_spans_router_leader_and_apply() {
    let (collector, cluster) = Collector::with_cluster("3", "always_on").await;
    for over in [Over::Grpc, Over::WebSocketJson] {
        let mut alice = Person::connect(&cluster, over, 0, "alice").await;
        let room = alice.create_room("traced", Visibility::Private).await.id;
        let sent = || collector.traces().values().filter(|trace| is_complete(trace, "propose")).count();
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
    let (collector, cluster) = Collector::with_cluster("1", "always_on").await;
    let channel = tonic::transport::Endpoint::from_shared(cluster.ready.routers[0].grpc.clone()).unwrap();
    let mut rooms = RoomServiceClient::new(channel.connect().await.unwrap());
    let create = CreateRoomRequest { request_id: request_id(), name: "traced".to_owned(), ..Default::default() };
    let mut request = Request::new(create);
    let bearer = format!("Bearer {}", cluster.token("alice"));
    request.metadata_mut().insert("authorization", bearer.parse().unwrap());
    let callers = "00-33333333333333333333333333333333-4444444444444444-01";
    request.metadata_mut().insert("traceparent", callers.parse().unwrap());
    rooms.create_room(request).await.unwrap();
    let callers = vec![0x33; 16];
    let linked = |trace: &[Span]| trace.iter().any(|span| span.parent.is_empty() && span.links == [callers.clone()]);
    let has_complete_trace = || collector.traces().values().any(|trace| linked(trace) && is_complete(trace, "grpc"));
    eventually("the call has a complete trace of its own, linked to the caller's", has_complete_trace).await;
    assert!(!collector.traces().contains_key(&callers));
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
