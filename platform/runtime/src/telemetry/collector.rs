//! Chooses the OTLP collector of each signal and its protocol, from Hansard's own settings or else from OpenTelemetry's
//! environment variables.

use std::path::PathBuf;

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use percent_encoding::percent_decode_str;

use super::TelemetryConfig;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Signal {
    Traces,
    Metrics,
    Logs,
}

impl Signal {
    pub(super) const ALL: [Self; 3] = [Self::Traces, Self::Metrics, Self::Logs];

    /// The signal's name in settings and URLs.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Traces => "traces",
            Self::Metrics => "metrics",
            Self::Logs => "logs",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Grpc,
    /// Protobuf over HTTP, with one POST per batch.
    Http,
}

/// The destination of a signal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Collector {
    pub(super) endpoint: String,
    pub(super) protocol: Protocol,
    /// A PEM file of the CAs for an https collector. Defaults to the system's CAs.
    pub(super) roots: Option<PathBuf>,
    /// The headers of each request. The exporters of traces and logs read the same variables themselves, but drop
    /// values that are not ASCII.
    pub(super) headers: HeaderMap,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct CollectorChoice {
    /// `None` if the signal is not exported.
    pub(super) collector: Option<Collector>,
    /// Warnings about unsupported settings.
    pub(super) warnings: Vec<String>,
}

/// The standard port of OTLP over HTTP.
const HTTP_PORT: &str = "4318";
const TRACES_PATH: &str = "/v1/traces";

/// Selects a signal's collector. An empty `otlp_endpoint` disables the export. `variable` reads an environment variable.
pub(super) fn find(
    signal: Signal,
    own: &TelemetryConfig,
    variable: impl Fn(&str) -> Option<String>,
) -> CollectorChoice {
    let (mut warnings, upper) = (Vec::new(), signal.name().to_uppercase());
    let given = |name: &str| variable(name).map(|value| value.trim().to_owned()).filter(|value| !value.is_empty());
    // A variable for the signal takes precedence over the general one.
    let signal_variable = |name: &str| {
        let names = [format!("OTEL_EXPORTER_OTLP_{upper}_{name}"), format!("OTEL_EXPORTER_OTLP_{name}")];
        names.into_iter().find_map(|name| given(&name).map(|value| (name, value)))
    };
    let exporters = given(&format!("OTEL_{upper}_EXPORTER"));
    let names_otlp = exporters.iter().flat_map(|all| all.split(',')).any(|exporter| exporter.trim() == "otlp");
    let is_wanted = match &own.otlp_signals[..] {
        [] => signal == Signal::Traces || names_otlp,
        listed => listed.iter().any(|name| name == signal.name()),
    };
    let is_disabled = given("OTEL_SDK_DISABLED").is_some_and(|disabled| disabled.eq_ignore_ascii_case("true"));
    if !is_wanted || is_disabled || exporters.as_deref() == Some("none") {
        return CollectorChoice::default();
    }
    if let Some(exporters) = exporters.filter(|_| !names_otlp) {
        warnings.push(format!("unsupported OTEL_{upper}_EXPORTER {exporters:?}: expected otlp or none"));
    }
    let (endpoint, protocol, is_base) = match (&own.otlp_endpoint, signal_variable("ENDPOINT")) {
        (Some(own), _) => (own.trim().to_owned(), None, signal != Signal::Traces),
        (None, Some((name, endpoint))) => {
            let protocol = signal_variable("PROTOCOL").map(|(name, protocol)| match protocol.as_str() {
                "grpc" => Protocol::Grpc,
                "http/protobuf" => Protocol::Http,
                other => {
                    warnings.push(format!("unsupported {name} {other:?}: expected http/protobuf or grpc"));
                    Protocol::Http
                }
            });
            // A signal's own endpoint is used unchanged. The general endpoint is a base URL.
            (endpoint, protocol, !name.contains(&upper))
        }
        (None, None) => (String::new(), None, false),
    };
    if endpoint.is_empty() {
        if signal != Signal::Traces && own.otlp_endpoint.is_none() {
            warnings.push(format!("cannot export {}: set otlp_endpoint to the collector's URL", signal.name()));
        }
        return CollectorChoice { collector: None, warnings };
    }
    if let Some((name, compression)) = signal_variable("COMPRESSION").filter(|(_, compression)| compression != "none") {
        warnings.push(format!("unsupported {name} {compression:?}: {} are sent uncompressed", signal.name()));
    }
    let protocol = protocol.unwrap_or_else(|| infer_protocol(&endpoint, signal));
    let needs_path = protocol == Protocol::Http && (is_base || !has_path(&endpoint));
    let endpoint = if needs_path { with_path(&endpoint, signal) } else { endpoint };
    let roots = signal_variable("CERTIFICATE").map(|(_, path)| path.into());
    let headers = signal_variable("HEADERS").map(|(_, headers)| parse_headers(&headers)).unwrap_or_default();
    CollectorChoice { collector: Some(Collector { endpoint, protocol, roots, headers }), warnings }
}

