//! The health and metrics endpoints of a process, on a separate plaintext listener. One port serves HTTP `/metrics`,
//! `/livez`, `/readyz`, `/startupz` and `/jobs`, and the standard gRPC health service.
//!
//! - Startup: the log has been replayed.
//! - Liveness: the process responds. It never depends on a quorum, because a restart cannot restore one.
//! - Readiness: the process has caught up and is not draining. Otherwise, the body of `/readyz` gives the reason.

use std::fmt;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::gauge::ConstGauge;
use tokio::task::JoinHandle;
use tonic::service::Routes;
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;

use crate::metrics::{Format, Metrics};
use crate::net::{Transport, incoming};
use crate::{Drain, Job};

/// The gRPC health service names for probes. The empty name also reports readiness.
const SERVICES: [&str; 4] = ["startup", "liveness", "readiness", ""];

/// The startup, liveness and readiness state of a process. Clones share the state.
#[derive(Debug, Clone)]
pub struct Health {
    flags: Arc<Flags>,
    changed: Arc<tokio::sync::Notify>,
}

#[derive(Debug)]
struct Flags {
    started: AtomicBool,
    ready: AtomicBool,
    draining: AtomicBool,
    unready_reason: Mutex<String>,
    /// The text that `/readyz` appends to "ok".
    remark: Mutex<String>,
    jobs: OnceLock<Vec<Job>>,
}

impl Health {
    /// Creates a state that is neither started nor ready.
    pub fn new() -> Self {
        let flags = Flags {
            started: AtomicBool::new(false),
            ready: AtomicBool::new(false),
            draining: AtomicBool::new(false),
            unready_reason: Mutex::new("starting up".to_owned()),
            remark: Mutex::default(),
            jobs: OnceLock::new(),
        };
        Self { flags: Arc::new(flags), changed: Arc::default() }
    }

    /// Sets the background loops that `/jobs` lists. They are fixed at startup, so only the first call has an effect.
    pub fn set_jobs(&self, jobs: Vec<Job>) {
        self.flags.jobs.get_or_init(|| jobs);
    }

    pub fn set_started(&self) {
        self.set(&self.flags.started, true);
    }

    /// Sets whether the process is ready, or the reason that it is not. May be called repeatedly. Each change of reason
    /// is logged, so the text should stay the same while the cause does.
    pub fn set_ready(&self, ready: Result<(), String>) {
        self.set(&self.flags.ready, ready.is_ok());
        let why = ready.err().unwrap_or_default();
        let mut unready_reason = self.flags.unready_reason.lock().unwrap_or_else(PoisonError::into_inner);
        if *unready_reason != why {
            match why.as_str() {
                "" => tracing::info!("ready"),
                why => tracing::info!(why, "not ready"),
            }
            *unready_reason = why;
        }
    }

    /// Sets the text that `/readyz` appends while the process is ready, such as that its office is isolated. An empty
    /// string clears it.
    pub fn set_remark(&self, remark: String) {
        *self.flags.remark.lock().unwrap_or_else(PoisonError::into_inner) = remark;
    }

    /// Marks the process as draining. It is never ready again afterwards.
    pub fn set_draining(&self) {
        self.set(&self.flags.draining, true);
    }

    pub fn started(&self) -> bool {
        self.flags.started.load(Ordering::SeqCst)
    }

    /// Returns whether the process has started, is able to work, and is not draining.
    pub fn ready(&self) -> bool {
        self.started() && self.flags.ready.load(Ordering::SeqCst) && !self.flags.draining.load(Ordering::SeqCst)
    }

    /// Returns the reason that the process is not [ready](Self::ready), or `None` if it is ready.
    pub fn unready_reason(&self) -> Option<String> {
        if self.ready() {
            return None;
        }
        if self.flags.draining.load(Ordering::SeqCst) {
            return Some("shutting down".to_owned());
        }
        Some(self.flags.unready_reason.lock().unwrap_or_else(PoisonError::into_inner).clone())
    }

    fn set(&self, flag: &AtomicBool, value: bool) {
        if flag.swap(value, Ordering::SeqCst) != value {
            self.changed.notify_one();
        }
    }

    fn service_status(&self, service: &str) -> ServingStatus {
        let good = match service {
            "startup" => self.started(),
            "liveness" => true,
            _ => self.ready(),
        };
        if good { ServingStatus::Serving } else { ServingStatus::NotServing }
    }

    /// Mirrors every change of state to the gRPC health service.
    async fn report(self, reporter: HealthReporter) {
        loop {
            for service in SERVICES {
                reporter.set_service_status(service, self.service_status(service)).await;
            }
            self.changed.notified().await;
        }
    }
}

impl Default for Health {
    fn default() -> Self {
        Self::new()
    }
}

impl Collector for Health {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let ready = ConstGauge::new(i64::from(self.ready()));
        let help = "Whether this process is ready; if not, /readyz gives the reason";
        ready.encode(encoder.encode_descriptor("ready", help, None, ready.metric_type())?)
    }
}

#[derive(Debug)]
pub struct HealthListener {
    /// The bound address, with the actual port.
    pub address: String,
    task: JoinHandle<()>,
}

impl HealthListener {
    /// Waits until the listener has closed, which happens soon after its drain starts.
    pub async fn closed(self) {
        // The panic hook has already reported any panic in the task.
        let _ = self.task.await;
    }
}

