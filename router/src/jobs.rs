//! The table of all background loops of a router.
//!
//! Loops are spawned only here, from the rows of [`JOBS`]. `router/clippy.toml` forbids spawning anywhere else. Each
//! exception, such as a task for one connection or one request, states its reason.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use hansard_proto::v1::OfficeAlone;
use hansard_router_base::limits::{JWKS_URL_INTERVAL, REFUSALS_INTERVAL};
use hansard_router_identity::ldap::LEASE_RENEWAL;
use hansard_runtime::net::Incoming;
use hansard_runtime::{Drain, Health, Job};
use prost_types::Timestamp;
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::edge::Edge;
use crate::files::upload_id;
use crate::{grpc, http, links};

/// How often the router checks its own state.
const WATCH_INTERVAL: Duration = Duration::from_millis(250);

/// A background loop that runs for the router's lifetime: the fields of a [`Job`], and the function that starts it.
struct Row {
    name: &'static str,
    purpose: &'static str,
    period: Option<Duration>,
    start: fn(&mut JobInputs) -> JobFuture,
}

/// Lists the router's jobs, for display to operators.
pub(crate) fn list() -> Vec<Job> {
    JOBS.iter().map(|&Row { name, purpose, period, .. }| Job { name, purpose, period }).collect()
}

type JobFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// All jobs, in the order in which they are spawned. The simulation's seeds depend on that order.
const JOBS: &[Row] = &[
    Row { name: "grpc", purpose: "accepts gRPC connections", period: None, start: serve_grpc },
    Row { name: "http", purpose: "accepts HTTP and WebSocket connections", period: None, start: serve_http },
    Row {
        name: "links",
        purpose: "maintains a link to every node, and reacts to placement changes immediately",
        period: Some(links::REVIEW_INTERVAL),
        start: keep_links,
    },
    Row {
        name: "relays",
        purpose: "routes links through a third site while a direct link is down",
        period: Some(hansard_runtime::net::RELAY_PERIOD),
        start: maintain_relays,
    },
    Row {
        name: "feeds",
        purpose: "subscribes to the followed rooms that have no feed",
        period: None,
        start: keep_feeds,
    },
    Row {
        name: "token-keys",
        purpose: "reloads the token signing keys (more often if they come from a file), and shares them through the nodes",
        period: Some(JWKS_URL_INTERVAL),
        start: renew_keys,
    },
    Row {
        name: "refusals",
        purpose: "writes this router's refusals to the audit log",
        period: Some(REFUSALS_INTERVAL),
        start: report_refusals,
    },
    Row {
        name: "ldap",
        purpose: "if LDAP is configured, acquires the sync lease, and syncs users and groups while holding it",
        period: Some(LEASE_RENEWAL),
        start: sync_ldap,
    },
    Row {
        name: "watch",
        purpose: "updates readiness and gauges, expires calls and sessions, wakes idle sessions, forwards presence, and syncs room lists",
        period: Some(WATCH_INTERVAL),
        start: |inputs| Box::pin(watch(inputs.edge.clone(), inputs.health.clone())),
    },
    Row {
        name: "deliveries",
        purpose: "flushes the deliveries that a busy router has delayed to combine writes",
        period: None,
        start: flush_deliveries,
    },
    Row {
        name: "profile-changes",
        purpose: "informs sessions when a profile that they have read changes",
        period: None,
        start: deliver_profile_changes,
    },
    Row {
        name: "upload-secret",
        purpose: "if there is a file store, fetches the secret for the keys of uploads; finishes once it has it",
        period: Some(upload_id::SECRET_PERIOD),
        start: |inputs| Box::pin(upload_id::fetch_secret(inputs.edge.clone())),
    },
];

/// The inputs for starting the jobs. Each listener is taken by the job that serves it.
pub(crate) struct JobInputs {
    pub(crate) edge: Arc<Edge>,
    pub(crate) health: Health,
    /// The addresses of the nodes to link to first.
    pub(crate) seeds: Vec<String>,
    pub(crate) grpc_reflection: bool,
    pub(crate) grpc_listener: Option<Incoming>,
    pub(crate) http_listener: Option<Incoming>,
    /// Tells the listeners to stop accepting.
    pub(crate) drain: Drain,
}

/// The tasks of all jobs; dropping it aborts them.
pub(crate) struct RunningJobs(JoinSet<()>);

