//! Tests of complete Raft groups in one process, over an in-memory network.

mod admission;
mod archive;
mod changes;
mod cluster;
mod disk_scrub;
mod faults;
mod history_store;
mod levels;
mod log_bound;
mod net;
mod policy_cost;
mod policy_removals;
mod proposals;
mod read_marks;
mod recreated_replica;
mod succession;
mod transfers;
