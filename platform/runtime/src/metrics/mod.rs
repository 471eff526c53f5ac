//! The process's metrics as text. No label may hold a person or a room.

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

/// What the names of our own metrics begin with.
const PREFIX: &str = "hansard";

/// A shared registry; clones are the same one.
#[derive(Clone)]
pub struct Metrics {
    registry: Arc<Mutex<Registry>>,
    certificates: certificates::CertificateExpiries,
}

impl Metrics {
    /// A registry that holds the process's own figures.
    pub fn new() -> Self {
        let mut registry = Registry::default();
        process::register(&mut registry);
        let certificates = certificates::register(registry.sub_registry_with_prefix(PREFIX));
        Self { registry: Arc::new(Mutex::new(registry)), certificates }
    }

    /// Says which release runs here, as what (`node`, `router`), by which name and at which site.
    pub fn introduce(&self, process: &'static str, name: &str, site: &str) {
        let facts = [("version", env!("CARGO_PKG_VERSION")), ("process", process), ("name", name), ("site", site)];
        let facts: Vec<(String, String)> = facts.iter().map(|(key, fact)| ((*key).into(), (*fact).into())).collect();
        self.register(|registry| registry.register("build", "Version, process type, name and site", Info::new(facts)));
    }

    /// Shows for how long an identity still counts: `internal` among processes, `clients` for people's clients.
    pub fn watch_certificates(&self, of: &'static str, tls: &Arc<Tls>) {
        self.certificates.add(of, tls.clone());
    }

    /// Registers metrics, whose names get the prefix `hansard_`.
    pub fn register<T>(&self, register: impl FnOnce(&mut Registry) -> T) -> T {
        let mut registry = self.registry.lock().unwrap_or_else(PoisonError::into_inner);
        register(registry.sub_registry_with_prefix(PREFIX))
    }

    /// The exposition text.
    pub fn encode(&self, format: Format) -> String {
        let mut text = String::new();
        let registry = self.registry.lock().unwrap_or_else(PoisonError::into_inner);
        // Writing into a string cannot fail; a broken collector would leave the text short, and the scrape says so.
        if encode(&mut text, &registry).is_err() {
            tracing::error!("a metrics collector failed; the exposition is incomplete");
        }
        drop(registry);
        format.of(text)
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
        assert!(text.ends_with("# EOF\n"), "{text}");
    }
}
