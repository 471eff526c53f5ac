//! An OTLP collector for traces, metrics and logs, built on OpenTelemetry's own protos.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard};

use data_encoding::HEXLOWER;
use opentelemetry_proto::tonic::collector::logs::v1::logs_service_server::{LogsService, LogsServiceServer};
use opentelemetry_proto::tonic::collector::logs::v1::{ExportLogsServiceRequest, ExportLogsServiceResponse};
use opentelemetry_proto::tonic::collector::metrics::v1::metrics_service_server::{
    MetricsService, MetricsServiceServer,
};
use opentelemetry_proto::tonic::collector::metrics::v1::{ExportMetricsServiceRequest, ExportMetricsServiceResponse};
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{TraceService, TraceServiceServer};
use opentelemetry_proto::tonic::collector::trace::v1::{ExportTraceServiceRequest, ExportTraceServiceResponse};
use opentelemetry_proto::tonic::common::v1::{KeyValue, any_value::Value};
use opentelemetry_proto::tonic::logs::v1::LogRecord;
use opentelemetry_proto::tonic::metrics::v1::Metric;
use opentelemetry_proto::tonic::trace::v1::status::StatusCode;
use prost::Message;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status, transport::Server};

use super::hansard;

#[derive(Clone, Debug)]
pub struct Span {
    /// `hansard-router` or `hansard-node`.
    pub service: String,
    /// The process's name, such as `node2`.
    pub instance: String,
    pub name: String,
    pub id: String,
    pub parent: String,
    /// The ids of the traces that the span links to.
    pub links: Vec<String>,
    pub duration_ms: f64,
    pub attributes: BTreeMap<String, String>,
    /// The description of an error status.
    pub error: Option<String>,
}

#[derive(Default)]
pub struct Received {
    /// The spans by trace id.
    pub traces: BTreeMap<String, Vec<Span>>,
    /// The latest export of each metric, by process and name.
    pub metrics: BTreeMap<(String, String), Metric>,
    pub logs: Vec<LogRecord>,
    /// All requests, encoded.
    pub bytes: Vec<u8>,
}

#[derive(Clone)]
pub struct Collector {
    pub url: String,
    received: Arc<Mutex<Received>>,
}

impl Collector {
    /// Starts a collector. Returns it with a command for the binary that exports every trace to it.
    pub async fn start() -> (Collector, Command) {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let collector =
            Collector { url: format!("http://{}", listener.local_addr().unwrap()), received: Arc::default() };
        let mut command = hansard();
        command
            .env("OTEL_EXPORTER_OTLP_ENDPOINT", &collector.url)
            .env("OTEL_TRACES_SAMPLER", "always_on")
            .envs(["OTEL_BSP_SCHEDULE_DELAY", "OTEL_BLRP_SCHEDULE_DELAY"].map(|name| (name, "100")))
            .env("OTEL_METRIC_EXPORT_INTERVAL", "2000");
        let server = Server::builder()
            .add_service(TraceServiceServer::new(collector.clone()))
            .add_service(MetricsServiceServer::new(collector.clone()))
            .add_service(LogsServiceServer::new(collector.clone()));
        tokio::spawn(server.serve_with_incoming(TcpListenerStream::new(listener)));
        (collector, command)
    }

    pub fn received(&self) -> MutexGuard<'_, Received> {
        self.received.lock().unwrap()
    }

    fn receive(&self, request: &impl Message) -> MutexGuard<'_, Received> {
        let mut received = self.received();
        received.bytes.extend(request.encode_to_vec());
        received
    }
}

fn texts(attributes: Vec<KeyValue>) -> BTreeMap<String, String> {
    let text = |attribute: KeyValue| match attribute.value?.value? {
        Value::StringValue(text) => Some((attribute.key, text)),
        Value::DoubleValue(number) => Some((attribute.key, number.to_string())),
        _ => None,
    };
    attributes.into_iter().filter_map(text).collect()
}

#[tonic::async_trait]
impl TraceService for Collector {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let mut received = self.receive(request.get_ref());
        for group in request.into_inner().resource_spans {
            let resource = texts(group.resource.unwrap_or_default().attributes);
            for span in group.scope_spans.into_iter().flat_map(|scope| scope.spans) {
                received.traces.entry(HEXLOWER.encode(&span.trace_id)).or_default().push(Span {
                    service: resource["service.name"].clone(),
                    instance: resource["service.instance.id"].clone(),
                    name: span.name,
                    id: HEXLOWER.encode(&span.span_id),
                    parent: HEXLOWER.encode(&span.parent_span_id),
                    links: span.links.iter().map(|link| HEXLOWER.encode(&link.trace_id)).collect(),
                    duration_ms: span.end_time_unix_nano.saturating_sub(span.start_time_unix_nano) as f64 / 1e6,
                    attributes: texts(span.attributes),
                    error: span.status.filter(|status| status.code() == StatusCode::Error).map(|status| status.message),
                });
            }
        }
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

#[tonic::async_trait]
impl MetricsService for Collector {
    async fn export(
        &self,
        request: Request<ExportMetricsServiceRequest>,
    ) -> Result<Response<ExportMetricsServiceResponse>, Status> {
        let mut received = self.receive(request.get_ref());
        for group in request.into_inner().resource_metrics {
            let resource = texts(group.resource.unwrap_or_default().attributes);
            for metric in group.scope_metrics.into_iter().flat_map(|scope| scope.metrics) {
                received.metrics.insert((resource["service.instance.id"].clone(), metric.name.clone()), metric);
            }
        }
        Ok(Response::new(ExportMetricsServiceResponse::default()))
    }
}

#[tonic::async_trait]
impl LogsService for Collector {
    async fn export(
        &self,
        request: Request<ExportLogsServiceRequest>,
    ) -> Result<Response<ExportLogsServiceResponse>, Status> {
        let mut received = self.receive(request.get_ref());
        let scopes = request.into_inner().resource_logs.into_iter().flat_map(|group| group.scope_logs);
        received.logs.extend(scopes.flat_map(|scope| scope.log_records));
        Ok(Response::new(ExportLogsServiceResponse::default()))
    }
}
