//! Sends spans to a collector, and logs when they do not arrive.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use opentelemetry_otlp::{SpanExporter, WithExportConfig, WithHttpConfig, WithTonicConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::SpanData;
use tonic::transport::{Certificate, ClientTlsConfig};

use super::collector::{Collector, Protocol};
use super::http::Http;

/// The system CA bundles of Debian and Alpine, and of Red Hat.
const SYSTEM_ROOTS: [&str; 2] = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"];

/// An exporter that logs once when exports start to fail and once when they resume, instead of for every batch.
#[derive(Debug)]
pub(super) struct Exporter {
    inner: SpanExporter,
    endpoint: String,
    is_failing: AtomicBool,
}

impl Exporter {
    /// Creates an exporter that connects on first use. Must be called inside a tokio runtime.
    pub(super) fn new(collector: &Collector) -> Result<Self, String> {
        let endpoint = collector.endpoint.clone();
        let tls = !endpoint.starts_with("http://");
        let roots = || read_roots(collector.roots.as_deref());
        let inner = match collector.protocol {
            Protocol::Grpc => {
                let mut builder = SpanExporter::builder().with_tonic().with_endpoint(&endpoint);
                if tls {
                    let trusted = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(roots()?));
                    builder = builder.with_tls_config(trusted);
                }
                builder.build()
            }
            Protocol::Http => {
                let client = Http::new(if tls { Some(roots()?) } else { None }.as_deref())?;
                let builder =
                    SpanExporter::builder().with_http().with_protocol(opentelemetry_otlp::Protocol::HttpBinary);
                builder.with_endpoint(&endpoint).with_http_client(client).build()
            }
        };
        Ok(Self { inner: inner.map_err(|error| error.to_string())?, endpoint, is_failing: AtomicBool::new(false) })
    }
}

impl opentelemetry_sdk::trace::SpanExporter for Exporter {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let sent = self.inner.export(batch).await;
        let (collector, was_failing) = (&self.endpoint, self.is_failing.swap(sent.is_err(), Ordering::Relaxed));
        match &sent {
            Err(error) if !was_failing => {
                tracing::warn!(collector, %error, "trace export failed; dropping traces")
            }
            Ok(()) if was_failing => tracing::info!(collector, "trace export resumed"),
            _ => {}
        }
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

fn read_roots(given: Option<&Path>) -> Result<Vec<u8>, String> {
    let known = || SYSTEM_ROOTS.iter().map(PathBuf::from).find(|path| path.exists());
    let path = given.map(Path::to_owned).or_else(known);
    let path = path.ok_or("no system CA certificates found; set OTEL_EXPORTER_OTLP_CERTIFICATE")?;
    fs::read(&path)
        .map(hansard_text::utf8)
        .map_err(|error| format!("cannot read the CA certificates in {}: {error}", path.display()))
}
