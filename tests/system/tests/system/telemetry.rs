//! The telemetry by itself tells why a send was slow or failed, and contains no message text and no token.

use data_encoding::HEXLOWER;
use hansard_proto::v1::Visibility;
use serde_json::json;

use crate::caller::Caller;
use crate::harness::otlp::{Collector, Span};
use crate::harness::{BANGALORE, Cluster, ExtraRouter, Over, Person, eventually, reason, request_id};

const TEXT: &str = "the merger is off";
/// A step that takes this long is the cause of a slow send. The round trips to Bangalore are longer.
const SLOW_MS: f64 = 200.0;

#[derive(Debug, PartialEq)]
enum Cause {
    LeaderDisk,
    FollowerDisk,
    Link,
}

/// Reads a trace as docs/operate/tracing.md describes.
fn diagnose(trace: &[Span]) -> Option<Cause> {
    let steps = trace.iter().filter_map(|span| match span.name.as_str() {
        "fsync" => Some((span.duration_ms, Cause::LeaderDisk)),
        "follower_fsync" => Some((span.duration_ms, Cause::FollowerDisk)),
        "replicate" => Some((span.attributes.get("network_ms")?.parse().ok()?, Cause::Link)),
        _ => None,
    });
    steps.filter(|(ms, _)| *ms >= SLOW_MS).max_by(|one, other| one.0.total_cmp(&other.0)).map(|(_, cause)| cause)
}

fn span<'a>(trace: &'a [Span], name: &str) -> &'a Span {
    trace.iter().find(|span| span.name == name).unwrap_or_else(|| panic!("no {name} in {trace:#?}"))
}

/// Waits for a trace that has a span with this attribute, and spans with all of `names`. Returns its id and spans.
async fn find_trace(collector: &Collector, (key, value): (&str, &str), names: &[&str]) -> (String, Vec<Span>) {
    let is_wanted = |trace: &[Span]| {
        trace.iter().any(|span| span.attributes.get(key).is_some_and(|found| found == value))
            && names.iter().all(|name| trace.iter().any(|span| span.name == *name))
    };
    let find = || {
        let received = collector.received();
        received.traces.iter().find(|(_, trace)| is_wanted(trace)).map(|(id, trace)| (id.clone(), trace.clone()))
    };
    eventually(&format!("the trace with {key} {value} has {names:?}"), || find().is_some()).await;
    find().unwrap()
}

async fn traced_send(collector: &Collector, sender: &mut Person, room: &str) -> Vec<Span> {
    let request = sender.say(room, TEXT).await.request_id;
    find_trace(collector, ("request_id", &request), &["call", "fsync", "follower_fsync", "apply"]).await.1
}

/// Sends until two traces in a row show `cause`, and returns the second. A fault takes a moment to start.
async fn expect_cause(collector: &Collector, sender: &mut Person, room: &str, cause: Cause) -> Vec<Span> {
    let (expected, mut causes) = ([Some(&cause); 2], Vec::new());
    for _ in 0..8 {
        let trace = traced_send(collector, sender, room).await;
        causes.push(diagnose(&trace));
        if causes.last_chunk().is_some_and(|last: &[Option<Cause>; 2]| last.each_ref().map(Option::as_ref) == expected)
        {
            return trace;
        }
    }
    panic!("expected {cause:?}, but the traces show {causes:?}");
}

/// Every transport reports the refusals of a node and of the router.
async fn refusals_have_their_reason_and_ids(collector: &Collector, cluster: &Cluster, room: &str) {
    let too_long = TEXT.repeat(1_000);
    for over in [Over::Grpc, Over::WebSocketJson] {
        let mut stranger = Person::connect(cluster, over, 0, "bob").await;
        for (text, spans) in [(TEXT, &["call"][..]), (&too_long, &[])] {
            let request = request_id();
            let refusal = reason(&stranger.send_with(&request, room, text).await.unwrap_err().status.unwrap());
            let (_, trace) = find_trace(collector, ("request_id", &request), spans).await;
            assert_eq!(span(&trace, "propose").error, Some(refusal));
        }
    }
    let settings = ["--otlp-endpoint", &collector.url, "--otlp-signals", "traces,logs", "--log", "info,hansard=debug"];
    let verbose = ExtraRouter::start_with(cluster, &settings, &[("OTEL_BSP_SCHEDULE_DELAY", "100")]);
    let stranger = Caller { router: verbose.router.clone(), ..Caller::new(cluster, "bob") };
    let send = |text: &str| stranger.refusal("MessageService/SendMessage", json!({"room": room, "text": text}));
    for refusal in [send(TEXT), send(&too_long)] {
        let (id, trace) = find_trace(collector, ("error.type", &refusal), &["http", "propose"]).await;
        assert_eq!(span(&trace, "http").error.as_ref(), Some(&refusal));
        assert!(span(&trace, "propose").attributes.contains_key("request_id"));
        let is_logged = || collector.received().logs.iter().any(|log| HEXLOWER.encode(&log.trace_id) == id);
        eventually("a log record has the trace id", is_logged).await;
    }
}

