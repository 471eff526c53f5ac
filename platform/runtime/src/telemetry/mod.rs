//! Logs and traces of a process.
//!
//! Logs go to stderr: readable on a terminal, and one JSON object per line elsewhere, with the `trace_id` of the span
//! they were written in. Spans go to an OTLP collector if one is configured; an unusable or unreachable collector only
//! causes a warning.
//!
//! Levels: `error` needs a person's attention; `warn` is handled by the process but worth knowing; `info` is for what
//! happens a few times a minute; `debug` is for single requests.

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
pub use propagation::{continue_trace, continue_trace_from, inject_trace, link_trace, traceparent};
use serde::{Deserialize, Serialize};
use tracing_subscriber::filter::EnvFilter;
use tracing_subscriber::fmt::format::JsonFields;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, fmt};

use export::Exporter;

/// What is logged if nobody says otherwise.
const LOGGED: &str = "info";

/// Put before every filter, which may say otherwise. openraft tells every retry of every group; what matters of it, leadership and
/// links, we say ourselves. A group that was stopped is an error to whoever still asks it or has news for it, also where it was meant to stop.
const QUIET: &str = "openraft=error,openraft::raft::raft_inner=off,openraft::core::heartbeat::worker=off";

/// Spans that are sent to a collector, those of them that `OTEL_TRACES_SAMPLER` samples; without one, spans finer than `info` are not even made.
const TRACED: &str = "info,hansard=debug,hansard_node=debug,hansard_router=debug,hansard_client=debug";

/// What to log and where spans go.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TelemetryConfig {
    /// A filter such as `info` or `info,hansard_node=debug`; default `info`.
    pub log: Option<String>,
    /// The OTLP endpoint, such as `http://collector:4317` for gRPC or `http://collector:4318` for HTTP; default what OpenTelemetry's
    /// variables say, else none.
    pub otlp_endpoint: Option<String>,
}

/// Why telemetry could not begin.
#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    /// The log filter cannot be read.
    #[error("invalid log filter {filter:?} ({reason}); expected a value such as info,hansard_node=debug")]
    Filter {
        /// What was given.
        filter: String,
        /// What is wrong with it.
        reason: String,
    },
    /// Telemetry was begun twice.
    #[error("telemetry is already running in this process")]
    Twice,
}

/// Sends what is left of the spans when dropped; keep it until the process ends.
#[derive(Debug)]
#[must_use]
pub struct TelemetryGuard(SdkTracerProvider);

impl Drop for TelemetryGuard {
    fn drop(&mut self) {
        // Nothing can be done about spans that the collector does not take at the very end.
        let _ = self.0.shutdown();
    }
}

/// Begins logging and tracing for the process `service` (`hansard-node`), whose name among its like is `instance`.
/// With a collector it must be called inside a tokio runtime.
///
/// # Errors
/// [`TelemetryError`] says which setting is wrong.
pub fn init(config: &TelemetryConfig, service: &str, instance: &str) -> Result<TelemetryGuard, TelemetryError> {
    let mut found = collector::find(config.otlp_endpoint.as_deref(), |name| std::env::var(name).ok());
    let exporter = found.collector.as_ref().and_then(|collector| {
        let made = Exporter::new(collector);
        made.map_err(|why| found.warnings.push(format!("cannot export traces to {:?}: {why}", collector.endpoint))).ok()
    });
    let traced = if exporter.is_some() { TRACED } else { LOGGED };
    let provider = provider(exporter, service, instance);
    let logged = config.log.as_deref().unwrap_or(LOGGED);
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
        .map_err(|_| TelemetryError::Twice)?;
    found.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    Ok(TelemetryGuard(provider))
}

fn filter(text: &str) -> Result<EnvFilter, TelemetryError> {
    EnvFilter::try_new(format!("{QUIET},{text}"))
        .map_err(|error| TelemetryError::Filter { filter: text.to_owned(), reason: error.to_string() })
}

fn provider(exporter: Option<Exporter>, service: &str, instance: &str) -> SdkTracerProvider {
    let builder = SdkTracerProvider::builder().with_resource(resource(service, instance));
    match exporter {
        Some(exporter) => builder.with_batch_exporter(exporter).build(),
        // Nothing is recorded, but spans have ids, which logs carry and requests hand on.
        None => builder.with_sampler(Sampler::AlwaysOff).build(),
    }
}

/// What this process is called in traces: by its own names, unless the environment has others.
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
    fn spans_of_single_messages_are_made_for_a_collector_only() {
        let finest = |text| filter(text).unwrap().max_level_hint();
        assert_eq!(finest(LOGGED), Some(LevelFilter::INFO), "without one they cost a comparison of levels");
        assert_eq!(finest(TRACED), Some(LevelFilter::DEBUG));
    }

    #[test]
    fn a_stopped_group_is_quiet_unless_somebody_asks_for_it() {
        let said = |given: &str| filter(given).unwrap().to_string();
        assert!(said("info").contains("openraft::raft::raft_inner=off"), "{}", said("info"));
        let asked = said("info,openraft::raft::raft_inner=debug");
        assert!(asked.contains("openraft::raft::raft_inner=debug") && !asked.contains("raft_inner=off"), "{asked}");
    }
}
