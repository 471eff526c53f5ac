//! Tests of complete Raft groups in one process, over an in-memory network.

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
