//! Implements the placement in `meta`: opens, moves and removes replicas, and balances leadership.

pub(crate) mod balance;
pub(crate) mod controller;
mod dead_nodes;
pub(crate) mod failover;
mod forming;
pub(crate) mod hosting;
mod leader_calls;
mod leaders;
pub(crate) mod membership;
mod meta_voters;
mod replacement;
pub(crate) mod replica_reports;
mod stalled_disk;
mod steps;

pub(crate) use controller::{move_replica, transfer_leader};
pub(crate) use hosting::Hosting;
pub(crate) use leaders::leaders;

pub(crate) struct Placement {
    pub(crate) hosting: Hosting,
    pub(crate) failovers: failover::Failovers,
    /// Held while replicas are moved, so that an operator and the controller do not undo each other's steps.
    pub(crate) move_lock: tokio::sync::Mutex<()>,
}
