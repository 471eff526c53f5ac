//! Chooses the OTLP collector for spans and its protocol, from Hansard's own setting or else from OpenTelemetry's
//! environment variables.

use std::path::PathBuf;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Grpc,
    /// Protobuf over HTTP, with one POST per batch.
    Http,
}

/// The destination of exported spans.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Collector {
    pub(super) endpoint: String,
    pub(super) protocol: Protocol,
    /// A PEM file of the CAs for an https collector. Defaults to the system's CAs.
    pub(super) roots: Option<PathBuf>,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct CollectorChoice {
    /// `None` if no spans are exported.
    pub(super) collector: Option<Collector>,
    /// Warnings about unsupported settings.
    pub(super) warnings: Vec<String>,
}

/// The standard port of OTLP over HTTP.
const HTTP_PORT: &str = "4318";
const HTTP_PATH: &str = "v1/traces";

/// Selects the collector. `own` is Hansard's own setting, where an empty string disables the export. `variable` reads
/// an environment variable.
pub(super) fn find(own: Option<&str>, variable: impl Fn(&str) -> Option<String>) -> CollectorChoice {
    let mut warnings = Vec::new();
    let given = |name: &str| variable(name).map(|value| value.trim().to_owned()).filter(|value| !value.is_empty());
    // A variable for traces takes precedence over the general one.
    let traces_variable = |name: &str| {
        let names = [format!("OTEL_EXPORTER_OTLP_TRACES_{name}"), format!("OTEL_EXPORTER_OTLP_{name}")];
        names.into_iter().find_map(|name| given(&name).map(|value| (name, value)))
    };
    if given("OTEL_SDK_DISABLED").is_some_and(|disabled| disabled.eq_ignore_ascii_case("true")) {
        return CollectorChoice::default();
    }
    if let Some(exporters) = given("OTEL_TRACES_EXPORTER") {
        let mut named = exporters.split(',').map(str::trim);
        if exporters == "none" {
            return CollectorChoice::default();
        }
        if !named.any(|exporter| exporter == "otlp") {
            warnings.push(format!("unsupported OTEL_TRACES_EXPORTER {exporters:?}: expected otlp or none"));
        }
    }
    let (endpoint, protocol) = match own {
        Some(own) => (own.trim().to_owned(), None),
        None => match traces_variable("ENDPOINT") {
            Some((name, endpoint)) => {
                let protocol = traces_variable("PROTOCOL").map(|(name, protocol)| match protocol.as_str() {
                    "grpc" => Protocol::Grpc,
                    "http/protobuf" => Protocol::Http,
                    other => {
                        warnings.push(format!("unsupported {name} {other:?}: expected http/protobuf or grpc"));
                        Protocol::Http
                    }
                });
                let protocol = protocol.unwrap_or_else(|| infer_protocol(&endpoint));
                // The traces endpoint is used unchanged. The general endpoint is a base URL, to which the traces path
                // is appended.
                let is_full_url = protocol == Protocol::Grpc || name.contains("TRACES");
                (if is_full_url { endpoint } else { with_traces_path(&endpoint) }, Some(protocol))
            }
            None => (String::new(), None),
        },
    };
    if endpoint.is_empty() {
        return CollectorChoice { collector: None, warnings };
    }
    if let Some((name, compression)) = traces_variable("COMPRESSION").filter(|(_, compression)| compression != "none") {
        warnings.push(format!("unsupported {name} {compression:?}: traces are sent uncompressed"));
    }
    let protocol = protocol.unwrap_or_else(|| infer_protocol(&endpoint));
    let endpoint =
        if protocol == Protocol::Http && !has_path(&endpoint) { with_traces_path(&endpoint) } else { endpoint };
    let roots = traces_variable("CERTIFICATE").map(|(_, path)| path.into());
    CollectorChoice { collector: Some(Collector { endpoint, protocol, roots }), warnings }
}

/// Guesses the protocol from the URL: HTTP if it has the port or path of OTLP over HTTP, and gRPC otherwise.
fn infer_protocol(endpoint: &str) -> Protocol {
    let http =
        authority(endpoint).ends_with(&format!(":{HTTP_PORT}")) || endpoint.trim_end_matches('/').ends_with(HTTP_PATH);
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

fn with_traces_path(endpoint: &str) -> String {
    format!("{}/{HTTP_PATH}", endpoint.trim_end_matches('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choose(own: Option<&str>, variables: &[(&str, &str)]) -> CollectorChoice {
        find(own, |name| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned()))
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
    fn unsupported_settings_produce_warnings() {
        let odd = [(ALL, "http://c"), (PROTOCOL, "http/json"), ("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip")];
        let CollectorChoice { collector, warnings } = choose(None, &odd);
        assert_eq!(collector.unwrap().endpoint, "http://c/v1/traces");
        assert_eq!(warnings.len(), 2, "{warnings:?}");
        assert!(warnings[0].contains("http/json") && warnings[1].contains("gzip"));
        assert_eq!(choose(None, &[(ALL, "http://c"), ("OTEL_TRACES_EXPORTER", "zipkin")]).warnings.len(), 1);
    }
}
