//! The metrics of the archiving worker.

use hansard_runtime::Metrics;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;

/// Clones share their values.
#[derive(Clone, Default)]
pub struct Counters {
    pub(super) last_success_s: Gauge,
    pub(super) lost_objects: Gauge,
    pub(super) failures: Counter,
    pub(super) written_bytes: Counter,
    pub(super) repaired_copies: Counter,
    pub(super) deleted_objects: Counter,
}

impl Counters {
    pub fn register(&self, metrics: &Metrics) {
        metrics.register(|registry| {
            let registry = registry.sub_registry_with_prefix("worker_archive");
            let help = "When the last pass over all shards ended without a failure, or the worker started";
            registry.register("last_success_timestamp_seconds", help, self.last_success_s.clone());
            registry.register("lost_objects", "Needed objects without an intact copy", self.lost_objects.clone());
            let counters = [
                ("failures", "Steps of archiving passes that failed", &self.failures),
                ("written_bytes", "Bytes of archived history written to each store", &self.written_bytes),
                ("repaired_copies", "Missing or damaged copies that were replaced", &self.repaired_copies),
                ("deleted_objects", "Unused objects deleted from all stores", &self.deleted_objects),
            ];
            for (name, help, counter) in counters {
                registry.register(name, help, counter.clone());
            }
        });
    }
}
