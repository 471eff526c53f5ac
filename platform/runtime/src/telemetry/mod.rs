//! Logs and traces of a process, and the export of its metrics.
//!
//! Logs go to stderr: as readable text on a terminal, and otherwise as one JSON object per line. Both have the
//! `trace_id` of the current span. Spans go to an OTLP collector if one is configured, and so do metrics and logs on
//! request. An unusable or unreachable collector only causes a warning.
//!
//! Levels: `error` needs an operator's attention; `warn` is handled by the process but worth knowing; `info` is for
//! events that happen a few times a minute; `debug` is for single requests.

mod collector;
mod export;
#[cfg(test)]
mod export_tests;
mod exposition;
mod http;
mod json;
mod metrics;
mod phases;
pub(crate) mod propagation;

use std::io::IsTerminal;
use std::sync::{Mutex, PoisonError};

use opentelemetry::KeyValue;
use opentelemetry::trace::TracerProvider;
use opentelemetry_appender_tracing::layer::OpenTelemetryTracingBridge;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use opentelemetry_sdk::resource::{EnvResourceDetector, TelemetryResourceDetector};
use opentelemetry_sdk::trace::{Sampler, SdkTracerProvider};
pub use phases::{Parents, Phase, fail, is_tracing};
pub use propagation::{continue_trace, link_trace, traceparent};
use serde::{Deserialize, Serialize};
use tracing_subscriber::filter::{EnvFilter, FilterExt, LevelFilter, Targets};
use tracing_subscriber::fmt::format::{JsonFields, Writer};
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, fmt};

use self::collector::{Collector, Signal};
use self::metrics::MetricsExporter;
use crate::Metrics;

const DEFAULT_LOG_FILTER: &str = "info";

/// Prepended to every filter, which can override it. openraft logs every retry of every group, and Hansard logs the
/// relevant events (leadership and links) itself. openraft also logs an error for each message to a stopped group, even
/// if it was stopped on purpose.
const BASE_FILTER: &str = "openraft=error,openraft::raft::raft_inner=off,openraft::core::heartbeat::worker=off";

/// The filter for spans when there is a collector; `OTEL_TRACES_SAMPLER` then samples them. Without a collector, spans
/// below `info` are not even created.
const TRACE_FILTER: &str = "info,hansard=debug,hansard_node=debug,hansard_router=debug,hansard_client=debug";

/// The code that exports. Its logs are not exported, because each export would then cause another.
const EXPORTING_TARGETS: [&str; 9] =
    [module_path!(), "opentelemetry", "tonic", "tower", "hyper", "h2", "rustls", "tokio", "mio"];

/// The exporter of metrics, from [`init`] until the process has a registry.
static METRICS_EXPORTER: Mutex<Option<MetricsExporter>> = Mutex::new(None);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TelemetryConfig {
    /// A filter such as `info` or `info,hansard_node=debug`; default `info`.
    pub log: Option<String>,
    /// The OTLP endpoint, such as `http://collector:4317` for gRPC or `http://collector:4318` for HTTP. Defaults to the
    /// endpoint in OpenTelemetry's environment variables, if any.
    pub otlp_endpoint: Option<String>,
    /// Which of `traces`, `metrics` and `logs` to export. If it is empty, traces are exported, and the others if
    /// OpenTelemetry's environment variables ask for them.
    pub otlp_signals: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    #[error("invalid log filter {filter:?} ({reason}); expected a value such as info,hansard_node=debug")]
    Filter { filter: String, reason: String },
    #[error("telemetry is already running in this process")]
    AlreadyInitialized,
}

/// Flushes the remaining spans and logs when dropped. Keep it until the process exits.
#[derive(Debug)]
#[must_use]
pub struct TelemetryGuard(SdkTracerProvider, Option<SdkLoggerProvider>);

impl Drop for TelemetryGuard {
    fn drop(&mut self) {
        // What the collector does not accept at shutdown is lost, so ignore the errors.
        let _ = (self.0.shutdown(), self.1.as_ref().map(SdkLoggerProvider::shutdown));
    }
}

