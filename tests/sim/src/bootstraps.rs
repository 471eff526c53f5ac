//! Checks that only one node bootstraps each shard, by the nodes' log lines. That node may repeat the bootstrap after
//! a power failure.

use std::{cell::RefCell, collections::BTreeMap, fmt::Debug};

use tracing::{
    Event, Level,
    field::{Field, Visit},
};

use crate::trace;

const MESSAGE: &str = "initialised shard";

thread_local! {
    /// The host that first bootstrapped each shard.
    static HOSTS: RefCell<BTreeMap<String, String>> = const { RefCell::new(BTreeMap::new()) };
    static REPEATS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

#[derive(Default)]
struct BootstrapFields {
    is_bootstrap: bool,
    shard: String,
}

impl Visit for BootstrapFields {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        match field.name() {
            "message" => self.is_bootstrap = format!("{value:?}") == MESSAGE,
            "shard" => self.shard = format!("{value:?}"),
            _ => {}
        }
    }
}

/// Records the bootstrap in a node's log line, if it reports one.
pub(crate) fn observe(event: &Event<'_>) {
    if *event.metadata().level() != Level::INFO {
        return;
    }
    let mut fields = BootstrapFields::default();
    event.record(&mut fields);
    if fields.is_bootstrap {
        record(&fields.shard, &trace::host());
    }
}

fn record(shard: &str, host: &str) {
    let first = HOSTS.with_borrow_mut(|hosts| hosts.entry(shard.to_owned()).or_insert_with(|| host.to_owned()).clone());
    if first != host {
        REPEATS.with_borrow_mut(|repeats| repeats.push(format!("{first} and {host} both bootstrapped shard {shard}")));
    }
}

/// Returns the number of shards whose bootstrap was observed.
pub(crate) fn count() -> usize {
    HOSTS.with_borrow(BTreeMap::len)
}

/// Returns the violations since the last call.
pub(crate) fn take_repeats() -> Vec<String> {
    REPEATS.take()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bootstrap_by_a_second_node_is_reported() {
        for (shard, host) in [("a", "node0"), ("b", "node1"), ("a", "node0")] {
            record(shard, host);
        }
        assert_eq!((count(), take_repeats()), (2, Vec::new()));
        record("a", "node2");
        assert_eq!(take_repeats(), ["node0 and node2 both bootstrapped shard a"]);
    }
}
