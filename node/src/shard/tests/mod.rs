//! Whole groups of replicas in one process, over a network in memory.

mod changes;
mod cluster;
mod faults;
mod forgetting;
mod levels;
mod log_bound;
mod net;
mod policy_cost;
mod proposals;
mod returned;
mod succession;
mod transfers;