// Promise faults-are-visible.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn telemetry_tells_slow_disks_refusals_and_unknown_outcomes_apart() {
    let ((collector, mut hansard), controls) = (Collector::start().await, tempfile::tempdir().unwrap());
    hansard
        .envs(["OTEL_METRICS_EXPORTER", "OTEL_LOGS_EXPORTER"].map(|name| (name, "otlp")))
        .env("FAILPOINTS_CONTROL", controls.path().join("{pid}"));
    let flags = ["--nodes", "3", "--routers", "1", "--shards", "1", "--no-search", "--no-files", "--no-push"];
    let cluster = Cluster::start_with_command(hansard, &flags);
    let mut alice = Person::connect(&cluster, Over::Grpc, 0, "alice").await;
    let room = alice.create_room("traced", Visibility::Private).await.id;
    refusals_have_their_reason_and_ids(&collector, &cluster, &room).await;

    let healthy = traced_send(&collector, &mut alice, &room).await;
    let leader = healthy.iter().find(|span| span.name == "attempt" && span.error.is_none()).unwrap();
    let leader: u64 = leader.attributes["node"].parse().unwrap();
    let slow_down = |is_slow: &dyn Fn(u64) -> bool| {
        for node in &cluster.ready.nodes {
            let points = if is_slow(node.id) { "log-sync=sleep(400)" } else { "" };
            std::fs::write(controls.path().join(node.pid.to_string()), points).unwrap();
        }
    };
    slow_down(&|node| node != leader);
    let trace = expect_cause(&collector, &mut alice, &room, Cause::FollowerDisk).await;
    assert!(span(&trace, "call").duration_ms >= SLOW_MS, "the call lasts until its reply: {trace:#?}");
    slow_down(&|node| node == leader);
    expect_cause(&collector, &mut alice, &room, Cause::LeaderDisk).await;
    slow_down(&|_| false);

    let has_metric = |name: &str| collector.received().metrics.keys().any(|(_, found)| found == name);
    let names = ["hansard_node_replica_lag_entries", "hansard_router_upstream_seconds", "hansard_router_refusals"];
    eventually("the metrics of nodes and routers arrive", || names.into_iter().all(has_metric)).await;

    cluster.ready.nodes.iter().filter(|node| node.id != leader).for_each(|node| cluster.kill(node.pid));
    // The first send times out in a single attempt. The leader has then stepped down, so the router retries the second.
    for spans in [&["attempt"][..], &["attempt", "retry_wait"]] {
        let request = request_id();
        let failure = reason(&alice.send_with(&request, &room, TEXT).await.unwrap_err().status.unwrap());
        let (_, trace) = find_trace(&collector, ("request_id", &request), spans).await;
        assert_eq!(span(&trace, "propose").error, Some(failure));
        assert!(trace.iter().filter(|span| span.name == "attempt").all(|span| span.error.is_some()), "{trace:#?}");
    }

    let everything = String::from_utf8_lossy(&collector.received().bytes).into_owned();
    assert!(everything.contains("request_id") && !everything.contains(TEXT));
    let names_room = |span: &Span| span.attributes.values().any(|value| value.contains(&room));
    assert!(!collector.received().traces.values().flatten().any(names_room));
    // Every JWT starts like this.
    assert!(!everything.contains("eyJhbG") && !everything.contains("eyJ0eX"));
}

// Promise faults-are-visible.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn trace_shows_the_slow_link_to_another_office() {
    let (collector, hansard) = Collector::start().await;
    let cluster = Cluster::start_with_command(hansard, &["--offices"]);
    let mut carol = Person::connect(&cluster, Over::WebSocketProto, BANGALORE, "carol").await;
    let trace = expect_cause(&collector, &mut carol, cluster.room("bangalore"), Cause::Link).await;
    assert!(trace.iter().any(|span| span.name == "replicate" && span.attributes["site"] != "bangalore"));
    assert_eq!(span(&trace, "offsite_wait").error, None);
}
