//! The components of a running node, combined for the modules that serve calls, report status and start jobs.

use std::sync::Arc;

use crate::{
    backup_barrier::BackupBarrier, checkpoints::Checkpoints, counters::Counters, drain_turns::Tickets,
    incarnations::Ledger, links::Routers, member::ClusterMember, office::Deferrals, older_workers::OlderWorkers,
    placement::Placement, search_workers::SearchWorkers, throttles::Throttles,
};

/// A running node. Lower-level modules take only the components that they need, never the whole node.
pub(crate) struct Node {
    pub(crate) member: Arc<ClusterMember>,
    pub(crate) drain_tickets: Tickets,
    pub(crate) incarnations: Ledger,
    pub(crate) backup_barrier: Arc<BackupBarrier>,
    pub(crate) checkpoints: Checkpoints,
    pub(crate) placement: Placement,
    pub(crate) routers: Arc<Routers>,
    pub(crate) deferrals: Deferrals,
    pub(crate) older_workers: OlderWorkers,
    pub(crate) search_workers: SearchWorkers,
    pub(crate) throttles: Throttles,
    pub(crate) counters: Counters,
}

impl Node {
    /// Whether any task still references this node. The tasks that send updates to routers reference only `routers`.
    pub(crate) fn is_in_use(self: &Arc<Self>) -> bool {
        Arc::strong_count(self) > 1 || Arc::strong_count(&self.routers) > 1
    }
}