impl RunningJobs {
    #[expect(clippy::disallowed_methods, reason = "this is where the table is spawned")]
    pub(crate) fn start(mut inputs: JobInputs) -> Self {
        let mut tasks = JoinSet::new();
        for job in JOBS {
            tasks.spawn((job.start)(&mut inputs));
        }
        Self(tasks)
    }

    /// Aborts all jobs, and waits until they have ended.
    pub(crate) async fn shutdown(&mut self) {
        self.0.shutdown().await;
    }
}

fn serve_grpc(inputs: &mut JobInputs) -> JobFuture {
    let listener = inputs.grpc_listener.take().expect("one job serves gRPC");
    let server = grpc::serve(inputs.edge.clone(), listener, inputs.drain.clone(), inputs.grpc_reflection);
    Box::pin(async move {
        if let Err(error) = server.await {
            tracing::error!(%error, "the gRPC server failed");
        }
    })
}

fn serve_http(inputs: &mut JobInputs) -> JobFuture {
    let listener = inputs.http_listener.take().expect("one job serves HTTP");
    Box::pin(http::serve(inputs.edge.clone(), listener, inputs.drain.clone()))
}

fn keep_links(inputs: &mut JobInputs) -> JobFuture {
    Box::pin(links::keep(inputs.edge.clone(), inputs.seeds.clone()))
}

fn maintain_relays(inputs: &mut JobInputs) -> JobFuture {
    let edge = inputs.edge.clone();
    Box::pin(async move { edge.upstream.maintain_relays().await })
}

fn keep_feeds(inputs: &mut JobInputs) -> JobFuture {
    let edge = inputs.edge.clone();
    Box::pin(async move { edge.hubs.keep_subscribed(edge.upstream.as_ref()).await })
}

fn flush_deliveries(inputs: &mut JobInputs) -> JobFuture {
    let edge = inputs.edge.clone();
    Box::pin(async move { edge.hubs.flush_delayed().await })
}

fn deliver_profile_changes(inputs: &mut JobInputs) -> JobFuture {
    let edge = inputs.edge.clone();
    Box::pin(async move { edge.profile_changes.deliver(&edge.sessions, &edge.upstream).await })
}

fn renew_keys(inputs: &mut JobInputs) -> JobFuture {
    let edge = inputs.edge.clone();
    Box::pin(async move { edge.identity.auth.keep_keys_fresh(&edge.upstream).await })
}

fn report_refusals(inputs: &mut JobInputs) -> JobFuture {
    let edge = inputs.edge.clone();
    Box::pin(async move { edge.refusals().report_periodically(&edge.upstream).await })
}

fn sync_ldap(inputs: &mut JobInputs) -> JobFuture {
    let edge = inputs.edge.clone();
    Box::pin(async move {
        if let Some(ldap) = edge.sign_in.ldap() {
            ldap.keep_in_sync(&edge.identity).await;
        }
    })
}

async fn watch(edge: Arc<Edge>, health: Health) {
    loop {
        let keys = edge.identity.auth.check_settled();
        health.set_ready(edge.directory().check_fresh().map_err(|stale| stale.message).and(keys));
        health.set_remark(edge.office_isolation().and_then(remark).unwrap_or_default());
        edge.close_sessions_if_stale();
        edge.sessions.expire(edge.clock().now_us().div_euclid(1_000_000));
        edge.sessions.sweep.run(Instant::now());
        edge.upstream.expire_calls(Instant::now());
        edge.presence.tick(edge.admission.read_turns.is_crowded());
        edge.room_sync.tick(&edge.upstream, &edge.sessions, Instant::now());
        let (links, calls) = edge.upstream.load();
        edge.metrics.links.set(links as i64);
        edge.metrics.link_calls.set(calls as i64);
        edge.metrics.hubs.set(edge.hubs.count() as i64);
        edge.metrics.rings_bytes.set(edge.hubs.used_bytes() as i64);
        edge.metrics.directory_age.set(edge.directory().age_s());
        edge.metrics.directory_revision.set(edge.directory().revision() as i64);
        if let Some(store) = &edge.store {
            let counted = &edge.metrics.file_store_failures;
            counted.inc_by(store.error_count() - counted.get());
        }
        tokio::time::sleep(WATCH_INTERVAL).await;
    }
}

/// Formats the remark that `/readyz` shows while the office is isolated.
fn remark(isolation: OfficeAlone) -> Option<String> {
    let round_down = |time: Timestamp| Timestamp { nanos: 0, ..time };
    Some(format!(
        "this office has been isolated since {}; its lease expires at {}",
        round_down(isolation.since?),
        round_down(isolation.until?)
    ))
}
