//! The process's metrics registry and its text exposition. No label may identify a user or a room.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::Registry;

use crate::net::Tls;

mod certificates;
mod format;
mod process;

pub use format::Format;

const PREFIX: &str = "hansard";

/// A metrics registry. Clones share it.
#[derive(Clone)]
pub struct Metrics {
    registry: Arc<Mutex<Registry>>,
    certificates: certificates::CertificateExpiries,
}

impl Metrics {
    /// Creates a registry with the standard process metrics.
    pub fn new() -> Self {
        let mut registry = Registry::default();
        process::register(&mut registry);
        let certificates = certificates::register(registry.sub_registry_with_prefix(PREFIX));
        Self { registry: Arc::new(Mutex::new(registry)), certificates }
    }

    /// Registers the `build` metric, with the version, the process type (`node`, `router`), the name and the site.
    pub fn register_build_info(&self, process: &'static str, name: &str, site: &str) {
        let labels = [("version", env!("CARGO_PKG_VERSION")), ("process", process), ("name", name), ("site", site)];
        let labels: Vec<(String, String)> = labels.iter().map(|(key, fact)| ((*key).into(), (*fact).into())).collect();
        self.register(|registry| registry.register("build", "Version, process type, name and site", Info::new(labels)));
    }

    /// Reports how long the certificates of `tls` remain valid. `purpose` is `internal` for links between processes, or
    /// `clients` for users' clients.
    pub fn watch_certificates(&self, purpose: &'static str, tls: &Arc<Tls>) {
        self.certificates.add(purpose, tls.clone());
    }

    /// Registers metrics, whose names get the prefix `hansard_`.
    pub fn register<T>(&self, register: impl FnOnce(&mut Registry) -> T) -> T {
        let mut registry = self.registry.lock().unwrap_or_else(PoisonError::into_inner);
        register(registry.sub_registry_with_prefix(PREFIX))
    }

    pub fn encode(&self, format: Format) -> String {
        let mut text = String::new();
        let registry = self.registry.lock().unwrap_or_else(PoisonError::into_inner);
        // Writing to a string cannot fail, so an error comes from a collector. The scraper notices the truncated text.
        if encode(&mut text, &registry).is_err() {
            tracing::error!("a metrics collector failed; the exposition is incomplete");
        }
        drop(registry);
        format.convert(text)
    }
}

impl Default for Metrics {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for Metrics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Metrics")
    }
}

#[cfg(test)]
mod tests {
    use prometheus_client::metrics::counter::Counter;

    use super::*;

    #[test]
    fn registered_metrics_and_the_process_are_exposed() {
        let metrics = Metrics::new();
        let sent: Counter = Counter::default();
        metrics.register(|registry| registry.register("sent", "Messages sent", sent.clone()));
        sent.inc();
        let text = metrics.encode(Format::OpenMetrics);
        assert!(text.contains("hansard_sent_total 1\n"), "{text}");
        assert!(text.contains("\nprocess_cpu_seconds_total "), "{text}");
        assert!(text.contains("\nprocess_resident_memory_bytes "), "{text}");
        assert!(text.contains("\nprocess_resident_memory_file_bytes "), "{text}");
        assert!(text.ends_with("# EOF\n"), "{text}");
    }
}
