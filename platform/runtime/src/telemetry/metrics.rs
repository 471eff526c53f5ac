//! Sends the metrics registry to a collector periodically.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::http::HeaderMap;
use axum::http::header::CONTENT_TYPE;
use opentelemetry_http::{Bytes, HttpClient, HttpError, Request};
use opentelemetry_proto::tonic::collector::metrics::v1::ExportMetricsServiceRequest;
use opentelemetry_proto::tonic::collector::metrics::v1::metrics_service_client::MetricsServiceClient;
use opentelemetry_proto::tonic::common::v1::InstrumentationScope;
use opentelemetry_proto::tonic::metrics::v1::{ResourceMetrics, ScopeMetrics};
use opentelemetry_proto::tonic::resource::v1::Resource;
use prost::Message;
use tokio::time::{MissedTickBehavior, interval, timeout};
use tonic::metadata::MetadataMap;
use tonic::transport::{Channel, Endpoint};

use super::collector::{Collector, Protocol};
use super::export::{Exporter, grpc_tls, http_client};
use super::exposition::{self, attribute};
use super::http::Http;
use crate::metrics::{Format, Metrics};

/// The defaults of OpenTelemetry's specification.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(60);
const TIMEOUT: Duration = Duration::from_secs(10);
/// Shorter intervals would keep a process busy with collecting its metrics.
const MIN_INTERVAL: Duration = Duration::from_millis(100);

enum Client {
    Grpc(Channel, HeaderMap),
    Http(Http, String),
}

pub(super) struct MetricsExporter {
    exporter: Exporter<Client>,
    resource: Resource,
    started_ns: u64,
}

impl MetricsExporter {
    /// Creates an exporter that connects on first use. Must be called inside a tokio runtime.
    pub(super) fn new(collector: &Collector, resource: &opentelemetry_sdk::Resource) -> Result<Self, String> {
        let mut endpoint = Endpoint::from_shared(collector.endpoint.clone()).map_err(|error| error.to_string())?;
        let client = match collector.protocol {
            Protocol::Http => Client::Http(http_client(collector)?, collector.endpoint.clone()),
            Protocol::Grpc => {
                if let Some(tls) = grpc_tls(collector)? {
                    endpoint = endpoint.tls_config(tls).map_err(|error| error.to_string())?;
                }
                Client::Grpc(endpoint.connect_lazy(), collector.headers.clone())
            }
        };
        let attributes = resource.iter().map(|(key, value)| attribute(key.as_str(), value.to_string())).collect();
        Ok(Self {
            exporter: Exporter::new(client, "metric", collector),
            resource: Resource { attributes, ..Resource::default() },
            started_ns: now_ns(),
        })
    }

    /// Exports until the process exits. Nothing is queued or retried, because the next export has the totals.
    pub(super) async fn run(self, metrics: Metrics) {
        let given = std::env::var("OTEL_METRIC_EXPORT_INTERVAL").ok().and_then(|ms| ms.trim().parse::<u32>().ok());
        let period = given.map_or(DEFAULT_INTERVAL, |ms| Duration::from_millis(ms.into()));
        let mut ticks = interval(period.max(MIN_INTERVAL));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let sent = timeout(TIMEOUT, self.export(metrics.clone())).await;
            self.exporter.report(&sent.unwrap_or_else(|elapsed| Err(elapsed.into())));
        }
    }

    pub(super) async fn export(&self, metrics: Metrics) -> Result<(), HttpError> {
        let started_ns = self.started_ns;
        let collect = move || exposition::to_otlp(&metrics.encode(Format::OpenMetrics), started_ns, now_ns());
        let scope = ScopeMetrics {
            scope: Some(InstrumentationScope { name: "hansard".to_owned(), ..Default::default() }),
            metrics: tokio::task::spawn_blocking(collect).await?,
            ..Default::default()
        };
        let all =
            ResourceMetrics { resource: Some(self.resource.clone()), scope_metrics: vec![scope], ..Default::default() };
        let message = ExportMetricsServiceRequest { resource_metrics: vec![all] };
        match &self.exporter.inner {
            Client::Grpc(channel, headers) => {
                let mut request = tonic::Request::new(message);
                *request.metadata_mut() = MetadataMap::from_headers(headers.clone());
                MetricsServiceClient::new(channel.clone()).export(request).await?;
            }
            Client::Http(client, url) => {
                let request = Request::post(url).header(CONTENT_TYPE, "application/x-protobuf");
                let request = request.body(Bytes::from(message.encode_to_vec()))?;
                let status = client.send_bytes(request).await?.status();
                if !status.is_success() {
                    return Err(format!("the collector responded with {status}").into());
                }
            }
        }
        Ok(())
    }
}

fn now_ns() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64)
}