/// Initialises logging and tracing. `service` is the process type, such as `hansard-node`, and `instance` is the name
/// of this process. If a collector is configured, this must be called inside a tokio runtime.
///
/// # Errors
/// Fails if the log filter is invalid, or if telemetry is already initialised.
pub fn init(config: &TelemetryConfig, service: &str, instance: &str) -> Result<TelemetryGuard, TelemetryError> {
    let (resource, mut warnings) = (resource(service, instance), Vec::new());
    for name in config.otlp_signals.iter().filter(|name| Signal::ALL.iter().all(|signal| signal.name() != *name)) {
        warnings.push(format!("unknown signal {name:?} in otlp_signals: expected traces, metrics or logs"));
    }
    let span_exporter = exporter(Signal::Traces, config, &mut warnings, export::spans);
    let log_exporter = exporter(Signal::Logs, config, &mut warnings, export::logs);
    *METRICS_EXPORTER.lock().unwrap_or_else(PoisonError::into_inner) =
        exporter(Signal::Metrics, config, &mut warnings, |collector| MetricsExporter::new(collector, &resource));

    let (is_traced, spans) = (span_exporter.is_some(), SdkTracerProvider::builder().with_resource(resource.clone()));
    let spans = match span_exporter {
        Some(exporter) => spans.with_batch_exporter(exporter).build(),
        // Nothing is exported, but spans still have ids, which appear in logs and are propagated with requests.
        None => spans.with_sampler(Sampler::AlwaysOff).build(),
    };
    let traces = tracing_opentelemetry::layer()
        .with_tracer(spans.tracer("hansard"))
        .with_location(false)
        .with_threads(false)
        .with_filter(filter(if is_traced { TRACE_FILTER } else { DEFAULT_LOG_FILTER })?);

    let logged = config.log.as_deref().unwrap_or(DEFAULT_LOG_FILTER);
    let stderr = if std::io::stderr().is_terminal() {
        fmt::layer().with_writer(std::io::stderr).with_target(false).with_timer(TimeAndTrace).boxed()
    } else {
        fmt::layer().with_writer(std::io::stderr).event_format(json::Json).fmt_fields(JsonFields::new()).boxed()
    };
    let subscriber = tracing_subscriber::registry().with(traces).with(stderr.with_filter(filter(logged)?));
    let logs = log_exporter
        .map(|exporter| SdkLoggerProvider::builder().with_resource(resource).with_batch_exporter(exporter).build());
    // An absent optional layer would keep the filters from disabling call sites permanently.
    let started = match &logs {
        Some(logs) => {
            let exported = FilterExt::and(filter(logged)?, without_exporting());
            subscriber.with(OpenTelemetryTracingBridge::new(logs).with_filter(exported)).try_init()
        }
        None => subscriber.try_init(),
    };
    started.map_err(|_| TelemetryError::AlreadyInitialized)?;
    if is_traced {
        phases::TRACER.get_or_init(|| spans.tracer("hansard"));
    }
    warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
    Ok(TelemetryGuard(spans, logs))
}

/// Starts to export the process's registry, if [`init`] has found a collector for metrics.
pub fn export_metrics(metrics: &Metrics) {
    if let Some(exporter) = METRICS_EXPORTER.lock().unwrap_or_else(PoisonError::into_inner).take() {
        tokio::spawn(exporter.run(metrics.clone()));
    }
}

/// Builds a signal's exporter, if the signal has a usable collector.
fn exporter<E>(
    signal: Signal,
    config: &TelemetryConfig,
    warnings: &mut Vec<String>,
    build: impl FnOnce(&Collector) -> Result<E, String>,
) -> Option<E> {
    let found = collector::find(signal, config, |name| std::env::var(name).ok());
    warnings.extend(found.warnings);
    let collector = found.collector?;
    let warn = |why| warnings.push(format!("cannot export {} to {:?}: {why}", signal.name(), collector.endpoint));
    build(&collector).map_err(warn).ok()
}

fn without_exporting() -> Targets {
    Targets::new().with_default(LevelFilter::TRACE).with_targets(EXPORTING_TARGETS.map(|it| (it, LevelFilter::OFF)))
}

/// Starts a line of text with the time, and with the trace id if there is one.
struct TimeAndTrace;

impl FormatTime for TimeAndTrace {
    fn format_time(&self, writer: &mut Writer<'_>) -> std::fmt::Result {
        SystemTime.format_time(writer)?;
        json::ids().map_or(Ok(()), |(trace, _)| write!(writer, " trace_id={trace}"))
    }
}

fn filter(text: &str) -> Result<EnvFilter, TelemetryError> {
    EnvFilter::try_new(format!("{BASE_FILTER},{text}"))
        .map_err(|error| TelemetryError::Filter { filter: text.to_owned(), reason: error.to_string() })
}

/// Returns the resource attributes that identify this process in all signals. OpenTelemetry's environment variables
/// override the defaults.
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
    use super::*;

    // Promise faults-are-visible.
    #[test]
    fn debug_spans_are_enabled_only_with_a_collector() {
        let finest = |text| filter(text).unwrap().max_level_hint();
        assert_eq!(finest(DEFAULT_LOG_FILTER), Some(LevelFilter::INFO), "debug spans are off without a collector");
        assert_eq!(finest(TRACE_FILTER), Some(LevelFilter::DEBUG));
    }

    #[test]
    fn logs_of_the_exporters_are_not_exported() {
        let is_exported = |target| without_exporting().would_enable(target, &tracing::Level::WARN);
        assert!(is_exported("hansard_node::raft") && is_exported("hansard_runtime::net"));
        assert!(!["hansard_runtime::telemetry::export", "h2::codec", "opentelemetry_sdk"].into_iter().any(is_exported));
    }

    #[test]
    fn a_text_line_in_a_span_has_its_trace_id() {
        let layer = tracing_opentelemetry::layer().with_tracer(SdkTracerProvider::builder().build().tracer("test"));
        tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), || {
            let (span, mut line) = (tracing::info_span!("request"), String::new());
            span.in_scope(|| TimeAndTrace.format_time(&mut Writer::new(&mut line))).unwrap();
            assert!(line.ends_with(&format!("Z trace_id={}", &traceparent(&span).unwrap()[3..35])), "{line}");
        });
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