/// Parses `name=value,name=value`, in which values are percent-encoded.
pub(super) fn parse_headers(text: &str) -> HeaderMap {
    let header = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        let value: Vec<u8> = percent_decode_str(value.trim()).collect();
        Some((HeaderName::try_from(name.trim()).ok()?, HeaderValue::from_bytes(&value).ok()?))
    };
    text.split(',').filter_map(header).collect()
}

/// Guesses the protocol from the URL: HTTP if it has the port or path of OTLP over HTTP, and gRPC otherwise.
fn infer_protocol(endpoint: &str, signal: Signal) -> Protocol {
    let url = endpoint.trim_end_matches('/');
    let http = authority(url).ends_with(&format!(":{HTTP_PORT}"))
        || url.ends_with(TRACES_PATH)
        || url.ends_with(&format!("/v1/{}", signal.name()));
    if http { Protocol::Http } else { Protocol::Grpc }
}

fn authority(endpoint: &str) -> &str {
    let rest = endpoint.split_once("://").map_or(endpoint, |(_, rest)| rest);
    rest.split('/').next().unwrap_or_default()
}

fn has_path(endpoint: &str) -> bool {
    let rest = endpoint.split_once("://").map_or(endpoint, |(_, rest)| rest);
    rest.split_once('/').is_some_and(|(_, path)| !path.is_empty())
}

