//! The counters that the node increments as it works. `metrics` names and exposes them.

use prometheus_client::{
    encoding::EncodeLabelSet,
    metrics::{counter::Counter, family::Family},
};

/// Why something was refused.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct Reason {
    reason: String,
}

/// Counters that the handlers increment.
#[derive(Clone, Default)]
pub(crate) struct Counters {
    pub(crate) proposals: Counter,
    pub(crate) refusals: Family<Reason, Counter>,
    pub(crate) calls: Counter,
    pub(crate) terms: Counter,
}

impl Counters {
    /// A router's call.
    pub(crate) fn called(&self) {
        self.calls.inc();
    }

    /// So many terms of a shard have begun.
    pub(crate) fn terms_begun(&self, terms: u64) {
        self.terms.inc_by(terms);
    }

    /// A command was committed.
    pub(crate) fn committed(&self) {
        self.proposals.inc();
    }

    /// A call was refused. The reasons are ours, so the label is bounded.
    pub(crate) fn refused(&self, reason: &str) {
        self.refusals.get_or_create(&Reason { reason: reason.to_owned() }).inc();
    }
}
