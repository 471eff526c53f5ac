//! Logs and traces of a process.
//!
//! Logs go to stderr: as readable text on a terminal, and otherwise as one JSON object per line, with the `trace_id` of
//! the current span. Spans go to an OTLP collector if one is configured. An unusable or unreachable collector only
//! causes a warning.
//!
//! Levels: `error` needs an operator's attention; `warn` is handled by the process but worth knowing; `info` is for
//! events that happen a few times a minute; `debug` is for single requests.

mod collector;
mod export;
#[cfg(test)]
mod export_tests;
mod http;
mod json;
pub(crate) mod propagation;

use std::io::IsTerminal;

use opentelemetry::KeyValue;
use opentelemetry::trace::TracerProvider;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::resource::{EnvResourceDetector, TelemetryResourceDetector};
use opentelemetry_sdk::trace::{Sampler, SdkTracerProvider};
pub use propagation::{continue_trace, link_trace, traceparent};
use serde::{Deserialize, Serialize};
use tracing_subscriber::filter::EnvFilter;
use tracing_subscriber::fmt::format::JsonFields;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, fmt};

use export::Exporter;

const DEFAULT_LOG_FILTER: &str = "info";

/// Prepended to every filter, which can override it. openraft logs every retry of every group, and Hansard logs the
/// relevant events (leadership and links) itself. openraft also logs an error for each message to a stopped group, even
/// if it was stopped on purpose.
const BASE_FILTER: &str = "openraft=error,openraft::raft::raft_inner=off,openraft::core::heartbeat::worker=off";

/// The filter for spans when there is a collector; `OTEL_TRACES_SAMPLER` then samples them. Without a collector, spans
/// below `info` are not even created.
const TRACE_FILTER: &str = "info,hansard=debug,hansard_node=debug,hansard_router=debug,hansard_client=debug";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TelemetryConfig {
    /// A filter such as `info` or `info,hansard_node=debug`; default `info`.
    pub log: Option<String>,
    /// The OTLP endpoint, such as `http://collector:4317` for gRPC or `http://collector:4318` for HTTP. Defaults to the
    /// endpoint in OpenTelemetry's environment variables, if any.
    pub otlp_endpoint: Option<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    #[error("invalid log filter {filter:?} ({reason}); expected a value such as info,hansard_node=debug")]
    Filter { filter: String, reason: String },
    #[error("telemetry is already running in this process")]
    AlreadyInitialized,
}

/// Flushes the remaining spans when dropped. Keep it until the process exits.
#[derive(Debug)]
#[must_use]
pub struct TelemetryGuard(SdkTracerProvider);

impl Drop for TelemetryGuard {
    fn drop(&mut self) {
        // Spans that the collector does not accept at shutdown are lost, so ignore the error.
        let _ = self.0.shutdown();
    }
}

/// Initialises logging and tracing. `service` is the process type, such as `hansard-node`, and `instance` is the name
/// of this process. If a collector is configured, this must be called inside a tokio runtime.
///
/// # Errors
/// Fails if the log filter is invalid, or if telemetry is already initialised.
pub fn init(config: &TelemetryConfig, service: &str, instance: &str) -> Result<TelemetryGuard, TelemetryError> {
    let mut found = collector::find(config.otlp_endpoint.as_deref(), |name| std::env::var(name).ok());
    let exporter = found.collector.as_ref().and_then(|collector| {
        let made = Exporter::new(collector);
        made.map_err(|why| found.warnings.push(format!("cannot export traces to {:?}: {why}", collector.endpoint))).ok()
    });
    let traced = if exporter.is_some() { TRACE_FILTER } else { DEFAULT_LOG_FILTER };
    let provider = provider(exporter, service, instance);
    let logged = config.log.as_deref().unwrap_or(DEFAULT_LOG_FILTER);
    let traces = tracing_opentelemetry::layer()
        .with_tracer(provider.tracer("hansard"))
        .with_location(false)
        .with_threads(false)
        .with_filter(filter(traced)?);

    let logs = if std::io::stderr().is_terminal() {
        fmt::layer().with_writer(std::io::stderr).with_target(false).boxed()
    } else {
        fmt::layer().with_writer(std::io::stderr).event_format(json::Json).fmt_fields(JsonFields::new()).boxed()
    };
    tracing_subscriber::registry()
        .with(traces)
        .with(logs.with_filter(filter(logged)?))
        .try_init()
        .map_err(|_| TelemetryError::AlreadyInitialized)?;
    found.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    Ok(TelemetryGuard(provider))
}

fn filter(text: &str) -> Result<EnvFilter, TelemetryError> {
    EnvFilter::try_new(format!("{BASE_FILTER},{text}"))
        .map_err(|error| TelemetryError::Filter { filter: text.to_owned(), reason: error.to_string() })
}

fn provider(exporter: Option<Exporter>, service: &str, instance: &str) -> SdkTracerProvider {
    let builder = SdkTracerProvider::builder().with_resource(resource(service, instance));
    match exporter {
        Some(exporter) => builder.with_batch_exporter(exporter).build(),
        // Nothing is exported, but spans still have ids, which appear in logs and are propagated with requests.
        None => builder.with_sampler(Sampler::AlwaysOff).build(),
    }
}

/// Returns the resource attributes that identify this process in traces. OpenTelemetry's environment variables override
/// the defaults.
fn resource(service: &str, instance: &str) -> Resource {
    let own = Resource::builder_empty()
        .with_detector(Box::new(TelemetryResourceDetector))
        .with_service_name(service.to_owned())
        .with_attribute(KeyValue::new("service.instance.id", instance.to_owned()))
        .with_attribute(KeyValue::new("service.version", env!("CARGO_PKG_VERSION")))
        .with_detector(Box::new(EnvResourceDetector::new()));
    match std::env::var("OTEL_SERVICE_NAME") {
        Ok(name) if !name.is_empty() => own.with_service_name(name),
        _ => own,
    }
    .build()
}

#[cfg(test)]
mod tests {
    use tracing::level_filters::LevelFilter;

    use super::*;

    // Promise faults-are-visible.
    #[test]
    fn debug_spans_are_enabled_only_with_a_collector() {
        let finest = |text| filter(text).unwrap().max_level_hint();
        assert_eq!(finest(DEFAULT_LOG_FILTER), Some(LevelFilter::INFO), "debug spans are off without a collector");
        assert_eq!(finest(TRACE_FILTER), Some(LevelFilter::DEBUG));
    }

    #[test]
    fn logs_about_stopped_raft_groups_are_off_unless_filter_enables_them() {
        let directives = |given: &str| filter(given).unwrap().to_string();
        assert!(directives("info").contains("openraft::raft::raft_inner=off"), "{}", directives("info"));
        let overridden = directives("info,openraft::raft::raft_inner=debug");
        assert!(
            overridden.contains("openraft::raft::raft_inner=debug") && !overridden.contains("raft_inner=off"),
            "{overridden}"
        );
    }
}