/// Appends a signal's path to a base URL, or to the base of the URL for traces.
fn with_path(endpoint: &str, signal: Signal) -> String {
    format!("{}/v1/{}", endpoint.trim_end_matches('/').trim_end_matches(TRACES_PATH), signal.name())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choose_for(signal: Signal, own: Option<&str>, signals: &[&str], variables: &[(&str, &str)]) -> CollectorChoice {
        let otlp_signals = signals.iter().map(ToString::to_string).collect();
        let own = TelemetryConfig { log: None, otlp_endpoint: own.map(str::to_owned), otlp_signals };
        let variable = |name: &str| variables.iter().find(|(known, _)| *known == name).map(|(_, it)| (*it).to_owned());
        find(signal, &own, variable)
    }

    fn choose(own: Option<&str>, variables: &[(&str, &str)]) -> CollectorChoice {
        choose_for(Signal::Traces, own, &[], variables)
    }

    fn destination(own: Option<&str>, variables: &[(&str, &str)]) -> Option<(Protocol, String)> {
        let CollectorChoice { collector, warnings } = choose(own, variables);
        assert_eq!(warnings, Vec::<String>::new());
        collector.map(|collector| (collector.protocol, collector.endpoint))
    }

    fn grpc(endpoint: &str) -> Option<(Protocol, String)> {
        Some((Protocol::Grpc, endpoint.to_owned()))
    }

    fn http(endpoint: &str) -> Option<(Protocol, String)> {
        Some((Protocol::Http, endpoint.to_owned()))
    }

    const ALL: &str = "OTEL_EXPORTER_OTLP_ENDPOINT";
    const TRACES: &str = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT";
    const PROTOCOL: &str = "OTEL_EXPORTER_OTLP_PROTOCOL";

    // Promise faults-are-visible: OpenTelemetry's variables select the collector. If it is unreachable or
    // misconfigured, only traces are lost.
    #[test]
    fn otel_variables_select_endpoint_and_protocol() {
        assert_eq!(destination(None, &[]), None);
        assert_eq!(destination(None, &[(ALL, "http://c:4317")]), grpc("http://c:4317"));
        assert_eq!(destination(None, &[(ALL, "http://c:4318")]), http("http://c:4318/v1/traces"));
        assert_eq!(
            destination(None, &[(ALL, "https://c/otlp/"), (PROTOCOL, "http/protobuf")]),
            http("https://c/otlp/v1/traces")
        );
        assert_eq!(destination(None, &[(ALL, "http://c:4318"), (PROTOCOL, "grpc")]), grpc("http://c:4318"));
        let both = [(ALL, "http://c:4317"), (TRACES, "http://t:4318/here"), (PROTOCOL, "http/protobuf")];
        assert_eq!(destination(None, &both), http("http://t:4318/here"));
        let by_kind =
            [(TRACES, "http://t:9"), ("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "grpc"), (PROTOCOL, "http/protobuf")];
        assert_eq!(destination(None, &by_kind), grpc("http://t:9"));
    }

    #[test]
    fn disabled_telemetry_has_no_collector() {
        assert_eq!(destination(Some("http://c:4317"), &[("OTEL_SDK_DISABLED", "TRUE")]), None);
        assert_eq!(destination(None, &[(ALL, "http://c:4317"), ("OTEL_TRACES_EXPORTER", "none")]), None);
        assert_eq!(destination(None, &[(ALL, "http://c:4317"), ("OTEL_SDK_DISABLED", "false")]), grpc("http://c:4317"));
        assert_eq!(destination(Some(""), &[(ALL, "http://c:4317")]), None, "an empty setting disables the export");
    }

    #[test]
    fn own_setting_overrides_otel_variables() {
        let others = [(ALL, "http://c:4317"), (PROTOCOL, "http/protobuf")];
        assert_eq!(destination(Some("http://own:4317"), &others), grpc("http://own:4317"));
        assert_eq!(destination(Some("http://own:4318"), &others), http("http://own:4318/v1/traces"));
        assert_eq!(destination(Some("https://own/v1/traces"), &others), http("https://own/v1/traces"));
    }

    #[test]
    fn metrics_and_logs_are_exported_only_on_request() {
        let endpoints = |own, signals: &[&str], variables: &[(&str, &str)]| {
            let endpoint = |signal| choose_for(signal, own, signals, variables).collector.map(|it| it.endpoint);
            Signal::ALL.map(|signal| endpoint(signal).unwrap_or_default())
        };
        assert_eq!(endpoints(None, &[], &[(ALL, "http://c:4317")]), ["http://c:4317", "", ""]);
        let asked = [(ALL, "http://c:4318"), ("OTEL_LOGS_EXPORTER", "otlp"), ("OTEL_METRICS_EXPORTER", "prometheus")];
        assert_eq!(endpoints(None, &[], &asked), ["http://c:4318/v1/traces", "", "http://c:4318/v1/logs"]);
        let own = Some("https://c/otlp/v1/traces");
        assert_eq!(endpoints(own, &["metrics"], &asked), ["", "https://c/otlp/v1/metrics", ""]);
        let specific = [("OTEL_EXPORTER_OTLP_LOGS_ENDPOINT", "https://l/v1/logs")];
        assert_eq!(endpoints(None, &["logs"], &specific), ["", "", "https://l/v1/logs"]);
        assert_eq!(choose_for(Signal::Logs, None, &["logs"], &[]).warnings.len(), 1, "there is no endpoint");
    }

    #[test]
    fn header_values_are_percent_decoded() {
        let headers = parse_headers("authorization=Basic%20YQ==, tenant = a,broken");
        let found: Vec<_> = headers.iter().map(|(name, value)| (name.as_str(), value.to_str().unwrap())).collect();
        assert_eq!(found, [("authorization", "Basic YQ=="), ("tenant", "a")]);
    }

    #[test]
    fn unsupported_settings_produce_warnings() {
        let odd = [(ALL, "http://c"), (PROTOCOL, "http/json"), ("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip")];
        let CollectorChoice { collector, warnings } = choose(None, &odd);
        assert_eq!(collector.unwrap().endpoint, "http://c/v1/traces");
        assert_eq!(warnings.len(), 2, "{warnings:?}");
        assert!(warnings[0].contains("http/json") && warnings[1].contains("gzip"));
        assert_eq!(choose(None, &[(ALL, "http://c"), ("OTEL_TRACES_EXPORTER", "zipkin")]).warnings.len(), 1);
    }
}