/// Serves metrics and health at `address` until `drain` starts.
///
/// Start this drain last, so that probes see a draining process as not ready instead of unreachable.
pub async fn serve_health(
    transport: &dyn Transport,
    address: &str,
    health: Health,
    metrics: Metrics,
    drain: Drain,
) -> io::Result<HealthListener> {
    metrics.register(|registry| registry.register_collector(Box::new(health.clone())));
    let listener = transport.listen(address).await?;
    let address = listener.local_addr();
    let (reporter, service) = tonic_health::server::health_reporter();
    let routes = Routes::from(router(health.clone(), metrics)).add_service(service);
    let server = tonic::transport::Server::builder().accept_http1(true).add_routes(routes);
    let report = tokio::spawn(health.report(reporter));
    let task = tokio::spawn(async move {
        let served = server.serve_with_incoming_shutdown(incoming(listener, None), drain.started_owned()).await;
        report.abort();
        if let Err(error) = served {
            tracing::error!(%error, "the health and metrics listener failed");
        }
    });
    Ok(HealthListener { address, task })
}

fn router(health: Health, metrics: Metrics) -> Router {
    let respond = |good: bool| {
        if good { (StatusCode::OK, "ok\n") } else { (StatusCode::SERVICE_UNAVAILABLE, "no\n") }
    };
    let probe = move |check: fn(&Health) -> bool| {
        get(move |State(health): State<Health>| async move { respond(check(&health)).into_response() })
    };
    let ready = get(async |State(health): State<Health>| match health.unready_reason() {
        None => match health.flags.remark.lock().unwrap_or_else(PoisonError::into_inner).as_str() {
            "" => (StatusCode::OK, "ok\n".to_owned()),
            remark => (StatusCode::OK, format!("ok: {remark}\n")),
        },
        Some(why) => (StatusCode::SERVICE_UNAVAILABLE, format!("no: {why}\n")),
    });
    let metrics = get(move |headers: HeaderMap| async move {
        let accept: Vec<&str> =
            headers.get_all(header::ACCEPT).iter().filter_map(|value| value.to_str().ok()).collect();
        let format = Format::accepted(&accept.join(","));
        ([(header::CONTENT_TYPE, format.content_type()), (header::VARY, "accept")], metrics.encode(format))
    });
    let jobs = get(async |State(health): State<Health>| {
        health.flags.jobs.get().into_iter().flatten().map(|job| job.to_string() + "\n").collect::<String>()
    });
    Router::new()
        .route("/jobs", jobs)
        .route("/livez", probe(|_| true))
        .route("/readyz", ready)
        .route("/startupz", probe(Health::started))
        .route("/metrics", metrics)
        .with_state(health)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tonic_health::pb::HealthCheckRequest;
    use tonic_health::pb::health_client::HealthClient;

    use super::*;
    use crate::net::{Role, TcpTransport, channel};

    async fn get(address: &str, path: &str) -> String {
        get_accepting(address, path, "*/*").await
    }

    async fn get_accepting(address: &str, path: &str, accept: &str) -> String {
        let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
        let request = format!("GET {path} HTTP/1.1\r\nhost: x\r\naccept: {accept}\r\nconnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        response
    }

    #[tokio::test]
    async fn http_and_grpc_probes_follow_the_state() {
        let (trigger, drain) = crate::drain::drain();
        let health = Health::new();
        let listener = serve_health(&TcpTransport, "127.0.0.1:0", health.clone(), Metrics::new(), drain).await.unwrap();
        let address = listener.address.clone();
        assert!(get(&address, "/livez").await.starts_with("HTTP/1.1 200"));
        assert!(get(&address, "/startupz").await.starts_with("HTTP/1.1 503"));
        assert!(get(&address, "/readyz").await.ends_with("no: starting up\n"));
        health.set_started();
        health.set_ready(Err("shard 3 has no leader".to_owned()));
        let response = get(&address, "/readyz").await;
        assert!(
            response.starts_with("HTTP/1.1 503") && response.ends_with("no: shard 3 has no leader\n"),
            "{response}"
        );
        health.set_ready(Ok(()));
        assert!(get(&address, "/startupz").await.starts_with("HTTP/1.1 200"));
        assert!(get(&address, "/readyz").await.starts_with("HTTP/1.1 200"));
        let (new, old) = (get(&address, "/metrics").await, get_accepting(&address, "/metrics", "text/plain").await);
        assert!(
            new.contains("application/openmetrics-text") && new.contains("# TYPE process_cpu_seconds counter\n"),
            "{new}"
        );
        assert!(
            old.contains("text/plain; version=0.0.4") && old.contains("# TYPE process_cpu_seconds_total counter\n"),
            "{old}"
        );
        assert!(get(&address, "/other").await.starts_with("HTTP/1.1 404"));

        let channel = channel(Arc::new(TcpTransport), &address, None, Role::Node).unwrap();
        let request = HealthCheckRequest { service: "readiness".to_owned() };
        let mut changes = HealthClient::new(channel).watch(request).await.unwrap().into_inner();
        let mut status = async || changes.message().await.unwrap().unwrap().status();
        use tonic_health::pb::health_check_response::ServingStatus::{NotServing, Serving};
        while status().await != Serving {}
        health.set_draining();
        while status().await != NotServing {}
        assert!(get(&address, "/readyz").await.starts_with("HTTP/1.1 503"));

        drop(changes);
        trigger.start();
        tokio::time::timeout(std::time::Duration::from_secs(5), listener.closed()).await.unwrap();
    }
}
