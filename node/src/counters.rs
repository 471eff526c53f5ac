//! The counters that the node increments as it works. `metrics` names and exposes them.

use prometheus_client::{
    encoding::EncodeLabelSet,
    metrics::{counter::Counter, family::Family},
};

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(crate) struct Reason {
    reason: String,
}

#[derive(Clone, Default)]
pub(crate) struct Counters {
    pub(crate) proposals: Counter,
    pub(crate) refusals: Family<Reason, Counter>,
    pub(crate) calls: Counter,
    pub(crate) terms: Counter,
}

impl Counters {
    /// Counts a call from a router.
    pub(crate) fn called(&self) {
        self.calls.inc();
    }

    /// Counts new Raft terms of a shard.
    pub(crate) fn terms_begun(&self, terms: u64) {
        self.terms.inc_by(terms);
    }

    /// Counts a committed command.
    pub(crate) fn committed(&self) {
        self.proposals.inc();
    }

    /// Counts a refused call. The server defines the reasons, so the label's cardinality is bounded.
    pub(crate) fn refused(&self, reason: &str) {
        self.refusals.get_or_create(&Reason { reason: reason.to_owned() }).inc();
    }
}
