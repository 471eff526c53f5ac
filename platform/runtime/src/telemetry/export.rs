//! Sends spans and logs to a collector, and logs when a signal does not arrive.

use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use opentelemetry_otlp::Protocol::HttpBinary;
use opentelemetry_otlp::{LogExporter, SpanExporter, WithExportConfig, WithHttpConfig, WithTonicConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::logs::LogBatch;
use opentelemetry_sdk::trace::SpanData;
use tonic::metadata::MetadataMap;
use tonic::transport::{Certificate, ClientTlsConfig};

use super::collector::{Collector, Protocol};
use super::http::Http;

/// The system CA bundles of Debian and Alpine, and of Red Hat.
const SYSTEM_ROOTS: [&str; 2] = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"];

/// An exporter that logs once when exports start to fail and once when they resume, instead of for every batch. It
/// connects on first use, and must be created inside a tokio runtime.
#[derive(Debug)]
pub(super) struct Exporter<E> {
    pub(super) inner: E,
    /// `trace`, `metric` or `log`.
    item: &'static str,
    endpoint: String,
    is_failing: AtomicBool,
}

impl<E> Exporter<E> {
    pub(super) fn new(inner: E, item: &'static str, collector: &Collector) -> Self {
        Self { inner, item, endpoint: collector.endpoint.clone(), is_failing: AtomicBool::new(false) }
    }

    pub(super) fn report(&self, sent: &Result<(), impl Display>) {
        let (collector, item) = (&self.endpoint, self.item);
        match (sent, self.is_failing.swap(sent.is_err(), Ordering::Relaxed)) {
            (Err(error), false) => tracing::warn!(collector, %error, "{item} export failed; dropping {item}s"),
            (Ok(()), true) => tracing::info!(collector, "{item} export resumed"),
            _ => {}
        }
    }
}

/// Builds an OTLP exporter. The builders of the signals have the same methods, but share no trait for all of them.
macro_rules! build {
    ($exporter:ty, $collector:expr) => {
        match $collector.protocol {
            Protocol::Grpc => {
                let builder = <$exporter>::builder().with_tonic().with_endpoint(&$collector.endpoint);
                let builder = builder.with_metadata(MetadataMap::from_headers($collector.headers.clone()));
                match grpc_tls($collector)? {
                    Some(tls) => builder.with_tls_config(tls).build(),
                    None => builder.build(),
                }
            }
            Protocol::Http => {
                let builder = <$exporter>::builder().with_http().with_protocol(HttpBinary);
                builder.with_endpoint(&$collector.endpoint).with_http_client(http_client($collector)?).build()
            }
        }
        .map_err(|error| error.to_string())?
    };
}

pub(super) fn spans(collector: &Collector) -> Result<Exporter<SpanExporter>, String> {
    Ok(Exporter::new(build!(SpanExporter, collector), "trace", collector))
}

pub(super) fn logs(collector: &Collector) -> Result<Exporter<LogExporter>, String> {
    Ok(Exporter::new(build!(LogExporter, collector), "log", collector))
}

impl opentelemetry_sdk::trace::SpanExporter for Exporter<SpanExporter> {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let sent = self.inner.export(batch).await;
        self.report(&sent);
        sent
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.inner.shutdown_with_timeout(timeout)
    }

    fn force_flush(&self) -> OTelSdkResult {
        self.inner.force_flush()
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.inner.set_resource(resource);
    }
}

impl opentelemetry_sdk::logs::LogExporter for Exporter<LogExporter> {
    async fn export(&self, batch: LogBatch<'_>) -> OTelSdkResult {
        let sent = self.inner.export(batch).await;
        self.report(&sent);
        sent
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.inner.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.inner.set_resource(resource);
    }
}

pub(super) fn grpc_tls(collector: &Collector) -> Result<Option<ClientTlsConfig>, String> {
    Ok(roots(collector)?.map(|roots| ClientTlsConfig::new().ca_certificate(Certificate::from_pem(roots))))
}

pub(super) fn http_client(collector: &Collector) -> Result<Http, String> {
    Http::new(roots(collector)?.as_deref(), collector.headers.clone())
}

/// Returns the CA certificates for a collector, or `None` if it does not use TLS.
fn roots(collector: &Collector) -> Result<Option<Vec<u8>>, String> {
    (!collector.endpoint.starts_with("http://")).then(|| read_roots(collector.roots.as_deref())).transpose()
}

fn read_roots(given: Option<&Path>) -> Result<Vec<u8>, String> {
    let known = || SYSTEM_ROOTS.iter().map(PathBuf::from).find(|path| path.exists());
    let path = given.map(Path::to_owned).or_else(known);
    let path = path.ok_or("no system CA certificates found; set OTEL_EXPORTER_OTLP_CERTIFICATE")?;
    fs::read(&path)
        .map(hansard_text::utf8)
        .map_err(|error| format!("cannot read the CA certificates in {}: {error}", path.display()))
}
